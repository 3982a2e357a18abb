/**
 * Bounds how long a leader may have been deposed without knowing it.
 *
 * If a quorum confirms a request sent at time t, every successor starts after t and gives each lease its full TTL plus
 * an election timeout. A renewal that this leader grants up to an election timeout after t is therefore safe: no
 * successor expires the lease before the renewed TTL has passed.
 *
 * The check is needed because an isolated leader takes up to two election timeouts to step down, and after a leadership
 * transfer the successor starts immediately.
 */
import type { Clock } from '../../../platform/io/clock.ts'

interface RecentQuorumOptions {
  readonly clock: Clock
  readonly electionTimeoutMs: number
  readonly confirmLeader: (options?: { readonly quorumOnly: boolean }) => Promise<void>
}

export class RecentQuorum {
  readonly #options: RecentQuorumOptions
  #coveredUntilMs = Number.NEGATIVE_INFINITY
  #pendingRound: Promise<void> | undefined

  constructor(options: RecentQuorumOptions) {
    this.#options = options
  }

  covers(renewedMs: number): boolean {
    return renewedMs <= this.#coveredUntilMs
  }

  /**
   * Confirms leadership without waiting for this member's disk. Concurrent callers share one round.
   * @throws RequestError
   */
  confirmShared(): Promise<void> {
    this.#pendingRound ??= this.#confirm({ quorumOnly: true }).finally(() => {
      this.#pendingRound = undefined
    })
    return this.#pendingRound
  }

  /**
   * Starts a new round. When it resolves, everything committed before the call is applied.
   * @throws RequestError
   */
  confirmNow(): Promise<void> {
    return this.#confirm({ quorumOnly: false })
  }

  async #confirm(options: { readonly quorumOnly: boolean }): Promise<void> {
    const { clock, electionTimeoutMs, confirmLeader } = this.#options
    const requestedMs = clock.monotonicMs()
    await confirmLeader(options)
    this.#coveredUntilMs = Math.max(this.#coveredUntilMs, requestedMs + electionTimeoutMs)
  }
}
