/** The numbers by which members compare their states while writes go on. */
import type { StateMachine } from '../state/state-machine.ts'

export interface Counters {
  readonly revision: number
  readonly keys?: number | undefined
  readonly authRevision: number
  readonly leases: number
  /** Local to a process. It shows whether `leases` has changed and changed back. */
  readonly leaseGrants: number
}

export function readCounters({ store, auth, leases }: StateMachine): Counters {
  const { revision, keyCount, state } = store
  return {
    revision,
    // The count includes the changes of an apply that has paused.
    keys: state.indexRevision === revision ? keyCount : undefined,
    authRevision: auth.revision,
    leases: leases.size,
    leaseGrants: leases.grants,
  }
}

/**
 * Describes why no single history can contain three linearizable readings, or returns undefined if one can.
 * @param before this member's reading before the peer's
 * @param after this member's reading after the peer's
 */
export function findContradiction(before: Counters, peer: Counters, after: Counters): string | undefined {
  if (peer.revision < before.revision) return `is at revision ${peer.revision} instead of ${before.revision}`
  if (peer.revision > after.revision) return `is at revision ${peer.revision} instead of ${after.revision}`
  for (const { revision, keys } of [before, after]) {
    if (revision === peer.revision && keys !== undefined && peer.keys !== undefined && keys !== peer.keys)
      return `has ${peer.keys} keys instead of ${keys} at revision ${revision}`
  }
  if (before.authRevision === after.authRevision && peer.authRevision !== after.authRevision)
    return `is at auth revision ${peer.authRevision} instead of ${after.authRevision}`
  if (before.leaseGrants === after.leaseGrants && before.leases === after.leases && peer.leases !== after.leases)
    return `has ${peer.leases} leases instead of ${after.leases}`
  return undefined
}
