/** Explains a NOSPACE alarm. */
import { hexId } from '../../base/bytes.ts'
import { parseSpaceLimit, type SpaceLimit, spaceLimits } from '../../rules/space-limits.ts'
import type { MemberView } from './cluster-view.ts'
import { checkedMetrics, readRelease } from './member-metrics.ts'

/** A member disarms its alarm below this share of both limits, so a limit above it keeps the alarm raised. */
const fullShare = 0.9

export function explainNoSpace(memberId: bigint, members: readonly MemberView[]): { finding: string; advice: string } {
  const view = members.find(({ member }) => member.id === memberId)
  const limit = findRecordedLimit(memberId, members) ?? findFullLimit(view)
  const { name, remedy } = limit === undefined ? unknownLimit : spaceLimits[limit]
  // The leader clears the alarm of a member that is down.
  const leader = members.find(({ member, status }) => status?.leader === member.id)
  const free = 'find the largest prefix with keelsonctl weigh, delete unused keys and compact'
  return {
    finding: `NOSPACE: ${name} was used up, and the cluster rejects writes that add data`,
    advice: clearsNoSpace(view?.status === undefined ? leader : view)
      ? `${free}: the alarm clears by itself once a compaction leaves a tenth free. To ${remedy} instead, see docs/runbooks.md#alarm-raised`
      : `${free}, or ${remedy}; then keelsonctl alarm disarm`,
  }
}

const unknownLimit = {
  name: 'the quota or the memory budget',
  remedy: 'raise the limit that the quota or memory check reports',
}

/** Every member that has applied the alarm's entry knows the limit. */
function findRecordedLimit(memberId: bigint, members: readonly MemberView[]): SpaceLimit | undefined {
  const samples = members.flatMap(({ metrics }) => metrics?.samples(checkedMetrics.noSpaceLimit) ?? [])
  return parseSpaceLimit(samples.find(({ labels }) => labels['server_id'] === hexId(memberId))?.labels['limit'])
}

/** For etcd, and for an alarm whose limit is not recorded. */
function findFullLimit(view: MemberView | undefined): SpaceLimit | undefined {
  const { dbSize = 0, dbSizeInUse = 0, dbSizeQuota = 0 } = view?.status ?? {}
  const headroom = view?.metrics?.sum(checkedMetrics.memoryHeadroom)
  // etcd has no memory budget, and its quota also counts the unused space.
  const quota = dbSizeQuota > 0 ? (headroom === undefined ? dbSize : dbSizeInUse) / dbSizeQuota : 0
  const memory = 1 - (headroom ?? 1)
  if (Math.max(quota, memory) <= fullShare) return undefined
  return memory > quota ? 'memory' : 'quota'
}

/** False for etcd. Without metrics, the default of `--auto-disarm-nospace` is assumed. */
function clearsNoSpace(view: MemberView | undefined): boolean {
  if (view === undefined || (readRelease(view) === undefined && view.status?.origin === undefined)) return false
  return view.metrics?.sum(checkedMetrics.autoDisarm) !== 0
}
