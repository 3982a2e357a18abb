/**
 * Keeps keys in byte order, in a two-level B+ tree.
 *
 * A leaf is an array of slots, and the root is the list of leaves with the first key of each. Two levels are enough: 16
 * million keys need about 45,000 leaves, and inserting a leaf is one `memmove` every few hundred inserts. Each leaf
 * counts its live keys, because Range must return `count` for the whole range even when it returns only ten keys.
 * It also records its last change, so that a scan can skip leaves whose keys are all deleted or all unchanged.
 *
 * A binary search in a leaf would read nine keys scattered across memory. All keys in a leaf lie between its first
 * key and that of the next leaf, so they share the common prefix of those two. The leaf therefore stores each key's
 * next four characters as a number (its head) and compares whole keys only when heads are equal. With a million keys in
 * random order on Node 20, an insert takes 2.6 us instead of 4.7.
 */
import { assert } from '../../../base/assert.ts'
import { commonPrefixLength, packKeyHead } from './key-prefix.ts'
import type { KeySlots } from './key-slots.ts'

const leafSlots = 512
/**
 * Two neighbors with this many keys or fewer are merged, so leaves are at least a quarter full on average, whichever keys
 * are removed. A merged leaf is at most half full, so inserts and removals cannot alternate between a split and a merge.
 */
const mergedSlotsMax = leafSlots / 2
/** The `skip` of a leaf whose heads must be recomputed. */
const mixedSkip = -1
/** Loading this many leaves takes a few milliseconds. */
const leavesPerStep = 32

export interface LeafSummary {
  /** The number of keys whose newest revision is not a tombstone. */
  readonly live: number
  /** No key of the leaf has a newer revision. A split or a rollback can leave this bound higher than necessary. */
  readonly changedAt: number
}

/** Returns true to leave a leaf out of a scan. `isWhole` is true if the rest of the scan covers all its keys. */
export type SkipLeaf = (leaf: LeafSummary, isWhole: boolean) => boolean

/** Skips leaves of which no key exists at `revision` or later. */
export function skipDeleted(revision: number): SkipLeaf {
  return ({ live, changedAt }) => live === 0 && changedAt <= revision
}

/** Skips leaves of which no key has changed in `revision` or later. */
export function skipUnchanged(revision: number): SkipLeaf {
  return ({ changedAt }) => changedAt < revision
}

class Leaf implements LeafSummary {
  readonly slots = new Int32Array(leafSlots)
  /** For each key, the four characters after the first `skip`. */
  readonly heads = new Uint32Array(leafSlots)
  /** The length of the prefix shared by every key that this leaf can hold. */
  skip = 0
  size = 0
  live = 0
  changedAt = 0

  at(i: number): number {
    return this.slots[i] as number
  }

  /** Adds keys that follow those of this leaf. Does not count them as live. */
  append({ slots, heads, skip }: Omit<LeafPart, 'from'>): void {
    if (slots.length === 0) return
    this.skip = this.size === 0 || this.skip === skip ? skip : mixedSkip
    this.slots.set(slots, this.size)
    this.heads.set(heads, this.size)
    this.size += slots.length
  }
}

/** The half-open key range [from, to). An undefined `to` means no upper bound. */
export interface KeySpan {
  readonly from: string
  readonly to: string | undefined
}

/**
 * A leaf, or its tail, in serializable form. A tree can be built from these without reading each key, which would
 * dominate the cost.
 */
export interface LeafPart {
  /** An inclusive lower bound for this part's keys, and an exclusive upper bound for those of the previous part. */
  readonly from: string
  readonly skip: number
  readonly slots: Int32Array
  readonly heads: Uint32Array
}

export class KeyTree {
  readonly #table: KeySlots
  readonly #leaves: Leaf[] = [new Leaf()]
  /** The first key of each leaf. The first leaf uses '' so that every key maps to a leaf. */
  readonly #firsts: string[] = ['']
  #size = 0

  constructor(table: KeySlots) {
    this.#table = table
  }

  /** The number of keys, including deleted keys. */
  get size(): number {
    return this.#size
  }

