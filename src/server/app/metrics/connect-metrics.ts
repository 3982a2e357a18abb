/**
 * Connects the plain counters that each module keeps to the metrics table. Only the per-call gRPC metrics are updated
 * on the hot path.
 */

import { hexId } from '../../../base/bytes.ts'
import { AlarmType, AlarmTypeName } from '../../../generated/etcdserverpb/maintenance.ts'
import { services } from '../../../generated/services.ts'
import { realClock } from '../../../platform/io/clock.ts'
import { BoundedLabels } from '../../../platform/telemetry/bounded-labels.ts'
import { type GrpcMethodCells, streamType } from '../../../platform/telemetry/grpc-metrics.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import type { Histogram } from '../../../platform/telemetry/metric-cells.ts'
import type { Metrics } from '../../../platform/telemetry/metrics.ts'
import { traceIds } from '../../../platform/telemetry/trace-ids.ts'
import type { Observer } from '../../../protocols/api/calls/service.ts'
import { Code } from '../../../rules/errors.ts'
import { shortVersion } from '../../../state/cluster/versions.ts'
import type { Config } from '../../config/config.ts'
import { type FeatureGate, featureGates } from '../../config/feature-gates.ts'
import { keelsonVersion, serverVersion } from '../../config/version.ts'
import type { Host } from '../../member/host.ts'
import type { Member } from '../../member/member.ts'
import type { ApplyMetrics } from '../../member/state/apply-context.ts'
import type { CommandKind } from '../../member/state/command-table.ts'
import { refreshEngineMetrics } from './engine-metrics.ts'
import { refreshFastPathMetrics } from './fast-path-metrics.ts'
import { refreshPeerMetrics, refreshReplicationMetrics } from './peer-metrics.ts'
import { refreshPlacementMetrics } from './placement-metrics.ts'
import { refreshReplicaMetrics } from './replica-metrics.ts'

