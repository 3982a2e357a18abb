/**
 * The tail of the log that is not yet known to be in stable storage.
 *
 *   index        offset          inProgress        end
 *     | stable ... | being written ... | not requested  | -> next entry
 *
 * Any stored entries from `offset` on are outdated, and the next write replaces them. Entries stay here until their
 * write is acknowledged, so that a read never returns stored entries that a pending write is about to replace.
 */
import { assert } from '../../base/assert.ts'
import { type Entry, type EntryId, type Index, noEntries, type Term } from './entry.ts'
import type { Snapshot } from './storage.ts'

export class Unstable {
  #offset: Index
  #inProgress: Index
  #entries: Entry[] = []
  #snapshot: Snapshot | undefined
  #snapshotInProgress = false
  // Caches the last slice, because a leader passes the same range to its disk and to each follower.
  #lastSlice: { readonly from: Index; readonly to: Index; readonly entries: readonly Entry[] } | undefined

  /** @param offset index of the first entry that storage does not have */
  constructor(offset: Index) {
    this.#offset = offset
    this.#inProgress = offset
  }

  /** Index of the first unstable entry. Earlier entries are read from storage. */
  get offset(): Index {
    return this.#offset
  }

  /** Index after the last unstable entry. */
  get end(): Index {
    return this.#offset + this.#entries.length
  }

  /** A received snapshot that is not yet known to be installed. */
  get snapshot(): Snapshot | undefined {
    return this.#snapshot
  }

  /** The snapshot's index + 1, if there is a snapshot. The log then starts after it, regardless of what storage has. */
  get firstIndex(): Index | undefined {
    return this.#snapshot === undefined ? undefined : this.#snapshot.index + 1
  }

  /** Index of the last unstable entry, or of the snapshot. Undefined if storage has the whole log. */
  get lastIndex(): Index | undefined {
    return this.#entries.length > 0 ? this.end - 1 : this.#snapshot?.index
  }

  get isEmpty(): boolean {
    return this.#entries.length === 0
  }

  /** Returns the term of the unstable entry or snapshot at `index`, or undefined if there is neither. */
  term(index: Index): Term | undefined {
    if (index >= this.#offset) return this.#entries[index - this.#offset]?.term
    return this.#snapshot?.index === index ? this.#snapshot.term : undefined
  }

  /** Returns the entries not yet passed to storage. */
  nextEntries(): readonly Entry[] {
    return this.slice(this.#inProgress, this.end)
  }

  get hasNextEntries(): boolean {
    return this.#inProgress < this.end
  }

  /** Returns the snapshot if it has not been passed to storage yet. */
  nextSnapshot(): Snapshot | undefined {
    return this.#snapshotInProgress ? undefined : this.#snapshot
  }

  /** Marks all entries and the snapshot as being written. */
  acceptInProgress(): void {
    this.#inProgress = this.end
    this.#snapshotInProgress = this.#snapshot !== undefined
  }

  /**
   * Marks the log as stable up to and including `id`. The caller guarantees that no pending write can replace those
   * entries. Does nothing if the entry is absent or has been replaced: the write of its replacement is acknowledged
   * separately.
   */
  stableTo(id: EntryId): void {
    if (id.index < this.#offset || this.term(id.index) !== id.term) return
    const written = id.index + 1 - this.#offset
    this.#entries = written === this.#entries.length ? [] : this.#entries.slice(written)
    this.#offset = id.index + 1
    this.#inProgress = Math.max(this.#inProgress, this.#offset)
    this.#lastSlice = undefined
  }

  /** Marks the snapshot at `index` as installed. An acknowledgement of an older snapshot is ignored. */
  stableSnapshotTo(index: Index): void {
    if (this.#snapshot?.index !== index) return
    this.#snapshot = undefined
    this.#snapshotInProgress = false
  }

  /** Replaces the whole log with `snapshot`. */
  restore(snapshot: Snapshot): void {
    this.#snapshot = snapshot
    this.#snapshotInProgress = false
    this.#entries = []
    this.#offset = snapshot.index + 1
    this.#inProgress = this.#offset
    this.#lastSlice = undefined
  }

  /** Truncates the log at the first index of `entries` and appends them (Raft paper 5.3). */
  truncateAndAppend(entries: readonly Entry[]): void {
    const first = entries[0]?.index
    if (first === undefined) return
    assert(first <= this.end, 'the log has no holes', first, this.end)
    if (first <= this.#offset) {
      this.#offset = first
      this.#inProgress = first
      this.#entries = entries.slice()
      this.#lastSlice = undefined
      return
    }
    if (first < this.end) {
      this.#entries.length = first - this.#offset
      this.#inProgress = Math.min(this.#inProgress, first)
      this.#lastSlice = undefined
    }
    // Spreading the entries as arguments would overflow the stack at tens of thousands of entries.
    for (const entry of entries) this.#entries.push(entry)
  }

  /**
   * Returns the entries from `from` to `to` (exclusive), which must all be unstable. The array is never modified
   * afterwards.
   */
  slice(from: Index, to: Index): readonly Entry[] {
    assert(this.#offset <= from && to <= this.end, 'a slice lies within the unstable entries', from, to)
    if (from >= to) return noEntries
    const last = this.#lastSlice
    if (last !== undefined && last.from === from && last.to === to) return last.entries
    const entries = this.#entries.slice(from - this.#offset, to - this.#offset)
    this.#lastSlice = { from, to, entries }
    return entries
  }
}
