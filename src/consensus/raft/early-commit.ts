/**
 * Early commit: a follower commits an entry of the current term once it knows that a majority, including the leader, has
 * stored it. That is up to one round trip before the leader could report the commit. An *offer* is the leader's
 * notification that it has stored the entry.
 *
 * Invariants:
 * 1. The leader offers an entry only after its own write is durable.
 * 2. The follower commits an offered entry only if its own write is durable, and only in the term of the offer.
 * 3. A client may see a write before the leader knows that it is committed. A read therefore covers everything that the
 *    leader had offered when the read arrived.
 * 4. Nothing is offered until the first entry of the leader's term and the latest config change are applied. The
 *    majority is thus computed from the current voters, and no follower applies a change that the leader does not know
 *    to be committed. A follower that applied its own removal would exit while the leader still needed its response.
 *
 * This file has the leader's rules that members and regions share. See `early/README.md` for members, and
 * `server/regions/tiers/decisive-appends.ts` for regions.
 */
import type { Index, MemberId } from './entry.ts'
import { majoritySize, type VoterSets } from './quorum.ts'

/** True if any two of the voters, and no fewer, are a majority. */
export function isPairMajority(voters: VoterSets): boolean {
  return voters.length === 1 && voters.every(({ length }) => majoritySize(length) === 2)
}

/** True if these two different members are voters, and together a majority. */
export function isPairQuorum(voters: VoterSets, leader: MemberId, follower: MemberId): boolean {
  return isPairMajority(voters) && voters.every((set) => set.includes(leader) && set.includes(follower))
}

/** The current state of the leader. */
export interface LeaderView {
  readonly voters: () => VoterSets
  readonly committed: () => Index
  /** True if the leader has applied the first entry of its term and its latest configuration change. */
  readonly isSettled: () => boolean
}

/** Decides which followers may receive offers, and which index a read must wait for. Valid for one term. */
export class EarlyCommitLeader {
  /** The highest index offered. Followers may have applied entries up to here. */
  lastIndex: Index = 0
  readonly view: LeaderView

  constructor(view: LeaderView) {
    this.view = view
  }

  isSettled(): boolean {
    return this.view.isSettled()
  }

  areMajority(leader: MemberId, follower: MemberId): boolean {
    return isPairQuorum(this.view.voters(), leader, follower)
  }

  onOffered(index: Index): void {
    this.lastIndex = Math.max(this.lastIndex, index)
  }

  /** The index that a read arriving now must wait for. */
  readIndex(): Index {
    return Math.max(this.view.committed(), this.lastIndex)
  }
}
