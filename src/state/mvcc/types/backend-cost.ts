/**
 * Estimates a request's cost against `--quota-backend-bytes`. Uses the formulas of etcd's `BackendQuota.Cost`, so the
 * alarm is raised at the same point. Called twice: by the service before proposing, and when the request is applied.
 */
import type { PutRequest, RequestOp, TxnRequest } from './requests.ts'

const overheadBytes = 256
export const leaseGrantCost = 64

export function putCost({ key, value }: Pick<PutRequest, 'key' | 'value'>): number {
  return overheadBytes + key.length + value.length
}

/** Returns the cost of the more expensive branch, or 0 for a transaction without puts. */
export function txnPutCost(request: Pick<TxnRequest, 'success' | 'failure'>): number {
  return Math.max(branchCost(request.success), branchCost(request.failure))
}

function branchCost(ops: readonly RequestOp[]): number {
  let cost = 0
  for (const { request } of ops) {
    if (request?.case === 'requestPut') cost += putCost(request.value)
    else if (request?.case === 'requestTxn') cost += txnPutCost(request.value)
  }
  return cost
}
