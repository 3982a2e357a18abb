/**
 * Detects keys that a transaction would write twice.
 *
 * Operations that can run together must not put a key twice, or both put and delete it. That covers one operation list
 * and the transactions nested in it. The two branches of a nested transaction never run together, so both may put the
 * same key.
 *
 * etcd's check has two gaps. Clients can observe them, so this check keeps them:
 * - A delete to the end of the key space (`range_end` is a zero byte) is treated as empty, as is any range whose end is
 *   not greater than its key.
 * - A nested transaction's puts are compared with the deletes of this list and of earlier nested transactions, but not
 *   of later ones.
 */
import { openEnd } from '../../base/bytes.ts'
import type { DeleteRangeRequest, RequestOp } from '../../generated/etcdserverpb/kv.ts'

/** True if a put in this list or a nested transaction conflicts with another put or a delete of the same key. */
export function putsCollide(ops: readonly RequestOp[]): boolean {
  // Each branch of a Kubernetes transaction has at most one operation.
  if (ops.length <= 1 && ops[0]?.request?.case !== 'requestTxn') return false
  return collectWrites(ops) === undefined
}

interface Writes {
  readonly puts: Set<string>
  readonly deletes: KeyRanges
}

/** Collects the writes of a list. Returns undefined if it writes a key twice. */
function collectWrites(ops: readonly RequestOp[]): Writes | undefined {
  const deletes = new KeyRanges()
  for (const { request } of ops) {
    if (request?.case === 'requestDeleteRange') deletes.add(request.value)
  }

  const puts = new Set<string>()
  for (const { request } of ops) {
    if (request?.case !== 'requestTxn') continue
    const success = collectWrites(request.value.success)
    const failure = collectWrites(request.value.failure)
    if (success === undefined || failure === undefined) return undefined
    for (const key of success.puts) {
      if (puts.has(key) || deletes.has(key)) return undefined
    }
    for (const key of failure.puts) {
      if (puts.has(key) || deletes.has(key)) return undefined
    }
    // The branches are mutually exclusive, so check both against earlier writes before adding either.
    for (const key of success.puts) puts.add(key)
    for (const key of failure.puts) puts.add(key)
    deletes.addAll(success.deletes)
    deletes.addAll(failure.deletes)
  }

  for (const { request } of ops) {
    if (request?.case !== 'requestPut') continue
    const { key } = request.value
    if (puts.has(key) || deletes.has(key)) return undefined
    puts.add(key)
  }
  return { puts, deletes }
}

interface HalfOpenRange {
  readonly from: string
  readonly to: string
}

/**
 * A set of half-open key ranges. It is sorted and merged lazily at the first lookup after a change, so a transaction
 * with 100,000 nested operations costs O(n log n).
 */
class KeyRanges {
  #ranges: HalfOpenRange[] = []
  #merged = true

  add({ key, rangeEnd }: DeleteRangeRequest): void {
    const to = rangeEnd === '' ? key + openEnd : rangeEnd
    if (to <= key) return
    this.#ranges.push({ from: key, to })
    this.#merged = false
  }

  addAll(other: KeyRanges): void {
    if (other.#ranges.length === 0) return
    for (const range of other.#ranges) this.#ranges.push(range)
    this.#merged = false
  }

  has(key: string): boolean {
    if (!this.#merged) this.#merge()
    let low = 0
    let high = this.#ranges.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#ranges[middle]?.from ?? '') <= key) low = middle + 1
      else high = middle
    }
    const candidate = this.#ranges[low - 1]
    return candidate !== undefined && key < candidate.to
  }

  #merge(): void {
    const merged: HalfOpenRange[] = []
    for (const range of this.#ranges.sort((a, b) => (a.from < b.from ? -1 : a.from > b.from ? 1 : 0))) {
      const last = merged.at(-1)
      if (last === undefined || range.from > last.to) merged.push(range)
      else if (range.to > last.to) merged[merged.length - 1] = { from: last.from, to: range.to }
    }
    this.#ranges = merged
    this.#merged = true
  }
}
