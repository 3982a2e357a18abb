/** Copies the replica's status into the metrics. Called on each scrape. */

import type { ReplicaStatus } from '../../../generated/keelson/replica.ts'
import type { Metrics } from '../../../platform/telemetry/metrics.ts'
import {
  countLostRevisions,
  getLag,
  getPhaseName,
  getRemoteRole,
  isRemoteReachable,
} from '../../../state/cluster/replica-status.ts'

/** Only the leader contacts the remote cluster, so other members export only the phase. */
export function refreshReplicaMetrics(metrics: Metrics, status: ReplicaStatus | undefined, isLeader: boolean): void {
  const { replicaPhase, replicaRemoteUp, replicaLag, replicaLagRevisions, replicaClients } = metrics
  for (const family of [replicaPhase, replicaRemoteUp, replicaLag, replicaLagRevisions, replicaClients]) family.clear()
  metrics.replicaLostRevisions.clear()
  const remote = status && getRemoteRole(status)?.replace(' ', '_')
  if (status === undefined || remote === undefined) {
    // A stop reason without a remote cluster means that a feed has stopped.
    if (status?.stopReason) replicaPhase.with('feed_stopped').value = 1
    return
  }
  replicaPhase.with(getPhaseName(status)).value = 1
  if (!isLeader) return
  replicaRemoteUp.with(remote).value = Number(isRemoteReachable(status))
  const lag = getLag(status)
  if (lag !== undefined) {
    replicaLag.with(remote).value = lag.ms / 1000
    replicaLagRevisions.with(remote).value = lag.revisions
  }
  if (status.guarding) metrics.replicaLostRevisions.with('former_source').value = countLostRevisions(status)
  // An outdated or incomplete count could show 0 while clients remain.
  if (isRemoteReachable(status) && status.clients?.errors.length === 0) {
    replicaClients.with('watch_streams').value = status.clients.watchStreams
    replicaClients.with('keep_alive_streams').value = status.clients.keepAliveStreams
    replicaClients.with('ranges').value = status.clients.ranges
  }
}
