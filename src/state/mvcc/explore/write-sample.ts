/**
 * A bounded sample of writes, from which the bytes of any subset can be estimated, such as those of one author.
 *
 * This is priority sampling: a write's priority is its size divided by a uniform number, and the highest priorities are
 * kept. A kept write stands for its own size or for the highest dropped priority, whichever is larger.
 */

export const sampledWritesMax = 500
/** The fractions of its multiples are uniform, and have no period that a workload could share. */
const goldenRatio = (1 + Math.sqrt(5)) / 2

export interface SampledWrite {
  readonly revision: number
  readonly bytes: number
}

export class WriteSample {
  readonly #kept: (SampledWrite & { readonly priority: number })[] = []
  #threshold = 0
  #fraction = 0

  add(revision: number, bytes: number): void {
    this.#fraction = (this.#fraction + goldenRatio) % 1
    const priority = bytes / (1 - this.#fraction)
    if (priority <= this.#threshold) return
    if (this.#kept.push({ revision, bytes, priority }) >= 2 * sampledWritesMax) this.#trim()
  }

  finish(): SampledWrite[] {
    this.#trim()
    return this.#kept.map(({ revision, bytes }) => ({ revision, bytes: Math.max(bytes, Math.round(this.#threshold)) }))
  }

  #trim(): void {
    const [highestDropped] = this.#kept.sort((a, b) => b.priority - a.priority).splice(sampledWritesMax)
    this.#threshold = highestDropped?.priority ?? this.#threshold
  }
}
