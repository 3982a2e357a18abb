import { type Clock, realClock, type Timer } from '../platform/io/clock.ts'

/** The real clock, extended for tests so that it can skip ahead and cancel all of its timers. */
export class TestClock implements Clock {
  #skippedMs = 0
  #closed = false
  readonly #timers = new Set<Timer>()
  readonly #periodicTasks = new Set<() => void>()

  monotonicMs(): number {
    return realClock.monotonicMs() + this.#skippedMs
  }

  wallMs(): number {
    return realClock.wallMs()
  }

  setTimer(ms: number, run: () => void): Timer {
    const timer = this.#track(
      realClock.setTimer(ms, () => {
        timer.cancel()
        run()
      }),
    )
    return timer
  }

  every(ms: number, run: () => void): Timer {
    this.#periodicTasks.add(run)
    return this.#track(realClock.every(ms, run), () => this.#periodicTasks.delete(run))
  }

  /** Moves the monotonic time forward, and runs each periodic task once. Pending timers keep their real delay. */
  skip(ms: number): void {
    this.#skippedMs += ms
    for (const run of [...this.#periodicTasks]) run()
  }

  /** Cancels all timers, including those that are set later. */
  close(): void {
    this.#closed = true
    for (const timer of this.#timers) timer.cancel()
  }

  #track(real: Timer, onCancel?: () => void): Timer {
    const timer: Timer = {
      cancel: () => {
        real.cancel()
        onCancel?.()
        this.#timers.delete(timer)
      },
    }
    this.#timers.add(timer)
    if (this.#closed) timer.cancel()
    return timer
  }
}
