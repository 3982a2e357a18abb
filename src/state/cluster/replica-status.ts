/** Values derived from a replica's status. The metrics, the console, `doctor` and `keelsonctl replica` share them. */
import { formatTime } from '../../base/human-time.ts'
import { ReplicaPhase, ReplicaPhaseName, type ReplicaStatus } from '../../generated/keelson/replica.ts'

/** The role of the remote cluster, from this cluster's point of view. */
export type RemoteRole = 'source' | 'target' | 'former source'

export function getPhaseName({ phase }: Pick<ReplicaStatus, 'phase'>): string {
  return ReplicaPhaseName[phase]?.toLowerCase() ?? `unknown (${phase})`
}

/** Undefined if there is no remote cluster. */
export function getRemoteRole({ phase, guarding }: ReplicaStatus): RemoteRole | undefined {
  if (phase === ReplicaPhase.PRIMARY) return guarding ? 'former source' : undefined
  return phase === ReplicaPhase.FEEDING || phase === ReplicaPhase.DEMOTING ? 'target' : 'source'
}

/** False for an ordinary cluster, which has no remote cluster, no failed feed and no fence to report. */
export function hasReplicaState(status: ReplicaStatus): boolean {
  return getRemoteRole(status) !== undefined || status.stopReason !== '' || status.fenced
}

/** True if a feed has been started, but has not accepted its target yet. */
export function isWaitingForTarget({
  phase,
  remoteClusterId,
}: Pick<ReplicaStatus, 'phase' | 'remoteClusterId'>): boolean {
  return phase === ReplicaPhase.FEEDING && remoteClusterId === 0n
}

/** True if the leader has reached the remote cluster since its election, and reports no error. */
export function isRemoteReachable({ error, remoteRevision }: ReplicaStatus): boolean {
  return error === '' && remoteRevision > 0
}

/** How far the copy is behind the primary, as of the last contact. Undefined unless revisions are being copied. */
export function getLag(status: ReplicaStatus): { readonly ms: number; readonly revisions: number } | undefined {
  const { phase, revision, remoteRevision, lagMs } = status
  if (phase === ReplicaPhase.PRIMARY || phase === ReplicaPhase.DIVERGED || isWaitingForTarget(status)) return undefined
  const difference = getRemoteRole(status) === 'source' ? remoteRevision - revision : revision - remoteRevision
  return { ms: lagMs, revisions: remoteRevision === 0 ? 0 : Math.max(0, difference) }
}

/** The number of revisions that the former source wrote after the promotion, and that this cluster lacks. */
export function countLostRevisions({ guarding, remoteRevision, promotedRevision }: ReplicaStatus): number {
  return guarding ? Math.max(0, remoteRevision - promotedRevision) : 0
}

/** Returns why the cluster is not receiving its source's writes. Returns undefined for a working primary, and for a standby that only lags. */
export function describeLostSource(status: ReplicaStatus): string | undefined {
  if (status.fenced) return 'a standby has fenced this cluster, and may have taken its place'
  if (getRemoteRole(status) !== 'source' || isRemoteReachable(status)) return undefined
  const problem = status.blocked ? 'cannot copy from its source' : 'has lost its source'
  const cause = status.error || 'its leader has had no contact yet'
  const copied =
    status.copiedTimeMs > 0 ? `, and its data is complete only up to ${formatTime(status.copiedTimeMs)}` : ''
  return `this standby ${problem} (${cause})${copied}`
}
