/**
 * The permissions that each command needs. Every member checks them at apply time, because the caller's permissions may
 * have changed since the command was proposed.
 */
import type { Reason } from '../../base/errors.ts'
import type { Command } from '../../generated/keelson/raft.ts'
import type { DeleteRangeRequest, PutRequest, RequestOp, TxnRequest } from '../mvcc/requests.ts'
import type { AuthStore, Caller } from './auth-store.ts'

export interface PermissionContext {
  readonly auth: AuthStore
  readonly leases: { everyKey(id: bigint, predicate: (key: string) => boolean): boolean }
}

/** Returns the reason if the caller may not run `request`. Commands that need no permission always pass. */
export function checkCommandPermission(
  context: PermissionContext,
  caller: Caller | undefined,
  request: NonNullable<Command['request']>,
): Reason | undefined {
  switch (request.case) {
    case 'put':
      return checkPutPermission(context, caller, request.value)
    case 'deleteRange':
      return checkDeletePermission(context, caller, request.value)
    case 'txn':
      return checkTxnPermission(context, caller, request.value)
    case 'leaseRevoke':
      return checkLeasePermission(context, caller, request.value.id, 'write')
    case 'authEnable':
    case 'authDisable':
    case 'authUserAdd':
    case 'authUserDelete':
    case 'authUserChangePassword':
    case 'authUserGrantRole':
    case 'authUserRevokeRole':
    case 'authRoleAdd':
    case 'authRoleDelete':
    case 'authRoleGrantPermission':
    case 'authRoleRevokePermission':
      return context.auth.checkAdmin(caller)
    default:
      return undefined
  }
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
function checkPutPermission(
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

function checkDeletePermission(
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
