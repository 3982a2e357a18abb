/**
 * The quorum guard: pure arithmetic that decides whether a change of the voters is safe right now.
 *
 * A change is committed by a quorum of the old voters, and the cluster then depends on a quorum of the new voters. Both
 * quorums must exist before the change starts. Only `active` voters count: those that are steadily connected to the
 * leader and have nearly all of its log. etcd's strict check (`state/cluster/conf-changes.ts`) always allows removing a
 * voter that is down, whereas this guard checks what would remain.
 *
 * Each check returns the reason for blocking the change, with the numbers, for events and error messages. It returns
 * undefined if the change is allowed.
 */

import { assert } from '../../base/assert.ts'
import type { MemberId } from './entry.ts'
import { majoritySize } from './quorum.ts'

/** A voter that lags by more entries than this does not count as active. */
const activeLagEntries = 10_000
/** The maximum lag at which a learner may be promoted. It can then catch up almost immediately. */
const promotionLagEntries = 1_000
/** The fraction of the leader's log that a learner needs for promotion, as in etcd. */
const promotionShare = 0.9

export interface VoterActivity {
  readonly voters: readonly MemberId[]
  /** A subset of the voters that includes the leader. */
  readonly active: ReadonlySet<MemberId>
}

/** The number of active voters in excess of a quorum. If negative, writes cannot commit. */
export function quorumMargin({ voters, active }: VoterActivity): number {
  return active.size - majoritySize(voters.length)
}

export function checkVoterRemoval(activity: VoterActivity, id: MemberId): string | undefined {
  const { voters, active } = activity
  if (!voters.includes(id)) return undefined // removing a learner does not affect the quorum
  const n = voters.length
  if (n === 1) return 'it is the only voter'
  const blocker = checkCurrentQuorum(activity)
  if (blocker !== undefined) return blocker
  const remaining = active.size - (active.has(id) ? 1 : 0)
  if (remaining >= majoritySize(n - 1)) return undefined
  return `${remaining} active voters would remain of ${n - 1}, ${majoritySize(n - 1)} are needed`
}

/** Checks the promotion of a learner, which is assumed to be active. */
export function checkPromotionQuorum(activity: VoterActivity): string | undefined {
  const blocker = checkCurrentQuorum(activity)
  if (blocker !== undefined) return blocker
  const after = activity.active.size + 1
  const voters = activity.voters.length + 1
  if (after >= majoritySize(voters)) return undefined
  return `${after} of ${voters} voters would be active, ${majoritySize(voters)} are needed`
}

/** Adding a learner does not affect the quorum, but a cluster without a quorum should not get extra load. */
export function checkLearnerAddition(activity: VoterActivity, learners: number): string | undefined {
  if (learners > 0) return 'another learner has not become a voter yet'
  return checkCurrentQuorum(activity)
}

function checkCurrentQuorum({ voters, active }: VoterActivity): string | undefined {
  assert(active.size <= voters.length, 'the active voters are a subset of the voters', active.size, voters.length)
  const needed = majoritySize(voters.length)
  return active.size >= needed
    ? undefined
    : `${active.size} of ${voters.length} voters are active, ${needed} are needed`
}

/** The leader's view of one member. */
export interface MemberProgress {
  /** True if the member has been connected for more than a few seconds. */
  readonly steady: boolean
  readonly match: number
}

export function isActive({ steady, match }: MemberProgress, commit: number): boolean {
  return steady && match + activeLagEntries >= commit
}

/** Determines the voters and the active voters from the leader's view. */
export function getVoterActivity(known: {
  readonly members: readonly { readonly id: MemberId; readonly isLearner: boolean }[]
  readonly standing: ReadonlyMap<MemberId, MemberProgress>
  readonly commit: number
  readonly leader: MemberId
}): VoterActivity {
  const voters = known.members.flatMap(({ id, isLearner }) => (isLearner ? [] : [id]))
  const active = voters.filter((id) => {
    const standing = known.standing.get(id)
    return id === known.leader || (standing !== undefined && isActive(standing, known.commit))
  })
  return { voters, active: new Set(active) }
}

export interface LeaderLog {
  readonly commit: number
  readonly lastIndex: number
}

/**
 * etcd's rule for promotion (`isLearnerReady`). It uses the leader's last index, not its commit index, because the
 * promotion is appended after the last entry and the new voter cannot contribute to the quorum until it has reached
 * that point.
 *
 * A tenth of an old cluster's log is millions of entries, during which a quorum that needs the new voter commits nothing.
 * Unlike in etcd, the learner must therefore also be close enough to count as an active voter.
 */
export function hasLogForPromotion(match: number, { commit, lastIndex }: LeaderLog): boolean {
  return match >= promotionShare * lastIndex && match + activeLagEntries >= commit
}

/** Returns the reason why a learner is not ready for promotion, or undefined if it has caught up. */
export function checkLearnerCaughtUp(
  standing: MemberProgress | undefined,
  { commit, lastIndex }: LeaderLog,
): string | undefined {
  if (standing?.steady !== true) return 'the leader has not been connected to it for five seconds'
  const { match } = standing
  // Compare with the commit index, because under load every follower is more than `promotionLagEntries` behind the last
  // index.
  if (match + promotionLagEntries >= commit && hasLogForPromotion(match, { commit, lastIndex })) return undefined
  return `it is ${lastIndex - match} entries behind`
}

/**
 * Checks whether a member may stop temporarily. The leader checks members that shut down together one at a time, so
 * that no member assumes that the others stay up.
 * @param leaving the members that have announced their shutdown and are still connected, excluding `id`
 */
export function checkTemporaryLeave(
  activity: VoterActivity,
  id: MemberId,
  leaving: ReadonlySet<MemberId>,
): string | undefined {
  const { voters, active } = activity
  if (!voters.includes(id)) return undefined
  const staying = [...active].filter((voter) => voter !== id && !leaving.has(voter)).length
  // No other voter is staying, so waiting would not help.
  if (staying === 0) return undefined
  const needed = majoritySize(voters.length)
  if (staying >= needed) return undefined
  // With two voters both are needed, so writes stop while one is down no matter when it leaves.
  if (voters.length - 1 < needed) return undefined
  return `${staying} of ${voters.length} voters would remain, ${needed} are needed`
}
