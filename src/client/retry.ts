/**
 * Decides which calls are retried automatically.
 *
 * After `Unavailable`, a write may or may not have been applied, so only the caller can decide whether to retry it.
 * Calls that are safe to repeat are retried on the next endpoint; the list matches etcd's client. It includes
 * LeaseGrant, because a duplicate lease simply expires.
 */

import { backOffMs } from '../base/back-off.ts'
import { AuthService } from '../generated/etcdserverpb/auth.ts'
import { ClusterService } from '../generated/etcdserverpb/cluster.ts'
import { KvService } from '../generated/etcdserverpb/kv.ts'
import { LeaseService } from '../generated/etcdserverpb/lease.ts'
import { MaintenanceService } from '../generated/etcdserverpb/maintenance.ts'
import type { MethodDefinition } from '../generated/runtime/service.ts'

const retryableMethods: readonly MethodDefinition[] = [
  KvService.methods.range,
  LeaseService.methods.leaseTimeToLive,
  LeaseService.methods.leaseLeases,
  LeaseService.methods.leaseGrant,
  LeaseService.methods.leaseRevoke,
  ClusterService.methods.memberList,
  MaintenanceService.methods.alarm,
  MaintenanceService.methods.status,
  MaintenanceService.methods.hash,
  MaintenanceService.methods.hashKv,
  MaintenanceService.methods.moveLeader,
  AuthService.methods.userList,
  AuthService.methods.userGet,
  AuthService.methods.roleGet,
  AuthService.methods.roleList,
]

const retryablePaths = new Set(retryableMethods.map(({ path }) => path))

/** True if the call is safe to retry even if the first attempt may have been executed. */
export function isRepeatable(method: MethodDefinition): boolean {
  return retryablePaths.has(method.path)
}

const firstPauseMs = 25
const longestPauseMs = 1000

/** The delay after `attempt` failures: exponential backoff with up to 50% jitter, to spread out clients. */
export function retryDelayMs(attempt: number): number {
  return backOffMs(attempt - 1, firstPauseMs, longestPauseMs, Math.random())
}
