/**
 * An unstable sort that leaves equal items in the same order as Go's `sort.Sort`.
 *
 * etcd sorts ranges and permissions with Go's sort, and then applies the limit, so a server that orders ties differently
 * would return different keys.
 *
 * The algorithm is Orson Peters's pattern-defeating quicksort (https://arxiv.org/abs/2106.05123), in the variant that
 * the Go Authors wrote for the package `sort`. The thresholds, the sampled positions and the pseudo-random sequence are
 * Go's, because each of them affects the order of ties. The tests pin that order.
 *
 * The unsorted part of the list is a set of disjoint spans. No item before a span is greater than an item in it, and no
 * item after it is less, so each span can be refined on its own.
 */

/** Returns true if `a` must come before `b`. Must be a strict weak order. */
type Less<T> = (a: T, b: T) => boolean

/** Sorts in place. */
export function goSort<T>(items: T[], less: Less<T>): void {
  new GoSort(items, less).advance(Number.POSITIVE_INFINITY)
}

/** An incremental `goSort` for large lists, so that the caller can yield to the event loop between steps. */
export class GoSort<T> {
  readonly #list: List<T>
  readonly #unsorted: Span[]

  constructor(items: T[], less: Less<T>) {
    this.#list = { items, less }
    this.#unsorted = [{ start: 0, end: items.length, lastSplit: 'clean', scramblesLeft: bitLength(items.length) }]
  }

  /**
   * Continues sorting.
   * @param itemsMax approximate number of items to process in this step
   * @returns true once the list is sorted
   */
  advance(itemsMax: number): boolean {
    for (let budget = itemsMax; budget > 0;) {
      const span = this.#unsorted.pop()
      if (span === undefined) break
      budget -= span.end - span.start
      this.#unsorted.push(...refine(this.#list, span))
    }
    return this.#unsorted.length === 0
  }
}

interface List<T> {
  readonly items: T[]
  readonly less: Less<T>
}

/** The positions from `start` to `end` (exclusive). */
interface Bounds {
  readonly start: number
  readonly end: number
}

interface Span extends Bounds {
  /**
   * How the split that left this span went. `lopsided`: the other side got less than an eighth. Otherwise `clean` if no
   * item had to change sides, and `mixed` if any did. The whole list and the shorter side of a split count as `clean`.
   */
  readonly lastSplit: 'clean' | 'mixed' | 'lopsided'
  /** At 0 the span is sorted as a heap, which bounds the total time by O(n log n). */
  readonly scramblesLeft: number
}

/** Spans up to this length are sorted stably. */
const stableLengthMax = 12
/** Spans from this length get a sample of nine items instead of three, and have their inversions fixed. */
const longLength = 50
const inversionFixesMax = 5

/** Does one pass over a span, and returns what remains unsorted, the shortest span last. */
function refine<T>(list: List<T>, span: Span): Span[] {
  if (span.end - span.start <= stableLengthMax) {
    for (let at = span.start + 1; at < span.end; at++) settleLeft(list, at, span.start)
    return []
  }
  if (span.scramblesLeft === 0) {
    sortAsHeap(list, span)
    return []
  }
  const isLopsided = span.lastSplit === 'lopsided'
  if (isLopsided) scramble(list.items, span)
  const { position, trend } = sample(list, span)
  if (trend === 'falling') mirror(list.items, span)
  if (trend !== 'none' && span.lastSplit === 'clean' && fixInversions(list, span)) return []
  const pivotAt = trend === 'falling' ? span.start + span.end - 1 - position : position
  return split(list, isLopsided ? { ...span, scramblesLeft: span.scramblesLeft - 1 } : span, pivotAt)
}

/** Splits a span around the item at `pivotAt`, and returns the sides that remain unsorted. */
function split<T>({ items, less }: List<T>, span: Span, pivotAt: number): Span[] {
  const { start, end, lastSplit, scramblesLeft } = span
  const pivot = items[pivotAt] as T
  exchange(items, start, pivotAt)
  const others = { start: start + 1, end }

  // A pivot that equals the item before the span is the span's minimum, so its copies are done once they are in front.
  if (start > 0 && !less(items[start - 1] as T, pivot)) {
    const { boundary } = separate(items, others, (item) => !less(pivot, item))
    return [{ start: boundary, end, lastSplit, scramblesLeft }]
  }

  const { boundary, exchanges } = separate(items, others, (item) => less(item, pivot))
  exchange(items, start, boundary - 1)
  const below = { start, end: boundary - 1 }
  const above = { start: boundary, end }
  // The pivot counts towards the upper side.
  const belowCount = below.end - start
  const aboveCount = end - below.end
  const [shorter, longer] = belowCount < aboveCount ? [below, above] : [above, below]
  const isLopsided = Math.min(belowCount, aboveCount) < (end - start) >>> 3
  const outcome = isLopsided ? 'lopsided' : exchanges === 0 ? 'clean' : 'mixed'
  return [
    { start: longer.start, end: longer.end, lastSplit: outcome, scramblesLeft },
    { start: shorter.start, end: shorter.end, lastSplit: 'clean', scramblesLeft },
  ]
}

/**
 * Moves the items that belong in front before all others. The first item on the wrong side changes places with the last
 * one, the second with the last but one, and so on. `boundary` is the position after the front.
 */
