/**
 * Distributed tracing, off by default. Code holds a `Tracer | undefined`, and unsampled spans are never created:
 *
 *   const span = tracer?.start('etcdserverpb.KV/Range', { kind: 'server', traceparent })
 *   span?.end()
 *
 * The OpenTelemetry SDK records, batches and exports the spans. Only `startTracing` loads the SDK.
 */
import { errorMessage } from '../../base/error-message.ts'
import type { Logger } from './log.ts'

/** Undefined attributes are omitted. */
export type Attributes = Readonly<Record<string, string | number | boolean | undefined>>

/**
 * `server` and `client` are the two sides of a call, `producer` and `consumer` those of a message. The default is
 * `internal`.
 */
export type SpanKind = 'internal' | 'server' | 'client' | 'producer' | 'consumer'

export interface SpanOptions {
  readonly kind?: SpanKind
  readonly attributes?: Attributes
  /** The start time in monotonic milliseconds. Defaults to now. */
  readonly startMs?: number
}

/** A parent for new spans: a local span, or a remote one identified by its `traceparent`. */
export interface SpanParent {
  /** In hex. */
  readonly traceId: string
  /** The W3C Trace Context header, `00-<trace>-<span>-01`, for continuing the trace in another process. */
  readonly traceparent: string
  /** The header with vendors' data that accompanies `traceparent`. Children inherit it. */
  readonly tracestate?: string | undefined
  child(name: string, options?: SpanOptions): Span
}

/** Once a span has ended, further updates and calls to `end` are ignored. */
export interface Span extends SpanParent {
  set(key: string, value: string | number | boolean): void
  /** Records an event at the current time. */
  event(name: string, attributes?: Attributes): void
  /** Links to a span in another trace that this span's work is part of. */
  link(to: SpanParent): void
  /** An error marks the span as failed. `atMs` is the end time on the monotonic clock, and defaults to now. */
  end(error?: Error, atMs?: number): void
}

export interface RootOptions extends SpanOptions {
  /** The caller's trace context. Its sampling decision is honored. */
  readonly traceparent?: string | undefined
  readonly tracestate?: string | undefined
  /** Samples regardless of the sampling rate. For rare operations that are always worth tracing. */
  readonly always?: boolean
}

export interface Tracer {
  /** Starts a span with no local parent. Returns undefined if it is not sampled. */
  start(name: string, options?: RootOptions): Span | undefined
  /** Continues a trace that another process has sampled. */
  remote(traceparent: string, tracestate?: string): SpanParent
}

export interface TracingOptions {
  /** `host:port` of a plaintext OTLP gRPC collector, as in etcd's --distributed-tracing-address. */
  readonly endpoint: string
  readonly serviceName: string
  readonly serviceVersion: string
  /** Distinguishes the processes of one service. */
  readonly instanceId: string
  /** The sampling rate, per million, for requests that carry no sampling decision. */
  readonly samplesPerMillion: number
}

export interface Tracing {
  readonly tracer: Tracer
  /** Exports the remaining spans. Never rejects, and gives up after a short timeout. */
  readonly close: () => Promise<void>
}

/**
 * Loads the SDK and starts tracing. OTEL_* variables override `options`.
 * @param logger receives warnings about invalid variables and undelivered spans
 * @returns undefined if a variable turns tracing off, or if a setting is unusable
 */
export async function startTracing(
  options: TracingOptions,
  logger: Pick<Logger, 'warn'>,
): Promise<Tracing | undefined> {
  const { startProvider } = await import('./sdk-provider.ts')
  return startProvider(options, logger).catch((cause: unknown) => {
    // gRPC quotes an invalid header, which may be an API key.
    const error = errorMessage(cause).replace(/".*"/s, '"..."')
    logger.warn('tracing is off: check --distributed-tracing-address and the OTEL_* variables', { error })
    return undefined
  })
}
