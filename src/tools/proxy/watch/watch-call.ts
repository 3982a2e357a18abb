/**
 * One client's watch stream at the proxy. Holds the client's watchers by id, each of which may share an upstream watch
 * with other clients.
 *
 * A client that stops reading does not block others. Its responses are queued by reference up to a limit. Beyond that,
 * its watchers detach from their shared watches, and resume from the same revision when the client reads again.
 */

import { openEnd } from '../../../base/bytes.ts'
import { callError, reasonOf, WatchCanceled } from '../../../client/errors.ts'
import type { CallOptions } from '../../../client/options.ts'
import type { Transport } from '../../../client/transport.ts'
import { KvService, type RangeResponse } from '../../../generated/etcdserverpb/kv.ts'
import {
  FilterType,
  type WatchCreateRequest,
  type WatchRequest,
  type WatchResponseInit,
  type WatchService,
} from '../../../generated/etcdserverpb/watch.ts'
import { EventType } from '../../../generated/mvccpb/kv.ts'
import { LoginRetry } from '../../../protocols/api/calls/login-retry.ts'
import { type BidiStream, failure, type Handlers } from '../../../protocols/api/calls/service.ts'
import { Code, codeNames, errorTable, hasReason, RequestError } from '../../../rules/errors.ts'
import { inheritCallOptions, toClientError } from '../forward.ts'
import type { Namespace } from '../namespace.ts'
import type { EventBatch, SharedWatch, WatchedRange, Watcher } from './shared-watch.ts'
import type { WatchedRanges } from './watched-ranges.ts'

export interface WatchPorts {
  readonly transport: Transport
  readonly ranges: WatchedRanges
  readonly namespace: Namespace
}

/** Watch id for failed creations and for responses that apply to the whole stream. */
const noWatchId = -1

/** Maximum responses queued for a client that is not reading. Their events are shared with other clients. */
const maxQueuedResponses = 1_000

/** How long a denied client waits for the member to catch up with a grant. The default election timeout. */
const catchUpMs = 1_000

export function watchHandlers(ports: WatchPorts): Handlers<typeof WatchService> {
  return { watch: (stream) => new WatchCall(ports, stream).start() }
}

type Stream = BidiStream<WatchRequest, WatchResponseInit>

class WatchCall {
  readonly #ports: WatchPorts
  readonly #stream: Stream
  readonly #loginRetry: LoginRetry
  readonly #watchers = new Map<number, ClientWatcher>()
  /** Processed sequentially, because clients match create responses to requests by order. */
  readonly #requests: WatchRequest[] = []
  #isProcessing = false
  #nextId = 0
  #isStreamFull = false
  /** Responses queued while the stream was full. */
  #queuedResponses: WatchResponseInit[] = []
  /** True if the queue overflowed and the watchers were detached from their shared watches. */
  #detached = false

  constructor(ports: WatchPorts, stream: Stream) {
    this.#ports = ports
    this.#stream = stream
    this.#loginRetry = new LoginRetry(stream)
  }

