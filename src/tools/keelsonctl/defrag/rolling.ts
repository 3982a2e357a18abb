/**
 * Decides the next step of `defrag --rolling`.
 *
 * An etcd member serves no requests while it defragments. If it is the leader, the whole cluster cannot write. With a
 * large database, that outage is long enough for leases to expire (gardener/etcd-backup-restore#1061). A member is
 * therefore defragmented only when every voter is healthy, and the leader goes last, after transferring leadership.
 */
import { type ClusterView, getMemberDisplayName, type MemberView } from '../../../operations/doctor/cluster-view.ts'
import { rankMembers, readFitness } from '../../../operations/doctor/sick.ts'

export type Step =
  | { readonly kind: 'wait'; readonly reason: string }
  | { readonly kind: 'defragment'; readonly view: MemberView }
  | { readonly kind: 'moveLeader'; readonly from: MemberView; readonly to: MemberView }
  | { readonly kind: 'done' }

/** A voter that lags by fewer entries counts as caught up, because under load every member lags a little. */
const lagEntriesMax = 1000

/** @param done the ids of the members already defragmented */
export function nextStep({ members }: ClusterView, done: ReadonlySet<bigint>): Step {
  // Skip learners: they have just received their data as a snapshot, and etcd learners reject defragmentation.
  const voters = members.filter(({ member }) => !member.isLearner)
  const reason = findReasonToWait(voters)
  if (reason !== undefined) return { kind: 'wait', reason }
  const remaining = voters.filter(({ member }) => !done.has(member.id))
  const isLeader = ({ member, status }: MemberView) => status?.leader === member.id
  const view = remaining.find((each) => !isLeader(each)) ?? remaining[0]
  const ranked = rankMembers(voters)
  if (view === undefined) return finish(voters.find(isLeader), ranked[0])
  const transferee = ranked.find((each) => each !== view)
  return isLeader(view) && transferee !== undefined
    ? { kind: 'moveLeader', from: view, to: transferee }
    : { kind: 'defragment', view }
}

/** Members take this command's transfer for an operator's choice, so they would not return to a preferred leader. */
function finish(from: MemberView | undefined, to: MemberView | undefined): Step {
  return from && to && readFitness(to).priority > readFitness(from).priority
    ? { kind: 'moveLeader', from, to }
    : { kind: 'done' }
}

/** Returns the reason why the cluster cannot spare a voter right now, or undefined if it can. */
function findReasonToWait(voters: readonly MemberView[]): string | undefined {
  const index = Math.max(...voters.map(({ status }) => status?.raftIndex ?? 0))
  const leader = voters[0]?.status?.leader
  for (const { member, endpoint, status, trouble } of voters) {
    const name = getMemberDisplayName(member)
    if (status === undefined) return `${name} does not respond: ${trouble}`
    if (status.header?.memberId !== member.id) return `${endpoint} is served by a member other than ${name}`
    if (status.leader === 0n) return `${name} has no leader`
    if (status.leader !== leader)
      return `${name} follows a different leader than ${getMemberDisplayName(voters[0]?.member ?? member)}`
    if (index - status.raftAppliedIndex >= lagEntriesMax) return `${name} is ${lagEntriesMax} entries behind or more`
  }
  return undefined
}
