/** Reports the heaviest clients and the audit log. Called on each scrape. */
import type { Metrics } from '../../../platform/telemetry/metrics.ts'
import type { Activity } from '../activity.ts'

const reportedClients = 10

export function refreshActivityMetrics(
  metrics: Metrics,
  { table, audit }: Pick<Activity, 'table' | 'audit'>,
  { showsNames }: { readonly showsNames: boolean },
): void {
  const {
    topClientRequests,
    topClientBytes,
    topClientScanned,
    topClientWait,
    topClientConnections,
    topClientWatchers,
  } = metrics
  for (const family of [
    topClientRequests,
    topClientBytes,
    topClientScanned,
    topClientWait,
    topClientConnections,
    topClientWatchers,
  ])
    family.clear()
  // The list continues with the blocked clients.
  const heaviest = showsNames ? table.list(reportedClients).clients.slice(0, reportedClients) : []
  for (const { id, reads, writes, connections, watchers } of heaviest) {
    for (const [kind, traffic] of Object.entries({ read: reads, write: writes })) {
      topClientRequests.with(id, kind).value = traffic?.requests ?? 0
      topClientBytes.with(id, kind).value = traffic?.bytes ?? 0
      topClientScanned.with(id, kind).value = traffic?.keysScanned ?? 0
      topClientWait.with(id, kind).value = (traffic?.waitMs ?? 0) / 1000
    }
    topClientConnections.with(id).value = connections
    topClientWatchers.with(id).value = watchers
  }
  if (audit === undefined) return
  metrics.auditLines.value = audit.queue.writtenLines
  metrics.auditDropped.value = audit.totals.dropped
  metrics.auditRejected.value = audit.totals.rejected
  metrics.auditQueueBytes.value = audit.queue.bytes
  metrics.auditFailing.value = audit.queue.isFailing ? 1 : 0
}
