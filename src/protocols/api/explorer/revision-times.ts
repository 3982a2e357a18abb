/**
 * Estimates when revisions were created. The store has no timestamps, so each member periodically samples its revision
 * in memory.
 *
 * A sample stands for the revisions since the previous one, and holds the period in which they were created. When there
 * are too many samples, old neighbors are merged, and the merged sample has the period of both. Precision therefore
 * decreases in proportion to age, and every estimate states its error.
 */
import { exactErrorMs } from '../../../rules/revision-time.ts'

export interface RevisionSample {
  readonly revision: number
  /** When the revision was first observed, in Unix milliseconds. */
  readonly atMs: number
  /** The revisions since the previous sample were created at most this long before `atMs`. At least 1. */
  readonly errorMs: number
}

/** Both fields are 0 if the time is unknown. */
export interface RevisionTime {
  readonly timeMs: number
  readonly timeErrorMs: number
}

export const unknownTime: RevisionTime = { timeMs: 0, timeErrorMs: 0 }

const maxSamples = 16_384
const samplesAfterMerge = 12_288
/** The newest samples are never merged. They cover at least 5.7 hours. */
const exactSamples = 4096
const downsamplePrecision = 0.01

export class RevisionTimes {
  readonly #wallMs: () => number
  #samples: RevisionSample[] = []
  /** The latest time at which no revision after the last sample existed. */
  #currentMs: number | undefined
  /** The time of the previous call of `record`, if the member was in sync then. */
  #inSyncMs: number | undefined

  constructor(wallMs: () => number) {
    this.#wallMs = wallMs
  }

  /** @param isInSync false if the cluster may have revisions that this member has not applied */
  record(revision: number, isInSync = true): void {
    const atMs = this.#wallMs()
    if (revision > (this.#samples.at(-1)?.revision ?? 0))
      this.#samples.push({ revision, atMs, errorMs: this.#errorAt(atMs) })
    // A member that was frozen or cut off finds a leader before it learns what it has missed, so it gets one more period.
    const wasInSync = this.#inSyncMs !== undefined && atMs - this.#inSyncMs <= exactErrorMs
    if (this.#currentMs === undefined || (isInSync && wasInSync)) this.#currentMs = atMs
    this.#inSyncMs = isInSync ? atMs : undefined
    if (this.#samples.length < maxSamples) return
    const exact = this.#samples.splice(-exactSamples)
    for (let precision = 1 / exactSamples; this.#samples.length + exactSamples > samplesAfterMerge; precision *= 2)
      this.#samples = mergeSamples(this.#samples, atMs, precision)
    this.#samples = this.#samples.concat(exact)
  }

  #errorAt(atMs: number): number {
    return Math.max(1, Math.abs(atMs - (this.#currentMs ?? atMs)))
  }

  /** The time is unknown if the revision already existed at the first sample. */
  timeOf(revision: number): RevisionTime {
    if (revision <= (this.#samples[0]?.revision ?? revision)) return unknownTime
    let low = 0
    let high = this.#samples.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#samples[middle]?.revision ?? revision) < revision) low = middle + 1
      else high = middle
    }
    const { atMs = this.#wallMs(), errorMs = this.#errorAt(atMs) } = this.#samples[low] ?? {}
    return { timeMs: atMs, timeErrorMs: errorMs }
  }

  /**
   * Returns the bounds of all revisions that may lie in a period: after `start`, and up to `end`. `start` is undefined if
   * the period has no start or sampling started later. `end` is undefined if the period includes the current revision.
   * @param seconds the length of the period, or 0 for no start
   * @param untilMs the end of the period, or 0 for now
   */
  findPeriod(seconds: number, untilMs: number): { start: number | undefined; end: number | undefined } {
    const startMs = (untilMs > 0 ? untilMs : this.#wallMs()) - seconds * 1000
    const start = seconds > 0 ? this.#samples.findLast(({ atMs }) => atMs <= startMs)?.revision : undefined
    if (untilMs <= 0 || untilMs >= (this.#currentMs ?? 0)) return { start, end: undefined }
    // Revisions from before the first sample cannot be dated, so any of them may lie in the period.
    const last = this.#samples.findLast((sample) => earliestMs(sample) <= untilMs) ?? this.#samples[0]
    return { start, end: last?.revision }
  }

  /** Returns a few hundred samples, merged as far as each error stays within 1% of the sample's age. */
  downsample(): RevisionSample[] {
    return mergeSamples(this.#samples, this.#wallMs(), downsamplePrecision)
  }

  /**
   * Returns a revision and a time at which it was the newest: `seconds` ago, or as little before that as the samples
   * allow. Returns the first sample if sampling started later.
   */
  sampleSecondsAgo(seconds: number): Omit<RevisionSample, 'errorMs'> | undefined {
    const atMs = this.#wallMs() - seconds * 1000
    const at = this.#samples.findLastIndex((each) => each.atMs <= atMs)
    const sample = this.#samples[at]
    const next = this.#samples[at + 1]
    if (sample === undefined) return next && { revision: next.revision, atMs: next.atMs }
    return { revision: sample.revision, atMs: Math.min(atMs, next === undefined ? atMs : earliestMs(next)) }
  }
}

function earliestMs({ atMs, errorMs }: RevisionSample): number {
  return atMs - errorMs
}

/** Merges neighbors while the error of the result is at most `precision` times its age. Keeps the first sample. */
function mergeSamples(samples: readonly RevisionSample[], nowMs: number, precision: number): RevisionSample[] {
  const merged: RevisionSample[] = []
  for (const sample of samples) {
    const previous = merged.length > 1 ? merged.at(-1) : undefined
    // If the clock was set back, a difference can be negative.
    const errorMs = previous && Math.max(sample.errorMs, Math.abs(sample.atMs - earliestMs(previous)))
    const ageMs = Math.max(1, Math.abs(nowMs - sample.atMs))
    if (errorMs === undefined || errorMs > ageMs * precision) merged.push(sample)
    else merged[merged.length - 1] = { revision: sample.revision, atMs: sample.atMs, errorMs }
  }
  return merged
}
