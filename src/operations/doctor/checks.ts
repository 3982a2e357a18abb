/**
 * The checks that `doctor` runs: a table of functions from evidence to findings. Thresholds follow etcd's operations
 * guide where it gives any.
 */

import { hexId } from '../../base/bytes.ts'
import { formatBinarySize } from '../../base/format-size.ts'
import { majoritySize } from '../../consensus/raft/quorum.ts'
import { hasLogForPromotion } from '../../consensus/raft/quorum-guard.ts'
import { AlarmType } from '../../generated/etcdserverpb/maintenance.ts'
import { isSupersededAlarm } from '../../state/cluster/alarms.ts'
import { findReportedLeader, getMemberDisplayName, type MemberView } from './cluster-view.ts'
import { earlyCommit, fastPath } from './commit-paths.ts'
import { compaction, withoutRemovableHistory } from './compaction.ts'
import { damage, scrub } from './damage.ts'
import { disk } from './disk.ts'
import { endpoints } from './endpoints.ts'
import { type Evidence, groupMembersByHash } from './evidence.ts'
import { clusterFinding, type Finding, memberFinding, type Severity } from './finding.ts'
import { findDirectoryMismatches, history, keptData } from './history.ts'
import { load } from './load.ts'
import { checkedMetrics, hoursUp, readRelease } from './member-metrics.ts'
import { explainNoSpace } from './no-space.ts'
import { quorum } from './quorum.ts'
import { votingRegions } from './region-quorum.ts'
import { assessReplica } from './replica.ts'
import { network, sick } from './sick.ts'
import { eventLoopWarnPercent } from './strain.ts'

type DoctorCheck = (evidence: Evidence) => readonly Finding[]

const dayMs = 86_400_000
const leaderChangesPerHourMax = 3

/** Each check reports its problems, or that it passed. */
export const checks: readonly DoctorCheck[] = [
  quorum,
  endpoints,
  ({ view }) => findDirectoryMismatches(view),
  size,
  load,
  leader,
  learners,
  alarms,
  history,
  keptData,
  lag,
  replica,
  quota,
  unequalQuotas,
  memory,
  compaction,
  overload,
  defrag,
  sick,
  network,
  disk,
  damage,
  scrub,
  cpu,
  versions,
  earlyCommit,
  fastPath,
  clocks,
  certificates,
  tlsFiles,
  sharedCa,
  files,
  connections,
  hashes,
]

function reachableMembers(members: readonly MemberView[]) {
  return members.flatMap(({ member, status }) => (status === undefined ? [] : [{ member, status }]))
}

function size({ view: { members, regions } }: Evidence): readonly Finding[] {
  const check = 'size'
  const unit = regions === undefined ? 'member' : 'region'
  const voters = (regions === undefined ? members.filter(({ member }) => !member.isLearner) : votingRegions(regions))
    .length
  const tolerated = Math.floor((voters - 1) / 2)
  if (voters === 1) {
    const advice = `run three or five ${unit}s for high availability`
    return [
      clusterFinding(check, 'note', `there is one voting ${unit}: if it fails, the cluster is unavailable`, advice),
    ]
  }
  if (voters % 2 === 0) {
    const finding = `${voters} voting ${unit}s tolerate the loss of ${tolerated}, the same as ${voters - 1} would`
    const advice = `add a ${unit}: an even number only increases the quorum size`
    return [clusterFinding(check, voters === 2 ? 'warning' : 'note', finding, advice)]
  }
  if (voters > 7) {
    const advice = `five ${unit}s are enough for most clusters: every write waits for a majority`
    return [clusterFinding(check, 'note', `${voters} voting ${unit}s make writes slow`, advice)]
  }
  return [clusterFinding(check, 'ok', `${voters} voting ${unit}s tolerate the loss of ${tolerated}`)]
}

