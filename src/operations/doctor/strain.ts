/** Measures how hard a member's disk and main thread work. The checks `load`, `disk` and `cpu` share these limits. */
import type { MemberView } from './cluster-view.ts'
import { checkedMetrics } from './member-metrics.ts'

export const fsyncWarnMs = 10
export const fsyncCriticalMs = 100
/** With fewer syncs, the 99th percentile is not meaningful. */
export const fsyncsMin = 100
export const eventLoopWarnPercent = 90

export interface SyncLatency {
  readonly view: MemberView
  readonly p99Ms: number
  readonly syncs: number
  readonly period: 'in the last minute' | 'since startup'
}

/** Prefers the last minute. A histogram since startup is slow to show a new problem, and keeps showing an old one. */
export function measureSyncs(view: MemberView): SyncLatency | undefined {
  const { recent, metrics } = view
  if (recent !== undefined)
    return { view, p99Ms: recent.diskP99Ms ?? 0, syncs: recent.diskSyncs, period: 'in the last minute' }
  const seconds = metrics?.quantile(checkedMetrics.fsync, 0.99)
  if (seconds === undefined) return undefined
  const syncs = metrics?.sum(`${checkedMetrics.fsync}_count`) ?? fsyncsMin
  return { view, p99Ms: seconds * 1000, syncs, period: 'since startup' }
}

/** A very slow disk cannot complete many syncs in a minute, so a few suffice to show it. */
export function isSlowDisk({ p99Ms, syncs, period }: SyncLatency): boolean {
  return syncs >= fsyncsMin ? p99Ms > fsyncWarnMs : p99Ms > fsyncCriticalMs && period === 'in the last minute'
}

export function isSaturated({ recent }: MemberView): boolean {
  return Math.round(recent?.eventLoopPercent ?? 0) >= eventLoopWarnPercent
}

/** True if the member's requests wait for its disk, its CPU or memory. */
export function isStrained(view: MemberView): boolean {
  const syncs = measureSyncs(view)
  const waiting = view.metrics?.sum(checkedMetrics.memoryWaiting) ?? 0
  return (syncs !== undefined && isSlowDisk(syncs)) || isSaturated(view) || waiting > 0
}
