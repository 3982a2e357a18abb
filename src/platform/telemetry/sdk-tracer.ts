/**
 * Implements `Tracer` for the OpenTelemetry SDK.
 *
 * Sampling is decided here, because the SDK generates IDs and allocates a span even for a request that its sampler
 * rejects. Each span is given its parent explicitly, because the `AsyncLocalStorage` of a context manager slows every
 * promise in the process. An open span only collects its fields, and reaches the SDK through `EndedSpans`.
 */
import { ROOT_CONTEXT, type SpanContext, TraceFlags } from '@opentelemetry/api'
import { parseTraceParent, TraceState } from '@opentelemetry/core'
import { RandomIdGenerator, SamplingDecision, TraceIdRatioBasedSampler } from '@opentelemetry/sdk-trace'
import type { EndedSpan, EndedSpans, SpanEvent } from './ended-spans.ts'
import type { Attributes, RootOptions, Span, SpanKind, SpanOptions, SpanParent, Tracer } from './tracing.ts'

const randomIds = new RandomIdGenerator()

export interface Sampling {
  /** The share of traces to sample, from 0 to 1. */
  readonly ratio: number
  /** If false, the ratio also applies to requests that carry a sampling decision. */
  readonly followsCaller: boolean
}

export function createTracer(ended: EndedSpans, { ratio, followsCaller }: Sampling): Tracer {
  const byTraceId = new TraceIdRatioBasedSampler(ratio)
  const isSampled = ({ traceId, traceFlags }: SpanContext): boolean =>
    followsCaller
      ? (traceFlags & TraceFlags.SAMPLED) !== 0
      : byTraceId.shouldSample(ROOT_CONTEXT, traceId).decision === SamplingDecision.RECORD_AND_SAMPLED
  return {
    // Runs for every request, and almost always returns undefined.
    start: (name, options: RootOptions = {}) => {
      const { traceparent, always = false } = options
      const caller = traceparent === undefined ? undefined : readSpanContext(traceparent)
      if (caller !== undefined && isSampled(caller)) {
        return new SampledSpan(ended, withState(caller, options.tracestate), name, options)
      }
      // A new trace has no ID to sample by, and generating one for every request would be too slow.
      const sampled = always || (caller === undefined && Math.random() < ratio)
      return sampled ? new SampledSpan(ended, undefined, name, options) : undefined
    },
    remote: (traceparent, tracestate) => {
      // The children of an invalid parent start new traces.
      const context = readSpanContext(traceparent)
      const parent = context && withState(context, tracestate)
      return {
        traceId: parent?.traceId ?? '',
        traceparent,
        tracestate,
        child: (name, options) => new SampledSpan(ended, parent, name, options),
      }
    },
  }
}

class SampledSpan implements Span, EndedSpan {
  readonly parent: SpanContext | undefined
  readonly traceId: string
  readonly traceFlags = TraceFlags.SAMPLED
  readonly traceState?: NonNullable<SpanContext['traceState']>
  readonly name: string
  readonly kind: SpanKind
  readonly attributes: Attributes | undefined
  readonly laterAttributes: [string, string | number | boolean][] = []
  readonly events: SpanEvent[] = []
  readonly links: SpanContext[] = []
  readonly startMs: number
  endMs = Number.NaN
  errorMessage: string | undefined
  readonly #ended: EndedSpans
  #spanId: string | undefined
  #isOpen = true

  constructor(ended: EndedSpans, parent: SpanContext | undefined, name: string, options: SpanOptions | undefined) {
    this.#ended = ended
    this.parent = parent
    this.traceId = parent?.traceId ?? randomIds.generateTraceId()
    if (parent?.traceState !== undefined) this.traceState = parent.traceState
    this.name = name
    this.kind = options?.kind ?? 'internal'
    this.attributes = options?.attributes
    this.startMs = options?.startMs ?? performance.now()
  }

  get spanId(): string {
    this.#spanId ??= randomIds.generateSpanId()
    return this.#spanId
  }

  get traceparent(): string {
    return `00-${this.traceId}-${this.spanId}-01`
  }

  get tracestate(): string | undefined {
    return this.traceState?.serialize()
  }

  child(name: string, options?: SpanOptions): Span {
    return new SampledSpan(this.#ended, this, name, options)
  }

  set(key: string, value: string | number | boolean): void {
    if (this.#isOpen) this.laterAttributes.push([key, value])
  }

  event(name: string, attributes?: Attributes): void {
    if (!this.#isOpen) return
    if (this.events.length === eventsMax) this.events.shift()
    this.events.push({ name, attributes, atMs: performance.now() })
  }

  link({ traceparent, tracestate }: SpanParent): void {
    const context = readSpanContext(traceparent)
    if (context !== undefined && this.#isOpen) this.links.push(withState(context, tracestate))
  }

  end(error?: Error, atMs = performance.now()): void {
    if (!this.#isOpen) return
    this.#isOpen = false
    this.errorMessage = error?.message
    this.endMs = Math.max(atMs, this.startMs)
    this.#ended.add(this)
  }
}

/** A span that stays open for long keeps only its latest events. This is the SDK's default limit. */
const eventsMax = 128

/** A parsed ID keeps its whole header in memory until the span is exported. A version 00 header has 55 characters. */
const traceparentLengthMax = 256

/** Returns undefined for an invalid header. */
function readSpanContext(header: string): SpanContext | undefined {
  const context = header.length > traceparentLengthMax ? null : parseTraceParent(header)
  if (context === null) return undefined
  context.isRemote = true
  return context
}

/** The SDK exports the valid entries that fit in 512 characters, but keeps the whole header in memory until then. */
const tracestateLengthMax = 2048

function withState(context: SpanContext, header: string | undefined): SpanContext {
  return !header || header.length > tracestateLengthMax ? context : { ...context, traceState: new TraceState(header) }
}
