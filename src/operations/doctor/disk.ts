/** The `disk` check: faults, and the latency of WAL syncs. */
import { hexId } from '../../base/bytes.ts'
import { errorTable } from '../../rules/errors.ts'
import { type ClusterView, findReportedLeader, getMemberDisplayName, type MemberView } from './cluster-view.ts'
import type { Evidence } from './evidence.ts'
import { clusterFinding, type Finding, memberFinding } from './finding.ts'
import { explainUnknownLoad, findHeavyClients } from './load.ts'
import { hoursUp } from './member-metrics.ts'
import { rankMembers, readFitness } from './sick.ts'
import {
  fsyncCriticalMs,
  fsyncsMin,
  fsyncWarnMs,
  isSaturated,
  isSlowDisk,
  measureSyncs,
  type SyncLatency,
} from './strain.ts'

const check = 'disk'
/** How many times as fast a new leader's disk must be. The latency of equal disks under load differs by less. */
const successorSpeedup = { healthyDisk: 2, slowDisk: 10 }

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

export function disk(evidence: Evidence): readonly Finding[] {
  const faults = evidence.view.members.flatMap(({ member, status }) =>
    diskFaults
      .filter(({ error }) => status?.errors.includes(error))
      .map(({ finding, advice }) => memberFinding('disk', 'critical', member, finding, advice)),
  )
  const latency = diskLatency(evidence)
  return faults.length === 0 ? latency : [...faults, ...latency.filter(({ severity }) => severity !== 'ok')]
}

function diskLatency(evidence: Evidence): readonly Finding[] {
  const cluster = evidence.view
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
  const slow = latencies.filter(({ p99Ms }) => p99Ms > fsyncWarnMs).map((each) => describeSlowDisk(each, evidence))
  if (slow.length > 0 || latencies.length === 0) return [...slow, ...unknown]
  const most = Math.max(...latencies.map(({ p99Ms }) => p99Ms))
  const finding = latencies.every(({ syncs }) => syncs === 0)
    ? 'no member has synced its WAL in the last minute'
    : `p99 WAL sync latency is at most ${most.toFixed(1)} ms`
  return [clusterFinding(check, 'ok', finding), ...unknown]
}

function describeSlowDisk(latency: SyncLatency, evidence: Evidence): Finding {
  const { view, p99Ms, syncs, period } = latency
  const { member } = view
  if (!isSlowDisk(latency)) {
    const finding = `has synced its WAL only ${syncs} times ${period}: too few to assess the disk`
    return memberFinding(check, 'note', member, finding, 'run the check again while it handles more writes')
  }
  const finding = `has a p99 WAL sync latency of ${p99Ms.toFixed(0)} ms ${period}`
  // A machine is often busy while programs start, so latency in the first hour is never critical.
  const isCritical = p99Ms > fsyncCriticalMs && syncs >= fsyncsMin && (hoursUp(view) ?? 1) >= 1
  return memberFinding(check, isCritical ? 'critical' : 'warning', member, finding, adviseOnSlowDisk(latency, evidence))
}

function adviseOnSlowDisk(latency: SyncLatency, evidence: Evidence): string {
  const successor = findFasterSuccessor(latency, evidence.view)?.member
  const transfer =
    successor === undefined
      ? ''
      : `transfer leadership to ${getMemberDisplayName(successor)}, whose disk is much faster (keelsonctl move-leader ${hexId(successor.id)}), and `
  const remedy = `${transfer}put the WAL on a dedicated disk: every write waits for it`
  const heavy = findHeavyClients(evidence).find(({ members }) => members.some(({ view }) => view === latency.view))
  if (heavy !== undefined) return `first reduce the load of ${heavy.client.id}. If the disk stays slow, ${remedy}`
  const { clients } = evidence
  const areClientsKnown = clients !== undefined && explainUnknownLoad(clients, latency.view) === undefined
  // Only Keelson measures the last minute, and only Keelson lists its clients.
  if (areClientsKnown || latency.view.recent === undefined) return remedy
  return `first look for a heavy client with keelsonctl clients. If there is none, ${remedy}`
}

/** Returns a healthy voter whose disk is known to be much faster, if the slow member leads. */
function findFasterSuccessor(slow: SyncLatency, cluster: ClusterView): MemberView | undefined {
  if (slow.view.member.id !== findReportedLeader(cluster)) return undefined
  const faster = cluster.members.filter((view) => {
    const latency = measureSyncs(view)
    if (latency === undefined || view.status === undefined || view.member.isLearner) return false
    // A follower syncs as often as its leader, unless it has just started or is cut off.
    const isMeasured = latency.syncs >= Math.min(fsyncsMin, slow.syncs / 2)
    const speedup = latency.p99Ms > fsyncWarnMs ? successorSpeedup.slowDisk : successorSpeedup.healthyDisk
    const isFaster = latency.p99Ms * speedup <= slow.p99Ms
    const { severity, isSlow } = readFitness(view)
    return isMeasured && isFaster && !isSaturated(view) && !isSlow && severity <= readFitness(slow.view).severity
  })
  return rankMembers(faster)[0]
}
