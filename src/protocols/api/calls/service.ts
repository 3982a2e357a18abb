/**
 * Transport-independent services: a table of handlers, and the call interfaces that they use.
 *
 * A unary handler receives a request and a call, and completes the call exactly once with `reply` or `fail`, now or
 * later. No promise is involved, because one apply batch can complete thousands of calls. A streaming handler receives
 * a stream that signals backpressure. Hosts (gRPC, the JSON gateway) implement these interfaces and know nothing about
 * etcd's semantics.
 */
import { BrokenInvariant } from '../../../base/assert.ts'
import { errorStack } from '../../../base/error-message.ts'
import type {
  MethodDefinition,
  RequestOf,
  ResponseInitOf,
  ServiceDefinition,
} from '../../../generated/runtime/service.ts'
import { traceIds } from '../../../platform/telemetry/trace-ids.ts'
import { Code, RequestError } from '../../../rules/errors.ts'
import { toUnavailableError } from '../../../state/mvcc/types/store-closed.ts'
import type { ClientSocket } from './call-record.ts'
import type { Call } from './member-port.ts'

/** The status code and message sent to the client for a failed call. `RequestError` implements it. */
export interface Failure {
  readonly code: Code
  readonly message: string
}

/** Properties common to unary and streaming calls. */
export interface CallContext extends Call {
  /** The client's connection, if the call is recorded. */
  readonly socket?: ClientSocket | undefined
  /** Returns the first value of a binary metadata key (lower case, ending in `-bin`), or undefined. */
  metadataBytes(name: string): Buffer | undefined
  /**
   * Adds response metadata. `initial` metadata is sent before the first message and ignored if added later. `trailing`
   * metadata is sent with the status. Names are lower case. Values are bytes if the name ends in `-bin`, and printable
   * ASCII otherwise. The gateway sends only initial metadata, as `Grpc-Metadata-…` headers.
   */
  setResponseMetadata(place: 'initial' | 'trailing', name: string, value: string | Buffer): void
}

/** What may be waiting for a transfer to finish, and how long the client may then stall it. */
export const stallTimeoutsMs = { requests: 10_000, compaction: 60_000 } as const
export type Blocked = keyof typeof stallTimeoutsMs

/** A large response split into chunks whose concatenated encodings form the complete message. */
export interface ChunkedResponse<Response> {
  /** The total encoded size of all chunks. */
  readonly bytes: number
  /** The response for the call's record. Its list may be missing. */
  readonly summary?: Response
  /** What is waiting for the client to receive this response, if anything. */
  readonly blocks?: Blocked | undefined
  /** Called before each chunk is taken. Resolves in the client's turn, once the chunk has been read. */
  prepare(encoding?: 'json'): Promise<void>
  /** Returns the next chunk, or undefined after the last. Called once the previous chunk has been sent. */
  next?(): Response | undefined
  /**
   * A response that is split inside a nested message has these two methods instead of `next`. They return the next part
   * of its protobuf encoding, whose bytes the caller owns, or of its JSON text. A host uses only one of them.
   */
  nextEncoded?(): Buffer | undefined
  nextJson?(): string | undefined
  /** Called when no more chunks are needed, whether or not all were sent. */
  close(): void
}

/** Returns the next chunk in its protobuf encoding, or undefined after the last. */
export function encodeNextChunk<Response>(
  response: ChunkedResponse<Response>,
  codec: { encode(message: Response): Buffer },
): Buffer | undefined {
  if (response.nextEncoded !== undefined) return response.nextEncoded()
  const chunk = response.next?.()
  return chunk === undefined ? undefined : codec.encode(chunk)
}

export interface UnaryCall<Response> extends CallContext {
  /** Adds a listener for cancellation before the response. It runs immediately if the call is already cancelled. */
  onCancel(listener: () => void): void
  /** True if the client has so many unsent responses that a large one must wait. Absent without backpressure. */
  readonly isBehind?: boolean
  /** Calls `next` once the client has caught up, and never if it disconnects. */
  whenDrained?(next: () => void): void
  /** Promises that the handler has kept no view of the request's bytes, so the host may free them when the call ends. */
  releaseRequest?(): void
  reply(response: Response): void
  /** Responds in chunks, with backpressure. Absent if the host supports only `reply`. */
  replyInChunks?(response: ChunkedResponse<Response>): void
  /** Fails the call with the status that {@link toFailure} derives from the error. */
  fail(error: unknown): void
}

export interface TransferStatus {
  /** What is waiting for the client to receive the data that is queued on its stream, if anything. */
  readonly blocks: Blocked | undefined
}

