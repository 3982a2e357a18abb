/**
 * A member's Raft log: one run of entries in memory, and a cursor for each stage that an entry passes.
 *
 *   written     handed to the disk          durable     on the disk
 *   committed   safe on a quorum            delivered   handed to the state machine          applied
 *
 *   applied <= delivered <= committed <= last,  and  delivered <= durable <= written <= last
 *
 * `written` and `durable` move back when a new leader replaces entries. The others never do (Raft paper 5.4). A snapshot that replaces
 * the log moves `committed`, `durable` and `written` to its index, and nothing is delivered until it is installed.
 *
 * The owner builds the log from what its disk holds, and truncates it. Everything else is done by the Raft core.
 */
import { assert, defined } from '../../base/assert.ts'
import { type Entry, type EntryId, type Index, noEntries, type Term, totalEntryBytes } from './entry.ts'
import { EntryRun } from './entry-run.ts'
import type { HardState, LogContents, LogWrite, Snapshot } from './storage.ts'

export class Log {
  #run: EntryRun
  #snapshot: Snapshot
  /** How far the snapshot has come, if it was received from a leader. */
  #snapshotStage: 'received' | 'written' | 'installed' = 'installed'
  #durableState: HardState
  #written: Index
  #durable: Index
  #committed: Index
  #delivered: Index
  #applied: Index
  /** The size of the entries between `applied` and `delivered`. */
  #deliveredBytes = 0
  /** True if the last delivery left out an entry that did not fit. It waits until something is applied. */
  #isDeliveryCut = false

  constructor({ hardState, snapshot, entries, base = snapshot }: LogContents) {
    this.#run = new EntryRun(base)
    this.#run.put(entries)
    this.#snapshot = snapshot
    this.#durableState = hardState
    this.#written = this.#durable = this.lastIndex
    // The stored commit index may lag, but only committed entries are ever truncated.
    this.#committed = this.#delivered = this.#applied = base.index
    this.commitTo(hardState.commit)
  }

  /** The oldest entry in memory, or `lastIndex + 1` if there is none. The term of the entry before it is known. */
  get firstIndex(): Index {
    return this.#run.base.index + 1
  }

  get lastIndex(): Index {
    return this.#run.lastIndex
  }

  get lastId(): EntryId {
    const index = this.lastIndex
    return { term: this.knownTerm(index), index }
  }

  get durable(): Index {
    return this.#durable
  }

  /** The hard state in the last write that has completed. */
  get durableState(): HardState {
    return this.#durableState
  }

  get committed(): Index {
    return this.#committed
  }

  get applied(): Index {
    return this.#applied
  }

  get deliveredBytes(): number {
    return this.#deliveredBytes
  }

  /** The latest snapshot, even if it is not installed yet. */
  get snapshot(): Snapshot {
    return this.#snapshot
  }

  get isInstallingSnapshot(): boolean {
    return this.#snapshotStage !== 'installed'
  }

  /** Undefined outside the log. */
  entry(index: Index): Entry | undefined {
    return this.#run.at(index)
  }

  /** Also knows the entry before `firstIndex`. */
  term(index: Index): Term | undefined {
    return this.#run.term(index)
  }