function leader({ view }: Evidence): readonly Finding[] {
  const check = 'leader'
  const statuses = reachableMembers(view.members).map(({ status }) => status)
  if (statuses.length === 0) return []
  const id = findReportedLeader(view)
  if (id === 0n) {
    // The read came after the statuses, so an election has finished in between.
    if (view.linearizableRead === 'succeeded') return [clusterFinding(check, 'note', 'a leader has just been elected')]
    const advice = 'check that the members can reach each other on their peer URLs, and check their disk latency'
    return [clusterFinding(check, 'critical', 'the members that respond have no leader', advice)]
  }
  const others = view.members.filter(({ status }) => status !== undefined && status.leader !== id)
  const leaderView = view.members.find(({ member }) => member.id === id)
  const name = leaderView === undefined ? id.toString(16) : getMemberDisplayName(leaderView.member)
  if (others.length > 0) {
    const names = others.map(({ member }) => getMemberDisplayName(member)).join(', ')
    const finding = `${names} do not follow ${name}, which the other members report as leader`
    const advice = 'run the check again; if this persists, those members are partitioned from their peers'
    return [clusterFinding(check, 'warning', finding, advice)]
  }
  const [frequent] = view.members
    .flatMap((each) => findFrequentChanges(each, view.members.length) ?? [])
    .sort((a, b) => b.perHour - a.perHour)
  if (frequent !== undefined) {
    const finding = `${name} is the leader, but the leader ${frequent.text}`
    const advice =
      'disk or network stalls longer than --election-timeout cause this: see the disk check, or raise the timeout'
    return [clusterFinding(check, 'warning', finding, advice)]
  }
  return [
    clusterFinding(check, 'ok', `${name} is the leader in term ${Math.max(...statuses.map((each) => each.raftTerm))}`),
  ]
}

/**
 * In its first hour, a member also sees the election at its start, and a rolling restart of the other members. etcd
 * reports only a total, whose average hides the recent changes of an old member.
 */
function findFrequentChanges(view: MemberView, members: number): { perHour: number; text: string } | undefined {
  const hours = hoursUp(view) ?? 0
  const recent = view.metrics?.sum(checkedMetrics.recentLeaderChanges)
  if (recent !== undefined) {
    const expected = hours < 1 ? 1 + members : 0
    return recent - expected > leaderChangesPerHourMax
      ? { perHour: recent, text: `changed ${recent} times in the last hour` }
      : undefined
  }
  const perHour = hours < 1 ? 0 : (view.metrics?.sum(checkedMetrics.leaderChanges) ?? 0) / hours
  const text = `changes ${perHour.toFixed(1)} times per hour, on average since startup`
  return perHour > leaderChangesPerHourMax ? { perHour, text } : undefined
}

function learners({ view: { members, regions } }: Evidence): readonly Finding[] {
  const highest = Math.max(0, ...members.map(({ status }) => status?.raftIndex ?? 0))
  return members.flatMap(({ member, status }) => {
    if (!member.isLearner || status === undefined) return []
    const behind = highest - status.raftAppliedIndex
    const name = getMemberDisplayName(member)
    const ready = hasLogForPromotion(status.raftAppliedIndex, { commit: highest, lastIndex: highest })
    const finding = ready ? 'is a learner that has caught up' : `is a learner, ${behind} entries behind`
    const region = regions?.find((each) => each.members.some(({ id }) => id === member.id))
    const promote =
      region?.role === 'learner' ? `region promote ${region.name}` : `member promote ${member.id.toString(16)}`
    const advice = ready ? `keelsonctl ${promote}` : 'promote it when it has caught up'
    return [{ check: 'learners', severity: 'note', member: name, finding, advice }]
  })
}

const noMajorityAdvice =
  'do not replace any member yet: run keelsonctl snapshot save on each (with --endpoints or --pod), and see docs/runbooks.md#members-have-different-data'

function alarms({ view: { members, alarms: raised } }: Evidence): readonly Finding[] {
  if (raised === undefined) {
    return [clusterFinding('alarms', 'note', 'cannot list alarms: this requires a voting member with a quorum')]
  }
  if (raised.length === 0) return [clusterFinding('alarms', 'ok', 'no alarm is set')]
  return raised.map(({ memberId, alarm }) => {
    const view = members.find(({ member }) => member.id === memberId)
    const member = view === undefined ? memberId.toString(16) : getMemberDisplayName(view.member)
    const common = { check: 'alarms', severity: 'critical', member } as const
    if (alarm === AlarmType.NOSPACE) return { ...common, ...explainNoSpace(memberId, members) }
    if (isSupersededAlarm({ memberId, alarm })) {
      const finding =
        'CORRUPT: a promoted standby has replaced this cluster, which rejects writes, linearizable reads and lease renewals'
      return {
        ...common,
        finding,
        advice: 'move the clients to the new primary, keep the alarm, and stop this cluster',
      }
    }
    if (view === undefined && memberId !== 0n) {
      const finding = 'CORRUPT: the alarm names no current member, so it may be the fence of a promoted replica'
      const advice =
        'if a replica was promoted, move the clients to it and keep the alarm; otherwise keelsonctl alarm disarm'
      return { ...common, finding, advice }
    }
    if (view === undefined) {
      const finding = "CORRUPT: the members' data differs, and no majority agrees"
      return { ...common, finding, advice: noMajorityAdvice }
    }
    const finding = 'CORRUPT: its data differs from that of the other members'
    const advice =
      'confirm with keelsonctl doctor --hash that the other members agree; then stop and remove the member, keep its data directory, and add it again with an empty one'
    return { ...common, finding, advice }
  })
}

