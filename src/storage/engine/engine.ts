/**
 * The ordered key-value storage engine underneath the state machines: `rocksdb.ts` on disk, or `memory.ts` in memory.
 *
 * An engine handles only bytes and their order, and knows nothing about revisions or leases. `keyspace.ts` assigns key
 * ranges to its users. All I/O is asynchronous, and no call blocks the event loop for longer than it takes to copy a
 * few hundred rows.
 */

import { assert } from '../../base/assert.ts'
import type { CheckpointStorage } from './checkpoint-file.ts'
import type { DamageLatch } from './damage.ts'
import type { StorageError } from './storage-error.ts'

/** One write. An undefined `value` deletes the key. Deleting a missing key is not an error. */
export interface WriteOp {
  readonly key: Buffer
  readonly value: Buffer | undefined
  readonly packed?: undefined
}

/**
 * A row to put, with key and value packed into one Buffer in the on-disk format of `row-envelope.ts`. Each row is then
 * copied only once, which matters at 100,000 rows per second. The engine fills in the checksum and changes nothing
 * else.
 */
export interface PackedRow {
  readonly packed: Buffer
  /** Up to 64 KiB of extra data stored with the row. Allowed only if the engine implements `readRowNote`. */
  readonly note?: Buffer
  readonly key?: undefined
  readonly value?: undefined
}

export type EngineWrite = WriteOp | PackedRow

export interface Row {
  readonly key: Buffer
  /** Empty in a keys-only scan. */
  readonly value: Buffer
}

/** The half-open range [from, to). Neither bound may be empty. */
export interface KeyRange {
  readonly from: Buffer
  readonly to: Buffer
}

export interface ViewScan extends KeyRange {
  /** Maximum rows per chunk. The default and upper limit is 1000. Chunks are also limited to a few hundred KiB. */
  readonly chunkEntries?: number
}

export interface ScanOptions extends ViewScan {
  /** Scan in descending key order. */
  readonly reverse?: boolean
  /** Return rows without values. The rows' own checksums are then not verified. */
  readonly keysOnly?: boolean
  /**
   * The approximate size of each disk fetch. A value below the default is slower, but blocks the event loop for shorter
   * periods.
   */
  readonly chunkBytes?: number
}

export interface EngineSizes {
  /** Bytes held in files and in memory awaiting a flush. Reported as etcd's `dbSize`. */
  readonly totalBytes: number
  /** An estimate of the bytes that are not overwritten or deleted. Reported as etcd's `dbSizeInUse`. */
  readonly liveBytes: number
}

/** Engine statistics. Values are current unless stated otherwise. */
export interface EngineStats {
  readonly levels: readonly { readonly level: number; readonly files: number; readonly bytes: number }[]
  /** The number of compactions and flushes since startup, and their total duration. */
  readonly compactions: number
  readonly compactionSeconds: number
  /** The number of times since startup that writes were slowed or stopped to let compaction catch up. */
  readonly stalls: number
  readonly pendingCompactionBytes: number
  readonly runningCompactions: number
  readonly runningFlushes: number
  readonly memTableBytes: number
  readonly immutableMemTables: number
  readonly blockCacheBytes: number
  /** The current write rate limit, or 0 if writes are not throttled. */
  readonly delayedWriteBytesPerSecond: number
  readonly writeStopped: boolean
}

/**
 * `appliedIndex` is the argument of the last `recordStopAndClose`, if the engine's files have provably not changed since.
 * `moved` adds that they are now on another device. `crashed` means that the files provably hold a prefix of the writes of
 * a run that called `recordVerifiedStart`. Otherwise `unproven` gives the reason.
 */
export type LastStop =
  { readonly appliedIndex: number; readonly moved?: true } | { readonly crashed: true } | { readonly unproven: string }

/** Checks the files of an open engine. Damage goes to `Engine.damage`. Only errors that are not damage are thrown. */
export interface LiveFiles {
  /** The size of each table file that is in use now, by name. */
  tables(): ReadonlyMap<string, number>
  /** Fails the engine if its directory was deleted or replaced. Takes two calls to the file system. */
  checkDirectory(): Promise<void>
  /**
   * Verifies the files other than the tables.
   * @returns the damage in the engine's own log, if any, which has been repaired from memory
   */
  verifyMetadata(): Promise<string | undefined>
}

/**
 * Until a write is in a table file, the engine's only copy on disk is in a file named `*.log`, which cleanup scripts
 * delete or empty. A write that the Raft log cannot repeat must therefore be flushed, and not only synced.
 */
export interface Memtables {
  /** Resolves when all completed writes are in table files. Much slower than `Engine.sync`. */
  flush(): Promise<void>
  /** Repeats a flush that a read error has failed, if there is one. Call it once the files are readable again. */
  retryFlush(): Promise<void>
  /** False if the disk is so full that a flush might fail the engine. @throws the file system's error */
  hasRoomToFlush(): Promise<boolean>
  /**
   * Returns a cheap check of whether the writes completed so far have reached table files. Each sync and `flush`
   * updates its result, and writes do so a few times a second.
   */
  track(): () => boolean
}

/**
 * Keys must not be empty, but values may be. Buffers passed in must not be modified until the promise resolves.
 * Returned Buffers belong to the caller. After `close`, every call rejects with StorageError `Closed`.
 */
export interface Engine extends AsyncDisposable {
  readonly kind: 'rocksdb' | 'memory'
  readonly directory: string
  /** Damage does not fail the engine: rows that pass verification can still be read. */
  readonly damage: DamageLatch

