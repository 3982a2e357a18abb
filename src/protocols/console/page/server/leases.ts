/** Reads a lease with its keys. */
import type { Int64 } from '../../messages.ts'
import { isPermissionDenied } from '../formats/errors.ts'
import { etcd, type Lease } from './etcd.ts'

export type VisibleLease = Lease & { readonly keysHidden?: boolean }

export const hiddenKeysText = 'Hidden, because your roles do not cover all of them.'

export function leaseWithKeys(ID: Int64, signal?: AbortSignal): Promise<Lease> {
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
