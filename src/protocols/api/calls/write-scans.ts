/** Infers how many keys a write has scanned from its response, because the state machine does not know its client. */
import {
  type DeleteRangeRequest,
  type DeleteRangeResponseInit,
  KvService,
  type TxnRequest,
  type TxnResponseInit,
} from '../../../generated/etcdserverpb/kv.ts'
import { maxKeysToCollect } from '../../../state/mvcc/read/range.ts'

const { txn, deleteRange } = KvService.methods

/** @param response undefined if the call has failed */
export function keysScannedByWrite(path: string, request: unknown, response: unknown): number {
  if (response === undefined) return 0
  if (path === txn.path) return keysScannedByTxn(request as TxnRequest, response as TxnResponseInit)
  if (path !== deleteRange.path) return 0
  return keysScannedByDelete(request as DeleteRangeRequest, response as DeleteRangeResponseInit)
}

function keysScannedByDelete({ rangeEnd }: DeleteRangeRequest, { deleted = 0 }: DeleteRangeResponseInit): number {
  return rangeEnd === '' ? 0 : deleted
}

function keysScannedByTxn({ success, failure }: TxnRequest, { succeeded, responses }: TxnResponseInit): number {
  const ops = succeeded === true ? success : failure
  let keys = 0
  for (let i = 0; i < ops.length; i++) {
    const request = ops[i]?.request
    const response = responses?.[i]?.response
    if (request?.case === 'requestRange' && response?.case === 'responseRange' && request.value.rangeEnd !== '')
      keys += Math.min(response.value.count ?? 0, maxKeysToCollect(request.value))
    else if (request?.case === 'requestDeleteRange' && response?.case === 'responseDeleteRange')
      keys += keysScannedByDelete(request.value, response.value)
    else if (request?.case === 'requestTxn' && response?.case === 'responseTxn')
      keys += keysScannedByTxn(request.value, response.value)
  }
  return keys
}