export function connectMetrics(metrics: Metrics, host: Host, config: Config): void {
  metrics.serverVersion.with(serverVersion).value = 1
  metrics.serverId.with(hexId(host.memberId)).value = 1
  metrics.memberInfo.with(hexId(host.clusterId), hexId(host.memberId), config.name, keelsonVersion).value = 1
  metrics.leaderPriority.with(String(config.leaderPriority)).value = 1
  for (const [name, { stage }] of Object.entries(featureGates)) {
    metrics.featureEnabled.with(name, stage).value = Number(config.featureGates[name as FeatureGate])
  }
  // The member can be replaced at runtime, so each scrape looks it up again. During a replacement, values are 0.
  const ofMember = (read: (member: Member) => number) => () => (host.running === undefined ? 0 : read(host.running))
  metrics.connect({
    directoryMismatches: () => host.peers?.directories.rejectedCount ?? 0,
    hasLeader: ofMember((member) => Number(member.hasLeader())),
    isLeader: ofMember((member) => Number(member.isLeader)),
    isLearner: ofMember((member) => Number(member.isLearner)),
    leaderChanges: ofMember(({ consensus }) => consensus.leaderChanges.total),
    recentLeaderChanges: ofMember(({ consensus }) => consensus.leaderChanges.countLastHour(realClock.monotonicMs())),
    proposalsCommitted: ofMember(({ consensus }) => consensus.status().commit),
    proposalsApplied: ofMember(({ machine }) => machine.appliedIndex),
    proposalsPending: ofMember(({ proposals }) => proposals.count),
    proposalsFailed: ofMember(({ consensus }) => consensus.proposer.failed),
    proposalRetries: ofMember(({ consensus }) => consensus.proposer.retries),
    proposalCopiesSkipped: ofMember(({ machine }) => machine.appliedProposals.skipped),
    readIndexesFailed: ofMember(({ reads }) => reads.failed),
    slowReadIndexes: ofMember(({ reads }) => reads.slow),
    heartbeatSendFailures: ofMember(({ consensus }) => consensus.lateHeartbeats),
    snapshotApplyInProgress: () => Number(host.receiving),
    learnerPromoteSuccesses: ofMember(({ cluster }) => cluster.changes.promotions.succeeded),
    defragInflight: ofMember(({ background }) => background.fullScans.inProgress.defragment),
    dbOpenReadTransactions: ofMember(({ background }) => background.fullScans.inProgress.backup),
    dbCompactionKeys: ofMember(({ machine }) => machine.store.stats.compactedRows),
    raftTerm: ofMember(({ consensus }) => consensus.term),
    raftElections: ofMember(({ consensus }) => consensus.elections),
    raftFirstIndex: ofMember((member) => member.logFirstIndex),
    raftLastIndex: ofMember(({ consensus }) => consensus.status().lastIndex),
    diskSilence: ofMember(({ consensus }) => (consensus.disk.silentTicks * config.heartbeatIntervalMs) / 1000),
    eventLoopActive: () => performance.eventLoopUtilization().active / 1000,
    quotaBackendBytes: () => config.quotaBackendBytes,
    leaseExpired: ofMember((member) => member.leases.expired),
    leaseGranted: ofMember(({ machine }) => machine.totals.leasesGranted),
    leaseRevoked: ofMember(({ machine }) => machine.totals.leasesRevoked),
    leaseRenewed: ofMember(({ leases }) => leases.lessor.renewed),
    authRevision: ofMember(({ machine }) => machine.auth.revision),
    dbTotalSize: ofMember(({ background }) => background.sizes.totalBytes),
    dbTotalSizeInUse: ofMember(({ background }) => background.sizes.liveBytes),
    putTotal: ofMember(({ machine }) => machine.store.stats.puts),
    deleteTotal: ofMember(({ machine }) => machine.store.stats.deletes),
    rangeTotal: ofMember(({ machine }) => machine.store.stats.ranges),
    txnTotal: ofMember(({ machine }) => machine.store.stats.txns),
    keysTotal: ofMember(({ machine }) => machine.store.keyCount),
    currentRevision: ofMember(({ machine }) => machine.store.revision),
    compactRevision: ofMember(({ machine }) => machine.store.compactRevision),
    totalPutSize: ofMember(({ machine }) => machine.store.stats.totalPutBytes),
    watchStreams: ofMember(({ machine }) => machine.hub.stats.streams),
    watchers: ofMember(({ machine }) => machine.hub.stats.watchers),
    slowWatchers: ofMember(({ machine }) => machine.hub.stats.slowWatchers),
    events: ofMember(({ machine }) => machine.hub.stats.events),
    pendingEvents: ofMember(({ machine }) => machine.hub.stats.pendingEvents),
    walSegments: ofMember((member) => member.logSegments),
    valueCacheHits: ofMember(({ machine }) => machine.store.stats.cacheHits),
    valueCacheMisses: ofMember(({ machine }) => machine.store.stats.cacheMisses),
    memoryHeadroom: () => Math.max(0, 1 - (host.running?.background.memory.usage ?? 0)),
    autoDisarmEnabled: ofMember(({ background }) => Number(background.space.disarmsItself)),
    compactToFitEnabled: ofMember(({ background }) => Number(background.fit.isEnabled)),
    compactToFitRevisions: ofMember(({ background }) => background.fit.totals.revisions),
    compactToFitCurrentValues: ofMember(({ background }) => background.fit.currentValuesRatio),
    memoryDataBytes: ofMember(
      ({ background: { memory } }) => memory.footprint.heapBytes + memory.footprint.offHeapBytes,
    ),
    valueCacheBytes: ofMember(({ machine }) => machine.store.cachedBytes),
    writeBehindBytes: ofMember(({ machine }) => machine.pendingBytes),
    engineFlushedIndex: ofMember(({ machine }) => machine.flushedIndex),
    engineSyncedIndex: ofMember(({ machine }) => machine.syncedIndex),
  })
}

