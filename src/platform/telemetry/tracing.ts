/**
 * Distributed tracing, off by default. Code holds a `Tracer | undefined`, and unsampled spans are never created:
 *
 *   const span = tracer?.start('etcdserverpb.KV/Range', { kind: 'server', traceparent })
 *   span?.end()
 *
 * A span is encoded when it ends (`otlp.ts`) and sent by `span-delivery.ts`. The exporter is loaded only by
 * `startTracing`.
 */
import { randomFillSync } from 'node:crypto'
import { realClock, sleep } from '../io/clock.ts'
import type { Logger, LogLineFields } from './log.ts'
import { type EndedSpan, SpanBuffer, type SpanEvent } from './otlp.ts'
import { type DeliveryListener, SpanDelivery } from './span-delivery.ts'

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
  /** Samples regardless of the sampling rate. For rare operations that are always worth tracing. */
  readonly always?: boolean
}

export interface Tracer {
  /** Starts a span with no local parent. Returns undefined if it is not sampled. */
  start(name: string, options?: RootOptions): Span | undefined
  /** Continues a trace that another process has sampled. */
  remote(traceparent: string): SpanParent
}

export interface TracingOptions {
  /** `host:port` of a plaintext OTLP gRPC collector, as in etcd's --distributed-tracing-address. */
  readonly endpoint: string
  readonly serviceName: string
  readonly serviceVersion: string
  /** Distinguishes members. May be ''. */
  readonly instanceId: string
  /** The sampling rate, per million, for requests that carry no sampling decision. */
  readonly samplesPerMillion: number
}

/**
 * Loads the exporter and starts tracing. OTEL_* variables override `options` (see `span-exporter.ts`).
 * @param logger receives warnings about undelivered spans (see `DeliveryLog`)
 */
export async function startTracing(
  options: TracingOptions,
  logger: Pick<Logger, 'warn'>,
): Promise<{ tracer: Tracer; close: () => Promise<void> }> {
  const { openCollector } = await import('./span-exporter.ts')
  const { resource, client } = await openCollector(options, logger)
  const batcher = new SpanBatcher(new SpanBuffer(resource), new SpanDelivery(client, new DeliveryLog(logger)))
  const remote = (traceparent: string): SpanParent => {
    const [, traceId = newId(16), parentId = ''] = traceparentPattern.exec(traceparent) ?? []
    return { traceId, traceparent, child: (name, more) => new RecordedSpan(batcher, name, { traceId, parentId }, more) }
  }
  // Runs for every request, and almost always returns undefined.
  const start = (name: string, rootOptions: RootOptions = {}): Span | undefined => {
    const { traceparent, always = false } = rootOptions
    const parentSampled = traceparent === undefined ? undefined : isSampled(traceparent)
    if (traceparent !== undefined && parentSampled === true) return remote(traceparent).child(name, rootOptions)
    if (!always && (parentSampled === false || Math.random() * 1_000_000 >= options.samplesPerMillion)) return undefined
    return new RecordedSpan(batcher, name, { traceId: newId(16), parentId: '' }, rootOptions)
  }
  return { tracer: { start, remote }, close: () => batcher.close() }
}

/** An export costs about 100 us regardless of size, so spans are batched up to this size or age. */
const batchBytes = 256 * 1024
const batchMs = 1_000
const closeMs = 2_000
/** The minimum interval between identical warnings. */
const warnIntervalMs = 60_000

class SpanBatcher {
  readonly #spans: SpanBuffer
  readonly #delivery: SpanDelivery
  #timer: NodeJS.Timeout | undefined
  /**
   * Offset from the monotonic clock to the wall clock. Spans use the monotonic clock, whose sub-millisecond precision
   * separates the steps of a write.
   */
  #originMs = performance.timeOrigin

  constructor(spans: SpanBuffer, delivery: SpanDelivery) {
    this.#spans = spans
    this.#delivery = delivery
  }

