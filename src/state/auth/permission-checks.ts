/**
 * The permissions that writes need on keys and leases. Every member checks them at apply time, because the caller's permissions may
 * have changed since the command was proposed.
 *
 * The reason for a denial depends only on the caller, never on the key. So the caller is resolved once, to its grants, and
 * the rest is a predicate on the request. Without authentication, and for root, the request is not read at all.
 */
import type { Reason } from '../../rules/errors.ts'
import type { DeleteRangeRequest, PutRequest, RequestOp, TxnRequest } from '../mvcc/types/requests.ts'
import type { AuthStore, Caller } from './auth-store.ts'
import { Grants } from './grants.ts'

interface LeaseKeys {
  everyKey(id: bigint, predicate: (key: string) => boolean): boolean
}

export interface PermissionContext {
  readonly auth: AuthStore
  readonly leases: LeaseKeys
}

/** Returns the reason to deny the request, or undefined to allow it. An undefined `caller` is anonymous. */
type PermissionCheck<Request> = (
  context: PermissionContext,
  caller: Caller | undefined,
  request: Request,
) => Reason | undefined

/** What a caller without valid credentials has. As in etcd, that suffices for a request that involves no key. */
const noGrants = new Grants([])

function requiring<Request>(
  allows: (grants: Grants, request: Request, leases: LeaseKeys) => boolean,
): PermissionCheck<Request> {
  return ({ auth, leases }, caller, request) => {
    const grants = auth.grantsFor(caller)
    if (grants === undefined) return undefined
    if (typeof grants === 'string') return allows(noGrants, request, leases) ? undefined : grants
    return allows(grants, request, leases) ? undefined : 'PermissionDenied'
  }
}

export const checkPutPermission = requiring(allowsPut)
export const checkDeletePermission = requiring(allowsDelete)
export const checkTxnPermission = requiring(allowsTxn)

const leaseChecks = {
  read: requiring<bigint>((grants, id, leases) => leases.everyKey(id, grants.allowsKey.read)),
  write: requiring<bigint>((grants, id, leases) => leases.everyKey(id, grants.allowsKey.write)),
}

/** Requires `access` to every key of the lease. As in etcd, root passes even with an old token. */
export function checkLeasePermission(
  context: PermissionContext,
  caller: Caller | undefined,
  id: bigint,
  access: 'read' | 'write',
): Reason | undefined {
  return context.auth.checkAdmin(caller) === undefined ? undefined : leaseChecks[access](context, caller, id)
}

/** Keys on a lease share its lifetime, so attaching a key also requires write permission on all of the lease's other keys. */
function allowsPut(grants: Grants, { key, lease, prevKv }: PutRequest, leases: LeaseKeys): boolean {
  return allowsChange(grants, key, '', prevKv) && (lease === 0n || leases.everyKey(lease, grants.allowsKey.write))
}

function allowsDelete(grants: Grants, { key, rangeEnd, prevKv }: DeleteRangeRequest): boolean {
  return allowsChange(grants, key, rangeEnd, prevKv)
}

function allowsChange(grants: Grants, key: string, rangeEnd: string, returnsValues: boolean): boolean {
  return grants.allow('write', key, rangeEnd) && (!returnsValues || grants.allow('read', key, rangeEnd))
}

/** Covers both branches, regardless of which would run, so that a rejection reveals nothing about the keys. */
function allowsTxn(grants: Grants, { compare, success, failure }: TxnRequest, leases: LeaseKeys): boolean {
  for (const { key, rangeEnd } of compare) if (!grants.allow('read', key, rangeEnd)) return false
  for (const op of success) if (!allowsOp(grants, op, leases)) return false
  for (const op of failure) if (!allowsOp(grants, op, leases)) return false
  return true
}

function allowsOp(grants: Grants, { request }: RequestOp, leases: LeaseKeys): boolean {
  switch (request?.case) {
    case 'requestRange':
      return grants.allow('read', request.value.key, request.value.rangeEnd)
    case 'requestPut':
      return allowsPut(grants, request.value, leases)
    case 'requestDeleteRange':
      return allowsDelete(grants, request.value)
    case 'requestTxn':
      return allowsTxn(grants, request.value, leases)
    case undefined:
      return true
  }
}
