/**
 * Decides which overdue proposals a follower resends to the same leader.
 *
 * An overdue proposal was either lost or is queued on a congested link, where duplicates would add to the congestion.
 * There is therefore at most one round of resends per election timeout, and a round resends only `baseBytes`, or a
 * single larger proposal. The outcome of the
 * previous round then shows which case it is:
 *
 * - The resent proposals have completed, but the next overdue one has not. The link is evidently working, so the
 *   originals were lost. The budget grows, and many lost writes are resent well within their timeout.
 * - A large resent proposal has not completed. The link may still be carrying it, so the next round waits longer.
 */
import type { Proposal } from './proposals.ts'

const baseBytes = 256 * 1024
const growthFactor = 4
/** The longest wait between rounds, in election timeouts. It leaves time for another round before a request times out. */
const maxWaitTimeouts = 3

export class ResendBudget {
  readonly #electionTimeoutMs: number
  #roundMs = Number.NEGATIVE_INFINITY
  #resent: readonly Proposal[] = []
  #resentBytes = 0
  /** The oldest overdue proposal that did not fit into the previous round. */
  #leftOut: Proposal | undefined

  constructor(electionTimeoutMs: number) {
    this.#electionTimeoutMs = electionTimeoutMs
  }

  /** Delays the next round, because proposals have just been sent for another reason. */
  postpone(nowMs: number): void {
    this.#roundMs = nowMs
  }

  /**
   * Returns the proposals to resend now.
   * @param overdue oldest first
   */
  select(overdue: Iterable<Proposal>, nowMs: number): readonly Proposal[] {
    const hasCompleted = this.#resent.every(({ ended }) => ended)
    const waitTimeouts = hasCompleted ? 1 : Math.min(Math.ceil(this.#resentBytes / baseBytes), maxWaitTimeouts)
    if (nowMs - this.#roundMs < waitTimeouts * this.#electionTimeoutMs) return []
    const wereLost = hasCompleted && this.#leftOut?.ended === false
    const budgetBytes = wereLost ? growthFactor * Math.max(this.#resentBytes, baseBytes) : baseBytes
    const selected: Proposal[] = []
    this.#resentBytes = 0
    this.#leftOut = undefined
    for (const proposal of overdue) {
      if (selected.length > 0 && this.#resentBytes + proposal.data.length > budgetBytes) {
        this.#leftOut = proposal
        break
      }
      selected.push(proposal)
      this.#resentBytes += proposal.data.length
    }
    this.#resent = selected
    if (selected.length > 0) this.#roundMs = nowMs
    return selected
  }
}