const lagWarningEntries = 1000
/** At this lag, a member rejects new proposals. */
const lagCriticalEntries = 5000

function lag({ view: { members } }: Evidence): readonly Finding[] {
  const check = 'lag'
  const reachable = reachableMembers(members)
  const index = Math.max(0, ...reachable.map(({ status }) => status.raftIndex))
  const revision = Math.max(0, ...reachable.map(({ status }) => status.header?.revision ?? 0))
  const behind = reachable.flatMap(({ member, status }): Finding[] => {
    const entries = index - status.raftAppliedIndex
    if (entries < lagWarningEntries) return []
    const revisions = revision - (status.header?.revision ?? 0)
    const severity: Severity = entries >= lagCriticalEntries && !member.isLearner ? 'critical' : 'warning'
    const finding = `is behind by ${entries} unapplied entries (${revisions} revisions)`
    const advice = 'run the check again; if the member does not catch up, its disk, CPU or network is too slow'
    return [memberFinding(check, severity, member, finding, advice)]
  })
  if (behind.length > 0 || reachable.length === 0) return behind
  return [
    clusterFinding(check, 'ok', `all reachable members are within ${lagWarningEntries} entries of index ${index}`),
  ]
}

function replica({ replica: { status, trouble } = {} }: Evidence): readonly Finding[] {
  const check = 'replica'
  if (status === undefined) {
    return trouble === undefined ? [] : [clusterFinding(check, 'note', `cannot read the replica status: ${trouble}`)]
  }
  if (trouble === undefined) return assessReplica(status)
  const finding = `cannot compare hashes with the remote cluster: ${trouble}`
  return [...assessReplica(status), clusterFinding(check, 'warning', finding, 'run keelsonctl replica status --verify')]
}

function quota({ view, view: { members } }: Evidence): readonly Finding[] {
  const check = 'quota'
  const shares = members.flatMap(({ member, status }) => {
    if (status === undefined || status.dbSizeQuota <= 0) return []
    return [{ member, share: status.dbSizeInUse / status.dbSizeQuota, status }]
  })
  const full = shares.flatMap(({ member, share, status }): Finding[] => {
    if (withoutRemovableHistory(view, share) < 0.8) return []
    const finding = `uses ${formatBinarySize(status.dbSizeInUse)} of its quota of ${formatBinarySize(status.dbSizeQuota)}`
    const advice =
      'find the largest prefix with keelsonctl weigh; then compact more often (--auto-compaction-retention), delete unused keys, or raise --quota-backend-bytes'
    return [memberFinding(check, share >= 0.95 ? 'critical' : 'warning', member, finding, advice)]
  })
  if (full.length > 0 || shares.length === 0) return full
  const most = Math.max(...shares.map(({ share }) => share))
  return [clusterFinding(check, 'ok', `at most ${Math.round(most * 100)} % of the quota is used`)]
}

/** One member's NOSPACE alarm stops the writes of all, so the smallest quota is the cluster's. */
function unequalQuotas({ view: { members } }: Evidence): readonly Finding[] {
  // A negative quota is disabled, and older releases of etcd report none.
  const quotas = reachableMembers(members)
    .filter(({ status }) => status.dbSizeQuota !== 0)
    .map(({ member, status }) => ({ member, bytes: status.dbSizeQuota < 0 ? Infinity : status.dbSizeQuota }))
  if (new Set(quotas.map(({ bytes }) => bytes)).size < 2) return []
  const each = quotas.map(
    ({ member, bytes }) => `${getMemberDisplayName(member)} has ${bytes < Infinity ? formatBinarySize(bytes) : 'none'}`,
  )
  const finding = `the members' quotas differ, and the smallest limits the whole cluster: ${each.join(', ')}`
  return [clusterFinding('quota', 'warning', finding, 'set the same --quota-backend-bytes on all members')]
}

