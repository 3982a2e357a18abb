/**
 * One member's view of the Raft log: the entries in storage, followed by the unstable entries.
 *
 *   first ....... applied ...... applying ...... committed ...... last
 *           done     | being applied | safe to apply | may still be replaced
 *
 * `applied <= applying <= committed <= last` always holds, and committed entries never change (Raft paper 5.3, 5.4).
 */
import { assert, defined } from '../../base/assert.ts'
import { type Entry, type EntryId, entryBytes, type Index, noEntries, type Term, totalEntryBytes } from './entry.ts'
import type { Missing, Snapshot, Storage } from './storage.ts'
import { Unstable } from './unstable.ts'

export class Log {
  readonly unstable: Unstable
  readonly #storage: Storage
  #committed: Index
  #applying: Index
  #applied: Index

  // Backpressure on apply: bytes delivered to the application but not yet reported as applied.
  readonly #applyingBytesMax: number
  #applyingBytes = 0
  #applyingPaused = false

  /**
   * @param applyingBytesMax limit on committed bytes that have been delivered but not yet applied; infinite for no
   * limit
   */
  constructor(storage: Storage, applyingBytesMax = Number.POSITIVE_INFINITY) {
    this.#storage = storage
    this.#applyingBytesMax = applyingBytesMax
    this.unstable = new Unstable(storage.lastIndex() + 1)
    const compacted = storage.firstIndex() - 1
    this.#committed = compacted
    this.#applying = compacted
    this.#applied = compacted
  }

  /** Highest index known to be on a majority: `commitIndex` of Raft paper figure 2. */
  get committed(): Index {
    return this.#committed
  }

  /** Highest index that has been delivered to the application. */
  get applying(): Index {
    return this.#applying
  }

  get applyingBytes(): number {
    return this.#applyingBytes
  }

  /** Highest index reported as applied: `lastApplied` of Raft paper figure 2. */
  get applied(): Index {
    return this.#applied
  }

  /** Index of the oldest readable entry, or `lastIndex + 1` if there is none. */
  get firstIndex(): Index {
    return this.unstable.firstIndex ?? this.#storage.firstIndex()
  }

  get lastIndex(): Index {
    return this.unstable.lastIndex ?? this.#storage.lastIndex()
  }

  /** The id of the last entry, which an election's up-to-date check compares (Raft paper 5.4.1). */
  get lastId(): EntryId {
    const index = this.lastIndex
    return { term: this.knownTerm(index), index }
  }

  /** Returns the term of the entry at `index`, which may be `firstIndex - 1`. */
  term(index: Index): Term | Missing {
    const unstable = this.unstable.term(index)
    if (unstable !== undefined) return unstable
    if (index < this.firstIndex - 1) return 'compacted'
    if (index > this.lastIndex) return 'unavailable'
    return this.#storage.term(index)
  }

  /** Returns the term of the entry at `index`, which must exist. */
  knownTerm(index: Index): Term {
    const term = this.term(index)
    assert(typeof term === 'number', 'the term of an entry of the log is known', index, term)
    return term
  }

  /** Returns undefined if the entry is compacted or beyond the end of the log. */
  entry(index: Index): Entry | undefined {
    if (index > this.lastIndex) return undefined
    const entries = this.slice({ from: index, to: index + 1, bytesMax: Number.POSITIVE_INFINITY })
    return entries === 'compacted' ? undefined : entries[0]
  }

  /**
   * True if this log contains the entry. Two logs that contain the same entry are identical up to its index.
   */
  matches({ term, index }: EntryId): boolean {
    return this.term(index) === term
  }

  /**
   * True if a log that ends with `last` is at least as up to date as this one. The higher last term wins, and with
   * equal terms the longer log wins (Raft paper 5.4.1).
   */
  isUpToDate(last: EntryId): boolean {
    const own = this.lastId
    return last.term > own.term || (last.term === own.term && last.index >= own.index)
  }

