/** Forwards calls to a member with the caller's token and deadline, and returns the member's response. */

import { setTimeout as pause } from 'node:timers/promises'
import { callError, isInterruption, isServiceError, RpcError, wasOutOfStreamIds } from '../../client/errors.ts'
import type { CallOptions } from '../../client/options.ts'
import { recoveryOf } from '../../client/retry.ts'
import type { Transport } from '../../client/transport.ts'
import type { MethodDefinition, RequestOf, ResponseOf, ServiceDefinition } from '../../generated/runtime/service.ts'
import { retries } from '../../protocols/api/calls/outage.ts'
import {
  type CallContext,
  failure,
  type Handlers,
  type ResponseStream,
  type UnaryCall,
} from '../../protocols/api/calls/service.ts'
import { Code, hasReason, RequestError } from '../../rules/errors.ts'

/** A member's default request timeout, for which the call would have waited there. */
const patienceMs = 7_000
const resendMs = 200
/** The early errors of a sick member. The call has had no effect. */
const earlyReasons = ['Overloaded', 'DiskStalled', 'CutOff'] as const

/** Transforms the requests and responses of one method. */
export interface Rewrite {
  readonly request?: (request: never) => unknown
  readonly response?: (response: never) => unknown
}

/** Keyed by method path. */
export type Rewrites = ReadonlyMap<string, Rewrite>

/** Builds an entry of `Rewrites`. Checks the rewrite against the method's types, which the map erases. */
export function rewriteEntry<M extends MethodDefinition>(
  { path }: M,
  rewrite: {
    readonly request?: (request: RequestOf<M>) => RequestOf<M>
    readonly response?: (response: ResponseOf<M>) => ResponseOf<M>
  },
): [string, Rewrite] {
  return [path, rewrite as Rewrite]
}

/**
 * Creates a forwarding handler for each method of a service. Client-streaming methods are rejected, because they need a
 * dedicated handler.
 */
export function createForwardingHandlers<S extends ServiceDefinition>(
  definition: S,
  transport: Transport,
  rewrites: Rewrites,
): Handlers<S> {
  const handlers = Object.entries(definition.methods).map(([key, method]) => {
    const { request, response } = rewrites.get(method.path) ?? {}
    const rewriteRequest = (message: unknown): unknown => (request === undefined ? message : request(message as never))
    const rewriteResponse = (message: unknown): unknown =>
      response === undefined ? message : response(message as never)
    if (method.requestStream) return [key, rejectClientStream] as const
    // `forwardStream` and `forwardCall` handle their own errors.
    const handler = method.responseStream
      ? (message: unknown, stream: ResponseStream<unknown>) =>
          void forwardStream(transport, method, rewriteRequest(message), rewriteResponse, stream)
      : (message: unknown, call: UnaryCall<unknown>) =>
          void forwardCall(transport, method, rewriteRequest(message), rewriteResponse, call)
    return [key, handler] as const
  })
  // The cast is safe because the handlers were built from this service definition.
  return Object.fromEntries(handlers) as unknown as Handlers<S>
}

function rejectClientStream(stream: ResponseStream<unknown>): void {
  stream.end(failure(Code.Unimplemented, 'this proxy does not forward this streaming method'))
}

async function forwardCall(
  transport: Transport,
  method: MethodDefinition,
  request: unknown,
  rewriteResponse: (response: unknown) => unknown,
  call: UnaryCall<unknown>,
): Promise<void> {
  const cancellation = new AbortController()
  call.onCancel(() => cancellation.abort(new RequestError('Canceled')))
  // Allow one attempt per member, plus one. Then return the error, so that a client without a deadline does not wait
  // forever and can apply its own retry policy.
  const triesMax = transport.endpoints.length + 1
  const patientUntilMs = performance.now() + patienceMs
  for (;;) {
    try {
      const options = { ...inheritCallOptions(call), triesMax, atOnce: true, signal: cancellation.signal }
      return call.reply(rewriteResponse(await transport.call(method, request as never, options)))
    } catch (error) {
      if (!isCausedByProxy(error, method, call) || performance.now() >= patientUntilMs)
        return call.fail(toClientError(error, call))
    }
    await pause(resendMs)
  }
}

/**
 * True if the call is safe to repeat, and would not have failed without the proxy: the proxy has left the member, or the
 * member has taken the proxy for a client that retries.
 */
function isCausedByProxy(error: unknown, method: MethodDefinition, call: CallContext): boolean {
  if (isInterruption(error)) return recoveryOf(method) === 'repeat'
  return !retries(call) && hasReason(error, ...earlyReasons)
}

async function forwardStream(
  transport: Transport,
  method: MethodDefinition,
  request: unknown,
  rewriteResponse: (response: unknown) => unknown,
  stream: ResponseStream<unknown>,
): Promise<void> {
  const cancellation = new AbortController()
  let wake = (): void => undefined
  stream.onDrain(() => wake())
  stream.onEnd(() => {
    cancellation.abort(new RequestError('Canceled'))
    wake()
  })
  try {
    const options = { ...inheritCallOptions(stream), signal: cancellation.signal }
    const { stream: source } = await transport.serverStream(method, request as never, options)
    cancellation.signal.addEventListener('abort', () => source.cancel(), { once: true })
    if (cancellation.signal.aborted) source.cancel()
    for await (const response of source as AsyncIterable<unknown>) {
      if (stream.write(rewriteResponse(response)) || stream.ended) continue
      // While we wait, flow control applies backpressure to the member.
      await new Promise<void>((resolve) => {
        wake = resolve
      })
    }
    stream.end()
  } catch (error) {
    if (stream.ended) return
    if (wasOutOfStreamIds(callError(error))) return forwardStream(transport, method, request, rewriteResponse, stream)
    stream.end(toClientError(callError(error), stream))
  }
}

/** The options that a forwarded call inherits from the client's call. */
export function inheritCallOptions(call: CallContext): CallOptions {
  const { deadlineMs } = call
  const traceparent = call.metadata('traceparent')
  return {
    traceContext: traceparent === undefined ? undefined : { traceparent, tracestate: call.metadata('tracestate') },
    token: call.metadata('token'),
    requireLeader: call.metadata('hasleader') === 'true',
    timeoutMs: deadlineMs === undefined ? 0 : Math.max(1, deadlineMs - performance.now()),
  }
}

/**
 * Converts an error from a member into the error that the client sees. If no member is reachable, the result is
 * `Unavailable`, because another proxy may succeed. `DeadlineExceeded` is reserved for the client's own deadline, and
 * for a member that has responded with it.
 */
export function toClientError(error: unknown, { deadlineMs }: Pick<CallContext, 'deadlineMs'>): unknown {
  if (error instanceof RpcError) return failure(error.code, error.message)
  const isLocalTimeout =
    error instanceof RequestError && error.reason === 'DeadlineExceeded' && !isServiceError(error.cause)
  if (isLocalTimeout && (deadlineMs === undefined || deadlineMs > performance.now()) && error.cause instanceof Error) {
    return failure(Code.Unavailable, error.cause.message)
  }
  return error
}
