/**
 * Selects the entries that continue a state, from the records of a log with gaps.
 *
 * Invariants:
 * 1. The entries are consecutive. An entry after a missing one is never applied, because its outcome depends on that one.
 * 2. The entries were all in the log at one time. A gap may hide that a new leader replaced uncommitted entries, so the
 *    log continues across a gap only within one term.
 */
import type { LogEntry, LogSlot } from '../../storage/wal/entry.ts'
import type { SalvagedRecord } from '../../storage/wal/salvage.ts'
import { votedEntries } from '../member/start/force-new-cluster.ts'

type Position = Pick<LogEntry, 'index' | 'term'>

export class LogTail {
  /** The index at which the log ends, whether or not its entries can be read. */
  lastIndex = 0
  /** The state's last entry, or the last one that `add` has returned. */
  #base: Position
  readonly #pending: LogEntry[] = []
  readonly #slots = new Map<number, LogSlot>()
  #isAfterGap = false

  constructor(applied: Position) {
    this.#base = applied
  }

  /** Returns the entries that the record proves to be committed. */
  add(record: SalvagedRecord): LogEntry[] {
    switch (record.kind) {
      case 'gap':
        this.#isAfterGap = true
        break
      case 'header':
        this.lastIndex = record.firstIndex - 1
        break
      case 'entry':
        this.#addEntry(record.entry)
        break
      case 'slot':
        if (record.slot.index > this.#base.index) this.#slots.set(record.slot.index, record.slot)
        break
      case 'restart':
        this.#pending.length = 0
        this.lastIndex = record.mark.index
        break
      case 'snapshot':
        return this.#commit(record.mark.index)
      case 'hardState':
        return this.#commit(record.hardState.commit)
    }
    return []
  }

  /** The entries and fast path votes that may have been committed without this member's knowledge. */
  uncommitted(): LogEntry[] {
    // A log that was copied before the state can end with entries that a later leader has replaced.
    const entries = this.#pending.every(({ term }) => term >= this.#base.term) ? this.#pending : []
    // A vote says nothing about an index whose entry is lost, because another proposal may have won it.
    if (this.#isAfterGap || this.lastIndex > this.#base.index + entries.length) return entries
    return [...entries, ...votedEntries({ entries, snapshot: this.#base, slots: [...this.#slots.values()] })]
  }

  #addEntry(entry: LogEntry): void {
    this.lastIndex = entry.index
    const kept = entry.index - this.#base.index - 1
    if (kept > this.#pending.length) return
    this.#pending.length = Math.max(0, kept)
    if (this.#isAfterGap && entry.term !== (this.#pending.at(-1) ?? entry).term) return
    this.#isAfterGap = false
    if (kept >= 0) this.#pending.push(entry)
  }

  #commit(index: number): LogEntry[] {
    this.lastIndex = Math.max(this.lastIndex, index)
    if (this.#isAfterGap) return []
    const committed = this.#pending.splice(0, Math.max(0, index - this.#base.index))
    this.#base = committed.at(-1) ?? this.#base
    for (const entry of committed) this.#slots.delete(entry.index)
    return committed
  }
}
