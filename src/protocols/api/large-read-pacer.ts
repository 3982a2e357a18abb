/**
 * Limits linearizable reads to one large response per event loop iteration.
 *
 * Reading and encoding a few megabytes takes milliseconds, and all reads that waited for the same read index become
 * ready in the same iteration. A write takes several iterations to complete, and each of those iterations could be
 * slowed by such a group of reads. So after a large response, the remaining reads wait for the next iteration.
 */
import { runOrFail, type UnaryCall } from './service.ts'

/** A response with at least this many bytes of keys and values counts as large. */
const largeResponseBytes = 256 * 1024

export class LargeReadPacer {
  readonly #schedule: (next: () => void) => void
  #waiting: (() => void)[] = []
  /** True if this iteration has already sent a large response. */
  #sentLargeResponse = false

  /** @param schedule runs a callback in the next event loop iteration */
  constructor(schedule: (next: () => void) => void = setImmediate) {
    this.#schedule = schedule
  }

  /** Calls `read` now, or in a later iteration unless the call is cancelled first. An exception fails the call. */
  run<T>(call: UnaryCall<T>, read: () => void): void {
    if (!this.#sentLargeResponse) runOrFail(call, read)
    else {
      this.#waiting.push(() => {
        if (!call.canceled) runOrFail(call, read)
      })
    }
  }

  /** Must be called with the size of each response. */
  recordResponse(bytes: number): void {
    if (this.#sentLargeResponse || bytes < largeResponseBytes) return
    this.#sentLargeResponse = true
    this.#schedule(() => this.#next())
  }

  #next(): void {
    this.#sentLargeResponse = false
    const reads = this.#waiting
    this.#waiting = []
    let at = 0
    while (at < reads.length && !this.#sentLargeResponse) reads[at++]?.()
    // Keep these ahead of reads that were queued in the meantime.
    if (at < reads.length) this.#waiting = [...reads.slice(at), ...this.#waiting]
  }
}
