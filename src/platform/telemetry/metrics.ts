/**
 * The metrics of one member: a cell for each row of `metric-table.ts`, rendered by prom-client's registry.
 *
 *   const metrics = createMetrics()
 *   metrics.walFsync.observe(seconds)                       // a histogram
 *   metrics.proposalsFailed.value++                         // a counter
 *   metrics.connect({ hasLeader: () => (leader ? 1 : 0) })  // a value kept by another module
 *   await metrics.render()
 */
import * as prom from 'prom-client'
import { assert, unreachable } from '../../base/assert.ts'
import { GrpcMethodCells, type GrpcMethodName } from './grpc-metrics.ts'
import { Counter, type Exemplar, Family, Gauge, Histogram } from './metric-cells.ts'
import { type CounterRow, extensiveMetricTable, type GaugeRow, type MetricRow, metricTable } from './metric-table.ts'
import { renderOpenMetrics } from './open-metrics.ts'
import { registerProcessMetrics } from './process-metrics.ts'
import { traceIds } from './trace-ids.ts'

/** The content type of `/metrics`, identical to etcd's. */
export const metricsContentType = 'text/plain; version=0.0.4; charset=utf-8; escaping=underscores'

type Single<R> =
  R extends CounterRow<readonly string[]> ? Counter : R extends GaugeRow<readonly string[]> ? Gauge : Histogram
type Cell<R> = R extends { readonly labels: infer L extends readonly string[] }
  ? L extends readonly []
    ? Single<R>
    : Family<Single<R>, L>
  : never

type Table = typeof metricTable
/** A cell for each row of a table. */
export type CellsOf<T> = { readonly [Name in keyof T]: Cell<T[Name]> }
type Cells = CellsOf<Table>

/** Names of the unlabeled counters and gauges, which `connect` accepts. */
export type ScalarName = {
  [Name in keyof Table]: Cell<Table[Name]> extends Counter | Gauge ? Name : never
}[keyof Table]

export interface MetricsControl {
  /** Registers functions that supply these metrics at scrape time. */
  connect(readers: { readonly [Name in ScalarName]?: () => number }): void
  /** Creates the cells for one RPC method. With `eager`, its series start at 0 now instead of at the first call. */
  grpcMethod(method: GrpcMethodName & { readonly eager: boolean }): GrpcMethodCells
  /** Renders all metrics in the Prometheus text format 0.0.4, or as OpenMetrics 1.0, which includes exemplars. */
  render(format?: 'text' | 'openMetrics'): Promise<string>
  /** Renders some metrics in the text format. */
  renderOnly(names: readonly ScalarName[]): Promise<string>
}

export type Metrics = Cells & MetricsControl

export interface MetricsOptions {
  /** Adds RPC latency histograms (`--metrics=extensive`). */
  readonly extensive?: boolean
  /** Whether to export `process_*`, `nodejs_*` and `os_fd_*`. False in tests with several members per process. */
  readonly process?: boolean
}

/** Creates metrics for a program that has its own table. Returns the cells and a function that renders them. */
export function createMetricSet<const T extends Readonly<Record<string, MetricRow>>>(
  table: T,
): { readonly cells: CellsOf<T>; readonly render: () => Promise<string> } {
  const registry = new prom.Registry()
  const cells = registerTable(registry, table)
  registerProcessMetrics(registry)
  return { cells, render: () => registry.metrics() }
}

function registerTable<T extends Readonly<Record<string, MetricRow>>>(registry: prom.Registry, table: T): CellsOf<T> {
  const cells = Object.entries(table).map(([name, row]) => {
    const exported = new ExportedMetric(row)
    // The registry's types require one of its own classes, but it only uses the metric's name and get().
    registry.registerMetric(exported as unknown as prom.Metric)
    return [name, exported.cell] as const
  })
  // Object.fromEntries loses the per-name types. The cast is safe because the cells come from the same table.
  return Object.fromEntries(cells) as unknown as CellsOf<T>
}

