/**
 * Decides which calls are retried automatically.
 *
 * After `Unavailable`, a write may or may not have been applied, so only the caller can decide whether to retry it.
 * Calls that are safe to repeat are retried on the next endpoint. As in etcd's client, they include LeaseGrant,
 * because a duplicate lease simply expires.
 */

import { backOffMs } from '../base/back-off.ts'
import type { MethodDefinition } from '../generated/runtime/service.ts'
import { hasReason } from '../rules/errors.ts'
import { type MethodRecovery, rpcTable } from '../rules/rpc-table.ts'

/** See `stranded-calls.ts`. `none` is for a call to one particular endpoint, which is never interrupted. */
export type Recovery = MethodRecovery | 'none'

export function recoveryOf({ path, responseStream }: MethodDefinition): Recovery {
  return rpcTable.get(path)?.recovery ?? (responseStream ? 'resume' : 'wait')
}

/** True if `error` says that the member had no leader, and for this method that also means that nothing has changed. */
export function wasRejectedWithoutLeader({ path }: MethodDefinition, error: unknown): boolean {
  return hasReason(error, 'NoLeader') && rpcTable.get(path)?.changesAtLeader !== true
}

const firstPauseMs = 25
const longestPauseMs = 1000

/** The delay after `attempt` failures: exponential backoff with up to 50% jitter, to spread out clients. */
export function retryDelayMs(attempt: number): number {
  return backOffMs(attempt - 1, firstPauseMs, longestPauseMs, Math.random())
}
