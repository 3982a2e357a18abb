/**
 * Implements `?watch`, which streams the changes to a key or prefix as server-sent events.
 *
 * An event's ID is its revision, and only the last event of a revision has one. A client that disconnects in the middle
 * of a transaction therefore receives the whole transaction again and misses nothing.
 */

import { prefixEnd } from '../../../base/bytes.ts'
import { KvService } from '../../../generated/etcdserverpb/kv.ts'
import {
  WatchRequest,
  WatchResponse,
  type WatchResponseInit,
  WatchService,
} from '../../../generated/etcdserverpb/watch.ts'
import { type EventInit, EventType } from '../../../generated/mvccpb/kv.ts'
import { Code } from '../../../rules/errors.ts'
import { type BidiStream, type RequestListener, type Timer, toFailure } from '../../api/calls/service.ts'
import { HttpCallContext } from '../../http/http-call-context.ts'
import type { TextQueue } from '../../http/text-queue.ts'
import { HttpError, httpErrorJson, quoteValue } from './http-error.ts'
import { decodeKeyForDisplay } from './key-path.ts'
import { type RequestContext, RpcError } from './request-context.ts'
import { createResponseQueue, encodeValueMember, joinOrStream } from './value-json.ts'

/** Heartbeats keep the connection open: proxies typically close a connection that is idle for a minute. */
const heartbeatMs = 15_000

const definition = WatchService.methods.watch

export interface WatchTarget {
  /** Converts a stored key to the name that clients use, without this API's key prefix. */
  readonly toClientKey: (key: string) => string
  readonly key: string
  /** If true, watch all keys that start with `key`. */
  readonly isPrefix: boolean
}

/**
 * Resolves when the client disconnects or the watch ends.
 * @throws HttpError if the watch cannot be created
 */
export async function streamWatchEvents(context: RequestContext, watched: WatchTarget): Promise<void> {
  const { request, response } = context
  const lastEventId = request.headers['last-event-id']
  if (lastEventId !== undefined && !/^\d{1,15}$/.test(String(lastEventId))) {
    throw new HttpError(400, `Last-Event-ID must be a numeric event ID, not ${quoteValue(String(lastEventId))}`)
  }
  const method = context.findMethod(definition, 'bidi')
  const { key, isPrefix } = watched
  const create = {
    key,
    rangeEnd: isPrefix ? prefixEnd(key) : '',
    startRevision: lastEventId === undefined ? 0 : Number(lastEventId) + 1,
  }
  if (lastEventId !== undefined) await rejectFutureRevision(context, key, Number(lastEventId))
  await context.withToken(
    (token) =>
      new Promise<void>((resolve, reject) => {
        if (response.closed) resolve()
        else method.handle(new EventStream(context, token, { ...watched, create, onEnd: resolve, onRejected: reject }))
      }),
  )
}

/**
 * Rejects a Last-Event-ID above the store's revision. Browsers reconnect automatically, even to a store that has been
 * recreated, and would then miss all changes up to that ID. This member might merely be behind, so the request is
 * rejected only after a linearizable read confirms the store's revision.
 */
async function rejectFutureRevision(context: RequestContext, key: string, lastEventId: number): Promise<void> {
  let now = 0
  for (const serializable of [true, false]) {
    const { header } = await context.invoke(KvService.methods.range, { key: key || '\0', keysOnly: true, serializable })
    now = header?.revision ?? 0
    if (lastEventId <= now) return
  }
  const reason = `revision ${lastEventId} is ahead of this store, which is at ${now}: read the keys again, and watch without Last-Event-ID`
  throw new HttpError(410, reason)
}

interface EventStreamOptions extends WatchTarget {
  readonly create: { readonly key: string; readonly rangeEnd: string; readonly startRevision: number }
  readonly onEnd: () => void
  /** Called if the stream fails before the response has started, so the caller must send the error. */
  readonly onRejected: (httpError: HttpError) => void
}

class EventStream extends HttpCallContext implements BidiStream<WatchRequest, WatchResponseInit> {
  readonly #context: RequestContext
  readonly #options: EventStreamOptions
  readonly #texts: TextQueue
  readonly #endListeners: (() => void)[] = []
  readonly #startMs: number
  /** The revision at which the watch was created. */
  #revision = 0
  #ended = false
  #heartbeatTimer: Timer | undefined

