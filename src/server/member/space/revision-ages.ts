/** The store had `revision` at this monotonic time. */
export interface RevisionSample {
  readonly atMs: number
  readonly revision: number
}

/** Finds the revision that the store had a fixed time ago. Revisions from before the first sample count as that sample's. */
export class RevisionAges {
  readonly #retentionMs: number
  /** Oldest first, and each with another revision than the one before it. */
  #samples: RevisionSample[] = []

  constructor(retentionMs: number) {
    this.#retentionMs = retentionMs
  }

  get samples(): readonly RevisionSample[] {
    return this.#samples
  }

  /** Adds the newest sample, and drops those that `findExpired` no longer needs. */
  add(sample: RevisionSample): void {
    if (sample.revision !== this.#samples.at(-1)?.revision) this.#samples.push(sample)
    this.#samples.splice(0, Math.max(0, this.#findLastExpired(sample.atMs)))
  }

  /** Adds samples that are older than all others. */
  addEarlier(earlier: readonly RevisionSample[]): void {
    this.#samples = [...earlier, ...this.#samples].filter(({ revision }, i, all) => revision !== all[i - 1]?.revision)
  }

  /** Returns the newest revision that is at least as old as the retention, if any is known. */
  findExpired(nowMs: number): number | undefined {
    return this.#samples[this.#findLastExpired(nowMs)]?.revision
  }

  #findLastExpired(nowMs: number): number {
    return this.#samples.findLastIndex(({ atMs }) => nowMs - atMs >= this.#retentionMs)
  }
}