  start(): void {
    this.#stream.onEnd(() => {
      for (const watcher of this.#watchers.values()) this.#ports.ranges.remove(watcher)
      this.#watchers.clear()
    })
    this.#stream.onDrain(() => this.#onDrain())
    this.#stream.listen({
      onMessage: (request) => {
        this.#requests.push(request)
        if (!this.#isProcessing) void this.#processRequests() // reports errors on the stream
      },
      // Watchers stay active until the client cancels the RPC.
      onHalfClose: () => undefined,
    })
  }

  async #processRequests(): Promise<void> {
    this.#isProcessing = true
    this.#stream.pause()
    try {
      for (let next = this.#requests.shift(); next !== undefined; next = this.#requests.shift()) {
        if (this.#stream.ended) return
        await this.#onRequest(next)
      }
    } catch (error) {
      // The stream ends in any case, so its watches are no reason to withhold a retry.
      const mayRetry = this.#loginRetry.request(error, false)
      this.#stream.end(mayRetry ? new RequestError('AccessChanged') : toClientError(error, this.#stream))
    }
    this.#isProcessing = false
    if (!this.#isStreamFull) this.#stream.resume()
  }

  async #onRequest({ requestUnion: request }: WatchRequest): Promise<void> {
    if (request?.case === 'createRequest') await this.#create(request.value)
    else if (request?.case === 'cancelRequest') this.#cancel(request.value.watchId)
    else if (request?.case === 'progressRequest') this.#requestProgress()
  }

  async #create(request: WatchCreateRequest): Promise<void> {
    const { rangeEnd, startRevision, watchId } = request
    const key = request.key === '' ? openEnd : request.key
    if (startRevision < 0) return this.#rejectCreate(errorTable.Compacted.text)
    if (rangeEnd !== '' && rangeEnd !== openEnd && rangeEnd <= key)
      return this.#rejectCreate('mvcc: watcher range is empty')
    if (watchId !== 0 && this.#watchers.has(watchId)) {
      return this.#rejectCreate('mvcc: duplicate watch ID provided on the WatchStream')
    }
    const range = this.#ports.namespace.prefixRange({
      key,
      rangeEnd,
      prevKv: request.prevKv,
      requireLeader: this.#stream.metadata('hasleader') === 'true',
      token: this.#stream.metadata('token'),
    })
    const current = await this.#checkAccess(range, startRevision === 0)
    if (current === undefined || this.#stream.ended) return
    const revision = current.header?.revision ?? 0
    const id = watchId === 0 ? this.#assignId() : watchId
    const nextRevision = startRevision === 0 ? revision + 1 : startRevision
    const watcher = new ClientWatcher(this, { id, range, nextRevision, request })
    this.#watchers.set(id, watcher)
    this.send({ header: current.header, watchId: id, created: true })
    if (!this.#detached) this.#ports.ranges.add(watcher)
  }

  /**
   * Checks that this caller may read the range, even if others already watch it, and fetches the current revision.
   * @returns undefined if permission was denied; the client has then been notified
   */
  async #checkAccess({ key, rangeEnd }: WatchedRange, fromNow: boolean): Promise<RangeResponse | undefined> {
    const read = (serializable: boolean, limit: CallOptions = {}): Promise<RangeResponse> => {
      const request = { key, rangeEnd, countOnly: true, limit: 1, serializable }
      return this.#ports.transport.call(KvService.methods.range, request, {
        ...inheritCallOptions(this.#stream),
        ...limit,
      })
    }
    try {
      // A watch without a start revision begins after the current revision. That must not be older than anything the
      // client has seen on any member, so in this case the read is linearizable.
      // A member that knows of its standby's promotion rejects that read, and already has the cluster's last write.
      if (fromNow)
        return await read(false).catch((error: unknown) =>
          hasReason(error, 'Superseded') ? read(true) : Promise.reject(error),
        )
      return await read(true).catch((denial: unknown) => {
        if (!hasReason(denial, 'PermissionDenied')) throw denial
        // The member may lack a grant. If it cannot catch up, its denial stands.
        return read(false, { timeoutMs: catchUpMs }).catch(() => Promise.reject(denial))
      })
    } catch (error) {
      // An invalid token fails the whole stream, so that the client authenticates again.
      if (!(error instanceof RequestError) || error.reason !== 'PermissionDenied') throw error
      this.#rejectCreate(formatGoStatus(error))
      return undefined
    }
  }

  #assignId(): number {
    while (this.#watchers.has(this.#nextId)) this.#nextId++
    return this.#nextId++
  }

  #rejectCreate(cancelReason: string): void {
    this.send({ header: {}, watchId: noWatchId, created: true, canceled: true, cancelReason })
  }

  #cancel(watchId: number): void {
    const watcher = this.#watchers.get(watchId)
    if (watcher === undefined) return
    this.#watchers.delete(watchId)
    this.#ports.ranges.remove(watcher)
    this.send({ header: { revision: watcher.nextRevision - 1 }, watchId, canceled: true })
  }

  /**
   * Sends one progress notification for the whole stream, after all earlier events. Sends none while a watcher waits
   * for a future revision.
   */
  #requestProgress(): void {
    const watches = new Set<SharedWatch>()
    for (const watcher of this.#watchers.values()) {
      const watch = this.#ports.ranges.findSharedWatch(watcher)
      if (watch !== undefined) watches.add(watch)
    }
    let missing = watches.size
    let revision = Number.POSITIVE_INFINITY
    for (const watch of watches) {
      watch.queryProgress(this, (watchRevision) => {
        revision = Math.min(revision, watchRevision)
        if (--missing > 0 || this.#detached) return
        // A watcher that was created while the request waited, for example through a fault, may still be catching up.
        for (const { start, nextRevision } of this.#watchers.values())
          if (start > revision || nextRevision <= revision) return
        this.send({ header: { revision }, watchId: noWatchId })
      })
    }
  }

  /** Called when a watcher's shared watch has failed. */
  onFailure(watcher: ClientWatcher, error: unknown): void {
    const reason = reasonOf(error)
    if (reason === 'InvalidAuthToken' || reason === 'AuthOldRevision' || reason === 'UserEmpty') {
      // Only the client can log in again. etcd's Go client does so, and resumes its watches, only after `Unavailable`.
      this.#stream.end(failure(Code.Unavailable, errorTable[reason].text))
      return
    }
    if (!(error instanceof WatchCanceled)) {
      this.#stream.end(toClientError(callError(error), this.#stream))
      return
    }
    if (reason === 'PermissionDenied' && this.#watchers.size === 1) {
      // As at a member, the stream ends with its last watch. The Go client reports no reason for a watch that is canceled after its creation.
      this.#stream.end(new RequestError('AccessChanged'))
      return
    }
    this.#watchers.delete(watcher.id)
    const { header, compactRevision } = error
    const cancelReason = compactRevision > 0 ? '' : formatGoStatus(error)
    this.send({ header, watchId: watcher.id, canceled: true, compactRevision, cancelReason })
  }

  send(response: WatchResponseInit): void {
    if (this.#stream.ended) return
    if (!this.#isStreamFull) {
      this.#isStreamFull = !this.#stream.write(response)
      if (this.#isStreamFull) this.#stream.pause()
      return
    }
    this.#queuedResponses.push(response)
    if (this.#queuedResponses.length > maxQueuedResponses && !this.#detached) this.#detachWatchers()
  }

  #detachWatchers(): void {
    this.#detached = true
    for (const watcher of this.#watchers.values()) this.#ports.ranges.remove(watcher)
  }

  #onDrain(): void {
    this.#isStreamFull = false
    const waiting = this.#queuedResponses
    this.#queuedResponses = []
    for (const response of waiting) this.send(response)
    if (this.#isStreamFull) return
    if (this.#detached) {
      this.#detached = false
      for (const watcher of this.#watchers.values()) this.#ports.ranges.add(watcher)
    }
    if (!this.#isProcessing) this.#stream.resume()
  }
}

interface ClientWatcherOptions {
  readonly id: number
  readonly range: WatchedRange
  readonly nextRevision: number
  readonly request: WatchCreateRequest
}

class ClientWatcher implements Watcher {
  readonly id: number
  readonly range: WatchedRange
  /** The requested start revision. */
  readonly start: number
  nextRevision: number
  readonly #call: WatchCall
  readonly #progressNotify: boolean
  readonly #excludedTypes: ReadonlySet<number>

  constructor(call: WatchCall, { id, range, nextRevision, request }: ClientWatcherOptions) {
    this.#call = call
    this.id = id
    this.range = range
    this.start = request.startRevision
    this.nextRevision = nextRevision
    this.#progressNotify = request.progressNotify
    this.#excludedTypes = new Set(
      request.filters.map((filter) => (filter === FilterType.NOPUT ? EventType.PUT : EventType.DELETE)),
    )
  }

  onBatch({ header, events, nextRevision }: EventBatch): void {
    const isAll = this.#excludedTypes.size === 0 && (events[0]?.kv?.modRevision ?? 0) >= this.nextRevision
    const wanted = isAll
      ? events
      : events.filter(
          ({ type = EventType.PUT, kv }) =>
            (kv?.modRevision ?? 0) >= this.nextRevision && !this.#excludedTypes.has(type),
        )
    const isNew = nextRevision > this.nextRevision
    this.nextRevision = Math.max(this.nextRevision, nextRevision)
    if (wanted.length > 0 || (events.length === 0 && this.#progressNotify && isNew)) {
      this.#call.send({ header, watchId: this.id, events: wanted })
    }
  }

  onFailure(error: unknown): void {
    this.#call.onFailure(this, error)
  }
}

/** Formats a status error as Go does, because clients parse the text. */
function formatGoStatus(error: RequestError | WatchCanceled): string {
  const code = error.reason === undefined ? undefined : errorTable[error.reason].code
  return code === undefined ? error.message : `rpc error: code = ${codeNames[code]} desc = ${error.message}`
}
