/** What a KV request says about its response before it runs. */
import { type RangeRequest, type RequestOp, SortTarget, type TxnRequest } from '../../generated/etcdserverpb/kv.ts'
import { checkRangeStream } from './kv-check.ts'

/** True if the result is in the order of the index, so it can be read while it is sent. */
export function isStreamableRange(request: RangeRequest): boolean {
  return request.rangeEnd !== '' && request.sortTarget === SortTarget.KEY && checkRangeStream(request) === undefined
}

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