  knownTerm(index: Index): Term {
    return defined(this.#run.term(index), 'the term of an entry of the log is known', index)
  }

  /** See `EntryRun.read`. */
  read(first: Index, last: Index, bytesMax?: number): readonly Entry[] {
    return this.#run.read(first, last, bytesMax)
  }

  /** Counts the entries after `after`, up to `last`, for which `isCounted` is true. */
  count(after: Index, last: Index, isCounted: (entry: Entry) => boolean): number {
    let count = 0
    for (let index = after + 1; index <= last; index++) {
      if (isCounted(defined(this.entry(index), 'unapplied entries are in memory', index))) count++
    }
    return count
  }

  /** True if this log contains the entry. Two logs that do are identical up to its index (Raft paper 5.3). */
  matches({ term, index }: EntryId): boolean {
    return this.term(index) === term
  }

  /** True if this log is more up to date than one that ends with `last` (Raft paper 5.4.1). */
  isAheadOf(last: EntryId): boolean {
    const own = this.lastId
    return (own.term - last.term || own.index - last.index) > 0
  }

  /** Returns those of a leader's consecutive `entries` from the first one that this log lacks. */
  missing(entries: readonly Entry[]): readonly Entry[] {
    const first = entries.findIndex((entry) => !this.matches(entry))
    if (first < 0) return noEntries
    return first === 0 ? entries : entries.slice(first)
  }

  /**
   * Returns the last entry that this log may share with a log that contains `other`. Terms never decrease within a log, so an entry
   * with a later term than `other` cannot come before it. Leader and follower both search like this after a rejected append, which
   * takes one round trip per term instead of one per entry (Raft paper 5.3, last part).
   * @returns term 0 if the answer lies outside this log
   */
  lastPossiblyShared(other: EntryId): EntryId {
    const { base } = this.#run
    if (other.index < base.index || other.index > this.lastIndex) return { term: 0, index: other.index }
    if (base.term > other.term) return { term: 0, index: Math.max(base.index - 1, 0) }
    let low = base.index
    let high = other.index
    while (low < high) {
      const middle = Math.ceil((low + high) / 2)
      if (this.knownTerm(middle) <= other.term) low = middle
      else high = middle - 1
    }
    return { term: this.knownTerm(low), index: low }
  }

  /** Ends the log with `entries`, in place of whatever it has from their first index on. */
  append(entries: readonly Entry[]): void {
    const first = entries[0]?.index
    if (first === undefined) return
    assert(first > this.#committed, 'committed entries are never replaced', first, this.#committed)
    this.#run.put(entries)
    this.#written = Math.min(this.#written, first - 1)
    this.#durable = Math.min(this.#durable, first - 1)
  }

  /** Replaces the whole log with a leader's snapshot. */
  replaceWith(snapshot: Snapshot): void {
    assert(snapshot.index > this.#committed, 'a snapshot is ahead of the commit index', snapshot.index, this.#committed)
    this.#run = new EntryRun(snapshot)
    this.#snapshot = snapshot
    this.#snapshotStage = 'received'
    this.#committed = this.#written = this.#durable = snapshot.index
  }

  /** A lower `index` is ignored. */
  commitTo(index: Index): void {
    if (index <= this.#committed) return
    const { lastIndex } = this
    assert(index <= lastIndex, 'the commit index is within the log (was the log lost or truncated?)', index, lastIndex)
    this.#committed = index
  }

  /** Commits the entries up to `id`, if this log contains it. Returns true if the commit index advanced. */
  tryCommit(id: EntryId): boolean {
    if (id.index <= this.#committed || !this.matches(id)) return false
    this.#committed = id.index
    return true
  }

  get hasUnwritten(): boolean {
    return this.#written < this.lastIndex || this.#snapshotStage === 'received'
  }

  /** Returns the log's part of the next write, and advances `written`. */
  takeUnwritten(): Pick<LogWrite, 'snapshot' | 'entries' | 'last'> {
    const { lastIndex } = this
    const entries = this.read(this.#written + 1, lastIndex)
    const snapshot = this.#snapshotStage === 'received' ? this.#snapshot : undefined
    this.#written = lastIndex
    if (snapshot !== undefined) this.#snapshotStage = 'written'
    return { snapshot, entries, last: this.#durable < lastIndex ? this.lastId : undefined }
  }

  /**
   * Writes complete in order, so the disk now holds the log as it was when `write` was taken. That is no longer this log if its last
   * entry has been replaced. A later leader may even have put that entry back, while the disk has yet to overwrite it twice. Only a
   * write of the current term therefore advances `durable`. A new term is always written, and that write makes up for the others.
   */
  onDurable({ hardState, snapshot, last, term }: LogWrite, currentTerm: Term): void {
    if (hardState !== undefined) this.#durableState = hardState
    if (snapshot?.index === this.#snapshot.index) this.#snapshotStage = 'installed'
    if (last === undefined || term !== currentTerm || last.index <= this.#durable || !this.matches(last)) return
    assert(last.index <= this.#written, 'only written entries become durable', last.index, this.#written)
    this.#durable = last.index
  }

  /** @param bytesMax the limit on entries that are delivered but not applied */
  canDeliver(bytesMax: number): boolean {
    const isBlocked = this.#isDeliveryCut || this.#deliveredBytes >= bytesMax || this.isInstallingSnapshot
    return !isBlocked && this.#delivered < Math.min(this.#committed, this.#durable)
  }

  /** Returns the next entries to apply, and advances `delivered`. */
  deliver(bytesMax: number): readonly Entry[] {
    if (!this.canDeliver(bytesMax)) return noEntries
    const last = Math.min(this.#committed, this.#durable)
    const entries = this.read(this.#delivered + 1, last, bytesMax - this.#deliveredBytes)
    this.#delivered += entries.length
    this.#deliveredBytes += totalEntryBytes(entries)
    this.#isDeliveryCut = this.#delivered < last
    return entries
  }

  /** The state machine has reached `index`, by applying `entries` or otherwise. A snapshot may have overtaken them. */
  onApplied(index: Index, entries: readonly Entry[] = noEntries): void {
    assert(index <= this.#committed, 'only committed entries are applied', index, this.#committed)
    this.#applied = Math.max(this.#applied, index)
    this.#delivered = Math.max(this.#delivered, index)
    this.#deliveredBytes -= totalEntryBytes(entries)
    assert(this.#deliveredBytes >= 0, 'only delivered entries are applied', index, this.#deliveredBytes)
    this.#isDeliveryCut = false
  }

  /** Records the owner's own snapshot of the state at `index`, for members that need truncated entries. */
  setSnapshot({ index, confState, data }: Omit<Snapshot, 'term'>): void {
    assert(index > this.#snapshot.index, 'a snapshot is newer than the last one', index, this.#snapshot.index)
    this.#snapshot = { index, term: this.knownTerm(index), confState, data }
  }

  /** For an owner whose disk is in memory too: keeps that disk's copies of durable entries, so that the originals can be freed. */
  share(copies: readonly Entry[]): void {
    assert((copies.at(-1)?.index ?? 0) <= this.#durable, 'only durable entries are shared', this.#durable)
    this.#run.swap(copies)
  }

  /** Frees the entries up to `index`, which the state machine must have applied. */
  dropThrough(index: Index): void {
    assert(index <= this.#durable, 'only durable entries are dropped', index, this.#durable)
    this.#run.dropThrough(index)
  }
}
