/** The `disk` check: faults, and the latency of WAL syncs. */
import { errorTable } from '../../rules/errors.ts'
import { type ClusterView, findReportedLeader, type MemberView } from './cluster-view.ts'
import type { Evidence } from './evidence.ts'
import { clusterFinding, type Finding, memberFinding } from './finding.ts'
import { checkedMetrics, hoursUp } from './member-metrics.ts'

interface SyncLatency {
  readonly view: MemberView
  readonly p99Ms: number
  readonly syncs: number
  readonly period: 'in the last minute' | 'since startup'
}

const check = 'disk'
const fsyncWarnMs = 10
const fsyncCriticalMs = 100
/** With fewer syncs, the 99th percentile is not meaningful. */
const fsyncsMin = 100

/** The status errors which indicate that a member's disk is not accepting writes. */
const diskFaults = [
  {
    error: errorTable.DiskFailed.text,
    finding: 'cannot write to its disk, and rejects all writes',
    advice: 'free space in its data and log directories, or repair the disk; its log names the write that failed',
  },
  {
    error: errorTable.DiskStalled.text,
    finding: 'has a disk that does not respond, so it rejects writes and linearizable reads',
    advice: 'check the volume and the kernel log; the member resumes when the disk responds',
  },
]

export function disk({ view }: Evidence): readonly Finding[] {
  const faults = view.members.flatMap(({ member, status }) =>
    diskFaults
      .filter(({ error }) => status?.errors.includes(error))
      .map(({ finding, advice }) => memberFinding('disk', 'critical', member, finding, advice)),
  )
  const latency = diskLatency(view)
  return faults.length === 0 ? latency : [...faults, ...latency.filter(({ severity }) => severity !== 'ok')]
}

function diskLatency(cluster: ClusterView): readonly Finding[] {
  const latencies = cluster.members.flatMap((view) => measureSyncs(view) ?? [])
  const unknown = cluster.members
    .filter(({ status, metrics }) => status !== undefined && metrics === undefined)
    .map(({ member, endpoint }) =>
      memberFinding(
        check,
        'note',
        member,
        `has no metrics page at ${endpoint}: disk latency and other metrics cannot be checked`,
        'use an endpoint that also serves HTTP (see the server flag --listen-client-http-urls)',
      ),
    )
  const slow = latencies.filter(({ p99Ms }) => p99Ms > fsyncWarnMs).map((each) => describeSlowDisk(each, cluster))
  if (slow.length > 0 || latencies.length === 0) return [...slow, ...unknown]
  const most = Math.max(...latencies.map(({ p99Ms }) => p99Ms))
  const finding = latencies.every(({ syncs }) => syncs === 0)
    ? 'no member has synced its WAL in the last minute'
    : `p99 WAL sync latency is at most ${most.toFixed(1)} ms`
  return [clusterFinding(check, 'ok', finding), ...unknown]
}

/** Prefers the last minute. A histogram since startup is slow to show a new problem, and keeps showing an old one. */
function measureSyncs(view: MemberView): SyncLatency | undefined {
  const { recent, metrics } = view
  if (recent !== undefined)
    return { view, p99Ms: recent.diskP99Ms ?? 0, syncs: recent.diskSyncs, period: 'in the last minute' }
  const seconds = metrics?.quantile(checkedMetrics.fsync, 0.99)
  if (seconds === undefined) return undefined
  const syncs = metrics?.sum(`${checkedMetrics.fsync}_count`) ?? fsyncsMin
  return { view, p99Ms: seconds * 1000, syncs, period: 'since startup' }
}

function describeSlowDisk({ view, p99Ms, syncs, period }: SyncLatency, cluster: ClusterView): Finding {
  const { member } = view
  const isVerySlow = p99Ms > fsyncCriticalMs
  // A very slow disk cannot complete many syncs in a minute.
  if (syncs < fsyncsMin && !(isVerySlow && period === 'in the last minute')) {
    const finding = `has synced its WAL only ${syncs} times ${period}: too few to assess the disk`
    return memberFinding(check, 'note', member, finding, 'run the check again while it handles more writes')
  }
  const finding = `has a p99 WAL sync latency of ${p99Ms.toFixed(0)} ms ${period}`
  const canTransfer = member.id === findReportedLeader(cluster) && cluster.members.length > 1
  const transfer = canTransfer ? 'transfer leadership to a member with a fast disk (keelsonctl move-leader), and ' : ''
  // A machine is often busy while programs start, so latency in the first hour is never critical.
  const isCritical = isVerySlow && syncs >= fsyncsMin && (hoursUp(view) ?? 1) >= 1
  const advice = `${transfer}put the WAL on a dedicated disk: every write waits for it`
  return memberFinding(check, isCritical ? 'critical' : 'warning', member, finding, advice)
}