function memory({ view, view: { members } }: Evidence): readonly Finding[] {
  const check = 'memory'
  const usages = members.flatMap(({ member, metrics }) => {
    const headroom = metrics?.sum(checkedMetrics.memoryHeadroom)
    return headroom === undefined ? [] : [{ member, percent: Math.round(100 * (1 - headroom)) }]
  })
  const high = usages.flatMap(({ member, percent }): Finding[] => {
    if (withoutRemovableHistory(view, percent / 100) < 0.8) return []
    const finding = `uses ${percent} % of its memory budget; at 100 % it raises NOSPACE`
    const advice =
      'compact more often (--auto-compaction-retention), delete unused keys, or give the members more memory'
    return [memberFinding(check, percent >= 95 ? 'critical' : 'warning', member, finding, advice)]
  })
  if (high.length > 0 || usages.length === 0) return high
  const highest = Math.max(...usages.map(({ percent }) => percent))
  return [clusterFinding(check, 'ok', `at most ${highest} % of the memory budget is used`)]
}

function overload({ view: { members } }: Evidence): readonly Finding[] {
  return members.flatMap(({ member, metrics }): Finding[] => {
    const waiting = metrics?.sum(checkedMetrics.memoryWaiting) ?? 0
    if (waiting === 0) return []
    const finding = `has ${waiting} ${waiting === 1 ? 'request' : 'requests'} waiting for memory`
    const advice = 'find the client that holds most memory with keelsonctl clients, or give the members more memory'
    return [memberFinding('overload', 'warning', member, finding, advice)]
  })
}

const unusedBytesMin = 64 * 1024 ** 2

function defrag({ view: { members } }: Evidence): readonly Finding[] {
  const check = 'defrag'
  const reachable = reachableMembers(members)
  const wasteful = reachable.flatMap(({ member, status }): Finding[] => {
    const unused = status.dbSize - status.dbSizeInUse
    if (unused < unusedBytesMin || unused < status.dbSize / 2) return []
    const finding = `${formatBinarySize(unused)} of its ${formatBinarySize(status.dbSize)} on disk is unused`
    const advice =
      'Keelson members reclaim the space in the background; if it stays unused, or for etcd members, run keelsonctl defrag --rolling'
    return [memberFinding(check, 'note', member, finding, advice)]
  })
  if (wasteful.length > 0 || reachable.length === 0) return wasteful
  return [clusterFinding(check, 'ok', 'no defragmentation is needed')]
}

function cpu({ view: { members } }: Evidence): readonly Finding[] {
  const check = 'cpu'
  const loads = members.flatMap(({ member, recent }) =>
    recent === undefined ? [] : [{ member, percent: Math.round(recent.eventLoopPercent) }],
  )
  const saturated = loads.flatMap(({ member, percent }): Finding[] => {
    if (percent < eventLoopWarnPercent) return []
    const finding = `kept its main thread ${percent} % busy in the last minute, so requests wait for the CPU`
    const advice =
      'find the heaviest client with keelsonctl clients, spread clients over the members, or remove CPU throttling'
    return [memberFinding(check, 'warning', member, finding, advice)]
  })
  if (saturated.length > 0 || loads.length === 0) return saturated
  const highest = Math.max(...loads.map(({ percent }) => percent))
  return [clusterFinding(check, 'ok', `main threads were at most ${highest} % busy in the last minute`)]
}

function versions({ view: { members } }: Evidence): readonly Finding[] {
  const check = 'versions'
  const reachable = reachableMembers(members)
  const downgrade = reachable.map(({ status }) => status.downgradeInfo).find((info) => info?.enabled === true)
  const downgrading: Finding[] = []
  if (downgrade !== undefined) {
    const advice = 'replace the members one at a time, or run keelsonctl downgrade cancel'
    downgrading.push(clusterFinding(check, 'note', `a downgrade to ${downgrade.targetVersion} is in progress`, advice))
  }
  const found = [...new Set(reachable.map(({ status }) => status.version))].toSorted()
  const releases = [...new Set(members.flatMap((view) => readRelease(view) ?? []))].toSorted()
  const api = `etcd API ${found.join(' and ')}`
  const running = releases.length === 0 ? api : `Keelson ${releases.join(' and ')} (${api})`
  if (found.length > 1 || releases.length > 1) {
    const finding = `the members run ${running}`
    const advice = 'finish the upgrade: the cluster uses only the features of its oldest member'
    return [clusterFinding(check, 'warning', finding, advice), ...downgrading]
  }
  const unknown = members.filter((view) => view.status !== undefined && readRelease(view) === undefined)
  const except =
    releases.length > 0 && unknown.length > 0
      ? `; no release is known for ${unknown.map(({ member }) => getMemberDisplayName(member)).join(', ')}`
      : ''
  const finding = `${except === '' ? 'all' : 'the'} members run ${running}${except}`
  return found.length === 0 ? downgrading : [clusterFinding(check, 'ok', finding), ...downgrading]
}

