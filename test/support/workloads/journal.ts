/** Records acknowledged writes by revision, and lets tests wait for more of them. */
import { withDeadline } from '../deadline.ts'
import { HistoryViolation } from './load.ts'

export class Journal {
  /** The writes of each revision, formatted like watch events: `put key=value`. */
  readonly writes = new Map<number, readonly string[]>()
  /** Longest time without any acknowledged write. */
  longestGapMs = 0
  #lastMs = performance.now()
  readonly #waiting = new Set<{ readonly count: number; readonly resolve: () => void }>()

  /**
   * Records the acknowledged writes of one revision.
   * @throws Error if another write was given the same revision
   */
  acknowledge(revision: number, writes: readonly { readonly key: string; readonly value: string }[]): void {
    if (this.writes.has(revision)) throw new HistoryViolation(`revision ${revision} was given to two writes`)
    this.writes.set(
      revision,
      writes.map(({ key, value }) => `put ${key}=${value}`),
    )
    const nowMs = performance.now()
    this.longestGapMs = Math.max(this.longestGapMs, nowMs - this.#lastMs)
    this.#lastMs = nowMs
    for (const waiting of this.#waiting) {
      if (this.writes.size < waiting.count) continue
      this.#waiting.delete(waiting)
      waiting.resolve()
    }
  }

  /**
   * Waits until `count` more writes are acknowledged, which shows that the cluster makes progress.
   * @throws Error on timeout
   */
  async waitForWrites(count: number, limitMs?: number): Promise<void> {
    const enough = new Promise<void>((resolve) => {
      this.#waiting.add({ count: this.writes.size + count, resolve })
    })
    await withDeadline(`the cluster acknowledges ${count} writes`, enough, { limitMs })
  }
}
