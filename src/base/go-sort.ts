/**
 * A port of Go's `sort.Sort`. It performs the same comparisons and swaps, so items that compare equal end up in the
 * same order.
 *
 * etcd uses it to sort ranges and permissions, and then applies the limit, so a server that orders ties differently
 * would return different keys. The algorithm is pdqsort (https://arxiv.org/abs/2106.05123): a quicksort that detects
 * sorted input, swaps a few items after a bad pivot, and falls back to heapsort after too many bad pivots. Up to 12
 * items it uses insertion sort, which is stable.
 */

/** Sorts in place. `less` returns true if `a` must come before `b`. */
export function goSort<T>(items: T[], less: (a: T, b: T) => boolean): void {
  new GoSort(items, less).advance(Number.POSITIVE_INFINITY)
}

/** Parts up to this length use insertion sort. */
const shortPart = 12
/** Minimum length of a part for the median-of-nine pivot, and for shifting misplaced items into place. */
const longPart = 50
/** Maximum number of swaps needed to find the median of nine. */
const medianSwapsMax = 12
/** Maximum number of misplaced items to shift before a part counts as unsorted. */
const shiftsMax = 5

type Pivot = { readonly at: number; readonly order: 'sorted' | 'reversed' | 'mixed' }

/** The range from `start` to `end` (exclusive) that still has to be sorted. */
interface Part {
  start: number
  end: number
  /** Bad pivots allowed before falling back to heapsort. */
  badPivotsLeft: number
  /** Outcome of the last partitioning. */
  wasBalanced: boolean
  wasPartitioned: boolean
}

/** An incremental `goSort` for large lists, so that the caller can yield to the event loop between steps. */
export class GoSort<T> {
  readonly #items: T[]
  readonly #less: (a: T, b: T) => boolean
  /** A stack of the parts that are still unsorted. */
  readonly #parts: Part[] = []
  /** Number of swaps during the current pivot selection. */
  #medianSwaps = 0

  constructor(items: T[], less: (a: T, b: T) => boolean) {
    this.#items = items
    this.#less = less
    this.#add(0, items.length, bitLength(items.length))
  }

  /**
   * Continues sorting.
   * @param itemsMax approximate number of items to process in this step
   * @returns true once the list is sorted
   */
  advance(itemsMax: number): boolean {
    let processed = 0
    for (let part = this.#parts.at(-1); part !== undefined; part = this.#parts.at(-1)) {
      if (processed >= itemsMax) return false
      processed += part.end - part.start
      if (this.#sortOrPartition(part)) this.#parts.pop()
    }
    return true
  }

  #add(start: number, end: number, badPivotsLeft: number): void {
    this.#parts.push({ start, end, badPivotsLeft, wasBalanced: true, wasPartitioned: true })
  }

  /** Sorts a part and returns true, or partitions it and pushes the shorter half as a new part. */
  #sortOrPartition(part: Part): boolean {
    const { start, end } = part
    if (end - start <= shortPart) {
      this.#insertionSort(start, end)
      return true
    }
    if (part.badPivotsLeft === 0) {
      this.#heapSort(start, end)
      return true
    }
    if (!part.wasBalanced) {
      this.#breakPatterns(start, end)
      part.badPivotsLeft--
    }
    let { at: pivot, order } = this.#choosePivot(start, end)
    if (order === 'reversed') {
      this.#reverse(start, end)
      pivot = end - 1 - (pivot - start)
      order = 'sorted'
    }
    if (part.wasBalanced && part.wasPartitioned && order === 'sorted' && this.#partialInsertionSort(start, end))
      return true
    // Every item in this part is at least as large as the item just before the part. So if the pivot is not greater
    // than that item, the pivot is the part's minimum.
    if (start > 0 && !this.#isLess(start - 1, pivot)) part.start = this.#partitionEqual(start, end, pivot)
    else this.#divide(part, pivot)
    return false
  }

  #divide(part: Part, pivot: number): void {
    const { start, end, badPivotsLeft } = part
    const { at: middle, wasPartitioned } = this.#partition(start, end, pivot)
    const [left, right] = [middle - start, end - middle]
    part.wasPartitioned = wasPartitioned
    part.wasBalanced = Math.min(left, right) >= Math.floor((end - start) / 8)
    if (left < right) {
      part.start = middle + 1
      this.#add(start, middle, badPivotsLeft)
    } else {
      part.end = middle
      this.#add(middle + 1, end, badPivotsLeft)
    }
  }

