/**
 * Counts the keys that a range had at a revision, in steps. Only the keys of leaves that have changed since are
 * visited, and only those between this range and the previous page of its list (see `RecentCounts`).
 */
import { type KeyIndex, notFound } from '../index/key-index.ts'
import type { KeySpan } from '../index/key-tree.ts'
import type { KnownCount } from '../state/recent-counts.ts'
import type { StoreState } from '../state/state.ts'

export class PastCount {
  readonly #state: StoreState
  readonly #span: KeySpan
  readonly #at: number
  readonly #changeCount: number
  /** False for a part of a revision, and for a revision that may be rolled back. */
  readonly #isShared: boolean
  /** If set, the keys to count are those that this range has in addition to `#span`. */
  readonly #enclosing: KnownCount | undefined
  #uncounted: KeySpan
  #count = 0

  /** @param changeCount see `visibleRecord` */
  constructor(state: StoreState, span: KeySpan, at: number, changeCount: number) {
    this.#state = state
    this.#span = span
    this.#at = at
    this.#changeCount = changeCount
    const isEmpty = span.to !== undefined && span.to <= span.from
    this.#isShared = changeCount === 0 && at <= state.revision && !isEmpty
    this.#enclosing = this.#isShared ? state.recentCounts.findEnclosing(span, at) : undefined
    this.#uncounted = this.#enclosing === undefined ? span : difference(this.#enclosing, span)
  }

  /** Visits up to `keys` keys. Returns the count once it is complete, after which it must not be called again. */
  advance(keys: number): number | undefined {
    const { index, recentCounts } = this.#state
    const wholeRevision = this.#changeCount === 0 ? this.#at : this.#at - 1
    const slots: number[] = []
    const next = index.collect(this.#uncounted, keys, slots, ({ live, changedAt }, isWhole) => {
      if (changedAt > wholeRevision || !(isWhole || live === 0)) return false
      this.#count += live
      return true
    })
    for (const slot of slots) if (visibleRecord(index, slot, this.#at, this.#changeCount) !== notFound) this.#count++
    if (next !== undefined) {
      this.#uncounted = { from: next, to: this.#uncounted.to }
      return undefined
    }
    const count = this.#enclosing === undefined ? this.#count : this.#enclosing.count - this.#count
    if (this.#isShared) recentCounts.add({ ...this.#span, revision: this.#at, count }, this.#enclosing)
    return count
  }
}

/** @param changeCount if not 0, only this many changes of revision `at` are visible */
export function visibleRecord(index: KeyIndex, slot: number, at: number, changeCount: number): number {
  return changeCount === 0 ? index.visibleRecordAt(slot, at) : index.visibleRecordBefore(slot, at, changeCount)
}

/** The keys of `outer` that are not in `inner`. The two ranges must share an end. */
function difference(outer: KeySpan, inner: KeySpan): KeySpan {
  const sharesEnd = inner.to === undefined || inner.to === outer.to
  return sharesEnd ? { from: outer.from, to: inner.from } : { from: inner.to, to: outer.to }
}