  /** Appends entries. A leader only ever appends at the end (Raft paper 5.3, Leader Append-Only). */
  append(entries: readonly Entry[]): void {
    const first = entries[0]
    if (first === undefined) return
    assert(first.index > this.#committed, 'committed entries are never replaced', first.index, this.#committed)
    assert(first.index <= this.lastIndex + 1, 'the log has no holes', first.index, this.lastIndex)
    const end = first.index + entries.length - 1
    assert(entries[entries.length - 1]?.index === end, 'entries are contiguous', first.index, end)
    this.unstable.truncateAndAppend(entries)
  }

  /**
   * A follower's append (Raft paper figure 2, AppendEntries 2 to 4). If this log contains `previous`, appends `entries`
   * after it. Existing entries are truncated only from the first conflict.
   * @param entries contiguous, starting directly after `previous`
   * @returns the index of the last entry known to match the leader's log, or undefined if `previous` is not in the log
   */
  tryAppend(previous: EntryId, entries: readonly Entry[]): Index | undefined {
    if (!this.matches(previous)) return undefined
    const lastNew = previous.index + entries.length
    const firstNew = this.#findFirstNew(entries)
    if (firstNew < entries.length) this.append(firstNew === 0 ? entries : entries.slice(firstNew))
    return lastNew
  }

  /** Returns the position in `entries` of the first one that is not already in the log. */
  #findFirstNew(entries: readonly Entry[]): number {
    let i = 0
    for (const entry of entries) {
      if (!this.matches(entry)) return i
      i++
    }
    return i
  }

  /**
   * Returns the highest position up to `id.index` at which this log may match a log that contains `id`. Terms never
   * decrease within a log, so a local entry with a term above `id.term` cannot be in the other log at or before that
   * index. Leader and follower both use this after a rejected append, so finding the match takes one round trip per
   * term instead of one per entry (Raft paper 5.3, last part).
   * @returns term 0 if the term at that index is unknown
   */
  findConflictByTerm({ term, index }: EntryId): EntryId {
    if (index > this.lastIndex) return { term: 0, index }
    // The entry before the first still has a known term. From there, binary search for the highest index whose term is
    // at most `term`.
    let low = this.firstIndex - 1
    if (index < low) return { term: 0, index }
    if (this.knownTerm(low) > term) return { term: 0, index: Math.max(low - 1, 0) }
    let high = index
    while (low < high) {
      const middle = Math.ceil((low + high) / 2)
      if (this.knownTerm(middle) <= term) low = middle
      else high = middle - 1
    }
    return { term: this.knownTerm(low), index: low }
  }

