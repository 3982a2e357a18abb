/**
 * Finds the past changes of one watched range in the key index, so that its watchers need not read unrelated history.
 *
 * The index has every row that compaction has not deleted, and a compaction deletes no row in or after its revision.
 * From the compact revision on, the index and a scan of the rows therefore give the same changes.
 */
import { keyRange } from '../../../base/bytes.ts'
import { type KeyIndex, newestRecord, notFound } from '../index/key-index.ts'
import { type KeySpan, skipUnchanged } from '../index/key-tree.ts'
import type { StoreState } from '../state/state.ts'
import { messageBytesMax, messageChangesMax } from '../types/change.ts'
import type { RowRef } from '../types/requests.ts'
import type { KeyRange } from './watch-stream.ts'

/** `findNextChange` gives up on more keys than this, because it runs for many watchers without yielding. */
const inspectedKeysMax = 64
/** A search visits every key that may have changed, so it finds the changes of several messages. Sorting them takes a few milliseconds. */
const searchedChanges = 8192

export interface ChangeRef extends RowRef {
  readonly slot: number
  readonly deleted: boolean
  readonly bytes: number
}

/** All changes of a range in some revisions. */
export interface RangeChanges {
  readonly from: number
  /** In revision order. */
  readonly refs: readonly ChangeRef[]
  /** The last revision covered. No revision is covered if the first has too many changes to sort. */
  readonly upTo: number
  /** True if the range has further changes. */
  readonly hasMore: boolean
  readonly keysVisited: number
  /** The changes that were sorted, and then displaced by older ones. Almost all are, if later keys have older revisions. */
  readonly displaced: number
}

export function spanOf({ key, rangeEnd }: KeyRange): KeySpan {
  return keyRange(key, rangeEnd === '' ? `${key}\0` : rangeEnd)
}

/**
 * Returns the first revision from `from` on that may have changed the range, or the revision after the current one.
 * `from` must be neither compacted nor in the future.
 */
export function findNextChange({ index, revision }: StoreState, range: KeyRange, from: number): number {
  const slots: number[] = []
  if (index.collect(spanOf(range), inspectedKeysMax, slots, skipUnchanged(from)) !== undefined) return from
  let next = revision + 1
  for (const slot of slots) {
    const record = index.firstRecordFrom(slot, from)
    if (record !== notFound) next = Math.min(next, index.mainRevisionOf(slot, record))
  }
  return next
}

/** Finds the oldest changes of a range from revision `from` on. The caller must pin the revision before it. */
export async function findRangeChanges(
  { index, revision, steps }: StoreState,
  range: KeyRange,
  from: number,
  waitForTurn: () => Promise<void>,
): Promise<RangeChanges> {
  const oldest = new OldestChanges(from, revision)
  const span = spanOf(range)
  let keysVisited = 0
  for (let next: string | undefined = span.from; next !== undefined && oldest.upTo >= from;) {
    if (keysVisited > 0) await waitForTurn()
    const slots: number[] = []
    next = index.collect({ from: next, to: span.to }, steps.keys, slots, skipUnchanged(from))
    let added = 0
    for (const slot of slots) {
      if (added >= steps.keys) {
        next = index.slots.keyOf(slot)
        break
      }
      added += oldest.addKey(index, slot)
      keysVisited++
    }
  }
  oldest.trim()
  const { refs, upTo, displaced } = oldest
  return { from, refs, upTo, hasMore: upTo < revision, keysVisited, displaced }
}

/** Returns the changes of the watch message that starts at revision `from`, and the last revision that it covers. */
export function selectMessage(found: RangeChanges, from: number): Pick<RangeChanges, 'refs' | 'upTo'> {
  const refs: ChangeRef[] = []
  let bytes = 0
  for (const ref of found.refs) {
    if (ref.main < from) continue
    const isFull = refs.length >= messageChangesMax || bytes >= messageBytesMax
    if (isFull && ref.main !== refs.at(-1)?.main) return { refs, upTo: ref.main - 1 }
    refs.push(ref)
    bytes += ref.bytes
  }
  return { refs, upTo: found.upTo }
}

/** True if the change needs no row: the index has all of a deletion, and the cache may have a key's newest value. */
export function isInMemory({ index, cache }: StoreState, { main, sub, slot, deleted }: ChangeRef): boolean {
  if (deleted) return true
  const isNewest = index.mainRevisionOf(slot, newestRecord) === main && index.subRevisionOf(slot, newestRecord) === sub
  return isNewest && cache.has(slot)
}

/** Selects the oldest changes from keys that arrive in any order. `refs` has every change of those keys up to `upTo`. */
class OldestChanges {
  readonly refs: ChangeRef[] = []
  upTo: number
  displaced = 0
  readonly #from: number
  #addedSinceTrim = 0

  constructor(from: number, upTo: number) {
    this.#from = from
    this.upTo = upTo
  }

  /** Returns the number of changes added. */
  addKey(index: KeyIndex, slot: number): number {
    let added = 0
    let record = index.firstRecordFrom(slot, this.#from)
    for (; record !== notFound; record = index.recordAfter(slot, record), added++) {
      const main = index.mainRevisionOf(slot, record)
      if (main > this.upTo) break
      const sub = index.subRevisionOf(slot, record)
      const deleted = index.versionOf(slot, record) === 0
      this.refs.push({ main, sub, slot, deleted, bytes: index.rowBytesOf(slot, record) })
      if (++this.#addedSinceTrim === searchedChanges) this.trim()
    }
    return added
  }

  /** Sorts the changes, and drops the revisions that do not fit. */
  trim(): void {
    const { refs } = this
    this.#addedSinceTrim = 0
    refs.sort((a, b) => a.main - b.main || a.sub - b.sub)
    const excess = refs[searchedChanges]
    if (excess === undefined) return
    this.upTo = excess.main - 1
    const kept = refs.findIndex(({ main }) => main === excess.main)
    this.displaced += refs.length - kept
    refs.length = kept
  }
}