/** Writes the next part of a message, without modifying it. Returns false under backpressure, as `write` does. */
export type PartWriter = (part: Buffer) => boolean

/** The sending half of a stream. Anything written after `end` is dropped. */
export interface ResponseStream<Response> extends CallContext {
  /** True once the stream is closed, by `end` or by the client. */
  readonly ended: boolean
  /** Returns false under backpressure. The message is still sent, but wait for `onDrain` before writing more. */
  write(response: Response): boolean
  /** The bytes that were written and wait for the client. Absent if the host does not count them. */
  readonly waitingBytes?: number
  /**
   * Like `write`, for a message that is already encoded in parts. Absent if the host supports only `write`.
   * @param source the message before it was encoded, for the client's statistics
   */
  writeEncoded?(parts: readonly Buffer[], source?: unknown): boolean
  /**
   * Begins a message of `bytes` bytes. No other message may be written until its parts are complete, and ending the
   * stream before then resets it. Absent if the host supports only `write`.
   */
  writeInParts?(bytes: number, status: TransferStatus): PartWriter
  /** Sets the single listener that is called each time the stream drains after `write` returned false. */
  onDrain(listener: () => void): void
  /** Closes the stream with OK or, given an error, with the status that {@link toFailure} derives from it. */
  end(error?: unknown): void
  /** Adds a listener for the stream closing from either side. It runs immediately if the stream is already closed. */
  onEnd(listener: () => void): void
}

export interface RequestListener<Request> {
  onMessage(request: Request): void
  /** The client has finished sending but is still receiving. */
  onHalfClose(): void
}

/** A bidirectional stream. Messages arrive in order, and none arrive after cancellation. */
export interface BidiStream<Request, Response> extends ResponseStream<Response> {
  /** Starts delivering messages. The handler must call this once before it returns. */
  listen(listener: RequestListener<Request>): void
  /** Stops reading from the client until `resume`, so flow control eventually blocks the client. */
  pause(): void
  resume(): void
}

export type UnaryHandler<Request, Response> = (request: Request, call: UnaryCall<Response>) => void
export type ServerStreamHandler<Request, Response> = (request: Request, stream: ResponseStream<Response>) => void
export type BidiHandler<Request, Response> = (stream: BidiStream<Request, Response>) => void

/** The handler type for a method definition. */
export type HandlerOf<M extends MethodDefinition> = M['requestStream'] extends true
  ? BidiHandler<RequestOf<M>, ResponseInitOf<M>>
  : M['responseStream'] extends true
    ? ServerStreamHandler<RequestOf<M>, ResponseInitOf<M>>
    : UnaryHandler<RequestOf<M>, ResponseInitOf<M>>

/** A handler for each method of a service. */
export type Handlers<S extends ServiceDefinition> = { readonly [K in keyof S['methods']]: HandlerOf<S['methods'][K]> }

/** A method's definition and handler. Messages are typed `unknown`, because a host only passes them to the codec. */
export type HostedMethod =
  | { readonly kind: 'unary'; readonly definition: MethodDefinition; readonly handle: UnaryHandler<unknown, unknown> }
  | {
      readonly kind: 'serverStream'
      readonly definition: MethodDefinition
      readonly handle: ServerStreamHandler<unknown, unknown>
    }
  | { readonly kind: 'bidi'; readonly definition: MethodDefinition; readonly handle: BidiHandler<unknown, unknown> }

export interface HostedService {
  /** The full name, such as `etcdserverpb.KV`. */
  readonly name: string
  readonly methods: readonly HostedMethod[]
}

/** Checks every call before its handler runs. Returning a failure rejects the call. */
export interface CallInterceptor {
  unary(definition: MethodDefinition, request: unknown, call: CallContext): Rejection | undefined
  /** May also close the stream later, if the admission conditions stop holding. */
  stream(definition: MethodDefinition, stream: ResponseStream<never>, request?: unknown): Rejection | undefined
}

/** A promise delays the error, and never rejects. */
export type Rejection = Failure | Promise<Failure>

function reject(rejection: Rejection, fail: (failure: Failure) => void): void {
  if (rejection instanceof Promise) void rejection.then(fail)
  else fail(rejection)
}

/** Combines a service definition, its handlers and an interceptor. */
export function hostService<S extends ServiceDefinition>(
  definition: S,
  handlers: Handlers<S>,
  interceptor: CallInterceptor,
): HostedService {
  const methods = Object.entries(definition.methods).map(([key, method]) =>
    // The `Handlers` type has already matched each handler to its method, so the message types can be erased.
    hostMethod(method, (handlers as Record<string, unknown>)[key], interceptor),
  )
  return { name: definition.name, methods }
}

