import type { Clock } from '../../platform/io/clock.ts'

/** How often the leader samples the primary's revision, and surveys the remote cluster. */
export const surveyIntervalMs = 1_000

/** The leader's knowledge of the remote cluster, for the status. */
export class Progress {
  readonly #clock: Clock
  /** The start of the last sample whose revision the copy has reached. */
  #reachedSampleMs: number
  #lastDelayMs = 0
  remoteRevision = 0
  contactTimeMs = 0
  /** The current failure, or '' if there is none. */
  error = ''
  remoteAlarms: readonly string[] = []

  constructor(clock: Clock) {
    this.#clock = clock
    this.#reachedSampleMs = clock.monotonicMs()
  }

  /** The time that the last sampled revision needed to reach the copy, or the time since it did if samples are overdue. */
  get lagMs(): number {
    const overdueMs = this.#clock.monotonicMs() - this.#reachedSampleMs - this.#lastDelayMs - surveyIntervalMs
    return Math.round(this.#lastDelayMs + Math.max(0, overdueMs))
  }

  onContact(remoteRevision: number): void {
    this.remoteRevision = remoteRevision
    this.contactTimeMs = this.#clock.wallMs()
  }

  /** Records that the copy has reached the revision that the primary had at `sampleMs`. */
  onReached(sampleMs: number): void {
    this.#reachedSampleMs = sampleMs
    this.#lastDelayMs = this.#clock.monotonicMs() - sampleMs
  }
}