  #isLess(i: number, j: number): boolean {
    return this.#less(this.#items[i] as T, this.#items[j] as T)
  }

  #swap(i: number, j: number): void {
    const items = this.#items
    const item = items[i] as T
    items[i] = items[j] as T
    items[j] = item
  }

  #insertionSort(start: number, end: number): void {
    for (let i = start + 1; i < end; i++) this.#shiftDown(i, start)
  }

  /** Moves an item down while it is less than its predecessor, but not below `lowest`. */
  #shiftDown(at: number, lowest: number): void {
    for (let i = at; i > lowest && this.#isLess(i, i - 1); i--) this.#swap(i, i - 1)
  }

  #heapSort(start: number, end: number): void {
    const length = end - start
    for (let i = Math.floor((length - 1) / 2); i >= 0; i--) this.#sift(start, i, length)
    for (let i = length - 1; i >= 0; i--) {
      this.#swap(start, start + i)
      this.#sift(start, 0, i)
    }
  }

  #sift(start: number, top: number, length: number): void {
    let parent = top
    for (;;) {
      let child = 2 * parent + 1
      if (child >= length) return
      if (child + 1 < length && this.#isLess(start + child, start + child + 1)) child++
      if (!this.#isLess(start + parent, start + child)) return
      this.#swap(start + parent, start + child)
      parent = child
    }
  }

  /**
   * Moves the items less than the pivot in front of it.
   * @returns the pivot's new index, and whether the part was already partitioned
   */
  #partition(start: number, end: number, pivot: number): { readonly at: number; readonly wasPartitioned: boolean } {
    this.#swap(start, pivot)
    let i = start + 1
    let j = end - 1
    let wasPartitioned = true
    for (;;) {
      while (i <= j && this.#isLess(i, start)) i++
      while (i <= j && !this.#isLess(j, start)) j--
      if (i > j) break
      wasPartitioned = false
      this.#swap(i++, j--)
    }
    this.#swap(j, start)
    return { at: j, wasPartitioned }
  }

  /**
   * Moves the items equal to the pivot, which is the part's minimum, to the front.
   * @returns the index of the first greater item
   */
  #partitionEqual(start: number, end: number, pivot: number): number {
    this.#swap(start, pivot)
    let i = start + 1
    let j = end - 1
    for (;;) {
      while (i <= j && !this.#isLess(start, i)) i++
      while (i <= j && this.#isLess(start, j)) j--
      if (i > j) return i
      this.#swap(i++, j--)
    }
  }

  /** Shifts a few misplaced items into place. Returns true if the part is now sorted. */
  #partialInsertionSort(start: number, end: number): boolean {
    let i = start + 1
    for (let shifts = 0; shifts < shiftsMax; shifts++) {
      while (i < end && !this.#isLess(i, i - 1)) i++
      if (i === end) return true
      if (end - start < longPart) return false
      this.#swap(i, i - 1)
      // The lower bound is the start of the list, not of the part: the items before the part are smaller anyway.
      if (i - start >= 2) this.#shiftDown(i - 1, 0)
      if (end - i >= 2) for (let j = i + 1; j < end && this.#isLess(j, j - 1); j++) this.#swap(j, j - 1)
    }
    return false
  }

  /** Swaps three items in the middle with pseudo-randomly chosen ones. */
  #breakPatterns(start: number, end: number): void {
    const length = end - start
    let random = BigInt(length)
    const mask = 2n ** BigInt(bitLength(length)) - 1n
    const middle = start + Math.floor(length / 4) * 2
    for (let at = middle - 1; at <= middle + 1; at++) {
      random = nextRandom(random)
      const other = Number(random & mask)
      this.#swap(at, start + (other >= length ? other - length : other))
    }
  }

  #choosePivot(start: number, end: number): Pivot {
    const quarter = Math.floor((end - start) / 4)
    this.#medianSwaps = 0
    let [i, j, k] = [start + quarter, start + 2 * quarter, start + 3 * quarter]
    if (end - start >= longPart) {
      i = this.#median(i - 1, i, i + 1)
      j = this.#median(j - 1, j, j + 1)
      k = this.#median(k - 1, k, k + 1)
    }
    const at = this.#median(i, j, k)
    const swaps = this.#medianSwaps
    return { at, order: swaps === 0 ? 'sorted' : swaps === medianSwapsMax ? 'reversed' : 'mixed' }
  }

  #median(i: number, j: number, k: number): number {
    const [low, high] = this.#inOrder(i, j)
    const [middle] = this.#inOrder(high, k)
    return this.#inOrder(low, middle)[1]
  }

  #inOrder(i: number, j: number): readonly [number, number] {
    if (!this.#isLess(j, i)) return [i, j]
    this.#medianSwaps++
    return [j, i]
  }

  #reverse(start: number, end: number): void {
    for (let i = start, j = end - 1; i < j; i++, j--) this.#swap(i, j)
  }
}

function bitLength(n: number): number {
  return 32 - Math.clz32(n)
}

/** 64-bit xorshift. */
function nextRandom(before: bigint): bigint {
  let random = BigInt.asUintN(64, before ^ (before << 13n))
  random ^= random >> 7n
  return BigInt.asUintN(64, random ^ (random << 17n))
}