/**
 * The `Date` header has one-second resolution, so a correct clock can appear almost a second off, and two correct
 * clocks can differ by a second.
 */
const clockWarnMs = 2_000
const clockCriticalMs = 30_000

function clocks({ view: { members } }: Evidence): readonly Finding[] {
  const check = 'clocks'
  const offsets = members.flatMap(({ member, http }) => {
    if (http?.memberMs === undefined) return []
    // `Date` is truncated to the second, so add half a second. Assume that it was read halfway through the round trip.
    return [{ member, ms: http.memberMs + 500 - (http.localMs - http.roundTripMs / 2) }]
  })
  if (offsets.length === 0) return []
  const sorted = offsets.map(({ ms }) => ms).toSorted((a, b) => a - b)
  const median = sorted[Math.floor(sorted.length / 2)] ?? 0
  const advice = 'run chrony or another NTP client on that machine: certificates, tokens and logs depend on the clock'
  const skewed = offsets.flatMap(({ member, ms }): Finding[] => {
    const off = Math.abs(ms - median)
    if (off < clockWarnMs) return []
    const finding = `its clock is ${(off / 1000).toFixed(0)} s ${ms > median ? 'ahead' : 'behind'}, compared with the others`
    return [memberFinding(check, off >= clockCriticalMs ? 'critical' : 'warning', member, finding, advice)]
  })
  if (skewed.length > 0) return skewed
  if (Math.abs(median) >= clockWarnMs) {
    const finding = `the members' clocks agree, but are ${(Math.abs(median) / 1000).toFixed(0)} s ${median > 0 ? 'ahead of' : 'behind'} the local clock`
    return [clusterFinding(check, 'note', finding, 'correct the clock of this machine')]
  }
  const which = offsets.length === members.length ? 'all members' : 'the members that were queried'
  return [clusterFinding(check, 'ok', `the clocks of ${which} agree to within two seconds`)]
}

function certificates({ certificates: presented, nowMs }: Evidence): readonly Finding[] {
  const check = 'certificates'
  const findings = presented.flatMap(({ presentedBy, subject, validFromMs, validToMs, trouble }): Finding[] => {
    if (validToMs === undefined) {
      return [clusterFinding(check, 'note', `no certificate could be read at ${presentedBy}: ${trouble}`)]
    }
    // A short-lived certificate is always close to its expiry, and is renewed with a third of its lifetime left.
    const lifetimeMs = validToMs - (validFromMs ?? Number.NEGATIVE_INFINITY)
    const leftMs = validToMs - nowMs
    if (leftMs >= Math.min(30 * dayMs, lifetimeMs / 3)) return []
    const severity = leftMs < Math.min(7 * dayMs, lifetimeMs / 12) ? 'critical' : 'warning'
    const what = `the certificate of ${presentedBy}${subject === '' ? '' : ` (${subject.replaceAll('\n', ', ')})`}`
    const finding = leftMs < 0 ? `${what} has expired` : `${what} expires in ${formatTimeLeft(leftMs)}`
    const advice = 'renew it: Keelson members reload certificate files without a restart'
    return [clusterFinding(check, severity, finding, advice)]
  })
  if (findings.length > 0 || presented.length === 0) return findings
  const soonest = Math.min(...presented.map(({ validToMs }) => validToMs ?? Number.POSITIVE_INFINITY))
  return [clusterFinding(check, 'ok', `no certificate expires within ${formatTimeLeft(soonest - nowMs)}`)]
}

function formatTimeLeft(ms: number): string {
  if (ms >= 2 * dayMs) return `${Math.floor(ms / dayMs)} days`
  const minutes = Math.floor(ms / 60_000)
  return minutes >= 120 ? `${Math.floor(minutes / 60)} hours` : `${minutes} minutes`
}

