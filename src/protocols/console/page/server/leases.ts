/** Reads a lease with its keys. */
import { type Int64, type ReadableLeases, routes } from '../../messages.ts'
import { isPermissionDenied } from '../formats/errors.ts'
import { etcd, type Lease } from './etcd.ts'
import { call } from './requests.ts'

export type VisibleLease = Lease & { readonly keysHidden?: boolean }

export const hiddenKeysText = 'Hidden, because your roles do not cover all of them.'

/** The cluster keeps no record of past leases. */
export const missingLeaseText = 'There is no such lease. It has expired, was revoked, or never existed.'

/** etcd denies the list if the user may not read every leased key. The leases of the readable keys are then listed. */
export async function listLeases(signal: AbortSignal): Promise<{ ids: readonly Int64[]; isPartial: boolean }> {
  try {
    const { leases = [] } = await etcd<{ leases?: Lease[] }>('lease/leases', {}, signal)
    return { ids: leases.map(({ ID }) => ID), isPartial: false }
  } catch (error) {
    if (!isPermissionDenied(error as Error)) throw error
    return { ...(await call<ReadableLeases>(routes.readableLeases, {}, signal)), isPartial: true }
  }
}

function leaseWithKeys(ID: Int64, signal?: AbortSignal): Promise<Lease> {
  return etcd('lease/timetolive', { ID, keys: true }, signal)
}

/** Loads a lease with its keys, or without them if the user may not read all of them. */
export async function loadLease(ID: Int64, signal?: AbortSignal): Promise<VisibleLease> {
  return leaseWithKeys(ID, signal).catch(async (error: Error) => {
    if (!isPermissionDenied(error)) throw error
    return { ...(await etcd<Lease>('lease/timetolive', { ID }, signal)), keysHidden: true }
  })
}

/** A lease whose time is up has a negative TTL while its keys still exist, but only a missing lease has no granted TTL. */
export async function hasLease(ID: Int64): Promise<boolean> {
  return (await etcd<Lease>('lease/timetolive', { ID })).grantedTTL !== undefined
}
