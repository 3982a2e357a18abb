/** Reports the heaviest clients and the audit log. Called on each scrape. */
import type { Metrics } from '../../../platform/telemetry/metrics.ts'
import type { Activity } from '../activity.ts'

const reportedClients = 10

export function refreshActivityMetrics(
  metrics: Metrics,
  { table, audit }: Pick<Activity, 'table' | 'audit'>,
  { showsNames }: { readonly showsNames: boolean },
): void {
  const { topClientRequests, topClientBytes, topClientWait, topClientConnections, topClientWatchers } = metrics
  for (const family of [topClientRequests, topClientBytes, topClientWait, topClientConnections, topClientWatchers])
    family.clear()
  for (const { id, reads, writes, connections, watchers } of showsNames ? table.list(reportedClients).clients : []) {
    for (const [kind, traffic] of Object.entries({ read: reads, write: writes })) {
      topClientRequests.with(id, kind).value = traffic?.requests ?? 0
      topClientBytes.with(id, kind).value = traffic?.bytes ?? 0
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