function tlsFiles({ view: { members } }: Evidence): readonly Finding[] {
  const finding =
    'has changed TLS files that are unusable, so it still uses its previous certificate, CAs and revocation list'
  const advice =
    'correct the file that its log names in "changed TLS files are unusable". Do not restart it before that: it may not start'
  return members
    .filter(({ metrics }) => (metrics?.sum(checkedMetrics.tlsUnusableUpdates) ?? 0) > 0)
    .map(({ member }) => memberFinding('tls-files', 'critical', member, finding, advice))
}

function sharedCa({ view: { members } }: Evidence): readonly Finding[] {
  const finding =
    "uses one CA for clients and peers, so a client's certificate can open the peer port and take full control"
  const advice = 'give the peers a CA of their own: see docs/guides/security.md#separate-a-shared-ca'
  return members
    .filter(({ metrics }) => metrics?.sum(checkedMetrics.tlsSharedCa) === 1)
    .map(({ member }) => memberFinding('shared-ca', 'warning', member, finding, advice))
}

function files({ view: { members } }: Evidence): readonly Finding[] {
  return members.flatMap(({ member, metrics }): Finding[] => {
    const open = metrics?.sum(checkedMetrics.openFiles)
    const most = metrics?.sum(checkedMetrics.openFilesMax)
    if (open === undefined || most === undefined || most <= 0 || open < most * 0.8) return []
    const finding = `has ${open} of at most ${most} files and connections open`
    const advice =
      'raise its limit of open files (LimitNOFILE, ulimit -n), or find the client that opens so many connections'
    return [memberFinding('files', 'warning', member, finding, advice)]
  })
}

/** A member caps its connections below its open file limit, so the `files` check would miss a connection leak. */
function connections({ view: { members } }: Evidence): readonly Finding[] {
  return members.flatMap(({ member, metrics }) =>
    (metrics?.samples(checkedMetrics.connectionsLimit) ?? []).flatMap(
      ({ labels: { kind }, value: limit }): Finding[] => {
        const open =
          metrics?.samples(checkedMetrics.connections).find(({ labels }) => labels['kind'] === kind)?.value ?? 0
        if (open < limit * 0.8) return []
        const finding = `has ${open} of at most ${limit} ${kind} connections open; at the limit it rejects new ones`
        const advice =
          'find the program that leaks connections (ss -tnp), or raise the limit of open files (LimitNOFILE, ulimit -n)'
        return [memberFinding('connections', 'warning', member, finding, advice)]
      },
    ),
  )
}

function hashes({ view: { members }, hashes: found }: Evidence): readonly Finding[] {
  const check = 'hash'
  if (found === undefined || found.length === 0) return []
  const at = `at revision ${found[0]?.revision}`
  const compacted = new Set(found.map(({ compactRevision }) => compactRevision))
  const groups = groupMembersByHash(found)
  // A store whose last keys were deleted has another hash once it has applied a compaction at that revision.
  if (compacted.size > 1 || (groups.size > 1 && found.every(({ isEmpty }) => isEmpty))) {
    const finding = `a compaction is in progress, so the members' hashes ${at} cannot be compared`
    return [clusterFinding(check, 'note', finding, 'run the check again shortly')]
  }
  if (groups.size === 1 && found.length < members.length) {
    const finding = `only ${found.length} of ${members.length} members could be hashed from here, and no difference was found ${at}`
    return [clusterFinding(check, 'note', finding, 'give --endpoints an address for each member')]
  }
  if (groups.size === 1) return [clusterFinding(check, 'ok', `all members have the same data ${at}`)]
  const finding = `the members' data differs ${at}: ${[...groups.values()].map((ids) => ids.join(', ')).join(' / ')}`
  const voters = members.filter(({ member }) => !member.isLearner).map(({ member }) => hexId(member.id))
  const majority = [...groups.values()].find(
    (ids) => ids.filter((id) => voters.includes(id)).length >= majoritySize(voters.length),
  )
  const advice =
    majority === undefined
      ? noMajorityAdvice
      : `a majority agrees (${majority.join(', ')}): run keelsonctl snapshot save on each member (with --endpoints or --pod), then replace the others one at a time`
  return [clusterFinding(check, 'critical', finding, advice)]
}
