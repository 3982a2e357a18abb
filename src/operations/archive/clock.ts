/**
 * The clock that stamps the records of one generation.
 *
 * It follows the system clock, but not across a step. After a step it continues at the rate of the monotonic clock, and
 * reports the difference as its offset. If the system clock returns, the stamps were correct throughout and the offset
 * is 0 again. If it does not return, one of the two clocks is wrong and the archiver cannot tell which, so readers
 * reject the generation's times.
 */
import type { Clock } from '../../platform/io/clock.ts'

export type SystemClock = Pick<Clock, 'wallMs' | 'monotonicMs'>

/** A smaller adjustment of the system clock is followed like drift. */
const stepMsMin = 1000

export class ArchiveClock {
  readonly #clock: SystemClock
  /** This clock's time minus the monotonic time. */
  #originMs: number
  #latestMs: number
  #offsetMs = 0
  #steppedAtMs: number | undefined

  /**
   * @param latestMs the last stamp of the generation that is resumed. No later stamp is lower.
   * @param offsetMs that generation's last offset
   */
  constructor(clock: SystemClock, latestMs = 0, offsetMs = 0) {
    this.#clock = clock
    this.#latestMs = latestMs
    this.#originMs = Math.max(latestMs, clock.wallMs() - offsetMs) - clock.monotonicMs()
  }

  /** Unix time in whole milliseconds. Never decreases. */
  nowMs(): number {
    const wallMs = this.#clock.wallMs()
    const monotonicMs = this.#clock.monotonicMs()
    const offsetMs = Math.round(wallMs - (this.#originMs + monotonicMs))
    const isStepped = Math.abs(offsetMs) >= stepMsMin
    if (!isStepped) this.#originMs = wallMs - monotonicMs
    this.#offsetMs = isStepped ? offsetMs : 0
    this.#latestMs = Math.max(this.#latestMs, wallMs - this.#offsetMs)
    this.#steppedAtMs = isStepped ? (this.#steppedAtMs ?? this.#latestMs) : undefined
    return this.#latestMs
  }

  /** Converts a past time of the monotonic clock. */
  fromMonotonic(monotonicMs: number): number {
    return Math.floor(this.nowMs() - (this.#clock.monotonicMs() - monotonicMs))
  }

  /** The system clock minus this clock, or 0 if they agree. */
  get offsetMs(): number {
    this.nowMs()
    return this.#offsetMs
  }

  /** For how long the two clocks have disagreed. */
  get steppedForMs(): number {
    const nowMs = this.nowMs()
    return nowMs - (this.#steppedAtMs ?? nowMs)
  }
}