  /**
   * The first failed write or sync, including background writes. After it the disk contents are unknown, and a later
   * successful sync would prove nothing. Every further write and sync therefore fails with this error, and only reads
   * continue. Reading this property is synchronous and takes a few microseconds.
   */
  readonly failure: StorageError | undefined

  /**
   * True if the engine has failed while a call is still blocked in native code. Only exiting the process releases its
   * lock and files.
   */
  readonly isStuck?: boolean

  /**
   * Writes `ops` atomically: after a crash, either all or none are present. If two ops have the same key, the later
   * wins. Writes take effect in call order, whether or not they are awaited. The engine keeps no view of `ops` once the
   * write has succeeded, so the caller may then free them.
   * @param options.sync resolve only once this and all earlier writes are durable
   * @throws StorageError `WriteFailed` if this or an earlier write failed; see `failure`
   */
  write(ops: readonly EngineWrite[], options?: { readonly sync?: boolean }): Promise<void>

  /** @throws StorageError `Damaged`, naming the key, if the row is corrupt */
  get(key: Buffer): Promise<Buffer | undefined>

  /**
   * Returns a row's note (see `PackedRow`), or undefined if the row is missing or has none. In RocksDB, repeatedly
   * rewriting a row that sorts far from the other writes causes extra compactions. Such data can be stored as a note on
   * a newly written row instead.
   */
  readRowNote?(key: Buffer): Promise<Buffer | undefined>

  /** Returns the values in the order of `keys`. Concurrent gets share one disk round trip. */
  getMany(keys: readonly Buffer[]): Promise<(Buffer | undefined)[]>

  /**
   * Scans a range as of this call, unaffected by later writes. Chunks are never empty. The next chunk is prefetched
   * while the caller processes the current one, and the event loop runs between chunks. Iterate only once. Stopping
   * early is allowed. A scan that is never iterated holds its view until the engine is closed.
   */
  scan(options: ScanOptions): AsyncIterable<readonly Row[]>

  /** Counts the rows in a range. Much cheaper than a scan, which has to return them. */
  count(range: KeyRange): Promise<number>

  /** Opens a point-in-time view of `range` (by default all keys), valid until it is closed. */
  view(range?: KeyRange): EngineView

  /**
   * Deletes all keys in a range. Not atomic: a crash may leave some of them (in RocksDB, the last ones in key order).
   */
  deleteRange(range: KeyRange): Promise<void>

  /** Resolves when all earlier writes are durable. */
  sync(): Promise<void>

  /** Provided by engines whose `sync` relies on a log of their own. */
  readonly memtables?: Memtables

  /** Reclaims the space of overwritten and deleted rows in `range` (by default all keys). May take seconds. */
  compact(range?: KeyRange): Promise<void>

  /**
   * Synchronous and takes a few microseconds, so call it per batch rather than per request. Reflects new writes
   * immediately.
   */
  sizes(): EngineSizes

  /** Synchronously reads statistics for a metrics scrape. Only the on-disk engine has any. */
  stats?(): EngineStats

  /** Provided by engines that read their files while they are open. */
  readonly liveFiles?: LiveFiles

  /** A checkpoint file stored next to the rows. Provided by engines whose rows are slow to read at startup. */
  readonly checkpointStorage?: CheckpointStorage

  /**
   * Fills an empty directory with a copy of the engine's files, mostly by hard links. The copy holds the state between
   * two writes. The caller removes the directory, also after a failure.
   * @param readState called while writes are paused at the copied state; must not write
   * @returns the result of `readState`
   * @throws the file system's error, such as ENOSPC, or EPERM if it has no hard links
   */
  copyFiles?<T>(directory: string, readState: () => Promise<T>): Promise<T>

  /** What the engine found when it was opened. Present if it implements `recordStopAndClose`. */
  readonly lastStop?: LastStop

  /**
   * Records that the rows match the counts in the applied record, for the `lastStop` after a crash. Every later write must
   * keep the counts exact. Damage, a failure or `close` withdraws the record.
   * @throws the file system's error
   */
  recordVerifiedStart?(): Promise<void>

  /**
   * Like `close`, and records the engine's files for `lastStop`. The rows must match the counts in the applied record
   * with this index.
   * @returns the reason why nothing was recorded, or undefined
   */
  recordStopAndClose?(appliedIndex: number): Promise<string | undefined>

  /** Closes scans and views and waits for calls in flight. Idempotent. Does not imply `sync`. */
  close(): Promise<void>
}

/**
 * A consistent read of the whole engine, for snapshots and hashes. It is a single cursor: forward only, one scan at a
 * time. In `rocksdb`, the first scan seeks off the event loop if it starts at the beginning of the view. Every later
 * scan seeks on the event loop, which takes microseconds, or longer across many deleted rows.
 */
export interface EngineView extends AsyncDisposable {
  /** Yields chunks of rows in key order. Must not be called while another scan of this view is open. */
  scan(options: ViewScan): AsyncIterable<readonly Row[]>
  /** Must not be called while a scan of this view is open. */
  get(key: Buffer): Promise<Buffer | undefined>
  /** Like `Engine.readRowNote`. Must not be called while a scan of this view is open. */
  readRowNote?(key: Buffer): Promise<Buffer | undefined>
  close(): Promise<void>
}

export function assertValidKey(key: Buffer): void {
  assert(Buffer.isBuffer(key) && key.length > 0, 'a key is a Buffer that is not empty')
}