export function hostMethod(definition: MethodDefinition, handler: unknown, interceptor: CallInterceptor): HostedMethod {
  if (definition.requestStream) {
    const handle = handler as BidiHandler<unknown, unknown>
    return {
      kind: 'bidi',
      definition,
      handle: (stream) => {
        const rejection = interceptor.stream(definition, stream)
        if (rejection === undefined) return handle(stream)
        if (rejection instanceof Promise) stream.pause()
        reject(rejection, (error) => stream.end(error))
      },
    }
  }
  if (definition.responseStream) {
    const handle = handler as ServerStreamHandler<unknown, unknown>
    return {
      kind: 'serverStream',
      definition,
      handle: (request, stream) => {
        const rejection = interceptor.stream(definition, stream, request)
        if (rejection === undefined) handle(request, stream)
        else reject(rejection, (error) => stream.end(error))
      },
    }
  }
  const handle = handler as UnaryHandler<unknown, unknown>
  return {
    kind: 'unary',
    definition,
    handle: (request, call) => {
      const rejection = interceptor.unary(definition, request, call)
      if (rejection === undefined) handle(request, call)
      else reject(rejection, (error) => call.fail(error))
    },
  }
}

/** Creates a failure that has no row in the error table, such as a cancellation or a stop during the call. */
export function failure(code: Code, message: string): Failure {
  return { code, message }
}

/**
 * Converts an error to the status sent to the client. Known errors pass through, and anything else becomes Unknown, as
 * in etcd.
 * @param span the call's span, if it is traced
 * @throws BrokenInvariant rethrown, because a bug must stop the process
 */
export function toFailure(error: unknown, log: Log, span?: Call['span']): Failure {
  if (error instanceof RequestError) return error
  if (error instanceof BrokenInvariant) throw error
  if (isFailure(error)) return error
  const unavailable = toUnavailableError(error)
  if (unavailable !== undefined) return unavailable
  log.error('request failed with an unexpected error', { error: errorStack(error), ...traceIds(span) })
  return { code: Code.Unknown, message: error instanceof Error ? error.message : 'unknown error' }
}

/** Like `toFailure`, for code that only observes a failure. It neither logs nor throws. */
export function statusOf(error: unknown): Failure {
  if (error instanceof RequestError || isFailure(error)) return error
  return toUnavailableError(error) ?? failure(Code.Unknown, '')
}

function isFailure(error: unknown): error is Failure {
  return (
    typeof error === 'object' && error !== null && !(error instanceof Error) && 'code' in error && 'message' in error
  )
}

/** Runs the rest of a handler from a callback. An exception fails the call, as it would inside the handler itself. */
export function runOrFail(call: { fail(error: unknown): void }, handle: () => void): void {
  try {
    handle()
  } catch (error) {
    call.fail(error)
  }
}

/** Replies with the response for the promise's result, or fails the call if either step throws. */
export function replyWhenResolved<T, Response>(
  call: UnaryCall<Response>,
  promise: Promise<T>,
  toResponse: (result: T) => NoInfer<Response>,
): void {
  promise.then((result) => call.reply(toResponse(result))).catch((error: unknown) => call.fail(error))
}

export interface Timer {
  cancel(): void
}

/** The clock, timers and randomness that the services use. */
export interface Timers {
  /** The monotonic clock, in milliseconds. */
  nowMs(): number
  after(delayMs: number, callback: () => void): Timer
  /** Returns a random number in [0, 1). */
  random(): number
}

/** The log output for operators. */
export interface Log {
  info(message: string, fields?: Readonly<Record<string, unknown>>): void
  warn(message: string, fields?: Readonly<Record<string, unknown>>): void
  error(message: string, fields?: Readonly<Record<string, unknown>>): void
}

/** Observes every call for metrics. Methods are identified by full path, such as `/etcdserverpb.KV/Put`. */
export interface Observer {
  /** `version` is the client's API version, or `unknown` if it sent none. */
  onClientRequest(type: 'unary' | 'stream', version: string): void
  onStarted(path: string): void
  /** `span` is set if the call is traced. */
  onHandled(path: string, code: Code, seconds: number, span?: Call['span']): void
  /** Reports one message. `bytes` excludes the frame header. */
  onMessage(path: string, direction: 'received' | 'sent', bytes: number): void
  /** Reports a watch message written to its connection. `events` is 0 for control and progress messages. */
  onWatchSent?(what: 'events' | 'control' | 'progress', seconds: number, events: number): void
}
