/**
 * Decides which calls are retried automatically.
 *
 * After `Unavailable`, a write may or may not have been applied, so only the caller can decide whether to retry it.
 * Calls that are safe to repeat are retried on the next endpoint. As in etcd's client, the list includes LeaseGrant,
 * because a duplicate lease simply expires.
 */

import { backOffMs } from '../base/back-off.ts'
import { AuthService } from '../generated/etcdserverpb/auth.ts'
import { ClusterService } from '../generated/etcdserverpb/cluster.ts'
import { KvService } from '../generated/etcdserverpb/kv.ts'
import { LeaseService } from '../generated/etcdserverpb/lease.ts'
import { MaintenanceService } from '../generated/etcdserverpb/maintenance.ts'
import { ClientsService } from '../generated/keelson/clients.ts'
import { QuotasService } from '../generated/keelson/quota.ts'
import type { MethodDefinition } from '../generated/runtime/service.ts'

const retryableMethods: readonly MethodDefinition[] = [
  KvService.methods.range,
  LeaseService.methods.leaseTimeToLive,
  LeaseService.methods.leaseLeases,
  LeaseService.methods.leaseGrant,
  LeaseService.methods.leaseRevoke,
  LeaseService.methods.leaseKeepAlive,
  ClusterService.methods.memberList,
  MaintenanceService.methods.alarm,
  MaintenanceService.methods.status,
  MaintenanceService.methods.hash,
  MaintenanceService.methods.hashKv,
  MaintenanceService.methods.moveLeader,
  AuthService.methods.authenticate,
  AuthService.methods.authStatus,
  AuthService.methods.userList,
  AuthService.methods.userGet,
  AuthService.methods.roleGet,
  AuthService.methods.roleList,
  ClientsService.methods.clientList,
  ClientsService.methods.authors,
  QuotasService.methods.quotaList,
]

/** What happens to a call in flight when its link is left or the leader changes. See `stranded-calls.ts`. */
export type Recovery =
  /** Safe to send again, even if the first attempt was executed. */
  | 'repeat'
  /** A stream that the member serves without the leader, and that its owner can continue on another link. */
  | 'resume'
  /** A write that is not safe to repeat, and that finishes quickly unless it was lost. */
  | 'write'
  /** A call that is not safe to repeat, and that may take long. */
  | 'wait'
  /** A finite stream that has delivered its first message. The member needs no leader to complete it. */
  | 'download'
  /** A call to one particular endpoint, which is never interrupted. */
  | 'none'

const recoveries = new Map<string, Recovery>([
  ...retryableMethods.map(({ path }) => [path, 'repeat'] as const),
  [KvService.methods.put.path, 'write'],
  [KvService.methods.deleteRange.path, 'write'],
  [KvService.methods.txn.path, 'write'],
  [KvService.methods.rangeStream.path, 'download'],
  [MaintenanceService.methods.snapshot.path, 'download'],
])

export function recoveryOf({ path, responseStream }: MethodDefinition): Recovery {
  return recoveries.get(path) ?? (responseStream ? 'resume' : 'wait')
}

const firstPauseMs = 25
const longestPauseMs = 1000

/** The delay after `attempt` failures: exponential backoff with up to 50% jitter, to spread out clients. */
export function retryDelayMs(attempt: number): number {
  return backOffMs(attempt - 1, firstPauseMs, longestPauseMs, Math.random())
}