export function createMetrics(options: MetricsOptions = {}): Metrics {
  const registry = new prom.Registry()
  const cells = registerTable(registry, metricTable)
  const handling = options.extensive === true ? registerTable(registry, extensiveMetricTable).grpcHandling : null
  if (options.process !== false) registerProcessMetrics(registry)
  cells.serverGoVersion.with(`node ${process.version}`).value = 1
  cells.compactRevision.value = -1

  const control: MetricsControl = {
    connect: (readers) => {
      for (const [name, read] of Object.entries(readers)) {
        const exported = registry.getSingleMetric(metricTable[name as ScalarName]?.name)
        assert(exported instanceof ExportedMetric, 'a connected metric is defined in the table', name)
        exported.read = read
      }
    },
    grpcMethod: (method) => new GrpcMethodCells(cells, handling, method),
    render: (format) => (format === 'openMetrics' ? renderOpenMetrics(registry) : registry.metrics()),
    renderOnly: async (names) => {
      const texts = await Promise.all(names.map((name) => registry.getSingleMetricAsString(metricTable[name].name)))
      return `${texts.join('\n')}\n`
    },
  }
  return { ...cells, ...control }
}

interface Sample {
  readonly metricName: string
  readonly labels: Record<string, string | number>
  readonly value: number
  /** Rendered only in OpenMetrics. */
  readonly exemplar?: ReturnType<typeof toRegistryExemplar> | undefined
}

/** Adapts one row to the interface that the registry expects. */
class ExportedMetric {
  readonly name: string
  readonly help: string
  readonly type: MetricRow['kind']
  readonly cell: Counter | Gauge | Histogram | Family<Counter | Gauge | Histogram>
  /** Set by `connect`. Supplies the value in place of the cell. */
  read: (() => number) | undefined
  /**
   * Labels with their positions in the row. Sorted by name as in Prometheus' own library, because some scripts compare
   * whole lines.
   */
  readonly #labels: readonly { readonly name: string; readonly at: number }[]

  constructor(row: MetricRow) {
    this.name = row.name
    this.help = row.help
    this.type = row.kind
    const labels = row.labels.map((name, at) => ({ name, at }))
    this.#labels = labels.toSorted((a, b) => (a.name < b.name ? -1 : 1))
    this.cell = row.labels.length === 0 ? createCell(row) : new Family(() => createCell(row))
  }

  get() {
    const values: Sample[] = []
    if (this.cell instanceof Family) {
      for (const { values: labelValues, cell } of this.cell.entries()) {
        this.#add(values, cell, Object.fromEntries(this.#labels.map(({ name, at }) => [name, labelValues[at] ?? ''])))
      }
    } else {
      this.#add(values, this.cell, {})
    }
    return Promise.resolve({ name: this.name, help: this.help, type: this.type, aggregator: 'sum', values })
  }

  #add(values: Sample[], cell: Counter | Gauge | Histogram, labels: Record<string, string>): void {
    if (!(cell instanceof Histogram)) {
      values.push({ metricName: this.name, labels, value: this.read?.() ?? cell.value })
      return
    }
    const bounds = [...cell.bounds.map(formatBound), '+Inf']
    let total = 0
    cell.counts.forEach((count, i) => {
      total += count
      values.push({
        metricName: `${this.name}_bucket`,
        labels: { ...labels, le: bounds[i] ?? '' },
        value: total,
        exemplar: toRegistryExemplar(cell.exemplars?.[i]),
      })
    })
    values.push({ metricName: `${this.name}_sum`, labels, value: cell.sum })
    values.push({ metricName: `${this.name}_count`, labels, value: total })
  }
}

/**
 * Formats a bucket bound as Go does, such as `0.5`, `5e-05` or `1.048576e+06`, because rules match the label's text.
 */
function formatBound(bound: number): string {
  if (bound === 0 || (bound >= 1e-4 && bound < 1e6)) return String(bound)
  return bound.toExponential().replace(/(?<=e[+-])\d$/, '0$&')
}

function toRegistryExemplar(exemplar: Exemplar | undefined) {
  return exemplar && { labelSet: traceIds(exemplar.span), value: exemplar.value, timestamp: exemplar.atMs / 1000 }
}

function createCell(row: MetricRow): Counter | Gauge | Histogram {
  switch (row.kind) {
    case 'counter':
      return new Counter()
    case 'gauge':
      return new Gauge()
    case 'histogram':
      return new Histogram(row.buckets)
    default:
      return unreachable(row.kind)
  }
}
