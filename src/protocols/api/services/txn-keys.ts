/**
 * Detects keys that a transaction would write twice.
 *
 * The rule: a put must not follow a put or a delete of its key in any run of the transaction. For this rule, the
 * operations of a list count in the order deletes, nested transactions, puts. That order, and `deletedEnd`, keep two
 * gaps of etcd's check, which clients can observe:
 * - A nested transaction may delete a key that an earlier nested transaction puts.
 * - A delete to the end of the key space (`range_end` is a zero byte) conflicts with nothing.
 *
 * The number of runs is exponential, so they are not enumerated. Instead, the writes are numbered twice: `position` takes
 * the success branch of each transaction first, and `rank` takes the failure branch first. Two writes from opposite
 * branches swap places between the numberings, and no others do. So one write precedes another in some run exactly if
 * both of its numbers are lower.
 *
 *   delete a, if (...) { put b } else { put b }, put c
 *   position  0              1              2      3
 *   rank      0              2              1      3
 *
 * One pass by position, which remembers the lowest rank that has written each key, then takes O(n log n) at any depth.
 */
import { openEnd } from '../../../base/bytes.ts'
import type { DeleteRangeRequest, RequestOp, TxnRequest } from '../../../generated/etcdserverpb/kv.ts'

interface Write {
  readonly key: string
  /** The exclusive end of a delete. Undefined for a put. */
  readonly end: string | undefined
  rank: number
}

export function writesKeyTwice(txn: TxnRequest): boolean {
  // Each branch of a Kubernetes transaction has at most one operation.
  if (isTrivial(txn.success) && isTrivial(txn.failure)) return false
  const writes: Write[] = []
  numberWrites(txn, writes)
  const putRanks = new Map<string, number>()
  const deleteRanks = new RangeMinimums(writes.flatMap(({ key, end }) => (end === undefined ? [] : [key, end])))
  for (const { key, end, rank } of writes) {
    if (end !== undefined) deleteRanks.lower(key, end, rank)
    else if (Math.min(putRanks.get(key) ?? rank, deleteRanks.at(key)) < rank) return true
    else putRanks.set(key, rank)
  }
  return false
}

function isTrivial(ops: readonly RequestOp[]): boolean {
  return ops.length <= 1 && ops[0]?.request?.case !== 'requestTxn'
}

/** Appends the writes of a transaction. A write's position is its index in `writes`. */
function numberWrites({ success, failure }: TxnRequest, writes: Write[]): void {
  const start = writes.length
  appendBranch(success, writes)
  const middle = writes.length
  appendBranch(failure, writes)
  // The branches swap ranks, as two blocks.
  for (const write of writes.slice(start, middle)) write.rank += writes.length - middle
  for (const write of writes.slice(middle)) write.rank -= middle - start
}

function appendBranch(ops: readonly RequestOp[], writes: Write[]): void {
  const append = (key: string, end?: string): number => writes.push({ key, end, rank: writes.length })
  for (const { request } of ops)
    if (request?.case === 'requestDeleteRange') append(request.value.key, deletedEnd(request.value))
  for (const { request } of ops) if (request?.case === 'requestTxn') numberWrites(request.value, writes)
  for (const { request } of ops) if (request?.case === 'requestPut') append(request.value.key)
}

/** An end that is not above the key makes the range empty. That includes the zero byte. */
function deletedEnd({ key, rangeEnd }: DeleteRangeRequest): string {
  return rangeEnd === '' ? key + openEnd : rangeEnd
}

/** Maps every key to a number, at first infinity. A segment tree over the gaps between the bounds of the ranges. */
class RangeMinimums {
  readonly #bounds: readonly string[]
  /** Node `n` covers the nodes `2n` and `2n + 1`. The leaves are the second half. */
  readonly #nodes: number[]

  /** @param bounds the start and the end of every range that will be lowered, in any order */
  constructor(bounds: readonly string[]) {
    this.#bounds = bounds.toSorted()
    this.#nodes = new Array<number>(2 * (bounds.length + 1)).fill(Infinity)
  }

  /** Lowers the keys from `from` (inclusive) to `to` (exclusive) to at most `value`. */
  lower(from: string, to: string, value: number): void {
    for (let left = this.#leafOf(from), right = this.#leafOf(to); left < right; left >>= 1, right >>= 1) {
      if (left % 2 === 1) this.#lowerNode(left++, value)
      if (right % 2 === 1) this.#lowerNode(--right, value)
    }
  }

  at(key: string): number {
    let lowest = Infinity
    for (let node = this.#leafOf(key); node > 0; node >>= 1) lowest = Math.min(lowest, this.#nodes[node] ?? Infinity)
    return lowest
  }

  #lowerNode(node: number, value: number): void {
    this.#nodes[node] = Math.min(this.#nodes[node] ?? Infinity, value)
  }

  /** Keys share a leaf if the same number of bounds is at or below them. */
  #leafOf(key: string): number {
    let low = 0
    let high = this.#bounds.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#bounds[middle] ?? '') <= key) low = middle + 1
      else high = middle
    }
    return this.#nodes.length / 2 + low
  }
}
