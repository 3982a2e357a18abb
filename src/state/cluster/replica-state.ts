/**
 * The phases of replication between clusters. A cluster *follows* a source by copying its changes, and *feeds* a target
 * by sending its own changes. See `src/server/replica/README.md`.
 */
import { ReplicaPhase, ReplicaState } from '../../generated/keelson/replica.ts'

/** The state of a cluster that has never followed or fed another, and has skipped no revisions through its log. It is not stored. */
export const standaloneState: ReplicaState = ReplicaState.create({})

/** The TTL to assume if a copied key has a lease, but the source deleted that lease before its TTL was read. */
export const unknownTtlSeconds = 60

/** True if the cluster applies its clients' writes and expires leases. */
export function acceptsWrites({ phase }: Pick<ReplicaState, 'phase'>): boolean {
  return phase === ReplicaPhase.PRIMARY || phase === ReplicaPhase.FEEDING
}

/** True if the cluster applies changes from its source. */
export function isCopying({ phase }: ReplicaState): boolean {
  return phase === ReplicaPhase.FOLLOWING || phase === ReplicaPhase.FENCING
}

/** True if the source, not this cluster, holds the current keys and leases. */
export function hasSource(state: ReplicaState): boolean {
  return isCopying(state) || state.phase === ReplicaPhase.DIVERGED
}

/** True if the cluster follows a source, or has done so. Every replica gets a fence ID when it begins to follow. */
export function hasEverFollowed(state: ReplicaState): boolean {
  return hasSource(state) || state.fenceId !== 0n
}

/** True if the cluster sends its revisions to a target. */
export function isSendingToTarget({ phase }: ReplicaState): boolean {
  return phase === ReplicaPhase.FEEDING || phase === ReplicaPhase.DEMOTING
}

/** True during a promotion or a demotion, while writes wait. */
export function isPaused({ phase }: ReplicaState): boolean {
  return phase === ReplicaPhase.FENCING || phase === ReplicaPhase.DEMOTING
}

/** True if the cluster has been promoted and keeps blocking writes on its former source. */
export function isGuardingFormerSource({ phase, endpoints }: ReplicaState): boolean {
  return phase === ReplicaPhase.PRIMARY && endpoints.length > 0
}

/** True if the cluster follows, feeds or guards another cluster. */
export function hasRemote({ endpoints }: ReplicaState): boolean {
  return endpoints.length > 0
}
