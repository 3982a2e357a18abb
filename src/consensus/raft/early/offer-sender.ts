/**
 * The leader's side of early commit, for one term. See README.md for the rules and their proof.
 *
 * An offer tells a follower that the leader's log is durable. It has one of two forms:
 *
 *   decisive   The leader and the follower are a majority. Both followers get every offer, in place of the commit index.
 *              follower --MsgProp--> leader --MsgApp, MsgFastOffer--> followers
 *
 *   counted    The follower is a *listener*: the voters send it copies of their acknowledgements, and it counts the majority.
 *              listener --MsgProp--> leader --MsgApp--> voters --MsgAppResp--> listener
 *
 * The offer is a message of its own, so the append leaves at once and the disks work in parallel. Holding the append
 * back until the leader's write is durable would save that message, but would add an fsync to every write.
 */
import type { Core } from '../core.ts'
import { EarlyCommitLeader, isPairMajority } from '../early-commit.ts'
import type { Index, MemberId } from '../entry.ts'
import type { Leadership } from '../leadership.ts'
import { draftMessage, noListeners } from '../message.ts'
import type { Progress } from '../progress.ts'
import { reachedByQuorum } from '../quorum.ts'

export class OfferSender extends EarlyCommitLeader {
  readonly #core: Core
  readonly #leading: Leadership
  /** The index of each listener's latest proposal, until it is committed. */
  readonly #proposed = new Map<MemberId, Index>()
  /** The highest index offered to each follower. */
  readonly #offered = new Map<MemberId, Index>()

  constructor(core: Core, leading: Leadership) {
    const { log } = core
    super({
      voters: () => core.config.voters,
      committed: () => log.committed,
      isSettled: () => log.term(log.applied) === core.term && !leading.intake.hasPendingChange,
    })
    this.#core = core
    this.#leading = leading
  }

  /** Called before the proposals of `from` are appended, with the index that the last one will get. */
  onProposed(from: MemberId, index: Index): void {
    const { id, config } = this.#core
    if (from !== id && !isPairMajority(config.voters)) this.#proposed.set(from, index)
  }

  /**
   * The members that need a copy of the acknowledgement, if `follower` is sent the entries after `index`.
   *
   * With two or three voters, those are the learners, which would otherwise be two hops behind a client of a follower.
   * With more voters, only the proposers listen, because copies for everyone would grow with the square of the group.
   */
  listenersOf(follower: MemberId, index: Index): readonly MemberId[] {
    const { config, log } = this.#core
    if (!config.isVoter(follower)) return noListeners
    if (isPairMajority(config.voters)) return config.learners
    if (this.#proposed.size === 0) return noListeners
    const listeners: MemberId[] = []
    for (const [id, proposed] of this.#proposed) {
      if (proposed <= log.committed) this.#proposed.delete(id)
      else if (proposed > index && id !== follower) listeners.push(id)
    }
    return listeners
  }

  /** Called when the leader's log is durable up to `stored`. */
  onStored(stored: Index): void {
    const { config, log } = this.#core
    if (stored <= log.committed || !this.isSettled()) return
    const offersAll = isPairMajority(config.voters)
    for (const peer of this.#leading.progress.peers) {
      this.#offer(peer, offersAll ? stored : Math.min(stored, this.#proposed.get(peer.id) ?? 0))
    }
  }

  /** A member that is down gets no offer, because reads would have to assume that it has committed the entries. */
  #offer({ id: to, isReplicating }: Progress, index: Index): void {
    const core = this.#core
    if (!isReplicating || index <= core.log.committed || index <= (this.#offered.get(to) ?? 0)) return
    this.#offered.set(to, index)
    this.onOffered(index)
    const offer = draftMessage('MsgFastOffer', to)
    // A follower commits up to the `index` of an offer, so a counted offer leaves that field empty.
    if (this.areMajority(core.id, to)) offer.index = index
    else {
      offer.stored = index
      offer.commit = this.#leading.intake.lastChangeIndex
    }
    core.send(offer)
  }

  /**
   * True if `follower` can derive the current commit index from its offers, and needs no message for it. If an offer was
   * lost, the next heartbeat carries the commit index. A listener is always told, because it may not reach the other voters.
   */
  derivesCommit(follower: MemberId): boolean {
    const { id, log } = this.#core
    return (this.#offered.get(follower) ?? 0) >= log.committed && this.areMajority(id, follower)
  }

  /**
   * The highest index that a follower can have committed early, given an upper bound of each member's durable log. That
   * takes an offer, the follower's own disk, and the disks of a majority.
   */
  earlyCommitBound(storedAtMost: (id: MemberId) => Index): Index {
    let highest = 0
    for (const [id, offered] of this.#offered) highest = Math.max(highest, Math.min(offered, storedAtMost(id)))
    return Math.min(highest, reachedByQuorum(this.#core.config.voters, storedAtMost))
  }
}