/** Refreshes the metrics whose labels change at runtime. Called before each scrape. */
export function refreshLabeledMetrics(metrics: Metrics, host: Host): void {
  const member = host.running
  if (member === undefined) return
  const version = member.clusterVersion()
  for (const { cell } of metrics.clusterVersion.entries()) cell.value = 0
  if (version !== undefined) metrics.clusterVersion.with(shortVersion(version)).value = 1
  const own = hexId(member.memberId)
  metrics.knownPeers.clear()
  for (const { id } of member.cluster.members()) metrics.knownPeers.with(own, hexId(id)).value = 1
  for (const { cell } of metrics.alarms.entries()) cell.value = 0
  metrics.noSpaceLimit.clear()
  for (const { memberId, alarm } of member.maintenance.alarms()) {
    const limit = alarm === AlarmType.NOSPACE ? member.background.alarmLimits.limitOf(memberId) : undefined
    if (limit !== undefined) metrics.noSpaceLimit.with(hexId(memberId), limit).value = 1
    metrics.alarms.with(hexId(memberId), `${AlarmTypeName[alarm]}`).value = 1
  }
  refreshPeerMetrics(metrics, host)
  refreshReplicationMetrics(metrics, member)
  refreshEngineMetrics(metrics, member)
  refreshFastPathMetrics(metrics, member)
  refreshPlacementMetrics(metrics, member)
  refreshReplicaMetrics(metrics, member.replica?.status(), member.isLeader)
  for (const [limit, times] of Object.entries(member.background.fit.totals.compactions))
    metrics.compactToFitCompactions.with(limit).value = times
  for (const [reason, times] of member.cluster.changes.promotions.failed)
    metrics.learnerPromoteFailures.with(reason).value = times
}

/** etcd's threshold. */
const slowFsyncSeconds = 1

/** Records the durations of WAL syncs and logs slow ones. */
export function fsyncObserver(metrics: Metrics, log: Pick<Logger, 'warn'>): (seconds: number) => void {
  return (seconds) => {
    metrics.walFsync.observe(seconds)
    if (seconds <= slowFsyncSeconds) return
    log.warn('slow fdatasync', { took: `${seconds.toFixed(6)}s`, 'expected-duration': `${slowFsyncSeconds}s` })
  }
}

/** Records apply durations and logs slow applies. */
export function applyObserver(metrics: Metrics, log: Logger, warnMs: number): ApplyMetrics['onApplied'] {
  const succeeded = new Map<CommandKind, Histogram>()
  const rejected = new Map<CommandKind, Histogram>()
  return (kind, ok, seconds, span) => {
    const cells = ok ? succeeded : rejected
    let cell = cells.get(kind)
    if (cell === undefined) {
      const op = kind.charAt(0).toUpperCase() + kind.slice(1)
      cell = metrics.applyDuration.with('v3', op, String(ok))
      cells.set(kind, cell)
    }
    cell.observe(seconds)
    if (span !== undefined) cell.addExemplar(seconds, span)
    if (seconds * 1000 < warnMs) return
    metrics.slowApply.value++
    log.warn('apply request took too long', {
      took: `${(seconds * 1000).toFixed(3)}ms`,
      'expected-duration': `${warnMs}ms`,
      request: kind,
      ...traceIds(span),
    })
  }
}

/** The request types that etcd times individually, keyed by gRPC method. */
const timedRequests: Readonly<Record<string, string>> = {
  '/etcdserverpb.KV/Range': 'Range',
  '/etcdserverpb.KV/Put': 'Put',
  '/etcdserverpb.KV/DeleteRange': 'DeleteRange',
  '/etcdserverpb.KV/Txn': 'Txn',
  '/etcdserverpb.KV/Compact': 'Compaction',
  '/etcdserverpb.Lease/LeaseGrant': 'LeaseGrant',
  '/etcdserverpb.Lease/LeaseRevoke': 'LeaseRevoke',
  '/etcdserverpb.Maintenance/Alarm': 'Alarm',
}

