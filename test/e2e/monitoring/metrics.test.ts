/**
 * Checks that every metric is actually updated: each row of the table has a sample after a small session, or is listed
 * here with a reason. A metric that is never updated stays at 0 and makes dashboards look healthy.
 */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type MetricRow, metricTable } from '../../../src/platform/telemetry/metric-table.ts'
import { limits } from '../../../src/server/member/limits.ts'
import { methods, TestClient } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { truncateLog } from '../../support/large-store.ts'
import { parseMetricSamples, scrape, smallSession } from '../../support/metrics-session.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

type Name = keyof typeof metricTable
const rows = Object.entries(metricTable) as [Name, MetricRow][]

/** Names of the metrics with a non-zero value or, for histograms, an observation. */
function nonZeroMetrics(page: string): Set<string> {
  const names = new Set<string>()
  for (const [sample, value] of parseMetricSamples(page)) {
    const name = sample.replace(/\{.*/, '')
    if (value === 0) continue
    names.add(name)
    if (name.endsWith('_count')) names.add(name.slice(0, -'_count'.length))
  }
  return names
}

const noPartOf = 'a part of etcd that does not exist here'
const onlyOthers = 'needs other members: the test of three members asks for it'
const onlyEarly = 'needs a follower: early-commit-flags.test.ts asks for it'
const onlyFast = 'needs other members and --enable-fast-path: fast-path.test.ts asks for it'
const onlyRegions = 'needs --enable-c-raft'
const onlyQuotas = 'needs a quota: quotas.test.ts checks it'
const onlyReplica = 'needs a remote cluster: keelsonctl-replica.test.ts checks it'
const onlyAudit = 'needs --audit-log: audit-log.test.ts checks it'
const notHappened = 'counts what did not happen'
const tooLittle = 'RocksDB tells hundredths of a second, and this takes less'
const momentary = 'a value of the moment, most often 0'

/** Metrics that stay at 0 on a single member after the session. */
const zeroOnSingleMember: { readonly [N in Name]?: string } = {
  isLearner: notHappened,
  heartbeatSendFailures: notHappened,
  proposalsPending: momentary,
  proposalsFailed: notHappened,
  readIndexesFailed: notHappened,
  slowReadIndexes: notHappened,
  slowApply: notHappened,
  snapshotApplyInProgress: momentary,
  learnerPromoteFailures: notHappened,
  learnerPromoteSuccesses: notHappened,
  healthFailures: notHappened,
  leaseExpired: notHappened,
  alarms: notHappened,
  noSpaceLimit: notHappened,
  watchSendProgress: 'the first notice comes after ten minutes',
  backendRebalance: noPartOf,
  backendSpill: noPartOf,
  defragInflight: momentary,
  snapFsync: 'the first mark comes after --snapshot-count entries; the test of three members makes one',
  snapSave: 'as snapFsync',
  snapMarshalling: 'a mark is a record of some bytes, encoded with the others: there is nothing to measure',
  snapDbFsync: onlyOthers,
  snapDbSave: onlyOthers,
  dbOpenReadTransactions: momentary,
  slowWatchers: momentary,
  watchStreams: momentary,
  watchers: momentary,
  pendingEvents: momentary,
  diskSilence: momentary,
  stateDamaged: notHappened,
  memberSick: notHappened,
  leaderTransfers: notHappened,
  quorumRoundTrip: 'whole milliseconds, and a single member is its own quorum',
  repairInProgress: notHappened,
  repairs: notHappened,
  logRepairs: notHappened,
  keptData: notHappened,
  keptDataBytes: notHappened,
  scrubCompleted: 'the first scrub comes after five minutes: scrub.test.ts requests one',
  scrubVerified: 'as scrubCompleted',
  streamFailures: notHappened,
  activePeers: onlyOthers,
  disconnectedPeers: onlyOthers,
  peerSentBytes: onlyOthers,
  peerReceivedBytes: onlyOthers,
  peerSentFailures: notHappened,
  peerReceivedFailures: notHappened,
  peerRoundTrip: onlyOthers,
  peerDroppedMessages: notHappened,
  snapshotSendSuccess: onlyOthers,
  snapshotSendFailures: notHappened,
  snapshotSendInflights: momentary,
  snapshotSendDuration: onlyOthers,
  snapshotReceiveSuccess: onlyOthers,
  snapshotReceiveFailures: notHappened,
  snapshotReceiveInflights: momentary,
  snapshotReceiveDuration: onlyOthers,
  snapshotSentBytes: onlyOthers,
  snapshotReceivedBytes: onlyOthers,
  storeExpires: noPartOf,
  storeWatchRequests: noPartOf,
  storeWatchers: noPartOf,
  proxyCacheHits: noPartOf,
  proxyCacheKeys: noPartOf,
  proxyCacheMisses: noPartOf,
  proxyWatchersCoalescing: noPartOf,
  proxyEventsCoalescing: noPartOf,
  queueDepth: momentary,
  queueFull: notHappened,
  directoryMismatches: notHappened,
  compactToFitEnabled: notHappened,
  compactToFitCompactions: notHappened,
  compactToFitRevisions: notHappened,
  compactToFitCurrentValues: notHappened,
  memoryWaiting: momentary,
  connectionsRejected: notHappened,
  writeBehindBytes: momentary,
  engineSyncedIndex: 'nothing is synced before the first mark',
  certificateNotBefore: 'needs TLS: a test of keelsonctl over TLS asks for it',
  certificateNotAfter: 'needs TLS: a test of keelsonctl over TLS asks for it',
  tlsSharedCa: 'needs TLS: the tests of a shared CA ask for it',
  tlsUnusableUpdates: 'needs TLS: a test of keelsonctl over TLS asks for it',
  raftPeerLag: momentary,
  raftPeerInflight: momentary,
  raftPeerState: onlyOthers,
  craftSpeaker: onlyRegions,
  craftTerm: onlyRegions,
  craftCommit: onlyRegions,
  craftOutboxEntries: onlyRegions,
  craftOutboxBytes: onlyRegions,
  craftBatchEntries: onlyRegions,
  craftLocalCommit: onlyRegions,
  craftReadConfirm: onlyRegions,
  craftSentBytes: onlyRegions,
  craftRefused: onlyRegions,
  craftRegionUp: onlyRegions,
  craftRegionLag: onlyRegions,
  replicaPhase: onlyReplica,
  replicaRemoteUp: onlyReplica,
  replicaLag: onlyReplica,
  replicaLagRevisions: onlyReplica,
  replicaClients: onlyReplica,
  replicaLostRevisions: onlyReplica,
  quotaUsedBytes: onlyQuotas,
  quotaLimitBytes: onlyQuotas,
  quotaUsedKeys: onlyQuotas,
  quotaLimitKeys: onlyQuotas,
  quotaWrittenBytes: onlyQuotas,
  quotaLimitRate: onlyQuotas,
  quotaRejections: onlyQuotas,
  topClientRequests: momentary,
  topClientBytes: momentary,
  topClientScanned: momentary,
  topClientWait: momentary,
  topClientConnections: momentary,
  topClientWatchers: momentary,
  auditLines: onlyAudit,
  auditDropped: onlyAudit,
  auditRejected: onlyAudit,
  auditQueueBytes: onlyAudit,
  auditFailing: onlyAudit,
  earlyCommits: onlyEarly,
  directReads: onlyEarly,
  fastOpen: onlyFast,
  fastClosed: onlyFast,
  fastProposals: onlyFast,
  fastVotes: onlyFast,
  fastCommits: onlyFast,
  fastCommit: onlyFast,
  fastSlots: onlyFast,
  fastRecovered: onlyFast,
  fastEvidenceKept: notHappened,
  proposalRetries: notHappened,
  proposalCopiesSkipped: notHappened,
  rocksdbCompactionSeconds: tooLittle,
  rocksdbRunningCompactions: momentary,
  rocksdbRunningFlushes: momentary,
  rocksdbPendingCompaction: momentary,
  rocksdbStalls: notHappened,
  rocksdbWriteStopped: notHappened,
  rocksdbDelayedRate: notHappened,
  rocksdbImmutableMemTables: momentary,
}

/** Reasons for which a metric listed above may still have a sample, depending on timing or chance. */
const chance: ReadonlySet<string> = new Set([momentary, notHappened, tooLittle])

function silent(page: string): string[] {
  const names = nonZeroMetrics(page)
  return rows.flatMap(([name, row]) => (names.has(row.name) ? [] : [name]))
}

test('after a small session every metric has a sample or a listed reason for having none', async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path })
  using client = new TestClient(server.endpoint)
  await smallSession(client, server.endpoint)
  const page = await eventually('the figures of the last minute have been sampled', async () => {
    await client.put('sampled', 'v')
    const text = await scrape(server.endpoint)
    return nonZeroMetrics(text).has(metricTable.recentFsyncs.name) ? text : undefined
  })
  assert.deepEqual(
    silent(page).filter((name) => zeroOnSingleMember[name as Name] === undefined),
    [],
    'never fed: connect them, or say above why they stay at 0',
  )
  const names = nonZeroMetrics(page)
  const wrong = Object.entries(zeroOnSingleMember).filter(
    ([name, reason]) => !chance.has(reason) && names.has(metricTable[name as Name].name),
  )
  assert.deepEqual(wrong, [], 'fed after all: take them off the list')
  for (const what of ['depth', 'limit']) {
    // `requests` and `long-answers` are parts of `transfers`.
    assert.equal(page.split(`\nkeelson_queue_${what}_count{`).length - 1, Object.keys(limits).length + 2, what)
  }
  assert.match(page, /^keelson_queue_limit_count\{queue="apply-backlog"\} 5000$/m)
  assert.match(page, /^keelson_queue_depth_count\{queue="log-in-memory"\} [1-9]/m)
})

