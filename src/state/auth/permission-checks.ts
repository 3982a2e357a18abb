/**
 * The permissions that writes need on keys and leases. Every member checks them at apply time, because the caller's permissions may
 * have changed since the command was proposed.
 */
import type { Reason } from '../../base/errors.ts'
import type { DeleteRangeRequest, PutRequest, RequestOp, TxnRequest } from '../mvcc/requests.ts'
import type { AuthStore, Caller } from './auth-store.ts'

export interface PermissionContext {
  readonly auth: AuthStore
  readonly leases: { everyKey(id: bigint, predicate: (key: string) => boolean): boolean }
}

/**
 * Checks the compares and both branches, regardless of which branch would run, so that a rejection reveals nothing
 * about the keys.
 */
export function checkTxnPermission(
  context: PermissionContext,
  caller: Caller | undefined,
  { compare, success, failure }: TxnRequest,
): Reason | undefined {
  for (const { key, rangeEnd } of compare) {
    const denial = context.auth.checkRangeAccess(caller, 'read', key, rangeEnd)
    if (denial !== undefined) return denial
  }
  return checkOpsPermission(context, caller, success) ?? checkOpsPermission(context, caller, failure)
}

function checkOpsPermission(
  context: PermissionContext,
  caller: Caller | undefined,
  ops: readonly RequestOp[],
): Reason | undefined {
  for (const op of ops) {
    const denial = checkOpPermission(context, caller, op)
    if (denial !== undefined) return denial
  }
  return undefined
}

function checkOpPermission(
  context: PermissionContext,
  caller: Caller | undefined,
  { request }: RequestOp,
): Reason | undefined {
  switch (request?.case) {
    case 'requestRange':
      return context.auth.checkRangeAccess(caller, 'read', request.value.key, request.value.rangeEnd)
    case 'requestPut':
      return checkPutPermission(context, caller, request.value)
    case 'requestDeleteRange':
      return checkDeletePermission(context, caller, request.value)
    case 'requestTxn':
      return checkTxnPermission(context, caller, request.value)
    case undefined:
      return undefined
  }
}

/**
 * Keys on a lease share its lifetime, so attaching a key also requires write permission on all of the lease's other
 * keys.
 */
export function checkPutPermission(
  context: PermissionContext,
  caller: Caller | undefined,
  { key, lease, prevKv }: PutRequest,
): Reason | undefined {
  const { auth } = context
  const denial = auth.checkRangeAccess(caller, 'write', key)
  if (denial !== undefined) return denial
  if (lease !== 0n) {
    const leaseDenial = checkLeasePermission(context, caller, lease, 'write')
    if (leaseDenial !== undefined) return leaseDenial
  }
  return prevKv ? auth.checkRangeAccess(caller, 'read', key) : undefined
}

export function checkDeletePermission(
  { auth }: PermissionContext,
  caller: Caller | undefined,
  { key, rangeEnd, prevKv }: DeleteRangeRequest,
): Reason | undefined {
  return (
    auth.checkRangeAccess(caller, 'write', key, rangeEnd) ??
    (prevKv ? auth.checkRangeAccess(caller, 'read', key, rangeEnd) : undefined)
  )
}

/**
 * Requires `access` to every key of the lease. As in etcd, root passes even with an old token, and every caller passes
 * if the lease has no keys.
 */
export function checkLeasePermission(
  { auth, leases }: PermissionContext,
  caller: Caller | undefined,
  id: bigint,
  access: 'read' | 'write',
): Reason | undefined {
  if (auth.checkAdmin(caller) === undefined) return undefined
  const grants = auth.grantsFor(caller)
  if (typeof grants === 'string') return leases.everyKey(id, rejectEveryKey) ? undefined : grants
  return grants === undefined || leases.everyKey(id, grants.allowsKey[access]) ? undefined : 'PermissionDenied'
}

const rejectEveryKey = (): boolean => false
