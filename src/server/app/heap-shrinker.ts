/**
 * Decides when to collect garbage ahead of V8, so that a member's memory follows its load.
 *
 * V8 collects when the headroom is used up, and enlarges its young generation when enough objects have survived,
 * however long either takes. A nearly idle member would thus reach the size of a saturated one.
 *
 * A full collection therefore starts at a few megabytes of garbage, but only after an interval that bounds its cost.
 */

const MiB = 2 ** 20
const garbageBytesMin = 5 * MiB
/** A collection takes a few milliseconds per MiB of heap, so these collections use about 1% of a core at most. */
const intervalMsPerHeapMiB = 400
/** Deleted data and closed connections become garbage without any growth, so an idle member also collects. */
const intervalsMax = 30
/** While the main thread is busy for less than this share of the time, memory is worth more than CPU time. */
const lightUtilization = 0.3
/** The weight of the newest sample in the utilization. One collection or compaction does not make a load heavy. */
const sampleWeight = 1 / 3
/** A pause in a heavy load that is shorter than this does not shrink anything. */
const lightMsMin = 3000
const smallYoungBytes = 4 * MiB
/** V8 ignores a request while it is collecting, and the user's flags may rule out a small young generation. */
const shrinkAttemptsMax = 4

export interface HeapSample {
  /** The time since the previous sample. */
  readonly elapsedMs: number
  /** The share of that time in which the event loop was busy. */
  readonly utilization: number
  /** The memory of the young generation, used or not. */
  readonly youngBytes: number
  readonly oldBytes: number
  /** The memory of Buffers. */
  readonly externalBytes: number
}

export class HeapShrinker {
  #utilization = 0
  #lightMs = 0
  /** Requests to shrink since the load became light. */
  #shrinkAttempts = 0
  #sinceCollectionMs = 0
  /** The lowest usage since the last full collection, which approximates the live size. */
  #lowestBytes = Number.POSITIVE_INFINITY

  get isLoadLight(): boolean {
    return this.#lightMs >= lightMsMin
  }

  onFullCollection(): void {
    this.#sinceCollectionMs = 0
    this.#lowestBytes = Number.POSITIVE_INFINITY
  }

  /** Returns the kind of full collection to start now, if any. */
  onSample(sample: HeapSample): 'collect' | 'shrink' | undefined {
    const { elapsedMs, utilization, youngBytes, oldBytes, externalBytes } = sample
    this.#utilization += sampleWeight * (utilization - this.#utilization)
    this.#lightMs = this.#utilization < lightUtilization ? this.#lightMs + elapsedMs : 0
    if (!this.isLoadLight) this.#shrinkAttempts = 0
    this.#sinceCollectionMs += elapsedMs
    const usedBytes = oldBytes + externalBytes
    this.#lowestBytes = Math.min(this.#lowestBytes, usedBytes)
    const intervals = this.#sinceCollectionMs / ((intervalMsPerHeapMiB * oldBytes) / MiB)
    if (intervals < 1) return undefined
    const shrinks = this.isLoadLight && youngBytes > smallYoungBytes && this.#shrinkAttempts < shrinkAttemptsMax
    const hasGrown = usedBytes - this.#lowestBytes >= Math.max(garbageBytesMin, this.#lowestBytes / 8)
    if (!shrinks && !hasGrown && intervals < intervalsMax) return undefined
    this.#sinceCollectionMs = 0
    if (shrinks) this.#shrinkAttempts++
    return shrinks ? 'shrink' : 'collect'
  }
}
