/**
 * Executes a Range request: collects the keys at a revision, then filters, sorts and limits them.
 *
 * Most results are small and in memory, and `trySync` returns them synchronously. Otherwise `steps` continues where
 * `trySync` stopped. The revision being read does not change between steps.
 */
import { type KeyRange, keyRange } from '../../../base/bytes.ts'
import { goSort } from '../../../base/go-sort.ts'
import { newestRecord, notFound } from '../index/key-index.ts'
import { skipDeleted } from '../index/key-tree.ts'
import type { LoadedRows, StoreState } from '../state/state.ts'
import { emptyValue, type KeyValue } from '../types/key-value.ts'
import {
  type ItemBytes,
  type RangeRequest,
  type RangeResult,
  type ReadControl,
  type RowRef,
  SortOrder,
  SortTarget,
} from '../types/requests.ts'
import { type Less, type Steps, sortInSteps, yieldOnly } from '../types/steps.ts'
import { FoundKey, fillValues } from './found-key.ts'
import { PastCount, visibleRecord } from './past-count.ts'
import { fillLeases, tryFillLeases } from './past-leases.ts'
import { RangeSize } from './range-size.ts'

/** The most keys to sort without yielding. Sorting visits each key about ten times. */
const maxSyncSortKeys = 512

export class RangeExecution {
  readonly #state: StoreState
  readonly #request: RangeRequest
  /** The revision for the header. */
  readonly current: number
  /** The revision being read. */
  readonly at: number
  /** If not 0, only this many changes of revision `at` are visible. */
  #changeCount = 0
  readonly #span: KeyRange
  readonly #descending: boolean
  /** The maximum number of keys to collect. */
  #collectMax: number
  readonly #countsWhileWalking: boolean
  /** Undefined if keys are already collected in response order. */
  readonly #order: Less<KeyValue> | undefined
  #found: FoundKey[] = []
  #from: string
  #to: string | undefined
  #count = 0
  /** Counts the rest of the range, once the scan has all the keys that it needs. */
  #rest: PastCount | undefined = undefined
  #collected = false
  /** If set, the scan adds its keys to this size instead of collecting them. */
  #measured: RangeSize | undefined = undefined
  /** If set, the scan lists the returned keys that `#measured` has counted without their leases. */
  #measuredWithoutLease: FoundKey[] | undefined = undefined
  /** The number of index keys visited. */
  keysVisited = 0

