/**
 * Decides when to collect garbage ahead of V8, so that a member's memory follows its load.
 *
 * V8 collects when the headroom is used up, and enlarges its young generation when enough objects have survived,
 * however long either takes. A nearly idle member would thus reach the size of a saturated one. Collecting only after a
 * burst is not enough, because malloc rarely returns the memory of small Buffers to the system.
 *
 * A full collection therefore starts at a few megabytes of garbage, but only after an interval that bounds its cost.
 * Under heavy load, V8 reaches its own limit first.
 */

const MiB = 2 ** 20
const garbageBytesMin = 4 * MiB
/** A collection takes a few milliseconds per MiB of heap, so these collections use about 1% of a core at most. */
const intervalMsPerHeapMiB = 250
/** Up to this allocation rate, the smallest young generation is large enough. */
const lightBytesPerSecond = 8 * MiB
/** The weight of the newest sample in the allocation rate. */
const sampleWeight = 1 / 4

export interface HeapSample {
  /** The time since the previous sample. */
  readonly elapsedMs: number
  /** Allocated in the young generation since the previous sample. */
  readonly allocatedBytes: number
  readonly oldBytes: number
  /** The memory of Buffers. */
  readonly externalBytes: number
}

export class HeapShrinker {
  #bytesPerSecond = 0
  /** True if the young generation may have grown since it was last shrunk. It also grows during startup. */
  #mayHaveGrown = true
  #sinceCollectionMs = 0
  /** The lowest usage since the last full collection, which approximates the live size. */
  #lowestBytes = Number.POSITIVE_INFINITY

  get isLoadLight(): boolean {
    return this.#bytesPerSecond < lightBytesPerSecond
  }

  onFullCollection(): void {
    this.#sinceCollectionMs = 0
    this.#lowestBytes = Number.POSITIVE_INFINITY
  }

  /** Returns the kind of full collection to start now, if any. */
  onSample({ elapsedMs, allocatedBytes, oldBytes, externalBytes }: HeapSample): 'collect' | 'shrink' | undefined {
    this.#bytesPerSecond += sampleWeight * ((1000 * allocatedBytes) / elapsedMs - this.#bytesPerSecond)
    this.#mayHaveGrown ||= !this.isLoadLight
    this.#sinceCollectionMs += elapsedMs
    const usedBytes = oldBytes + externalBytes
    this.#lowestBytes = Math.min(this.#lowestBytes, usedBytes)
    if (this.#sinceCollectionMs < (intervalMsPerHeapMiB * oldBytes) / MiB) return undefined
    const shrinks = this.isLoadLight && this.#mayHaveGrown
    if (!shrinks && usedBytes - this.#lowestBytes < Math.max(garbageBytesMin, this.#lowestBytes / 8)) return undefined
    this.#sinceCollectionMs = 0
    if (shrinks) this.#mayHaveGrown = false
    return shrinks ? 'shrink' : 'collect'
  }
}
