/**
 * Tracks the revisions that multi-step reads are using. Compaction does not delete rows until no read is pinned below
 * its revision. The compaction marker itself takes effect immediately, so no new read can start below it.
 */
export class RevisionPins {
  readonly #pins = new Map<number, number>()
  #waiting: { readonly below: number; readonly resume: () => void }[] = []

  /** Returns a function that releases the pin. It must be called only once. */
  pin(revision: number): () => void {
    this.#pins.set(revision, (this.#pins.get(revision) ?? 0) + 1)
    return () => this.#unpin(revision)
  }

  /** Resolves when nothing below `revision` is pinned. */
  async waitUntilUnpinned(revision: number): Promise<void> {
    while (this.#pinnedBelow(revision)) {
      await new Promise<void>((resume) => this.#waiting.push({ below: revision, resume }))
    }
  }

  #unpin(revision: number): void {
    const count = (this.#pins.get(revision) ?? 0) - 1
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