  /**
   * @param current the revision for the header, and for reading unless the request specifies another
   * @param counting whether the result's `count` is needed
   */
  constructor(state: StoreState, request: RangeRequest, current: number, counting = true) {
    const at = request.revision > 0 ? request.revision : current
    this.#state = state
    this.#request = request
    this.current = current
    this.at = at
    this.#span = keyRange(request.key, request.rangeEnd)
    this.#from = this.#span.from
    this.#to = this.#span.to
    const unfiltered = !hasFilter(request)
    const byKey = request.sortTarget === SortTarget.Key
    this.#descending = byKey && request.sortOrder === SortOrder.Descend && unfiltered
    this.#collectMax = maxKeysToCollect(request)
    this.#order = this.#descending ? undefined : getComparator(request)
    // The pages of a list name their revision, and share their counts even while it is the newest.
    const isNow = request.revision <= 0 && at >= state.indexRevision
    this.#countsWhileWalking = counting && !isNow
    if (counting && isNow && !this.#span.isSingleKey) this.#count = state.index.countLive(this.#span)
  }

  /** Returns the result if it takes one step and all values are in memory. Otherwise continue with `steps`. */
  trySync(loaded: LoadedRows, control?: Pick<ReadControl, 'mayReturnInline'>): RangeResult | undefined {
    if (!this.#collect()) return undefined
    if (control !== undefined && !control.mayReturnInline(this.#foundBytes())) return undefined
    if (this.#order !== undefined) {
      if (this.#found.length > maxSyncSortKeys) return undefined
      if (this.#sortsByValue && this.#fill(0, this.#found.length, loaded).length > 0) return undefined
      goSort(this.#found, this.#order)
    }
    if (this.keysOnly && !tryFillLeases(this.#found, this.limit, this.#state, loaded)) return undefined
    return this.#fill(0, this.#toFill, loaded).length === 0 ? this.#result() : undefined
  }

  /** @param loaded the caller adds the rows that a step requests before it runs the next step; this method clears it */
  *steps(loaded: LoadedRows): Steps<RangeResult> {
    yield* this.#collectAndSort(loaded)
    yield* this.#fillInSteps(this.#toFill, loaded)
    return this.#result()
  }

  *#collectAndSort(loaded: LoadedRows): Steps<void> {
    while (!this.#collect()) yield yieldOnly
    if (this.#sortsByValue) yield* this.#fillInSteps(this.#found.length, loaded)
    if (this.#order !== undefined) yield* sortInSteps(this.#found, this.#order, this.#state.steps)
    if (this.keysOnly) yield* fillLeases(this.#found, this.limit, this.#state, loaded)
  }

  /** True if `sortKeys` must run before `keys`. */
  get needsSort(): boolean {
    return this.#order !== undefined
  }

  /** Keeps the keys in response order, without values and with at most one beyond the limit. Returns their size. */
  *sortKeys(loaded: LoadedRows, itemBytes?: ItemBytes): Steps<RangeSize> {
    yield* this.#collectAndSort(loaded)
    if (this.#found.length > this.limit) this.#found.length = this.limit + 1
    const size = new RangeSize(this.#request, itemBytes)
    for (const key of this.#found) {
      key.dropValue()
      size.add(key)
      if (size.found % this.#state.steps.keys === 0) yield yieldOnly
    }
    return size
  }

  /**
   * Yields the keys in response order, without values, and may exceed the limit. Yields undefined after it has skipped
   * so many keys that the caller should let other work run.
   */
  *keys(): Generator<FoundKey | undefined, void> {
    const { steps } = this.#state
    for (let skipped = 0; ;) {
      const visitedBefore = this.keysVisited
      const found = this.#takeSlice(steps.values)
      if (found === undefined) return
      yield* found
      skipped += this.keysVisited - visitedBefore - found.length
      if (skipped < steps.keys) continue
      skipped = 0
      yield undefined
    }
  }

  /** The most keys to return, which may be infinite. */
  get limit(): number {
    return this.#request.limit > 0 ? this.#request.limit : Number.POSITIVE_INFINITY
  }

  /** A compaction above this revision may delete rows of the result. */
  get revisionToPin(): number {
    return this.#changeCount > 0 ? this.at - 1 : this.at
  }

  /** The result's `count`, once the scan is complete. */
  get count(): number {
    return this.#count
  }

  get keysOnly(): boolean {
    return this.#request.keysOnly
  }

  /** The size of a single key's result, which `trySync` has found. Undefined for a range of keys. */
  measureSingleKey(): RangeSize | undefined {
    return this.#span.isSingleKey ? this.#measureFound(undefined) : undefined
  }

  /** True if the execution holds all its keys in response order, so that reading them needs no further scan. */
  get hasAllKeys(): boolean {
    return this.#collected && this.#measured === undefined && !this.needsSort
  }

  /**
   * Completes the index scan without creating keys. To read the result afterwards, use `restart` unless `hasAllKeys`.
   * @param loaded if omitted, no row is requested, and the size of a keys-only range omits the leases of past revisions
   */
  *measure(itemBytes?: ItemBytes, loaded?: LoadedRows): Steps<RangeSize> {
    // A sorted range gets its exact size from `sortKeys`.
    const needsLeases = loaded !== undefined && this.keysOnly && !this.needsSort
    if (needsLeases) yield* fillLeases(this.#found, this.limit, this.#state, loaded)
    const size = this.#measureFound(itemBytes)
    if (this.hasAllKeys) return size
    const hasUsedStep = this.keysVisited > 0
    this.#measured = size
    this.#collectMax -= this.#found.length
    this.#found = []
    if (hasUsedStep && !this.#collected) yield yieldOnly
    while (!(needsLeases ? yield* this.#measureWithLeases(size, loaded) : this.#collect())) yield yieldOnly
    return size
  }

  /** Like `#collect`, and adds the leases of past revisions to the size. */
  *#measureWithLeases(size: RangeSize, loaded: LoadedRows): Steps<boolean> {
    const keys: FoundKey[] = []
    this.#measuredWithoutLease = keys
    const isComplete = this.#collect()
    this.#measuredWithoutLease = undefined
    yield* fillLeases(keys, keys.length, this.#state, loaded)
    for (const key of keys) size.addLease(key)
    return isComplete
  }

  /** A method of its own, so that the suspended generator does not keep the keys alive. */
  #measureFound(itemBytes: ItemBytes | undefined): RangeSize {
    const size = new RangeSize(this.#request, itemBytes)
    for (const key of this.#found) {
      key.dropValue()
      size.add(key)
    }
    return size
  }

  /** Drops the keys found, and returns a new execution of the same request at the same revision, which does not count. */
  restart(): RangeExecution {
    this.#found = []
    const run = new RangeExecution(this.#state, this.#request, this.current, false)
    run.#changeCount = this.#changeCount
    return run
  }

  /**
   * Returns an execution that holds no keys, and that gives this one's result even after the request has changed more keys.
   * @param changeCount the changes that the request has made so far
   */
  postpone(changeCount: number): RangeExecution {
    const run = new RangeExecution(this.#state, this.#request, this.current, this.#countsWhileWalking)
    if (!this.#countsWhileWalking) run.#count = this.#count
    if (this.at === this.current) run.#changeCount = changeCount
    return run
  }

  /**
   * Removes and returns the keys found so far, after visiting up to `keys` index keys if there were none. Returns
   * undefined at the end of the scan.
   */
  #takeSlice(keys: number): readonly FoundKey[] | undefined {
    if (this.#found.length === 0) {
      if (this.#collected) return undefined
      this.#collect(keys)
    }
    const found = this.#found
    this.#found = []
    this.#collectMax -= found.length
    return found
  }

  #foundBytes(): number {
    const { keysOnly } = this.#request
    let bytes = 0
    for (const { key, rowBytes } of this.#found) bytes += keysOnly ? key.length : rowBytes
    return bytes
  }

  /** Continues the index scan. Returns true when the scan is complete. */
  #collect(keys = this.#state.steps.keys): boolean {
    this.#collected ||= this.#span.isSingleKey ? this.#collectOne() : this.#collectSlice(keys)
    return this.#collected
  }

  /** Whether values are needed before the keys can be sorted. */
  get #sortsByValue(): boolean {
    return this.#request.sortTarget === SortTarget.Value && !this.#request.countOnly
  }

  /** How many of the sorted keys need values. */
  get #toFill(): number {
    const { limit, keysOnly } = this.#request
    if (keysOnly) return 0
    return limit > 0 ? Math.min(limit, this.#found.length) : this.#found.length
  }

  /** Fills in the values of the keys in [start, end). Returns the rows that are not in memory. */
  #fill(start: number, end: number, loaded: LoadedRows): RowRef[] {
    const all = this.#found
    return fillValues(end - start === all.length ? all : all.slice(start, end), this.#state, loaded)
  }

  *#fillInSteps(count: number, loaded: LoadedRows): Steps<void> {
    const { values } = this.#state.steps
    for (let start = 0; start < count; start += values) {
      const end = Math.min(count, start + values)
      for (let missing = this.#fill(start, end, loaded); missing.length > 0; missing = this.#fill(start, end, loaded)) {
        yield missing
      }
      loaded.clear()
      if (end < count) yield yieldOnly
    }
  }

  #result(): RangeResult {
    const { limit, keysOnly } = this.#request
    const more = limit > 0 && this.#found.length > limit
    const kvs = more ? this.#found.slice(0, limit) : this.#found
    if (keysOnly) for (const found of kvs) found.value = emptyValue
    return { revision: this.current, kvs, more, count: this.#count }
  }

  #visibleRecord(slot: number): number {
    return visibleRecord(this.#state.index, slot, this.at, this.#changeCount)
  }

  #collectOne(): boolean {
    const slot = this.#state.index.find(this.#span.from)
    if (slot < 0) return true
    const record = this.#visibleRecord(slot)
    if (record === notFound) return true
    this.#count = 1
    this.#take(slot, record)
    return true
  }

  #collectSlice(keys: number): boolean {
    const { index } = this.#state
    const skip = skipDeleted(this.revisionToPin)
    for (let remaining = keys; remaining > 0;) {
      const missing = this.#collectMax - this.#found.length
      if (missing <= 0) return !this.#countsWhileWalking || this.#countRest(remaining)
      // The slices double, because a run of deleted keys would otherwise cost a search of the tree for every few keys.
      const wanted = Math.min(remaining, Math.max(missing, keys - remaining))
      const slots: number[] = []
      const span = { from: this.#from, to: this.#to }
      const next = this.#descending
        ? index.collectDescending(span, wanted, slots, skip)
        : index.collect(span, wanted, slots, skip)
      this.keysVisited += slots.length
      for (const slot of slots) {
        const record = this.#visibleRecord(slot)
        if (record === notFound) continue
        if (this.#countsWhileWalking) this.#count++
        if (this.#found.length < this.#collectMax) this.#take(slot, record)
      }
      if (next === undefined) return true
      if (this.#descending) this.#to = next
      else this.#from = next
      remaining -= wanted
    }
    return false
  }

  /** Returns true when the count is complete. */
  #countRest(keys: number): boolean {
    const { index } = this.#state
    const span = { from: this.#from, to: this.#to }
    this.#rest ??= new PastCount(this.#state, span, this.at, this.#changeCount)
    const scannedBefore = index.keysScanned
    const count = this.#rest.advance(keys)
    this.keysVisited += index.keysScanned - scannedBefore
    this.#count += count ?? 0
    return count !== undefined
  }

  #take(slot: number, record: number): void {
    if (this.#collectMax === 0) return
    if (
      !this.#matchesFilters(
        this.#state.index.mainRevisionOf(slot, record),
        this.#state.index.createRevisionOf(slot, record),
      )
    )
      return
    const { index } = this.#state
    if (this.#measured === undefined)
      this.#found.push(this.keysOnly ? FoundKey.withLeaseAt(index, slot, record) : FoundKey.at(index, slot, record))
    else {
      if (record !== newestRecord && this.#measured.found < this.limit)
        this.#measuredWithoutLease?.push(FoundKey.withLeaseAt(index, slot, record))
      this.#measured.addRecord(index, slot, record)
      this.#collectMax--
    }
  }

  #matchesFilters(mod: number, create: number): boolean {
    const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = this.#request
    if (maxModRevision !== 0 && mod > maxModRevision) return false
    if (minModRevision !== 0 && mod < minModRevision) return false
    if (maxCreateRevision !== 0 && create > maxCreateRevision) return false
    return minCreateRevision === 0 || create >= minCreateRevision
  }
}

/** The most keys that a range has to collect before it sorts and applies its limit. */
export function maxKeysToCollect(request: RangeRequest): number {
  const { limit, countOnly, sortTarget } = request
  // Without a sort order, etcd also truncates in key order before it sorts by another field, and returns the wrong keys.
  const limitsBeforeSort = !hasFilter(request) && sortTarget === SortTarget.Key
  return countOnly ? 0 : limitsBeforeSort && limit > 0 ? limit + 1 : Number.MAX_SAFE_INTEGER
}

export function hasFilter(request: RangeRequest): boolean {
  return (
    request.minModRevision !== 0 ||
    request.maxModRevision !== 0 ||
    request.minCreateRevision !== 0 ||
    request.maxCreateRevision !== 0
  )
}

/** Builds the request for all current keys and values of a range. */
export function plainRange(key: string, rangeEnd = ''): RangeRequest {
  return {
    key,
    rangeEnd,
    limit: 0,
    revision: 0,
    sortOrder: SortOrder.None,
    sortTarget: SortTarget.Key,
    serializable: false,
    keysOnly: false,
    countOnly: false,
    minModRevision: 0,
    maxModRevision: 0,
    minCreateRevision: 0,
    maxCreateRevision: 0,
  }
}

/** Returns the comparator for a request, or undefined if key order already matches. */
function getComparator({ sortTarget, sortOrder }: RangeRequest): Less<KeyValue> | undefined {
  if (sortTarget === SortTarget.Key && sortOrder !== SortOrder.Descend) return undefined
  const less = orders[sortTarget] ?? byKey
  return sortOrder === SortOrder.Descend ? (a, b) => less(b, a) : less
}

const byKey: Less<KeyValue> = (a, b) => a.key < b.key

/** Indexed by `SortTarget`. */
const orders: readonly Less<KeyValue>[] = [
  byKey,
  (a, b) => a.version < b.version,
  (a, b) => a.createRevision < b.createRevision,
  (a, b) => a.modRevision < b.modRevision,
  (a, b) => a.value.compare(b.value) < 0,
]
