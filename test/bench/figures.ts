/** Medians, percentiles and tables. */
import { recordRow } from '../support/recorded-tables.ts'

/** @param part between 0 and 1 */
export function percentile(numbers: readonly number[], part: number): number {
  const sorted = [...numbers].sort((a, b) => a - b)
  return sorted[Math.min(sorted.length - 1, Math.floor(part * sorted.length))] ?? Number.NaN
}

export function median(numbers: readonly number[]): number {
  const sorted = numbers.toSorted((a, b) => a - b)
  const middle = (sorted.length - 1) / 2
  return ((sorted[Math.floor(middle)] ?? Number.NaN) + (sorted[Math.ceil(middle)] ?? Number.NaN)) / 2
}

/** The median of the per-round ratios, so that machine noise affects both sides equally. */
export function ratio(ours: readonly number[], theirs: readonly number[]): number {
  return median(ours.map((figure, i) => figure / (theirs[i] ?? Number.NaN)))
}

export function formatInteger(figure: number): string {
  return Number.isNaN(figure) ? '-' : Math.round(figure).toLocaleString('en')
}

export function formatDecimal(figure: number, digits = 2): string {
  return Number.isNaN(figure) ? '-' : figure.toFixed(digits)
}

export const ratioTitles: readonly string[] = ['ratio', 'lowest', 'highest']

/** The cells of the columns `ratioTitles`: the median, the lowest and the highest of the per-round ratios. */
export function ratioCells(ours: readonly number[], theirs: readonly number[]): string[] {
  const ratios = ours.map((figure, i) => figure / (theirs[i] ?? Number.NaN))
  return [median(ratios), Math.min(...ratios), Math.max(...ratios)].map((each) => formatDecimal(each))
}

export interface Column {
  readonly title: string
  readonly width: number
  readonly align?: 'left'
}

/** Prints the heading and column titles immediately, then each row as it is added. A release run also records the rows. */
export class Table {
  readonly #heading: string
  readonly #columns: readonly Column[]
  readonly #isInterim: boolean

  /** An interim table is not recorded, because a later one summarizes it. */
  constructor(heading: string, columns: readonly Column[], { isInterim = false }: { isInterim?: boolean } = {}) {
    this.#heading = heading
    this.#columns = columns
    this.#isInterim = isInterim
    console.log(`\n${heading}\n`)
    this.#print(columns.map(({ title }) => title))
  }

  row(cells: readonly string[]): void {
    this.#print(cells)
    if (!this.#isInterim) recordRow({ heading: this.#heading, titles: this.#columns.map(({ title }) => title), cells })
  }

  #print(cells: readonly string[]): void {
    const shown = this.#columns.map(({ width, align }, i) => {
      const cell = cells[i] ?? ''
      return align === 'left' ? cell.padEnd(width) : cell.padStart(width)
    })
    console.log(shown.join(' ').trimEnd())
  }
}
