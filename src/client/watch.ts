import type * as grpc from '@grpc/grpc-js'
import { KvService } from '../generated/etcdserverpb/kv.ts'
import { FilterType, type WatchRequestInit, type WatchResponse, WatchService } from '../generated/etcdserverpb/watch.ts'
import { type Event, EventType } from '../generated/mvccpb/kv.ts'
import { realClock, sleep } from '../platform/io/clock.ts'
import { Code, errorTable, RequestError } from '../rules/errors.ts'
import { checkOptions, must, type OptionRules, oneOf } from './arguments.ts'
import { AbortScope, abortable, outlastOutage } from './background.ts'
import { callError, codeOf, isInterruption, WatchCanceled } from './errors.ts'
import { type Header, headerOrDefault } from './header.ts'
import { KeyPrefix } from './key-prefix.ts'
import { type Bytes, type KeyValue, type RangeOptions, rangeRules, toKeyValue, wireRange } from './keys.ts'
import { rejectedTokensMax } from './login.ts'
import { type OutageOptions, outageRules } from './outages.ts'
import { retryDelayMs } from './retry.ts'
import type { OpenStream, Transport } from './transport.ts'
import { isRequestedProgress, WatchProgress } from './watch-progress.ts'

export interface WatchOptions extends RangeOptions, OutageOptions {
  /** The first revision to deliver. 0 means the one after the current revision. */
  readonly startRevision?: number | undefined
  /** Includes the previous key-value pair in each event. */
  readonly prevKv?: boolean | undefined
  /** Filters out puts or deletes. */
  readonly without?: 'puts' | 'deletes' | undefined
  /** Requests periodic progress notifications while there are no events. */
  readonly progressNotify?: boolean | undefined
  /** Lets the server fragment large batches. The client reassembles them. */
  readonly fragment?: boolean | undefined
  /** Fails the watch with `NoLeader` if the serving member loses its leader. */
  readonly requireLeader?: boolean | undefined
  /** Overrides the client's token. */
  readonly token?: string | undefined
  /** Ends the watch without an error. */
  readonly signal?: AbortSignal | undefined
}

const watchRules: OptionRules<WatchOptions> = {
  ...rangeRules,
  ...outageRules,
  startRevision: must.integer,
  prevKv: must.boolean,
  without: oneOf('puts', 'deletes'),
  progressNotify: must.boolean,
  fragment: must.boolean,
  requireLeader: must.boolean,
  token: must.string,
  signal: must.signal,
}

export interface WatchEvent {
  readonly kind: 'put' | 'delete'
  /** For a delete, holds the key, and `modRevision` is the revision of the deletion. */
  readonly kv: KeyValue
  /** Set if `prevKv` was requested and the previous pair exists and is not compacted. */
  readonly prevKv: KeyValue | undefined
}

/** The events of one or more complete revisions. A batch without events is a progress notification. */
export interface WatchBatch {
  readonly header: Header
  readonly events: readonly WatchEvent[]
}

/** A batch with raw protobuf events, for callers that forward them. */
export interface WireBatch {
  readonly header: Header
  /** True for the response to the create request, which has no events and is repeated after each reconnect. */
  readonly created: boolean
  /** True for the response to a progress request. The member may have sent any other notification before the request. */
  readonly isRequestedProgress: boolean
  readonly events: readonly Event[]
}

/** A watch that has been started. `first` is the response to its creation. */
interface Started {
  readonly batches: AsyncGenerator<WireBatch>
  readonly first: Promise<IteratorResult<WireBatch>>
}

type WatchStream = grpc.ClientDuplexStream<WatchRequestInit, WatchResponse>

const filters = { puts: [FilterType.NOPUT], deletes: [FilterType.NODELETE] } as const

/**
 * Starts with `ready`, or else with its loop. Can be iterated once with `for await`. Leaving the loop closes the watch, and a
 * slow loop applies backpressure to the server. If the stream breaks, the watch resumes without losing or repeating an event.
 * A watch without events asks for the current revision every five seconds, so that it can resume after a compaction.
 *
 * Throws `WatchCanceled` if the server cancels the watch, with `compactRevision` set if the start revision has been
 * compacted, and with the reason `FutureRevision` if the cluster has returned with a lower revision. Throws
 * `RequestError` for errors that reconnecting cannot fix.
 */
export class Watch implements AsyncIterable<WatchBatch>, AsyncDisposable {
  readonly #transport: Transport
  readonly #range: { readonly key: string; readonly rangeEnd: string }
  readonly #prefix: KeyPrefix
  readonly #options: WatchOptions
  readonly #closed = new AbortController()
  #stream: WatchStream | undefined
  #progress: WatchProgress | undefined
  #nextRevision: number
  /** The highest revision that any member has reported. */
  #reachedRevision = 0
  #started: Started | undefined
  #iterated = false
  #onRetry: ((error: unknown) => void) | undefined

