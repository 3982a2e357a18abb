/** A leader's view of the members, as input for the quorum guard (`consensus/raft/guard.ts`). */

import {
  checkLearnerAddition,
  checkLearnerCaughtUp,
  checkPromotionQuorum,
  checkVoterRemoval,
  getVoterActivity,
  type LeaderLog,
  type ReplicaStatus,
  type VoterActivity,
} from '../../../consensus/raft/guard.ts'
import type { PeerConnectivity, Reconfiguration } from '../../../state/cluster/conf-changes.ts'
import type { Membership } from '../../../state/cluster/membership.ts'
import type { Consensus } from '../loop/consensus.ts'

export interface LeaderView extends LeaderLog {
  readonly voters: VoterActivity
  /** Covers every member, including the leader. */
  readonly standing: ReadonlyMap<bigint, ReplicaStatus>
}

export interface LeaderViewSources {
  readonly consensus: Pick<Consensus, 'fullStatus'>
  readonly membership: Pick<Membership, 'members'>
  readonly reach: PeerConnectivity
}

/** Returns undefined if this member is not the leader. */
export function leaderView({ consensus, membership, reach }: LeaderViewSources): LeaderView | undefined {
  const { role, progress, commit, id: own, lastIndex } = consensus.fullStatus()
  if (role !== 'leader') return undefined
  const members = membership.members()
  const standing = new Map(
    members.map(({ id }): [bigint, ReplicaStatus] => {
      if (id === own) return [id, { steady: true, match: lastIndex }]
      return [id, { steady: reach.isStablyConnected(id), match: progress.get(id)?.match ?? 0 }]
    }),
  )
  return { voters: getVoterActivity({ members, standing, commit, leader: own }), standing, commit, lastIndex }
}

/**
 * Returns a human-readable reason if the quorum guard blocks the change.
 * @param termApplied whether this leader has applied an entry of its own term. Until then, an earlier leader's change
 * may still surface (Raft thesis 4.1 and the 2015 fix).
 */
export function checkQuorumGuard(
  view: LeaderView | undefined,
  change: Reconfiguration,
  { learners, termApplied }: { readonly learners: number; readonly termApplied: boolean },
): string | undefined {
  if (view === undefined) return 'this member is not the leader'
  if (!termApplied) return 'this leader has not committed an entry of its term yet'
  const { voters, standing } = view
  switch (change.kind) {
    case 'addLearner':
      return checkLearnerAddition(voters, learners)
    case 'addVoter':
      return 'a member of a StatefulSet must join as a learner'
    case 'promote':
      return checkLearnerCaughtUp(standing.get(change.id), view) ?? checkPromotionQuorum(voters)
    case 'remove':
      return checkVoterRemoval(voters, change.id)
  }
}
