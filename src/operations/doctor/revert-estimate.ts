/**
 * Estimates the hazard of a revert for a cluster of release 0.7, which compacts to fit but does not forecast that. The status
 * and the metrics do not tell how much history is older than the reverted revision, so any compaction counts as a danger.
 */
import type { EditGrowth } from '../../generated/keelson/explorer.ts'
import type { MemberView } from './cluster-view.ts'
import { checkedMetrics } from './member-metrics.ts'

export interface RevertSize {
  readonly growth: Pick<EditGrowth, 'rowBytes' | 'costBytesMax' | 'changedKeys'>
  readonly isOneTransaction: boolean
}

export interface ObservedMember extends Pick<MemberView, 'status' | 'metrics'> {
  readonly name: string
  /** True if its peers report that it is down or halted. It then starts no compaction. */
  readonly isDown: boolean
}

/** Release 0.7 starts no compaction below this share of a limit. */
const dueUsage = 0.8
/** The memory of a key's first old revision, and the most by which any further one grows its history. */
const firstRecordBytes = 56
const recordBytesMax = 5376
/** The memory budget under a limit of 128 MiB, which is assumed if the metrics do not reveal the budget. */
const smallBudgetBytes = 25 * 2 ** 20

/** Returns the cause if the revision is in danger, as a preview's `hazard` does. The members must be Keelson's. */
export function estimateRevertHazard(members: readonly ObservedMember[], revert: RevertSize): string | undefined {
  const observed = members.filter(({ status }) => status !== undefined)
  const compacting = observed.filter(mayCompact)
  if (observed.length > 0 && compacting.length === 0) return undefined
  for (const member of compacting) {
    const limit = findNearLimit(member, revert)
    if (limit === undefined) continue
    return `the store comes close to the ${limit} of member ${member.name}, and release 0.7 cannot tell which revisions would stay`
  }
  // Only the member that admits a single transaction can make it wait.
  if (revert.isOneTransaction) return undefined
  const unknown = members.find(({ status, isDown }) => status === undefined && !isDown)
  return unknown && `member ${unknown.name} does not respond, so its limits are unknown`
}

/** A member whose metrics are unreadable may compact. Releases before 0.7 have other metrics, but not this one. */
function mayCompact({ metrics }: ObservedMember): boolean {
  const enabled = metrics?.sum(checkedMetrics.compactToFit)
  return enabled === undefined ? metrics?.sum(checkedMetrics.memberInfo) === undefined : enabled > 0
}

function findNearLimit(
  { status, metrics }: ObservedMember,
  { growth: { rowBytes, costBytesMax, changedKeys }, isOneTransaction }: RevertSize,
): string | undefined {
  const { dbSizeQuota = 0, dbSizeInUse = 0 } = status ?? {}
  const quotaBytes = dbSizeQuota > 0 ? dbSizeQuota : Number.POSITIVE_INFINITY
  const memory = 1 - (metrics?.sum(checkedMetrics.memoryHeadroom) ?? 1)
  // A single transaction needs the revision no longer once it is applied, so only its wait for room is a danger.
  const usedBytes = dbSizeInUse + (isOneTransaction ? 0 : rowBytes)
  if (usedBytes + costBytesMax >= quotaBytes) return 'quota'
  if (isOneTransaction) return memory >= 1 ? 'memory budget' : undefined
  if (usedBytes >= dueUsage * quotaBytes) return 'quota'
  const dataBytes = metrics?.sum('keelson_memory_data_bytes')
  const keyShare = changedKeys / (dataBytes && memory > 0 ? dataBytes / memory : smallBudgetBytes)
  // A key's history grows by doubling.
  const added = Math.min(keyShare * recordBytesMax, memory + keyShare * firstRecordBytes)
  return memory + added >= dueUsage ? 'memory budget' : undefined
}
