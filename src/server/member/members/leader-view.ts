/** A leader's view of the members, as input for the quorum guard (`consensus/raft/quorum-guard.ts`). */

import {
  checkLearnerAddition,
  checkLearnerCaughtUp,
  checkPromotionQuorum,
  checkVoterRemoval,
  getVoterActivity,
  type LeaderLog,
  type MemberProgress,
  type VoterActivity,
} from '../../../consensus/raft/quorum-guard.ts'
import type { Reconfiguration } from '../../../state/cluster/conf-changes.ts'
import type { MemberParts } from '../member-parts.ts'

export interface LeaderView extends LeaderLog {
  readonly voters: VoterActivity
  /** Covers every member, including the leader. */
  readonly standing: ReadonlyMap<bigint, MemberProgress>
}

type LeaderParts = Pick<MemberParts, 'config' | 'machine' | 'consensus' | 'peers'>

/** A member that has not responded for longer is not active. */
export function maxSilentMs(electionTimeoutMs: number): number {
  return 2 * electionTimeoutMs
}

/** Returns undefined if this member is not the leader. */
export function leaderView({ config, consensus, machine, peers }: LeaderParts): LeaderView | undefined {
  const { role, progress, commit, id: own, lastIndex } = consensus.fullStatus()
  if (role !== 'leader') return undefined
  const members = machine.membership.members()
  const standing = new Map(
    members.map(({ id }): [bigint, MemberProgress] => {
      if (id === own) return [id, { steady: true, match: lastIndex }]
      // A member without a state is connected and may keep its match index, but it does not respond.
      const responds = consensus.silentMs(id) <= maxSilentMs(config.electionTimeoutMs)
      return [id, { steady: responds && peers.connectivity.isStablyConnected(id), match: progress.get(id)?.match ?? 0 }]
    }),
  )
  return { voters: getVoterActivity({ members, standing, commit, leader: own }), standing, commit, lastIndex }
}

/** Returns a human-readable reason if the quorum guard blocks the change. */
export function checkQuorumGuard(parts: LeaderParts, change: Reconfiguration): string | undefined {
  const { machine, consensus } = parts
  const view = leaderView(parts)
  if (view === undefined) return 'this member is not the leader'
  // Until this leader has applied an entry of its own term, an earlier leader's membership change may still commit
  // (Raft thesis 4.1 and the 2015 fix).
  if (machine.appliedTerm !== consensus.term) return 'this leader has not committed an entry of its term yet'
  const { voters, standing } = view
  switch (change.kind) {
    case 'addLearner':
      return checkLearnerAddition(voters, machine.membership.members().filter(({ isLearner }) => isLearner).length)
    case 'addVoter':
      return 'a member of a StatefulSet must join as a learner'
    case 'promote':
      return checkLearnerCaughtUp(standing.get(change.id), view) ?? checkPromotionQuorum(voters)
    case 'remove':
      return checkVoterRemoval(voters, change.id)
  }
}
