/** The checks of the two ways in which a write at a follower saves hops: early commit, and the slots of the fast path. */
import { findReportedLeader } from './cluster-view.ts'
import type { Evidence } from './evidence.ts'
import { clusterFinding, type Finding, memberFinding } from './finding.ts'

/** Members of etcd report no setting. */
export function earlyCommit({ view }: Evidence): readonly Finding[] {
  const check = 'early-commit'
  const known = view.members.filter(({ status }) => status?.earlyCommit !== undefined)
  const disabled = known.filter(({ status }) => status?.earlyCommit?.enabled === false)
  if (known.length === 0) return []
  if (disabled.length === 0) return [clusterFinding(check, 'ok', 'early commit is on')]
  const advice = 'to turn it on, restart without --early-commit=false and without --enable-fast-path=false'
  if (disabled.length === known.length)
    return [clusterFinding(check, 'note', 'early commit is off, so a write at a follower takes four hops', advice)]
  const finding =
    'runs without early commit, unlike other members: while it leads, a write at a follower takes four hops'
  return disabled.map(({ member }) => memberFinding(check, 'note', member, finding, advice))
}

/** Reports nothing if no member has the fast path enabled. */
export function fastPath({ view }: Evidence): readonly Finding[] {
  const check = 'fast-path'
  const reachable = view.members.filter(({ status }) => status !== undefined)
  const withoutFastPath = reachable.filter(({ status }) => status?.fastPath === undefined)
  if (withoutFastPath.length === reachable.length) return []
  if (withoutFastPath.length > 0) {
    const finding = 'runs without --enable-fast-path, unlike other members: the fast path stays closed'
    const advice = 'set the flag on all members or on none. Early commit does not depend on it'
    return withoutFastPath.map(({ member }) => memberFinding(check, 'warning', member, finding, advice))
  }
  const leaderFastPath = reachable.find(({ member }) => member.id === findReportedLeader(view))?.status?.fastPath
  if (leaderFastPath === undefined) return []
  if (leaderFastPath.open) return [clusterFinding(check, 'ok', 'the fast path is open')]
  return [clusterFinding(check, 'note', `the fast path is closed: ${leaderFastPath.reason}`)]
}
