/** Copies the statistics of RocksDB and the scrubber into the metrics. Called on each scrape. */

import type { Metrics } from '../../../platform/telemetry/metrics.ts'
import type { Member } from '../../member/member.ts'

export function refreshEngineMetrics(metrics: Metrics, member: Member): void {
  const { completedMs, counters } = member.background.scrubber
  metrics.scrubCompleted.value = completedMs / 1000
  metrics.scrubVerified.value = counters.verifiedBytes
  metrics.logRepairs.value = counters.logRepairs
  const stats = member.machine.engine.stats?.()
  if (stats === undefined) return
  // Reset first, because a level may have lost its last file.
  for (const { cell } of metrics.rocksdbLevelFiles.entries()) cell.value = 0
  for (const { cell } of metrics.rocksdbLevelBytes.entries()) cell.value = 0
  for (const { level, files, bytes } of stats.levels) {
    metrics.rocksdbLevelFiles.with(String(level)).value = files
    metrics.rocksdbLevelBytes.with(String(level)).value = bytes
  }
  metrics.rocksdbCompactions.value = stats.compactions
  metrics.rocksdbCompactionSeconds.value = stats.compactionSeconds
  metrics.rocksdbRunningCompactions.value = stats.runningCompactions
  metrics.rocksdbRunningFlushes.value = stats.runningFlushes
  metrics.rocksdbPendingCompaction.value = stats.pendingCompactionBytes
  metrics.rocksdbStalls.value = stats.stalls
  metrics.rocksdbWriteStopped.value = Number(stats.writeStopped)
  metrics.rocksdbDelayedRate.value = stats.delayedWriteBytesPerSecond
  metrics.rocksdbMemTables.value = stats.memTableBytes
  metrics.rocksdbImmutableMemTables.value = stats.immutableMemTables
  metrics.rocksdbBlockCache.value = stats.blockCacheBytes
}