function separate<T>(
  items: T[],
  { start, end }: Bounds,
  belongsInFront: (item: T) => boolean,
): { readonly boundary: number; readonly exchanges: number } {
  let exchanges = 0
  let back = end
  for (let at = start; at < back; at++) {
    if (belongsInFront(items[at] as T)) continue
    do back--
    while (back > at && !belongsInFront(items[back] as T))
    if (back === at) break
    exchange(items, at, back)
    exchanges++
  }
  return { boundary: back, exchanges }
}

interface Sample {
  /** Where the median is. */
  readonly position: number
  /** `rising` allows ties, and `falling` does not. */
  readonly trend: 'rising' | 'falling' | 'none'
}

/** Estimates a span's median and direction from the items at its quartiles, and in a long span from their neighbors too. */
function sample<T>(list: List<T>, { start, end }: Bounds): Sample {
  const step = (end - start) >>> 2
  if (end - start < longLength) {
    const few = sampleThree(list, start + step, start + 2 * step, start + 3 * step)
    // Three items are too few to justify mirroring the span.
    return few.trend === 'falling' ? { position: few.position, trend: 'none' } : few
  }
  const around = (at: number): Sample => sampleThree(list, at - 1, at, at + 1)
  const groups = [around(start + step), around(start + 2 * step), around(start + 3 * step)] as const
  const { position, trend } = sampleThree(list, groups[0].position, groups[1].position, groups[2].position)
  return { position, trend: groups.every((group) => group.trend === trend) ? trend : 'none' }
}

/** The median is the item that a stable sort of the three would put in the middle. */
function sampleThree<T>({ items, less }: List<T>, first: number, second: number, third: number): Sample {
  const dropsEarly = less(items[second] as T, items[first] as T)
  const [lower, higher] = dropsEarly ? [second, first] : [first, second]
  if (!less(items[third] as T, items[higher] as T)) return { position: higher, trend: dropsEarly ? 'none' : 'rising' }
  if (less(items[third] as T, items[lower] as T)) return { position: lower, trend: dropsEarly ? 'falling' : 'none' }
  return { position: third, trend: 'none' }
}

/**
 * Looks for neighbors that are out of order. In a long span, moves both items of the first few such pairs outwards.
 * @returns true if the search reached the end of the span, which is then sorted
 */
function fixInversions<T>(list: List<T>, { start, end }: Bounds): boolean {
  const { items, less } = list
  let fixes = 0
  for (let at = start + 1; at < end;) {
    if (!less(items[at] as T, items[at - 1] as T)) {
      at++
      continue
    }
    if (end - start < longLength) return false
    // The first step of the lesser item to the left puts the greater one at `at`.
    settleLeft(list, at, start)
    settleRight(list, at, end)
    if (++fixes === inversionFixesMax) return false
  }
  return true
}

/** Moves an item left past all adjacent greater items, but not before `start`. */
function settleLeft<T>({ items, less }: List<T>, from: number, start: number): void {
  const item = items[from] as T
  let gap = from
  for (; gap > start && less(item, items[gap - 1] as T); gap--) items[gap] = items[gap - 1] as T
  items[gap] = item
}

/** Moves an item right past all adjacent lesser items, but not to `end`. */
function settleRight<T>({ items, less }: List<T>, from: number, end: number): void {
  const item = items[from] as T
  let gap = from
  for (; gap + 1 < end && less(items[gap + 1] as T, item); gap++) items[gap] = items[gap + 1] as T
  items[gap] = item
}

/** Heapsort with a binary max-heap. Of two equal children, the left one rises. */
function sortAsHeap<T>({ items, less }: List<T>, { start, end }: Bounds): void {
  /** Fills the vacant node `top` with `item`, or with a greater child, whose node is then filled in turn. */
  const fill = (top: number, item: T, heapEnd: number): void => {
    let gap = top
    for (let left = 2 * gap - start + 1; left < heapEnd; left = 2 * gap - start + 1) {
      const greater = left + 1 < heapEnd && less(items[left] as T, items[left + 1] as T) ? left + 1 : left
      if (!less(item, items[greater] as T)) break
      items[gap] = items[greater] as T
      gap = greater
    }
    items[gap] = item
  }
  for (let node = start + ((end - start) >>> 1) - 1; node >= start; node--) fill(node, items[node] as T, end)
  for (let last = end - 1; last > start; last--) {
    const displaced = items[last] as T
    items[last] = items[start] as T
    fill(start, displaced, last)
  }
}

/** Replaces the three items around the middle quartile, so that a pattern in the input does not yield another bad pivot. */
function scramble<T>(items: T[], { start, end }: Bounds): void {
  const length = end - start
  const middle = start + 2 * (length >>> 2)
  const random = xorshift64(BigInt(length))
  for (const at of [middle - 1, middle, middle + 1]) {
    const offset = Number(BigInt.asUintN(bitLength(length), random.next().value)) % length
    exchange(items, at, start + offset)
  }
}

/** Marsaglia's xorshift generator, with the shifts 13, 7 and 17. */
function* xorshift64(seed: bigint): Generator<bigint, never> {
  for (let state = seed; ; yield state) {
    // A negative count shifts to the right.
    for (const count of [13n, -7n, 17n]) state = BigInt.asUintN(64, state ^ (state << count))
  }
}

function mirror<T>(items: T[], { start, end }: Bounds): void {
  for (let offset = 0; offset < (end - start) >>> 1; offset++) exchange(items, start + offset, end - 1 - offset)
}

function exchange<T>(items: T[], i: number, j: number): void {
  const item = items[i] as T
  items[i] = items[j] as T
  items[j] = item
}

function bitLength(n: number): number {
  return 32 - Math.clz32(n)
}
