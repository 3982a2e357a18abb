/**
 * Chooses how to read the next past changes of a watcher.
 *
 * The key index can name the rows of one range, so that no other row is read. A scan of all rows is cheaper only if
 * most of them are in the range anyway, or if so many other ranges are behind that they share the cost.
 */
import { openEnd } from '../../../base/bytes.ts'
import type { StoreState } from '../state/state.ts'
import { messageChangesMax } from '../types/change.ts'
import { type ChangeSlice, readChanges, readRangeChanges } from './change-reader.ts'
import { findNextChange, findRangeChanges, type RangeChanges } from './range-changes.ts'
import type { Watcher } from './watcher.ts'

/** Visiting this many keys of the index, or watchers in the queue, costs about as much as reading one row. */
const visitsPerRow = 128
/** A scan is preferred if at least this share of its rows is in the range. */
const denseShare = 0.8
/** After a search has favored a scan, scans do this many times its work before the next search. */
const scanCostPerSearch = 4

/** The watchers that are behind, and their distinct ranges. */
export interface Backlog {
  readonly watchers: number
  readonly ranges: number
}

export class SliceSource {
  readonly #state: StoreState
  readonly #hasIndex: boolean
  /** The revision up to which a watcher scans without another search, which is costly in a range of many keys. */
  readonly #scansUpTo = new WeakMap<Watcher, number>()

  /** @param hasIndex false for a store that could not be loaded, whose empty index would report no changes */
  constructor(state: StoreState, hasIndex: boolean) {
    this.#state = state
    this.#hasIndex = hasIndex
  }

  /** Moves a watcher of few or unchanged keys to their next change. One that has missed a compaction stays, to be canceled. */
  skipToNextChange(watcher: Watcher): void {
    const { revision, compactRevision } = this.#state
    if (!this.#hasIndex || watcher.next > revision || watcher.next < compactRevision) return
    watcher.next = findNextChange(this.#state, watcher, watcher.next)
  }

  /** Reads a slice that starts at `from` and serves the watcher. The caller must pin the revision before it. */
  async read(watcher: Watcher, from: number, backlog: Backlog, waitForTurn: () => Promise<void>): Promise<ChangeSlice> {
    const state = this.#state
    const isAllKeys = watcher.key === '\0' && watcher.rangeEnd === openEnd
    if (!this.#hasIndex || isAllKeys || from <= (this.#scansUpTo.get(watcher) ?? 0)) return readChanges(state, from)
    const found = await findRangeChanges(state, watcher, from, waitForTurn)
    const first = findScanStart(from, found, backlog)
    if (first === undefined) return readRangeChanges(state, watcher, from, found)
    const searchCostInSlices = found.keysVisited / visitsPerRow / messageChangesMax
    this.#scansUpTo.set(watcher, first + (found.upTo - first) * (1 + scanCostPerSearch * searchCostInSlices))
    if (first === from) return readChanges(state, from)
    return readRangeChanges(state, watcher, from, { refs: [], upTo: first - 1 })
  }
}

/** Returns the revision from which a scan is cheaper than reading the changes found, or undefined if it is not. */
function findScanStart(from: number, found: RangeChanges, backlog: Backlog): number | undefined {
  const { refs, upTo, hasMore, keysVisited } = found
  if (upTo < from) return from
  // The index does not know the size of a revision, so the rows of a scan are a lower bound.
  let scanRows = upTo - from + 1
  for (const [i, { main, sub }] of refs.entries()) if (main !== refs[i + 1]?.main) scanRows += sub
  const ownRows = refs.length + (keysVisited + backlog.watchers) / visitsPerRow
  if ((backlog.ranges - 1) * ownRows >= scanRows) return from
  const first = refs[0]?.main ?? from
  const isDense = hasMore && ownRows >= denseShare * (scanRows - (first - from))
  return isDense ? first : undefined
}
