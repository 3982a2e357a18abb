import type { Clock } from '../../../platform/io/clock.ts'

/**
 * Monotonic time that stands still while the process is suspended, as by SIGSTOP or a paused container or VM.
 *
 * The owner reads the time at least every `intervalMs` while it has deadlines. A much longer gap means that the thread was
 * either busy or suspended, and the thread's busy time tells which. Every read checks for a gap, because a request can be
 * the first to run after a suspension.
 */
export class AwakeTime {
  readonly #clock: Pick<Clock, 'monotonicMs' | 'busyMs'>
  readonly #intervalMs: number
  #suspendedMs = 0
  #lastReadMs: number
  #sample: { readonly atMs: number; readonly busyMs: number }

  constructor(clock: Pick<Clock, 'monotonicMs' | 'busyMs'>, intervalMs: number) {
    this.#clock = clock
    this.#intervalMs = intervalMs
    this.#lastReadMs = clock.monotonicMs()
    this.#sample = { atMs: this.#lastReadMs, busyMs: clock.busyMs?.() ?? 0 }
  }

  nowMs(): number {
    const atMs = this.#clock.monotonicMs()
    if (atMs - this.#sample.atMs >= this.#intervalMs / 2 && this.#clock.busyMs !== undefined) {
      const busyMs = this.#clock.busyMs()
      const unexplainedMs = atMs - this.#lastReadMs - (busyMs - this.#sample.busyMs)
      if (unexplainedMs > 2 * this.#intervalMs) this.#suspendedMs += unexplainedMs
      this.#sample = { atMs, busyMs }
    }
    this.#lastReadMs = atMs
    return atMs - this.#suspendedMs
  }
}
