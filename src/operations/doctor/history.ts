import { formatBinarySize } from '../../base/format-size.ts'
import { errorTable } from '../../rules/errors.ts'
import { type ClusterView, getMemberDisplayName } from './cluster-view.ts'
import type { Evidence } from './evidence.ts'
import { clusterFinding, type Finding, memberFinding } from './finding.ts'
import { checkedMetrics } from './member-metrics.ts'

/** Reports only if a member has found that its data differs from a peer's. */
export function history({ view: { members } }: Evidence): readonly Finding[] {
  if (!members.some(({ status }) => status?.errors.includes(errorTable.HistoryDiffers.text))) return []
  const revisions = members.map(({ member, status }) => {
    const name = getMemberDisplayName(member)
    return status?.header === undefined
      ? `${name} does not respond`
      : `${name} is at revision ${status.header.revision}`
  })
  const advice =
    'start all members, so that a majority can decide; an outvoted member exits with code 7, keeps its data and is never repaired automatically; ' +
    'if you know which member is wrong, stop it and restart the others; ' +
    'otherwise run keelsonctl snapshot save on each member (with --endpoints or --pod), ' +
    'and restore all members from the one file that you want to keep'
  return [
    clusterFinding('history', 'critical', `the members have different histories: ${revisions.join(', ')}`, advice),
  ]
}

/** The rejected peer keeps its client port closed, and may be the one with the data. */
export function findDirectoryMismatches({ members }: ClusterView): Finding[] {
  const finding = 'rejects a running peer: one of the two is not on the data directory that the other knows'
  const advice =
    "check each member's volume before you remove or replace any member; see docs/runbooks.md#wrong-data-directory"
  return members
    .filter(({ metrics }) => (metrics?.sum(checkedMetrics.directoryMismatches) ?? 0) > 0)
    .map(({ member }) => memberFinding('directory', 'critical', member, finding, advice))
}

/** Members that reject each other look disconnected, so this replaces any advice to check the network. */
export function adviseOnMismatch(cluster: ClusterView): string | undefined {
  return findDirectoryMismatches(cluster)[0]?.advice
}

export function keptData({ view: { members } }: Evidence): readonly Finding[] {
  return members.flatMap(({ member, metrics }) => {
    const count = metrics?.sum(checkedMetrics.keptData) ?? 0
    if (count === 0) return []
    const size = formatBinarySize(metrics?.sum(checkedMetrics.keptDataBytes) ?? 0)
    const finding = `keeps ${count} ${count === 1 ? 'directory' : 'directories'} (${size}) that may hold writes that the cluster lacks`
    const advice =
      'on that member, run keelsonctl kept list --data-dir DIR, save what you need, and then run keelsonctl kept remove. ' +
      'After a restore on Kubernetes, run kubectl keelson cleanup --keep-backups'
    return [memberFinding('kept', 'warning', member, finding, advice)]
  })
}
