/**
 * Computes the log's state from its records. The writer maintains the state for the next segment's header, and the
 * reader rebuilds it at startup.
 *
 * An entry whose index is not above the last index replaces the log from that index on, as when a new leader truncates
 * a follower's conflicting entries (Raft paper, section 5.3). A local snapshot keeps the entries. A received snapshot
 * replaces all of them (Raft paper, section 7).
 *
 * Invariants, which the writer and the reader check with the same `validate*` functions:
 * 1. Entries leave no gap, and never overwrite an index that the snapshot covers.
 * 2. The hard state's term and the snapshot index never decrease.
 * 3. A commit index or a local snapshot is never beyond the last index at the time it is recorded.
 */
import type { HardState, LogEntry, LogSlot, SnapshotMarker } from './entry.ts'
import type { LogRecord } from './record.ts'
import type { SegmentHeader } from './segment.ts'

/** The log's state without its entries. Immutable. */
export interface LogState {
  readonly hardState: HardState
  readonly snapshot: SnapshotMarker
  readonly lastIndex: number
}

export function stateAfterEntry({ hardState, snapshot }: LogState, lastIndex: number): LogState {
  return { hardState, snapshot, lastIndex }
}

export function committedIndex({ hardState, snapshot }: LogState): number {
  return Math.max(hardState.commit, snapshot.index)
}

/** Returns the reason why an entry cannot follow `state`, or undefined if it can. */
export function validateEntry(state: LogState, { index, term }: LogEntry): string | undefined {
  if (!Number.isSafeInteger(index) || !Number.isSafeInteger(term) || term < 1)
    return `invalid position: index ${index}, term ${term}`
  if (index > state.lastIndex + 1)
    return `index ${index} comes after ${state.lastIndex}, entries between them are missing`
  if (index <= state.snapshot.index)
    return `index ${index} is already covered by the snapshot at ${state.snapshot.index}`
  return undefined
}

export function validateHardState(state: LogState, { term, commit }: HardState): string | undefined {
  if (!Number.isSafeInteger(term) || term < state.hardState.term)
    return `term ${term} cannot follow term ${state.hardState.term}`
  if (!Number.isSafeInteger(commit) || commit > state.lastIndex)
    return `commit index ${commit} in a log that ends at ${state.lastIndex}`
  return undefined
}

/** Validates a locally taken snapshot. */
export function validateLocalSnapshot(state: LogState, { index }: SnapshotMarker): string | undefined {
  if (index < state.snapshot.index)
    return `a snapshot at index ${index} cannot follow the snapshot at ${state.snapshot.index}`
  if (index > state.lastIndex) return `a snapshot at index ${index} in a log that ends at ${state.lastIndex}`
  return undefined
}

/** Validates a snapshot received from the leader. */
export function validateReceivedSnapshot(state: LogState, { index }: SnapshotMarker): string | undefined {
  if (!Number.isSafeInteger(index) || index < state.snapshot.index)
    return `a snapshot at index ${index} cannot follow the snapshot at ${state.snapshot.index}`
  return undefined
}

export function stateAfterReceivedSnapshot(state: LogState, snapshot: SnapshotMarker): LogState {
  return { hardState: state.hardState, snapshot, lastIndex: snapshot.index }
}

/** Replays the records of consecutive segments. */
export class Replay {
  /** Mutated in place, because startup replays hundreds of thousands of entries. */
  readonly #state: { -readonly [field in keyof LogState]: LogState[field] }
  /** Consecutive entries. They may start below the snapshot marker, or above a marker that has not been read yet. */
  #entries: LogEntry[] = []
  /** The highest index seen since `takeHighestIndex`, including overwritten entries. */
  #highestIndex = 0
  readonly #slots = new Map<number, LogSlot>()
  /** True if a slot or an entry marked by the fast path has been seen. */
  sawFastPath = false

  constructor({ hardState, snapshot, firstIndex }: SegmentHeader) {
    this.#state = { hardState, snapshot, lastIndex: firstIndex - 1 }
  }

  /** A copy of the current state. */
  get state(): LogState {
    return { ...this.#state }
  }

  /** Applies a record. Returns an error message if it cannot follow the previous records. */
  applyRecord(record: LogRecord): string | undefined {
    const state = this.#state
    switch (record.kind) {
      case 'entry': {
        const fault = validateEntry(state, record.entry)
        if (fault === undefined) this.#applyEntry(record.entry)
        return fault
      }
      case 'slot':
        this.#applySlot(record.slot)
        return undefined
      case 'hardState': {
        const fault = validateHardState(state, record.hardState)
        if (fault === undefined) state.hardState = record.hardState
        return fault
      }
      case 'snapshot': {
        const fault = validateLocalSnapshot(state, record.mark)
        if (fault === undefined) this.#applyLocalSnapshot(record.mark)
        return fault
      }
      case 'restart': {
        const fault = validateReceivedSnapshot(state, record.mark)
        if (fault === undefined) {
          Object.assign(state, stateAfterReceivedSnapshot(state, record.mark))
          this.#entries = []
        }
        return fault
      }
    }
  }

  /** Returns the highest entry or slot index since the last call, or 0 if there was none. */
  takeHighestIndex(): number {
    const highest = this.#highestIndex
    this.#highestIndex = 0
    return highest
  }

  /** Returns the entries after the snapshot marker, or undefined if some are missing. */
  entriesAfterSnapshot(): LogEntry[] | undefined {
    const { snapshot, lastIndex } = this.#state
    if (lastIndex === snapshot.index) return []
    const first = this.#entries[0]
    if (first === undefined || first.index > snapshot.index + 1) return undefined
    return this.#entries.slice(snapshot.index + 1 - first.index)
  }

  /** Returns the slots at uncommitted indexes. */
  uncommittedSlots(): LogSlot[] {
    this.#dropCommittedSlots()
    return [...this.#slots.values()]
  }

  #dropCommittedSlots(): void {
    const committed = committedIndex(this.#state)
    for (const index of this.#slots.keys()) if (index <= committed) this.#slots.delete(index)
  }

  /** Frees the covered entries, because a leader may have retained more of them on disk than fit in memory. */
  #applyLocalSnapshot(mark: SnapshotMarker): void {
    this.#state.snapshot = mark
    const covered = mark.index + 1 - (this.#entries[0]?.index ?? mark.index)
    if (covered > 0) this.#entries = this.#entries.slice(covered)
  }

  #applySlot(slot: LogSlot): void {
    this.#dropCommittedSlots()
    this.#slots.set(slot.index, slot)
    this.#highestIndex = Math.max(this.#highestIndex, slot.index)
    this.sawFastPath = true
  }

  #applyEntry(entry: LogEntry): void {
    if (entry.mark !== undefined) this.sawFastPath = true
    const kept = entry.index - (this.#entries[0]?.index ?? entry.index)
    if (kept !== this.#entries.length) this.#entries.length = Math.max(0, kept)
    this.#entries.push(entry)
    this.#highestIndex = Math.max(this.#highestIndex, entry.index)
    this.#state.lastIndex = entry.index
  }
}
