/** Reads and writes the controllers' leader election Lease. */
import { type V1Lease, V1MicroTime } from '@kubernetes/client-node'
import { defined } from '../../../base/assert.ts'
import type { Clock } from '../../../platform/io/clock.ts'
import { ignoreStatus, succeedsUnlessConflict } from '../../api/api-error.ts'
import type { LeaseClient, LeaseRecord } from '../model/kube.ts'
import type { ApiConnection } from './api-connection.ts'

export function kubeLease(api: ApiConnection, name: string, clock: Clock): LeaseClient {
  /** Maps each result of `read` to the full Lease, so that a write preserves other writers' fields. */
  const stored = new WeakMap<LeaseRecord, V1Lease>()
  return {
    async read() {
      const found = await ignoreStatus([404], api.call<V1Lease>('readLease', { name }))
      if (found === undefined) return undefined
      const record = {
        holder: found.spec?.holderIdentity ?? '',
        durationSeconds: found.spec?.leaseDurationSeconds ?? 15,
        transitions: found.spec?.leaseTransitions ?? 0,
        version: found.metadata?.resourceVersion ?? '',
      }
      stored.set(record, found)
      return record
    },
    write(lease, previous) {
      const now = new V1MicroTime(clock.wallMs())
      const spec = {
        holderIdentity: lease.holder,
        leaseDurationSeconds: lease.durationSeconds,
        leaseTransitions: lease.transitions,
        renewTime: now,
        ...(previous?.holder === lease.holder ? {} : { acquireTime: now }),
      }
      if (previous === undefined)
        return succeedsUnlessConflict(api.call('createLease', { body: { metadata: { name }, spec } }))
      const before = defined(stored.get(previous), 'the Lease is read before it is updated')
      return succeedsUnlessConflict(
        api.call('updateLease', { name, body: { ...before, spec: { ...before.spec, ...spec } } }),
      )
    },
  }
}
