/**
 * Estimates the hazard of a revert for a member of release 0.7, which compacts to fit but does not forecast that. The status
 * and the metrics do not tell how much history is older than the reverted revision, so any compaction counts as a danger.
 */
import { ChangeAction, type EditResponse } from '../../generated/keelson/explorer.ts'
import { getMemberDisplayName, type MemberView } from '../../operations/doctor/cluster-view.ts'
import { checkedMetrics, readRelease } from '../../operations/doctor/member-metrics.ts'
import { ClusterObserver } from './shared/cluster-observer.ts'
import type { Session } from './shared/session.ts'

/** Release 0.7 starts no compaction below this share of a limit. */
const dueUsage = 0.8
/** What a row takes besides its key and value, and what the quota reserves for it until it is written. */
const rowOverheadBytes = 64
const putCostBytes = 256
/** The memory of a key's first old revision, and the most by which any further one grows its history. */
const firstRecordBytes = 56
const recordBytesMax = 5376
/** The memory budget under a limit of 128 MiB, which is assumed if the metrics do not reveal the budget. */
const smallBudgetBytes = 25 * 2 ** 20

/** Returns the cause if the revision is in danger, as a preview's `hazard` does. */
export async function estimateHazard(session: Session, previews: readonly EditResponse[]): Promise<string | undefined> {
  const options = { access: await session.access(), timeoutMs: session.globals['command-timeout'], asksPeers: true }
  const { members } = await new ClusterObserver(await session.client(), await session.endpoints(), options).observe()
  for (const view of members) {
    const limit = findNearLimit(view, previews)
    if (limit === undefined) continue
    return `the store comes close to the ${limit} of member ${getMemberDisplayName(view.member)}, and release 0.7 cannot tell which revisions would stay`
  }
  return undefined
}

export function findNearLimit(view: MemberView, previews: readonly EditResponse[]): string | undefined {
  const { status, metrics } = view
  const isEnabled = metrics?.sum(checkedMetrics.compactToFit) ?? (readRelease(view) === undefined ? 1 : 0)
  if (status === undefined || isEnabled === 0) return undefined
  const batches = previews.map(({ changes }) => changes.filter(({ action }) => action !== ChangeAction.SKIP))
  const sizeOf = (changes: EditResponse['changes'], overheadBytes: number): number =>
    changes.reduce((sum, { key, afterBytes }) => sum + key.length + afterBytes + overheadBytes, 0)
  const quotaBytes = status.dbSizeQuota > 0 ? status.dbSizeQuota : Number.POSITIVE_INFINITY
  const memory = 1 - (metrics?.sum(checkedMetrics.memoryHeadroom) ?? 1)
  // A single transaction needs the revision no longer once it is applied, so only its wait for room is a danger.
  const writtenBytes = batches.length === 1 ? 0 : sizeOf(batches.flat(), rowOverheadBytes)
  const costBytes = Math.max(...batches.map((changes) => sizeOf(changes, putCostBytes)))
  if (status.dbSizeInUse + writtenBytes + costBytes >= quotaBytes) return 'quota'
  if (batches.length === 1) return memory >= 1 ? 'memory budget' : undefined
  if (status.dbSizeInUse + writtenBytes >= dueUsage * quotaBytes) return 'quota'
  const dataBytes = metrics?.sum('keelson_memory_data_bytes')
  const keyShare = batches.flat().length / (dataBytes && memory > 0 ? dataBytes / memory : smallBudgetBytes)
  // A key's history grows by doubling.
  const added = Math.min(keyShare * recordBytesMax, memory + keyShare * firstRecordBytes)
  return memory + added >= dueUsage ? 'memory budget' : undefined
}
