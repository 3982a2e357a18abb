/** Records the duration of the member's operations, under etcd's metric names where they exist. */

import type { Clock } from '../../../platform/io/clock.ts'
import type { Histogram } from '../../../platform/telemetry/metric-cells.ts'
import type { Metrics } from '../../../platform/telemetry/metrics.ts'
import type { HealthPort } from '../../../protocols/http/health.ts'
import type { MemberObserver, TimedWork, TracedWork } from '../../member/observer.ts'

export function memberObserver(metrics: Metrics, clock: Pick<Clock, 'wallMs'>): MemberObserver {
  /** etcd reports compaction in milliseconds. */
  const milliseconds = (cell: Histogram) => ({ cells: [cell], factor: 1000 })
  const seconds = (...cells: Histogram[]) => ({ cells, factor: 1 })
  const histograms: Readonly<Record<TimedWork, { readonly cells: readonly Histogram[]; readonly factor: number }>> = {
    queue: seconds(metrics.raftQueueWait),
    append: seconds(metrics.raftAppend),
    commit: seconds(metrics.raftCommit),
    fastCommit: seconds(metrics.fastCommit),
    apply: seconds(metrics.raftApply),
    // A snapshot marker is a single WAL record, so saving it is the same as syncing it.
    mark: seconds(metrics.snapSave, metrics.snapFsync),
    defragment: seconds(metrics.backendDefrag),
    backup: seconds(metrics.backendSnapshot),
    hash: seconds(metrics.hashDuration),
    hashAtRevision: seconds(metrics.hashRevDuration),
    compactIndexSlice: milliseconds(metrics.indexCompactionPause),
    compactRowsSlice: milliseconds(metrics.dbCompactionPause),
    compaction: milliseconds(metrics.dbCompactionTotal),
    stateSync: seconds(metrics.snapDbFsync),
    stateSave: seconds(metrics.snapDbSave),
  }
  const traced: Readonly<Record<TracedWork, Histogram>> = {
    fsync: metrics.walFsync,
    commit: metrics.raftCommit,
    apply: metrics.raftApply,
    engineWrite: metrics.backendCommit,
  }
  return {
    onWork: (work, took) => {
      const { cells, factor } = histograms[work]
      for (const cell of cells) cell.observe(took * factor)
      if (work === 'compaction') metrics.dbCompactionLast.value = Math.floor(clock.wallMs() / 1000)
    },
    onApplyBatch: (entries) => metrics.applyEntriesPerBatch.observe(entries),
    onLeaseGranted: (ttlSeconds) => metrics.leaseTtl.observe(ttlSeconds),
    onTraced: (work, took, span) => traced[work].addExemplar(took, span),
  }
}

/** Wraps a health probe to count its results. */
export function withProbeMetrics(probe: HealthPort, metrics: Metrics): HealthPort {
  return {
    ...probe,
    onHealth: (healthy) => {
      const counter = healthy ? metrics.healthSuccess : metrics.healthFailures
      counter.value++
    },
    onCheck: (type, name, ok) => {
      metrics.healthcheck.with(type, name).value = Number(ok)
      metrics.healthchecks.with(type, name, ok ? 'success' : 'error').value++
    },
  }
}
