/** Estimates the size of a KV response from its request, and measures it from its result. */
import { type RangeRequest, type RequestOp, SortTarget, type TxnRequest } from '../../generated/etcdserverpb/kv.ts'
import type { KeyValue } from '../../state/mvcc/key-value.ts'
import type { OpResult, TxnResult } from '../../state/mvcc/requests.ts'
import { checkRangeStream } from './kv-check.ts'

/** Response size classes in increasing order. A transaction has the largest class of its operations. */
export const SizeClass = {
  /** No values, only numbers such as a revision or a count. */
  Small: 0,
  /** The values of a limited number of keys. */
  Bounded: 1,
  /** An unbounded number of values, held until the client has received them. */
  Unbounded: 2,
} as const
export type SizeClass = (typeof SizeClass)[keyof typeof SizeClass]

export function estimateRangeSize(request: RangeRequest): SizeClass {
  return isResumableRange(request) && !request.countOnly ? SizeClass.Bounded : estimateBufferedRangeSize(request)
}

/** True if reading can resume at a later key and yield the remainder of the same result. */
export function isResumableRange(request: RangeRequest): boolean {
  return request.sortTarget === SortTarget.KEY && checkRangeStream(request) === undefined
}

function estimateBufferedRangeSize({ rangeEnd, limit, countOnly }: RangeRequest): SizeClass {
  if (countOnly) return SizeClass.Small
  return rangeEnd !== '' && limit <= 0 ? SizeClass.Unbounded : SizeClass.Bounded
}

/** The size class of a write, which returns previous values if `prevKv` is set. */
export function estimateWriteSize({ prevKv, rangeEnd = '' }: { prevKv: boolean; rangeEnd?: string }): SizeClass {
  if (!prevKv) return SizeClass.Small
  return rangeEnd === '' ? SizeClass.Bounded : SizeClass.Unbounded
}

export function estimateTxnSize({ success, failure }: TxnRequest): SizeClass {
  let largest: SizeClass = SizeClass.Small
  for (const ops of [success, failure]) {
    for (const op of ops) {
      const size = estimateOpSize(op)
      if (size > largest) largest = size
    }
  }
  return largest
}

function estimateOpSize({ request }: RequestOp): SizeClass {
  switch (request?.case) {
    case 'requestRange':
      return estimateBufferedRangeSize(request.value)
    case 'requestPut':
    case 'requestDeleteRange':
      return estimateWriteSize(request.value)
    case 'requestTxn':
      return estimateTxnSize(request.value)
    case undefined:
      return SizeClass.Small
  }
}

/** The total size of the keys and values. */
export function sumKvBytes(kvs: readonly KeyValue[]): number {
  let bytes = 0
  for (let i = 0; i < kvs.length; i++) {
    const { key, value } = kvs[i] as KeyValue
    bytes += key.length + value.length
  }
  return bytes
}

export function sumTxnResultBytes({ responses }: TxnResult): number {
  let bytes = 0
  for (const response of responses) bytes += opBytes(response)
  return bytes
}

function opBytes(result: OpResult): number {
  switch (result.case) {
    case 'responseRange':
      return sumKvBytes(result.value.kvs)
    case 'responsePut':
      return result.value.prevKv === undefined ? 0 : sumKvBytes([result.value.prevKv])
    case 'responseDeleteRange':
      return sumKvBytes(result.value.prevKvs)
    case 'responseTxn':
      return sumTxnResultBytes(result.value)
  }
}
