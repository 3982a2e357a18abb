/**
 * What the WAL stores for Raft: entries, the hard state and the last snapshot marker. The types mirror those of the
 * consensus core, and are redeclared because the WAL does not depend on it.
 */

export type EntryType = 'normal' | 'confChange' | 'confChangeV2'

/** Terms and indexes are safe integers, starting at 1. */
export interface LogEntry {
  readonly term: number
  readonly index: number
  readonly type: EntryType
  readonly data: Buffer
  /** Set by the fast path, and only on normal entries. */
  readonly mark?: 'fast' | 'recovered'
}

/**
 * A fast path slot, stored alongside the entries. The last slot written for an index is kept until that index is
 * committed.
 */
export interface LogSlot {
  readonly term: number
  readonly index: number
  readonly decided: boolean
  readonly data: Buffer
}

/**
 * Raft paper, figure 2: the term and vote must be on disk before any message reflects them. The stored commit index may
 * be stale.
 */
export interface HardState {
  readonly term: number
  /** The member voted for in `term`, or 0 for none. */
  readonly vote: bigint
  readonly commit: number
}

/** A snapshot marker. The state up to `index` is stored elsewhere, so earlier entries are not needed at startup. */
export interface SnapshotMarker {
  readonly index: number
  readonly term: number
  /** The membership at `index`, as encoded by the member. */
  readonly data: Buffer
}

/** One Raft step, persisted atomically: after a crash, either all of it is present or none of it. */
export interface LogWrite {
  /** Consecutive entries. If the first index is already in the log, the log is truncated from that index. */
  readonly entries: readonly LogEntry[]
  readonly slots?: readonly LogSlot[] | undefined
  /** Its commit index must not exceed the last index of the log. */
  readonly hardState?: HardState | undefined
  /** A snapshot received from the leader. It replaces the whole log before `entries` are appended. */
  readonly snapshot?: SnapshotMarker | undefined
  /**
   * If false, the write is not awaited and is persisted with the next synced write. Used when only the commit index
   * changes.
   */
  readonly mustSync: boolean
}

export const emptyHardState: HardState = { term: 0, vote: 0n, commit: 0 }
export const noSnapshot: SnapshotMarker = { index: 0, term: 0, data: Buffer.alloc(0) }
