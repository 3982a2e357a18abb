/**
 * Passes a cache's changes to its handler in order, and one at a time. If calls of an asynchronous handler overlapped, a
 * slow call could apply an older value after a newer one.
 *
 * The cache does not wait for the handler, because its readers would then see stale values. Changes queue up instead.
 */
import { isThenable } from './background.ts'

export interface CacheChange {
  readonly key: string
  /** Undefined if the key was deleted. */
  readonly value: string | undefined
  /** Undefined if the key was created. */
  readonly previous: string | undefined
}

/** Above this backlog, a change replaces the latest waiting change of its key, so the queue grows by at most one per key. */
export const unmergedChangesMax = 1000

export class ChangeQueue {
  readonly #handler: (change: CacheChange) => unknown
  readonly #report: (error: unknown) => void
  readonly #closed: AbortSignal
  readonly #waiting = new Set<CacheChange>()
  readonly #latestByKey = new Map<string, CacheChange>()
  #isDraining = false

  /**
   * @param report receives the handler's exceptions
   * @param closed drops the waiting changes when it aborts
   */
  constructor(handler: (change: CacheChange) => unknown, report: (error: unknown) => void, closed: AbortSignal) {
    this.#handler = handler
    this.#report = report
    this.#closed = closed
  }

  /** Calls the handler at once, unless an earlier call is still running. A change that keeps the value is ignored. */
  add(change: CacheChange): void {
    const merged = this.#waiting.size < unmergedChangesMax ? change : this.#merge(change)
    if (merged.value === merged.previous) return
    this.#waiting.add(merged)
    this.#latestByKey.set(merged.key, merged)
    if (!this.#isDraining) void this.#drain() // never rejects
  }

  #merge(change: CacheChange): CacheChange {
    const earlier = this.#latestByKey.get(change.key)
    if (earlier === undefined) return change
    this.#remove(earlier)
    return { ...change, previous: earlier.previous }
  }

  #remove(change: CacheChange): void {
    this.#waiting.delete(change)
    if (this.#latestByKey.get(change.key) === change) this.#latestByKey.delete(change.key)
  }

  async #drain(): Promise<void> {
    this.#isDraining = true
    // The iterator of a Set also visits the entries that are added during the loop.
    for (const change of this.#waiting) {
      this.#remove(change)
      if (this.#closed.aborted) continue
      try {
        const result = this.#handler(change)
        if (isThenable(result)) await result
      } catch (error) {
        this.#report(error)
      }
    }
    this.#isDraining = false
  }
}
