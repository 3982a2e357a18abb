/**
 * Creates a span for each call, so that a client's trace continues in the member. The member's work appears in child
 * spans (see `server/member/tracing`).
 *
 * Unsampled calls pass through unchanged. This module is not used when tracing is off.
 */

import { toError } from '../../../base/error-message.ts'
import { Code, statusNames } from '../../../rules/errors.ts'
import { DelegatingCall } from './inner-call.ts'
import type { Call } from './member-port.ts'
import type { BidiStream, HostedMethod, HostedService, ResponseStream, UnaryCall } from './service.ts'

type CallSpan = NonNullable<Call['span']>

/**
 * Starts a call's span, or returns undefined if the call is not sampled. `traceparent` is the caller's W3C Trace
 * Context.
 */
export type StartSpan = (
  name: string,
  options: {
    readonly kind: 'server'
    readonly traceparent: string | undefined
    readonly tracestate: string | undefined
    readonly attributes: Readonly<Record<string, string>>
  },
) => CallSpan | undefined

/** Codes that mark a server span as failed under OpenTelemetry's RPC conventions. Other codes are normal responses. */
const serverErrors: ReadonlySet<Code> = new Set([
  Code.Unknown,
  Code.DeadlineExceeded,
  Code.Unimplemented,
  Code.Internal,
  Code.Unavailable,
  Code.DataLoss,
])

/** Wraps a call and ends its span after the host has recorded the call, because the record adds attributes. */
class TracedCall<Response> extends DelegatingCall<UnaryCall<Response>> implements UnaryCall<Response> {
  readonly span: CallSpan
  /** These two methods exist only if the wrapped call has them. */
  readonly whenDrained?: NonNullable<UnaryCall<Response>['whenDrained']>
  readonly replyInChunks?: NonNullable<UnaryCall<Response>['replyInChunks']>
  #ended = false

  constructor(call: UnaryCall<Response>, span: CallSpan) {
    super(call)
    this.span = span
    call.onCancel(() => this.#end(Code.Canceled))
    if (call.whenDrained !== undefined) this.whenDrained = (next) => call.whenDrained?.(next)
    if (call.replyInChunks === undefined) return
    this.replyInChunks = (response) => {
      call.replyInChunks?.(response)
      this.#end(Code.OK)
    }
  }

  get isBehind(): boolean {
    return this.caller.isBehind === true
  }

  setResponseMetadata(...args: Parameters<UnaryCall<Response>['setResponseMetadata']>): void {
    this.caller.setResponseMetadata(...args)
  }

  onCancel(listener: () => void): void {
    this.caller.onCancel(listener)
  }

  reply(response: Response): void {
    this.caller.reply(response)
    this.#end(Code.OK)
  }

  fail(error: unknown): void {
    this.caller.fail(error)
    this.#end(codeOf(error), toError(error))
  }

  #end(code: Code, error?: Error): void {
    if (this.#ended) return
    this.#ended = true
    const status = statusNames[code] ?? 'UNKNOWN'
    this.span.set('rpc.status_code', status)
    if (serverErrors.has(code)) this.span.set('error.type', status)
    this.span.end(serverErrors.has(code) ? error : undefined)
  }
}

function codeOf(error: unknown): Code {
  if (typeof error !== 'object' || error === null || !('code' in error)) return Code.Unknown
  return typeof error.code === 'number' ? (error.code as Code) : Code.Unknown
}

/** Wraps the services so that each call gets a span. */
export function tracedServices(services: readonly HostedService[], start: StartSpan): readonly HostedService[] {
  return services.map(({ name, methods }) => ({ name, methods: methods.map((method) => tracedMethod(method, start)) }))
}

function tracedMethod(method: HostedMethod, start: StartSpan): HostedMethod {
  // By convention, the span name is the full method without its leading slash.
  const name = method.definition.path.slice(1)
  const attributes = { 'rpc.system.name': 'grpc', 'rpc.method': name }
  const begin = (call: Call): CallSpan | undefined => {
    const traceparent = call.metadata('traceparent')
    const tracestate = traceparent && call.metadata('tracestate')
    const span = start(name, { kind: 'server', traceparent, tracestate, attributes })
    if (span !== undefined && call.peer !== undefined) setPeerAttributes(span, call.peer)
    return span
  }
  switch (method.kind) {
    case 'unary':
      return {
        ...method,
        handle: (request: unknown, call: UnaryCall<unknown>) => {
          const span = begin(call)
          if (span === undefined) {
            method.handle(request, call)
            return
          }
          // The host refers to the span in log lines and metrics.
          call.span = span
          method.handle(request, new TracedCall(call, span))
        },
      }
    case 'serverStream':
      return {
        ...method,
        handle: (request: unknown, stream: ResponseStream<unknown>) => {
          attachSpan(stream, begin(stream))
          method.handle(request, stream)
        },
      }
    case 'bidi':
      return {
        ...method,
        handle: (stream: BidiStream<unknown, unknown>) => {
          attachSpan(stream, begin(stream))
          method.handle(stream)
        },
      }
  }
}

/** @param peer an address such as `10.0.0.7:51234`; a Unix socket peer has no port and is ignored */
function setPeerAttributes(span: CallSpan, peer: string): void {
  const colon = peer.lastIndexOf(':')
  if (colon < 0) return
  span.set('network.peer.address', peer.slice(0, colon))
  span.set('network.peer.port', Number(peer.slice(colon + 1)))
}

function attachSpan(stream: ResponseStream<unknown>, span: CallSpan | undefined): void {
  if (span === undefined) return
  stream.span = span
  stream.onEnd(() => span.end())
}
