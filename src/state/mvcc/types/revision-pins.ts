import { assertCount } from '../../../base/bookkeeping.ts'

/**
 * Tracks the revisions that multi-step reads are using. Compaction does not delete rows until no read is pinned below
 * its revision. The compaction marker itself takes effect immediately, so no new read can start below it.
 */
export class RevisionPins {
  /** True while writes wait, or will soon wait, for the space that a compaction frees. */
  isSpaceShort = false
  readonly #pins = new Map<number, number>()
  readonly #listeners = new Set<{ readonly revision: number; readonly onBlocking: () => void }>()
  #waiting: { readonly below: number; readonly resume: () => void }[] = []
  #isClosed = false

  /** The number of revisions that are pinned. */
  get size(): number {
    return this.#pins.size
  }

  /**
   * Returns a function that releases the pin. It must be called only once.
   * @param onBlocking called once, when a compaction starts to wait for this pin
   */
  pin(revision: number, onBlocking?: () => void): () => void {
    this.#pins.set(revision, (this.#pins.get(revision) ?? 0) + 1)
    if (onBlocking === undefined) return () => this.#unpin(revision)
    const listener = { revision, onBlocking }
    this.#listeners.add(listener)
    // The compaction may already be waiting for another pin of the same read.
    if (this.#waiting.some(({ below }) => revision < below)) queueMicrotask(() => this.#notify(revision + 1))
    return () => {
      this.#listeners.delete(listener)
      this.#unpin(revision)
    }
  }

  /** Ends all waits, now and later. A closing store must not wait for a client to read its list. */
  close(): void {
    this.#isClosed = true
    for (const { resume } of this.#waiting.splice(0)) resume()
  }

  /** Resolves when nothing below `revision` is pinned, or after `close`. */
  async waitUntilUnpinned(revision: number): Promise<void> {
    while (!this.#isClosed && this.#pinnedBelow(revision)) {
      await new Promise<void>((resume) => {
        this.#waiting.push({ below: revision, resume })
        this.#notify(revision)
      })
    }
  }

  #notify(below: number): void {
    for (const listener of this.#listeners) {
      if (listener.revision < below && this.#listeners.delete(listener)) listener.onBlocking()
    }
  }

  #unpin(revision: number): void {
    const count = (this.#pins.get(revision) ?? 0) - 1
    assertCount('pins of a revision', count)
    if (count > 0) this.#pins.set(revision, count)
    else this.#pins.delete(revision)
    if (this.#waiting.length === 0) return
    const waiting = this.#waiting
    this.#waiting = []
    for (const waiter of waiting) {
      if (this.#pinnedBelow(waiter.below)) this.#waiting.push(waiter)
      else waiter.resume()
    }
  }

  #pinnedBelow(revision: number): boolean {
    for (const pinned of this.#pins.keys()) if (pinned < revision) return true
    return false
  }
}