  constructor(context: RequestContext, token: string | undefined, options: EventStreamOptions) {
    super(context.request, context.response, token)
    this.#context = context
    this.#options = options
    const { response } = context
    const { observer, timers } = context.options
    this.#texts = createResponseQueue(response)
    this.#startMs = timers.nowMs()
    observer.onStarted(definition.path)
    response.once('close', () => this.#finish(Code.Canceled))
  }

  get ended(): boolean {
    return this.#ended
  }

  write(message: WatchResponseInit): boolean {
    if (this.#ended) return true
    this.#context.options.observer.onMessage(definition.path, 'sent', WatchResponse.size(message))
    if (message.canceled === true) {
      this.end(toCancelError(message))
      return true
    }
    if (message.created === true) {
      this.#revision = message.header?.revision ?? 0
      // An invalid watch is cancelled right after this message, so delay the headers to allow an error response
      // instead.
      setImmediate(() => this.#begin())
      return true
    }
    this.#begin()
    const { events = [] } = message
    const bytes = events.reduce((sum, { kv }) => sum + (kv?.value?.length ?? 0), 0)
    return this.#texts.write(joinOrStream(this.#serializeEvents(events), bytes))
  }

  onDrain(listener: () => void): void {
    this.#texts.whenWritable(listener)
  }

  end(error?: unknown): void {
    const { response, options } = this.#context
    if (this.#ended) return
    const failure =
      error === undefined || error instanceof HttpError ? undefined : toFailure(error, options.log, this.span)
    const httpError = failure === undefined ? error : new RpcError(failure)
    if (httpError instanceof HttpError) {
      if (response.headersSent) this.#texts.write(`event: error\ndata: ${httpErrorJson(httpError.message)}\n\n`)
      else this.#options.onRejected(httpError)
    }
    this.#finish(failure?.code ?? (httpError instanceof RpcError ? httpError.code : Code.OK))
    if (response.headersSent) this.#texts.finish(() => response.end())
    else if (httpError === undefined) response.end()
  }

  onEnd(listener: () => void): void {
    if (this.#ended) listener()
    else this.#endListeners.push(listener)
  }

  listen(listener: RequestListener<WatchRequest>): void {
    const request = WatchRequest.create({ requestUnion: { case: 'createRequest', value: this.#options.create } })
    this.#context.options.observer.onMessage(definition.path, 'received', WatchRequest.size(request))
    listener.onMessage(request)
  }

  pause(): void {
    // The only request has already been delivered.
  }

  resume(): void {
    // There are no more requests to deliver.
  }

  #begin(): void {
    const { request, response } = this.#context
    if (this.#ended || response.headersSent) return
    response.writeHead(200, {
      'content-type': 'text/event-stream; charset=utf-8',
      'cache-control': 'no-store',
      'x-accel-buffering': 'no',
      'x-content-type-options': 'nosniff',
    })
    if (request.method === 'HEAD') {
      this.end()
      return
    }
    // Lets a client that disconnects before the first event resume from here.
    const { startRevision } = this.#options.create
    this.#texts.write(`id: ${startRevision > 0 ? startRevision - 1 : this.#revision}\n\n`)
    this.#scheduleHeartbeat()
  }

  #scheduleHeartbeat(): void {
    this.#heartbeatTimer = this.#context.options.timers.after(heartbeatMs, () => {
      // A client with unread data needs no heartbeat.
      if (!this.#context.response.writableNeedDrain) this.#texts.write(':\n\n')
      this.#scheduleHeartbeat()
    })
  }

  *#serializeEvents(events: readonly EventInit[]): Generator<string, void> {
    for (const [i, { type, kv = {} }] of events.entries()) {
      const revision = kv.modRevision ?? 0
      const isLast = events[i + 1]?.kv?.modRevision !== revision
      const isDelete = type === EventType.DELETE
      const key = JSON.stringify(decodeKeyForDisplay(this.#options.toClientKey(kv.key ?? '')))
      yield `event: ${isDelete ? 'delete' : 'put'}\ndata: {"key":${key}`
      if (!isDelete) {
        yield ','
        yield* encodeValueMember(kv.value ?? Buffer.alloc(0))
      }
      yield isLast ? `}\nid: ${revision}\n\n` : '}\n\n'
    }
  }

  #finish(code: Code): void {
    if (this.#ended) return
    this.#ended = true
    this.#heartbeatTimer?.cancel()
    const { observer, timers } = this.#context.options
    observer.onHandled(definition.path, code, (timers.nowMs() - this.#startMs) / 1000, this.span)
    for (const listener of this.#endListeners.splice(0)) listener()
    this.#options.onEnd()
  }
}

function toCancelError({ compactRevision = 0, cancelReason = '' }: WatchResponseInit): HttpError {
  if (compactRevision > 0) {
    const reason = `changes before revision ${compactRevision} are compacted: read the keys again, and watch without Last-Event-ID`
    return new HttpError(410, reason)
  }
  // The reason is formatted like a gRPC status error in Go.
  const [, name = '', message = cancelReason] = /^rpc error: code = (\w+) desc = (.*)$/s.exec(cancelReason) ?? []
  const code = Object.entries(Code).find(([known]) => known === name)?.[1]
  return new RpcError({ code: code ?? Code.InvalidArgument, message })
}
