/**
 * The typed errors that a call can fail with.
 *
 * A server error arrives as a status code and a message. If the message is in the error table, the error becomes a
 * `RequestError` with a `reason`. Any other error, such as one from a proxy or the transport, becomes an `RpcError`.
 * The lookup uses the message because the status code of an error may differ between members, even of one release.
 */
import type * as grpc from '@grpc/grpc-js'
import { toError } from '../base/error-message.ts'
import { Code, codeNames, errorTable, hasReason, type Reason, RequestError } from '../rules/errors.ts'
import type { Header } from './header.ts'

/** A failed call whose message is not in the error table. */
export class RpcError extends Error {
  override readonly name = 'RpcError'
  readonly code: Code

  constructor(code: Code, text: string, options?: ErrorOptions) {
    super(text, options)
    this.code = code
  }
}

/** No endpoint accepted a connection in time. It is the cause of a call's `DeadlineExceeded`. */
export class DialError extends Error {
  /** True if some endpoint failed for no known reason, and so may only be slow. */
  readonly mayBeSlow: boolean

  constructor(text: string, mayBeSlow: boolean, options: ErrorOptions) {
    super(text, options)
    this.mayBeSlow = mayBeSlow
  }
}

/** A watch cannot continue, because the server rejected it, or because its history has been compacted or lost. */
export class WatchCanceled extends Error {
  override readonly name = 'WatchCanceled'
  /** Set if the server's message is in the error table. */
  readonly reason: Reason | undefined
  /** The oldest revision at which a new watch can start, or 0 if the cancellation is unrelated to compaction. */
  readonly compactRevision: number
  readonly header: Header

  constructor(text: string, compactRevision: number, header: Header) {
    super(text)
    this.header = header
    this.reason = reasons.get(text)
    this.compactRevision = compactRevision
  }
}

/** The snapshot's content does not match its SHA-256 digest. */
export class SnapshotDamaged extends Error {
  override readonly name = 'SnapshotDamaged'
}

/** The session's lease has expired, and with it everything the session held or was waiting for. */
export class SessionExpired extends Error {
  override readonly name = 'SessionExpired'

  constructor(options?: ErrorOptions) {
    super('mutex: session is expired', options)
  }
}

/** A former leader of an election attempted an operation that only the leader may perform. */
export class NotLeading extends Error {
  override readonly name = 'NotLeading'

  constructor() {
    super('election: not leader')
  }
}

/**
 * Makes `instanceof` accept the errors of every copy of the class. A test often loads two copies: `keelson-client` for the
 * program, and `keelson/client` through the test server. Subclasses keep the ordinary check.
 */
function recognizeCopies(name: string, type: abstract new (...args: never[]) => Error): void {
  const brand = Symbol.for(`keelson.${name}`)
  Object.defineProperty(type.prototype, brand, { value: true })
  Object.defineProperty(type, Symbol.hasInstance, {
    value(this: unknown, value: unknown): boolean {
      if (this !== type) return Function.prototype[Symbol.hasInstance].call(this, value)
      return typeof value === 'object' && value !== null && brand in value
    },
  })
}

const publicErrors = { RequestError, RpcError, WatchCanceled, SnapshotDamaged, SessionExpired, NotLeading }
for (const [name, type] of Object.entries(publicErrors)) recognizeCopies(name, type)

const reasons = new Map(Object.entries(errorTable).map(([reason, { text }]) => [text as string, reason as Reason]))

/** The errors whose message continues with a detail, each with the start of its message. */
const detailedReasons = Object.entries(errorTable).flatMap(([reason, row]) =>
  'hasDetail' in row ? [[`${row.text}: `, reason as Reason] as const] : [],
)

/** Node's message for ERR_HTTP2_OUT_OF_STREAMS starts like this. grpc-js passes on only the text, after a prefix. */
const outOfStreamIdsText = 'No stream ID is available'
const outOfStreamIdsDetails = new RegExp(
  `^(Write error|Received RST_STREAM .* internal client error): ${outOfStreamIdsText}`,
)

/** True if the details of a status say that the call was not sent, because its connection has used all its stream IDs. */
export function isOutOfStreamIds(details: string): boolean {
  return outOfStreamIdsDetails.test(details)
}