test('three members record metrics for peer traffic, snapshot markers and a sent snapshot', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster({ args: ['--snapshot-count=50', '--snapshot-catchup-entries=5'] })
  const [behind] = await cluster.followers()
  assert.ok(behind !== undefined)
  await behind.kill()
  await truncateLog(await cluster.leader())
  await behind.start()
  await cluster.assertConsistent()
  // A marker waits until its state is in table files.
  const leader = await cluster.leader()
  await leader.client.call(methods.defragment, {})
  await truncateLog(leader)
  const expected = Object.entries(zeroOnSingleMember).flatMap(([name, reason]) =>
    reason === onlyOthers ? [name as Name] : [],
  )
  const waited: Name[] = ['snapFsync', 'snapSave', 'engineSyncedIndex', ...expected]
  let missing: readonly Name[] = waited
  const allFed = eventually(
    'every metric has a sample on some member',
    async () => {
      const pages = await Promise.all(cluster.running.map(({ endpoint }) => scrape(endpoint)))
      const names = pages.map(nonZeroMetrics)
      missing = waited.filter((name) => !names.some((page) => page.has(metricTable[name].name)))
      return missing.length === 0 ? true : undefined
    },
    20_000,
  )
  await allFed.catch(() => assert.deepEqual(missing, [], 'without a sample'))
})
