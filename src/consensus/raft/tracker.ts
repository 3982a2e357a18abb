/**
 * Tracks the active configuration and the progress of each member.
 *
 * A leader stores its followers' progress here and computes the index that a quorum holds. A candidate collects its
 * votes here. `conf-change.ts` computes the next configuration, and `install` activates it.
 */
import { defined } from '../../base/assert.ts'
import type { ConfState } from './conf-state.ts'
import type { Index, MemberId } from './entry.ts'
import type { InflightLimits } from './inflights.ts'
import type { Progress } from './progress.ts'
import { type Joint, jointCommittedIndex, jointVoteResult, jointVoters } from './quorum/joint.ts'
import type { VoteResult } from './quorum/majority.ts'

/**
 * An immutable configuration. All id lists are sorted in ascending order.
 *
 * No member is both a learner and a voter in either half, so its role is always unambiguous. A voter that is demoted
 * through a joint configuration therefore stays in `learnersNext` until the old half, in which it still votes, is gone:
 *
 *   voters (1 2 3)  ->  voters (1 2) and (1 2 3), learnersNext (3)  ->  voters (1 2), learners (3)
 *
 * A member that was not a voter becomes a learner immediately, so that it can start catching up as early as possible.
 */
export interface Config {
  readonly voters: Joint<MemberId>
  /** Members that replicate the log but do not vote (Raft thesis 4.2.1). */
  readonly learners: readonly MemberId[]
  readonly learnersNext: readonly MemberId[]
  /** If true, the leader leaves the joint configuration automatically once it is applied. */
  readonly autoLeave: boolean
}

/** The configuration of a group that has none yet. */
export const emptyConfig: Config = Object.freeze({
  voters: Object.freeze({ incoming: [], outgoing: [] }),
  learners: [],
  learnersNext: [],
  autoLeave: false,
})

/** A configuration with the progress of each of its members, in ascending order of ids. */
export interface TrackedConfig {
  readonly config: Config
  readonly progress: ReadonlyMap<MemberId, Progress>
  /** The limits of each follower's in-flight window. */
  readonly limits: InflightLimits
}

/** Converts `config` to the form stored in a snapshot. */
export function toConfState({ voters, learners, learnersNext, autoLeave }: Config): ConfState {
  return { voters: voters.incoming, votersOutgoing: voters.outgoing, learners, learnersNext, autoLeave }
}

export class ProgressTracker implements TrackedConfig {
  readonly limits: InflightLimits
  #config: Config = emptyConfig
  #progress: ReadonlyMap<MemberId, Progress> = new Map()
  // The voters' progress for each half, cached to avoid id lookups when the committed index is computed on every
  // acknowledgement.
  #voters: Joint<Progress> = { incoming: [], outgoing: [] }
  readonly #votes = new Map<MemberId, boolean>()
  readonly #voteOf = (id: MemberId): boolean | undefined => this.#votes.get(id)

  constructor(limits: InflightLimits) {
    this.limits = limits
  }

  get config(): Config {
    return this.#config
  }

  /** By member id, in ascending order. Messages are sent in this order. */
  get progress(): ReadonlyMap<MemberId, Progress> {
    return this.#progress
  }

  get(id: MemberId): Progress | undefined {
    return this.#progress.get(id)
  }

  /** Activates a configuration. Members that remain must keep their existing progress objects. */
  install({ config, progress }: Pick<TrackedConfig, 'config' | 'progress'>): void {
    this.#config = config
    this.#progress = progress
    for (const [id, member] of progress) member.isLearner = config.learners.includes(id)
    this.#voters = {
      incoming: progressOf(config.voters.incoming, progress),
      outgoing: progressOf(config.voters.outgoing, progress),
    }
  }

  /** The active configuration, in the form stored in a snapshot. */
  confState(): ConfState {
    return toConfState(this.#config)
  }

  /** True if there is exactly one voter across both halves. */
  isSingleton(): boolean {
    const { incoming, outgoing } = this.#config.voters
    return incoming.length === 1 && outgoing.every((id) => id === incoming[0])
  }

  /** Returns the voters of both halves, sorted and without duplicates. */
  voters(): MemberId[] {
    return jointVoters(this.#config.voters)
  }

  learners(): readonly MemberId[] {
    return this.#config.learners
  }

  /** Highest index that a quorum holds (Raft paper 5.3). Infinite while there are no voters. */
  committed(): Index {
    return jointCommittedIndex(this.#voters, matchOf)
  }

  /** True if a quorum has responded since `recentActive` was last cleared (Raft thesis 6.2). */
  quorumActive(): boolean {
    return jointVoteResult(this.#voters, recentlyActive) === 'won'
  }

  /** Votes of the current election, by member. */
  get votes(): ReadonlyMap<MemberId, boolean> {
    return this.#votes
  }

  /** Clears the votes for a new election. */
  resetVotes(): void {
    this.#votes.clear()
  }

  /** Records a vote. Only a member's first response counts. */
  recordVote(id: MemberId, granted: boolean): void {
    if (!this.#votes.has(id)) this.#votes.set(id, granted)
  }

  /** Returns the state of the election. The counts are only for logging, and exclude learners and non-members. */
  tallyVotes(): { readonly granted: number; readonly rejected: number; readonly verdict: VoteResult } {
    let granted = 0
    let rejected = 0
    for (const [id, vote] of this.#votes) {
      const member = this.#progress.get(id)
      if (member === undefined || member.isLearner) continue
      if (vote) granted++
      else rejected++
    }
    return { granted, rejected, verdict: jointVoteResult(this.#config.voters, this.#voteOf) }
  }
}

function progressOf(ids: readonly MemberId[], progress: ReadonlyMap<MemberId, Progress>): readonly Progress[] {
  return ids.map((id) => defined(progress.get(id), 'each voter has a progress', id))
}

function matchOf(member: Progress): Index {
  return member.match
}

function recentlyActive(member: Progress): boolean {
  return member.recentActive
}