/** Like `isOutOfStreamIds`, for a typed error. */
export function wasOutOfStreamIds(error: unknown): boolean {
  return error instanceof RpcError && error.message === outOfStreamIdsText
}

/** grpc-js's own texts for a timeout and a cancellation, with times and addresses. etcd's clients show a plain message. */
const grpcJsStopDetails = /^(Deadline exceeded|Cancelled on client|Call cancelled|$)/

/** Converts a gRPC error to a typed error. Other errors are returned unchanged. */
export function callError(error: unknown): Error {
  if (!isServiceError(error)) return toError(error)
  if (isOutOfStreamIds(error.details)) return new RpcError(Code.Unavailable, outOfStreamIdsText, { cause: error })
  const reason = reasons.get(error.details)
  if (reason !== undefined) return new RequestError(reason, { cause: error })
  for (const [start, detailed] of detailedReasons) {
    if (error.details.startsWith(start))
      return new RequestError(detailed, { cause: error, detail: error.details.slice(start.length) })
  }
  const code = codeNames[error.code] === undefined ? Code.Unknown : (error.code as number as Code)
  if (code !== Code.DeadlineExceeded && code !== Code.Canceled)
    return new RpcError(code, error.details, { cause: error })
  const stopped = new RequestError(code === Code.Canceled ? 'Canceled' : 'DeadlineExceeded', { cause: error })
  if (!grpcJsStopDetails.test(error.details)) stopped.message = error.details
  return stopped
}

/** Returns the status code of a call error, or undefined for other errors. */
export function codeOf(error: unknown): Code | undefined {
  if (error instanceof RequestError || error instanceof RpcError) return error.code
  return undefined
}

/** Returns the error table's row for a failed call or a canceled watch. */
export function reasonOf(error: unknown): Reason | undefined {
  return error instanceof RequestError || error instanceof WatchCanceled ? error.reason : undefined
}

/** True if the status is `Unavailable`, so that the call may succeed on another endpoint. */
export function isUnavailable(error: unknown): boolean {
  return codeOf(error) === Code.Unavailable
}

/** True if the error indicates an outage, so that the same call may succeed later. A write may have been applied. */
export function isTransient(error: unknown): boolean {
  const code = codeOf(error)
  return code === Code.Unavailable || code === Code.Internal || code === Code.DeadlineExceeded
}

/**
 * True if the server certainly did not process the request, so that even a write can be retried: either gRPC had no
 * connection to send it on, or the server refused the stream or did not admit the call.
 */
export function wasNeverProcessed(error: unknown): boolean {
  if (hasReason(error, 'Overloaded', 'NoQuorum', 'AuditUnavailable')) return true
  if (!(error instanceof RpcError) || error.code !== Code.Unavailable) return false
  // A refused stream was never processed (RFC 9113 8.7). This happens to a request that races with the server's GOAWAY.
  const texts = [
    'No connection established',
    'Name resolution failed',
    'Stream refused by server',
    // grpc-js reports the same refusal differently if it arrives before the request has been written.
    'Write error: Stream closed with error code NGHTTP2_REFUSED_STREAM',
    'Channel closed before call started',
    outOfStreamIdsText,
    // etcd's client retries a write after this text, and after that of `Overloaded`.
    'there is no address available',
  ]
  return texts.some((text) => error.message.startsWith(text))
}

/** True if a watch cannot continue from its revision, so that its owner must read the keys again. */
export function isHistoryLost(error: unknown): boolean {
  return error instanceof WatchCanceled && (error.compactRevision !== 0 || error.reason === 'FutureRevision')
}

/** Starts the message of a call that the client itself has interrupted. */
export const interruptionPrefix = 'call interrupted: '

/** True if the client itself has interrupted the call, after deciding that no response can be expected. */
export function isInterruption(error: unknown): boolean {
  return error instanceof RpcError && error.message.startsWith(interruptionPrefix)
}

/** True for a status as grpc-js reports it, which is the cause of the typed error. */
export function isServiceError(error: unknown): error is grpc.ServiceError {
  return error instanceof Error && 'code' in error && 'details' in error && typeof error.details === 'string'
}