/** The streams whose failures are counted, with etcd's label for each. */
const streamFailureLabels: Readonly<Record<string, string>> = {
  '/etcdserverpb.Watch/Watch': 'watch',
  '/etcdserverpb.Lease/LeaseKeepAlive': 'lease-keepalive',
}
/** Codes that do not count as a stream failure: success, cancellation by the client, or the client's deadline. */
const normalCloseCodes: ReadonlySet<number> = new Set([Code.OK, Code.Canceled, Code.DeadlineExceeded])

/** The metrics of one gRPC method. */
interface MethodMetrics {
  readonly calls: GrpcMethodCells
  /** Latency histograms for successful and failed calls. */
  readonly succeeded: readonly Histogram[]
  readonly failed: readonly Histogram[]
}

function durationHistograms(metrics: Metrics, path: string, success: 'true' | 'false'): Histogram[] {
  const type = timedRequests[path]
  if (type === undefined) return []
  const times = [metrics.requestDuration.with(type, success)]
  if (type === 'Range') times.push(metrics.rangeDuration.with(success))
  return times
}

/** Counts calls and bytes as go-grpc-middleware does. Metrics are looked up by method path, once per call. */
export function grpcObserver(metrics: Metrics): Observer {
  const cells = new Map<string, MethodMetrics>()
  for (const service of Object.values(services)) {
    const eager = /^(etcdserverpb|grpc\.health)\./.test(service.name)
    for (const { name, path, requestStream, responseStream } of Object.values(service.methods)) {
      const type = streamType(requestStream, responseStream)
      cells.set(path, {
        calls: metrics.grpcMethod({ type, service: service.name, method: name, eager }),
        succeeded: durationHistograms(metrics, path, 'true'),
        failed: durationHistograms(metrics, path, 'false'),
      })
    }
  }
  const { clientReceivedBytes, clientSentBytes, clientRequests } = metrics
  const { watchSendWatchStream, watchSendPerEvent, watchSendControl, watchSendProgress } = metrics
  const versions = new BoundedLabels()
  const lastRequests = {
    unary: { version: 'unknown', cell: clientRequests.with('unary', 'unknown') },
    stream: { version: 'unknown', cell: clientRequests.with('stream', 'unknown') },
  }
  return {
    onClientRequest: (type, version) => {
      // Nearly all calls come from one client version, so its counter is cached.
      const last = lastRequests[type]
      if (last.version !== version) {
        lastRequests[type] = { version, cell: clientRequests.with(type, versions.toLabel(version)) }
      }
      lastRequests[type].cell.value++
    },
    onStarted: (path) => cells.get(path)?.calls.start(),
    onHandled: (path, code, seconds, span) => {
      const cell = cells.get(path)
      if (cell === undefined) return
      cell.calls.handled(code, seconds, span)
      for (const time of code === 0 ? cell.succeeded : cell.failed) {
        time.observe(seconds)
        if (span !== undefined) time.addExemplar(seconds, span)
      }
      const streamLabel = streamFailureLabels[path]
      if (streamLabel !== undefined && !normalCloseCodes.has(code))
        metrics.streamFailures.with('receive', streamLabel).value++
    },
    onWatchSent: (what, seconds, events) => {
      if (what === 'control') watchSendControl.observe(seconds)
      else if (what === 'progress') watchSendProgress.observe(seconds)
      else {
        watchSendWatchStream.observe(seconds)
        watchSendPerEvent.observe(seconds / events)
      }
    },
    onMessage: (path, direction, bytes) => {
      const cell = cells.get(path)?.calls
      if (direction === 'received') {
        clientReceivedBytes.value += bytes
        cell?.received()
      } else {
        clientSentBytes.value += bytes
        cell?.sent()
      }
    },
  }
}
