/** Chart data. Where a member was down or had no observations, its line has a gap and the legend shows no value. */
import { sampleMs } from '../../messages.ts'

export interface Point {
  readonly timeMs: number
  readonly value: number
}

/** Points further apart than this form a gap. The margin allows for late samples and unaligned sampling times. */
const gapMs = 2.5 * sampleMs

/** Splits points, ordered oldest first, at each gap. */
export function splitAtGaps(points: readonly Point[]): Point[][] {
  const starts = points.flatMap(({ timeMs }, i) => (timeMs - (points[i - 1]?.timeMs ?? -Infinity) > gapMs ? i : []))
  return starts.map((start, i) => points.slice(start, starts[i + 1]))
}

export function valueAt(points: readonly Point[], atMs: number): number | undefined {
  const point = points.findLast(({ timeMs }) => timeMs <= atMs)
  return point !== undefined && atMs - point.timeMs <= gapMs ? point.value : undefined
}

/** Adds the `fallback` points that lie in the gaps of `points`. */
export function fillGaps(points: readonly Point[], fallback: readonly Point[]): Point[] {
  const runs = splitAtGaps(points).map((run) => [run[0]?.timeMs ?? 0, run.at(-1)?.timeMs ?? 0] as const)
  const isInGap = ({ timeMs }: Point) => runs.every(([fromMs, toMs]) => timeMs < fromMs || timeMs > toMs + sampleMs)
  return [...points, ...fallback.filter(isInGap)].sort((a, b) => a.timeMs - b.timeMs)
}
