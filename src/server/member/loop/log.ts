/** The interface to the on-disk Raft log, implemented by `src/storage/wal`. */
import type { Entry, Slot } from '../../../consensus/raft/entry.ts'
import type { HardState } from '../../../consensus/raft/storage.ts'

/** One disk write, durable as of `endMs`. */
export interface LogFlush {
  /** The segment file's number. */
  readonly segment: number
  readonly bytes: number
  readonly records: number
  /** On the monotonic clock. */
  readonly startMs: number
  readonly endMs: number
}

export interface Log {
  /** The current number of segment files. Optional for test implementations. */
  readonly segmentCount?: number
  /** Set while damaged segments remain. `release` deletes them once a snapshot marker has reached this index. */
  readonly retiredIndex?: number | undefined
  /**
   * The most recently completed write. When an append resolves, this is the write that made it durable. Undefined
   * before the first write, and optional for test implementations.
   */
  readonly lastFlush?: LogFlush | undefined
  /**
   * Resolves once the write is durable. Calls are written in order, and those that arrive during a write share the next
   * one. After a disk failure, this and all later calls reject, and the writes in flight may or may not be on disk.
   */
  append(write: {
    readonly entries: readonly Entry[]
    /** Written atomically with the rest of this write. */
    readonly slots?: readonly Slot[]
    readonly hardState?: HardState | undefined
    /** A snapshot from the leader. It replaces the whole log, atomically with the rest of this write. */
    readonly snapshot?: { readonly index: number; readonly term: number; readonly data: Buffer } | undefined
    readonly mustSync: boolean
  }): Promise<void>
  /** Records that the engine durably holds the state up to `index`, so a restart no longer needs those entries. */
  markSnapshot(mark: { readonly index: number; readonly term: number; readonly data: Buffer }): Promise<void>
  /** Releases the entries at or below `index`. */
  release(index: number): Promise<unknown>
  close(): Promise<void>
}
