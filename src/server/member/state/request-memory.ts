/**
 * Estimates the heap that a request needs while it runs. A range holds an object for each key that it returns, and a
 * delete holds a row, an undo record and a watch event for each key. One request over millions of keys could otherwise
 * crash a member; a delete would crash all members, and crash them again when they replay the log.
 *
 * In each estimate, `keyBytes` is the most heap that copying one key out of the index takes.
 */

import { maxKeysToCollect } from '../../../state/mvcc/read/range.ts'
import type { CountKeys } from '../../../state/mvcc/read/range-size.ts'
import type { DeleteRangeRequest, RangeRequest, RequestOp, TxnRequest } from '../../../state/mvcc/types/requests.ts'
import { deletedKeyHeapBytes } from '../../../state/mvcc/write/write-memory.ts'

const foundKeyHeapBytes = 120
const foundValueHeapBytes = 120

/** The type of the estimates below. */
export type HeapEstimate<Request> = (request: Request, count: CountKeys, keyBytes: number) => number

export function rangeHeapBytes(request: RangeRequest, count: CountKeys, keyBytes: number): number {
  const { key, rangeEnd, revision, keysOnly, limit } = request
  if (rangeEnd === '') return 0
  const found = Math.min(maxKeysToCollect(request), count(key, rangeEnd, revision > 0))
  const returned = keysOnly ? 0 : limit > 0 ? Math.min(limit, found) : found
  return found * (foundKeyHeapBytes + keyBytes) + returned * foundValueHeapBytes
}

export function deleteHeapBytes(
  { key, rangeEnd, prevKv }: DeleteRangeRequest,
  count: CountKeys,
  keyBytes: number,
): number {
  if (rangeEnd === '') return 0
  const previousBytes = prevKv ? foundKeyHeapBytes + keyBytes + foundValueHeapBytes : 0
  return count(key, rangeEnd, false) * (deletedKeyHeapBytes + keyBytes + previousBytes)
}

/** The more expensive of the two branches. */
export function txnHeapBytes({ success, failure }: TxnRequest, count: CountKeys, keyBytes: number): number {
  const branch = (ops: readonly RequestOp[]): number =>
    ops.reduce((sum, op) => sum + opHeapBytes(op, count, keyBytes), 0)
  return Math.max(branch(success), branch(failure))
}

function opHeapBytes({ request }: RequestOp, count: CountKeys, keyBytes: number): number {
  switch (request?.case) {
    case 'requestRange':
      return rangeHeapBytes(request.value, count, keyBytes)
    case 'requestDeleteRange':
      return deleteHeapBytes(request.value, count, keyBytes)
    case 'requestTxn':
      return txnHeapBytes(request.value, count, keyBytes)
    default:
      return 0
  }
}
