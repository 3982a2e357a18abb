/**
 * The fast path with two or three voters; see `../early-commit.ts` for the rules.
 *
 *   follower --MsgProp--> leader --MsgApp--> follower
 *                                --MsgFastOffer-->        once the leader's write is durable
 *
 * The offer is a message of its own, so the append leaves at once and both disks work in parallel. Holding the append
 * back until the leader's write is durable would save that message, but would add an fsync to every write.
 *
 * Only a follower that is waiting for its own proposals receives offers. Writes sent to the leader are never offered,
 * so they do not delay reads.
 */
import type { Core } from '../core.ts'
import { EarlyCommitLeader } from '../early-commit.ts'
import type { Index, MemberId } from '../entry.ts'
import type { Leadership } from '../leadership.ts'
import { draftMessage } from '../message.ts'
import type { FastPathAdmission } from './admission.ts'
import type { FastCounters } from './options.ts'

interface Recipient {
  /** The index of the follower's latest proposal. */
  proposed: Index
  offered: Index
}

/** The leader's side, for one term. */
export class OfferSender extends EarlyCommitLeader {
  readonly #core: Core
  readonly #admission: FastPathAdmission
  readonly #recipients = new Map<MemberId, Recipient>()

  constructor(core: Core, leading: Leadership, admission: FastPathAdmission) {
    const { log, term } = core
    super({
      voters: () => core.config.voters,
      committed: () => log.committed,
      isSettled: () => log.term(log.applied) === term && !leading.intake.hasPendingChange,
    })
    this.#core = core
    this.#admission = admission
  }

  /** Called when the proposals of `from` have been appended, and the log ends with them at `index`. */
  onProposed(from: MemberId, index: Index): void {
    if (from === this.#core.id) return
    const recipient = this.#recipients.get(from)
    if (recipient === undefined) this.#recipients.set(from, { proposed: index, offered: 0 })
    else recipient.proposed = index
  }

  /** Called when the leader's log is durable up to `stored`. */
  onStored(stored: Index): void {
    const core = this.#core
    for (const [to, recipient] of this.#recipients) {
      const index = Math.min(stored, recipient.proposed)
      if (index <= Math.max(recipient.offered, core.log.committed)) continue
      if (!this.#admission.allowsOffersTo(to) || !this.mayOffer(core.id, to)) continue
      recipient.offered = index
      this.onOffered(index)
      const offer = draftMessage('MsgFastOffer', to)
      offer.index = index
      core.send(offer)
    }
  }

  /**
   * True if `follower` can derive the current commit index from its offers, and needs no message for it. If an offer was
   * lost, the next heartbeat carries the commit index.
   */
  derivesCommit(follower: MemberId): boolean {
    return (this.#recipients.get(follower)?.offered ?? 0) >= this.#core.log.committed
  }
}

/** The follower's side. It needs no settings: the leader alone decides whether an offer is safe. */
export class OfferReceiver {
  readonly #core: Core
  readonly #counters: FastCounters
  /** The highest index offered in the current term. It may be ahead of the log. */
  #offered: Index = 0

  constructor(core: Core, counters: FastCounters) {
    this.#core = core
    this.#counters = counters
  }

  /** Called when the term or the role changes. */
  reset(): void {
    this.#offered = 0
  }

  onOffer(index: Index): void {
    this.#offered = Math.max(this.#offered, index)
    this.tryCommit()
  }

  /** Commits the entries that both this member and the leader have stored. */
  tryCommit(): void {
    const core = this.#core
    const { log } = core
    const before = log.committed
    // A pre-candidate must not commit a configuration change in the middle of its campaign; see `findObstacle` in `campaign.ts`.
    if (this.#offered <= before || core.role !== 'follower') return
    const index = Math.min(this.#offered, this.storedIndex(core))
    if (index <= before || !this.isFromLeader(core, index)) return
    log.commitTo(index)
    this.#counters.commits += index - before
  }

  storedIndex({ log }: Core): Index {
    return log.durable
  }

  /**
   * An offer has no consistency check. But only the leader creates entries of the current term, so a log with such an
   * entry equals the leader's log up to that entry (Raft paper 5.3).
   */
  isFromLeader({ log, term }: Core, index: Index): boolean {
    return log.matches({ term, index })
  }
}