  constructor(transport: Transport, key: Bytes, options: WatchOptions, prefix = KeyPrefix.none) {
    this.#transport = transport
    this.#options = checkOptions('watch', options, watchRules)
    this.#range = prefix.request(wireRange(key, options))
    this.#prefix = prefix
    this.#nextRevision = options.startRevision ?? 0
  }

  /** The first revision not yet delivered. Without a start revision it is 0 until the server's first response. */
  get nextRevision(): number {
    return this.#nextRevision
  }

  /**
   * Starts the watch, and resolves once a member has created it. The loop then delivers every later write, however late it
   * begins. Like the loop, this method waits through an outage.
   * @param options `signal`: stops waiting, and closes the watch unless its loop has begun. It has no effect afterwards
   * @throws the error that the loop would throw, a signal's reason, or `Canceled` if the watch is closed first
   */
  async ready(options: { readonly signal?: AbortSignal | undefined } = {}): Promise<this> {
    const { signal } = checkOptions('watch.ready', options, { signal: must.signal })
    try {
      if ((await abortable(this.#start().first, signal)).done !== true) return this
    } catch (error) {
      // After `await client.watch(key).ready({ signal })` has thrown, the caller has no watch that it could close.
      if (!this.#iterated) this.close()
      throw this.#transport.explain(error, WatchService.methods.watch, this.#range, { signal })
    }
    this.#options.signal?.throwIfAborted()
    throw new RequestError('Canceled', { detail: 'the watch was closed before its creation' })
  }

  /** Requests a progress notification. The server responds with an empty batch, unless it has events to send first. */
  requestProgress(): void {
    this.#progress?.request()
  }

  /** Closes the watch, which ends the loop that reads it. */
  close(): void {
    this.#closed.abort()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close()
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<WatchBatch> {
    try {
      for await (const { header, created, events } of this.wire()) {
        if (created && header.revision < this.#reachedRevision) await this.#checkNotRolledBack(this.#reachedRevision)
        if (!created) yield { header, events: events.flatMap(toWatchEvents) }
      }
    } catch (error) {
      throw this.#transport.explain(error, WatchService.methods.watch, this.#range, this.#options)
    }
  }

  /**
   * Tells a member that is merely behind from a cluster that has lost data. The server accepts a watch from a future
   * revision, so the watch would miss all events until then.
   */
  async #checkNotRolledBack(reachedRevision: number): Promise<void> {
    using scope = new AbortScope(this.#options.signal, this.#closed.signal)
    const { signal } = scope
    const request = { key: this.#range.key || '\0', countOnly: true }
    const read = () => this.#transport.call(KvService.methods.range, request, { signal, token: this.#options.token })
    try {
      const header = headerOrDefault((await outlastOutage(signal, read)).header)
      if (header.revision < reachedRevision) throw new WatchCanceled(errorTable.FutureRevision.text, 0, header)
    } catch (error) {
      // A rejected read proves nothing, and the watch reports by itself if it is rejected too.
      if (!signal.aborted && codeOf(error) === undefined) throw error
    }
  }

  /**
   * @internal Yields the raw batches. A watch can be read only once: either with this method or with `for await`.
   * @param onRetry called with each error after which the watch opens a new stream
   */
  async *wire(onRetry?: (error: unknown) => void): AsyncGenerator<WireBatch> {
    if (this.#iterated) throw new TypeError('a watch can be iterated only once')
    this.#iterated = true
    this.#onRetry = onRetry
    const { batches, first } = this.#start()
    try {
      const { done, value } = await first
      if (done === true) return
      yield value
      yield* batches
    } finally {
      await batches.return(undefined)
    }
  }

  #start(): Started {
    if (this.#started === undefined) {
      const batches = this.#follow()
      this.#started = { batches, first: batches.next() }
    }
    return this.#started
  }

  /** Yields the batches of one stream after another. */
  async *#follow(): AsyncGenerator<WireBatch> {
    const { signal, onOutage, onRecovery } = this.#options
    using scope = new AbortScope(signal, this.#closed.signal)
    const stopped = scope.signal
    using outages = this.#transport.monitorOutages({ onOutage, onRecovery, signal: stopped })
    let rejectedTokens = 0
    for (let attempt = 1; !stopped.aborted; attempt++) {
      let opened: OpenStream<WatchStream> | undefined
      try {
        opened = await this.#open(stopped)
        for await (const batch of this.#batches(stopped)) {
          rejectedTokens = 0
          if (batch.created) outages.noteSuccess()
          else attempt = 0
          yield batch
        }
        this.#transport.leave(opened.link)
      } catch (error) {
        if (stopped.aborted) return
        this.#transport.closed.throwIfAborted()
        if (isInterruption(error)) attempt = 0
        if (!this.#isRetryable(error)) {
          const isStale = this.#options.token === undefined && this.#transport.forgetToken(error, opened)
          if (!isStale || ++rejectedTokens === rejectedTokensMax) throw error
          continue
        }
        outages.noteFailure(error)
        this.#onRetry?.(error)
      } finally {
        this.#stream?.cancel()
        this.#stream = undefined
        this.#progress = undefined
      }
      await sleep(realClock, retryDelayMs(Math.max(1, attempt)), stopped)
    }
  }

  async #open(signal: AbortSignal): Promise<OpenStream<WatchStream>> {
    const { requireLeader, token, prevKv, progressNotify, fragment, without } = this.#options
    const method = WatchService.methods.watch
    const opened = await this.#transport.duplexStream(method, { signal, requireLeader, token })
    this.#stream = opened.stream
    opened.stream.write({
      requestUnion: {
        case: 'createRequest',
        value: {
          ...this.#range,
          startRevision: this.#nextRevision,
          prevKv,
          progressNotify,
          fragment,
          filters: without === undefined ? [] : filters[without],
        },
      },
    })
    return opened
  }

  async *#batches(stopped: AbortSignal): AsyncGenerator<WireBatch> {
    const stream = this.#stream
    if (stream === undefined) return
    using progress = new WatchProgress(() => stream.write({ requestUnion: { case: 'progressRequest', value: {} } }))
    const cancel = (): void => {
      stream.cancel()
      // If the watch is closed between `ready` and its loop, this generator never resumes.
      progress[Symbol.dispose]()
    }
    using scope = new AbortScope(stopped, this.#transport.closed)
    if (scope.signal.aborted) cancel()
    else scope.signal.addEventListener('abort', cancel, { once: true })
    this.#progress = progress
    try {
      let fragments: readonly Event[] = []
      for await (const response of stream as AsyncIterable<WatchResponse>) {
        this.#checkCanceled(response)
        const header = headerOrDefault(response.header)
        const { created } = response
        const isWanted = progress.receive(response)
        fragments = fragments.length === 0 ? response.events : fragments.concat(response.events)
        if (response.fragment) continue
        const events = fragments
        fragments = []
        this.#reachedRevision = Math.max(this.#reachedRevision, header.revision)
        const last = events.at(-1)?.kv?.modRevision
        // Events may lower the position, because older etcd releases let a progress notification overtake them.
        if (last !== undefined) this.#nextRevision = last + 1
        else if (!created) this.#nextRevision = Math.max(this.#nextRevision, header.revision + 1)
        // The first response pins the start revision. Otherwise a reconnect would lose the events that occur in between.
        else this.#nextRevision ||= header.revision + 1
        if (!isWanted) continue
        progress.isReading = false
        yield {
          header,
          created,
          isRequestedProgress: isRequestedProgress(response),
          events: this.#prefix.events(events),
        }
        progress.isReading = true
      }
    } catch (error) {
      throw callError(error)
    }
  }

  #checkCanceled({ header, canceled, cancelReason, compactRevision }: WatchResponse): void {
    if (compactRevision !== 0) {
      throw new WatchCanceled(
        'etcdserver: mvcc: required revision has been compacted',
        compactRevision,
        headerOrDefault(header),
      )
    }
    if (!canceled) return
    // The reason for a rejected watch is formatted as a Go gRPC status. The error message follows `desc = `.
    const text = cancelReason.replace(/^rpc error: code = \w+ desc = /, '')
    throw new WatchCanceled(text === '' ? 'etcdserver: watch canceled' : text, 0, headerOrDefault(header))
  }

  /** True if the watch can resume on a new stream after this error. */
  #isRetryable(error: unknown): boolean {
    if (error instanceof WatchCanceled) return false
    if (error instanceof RequestError && error.reason === 'NoLeader' && this.#options.requireLeader === true)
      return false
    // A watch has no deadline, so a dial timeout is retried.
    if (error instanceof RequestError && error.reason === 'DeadlineExceeded') return true
    const code = codeOf(error)
    return code === Code.Unavailable || code === Code.Internal
  }
}

/** Returns an empty list for an event without a key-value pair, which no server sends. */
export function toWatchEvents({ type, kv, prevKv }: Event): WatchEvent[] {
  if (kv === undefined) return []
  return [
    {
      kind: type === EventType.DELETE ? 'delete' : 'put',
      kv: toKeyValue(kv),
      prevKv: prevKv === undefined ? undefined : toKeyValue(prevKv),
    },
  ]
}
