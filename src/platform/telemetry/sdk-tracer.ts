/**
 * Implements `Tracer` with the OpenTelemetry SDK.
 *
 * Sampling is decided here, because the SDK generates IDs and allocates a span even for a request that its sampler
 * rejects. Each span is given its parent explicitly, because the `AsyncLocalStorage` of a context manager slows every
 * promise in the process.
 */
import * as api from '@opentelemetry/api'
import { millisToHrTime, parseTraceParent } from '@opentelemetry/core'
import type { Attributes, RootOptions, Span, SpanKind, SpanOptions, SpanParent, Tracer } from './tracing.ts'

const kinds: { readonly [K in SpanKind]: api.SpanKind } = {
  internal: api.SpanKind.INTERNAL,
  server: api.SpanKind.SERVER,
  client: api.SpanKind.CLIENT,
  producer: api.SpanKind.PRODUCER,
  consumer: api.SpanKind.CONSUMER,
}

/** @param sdk must record every span that it is asked to start */
export function createTracer(sdk: api.Tracer, samplesPerMillion: number): Tracer {
  return {
    // Runs for every request, and almost always returns undefined.
    start: (name, options: RootOptions = {}) => {
      const { traceparent, always = false } = options
      const caller = traceparent === undefined ? undefined : readSpanContext(traceparent)
      if (caller !== undefined && (caller.traceFlags & api.TraceFlags.SAMPLED) !== 0) {
        return new SdkSpan(sdk, remoteContext(caller), name, options)
      }
      const sampled = always || (caller === undefined && Math.random() * 1_000_000 < samplesPerMillion)
      return sampled ? new SdkSpan(sdk, api.ROOT_CONTEXT, name, options) : undefined
    },
    remote: (traceparent) => {
      // The SDK starts a new trace under an invalid parent.
      const parent = readSpanContext(traceparent) ?? api.INVALID_SPAN_CONTEXT
      return {
        traceId: parent.traceId,
        traceparent,
        child: (name, options) => new SdkSpan(sdk, remoteContext(parent), name, options),
      }
    },
  }
}

class SdkSpan implements Span {
  readonly #sdk: api.Tracer
  readonly #span: api.Span
  readonly #startMs: number
  readonly #originMs: number
  /** The parent context of this span's children. Most spans have no child. */
  #context: api.Context | undefined

  constructor(
    sdk: api.Tracer,
    parent: api.Context,
    name: string,
    options: SpanOptions = {},
    originMs = readOriginMs(),
  ) {
    const { kind = 'internal', attributes, startMs = performance.now() } = options
    this.#sdk = sdk
    this.#startMs = startMs
    this.#originMs = originMs
    this.#span = sdk.startSpan(name, { kind: kinds[kind], startTime: this.#toWallTime(startMs) }, parent)
    // `startSpan` would copy the attributes twice more, for its sampler.
    if (attributes !== undefined) this.#span.setAttributes(attributes)
  }

  get traceId(): string {
    return this.#span.spanContext().traceId
  }

  get traceparent(): string {
    const { traceId, spanId } = this.#span.spanContext()
    return `00-${traceId}-${spanId}-01`
  }

  child(name: string, options?: SpanOptions): Span {
    this.#context ??= api.trace.setSpan(api.ROOT_CONTEXT, this.#span)
    return new SdkSpan(this.#sdk, this.#context, name, options, this.#originMs)
  }

  set(key: string, value: string | number | boolean): void {
    if (this.#span.isRecording()) this.#span.setAttribute(key, value)
  }

  event(name: string, attributes?: Attributes): void {
    if (this.#span.isRecording()) this.#span.addEvent(name, attributes, this.#toWallTime(performance.now()))
  }

  link({ traceparent }: SpanParent): void {
    const context = readSpanContext(traceparent)
    if (context !== undefined && this.#span.isRecording()) this.#span.addLink({ context })
  }

  end(error?: Error, atMs = performance.now()): void {
    if (!this.#span.isRecording()) return
    if (error !== undefined) this.#span.setStatus({ code: api.SpanStatusCode.ERROR, message: error.message })
    this.#span.end(this.#toWallTime(Math.max(atMs, this.#startMs)))
  }

  #toWallTime(monotonicMs: number): api.HrTime {
    return millisToHrTime(this.#originMs + monotonicMs)
  }
}

let lastOriginMs = performance.timeOrigin

/**
 * Returns the offset from the monotonic clock to the wall clock. Ignores changes of up to 2 ms, which are noise.
 *
 * The SDK would derive an offset for each span from `Date.now()`. That moves each span by up to a millisecond, which is
 * enough to reorder the steps of a write.
 */
function readOriginMs(): number {
  const originMs = Date.now() - performance.now()
  if (Math.abs(originMs - lastOriginMs) > 2) lastOriginMs = originMs
  return lastOriginMs
}

function remoteContext(parent: api.SpanContext): api.Context {
  return api.trace.setSpanContext(api.ROOT_CONTEXT, { ...parent, isRemote: true })
}

/** A parsed ID keeps its whole header in memory until the span is exported. A version 00 header has 55 characters. */
const traceparentLengthMax = 256

/** Returns undefined for an invalid header. */
function readSpanContext(header: string): api.SpanContext | undefined {
  return header.length > traceparentLengthMax ? undefined : (parseTraceParent(header) ?? undefined)
}
