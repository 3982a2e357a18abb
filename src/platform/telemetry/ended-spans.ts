/**
 * Records ended spans with the SDK's tracer, a group at a time.
 *
 * At a low sampling rate, the SDK's code leaves the CPU's caches between two sampled requests. A span then costs several
 * times as much as in a loop.
 */
import * as api from '@opentelemetry/api'
import { millisToHrTime } from '@opentelemetry/core'
import { NodeSDK, type NodeSDKConfiguration } from '@opentelemetry/sdk-node'
import { AlwaysOnSampler } from '@opentelemetry/sdk-trace'
import { defined } from '../../base/assert.ts'
import type { Attributes, SpanKind } from './tracing.ts'

export interface SpanEvent {
  readonly name: string
  readonly attributes: Attributes | undefined
  readonly atMs: number
}

/** Times are on the monotonic clock. */
export interface EndedSpan extends api.SpanContext {
  readonly parent: api.SpanContext | undefined
  readonly name: string
  readonly kind: SpanKind
  readonly attributes: Attributes | undefined
  readonly laterAttributes: readonly (readonly [string, string | number | boolean])[]
  readonly events: readonly SpanEvent[]
  readonly links: readonly api.SpanContext[]
  readonly startMs: number
  readonly endMs: number
  readonly errorMessage: string | undefined
}

const kinds: { readonly [K in SpanKind]: api.SpanKind } = {
  internal: api.SpanKind.INTERNAL,
  server: api.SpanKind.SERVER,
  client: api.SpanKind.CLIENT,
  producer: api.SpanKind.PRODUCER,
  consumer: api.SpanKind.CONSUMER,
}

/** A group is recorded on the event loop in one step, so a larger group would delay requests. */
const groupSpans = 256
const groupDelayMs = 1_000

/**
 * Starts the SDK, and returns its provider instead of letting the SDK register it globally. The global provider may belong
 * to a preloaded agent, and a library's spans would get the IDs of the span being recorded.
 */
function startUnregistered(sdk: NodeSDK): api.TracerProvider {
  const { setGlobalTracerProvider } = api.trace
  const { setGlobalLoggerProvider } = api.logs
  let provider: api.TracerProvider | undefined
  api.trace.setGlobalTracerProvider = (created) => {
    provider = created
    return true
  }
  api.logs.setGlobalLoggerProvider = () => true
  try {
    sdk.start()
  } finally {
    Object.assign(api.trace, { setGlobalTracerProvider })
    Object.assign(api.logs, { setGlobalLoggerProvider })
  }
  return defined(provider, 'the SDK has created a tracer provider')
}

export class EndedSpans {
  readonly #sdk: NodeSDK
  readonly #tracer: api.Tracer
  readonly #group: EndedSpan[] = []
  #timer: NodeJS.Timeout | undefined
  /** The span being recorded. Peers and log lines already refer to its IDs, so the SDK must use them. */
  #current: api.SpanContext = api.INVALID_SPAN_CONTEXT
  /** The offset from the monotonic clock to the wall clock. */
  #originMs = performance.timeOrigin

  constructor(config: Pick<NodeSDKConfiguration, 'resource' | 'spanProcessors'>) {
    // With this variable, the SDK would replace the logger of `sdk-log.ts` by one that prints plain text.
    delete process.env['OTEL_LOG_LEVEL']
    this.#sdk = new NodeSDK({
      ...config,
      sampler: new AlwaysOnSampler(),
      idGenerator: { generateTraceId: () => this.#current.traceId, generateSpanId: () => this.#current.spanId },
      // By default, the SDK would also export metrics and logs, and track the context of every promise.
      autoDetectResources: false,
      metricReaders: [],
      logRecordProcessors: [],
      textMapPropagator: null,
      // @ts-expect-error The SDK documents null as "none", but its types omit that.
      contextManager: null,
    })
    this.#tracer = startUnregistered(this.#sdk).getTracer('keelson')
  }

  add(span: EndedSpan): void {
    if (this.#group.push(span) >= groupSpans) this.#recordGroup()
    else this.#timer ??= setTimeout(() => this.#recordGroup(), groupDelayMs).unref()
  }

  /** Exports the remaining spans. */
  shutdown(): Promise<void> {
    this.#recordGroup()
    return this.#sdk.shutdown()
  }

  #recordGroup(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    // `Date.now()` is rounded to a millisecond, which is enough to reorder the steps of a write. Follow only larger changes.
    const originMs = Date.now() - performance.now()
    if (Math.abs(originMs - this.#originMs) > 2) this.#originMs = originMs
    for (const span of this.#group.splice(0)) this.#record(span)
  }

  #record(ended: EndedSpan): void {
    const { parent, attributes, errorMessage } = ended
    this.#current = ended
    const span = this.#tracer.startSpan(
      ended.name,
      { kind: kinds[ended.kind], startTime: this.#toWallTime(ended.startMs) },
      parent === undefined ? api.ROOT_CONTEXT : api.trace.setSpanContext(api.ROOT_CONTEXT, parent),
    )
    // `startSpan` would copy the attributes twice more, for its sampler.
    if (attributes !== undefined) span.setAttributes(attributes)
    for (const [key, value] of ended.laterAttributes) span.setAttribute(key, value)
    for (const event of ended.events) span.addEvent(event.name, event.attributes, this.#toWallTime(event.atMs))
    for (const context of ended.links) span.addLink({ context })
    if (errorMessage !== undefined) span.setStatus({ code: api.SpanStatusCode.ERROR, message: errorMessage })
    span.end(this.#toWallTime(ended.endMs))
  }

  #toWallTime(monotonicMs: number): api.HrTime {
    return millisToHrTime(this.#originMs + monotonicMs)
  }
}
