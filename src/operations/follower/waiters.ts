import type { Clock } from '../../platform/io/clock.ts'

export interface WaitOptions {
  readonly signal?: AbortSignal | undefined
  readonly timeoutMs?: number | undefined
}

interface Waiter {
  readonly isDone: () => boolean
  readonly settle: (error: unknown) => void
}

/** A condition variable. */
export class Waiters {
  readonly #clock: Clock
  readonly #waiters = new Set<Waiter>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Reevaluates the conditions of all waiters. */
  notify(): void {
    for (const waiter of this.#waiters) if (waiter.isDone()) waiter.settle(undefined)
  }

  rejectAll(error: Error): void {
    for (const waiter of this.#waiters) waiter.settle(error)
  }

  /**
   * Waits for a condition that is checked on each `notify`.
   * @returns false after the timeout
   * @throws the signal's reason
   */
  async until(isDone: () => boolean, { signal, timeoutMs }: WaitOptions = {}): Promise<boolean> {
    signal?.throwIfAborted()
    if (isDone()) return true
    return new Promise((resolve, reject) => {
      const settle = (error: unknown, isInTime = true): void => {
        this.#waiters.delete(waiter)
        timer?.cancel()
        signal?.removeEventListener('abort', onAbort)
        if (error === undefined) resolve(isInTime)
        else reject(error)
      }
      const waiter = { isDone, settle }
      const onAbort = (): void => settle(signal?.reason)
      const timer =
        timeoutMs === undefined ? undefined : this.#clock.setTimer(timeoutMs, () => settle(undefined, false))
      signal?.addEventListener('abort', onAbort)
      this.#waiters.add(waiter)
    })
  }
}
