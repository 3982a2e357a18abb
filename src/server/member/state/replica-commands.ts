/**
 * Applies the commands of cross-cluster replication, on a replica or on its source, and rejects the commands that the
 * cluster's replication phase forbids.
 */

import { hexId } from '../../../base/bytes.ts'
import {
  type LargeRevision,
  ReplicaPhase,
  type ReplicaState,
  type ReplicaStateChange,
  type SourceChanges,
} from '../../../generated/keelson/replica.ts'
import type { Event } from '../../../generated/mvccpb/kv.ts'
import type { CommandRequest } from '../../../protocols/api/calls/member-port.ts'
import type { Reason } from '../../../rules/errors.ts'
import type { AuthStore } from '../../../state/auth/auth-store.ts'
import type { Membership } from '../../../state/cluster/membership.ts'
import { promoteOrigin, unbounded } from '../../../state/cluster/origin.ts'
import {
  acceptsWrites,
  hasSource,
  isCopying,
  isSendingToTarget,
  unknownTtlSeconds,
} from '../../../state/cluster/replica-state.ts'
import type { Leases } from '../../../state/lease/leases.ts'
import type { Store } from '../../../state/mvcc/store.ts'
import { mapOutcome, type Outcome } from '../../../state/mvcc/types/requests.ts'
import { isDataWrite, rulesOf } from './command-table.ts'
import type { ApplyEvent } from './events.ts'

interface ReplicatedState {
  readonly store: Store
  readonly leases: Leases
  readonly auth: AuthStore
  readonly membership: Membership
}

/** The result of a `sourceChanges` or `largeRevision` command. */
export interface CopyResult {
  /**
   * Describes the first source revision that conflicts with this cluster's data, for example by deleting a key that
   * does not exist here. That revision and the rest of the command were not applied.
   */
  readonly mismatch: string | undefined
}

/**
 * Returns the error if the phase forbids a command. Checking this at apply time puts every write either before or after
 * a change of phase, even if a member that had not yet seen the change proposed the write.
 */
export function checkReplicaPhase(state: ReplicaState, request: CommandRequest): Reason | undefined {
  if (isDataWrite(request)) return acceptsWrites(state) ? undefined : 'NotPrimary'
  if (request.case === 'downgradeInfoSet') return request.value.enabled ? 'DowngradeWithRemote' : undefined
  if (rulesOf(request).changes !== 'users') return undefined
  if (isSendingToTarget(state)) return state.remoteClusterId === 0n ? undefined : 'AuthChangeWhileFeeding'
  return acceptsWrites(state) ? undefined : 'AuthChangeOnReplica'
}

export function applyStateChange(
  { store, leases, membership }: ReplicatedState,
  { state, skipRevisions, timeMs }: ReplicaStateChange,
): Outcome<undefined> {
  const before = membership.replica
  if (state === undefined || state.version !== before.version + 1) return { failed: 'ReplicaStateChanged' }
  if (!Number.isSafeInteger(2 * (store.revision + skipRevisions))) return { failed: 'FutureRevision' }
  if (membership.downgrade.enabled) return { failed: 'DowngradeInProcess' }
  membership.setReplica(skipRevisions > 0 ? { ...state, promotedRevision: store.revision } : state)
  if (hasSource(before) && acceptsWrites(state)) {
    // A source that is only presumed lost may still run.
    const source = {
      id: hexId(before.remoteClusterId),
      revision: store.revision,
      timeMs: state.isSourceLost ? 0 : unbounded,
    }
    membership.setOrigin(promoteOrigin(membership.origin, source, timeMs || state.contactTimeMs))
    // The source may have renewed any lease since its checkpoint, so every lease restarts with its full TTL.
    for (const { id, ttlSeconds, remainingTtlSeconds } of leases.list()) {
      if (ttlSeconds === 0 || remainingTtlSeconds > 0) leases.set(id, ttlSeconds || unknownTtlSeconds)
    }
  }
  if (skipRevisions > 0) store.applySkip(skipRevisions)
  return { ok: undefined }
}

export function applySourceChanges(
  replicated: ReplicatedState,
  changes: SourceChanges,
  applyEvents: ApplyEvent[],
): Outcome<CopyResult> {
  const { store, leases, auth, membership } = replicated
  const { stateVersion, events, revokedLeases, compactRevision, contactTimeMs, memberUrls } = changes
  const state = membership.replica
  const isOtherState = stateVersion !== 0 && stateVersion !== state.version
  const isOutOfOrder = events[0] !== undefined && events[0].kv?.modRevision !== store.revision + 1
  if (state.phase === ReplicaPhase.DIVERGED && changes.auth !== undefined) {
    applyEvents.push({ type: 'usersReplaced', outdatedUsers: auth.replace(changes.auth) })
    return { ok: { mismatch: undefined } }
  }
  if (!isCopying(state) || isOtherState || isOutOfOrder) return { failed: 'ReplicaStateChanged' }
  for (const { id, ttlSeconds } of changes.leases) leases.set(id, ttlSeconds)
  for (const event of events) createUnknownLease(leases, event)
  return mapOutcome(store.applyEvents(events), (mismatch) => {
    if (mismatch !== undefined) return { mismatch }
    for (const id of revokedLeases) if (!leases.hasKeys(id)) leases.revoke(id)
    // The store rejects a revision that is already compacted, and so a repeated compaction has no effect.
    if (compactRevision > 0) store.applyCompaction(compactRevision)
    if (changes.auth !== undefined)
      applyEvents.push({ type: 'usersReplaced', outdatedUsers: auth.replace(changes.auth) })
    if (contactTimeMs > 0) membership.setReplica({ ...state, contactTimeMs })
    if (memberUrls.length > 0) membership.setReplica({ ...membership.replica, memberUrls })
    return { mismatch }
  })
}

export function applyLargeRevision(
  { store, leases, membership }: ReplicatedState,
  description: LargeRevision,
): Outcome<CopyResult> {
  if (!isCopying(membership.replica) || description.revision !== store.revision + 1) {
    return { failed: 'ReplicaStateChanged' }
  }
  for (const { event } of description.parts) createUnknownLease(leases, event)
  return mapOutcome(store.applyLargeRevision(description), (mismatch) => ({ mismatch }))
}

function createUnknownLease(leases: Leases, event: Event | undefined): void {
  const lease = event?.kv?.lease ?? 0n
  if (lease !== 0n && !leases.exists(lease)) leases.set(lease, 0)
}
