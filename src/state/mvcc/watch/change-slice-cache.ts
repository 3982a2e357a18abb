/**
 * Caches the most recently read slices of past changes, along with their encoded events. Watchers that resume together
 * advance at the pace of their clients, so they reach the same slices at different times.
 */

import type { StoreState } from '../state/state.ts'
import type { Change } from '../types/change.ts'
import { type ChangeSlice, loadPrevious } from './change-reader.ts'
import type { KeyRange } from './watch-stream.ts'

const maxCachedSlices = 64
/** Counts rows and previous values. Their encoded events roughly double the memory used. */
const maxCachedBytes = 8 * 1024 * 1024

export class ChangeSliceCache {
  readonly #state: StoreState
  /** The cached slices and their sizes, newest last. */
  #cached: readonly { readonly slice: ChangeSlice; readonly bytes: number }[] = []
  /** The compact revision when the slices were read. A later compaction invalidates their previous values. */
  #compactRevision = -1

  constructor(state: StoreState) {
    this.#state = state
  }

  /**
   * Returns a cached slice that has the range's changes in `revision`, or else the result of `read`. The revision
   * must be neither compacted nor in the future. The caller must hold a
   * pin, so that compaction does not delete the rows while they are read.
   */
  async at(revision: number, range: KeyRange, read: () => Promise<ChangeSlice>): Promise<ChangeSlice> {
    const { compactRevision } = this.#state
    if (this.#compactRevision !== compactRevision) this.clear()
    this.#compactRevision = compactRevision
    const known = this.#cached.find(({ slice }) => slice.has(revision, range))
    if (known !== undefined) return known.slice
    const slice = await read()
    this.#keep([slice])
    return slice
  }

  /**
   * Loads the missing previous values for some changes of a slice.
   * @returns the last revision covered, which is the end of the slice unless the values are large
   */
  async loadPrevious(slice: ChangeSlice, changes: readonly Change[]): Promise<number> {
    if (!changes.some(({ previousOnDisk }) => previousOnDisk)) return slice.upTo
    const upTo = await loadPrevious(this.#state, changes)
    this.#cached = this.#cached.filter((each) => each.slice !== slice)
    this.#keep(upTo === undefined || upTo === slice.upTo ? [slice] : slice.splitAfter(upTo))
    return upTo ?? slice.upTo
  }

  dropBefore(revision: number): void {
    this.#cached = this.#cached.filter(({ slice }) => slice.upTo >= revision)
  }

  clear(): void {
    this.#cached = []
  }

  #keep(slices: readonly ChangeSlice[]): void {
    const kept = [...this.#cached, ...slices.map((slice) => ({ slice, bytes: slice.bytes }))].slice(-maxCachedSlices)
    let bytes = kept.reduce((sum, each) => sum + each.bytes, 0)
    const from = kept.findIndex((each) => {
      if (bytes <= maxCachedBytes) return true
      bytes -= each.bytes
      return false
    })
    this.#cached = from < 0 ? [] : kept.slice(from)
  }
}
