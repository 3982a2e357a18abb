/** Compensates for the bugs of etcd 3.7 that Keelson does not have, so that everything else can still be compared. */

import { type Permission, PermissionType } from '../../../src/generated/authpb/auth.ts'
import {
  AuthRoleGrantPermissionRequest,
  type AuthRoleGrantPermissionRequestInit,
  AuthService,
} from '../../../src/generated/etcdserverpb/auth.ts'
import { KvService, SortOrder, SortTarget } from '../../../src/generated/etcdserverpb/kv.ts'
import { ElectionService } from '../../../src/generated/v3electionpb/v3election.ts'
import { LockService } from '../../../src/generated/v3lockpb/v3lock.ts'
import { errorTable } from '../../../src/rules/errors.ts'
import type { ComparedServer, StepResult } from './compared-server.ts'
import type { Step } from './step.ts'

const { roleGet, roleGrantPermission, roleRevokePermission } = AuthService.methods

/** etcd's watches outlive their access, so both servers' are closed before a step that can end it. */
export function mayEndAccess(step: Step): boolean {
  return (
    step.does === 'call' &&
    /\/(AuthEnable|(User|Role)(Delete|Revoke|ChangePassword|GrantPermission))/.test(step.method.path)
  )
}

/**
 * Runs a step on both servers, and returns etcd's result and Keelson's. etcd accepts a password for a user without one,
 * stores nothing, and raises the auth revision. Keelson rejects that step, so etcd does not get it.
 */
export async function runOnBoth(
  etcd: ComparedServer,
  keelson: ComparedServer,
  step: Step,
): Promise<readonly [StepResult | undefined, StepResult | undefined]> {
  if (step.does !== 'call' || step.method !== AuthService.methods.userChangePassword)
    return Promise.all([etcd.do(spellOutSortOrders(step)), keelson.do(step)])
  const ours = await keelson.do(step)
  const isRejected = ours && !('messages' in ours) && JSON.stringify(ours).includes(errorTable.UserTakesNoPassword.text)
  return [isRejected ? ours : await etcd.do(step), ours]
}

/** A grant on etcd may keep the range's higher permission. Revokes the range and grants it again in that case. */
export async function lowerPermission(etcd: ComparedServer, step: Step, result: StepResult | undefined): Promise<void> {
  if (step.does !== 'call' || step.method !== roleGrantPermission || !(result && 'messages' in result)) return
  const { name: role, perm } = AuthRoleGrantPermissionRequest.create(step.message as AuthRoleGrantPermissionRequestInit)
  if (perm === undefined || perm.permType === PermissionType.READWRITE) return
  const { key, rangeEnd, permType } = perm
  const response = await etcd.do({ ...step, method: roleGet, message: { role } })
  const [held] = (response as { messages: readonly { perm: Permission[] }[] }).messages
  if (!held?.perm.some((each) => each.key === key && each.rangeEnd === rangeEnd && each.permType !== permType)) return
  await etcd.do({ ...step, method: roleRevokePermission, message: { role, key, rangeEnd } })
  await etcd.do(step)
}

/** A `Lock` or `Campaign` that finds its key may write it again on Keelson, but not on etcd. Repeats that write on etcd. */
export async function repeatClaim(etcd: ComparedServer, keelson: ComparedServer, step: Step): Promise<void> {
  if (step.does !== 'call') return
  if (step.method !== LockService.methods.lock && step.method !== ElectionService.methods.campaign) return
  const { name, lease } = step.message as { readonly name?: string; readonly lease?: bigint }
  const key = `${name}/${lease?.toString(16)}`
  const readVersion = async (server: ComparedServer): Promise<number> => {
    const result = await server.do({ ...step, method: KvService.methods.range, message: { key }, json: false })
    return (result as { messages?: readonly { kvs: { version: number }[] }[] }).messages?.[0]?.kvs[0]?.version ?? 0
  }
  const [theirs, ours] = await Promise.all([readVersion(etcd), readVersion(keelson)])
  if (theirs === 0 || ours !== theirs + 1) return
  await etcd.do({ ...step, method: KvService.methods.put, message: { key, ignoreValue: true, ignoreLease: true } })
}

/**
 * Without a sort order, etcd applies a limit before it sorts. Returns the step for etcd, with the ascending order that
 * such a range implies. `RangeStream` accepts no order.
 */
function spellOutSortOrders(step: Step): Step {
  const { range, txn } = KvService.methods
  const hasRanges = step.does === 'call' && (step.method === range || step.method === txn)
  return hasRanges ? { ...step, message: withSortOrders(step.message) } : step
}

function withSortOrders(message: unknown): unknown {
  if (Array.isArray(message)) return message.map(withSortOrders)
  if (typeof message !== 'object' || message === null) return message
  const { sortOrder = SortOrder.NONE, sortTarget = SortTarget.KEY, limit = 0 } = message as Record<string, unknown>
  if (sortOrder === SortOrder.NONE && sortTarget !== SortTarget.KEY && Number(limit) > 0)
    return { ...message, sortOrder: SortOrder.ASCEND }
  const nested = Object.entries(message).filter(
    ([name]) => ['success', 'failure', 'request'].includes(name) || (name === 'value' && 'case' in message),
  )
  if (nested.length === 0) return message
  return { ...message, ...Object.fromEntries(nested.map(([name, field]) => [name, withSortOrders(field)])) }
}

/** etcd omits the lease from a keys-only range. If the step has one, removes the lease of each key without a value. */
export function dropKeysOnlyLeases(step: Step, result: unknown): unknown {
  return step.does === 'call' && losesLeases(step.message) ? dropLeases(result) : result
}

function losesLeases(message: unknown): boolean {
  if (typeof message !== 'object' || message === null || Buffer.isBuffer(message)) return false
  const { keysOnly, sortTarget } = message as Record<string, unknown>
  return keysOnly === true ? sortTarget !== SortTarget.VALUE : Object.values(message).some(losesLeases)
}

function dropLeases(result: unknown): unknown {
  if (Array.isArray(result)) return result.map(dropLeases)
  if (typeof result !== 'object' || result === null) return result
  const hasValue = 'value' in result && result.value !== ''
  const kept = Object.entries(result).filter(([name]) => hasValue || name !== 'lease')
  return Object.fromEntries(kept.map(([name, field]) => [name, dropLeases(field)]))
}
