/**
 * The metrics of one member: a cell for each row of `metric-table.ts`, next to prom-client's process metrics.
 *
 *   const metrics = createMetrics()
 *   metrics.walFsync.observe(seconds)                       // a histogram
 *   metrics.proposalsFailed.value++                         // a counter
 *   metrics.connect({ hasLeader: () => (leader ? 1 : 0) })  // a value kept by another module
 *   await metrics.render()
 */
import { Registry } from 'prom-client'
import { defined } from '../../base/assert.ts'
import { ExportedMetric } from './exported-metric.ts'
import { Exposition, formatSeries, type MetricsFormat } from './exposition.ts'
import { GrpcMethodCells, type GrpcMethodName } from './grpc-metrics.ts'
import type { Counter, Family, Gauge, Histogram } from './metric-cells.ts'
import { type CounterRow, extensiveMetricTable, type GaugeRow, type MetricRow, metricTable } from './metric-table.ts'
import { registerProcessMetrics } from './process-metrics.ts'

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
  render(format?: MetricsFormat): Promise<string>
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
  const exported = new Map<string, ExportedMetric>()
  const cells = exportTable(exported, table)
  const registry = new Registry()
  registerProcessMetrics(registry)
  return { cells, render: () => renderPage('text', [...exported.values()], registry) }
}

export function createMetrics(options: MetricsOptions = {}): Metrics {
  const exported = new Map<string, ExportedMetric>()
  const cells = exportTable(exported, metricTable)
  const handling = options.extensive === true ? exportTable(exported, extensiveMetricTable).grpcHandling : null
  const registry = new Registry()
  if (options.process !== false) registerProcessMetrics(registry)
  cells.serverGoVersion.with(`node ${process.version}`).value = 1
  cells.compactRevision.value = -1

  const find = (name: string): ExportedMetric => defined(exported.get(name), `the metric ${name} is in the table`)
  const control: MetricsControl = {
    connect: (readers) => {
      for (const [name, read] of Object.entries(readers)) find(name).source = read
    },
    grpcMethod: (method) => new GrpcMethodCells(cells, handling, method),
    render: (format = 'text') => renderPage(format, [...exported.values()], registry),
    renderOnly: (names) => renderPage('text', names.map(find)),
  }
  return { ...cells, ...control }
}

function exportTable<T extends Readonly<Record<string, MetricRow>>>(
  exported: Map<string, ExportedMetric>,
  table: T,
): CellsOf<T> {
  const cells = Object.entries(table).map(([name, row]) => {
    const metric = new ExportedMetric(row)
    exported.set(name, metric)
    return [name, metric.cell] as const
  })
  // Object.fromEntries loses the per-name types. The cast is safe because the cells come from the same table.
  return Object.fromEntries(cells) as unknown as CellsOf<T>
}

async function renderPage(
  format: MetricsFormat,
  metrics: readonly ExportedMetric[],
  registry?: Registry,
): Promise<string> {
  const page = new Exposition(format)
  for (const { metric, readings } of metrics.map((metric) => ({ metric, readings: metric.read() }))) {
    page.addHeader(metric.row)
    for (const reading of readings) {
      if (page.isPauseDue) await page.pause()
      metric.write(page, reading)
    }
  }
  for (const { name } of registry?.getMetricsAsArray() ?? []) {
    if (page.isPauseDue) await page.pause()
    const { help, type, values } = await defined(registry?.getSingleMetric(name), 'a listed metric exists').get()
    page.addHeader({ name, help, kind: String(type) })
    for (const sample of values) {
      const series = 'metricName' in sample ? String(sample.metricName) : name
      page.addSample(formatSeries(series, Object.entries(sample.labels)), sample.value)
    }
  }
  return page.finish()
}