  /** Advances the commit index to `index`. A lower `index` is ignored. */
  commitTo(index: Index): void {
    if (index <= this.#committed) return
    assert(
      index <= this.lastIndex,
      'the commit index is within the log (was the log lost or truncated?)',
      index,
      this.lastIndex,
    )
    this.#committed = index
  }

  /**
   * Commits by counting replicas. The leader may count only an entry of its own term, which also commits all earlier
   * entries (Raft paper 5.4.2, figure 8). Returns true if the commit index advanced.
   */
  tryCommit(id: EntryId): boolean {
    if (id.index <= this.#committed || !this.matches(id)) return false
    this.commitTo(id.index)
    return true
  }

  /** Replaces the whole log with `snapshot`, which is then pending installation. */
  restore(snapshot: Snapshot): void {
    assert(snapshot.index > this.#committed, 'a snapshot is ahead of the commit index', snapshot.index, this.#committed)
    this.#committed = snapshot.index
    this.unstable.restore(snapshot)
  }

  /**
   * Restores the commit and applied indexes after a restart. The commit index is not always persisted, so the stored
   * value may be lower than the applied or compacted index. Those entries were committed nevertheless.
   */
  restart({ committed, applied }: { readonly committed: Index; readonly applied: Index }): void {
    this.commitTo(Math.max(committed, applied))
    if (applied > this.#applied) this.appliedTo(applied, 0)
  }

  /**
   * Returns the entries starting at `from` that fit in `bytesMax`, and at least one if any exists.
   * @returns `compacted` if the entries are no longer in the log
   */
  entries(from: Index, bytesMax: number): readonly Entry[] | 'compacted' {
    const last = this.lastIndex
    return from > last ? noEntries : this.slice({ from, to: last + 1, bytesMax })
  }

  /** Returns the entries from `from` to `to` (exclusive), which must not be past the end of the log. See `entries`. */
  slice(range: {
    readonly from: Index
    readonly to: Index
    readonly bytesMax: number
  }): readonly Entry[] | 'compacted' {
    const { from, to, bytesMax } = range
    assert(from <= to && to <= this.lastIndex + 1, 'a slice lies within the log', from, to)
    if (from < this.firstIndex) return 'compacted'
    if (from === to) return noEntries
    const { offset } = this.unstable
    if (from >= offset) return limitSize(this.unstable.slice(from, to), bytesMax)

    const stableEnd = Math.min(to, offset)
    const stable = this.#storage.entries({ from, to: stableEnd, bytesMax })
    if (stable === 'compacted') return stable
    assert(stable !== 'unavailable', 'storage contains the entries that it acknowledged', from, stableEnd)
    if (to <= offset || stable.length < stableEnd - from) return stable
    if (bytesMax === Number.POSITIVE_INFINITY) return stable.concat(this.unstable.slice(offset, to))

    const remaining = bytesMax - totalEntryBytes(stable)
    const unstable = limitSize(this.unstable.slice(offset, to), remaining)
    const tooLarge = unstable.length === 1 && entryBytes(defined(unstable[0], 'one entry')) > remaining
    return tooLarge ? stable : stable.concat(unstable)
  }

  /** True if any entry in `range` satisfies `predicate`. Reads in pages to bound memory use on a long range. */
  some(range: { readonly from: Index; readonly to: Index }, predicate: (entry: Entry) => boolean): boolean {
    for (let from = range.from; from < range.to; ) {
      const page = this.slice({ from, to: range.to, bytesMax: this.#applyingBytesMax })
      assert(page !== 'compacted' && page.length > 0, 'unapplied entries are not compacted', from, range.to)
      if (page.some(predicate)) return true
      from += page.length
    }
    return false
  }

  /** Returns the latest snapshot, even if it is not installed yet. */
  snapshot(): Snapshot | 'unavailable' {
    return this.unstable.snapshot ?? this.#storage.snapshot()
  }

  /**
   * Returns the committed entries not yet delivered to the application, within the byte limit.
   * @param allowUnstable include entries that are not durable yet; the caller must persist them before applying them
   */
  nextCommitted(allowUnstable: boolean): readonly Entry[] {
    if (!this.hasNextCommitted(allowUnstable)) return noEntries
    const from = this.#applying + 1
    const to = this.#maxAppliableIndex(allowUnstable) + 1
    const entries = this.slice({ from, to, bytesMax: this.#applyingBytesMax - this.#applyingBytes })
    assert(entries !== 'compacted', 'unapplied entries are not compacted', from, to)
    return entries
  }

  hasNextCommitted(allowUnstable: boolean): boolean {
    // A pending snapshot must be installed before the entries that follow it are applied.
    if (this.#applyingPaused || this.unstable.snapshot !== undefined) return false
    return this.#applying < this.#maxAppliableIndex(allowUnstable)
  }

  #maxAppliableIndex(allowUnstable: boolean): Index {
    return allowUnstable ? this.#committed : Math.min(this.#committed, this.unstable.offset - 1)
  }

  /** Records that the entries up to `index`, totaling `bytes`, have been delivered to the application. */
  acceptApplying(index: Index, bytes: number, allowUnstable: boolean): void {
    assert(this.#applying <= index && index <= this.#committed, 'only committed entries are applied', index)
    this.#applying = index
    this.#applyingBytes += bytes
    // Also pause if the next entry was held back because it did not fit.
    this.#applyingPaused =
      this.#applyingBytes >= this.#applyingBytesMax || index < this.#maxAppliableIndex(allowUnstable)
  }

  /** Records that everything up to `index` is applied, and releases `bytes` of the apply budget. */
  appliedTo(index: Index, bytes: number): void {
    assert(index <= this.#committed, 'only committed entries are applied', index, this.#committed)
    assert(index >= this.#applied, 'the applied index never decreases', index, this.#applied)
    this.#applied = index
    this.#applying = Math.max(this.#applying, index)
    this.#applyingBytes = Math.max(this.#applyingBytes - bytes, 0)
    this.#applyingPaused = this.#applyingBytes >= this.#applyingBytesMax
  }
}

/** Returns the longest prefix of `entries` that fits in `bytesMax`, with at least one entry. */
export function limitSize(entries: readonly Entry[], bytesMax: number): readonly Entry[] {
  if (bytesMax === Number.POSITIVE_INFINITY) return entries
  let bytes = 0
  let count = 0
  for (const entry of entries) {
    bytes += entryBytes(entry)
    if (bytes > bytesMax && count > 0) return entries.slice(0, count)
    count++
  }
  return entries
}
