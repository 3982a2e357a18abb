/**
 * A progress line for long-running commands. It is redrawn in place and cleared when the command finishes:
 *
 *   saving backup.snap  [###########---------]  56 %  112 MB of 200 MB  38 MB/s  2s left
 *
 * It is written to stderr, and only if that is a terminal, so scripts see the same output on both streams with or
 * without it.
 */
import { formatByteSize } from '../../base/format-size.ts'

export interface ProgressOptions {
  /** The label at the start of the line, such as `saving backup.snap`. */
  readonly label: string
  /** The unit being counted. Bytes are shown as sizes, and seconds only as elapsed time. */
  readonly unit?: 'bytes' | 'keys' | 'segments' | 'seconds'
  /** The total amount. If undefined, no bar is drawn. */
  readonly total?: number | undefined
}

export interface ProgressOutput {
  readonly isTTY?: boolean
  readonly columns?: number
  write(text: string): unknown
}

export interface Progress extends Disposable {
  /** Records `count` more units as done. */
  add(count: number): void
  /** Sets the total once it becomes known or changes. */
  setTotal(total: number): void
  /** Clears the line so that other output can be printed. The next redraw restores it. */
  clear(): void
}

const redrawMs = 100
const barCells = 20
const clearLine = '\r\x1b[K'

/** Starts a progress line, or a no-op if the output is not a capable terminal. The caller must dispose of it. */
export function showProgress(options: ProgressOptions, output: ProgressOutput = process.stderr): Progress {
  if (output.isTTY !== true || process.env['TERM'] === 'dumb') return silent
  return new ProgressLine(options, output)
}

const silent: Progress = { add: () => {}, setTotal: () => {}, clear: () => {}, [Symbol.dispose]: () => {} }

class ProgressLine implements Progress {
  readonly #options: ProgressOptions
  readonly #output: ProgressOutput
  readonly #startMs = performance.now()
  readonly #timer: NodeJS.Timeout
  #total: number | undefined
  #count = 0

  constructor(options: ProgressOptions, output: ProgressOutput) {
    this.#options = options
    this.#output = output
    this.#total = options.total
    this.#timer = setInterval(() => this.#draw(), redrawMs)
    // The progress timer must not keep the process alive.
    this.#timer.unref()
  }

  add(count: number): void {
    this.#count += count
  }

  setTotal(total: number): void {
    this.#total = total
  }

  clear(): void {
    this.#output.write(clearLine)
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer)
    this.clear()
  }

  #draw(): void {
    const state = { ...this.#options, total: this.#total, count: this.#count, ms: performance.now() - this.#startMs }
    // Leave the last column empty, because a full line wraps on some terminals. A terminal of unknown size has 0 columns.
    this.#output.write(clearLine + progressText(state).slice(0, (this.#output.columns || 80) - 1))
  }
}

/** Formats the progress line after `ms` milliseconds. */
export function progressText(state: ProgressOptions & { readonly count: number; readonly ms: number }): string {
  const { label, unit = 'bytes', total, count, ms } = state
  const seconds = Math.floor(ms / 1000)
  if (unit === 'seconds' && total === undefined) return `${label}  ${formatSeconds(seconds)}`
  const amount = (value: number) =>
    unit === 'bytes' ? formatByteSize(value) : unit === 'seconds' ? formatSeconds(value) : `${value} ${unit}`
  const perSecond = ms > 0 ? (count * 1000) / ms : 0
  const rate = unit === 'seconds' ? [] : [`${amount(Math.round(perSecond))}/s`]
  if (total === undefined || total <= 0) return [label, amount(count), ...rate].join('  ')
  const fraction = Math.min(1, count / total)
  const full = Math.floor(fraction * barCells)
  const bar = `[${'#'.repeat(full)}${'-'.repeat(barCells - full)}]`
  const percent = `${String(Math.floor(fraction * 100)).padStart(3)} %`
  const left = perSecond > 0 && fraction < 1 ? [`${formatSeconds(Math.ceil((total - count) / perSecond))} left`] : []
  return [label, bar, percent, `${amount(count)} of ${amount(total)}`, ...rate, ...left].join('  ')
}

/** Formats a duration as `7s`, `3m05s` or `2h10m`. */
export function formatSeconds(seconds: number): string {
  const two = (value: number) => String(value).padStart(2, '0')
  if (seconds < 60) return `${seconds}s`
  if (seconds < 3600) return `${Math.floor(seconds / 60)}m${two(seconds % 60)}s`
  return `${Math.floor(seconds / 3600)}h${two(Math.floor((seconds % 3600) / 60))}m`
}
