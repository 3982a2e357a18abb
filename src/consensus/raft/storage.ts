/**
 * The read-only interface from the core to stable storage. State that must be persisted is returned in a `Ready`.
 *
 * All methods are synchronous and use memory or a bounded read. A failed lookup returns a `Missing` value.
 */
import { type ConfState, emptyConfState } from './conf-state.ts'
import { type Entry, type Index, type MemberId, noData, noMember, type Slot, type Term } from './entry.ts'

/**
 * The state that must survive a crash in addition to the log (Raft paper figure 2, "persistent state"). `commit` may be
 * stale.
 */
export interface HardState {
  readonly term: Term
  readonly vote: MemberId
  readonly commit: Index
}

/** The hard state of a member that has never run. */
export const emptyHardState: HardState = Object.freeze({ term: 0, vote: noMember, commit: 0 })

/**
 * The state machine after applying `index`, which replaces the log up to that index (Raft paper 7). `data` is opaque to
 * Raft.
 */
export interface Snapshot {
  readonly index: Index
  readonly term: Term
  readonly confState: ConfState
  readonly data: Buffer
}

/** Represents "no snapshot", with index 0. */
export const emptySnapshot: Snapshot = Object.freeze({ index: 0, term: 0, confState: emptyConfState, data: noData })

/** `compacted`: before the first log entry. `unavailable`: after the last entry, or temporarily unavailable. */
export type Missing = 'compacted' | 'unavailable'

/**
 * Reads committed entries that are before `Storage.firstIndex`, but still on disk. A leader sends them instead of a
 * snapshot.
 * @returns some entries from `from` on, or `unavailable` while they are read. The application then calls
 * `RawNode.resumeReplication`.
 */
export type ReadOldEntries = (
  from: Index,
) => { readonly previousTerm: Term; readonly entries: readonly Entry[] } | Missing

export interface Storage {
  /** The state to start from. The configuration is the one at the applied index. */
  initialState(): { readonly hardState: HardState; readonly confState: ConfState }

  /** The fast path slots that were persisted from `Ready.slots`. Read once, at startup. */
  slots?(): readonly Slot[]

  /**
   * Returns the entries from `from` to `to` (exclusive) that fit in `bytesMax` (by `entryBytes`), and at least one. The
   * caller may retain the array but must not modify it.
   */
  entries(range: { readonly from: Index; readonly to: Index; readonly bytesMax: number }): readonly Entry[] | Missing

  /**
   * Returns the term of the entry at `index`, which may be `firstIndex() - 1` because the consistency check needs the
   * previous entry.
   */
  term(index: Index): Term | Missing

  /** The index of the oldest entry, or the last snapshot's index + 1 if there are no entries. */
  firstIndex(): Index

  /** The index of the newest entry, or `firstIndex() - 1` if there are no entries. */
  lastIndex(): Index

  /**
   * Returns the latest snapshot, for a follower that needs truncated entries. `unavailable` means that it is being
   * created, and the core retries later.
   */
  snapshot(): Snapshot | 'unavailable'
}