  get leafCount(): number {
    return this.#leaves.length
  }

  /** Adds a key that is not yet in the tree. */
  insert(key: string, slot: number, live: boolean): void {
    let at = this.#findLeaf(key)
    let leaf = this.#leaf(at)
    let position = this.#lowerBound(leaf, key)
    if (leaf.size === leafSlots) {
      const right = new Leaf()
      // When appending at the end, keep the left leaf full, so that sequential inserts waste no space.
      const keep = position === leafSlots && at === this.#leaves.length - 1 ? leafSlots : leafSlots / 2
      right.slots.set(leaf.slots.subarray(keep))
      right.heads.set(leaf.heads.subarray(keep))
      right.skip = leaf.skip
      right.changedAt = keep === leafSlots ? 0 : leaf.changedAt
      right.size = leafSlots - keep
      leaf.size = keep
      right.live = leaf.live === leafSlots ? right.size : this.#countLiveSlots(right.slots.subarray(0, right.size))
      leaf.live -= right.live
      this.#leaves.splice(at + 1, 0, right)
      this.#firsts.splice(at + 1, 0, right.size === 0 ? key : this.#table.keyOf(right.at(0)))
      this.#updateHeads(at)
      this.#updateHeads(at + 1)
      if (position > keep || (position === keep && right.size === 0)) {
        at++
        leaf = right
        position -= keep
      }
    }
    leaf.slots.copyWithin(position + 1, position, leaf.size)
    leaf.slots[position] = slot
    leaf.heads.copyWithin(position + 1, position, leaf.size)
    leaf.heads[position] = packKeyHead(key, leaf.skip)
    leaf.size++
    if (live) leaf.live++
    leaf.changedAt = Math.max(leaf.changedAt, this.#table.mainRevisionOf(slot))
    this.#size++
  }

  remove(key: string, live: boolean): void {
    const at = this.#findLeaf(key)
    const leaf = this.#leaf(at)
    const position = this.#lowerBound(leaf, key)
    const isPresent = position < leaf.size && this.#table.keys.compare(leaf.at(position), key) === 0
    assert(isPresent, 'a removed key is in the tree', key)
    leaf.slots.copyWithin(position, position + 1, leaf.size)
    leaf.heads.copyWithin(position, position + 1, leaf.size)
    leaf.size--
    if (live) leaf.live--
    this.#size--
    if (leaf.size > mergedSlotsMax) return
    if (at > 0 && (leaf.size === 0 || this.#canMergeWithNext(at - 1))) this.#mergeWithNext(at - 1)
    else if (at + 1 < this.#leaves.length && this.#canMergeWithNext(at)) this.#mergeWithNext(at)
  }

  /** An empty first leaf stays empty. It has no shared prefix, so the head of a queue would be slow to search there. */
  #canMergeWithNext(at: number): boolean {
    const { size } = this.#leaf(at)
    return size > 0 && size + this.#leaf(at + 1).size <= mergedSlotsMax
  }

  #mergeWithNext(at: number): void {
    const leaf = this.#leaf(at)
    const { slots, heads, skip, size, live, changedAt } = this.#leaf(at + 1)
    leaf.append({ slots: slots.subarray(0, size), heads: heads.subarray(0, size), skip })
    leaf.live += live
    leaf.changedAt = Math.max(leaf.changedAt, changedAt)
    this.#leaves.splice(at + 1, 1)
    this.#firsts.splice(at + 1, 1)
    this.#updateHeads(at)
  }

  /**
   * Records a new revision of a key that is in the tree.
   * @param liveChange 1 if the key is recreated, and -1 if it is deleted
   */
  recordChange(key: string, revision: number, liveChange: 1 | 0 | -1): void {
    const leaf = this.#leaf(this.#findLeaf(key))
    leaf.live += liveChange
    leaf.changedAt = Math.max(leaf.changedAt, revision)
  }

  /**
   * Appends up to `limit` slots of the span to `out`, in key order, including deleted keys.
   * @returns the key to continue from, or undefined at the end of the span
   */
  collect(span: KeySpan, limit: number, out: number[], skip?: SkipLeaf): string | undefined {
    let at = this.#findLeaf(span.from)
    let position = this.#lowerBound(this.#leaf(at), span.from)
    const maxLength = out.length + limit
    for (const last = this.#findLastLeaf(span); at <= last; at++, position = 0) {
      if (out.length >= maxLength) return this.#firsts[at]
      const leaf = this.#leaf(at)
      const end = at < last ? leaf.size : this.#endIn(at, span.to)
      if (skip?.(leaf, position === 0 && end === leaf.size) === true) continue
      const stop = Math.min(end, position + maxLength - out.length)
      for (; position < stop; position++) out.push(leaf.at(position))
      if (stop < end) return this.#table.keyOf(leaf.at(stop))
    }
    return undefined
  }

  /**
   * Like `collect`, in descending order.
   * @returns the `to` to continue with, or undefined at the start of the span
   */
  collectDescending(span: KeySpan, limit: number, out: number[], skip?: SkipLeaf): string | undefined {
    const maxLength = out.length + limit
    const lowest = this.#findLeaf(span.from)
    const last = this.#findLastLeaf(span)
    for (let at = last; at >= lowest; at--) {
      const leaf = this.#leaf(at)
      const start = at === lowest ? this.#lowerBound(leaf, span.from) : 0
      const end = at < last ? leaf.size : this.#endIn(at, span.to)
      if (skip?.(leaf, start === 0 && end === leaf.size) === true) continue
      const stop = Math.max(start, end - (maxLength - out.length))
      for (let position = end - 1; position >= stop; position--) out.push(leaf.at(position))
      if (stop > start) return this.#table.keyOf(leaf.at(stop))
      if (at > lowest && out.length >= maxLength) return this.#firsts[at]
    }
    return undefined
  }

  /** Counts the live keys in the span. */
  countLive(span: KeySpan): number {
    return this.#count(span, false)
  }

  /** Counts the keys in the span, including deleted keys that are not compacted yet. */
  countAll(span: KeySpan): number {
    return this.#count(span, true)
  }

  #count(span: KeySpan, withDeleted: boolean): number {
    let at = this.#findLeaf(span.from)
    let position = this.#lowerBound(this.#leaf(at), span.from)
    let count = 0
    for (const last = this.#findLastLeaf(span); at <= last; at++, position = 0) {
      const leaf = this.#leaf(at)
      const end = at < last ? leaf.size : this.#endIn(at, span.to)
      if (withDeleted) count += Math.max(0, end - position)
      else if (position === 0 && end === leaf.size) count += leaf.live
      else for (; position < end; position++) if (this.#table.isLive(leaf.at(position))) count++
    }
    return count
  }

  /**
   * Returns the part of a leaf that starts at `from`, and the `from` of the next part. The views are valid until the
   * tree changes.
   */
  leafPartFrom(from: string): LeafPart & { readonly next: string | undefined } {
    const at = this.#findLeaf(from)
    const leaf = this.#leaf(at)
    const position = this.#lowerBound(leaf, from)
    return {
      from,
      skip: leaf.skip,
      slots: leaf.slots.subarray(position, leaf.size),
      heads: leaf.heads.subarray(position, leaf.size),
      next: this.#firsts[at + 1],
    }
  }

  /**
   * Adds keys that sort after all others, and merges sparse neighbors.
   * @param live how many of the keys exist, if that is known, which saves a cache miss for each key
   */
  appendPart(part: LeafPart, live = this.#countLiveSlots(part.slots)): void {
    let at = this.#leaves.length - 1
    const { size } = this.#leaf(at)
    if (size > 0 && size + part.slots.length > mergedSlotsMax) {
      this.#leaves.push(new Leaf())
      this.#firsts.push(part.from)
      // The previous leaf now has an upper bound, and with it a shared prefix.
      this.#updateHeads(at++)
    }
    const leaf = this.#leaf(at)
    leaf.append(part)
    leaf.live += live
    this.#size += part.slots.length
  }

  /** Sets `changedAt` of every leaf from its keys. Call it once all restored keys have their revisions. Yields between leaves. */
  *findLastChanges(): Generator<void> {
    for (const [at, leaf] of this.#leaves.entries()) {
      let changedAt = 0
      for (let i = 0; i < leaf.size; i++) changedAt = Math.max(changedAt, this.#table.mainRevisionOf(leaf.at(i)))
      leaf.changedAt = changedAt
      if ((at + 1) % (8 * leavesPerStep) === 0) yield
    }
  }

  /** Call it after the last `appendPart`, and before any search. */
  finishParts(): void {
    this.#updateHeads(this.#leaves.length - 1)
  }

  /** Loads slots, given in key order, into an empty tree, leaving free space in each leaf. Yields between leaves. */
  *load(inOrder: Int32Array): Generator<void> {
    assert(this.#size === 0, 'only an empty tree is loaded', this.#size)
    const fill = leafSlots - leafSlots / 8
    const heads = new Uint32Array(0)
    for (let start = 0; start < inOrder.length; start += fill) {
      const slots = inOrder.subarray(start, start + fill)
      this.appendPart({ from: this.#table.keyOf(slots[0] as number), skip: mixedSkip, slots, heads })
      if (this.#leaves.length % leavesPerStep === 0) yield
    }
    this.finishParts()
  }

  #countLiveSlots(slots: Int32Array): number {
    let live = 0
    for (let i = 0; i < slots.length; i++) if (this.#table.isLive(slots[i] as number)) live++
    return live
  }

  #leaf(at: number): Leaf {
    return this.#leaves[at] as Leaf
  }

  #first(at: number): string {
    return this.#firsts[at] as string
  }

  /** The index of the leaf that holds, or would hold, `key`. */
  #findLeaf(key: string): number {
    let low = 0
    let high = this.#firsts.length - 1
    while (low < high) {
      const middle = (low + high + 1) >>> 1
      if (this.#first(middle) <= key) low = middle
      else high = middle - 1
    }
    return low
  }

  /** The index of the last leaf that may hold a key of the span. */
  #findLastLeaf({ to }: KeySpan): number {
    if (to === undefined) return this.#leaves.length - 1
    const at = this.#findLeaf(to)
    return at > 0 && this.#first(at) === to ? at - 1 : at
  }

  /** The first position whose key is not below `key`. `key` must be within this leaf's bounds. */
  #lowerBound(leaf: Leaf, key: string): number {
    const head = packKeyHead(key, leaf.skip)
    let low = 0
    let high = leaf.size
    while (low < high) {
      const middle = (low + high) >>> 1
      const middleHead = leaf.heads[middle] as number
      const below =
        middleHead === head ? this.#table.keys.compare(leaf.at(middle), key, leaf.skip) < 0 : middleHead < head
      if (below) low = middle + 1
      else high = middle
    }
    return low
  }

  /** Call it after a leaf's bounds have changed, which may change its shared prefix. */
  #updateHeads(at: number): void {
    if (this.#leaf(at).skip !== this.#sharedPrefixLength(at)) this.#recomputeHeads(at)
  }

  #recomputeHeads(at: number): void {
    const leaf = this.#leaf(at)
    leaf.skip = this.#sharedPrefixLength(at)
    for (let i = 0; i < leaf.size; i++) leaf.heads[i] = this.#table.keys.headOf(leaf.at(i), leaf.skip)
  }

  #sharedPrefixLength(at: number): number {
    return at + 1 < this.#firsts.length ? commonPrefixLength(this.#first(at), this.#first(at + 1)) : 0
  }

  /** The position in the leaf at which a span with upper bound `to` ends. */
  #endIn(at: number, to: string | undefined): number {
    const leaf = this.#leaf(at)
    if (to === undefined) return leaf.size
    if (at + 1 < this.#leaves.length && this.#first(at + 1) <= to) return leaf.size
    return to <= this.#first(at) ? 0 : this.#lowerBound(leaf, to)
  }
}
