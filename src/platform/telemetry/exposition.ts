/**
 * Writes metrics in the Prometheus text format 0.0.4, or as OpenMetrics 1.0, which carries exemplars and which Prometheus
 * prefers. Names and values are the same in both. So are bucket bounds, although OpenMetrics prefers `le="1.0"`:
 * Prometheus 2 stores the label as written, and rules made for etcd select `le="1"`.
 *
 * A scrape shares its thread with the requests. prom-client's registry formats every label of a member's 3,000 lines at
 * each scrape, in one task of tens of milliseconds. Here a series' name is formatted once, and the page is written in slices.
 */
import { setImmediate as eventLoopTurn } from 'node:timers/promises'
import type { Exemplar } from './metric-cells.ts'
import { traceIds } from './trace-ids.ts'

export type MetricsFormat = 'text' | 'openMetrics'

export interface MetricHeader {
  readonly name: string
  readonly help: string
  readonly kind: string
}

const sliceMs = 0.5
const counterSuffix = '_total'

/** Builds one page. The caller awaits `pause` whenever `isPauseDue` is true. */
export class Exposition {
  readonly #format: MetricsFormat
  #text = ''
  #sliceEndMs = performance.now() + sliceMs

  constructor(format: MetricsFormat) {
    this.#format = format
  }

  get isPauseDue(): boolean {
    return performance.now() >= this.#sliceEndMs
  }

  async pause(): Promise<void> {
    await eventLoopTurn()
    this.#sliceEndMs = performance.now() + sliceMs
  }

  addHeader(header: MetricHeader): void {
    const { name, help, kind } = this.#format === 'openMetrics' ? toOpenMetricsHeader(header) : header
    const gap = this.#format === 'text' && this.#text !== '' ? '\n' : ''
    this.#text += `${gap}# HELP ${name} ${escapeText(help)}\n# TYPE ${name} ${kind}\n`
  }

  /** @param series a result of `formatSeries` */
  addSample(series: string, value: number, exemplar?: Exemplar): void {
    const suffix = exemplar !== undefined && this.#format === 'openMetrics' ? formatExemplar(exemplar) : ''
    this.#text += `${series} ${formatValue(value)}${suffix}\n`
  }

  finish(): string {
    return this.#format === 'openMetrics' ? `${this.#text}# EOF\n` : this.#text
  }
}

/** Returns `name{label="value",...}`, with the labels in the given order. */
export function formatSeries(name: string, labels: readonly (readonly [string, unknown])[]): string {
  if (labels.length === 0) return name
  const pairs = labels.map(([label, value]) => `${label}="${escapeText(String(value)).replaceAll('"', '\\"')}"`)
  // Unlike a concatenation, `join` returns a flat string, which is cheap to keep and to copy.
  return [name, '{', pairs.join(','), '}'].join('')
}

/** Formats a bucket bound as Go does, such as `0.5`, `5e-05` or `1.048576e+06`, because rules match the label's text. */
export function formatBound(bound: number): string {
  if (bound === 0 || (bound >= 1e-4 && bound < 1e6)) return String(bound)
  return bound.toExponential().replace(/(?<=e[+-])\d$/, '0$&')
}

/**
 * In OpenMetrics, a counter's samples end in `_total` and its header does not. Some of etcd's counters lack the suffix,
 * and dashboards rely on those names, so they get the type `unknown`, as in the Go library.
 */
function toOpenMetricsHeader(header: MetricHeader): MetricHeader {
  const { name, help, kind } = header
  if (kind !== 'counter') return header
  return name.endsWith(counterSuffix)
    ? { name: name.slice(0, -counterSuffix.length), help, kind }
    : { name, help, kind: 'unknown' }
}

function formatExemplar({ span, value, atMs }: Exemplar): string {
  return ` # ${formatSeries('', Object.entries(traceIds(span)))} ${formatValue(value)} ${atMs / 1000}`
}

function formatValue(value: number): string {
  if (value === Number.POSITIVE_INFINITY) return '+Inf'
  return value === Number.NEGATIVE_INFINITY ? '-Inf' : String(value)
}

function escapeText(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')
}
