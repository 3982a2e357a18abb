/**
 * Continues an application's OpenTelemetry trace in the cluster.
 *
 * The application passes its own `trace` API, so the client has no dependency on OpenTelemetry, and no version of it to
 * conflict with. The headers are always W3C Trace Context, which is the only format that members read. The application's
 * propagator could choose another format, and would also send its baggage.
 */
import { errorMessage } from '../base/error-message.ts'
import type { MethodDefinition } from '../generated/runtime/service.ts'
import { Code, statusNames } from '../rules/errors.ts'
import type { Endpoint } from './endpoint.ts'
import { codeOf } from './errors.ts'

/** The part of `trace` from `@opentelemetry/api` that the client uses. */
export interface TraceApi {
  getActiveSpan(): unknown
  getTracer(name: string): {
    startSpan(name: string, options: { kind: number; attributes: Record<string, string> }): ApiSpan
  }
  isSpanContextValid(context: SpanContext): boolean
}

interface ApiSpan {
  spanContext(): SpanContext
  setAttribute(key: string, value: string | number): unknown
  setStatus(status: { code: number; message?: string }): unknown
  end(): void
}

interface SpanContext {
  readonly traceId: string
  readonly spanId: string
  readonly traceFlags: number
  readonly traceState?: { serialize(): string } | undefined
}

/** The headers of W3C Trace Context. */
export interface TraceContext {
  readonly traceparent?: string | undefined
  readonly tracestate?: string | undefined
}

/** `SpanKind.CLIENT` and `SpanStatusCode.ERROR` of the API. */
const clientKind = 2
const errorStatus = 2

/** The span of one call, including its wait for a connection and its retries, or of one stream. */
export class CallSpan {
  /** Undefined if the application has suppressed tracing. */
  readonly context: TraceContext | undefined
  readonly #span: ApiSpan

  private constructor(trace: TraceApi, { path }: MethodDefinition) {
    const name = path.slice(1)
    const attributes = { 'rpc.system.name': 'grpc', 'rpc.method': name }
    this.#span = trace.getTracer('keelson-client').startSpan(name, { kind: clientKind, attributes })
    const context = this.#span.spanContext()
    this.context = trace.isSpanContextValid(context) ? toHeaders(context) : undefined
  }

  /** Returns undefined outside a span, because a trace for each background call would only be noise. */
  static start(trace: TraceApi | undefined, method: MethodDefinition): CallSpan | undefined {
    return trace?.getActiveSpan() === undefined ? undefined : new CallSpan(trace, method)
  }

  /** Records where the latest attempt is sent. */
  setServer({ socketAddress }: Endpoint): void {
    this.#span.setAttribute('server.address', 'host' in socketAddress ? socketAddress.host : socketAddress.path)
    if ('port' in socketAddress) this.#span.setAttribute('server.port', socketAddress.port)
  }

  end(): void {
    this.#span.setAttribute('rpc.status_code', 'OK')
    this.#span.end()
  }

  /** @param code the status of an error that has none, such as the reason of a signal */
  fail(error: unknown, code: Code = Code.Unknown): void {
    const status = statusNames[codeOf(error) ?? code] ?? 'UNKNOWN'
    this.#span.setAttribute('rpc.status_code', status)
    this.#span.setAttribute('error.type', status)
    this.#span.setStatus({ code: errorStatus, message: errorMessage(error) })
    this.#span.end()
  }
}

function toHeaders({ traceId, spanId, traceFlags, traceState }: SpanContext): TraceContext {
  const flags = traceFlags.toString(16).padStart(2, '0')
  return { traceparent: `00-${traceId}-${spanId}-${flags}`, tracestate: traceState?.serialize() }
}
