/**
 * Chooses how to read the next past changes of a watcher.
 *
 * The key index can name the changes of one range, so that no other row is read, and none whose value is cached. A scan of all
 * rows is cheaper only if most of them would be read anyway, or if so many other ranges are behind that they share the cost.
 */
import { openEnd } from '../../../base/bytes.ts'
import type { StoreState } from '../state/state.ts'
import { messageChangesMax } from '../types/change.ts'
import { type ChangeSlice, readChanges, readRangeChanges } from './change-reader.ts'
import { findNextChange, findRangeChanges, isInMemory, type RangeChanges, selectMessage } from './range-changes.ts'
import type { KeyRange } from './watch-stream.ts'
import type { Watcher } from './watcher.ts'

/** Costs in units of one scanned row. A visit is that of a key in the index, or of a watcher in the queue. */
const cost = { pointRead: 1.2, changeInMemory: 0.2, foundChange: 0.15, displaced: 0.04, visit: 1 / 256 } as const
/** Each search takes up to 600 KiB. */
const searchesKept = 4
/** After a search has favored a scan, scans do this many times its work before the next search. */
const scanCostPerSearch = 8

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
  /** The latest searches that have found the changes of several slices. */
  #searches: readonly (RangeChanges & KeyRange)[] = []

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
    const { key, rangeEnd } = watcher
    const isAllKeys = key === '\0' && rangeEnd === openEnd
    if (!this.#hasIndex || isAllKeys || from <= (this.#scansUpTo.get(watcher) ?? 0)) return readChanges(state, from)
    const known = this.#searches.find(
      (each) => each.key === key && each.rangeEnd === rangeEnd && each.from <= from && from <= each.upTo,
    )
    if (known !== undefined) return readRangeChanges(state, watcher, from, selectMessage(known, from))
    const found = await findRangeChanges(state, watcher, from, waitForTurn)
    const first = findScanStart(state, found, backlog)
    if (first === undefined) {
      const message = selectMessage(found, from)
      if (message.upTo < found.upTo)
        this.#searches = [...this.#searches, { ...found, key, rangeEnd }].slice(-searchesKept)
      return readRangeChanges(state, watcher, from, message)
    }
    const searchCostPerChange = searchCost(found) / Math.max(found.refs.length, messageChangesMax)
    this.#scansUpTo.set(watcher, found.upTo + (found.upTo - first) * scanCostPerSearch * searchCostPerChange)
    if (first === from) return readChanges(state, from)
    return readRangeChanges(state, watcher, from, { refs: [], upTo: first - 1 })
  }

  forgetSearches(): void {
    this.#searches = []
  }
}

function searchCost({ refs, keysVisited, displaced }: RangeChanges): number {
  return refs.length * cost.foundChange + displaced * cost.displaced + keysVisited * cost.visit
}

/** Returns the revision from which a scan is cheaper than reading the changes found, or undefined if it is not. */
function findScanStart(state: StoreState, found: RangeChanges, backlog: Backlog): number | undefined {
  const { from, refs, upTo, hasMore } = found
  if (upTo < from) return from
  // The index does not know the size of a revision, so this is a lower bound for the rows of a scan.
  let scanCost = upTo - from + 1
  let ownCost = searchCost(found) + backlog.watchers * cost.visit
  for (const [i, ref] of refs.entries()) {
    if (ref.main !== refs[i + 1]?.main) scanCost += ref.sub
    ownCost += isInMemory(state, ref) ? cost.changeInMemory : cost.pointRead
  }
  if ((backlog.ranges - 1) * ownCost >= scanCost) return from
  const first = refs[0]?.main ?? from
  return hasMore && ownCost >= scanCost - (first - from) ? first : undefined
}
