/** One row of a metric table with its cells. A scrape reads all values at one instant, and writes them afterwards. */
import { unreachable } from '../../base/assert.ts'
import { type Exposition, formatBound, formatSeries } from './exposition.ts'
import { Counter, Family, Gauge, Histogram } from './metric-cells.ts'
import type { MetricRow } from './metric-table.ts'

type Cell = Counter | Gauge | Histogram

/** The value of one cell at the time of a scrape. */
export interface Reading {
  readonly cell: Cell
  readonly labelValues: readonly string[]
  /** The sum, for a histogram. */
  readonly value: number
  readonly counts: Float64Array | undefined
}

export class ExportedMetric {
  readonly row: MetricRow
  readonly cell: Cell | Family<Cell>
  /** Supplies the value in place of the cell. */
  source: (() => number) | undefined
  /** The series of each cell that has been written. A histogram has its buckets, then its sum and its count. */
  readonly #series = new WeakMap<Cell, readonly string[]>()

  constructor(row: MetricRow) {
    this.row = row
    this.cell = row.labels.length === 0 ? createCell(row) : new Family(() => createCell(row))
  }

  read(): Reading[] {
    if (!(this.cell instanceof Family)) return [this.#readCell(this.cell, [])]
    const readings: Reading[] = []
    for (const { values, cell } of this.cell.entries()) readings.push(this.#readCell(cell, values))
    return readings
  }

  write(page: Exposition, { cell, labelValues, value, counts }: Reading): void {
    let series = this.#series.get(cell)
    if (series === undefined) {
      series = this.#formatSeries(labelValues)
      this.#series.set(cell, series)
    }
    if (counts === undefined) {
      page.addSample(series[0] as string, value)
      return
    }
    let total = 0
    for (let i = 0; i < counts.length; i++) {
      total += counts[i] as number
      page.addSample(series[i] as string, total, (cell as Histogram).exemplars?.[i])
    }
    page.addSample(series[counts.length] as string, value)
    page.addSample(series[counts.length + 1] as string, total)
  }

  #readCell(cell: Cell, labelValues: readonly string[]): Reading {
    return cell instanceof Histogram
      ? { cell, labelValues, value: cell.sum, counts: cell.counts.slice() }
      : { cell, labelValues, value: this.source?.() ?? cell.value, counts: undefined }
  }

  /** Labels are sorted by name as in Prometheus' own library, because some scripts compare whole lines. */
  #formatSeries(labelValues: readonly string[]): string[] {
    const { name, kind, buckets } = this.row
    const labels = this.row.labels.map((label, at) => [label, labelValues[at] ?? ''] as const)
    labels.sort(([a], [b]) => (a < b ? -1 : 1))
    if (kind !== 'histogram') return [formatSeries(name, labels)]
    return [
      ...[...buckets.map(formatBound), '+Inf'].map((le) => formatSeries(`${name}_bucket`, [...labels, ['le', le]])),
      formatSeries(`${name}_sum`, labels),
      formatSeries(`${name}_count`, labels),
    ]
  }
}

function createCell(row: MetricRow): Cell {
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
