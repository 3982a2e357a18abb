/**
 * A copy-on-write sorted map with constant-time snapshots.
 *
 * It has two levels: a list of leaves, each with at most `leafMax` sorted keys. A snapshot is a reference to the list.
 * After a snapshot, the first change copies the list, and each modified leaf is copied once. A leaf is shared if its
 * generation is from before the last snapshot.
 */
import { assert, defined } from '../../../base/assert.ts'

const leafMax = 256

interface Leaf {
  readonly generation: number
  readonly keys: string[]
  readonly values: Buffer[]
}

export type RowsSnapshot = readonly Leaf[]

/** Keys are Latin-1 strings, so `<` compares them in byte order. */
export class SortedRows {
  #leaves: Leaf[] = []
  /** The number of snapshots taken. */
  #generation = 0
  #listGeneration = 0
  #size = 0
  #bytes = 0

  get size(): number {
    return this.#size
  }

  /** The total size of all keys and values. */
  get bytes(): number {
    return this.#bytes
  }

  /** Returns an immutable snapshot of all rows. */
  takeSnapshot(): RowsSnapshot {
    this.#generation++
    return this.#leaves
  }

  get(key: string): Buffer | undefined {
    return getFromSnapshot(this.#leaves, key)
  }

  set(key: string, value: Buffer): void {
    const index = Math.max(0, leafFor(this.#leaves, key))
    const leaf = this.#getWritableLeaf(index)
    const at = lowerBound(leaf.keys, key)
    if (leaf.keys[at] === key) {
      this.#bytes += value.length - valueAt(leaf, at).length
      leaf.values[at] = value
      return
    }
    leaf.keys.splice(at, 0, key)
    leaf.values.splice(at, 0, value)
    this.#size++
    this.#bytes += key.length + value.length
    if (leaf.keys.length > leafMax) this.#split(index, leaf, at)
  }

  delete(key: string): void {
    const index = leafFor(this.#leaves, key)
    const found = this.#leaves[index]
    if (found === undefined) return
    const at = lowerBound(found.keys, key)
    if (found.keys[at] !== key) return
    const leaf = this.#getWritableLeaf(index)
    this.#bytes -= key.length + valueAt(leaf, at).length
    this.#size--
    leaf.keys.splice(at, 1)
    leaf.values.splice(at, 1)
    if (leaf.keys.length === 0) this.#leaves.splice(index, 1)
  }

  /** Returns the leaf at `index`, copying it first if a snapshot shares it. */
  #getWritableLeaf(index: number): Leaf {
    if (this.#listGeneration !== this.#generation) {
      this.#leaves = this.#leaves.slice()
      this.#listGeneration = this.#generation
    }
    const leaf = this.#leaves[index]
    if (leaf !== undefined && leaf.generation === this.#generation) return leaf
    const own = { generation: this.#generation, keys: leaf?.keys.slice() ?? [], values: leaf?.values.slice() ?? [] }
    this.#leaves[index] = own
    return own
  }

  #split(index: number, leaf: Leaf, insertedAt: number): void {
    // With ascending keys such as revisions, keep the left leaf full instead of half empty.
    const atEnd = insertedAt === leaf.keys.length - 1 && index === this.#leaves.length - 1
    const middle = atEnd ? leaf.keys.length - 1 : leaf.keys.length >> 1
    const right = { generation: this.#generation, keys: leaf.keys.splice(middle), values: leaf.values.splice(middle) }
    this.#leaves.splice(index + 1, 0, right)
  }
}

export function getFromSnapshot(snapshot: RowsSnapshot, key: string): Buffer | undefined {
  const leaf = snapshot[leafFor(snapshot, key)]
  if (leaf === undefined) return undefined
  const at = lowerBound(leaf.keys, key)
  return leaf.keys[at] === key ? leaf.values[at] : undefined
}

/** Yields the rows with keys in [from, to), in ascending or descending order. Unbounded if `to` is omitted. */
export function* iterateSnapshot(
  snapshot: RowsSnapshot,
  from = '',
  to?: string,
  reverse = false,
): Generator<readonly [string, Buffer], void, undefined> {
  const step = reverse ? -1 : 1
  const first = !reverse ? leafFor(snapshot, from) : to === undefined ? snapshot.length - 1 : leafFor(snapshot, to)
  for (let i = Math.max(0, first); ; i += step) {
    const leaf = snapshot[i]
    if (leaf === undefined) return
    const start = lowerBound(leaf.keys, from)
    const end = to === undefined ? leaf.keys.length : lowerBound(leaf.keys, to)
    for (let at = reverse ? end - 1 : start; at >= start && at < end; at += step) {
      yield [defined(leaf.keys[at], 'the position is within the leaf'), valueAt(leaf, at)]
    }
    // This leaf extends past the end of the range, so the remaining leaves are outside it.
    if (reverse ? start > 0 : end < leaf.keys.length) return
  }
}

/** Index of the last leaf whose first key is not after `key`; -1 when there is none. */
function leafFor(leaves: RowsSnapshot, key: string): number {
  let low = 0
  let high = leaves.length
  while (low < high) {
    const middle = (low + high) >> 1
    const first = leaves[middle]?.keys[0]
    assert(first !== undefined, 'no leaf is empty', middle)
    if (first <= key) low = middle + 1
    else high = middle
  }
  return low - 1
}

/** Index of the first key that is not before `key`. */
function lowerBound(keys: readonly string[], key: string): number {
  let low = 0
  let high = keys.length
  while (low < high) {
    const middle = (low + high) >> 1
    if (defined(keys[middle], 'the position is within the leaf', middle) < key) low = middle + 1
    else high = middle
  }
  return low
}

function valueAt(leaf: Leaf, at: number): Buffer {
  return defined(leaf.values[at], 'every key has a value', at)
}
