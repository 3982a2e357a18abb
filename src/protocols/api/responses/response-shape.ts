/** What a KV request says about its response before it runs. */
import type { RangeRequest, RequestOp, TxnRequest } from '../../../generated/etcdserverpb/kv.ts'

export function rangeReturnsValues({ countOnly }: RangeRequest): boolean {
  return !countOnly
}

export function writeReturnsValues({ prevKv }: { readonly prevKv: boolean }): boolean {
  return prevKv
}

export function txnReturnsValues({ success, failure }: TxnRequest): boolean {
  return success.some(opReturnsValues) || failure.some(opReturnsValues)
}

function opReturnsValues({ request }: RequestOp): boolean {
  switch (request?.case) {
    case 'requestRange':
      return rangeReturnsValues(request.value)
    case 'requestPut':
    case 'requestDeleteRange':
      return writeReturnsValues(request.value)
    case 'requestTxn':
      return txnReturnsValues(request.value)
    case undefined:
      return false
  }
}
