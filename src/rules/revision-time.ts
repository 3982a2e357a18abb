/** Decides how exactly `keelsonctl` and the console may show the time of a revision, which members only estimate. */

/** A member samples its revision every five seconds, and a sample may be late. */
export const exactErrorMs = 10_000
const minuteMs = 60_000

/** A period in Unix milliseconds, widened to whole minutes. */
export interface TimeRange {
  readonly fromMs: number
  readonly toMs: number
}

/**
 * Returns the period in which a revision was written, or undefined if `timeMs` is right to a few seconds.
 * @param errorMs how much older than `timeMs` the revision may be
 */
export function findTimeRange(timeMs: number, errorMs: number): TimeRange | undefined {
  if (errorMs <= exactErrorMs) return undefined
  return {
    fromMs: Math.floor((timeMs - errorMs) / minuteMs) * minuteMs,
    toMs: Math.ceil(timeMs / minuteMs) * minuteMs,
  }
}
