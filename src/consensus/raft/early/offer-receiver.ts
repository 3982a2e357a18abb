/** A follower's side of early commit: it commits the offered entries that a majority has stored. See README.md for the proof. */
import type { Core } from '../core.ts'
import type { Index, MemberId } from '../entry.ts'
import type { Message } from '../message.ts'
import { reachedByQuorum } from '../quorum.ts'

export class OfferReceiver {
  /** Metric: entries that this member has committed from offers. */
  commits = 0
  readonly #core: Core
  /** The highest decisive offer of the current term. Like the next field, it may be ahead of the log. */
  #decisive: Index = 0
  /** The latest counted offer of the current term. */
  #counted: Message | undefined
  /** The highest index that each voter has acknowledged in the current term, according to the copies. */
  readonly #acknowledged = new Map<MemberId, Index>()

  constructor(core: Core) {
    this.#core = core
  }

  /** Called when the term or the role changes. */
  reset(): void {
    this.#decisive = 0
    this.#counted = undefined
    this.forgetCopies()
  }

  forgetCopies(): void {
    this.#acknowledged.clear()
  }

  /** A decisive offer counts even with early commit off, because it replaces the leader's commit notice. */
  onOffer(offer: Message): void {
    const { term, settings } = this.#core
    if (offer.term !== term) return
    this.#decisive = Math.max(this.#decisive, offer.index)
    if (settings.earlyCommit && offer.stored > (this.#counted?.stored ?? 0)) this.#counted = offer
    this.tryCommit()
  }

  /** Handles the copy of a voter's acknowledgement of the current term. */
  onCopy({ from, index, reject }: Message): void {
    if (reject || index <= (this.#acknowledged.get(from) ?? 0)) return
    this.#acknowledged.set(from, index)
    this.tryCommit()
  }

  /** Also called when more of this member's log is durable. */
  tryCommit(): void {
    const core = this.#core
    const { log } = core
    const before = log.committed
    // A pre-candidate must not commit a configuration change in the middle of its campaign; see `findObstacle` in `campaign.ts`.
    if (core.role !== 'follower') return
    const index = Math.min(Math.max(this.#decisive, this.#countMajority()), this.storedIndex(core))
    if (index <= before || !this.isFromLeader(core, index)) return
    log.commitTo(index)
    this.commits += index - before
  }

  /** The highest offered index that a majority has stored, if this member has. */
  #countMajority(): Index {
    const core = this.#core
    const offer = this.#counted
    if (offer === undefined) return 0
    const limit = this.offeredIndex(offer)
    if (limit <= core.log.committed || !this.knowsVoters(core, offer)) return 0
    const storedBy = (voter: MemberId): Index => {
      if (voter === core.id) return limit
      return voter === offer.from ? offer.stored : (this.#acknowledged.get(voter) ?? 0)
    }
    return Math.min(limit, this.majorityIndex(core, storedBy))
  }

  // Each of the following rules is a method, so that the simulation can break it.

  /** True if this member has applied the leader's latest configuration change, and so counts among the leader's voters. */
  knowsVoters({ log }: Core, offer: Message): boolean {
    return log.applied >= offer.commit
  }

  majorityIndex({ config }: Core, storedBy: (voter: MemberId) => Index): Index {
    return reachedByQuorum(config.voters, storedBy)
  }

  /** The other voters alone can be a majority, but the leader's reads wait only for what it has offered. */
  offeredIndex(offer: Message): Index {
    return offer.stored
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
