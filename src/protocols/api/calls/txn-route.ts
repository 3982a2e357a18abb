/** Decides how a member serves a transaction or a read. */
import type { RangeRequest, RequestOp, TxnRequest } from '../../../generated/etcdserverpb/kv.ts'
import type { ReadScope } from './member-port.ts'

/** The ways to serve a request. Each also satisfies the requests that a lower one can serve. */
export const TxnRoute = {
  /** From this member's state as it is. */
  Local: 0,
  /** From this member's state, once that has caught up with the leader's. */
  Linearized: 1,
  /** Through the Raft log. */
  Replicated: 2,
} as const
export type TxnRoute = (typeof TxnRoute)[keyof typeof TxnRoute]

/** Returns the highest route that an operation of either branch needs. The compares see the same state as the operations. */
export function routeTxn(request: TxnRequest): TxnRoute {
  if (onlyCompares(request)) return TxnRoute.Linearized
  return raiseRoute(raiseRoute(TxnRoute.Local, request.success), request.failure)
}

/**
 * Such a transaction is a read that has not asked for possibly outdated data, for example the check that a lock is still
 * held. etcd serves it from local state, which is a bug.
 */
export function onlyCompares({ compare, success, failure }: TxnRequest): boolean {
  return compare.length > 0 && success.length === 0 && failure.length === 0
}

/**
 * Two reads say nothing about the current keys: one at a given revision, and the count of the key `\0`, with which a standby and
 * an archiver ask for the revision. They are the only linearizable reads that those programs send for themselves.
 */
export function getRangeScope({ key, rangeEnd, revision, countOnly }: RangeRequest): ReadScope {
  return revision > 0 || (countOnly && key === '\0' && rangeEnd === '') ? 'history' : 'keys'
}

/** For a transaction that only reads. */
export function getTxnScope({ compare, success }: TxnRequest): ReadScope {
  const isHistory = ({ request }: RequestOp): boolean =>
    request?.case === 'requestRange' && getRangeScope(request.value) === 'history'
  return compare.length === 0 && success.every(isHistory) ? 'history' : 'keys'
}

function raiseRoute(from: TxnRoute, ops: readonly RequestOp[]): TxnRoute {
  if (from === TxnRoute.Replicated) return from
  let route = from
  for (const { request } of ops) {
    // A nested transaction is replicated even if it only reads.
    if (request?.case !== 'requestRange') return TxnRoute.Replicated
    if (!request.value.serializable) route = TxnRoute.Linearized
  }
  return route
}
