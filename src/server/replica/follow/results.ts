/** Converts the source's responses to the results that applying the same requests here would give. */
import type {
  DeleteRangeResponse,
  PutResponse,
  RangeResponse,
  ResponseOp,
  TxnResponse,
} from '../../../generated/etcdserverpb/kv.ts'
import type {
  DeleteRangeResult,
  OpResult,
  PutResult,
  RangeResult,
  TxnResult,
} from '../../../state/mvcc/types/requests.ts'

export function revisionOf({ header }: Pick<PutResponse, 'header'>): number {
  return header?.revision ?? 0
}

export function toPutResult(response: PutResponse): PutResult {
  return { revision: revisionOf(response), prevKv: response.prevKv }
}

export function toDeleteRangeResult(response: DeleteRangeResponse): DeleteRangeResult {
  return { revision: revisionOf(response), deleted: response.deleted, prevKvs: response.prevKvs }
}

export function toRangeResult(response: RangeResponse): RangeResult {
  return { revision: revisionOf(response), kvs: response.kvs, more: response.more, count: response.count }
}

export function toTxnResult(response: TxnResponse): TxnResult {
  return {
    revision: revisionOf(response),
    succeeded: response.succeeded,
    responses: response.responses.flatMap(toOpResult),
  }
}

function toOpResult({ response }: ResponseOp): OpResult[] {
  switch (response?.case) {
    case 'responseRange':
      return [{ case: response.case, value: toRangeResult(response.value) }]
    case 'responsePut':
      return [{ case: response.case, value: toPutResult(response.value) }]
    case 'responseDeleteRange':
      return [{ case: response.case, value: toDeleteRangeResult(response.value) }]
    case 'responseTxn':
      return [{ case: response.case, value: toTxnResult(response.value) }]
    case undefined:
      return []
  }
}
