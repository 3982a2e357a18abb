/**
 * Estimates when revisions were created. The store has no timestamps, so each member periodically samples its revision
 * in memory. When there are too many samples, the older half is thinned, so precision decreases with age.
 */
export interface RevisionSample {
  readonly revision: number
  /** When the revision was first observed, in Unix milliseconds. */
  readonly atMs: number
}

/** A revision is first observed up to this long after it was created. */
const samplingDelayMs = 5_000
const maxSamples = 8192
const downsamplePrecision = 0.01

export class RevisionTimes {
  readonly #wallMs: () => number
  #samples: RevisionSample[] = []

  constructor(wallMs: () => number) {
    this.#wallMs = wallMs
  }

  record(revision: number): void {
    if (revision <= (this.#samples.at(-1)?.revision ?? 0)) return
    if (this.#samples.push({ revision, atMs: this.#wallMs() }) < maxSamples) return
    this.#samples = this.#samples.filter((_, i) => i >= maxSamples / 2 || i % 2 === 0)
  }

  /** Returns when the revision was first observed, or 0 (unknown) if it already existed at the first sample. */
  timeOf(revision: number): number {
    if (revision <= (this.#samples[0]?.revision ?? revision)) return 0
    let [low, high] = [0, this.#samples.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#samples[middle]?.revision ?? revision) < revision) low = middle + 1
      else high = middle
    }
    return this.#samples[low]?.atMs ?? this.#wallMs()
  }

  /**
   * Returns the revisions that existed at the start and the end of a period. `start` is undefined if the period has no
   * start or sampling started later. `end` is undefined if the period includes the current revision.
   * @param seconds the length of the period, or 0 for no start
   * @param untilMs the end of the period, or 0 for now
   */
  findPeriod(seconds: number, untilMs: number): { start: number | undefined; end: number | undefined } {
    const startMs = (untilMs > 0 ? untilMs : this.#wallMs()) - seconds * 1000
    const start = seconds > 0 ? this.#revisionAt(startMs) : undefined
    if (untilMs <= 0 || untilMs + samplingDelayMs >= this.#wallMs()) return { start, end: undefined }
    // Revisions from before the first sample cannot be dated, so any of them may lie in the period.
    return { start, end: this.#revisionAt(untilMs + samplingDelayMs) ?? this.#samples[0]?.revision }
  }

  #revisionAt(atMs: number): number | undefined {
    return this.#samples.findLast((sample) => sample.atMs <= atMs)?.revision
  }

  /** Returns a few hundred samples. A sample is omitted if the time between its neighbors is at most 1% of its age. */
  downsample(): RevisionSample[] {
    const nowMs = this.#wallMs()
    let keptMs = Number.NEGATIVE_INFINITY
    return this.#samples.filter(({ atMs }, i) => {
      const nextMs = this.#samples[i + 1]?.atMs ?? Number.POSITIVE_INFINITY
      if (nextMs - keptMs <= (nowMs - atMs) * downsamplePrecision) return false
      keptMs = atMs
      return true
    })
  }

  /** Returns the revision as of `seconds` ago, or the first sample if sampling started later. */
  sampleSecondsAgo(seconds: number): RevisionSample | undefined {
    const atMs = this.#wallMs() - seconds * 1000
    const sample = this.#samples.findLast((each) => each.atMs <= atMs)
    return sample === undefined ? this.#samples[0] : { revision: sample.revision, atMs }
  }
}
