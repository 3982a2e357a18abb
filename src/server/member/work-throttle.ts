/**
 * Throttles background work by pausing in proportion to the time worked, which leaves CPU and disk to client requests.
 */
import { type Clock, sleep } from '../../platform/io/clock.ts'

/** Caps the measured work time, because any longer interval is assumed to be mostly waiting rather than work. */
const workMsMax = 250

export class WorkThrottle {
  readonly #clock: Clock
  readonly #pausePerWork: number
  #resumedMs: number

  /** @param pausePerWork the ratio of pause time to work time */
  constructor(clock: Clock, pausePerWork: number) {
    this.#clock = clock
    this.#pausePerWork = pausePerWork
    this.#resumedMs = clock.monotonicMs()
  }

  /** Continues without a pause. */
  skip(): void {
    this.#resumedMs = this.#clock.monotonicMs()
  }

  /** @param options.signal ends the pause early */
  async pause({ minMs = 0, signal }: { readonly minMs?: number; readonly signal?: AbortSignal } = {}): Promise<void> {
    const workedMs = Math.min(this.#clock.monotonicMs() - this.#resumedMs, workMsMax)
    await sleep(this.#clock, Math.max(minMs, this.#pausePerWork * workedMs), signal)
    this.skip()
  }
}