  add(span: EndedSpan): void {
    // Pick up wall clock adjustments at the start of each batch.
    if (this.#spans.length === 0) this.#originMs = originMs(this.#originMs)
    this.#spans.add(span, this.#originMs)
    if (this.#spans.length >= batchBytes) this.#send()
    else this.#timer ??= setTimeout(() => this.#send(), batchMs).unref()
  }

  /** Resolves when all spans are sent or dropped, or after a short timeout if the collector does not respond. */
  async close(): Promise<void> {
    this.#send()
    const closed = new AbortController()
    await Promise.race([this.#delivery.close(), sleep(realClock, closeMs, closed.signal)])
    closed.abort()
  }

  #send(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    if (this.#spans.length === 0) return
    this.#delivery.send(this.#spans.take())
  }
}

/** Logs each warning at most once a minute, and a collector's message only when it changes. */
class DeliveryLog implements DeliveryListener {
  readonly #logger: Pick<Logger, 'warn'>
  readonly #quietUntilMs = new Map<string, number>()
  #remark = ''

  constructor(logger: Pick<Logger, 'warn'>) {
    this.#logger = logger
  }

  delayed(error: Error): void {
    this.#warnThrottled('the collector is not accepting spans; will retry', { error })
  }

  lost(error: Error): void {
    this.#warnThrottled('dropped spans that could not be exported', { error })
  }

  partialSuccess(rejected: number, remark: string): void {
    if (remark === this.#remark && remark !== '') return
    const reason = remark === '' ? 'none given' : remark
    const wasLogged =
      rejected > 0
        ? this.#warnThrottled('the collector rejects spans', { rejected, reason })
        : this.#warnThrottled('the collector accepted all spans, with a warning', { remark })
    if (wasLogged) this.#remark = remark
  }

  #warnThrottled(message: string, fields: LogLineFields): boolean {
    const nowMs = performance.now()
    if (nowMs < (this.#quietUntilMs.get(message) ?? 0)) return false
    this.#quietUntilMs.set(message, nowMs + warnIntervalMs)
    this.#logger.warn(message, fields)
    return true
  }
}

/**
 * A span that adds itself to the batcher when it ends. The encoder reads its fields directly, because private fields
 * and a copy for the encoder would make each span 10% more expensive.
 */
class RecordedSpan implements Span, EndedSpan {
  readonly name: string
  readonly kind: SpanKind
  readonly traceId: string
  readonly spanId = newId(8)
  readonly parentId: string
  readonly startMs: number
  endMs = 0
  readonly attributes: Attributes
  laterAttributes: Record<string, string | number | boolean> | undefined = undefined
  events: SpanEvent[] | undefined = undefined
  links: string[] | undefined = undefined
  error: string | undefined = undefined
  readonly batcher: SpanBatcher
  ended = false

  constructor(
    batcher: SpanBatcher,
    name: string,
    { traceId, parentId }: Pick<EndedSpan, 'traceId' | 'parentId'>,
    { kind = 'internal', attributes = noAttributes, startMs = performance.now() }: SpanOptions = {},
  ) {
    this.batcher = batcher
    this.name = name
    this.kind = kind
    this.traceId = traceId
    this.parentId = parentId
    this.startMs = startMs
    this.attributes = attributes
  }

  get traceparent(): string {
    return `00-${this.traceId}-${this.spanId}-01`
  }

  child(name: string, options?: SpanOptions): Span {
    return new RecordedSpan(this.batcher, name, { traceId: this.traceId, parentId: this.spanId }, options)
  }

  set(key: string, value: string | number | boolean): void {
    if (this.ended) return
    this.laterAttributes ??= {}
    this.laterAttributes[key] = value
  }

  event(name: string, attributes: Attributes = noAttributes): void {
    if (this.ended) return
    this.events ??= []
    this.events.push({ name, atMs: performance.now(), attributes })
  }

  link({ traceparent }: SpanParent): void {
    if (this.ended) return
    this.links ??= []
    this.links.push(traceparent)
  }

  end(error?: Error, atMs = performance.now()): void {
    if (this.ended) return
    this.ended = true
    this.endMs = atMs
    this.error = error?.message
    this.batcher.add(this)
  }
}

const noAttributes: Attributes = {}

/** Random bytes are generated in bulk, and IDs are sliced from one hex string. */
const randomPool = Buffer.alloc(4096)
let digits = ''
let usedDigits = 0

/** Returns a random ID in hex. */
function newId(bytes: number): string {
  if (usedDigits + 2 * bytes > digits.length) {
    digits = randomFillSync(randomPool).toString('hex')
    usedDigits = 0
  }
  usedDigits += 2 * bytes
  return digits.slice(usedDigits - 2 * bytes, usedDigits)
}

/** Returns the offset from the monotonic clock to the wall clock. Ignores changes of up to 2 ms, which are noise. */
function originMs(before: number): number {
  const nowMs = Date.now() - performance.now()
  return Math.abs(nowMs - before) > 2 ? nowMs : before
}

/**
 * All-zero IDs and version `ff` are invalid. Only versions above 00 may have fields after the flags (W3C Trace Context
 * 3.2.2).
 */
const traceparentPattern =
  /^(?!ff|00.{54})[0-9a-f]{2}-(?!0{32})([0-9a-f]{32})-(?!0{16})([0-9a-f]{16})-([0-9a-f]{2})(?=$|-)/

/** Reads the sampled flag, which is the lowest bit. Returns undefined for an invalid `traceparent`. */
function isSampled(traceparent: string): boolean | undefined {
  const flags = traceparentPattern.exec(traceparent)?.[3]
  return flags === undefined ? undefined : (Number.parseInt(flags, 16) & 1) === 1
}
