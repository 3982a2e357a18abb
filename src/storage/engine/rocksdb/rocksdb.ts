/**
 * The on-disk storage engine: RocksDB through the binding of the `rocksdb` package. The library is that package's 6.17, or in the image
 * the system's 9.10. Both write the same format.
 *
 * This module adds what the package lacks. Rows carry their own checksum (`row-envelope.ts`), no call reaches a closed
 * database (`handle.ts`), writes stay in order, and errors include a remedy.
 *
 * RocksDB's own log is not synced on every write. After a power loss, the state may be an older prefix of the writes
 * (`files/log.ts` ensures this), and the Raft log is replayed from its applied index. The same happens if that log is
 * deleted, because the Raft log keeps every entry that is not in a table file (`memtables.ts`).
 */

import { join } from 'node:path'
import { clearInterval, setInterval } from 'node:timers'
import { setTimeout as pause } from 'node:timers/promises'
import { isMainThread } from 'node:worker_threads'
import { defined } from '../../../base/assert.ts'
import { noteBufferGarbage } from '../../../base/buffer-garbage.ts'
import { toError } from '../../../base/error-message.ts'
import { openFileBudget } from '../../../platform/io/file-limit.ts'
import { type Files, isDataLoss, readFreeBytes } from '../../../platform/io/files.ts'
import { guardDirectory } from '../../../platform/io/guarded-files.ts'
import { killProcess } from '../../../platform/io/kill-process.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { CheckpointFile, type CheckpointStorage } from '../checkpoint-file.ts'
import { DamageLatch, damageError } from '../damage.ts'
import {
  assertValidKey,
  type Engine,
  type EngineSizes,
  type EngineStats,
  type EngineView,
  type EngineWrite,
  type KeyRange,
  type LastStop,
  type Row,
  type ScanOptions,
} from '../engine.ts'
import { allKeys, spaceKey } from '../keyspace.ts'
import { getPackedKey, getRowNote, RowSealer, unsealValue } from '../row-envelope.ts'
import { StorageError, writeFailedError } from '../storage-error.ts'
import { BackgroundErrors } from './background-errors.ts'
import type { OpenOptions } from './binding.ts'
import { CleanStop } from './clean-stop.ts'
import { copyDatabase } from './copy.ts'
import { notWritableError, ReadErrors, translateOpenError, translateWriteError } from './errors.ts'
import { findDatabaseFile } from './files/directory.ts'
import { type VerifyOptions, verifyDatabaseFiles } from './files/verify.ts'
import { type Cursor, RocksDbHandle } from './handle.ts'
import { RocksDbLiveFiles } from './live-files.ts'
import { loadRocksDb } from './loader.ts'
import { RocksDbMemtables } from './memtables.ts'
import { ReadBatcher } from './read-batcher.ts'
import { forgetUncleanStarts, recoverDatabase } from './recovery.ts'
import { chunkBytes, countAll, RocksDbView, scanAll, viewChunkBytes } from './scan.ts'
import { readStats } from './stats.ts'

const MiB = 1 << 20
const failureCheckMs = 500
/** A clean stop waits up to a second for a memtable's flush. */
const flushCheckMs = 20
const flushChecksMax = 50
/** A block holds one or two rows of this size, so caching the block costs more than it saves for other rows. */
const largeRowBytes = 2_000

/**
 * What a cursor fetches. It never needs both keys and values, because each value contains its key (see
 * row-envelope.ts).
 */
type Columns = 'keys' | 'values' | 'none'

export interface RocksDbTuning {
  /** The memory limit of the process, which scales the default sizes. */
  readonly memoryBytes?: number | undefined
  /** The size of the cache of uncompressed blocks. */
  readonly cacheBytes: number
  /** The size of a memtable. Two may be in memory at once. */
  readonly writeBufferBytes: number
  readonly blockBytes: number
  readonly compression: 'snappy' | 'none'
  readonly openFilesMax: number
  /** Enables RocksDB's own `LOG` file for debugging. RocksDB keeps one file per start. */
  readonly infoLogLevel: OpenOptions['infoLogLevel'] | 'none'
}

/** Chosen by measuring with `test/bench/storage.ts`. */
const defaultTuning: RocksDbTuning = {
  cacheBytes: 8 * MiB,
  writeBufferBytes: 16 * MiB,
  blockBytes: 4 << 10,
  compression: 'snappy',
  openFilesMax: openFileBudget.storage,
  infoLogLevel: 'none',
}

/** The buffers have their default sizes from this memory limit upwards. */
const fullSizeMemoryBytes = 384 * MiB

/** Sizes the buffers for a memory limit. The package cannot change them while the database is open. */
function scaleTuning(memoryBytes = fullSizeMemoryBytes): Partial<RocksDbTuning> {
  const scale = (bytes: number): number => Math.floor(bytes * Math.min(1, memoryBytes / fullSizeMemoryBytes))
  return { cacheBytes: scale(defaultTuning.cacheBytes), writeBufferBytes: scale(defaultTuning.writeBufferBytes) }
}

/** The key that `sync` writes if no packed row has been written yet. */
const syncMarkerKey = spaceKey('engine', 'sync')

/**
 * @throws StorageError `NotLoadable`, `NotWritable`, `Locked`, `Unsupported` or `Damaged`
 */
export async function openRocksDb(directory: string, tuning: Partial<RocksDbTuning> = {}): Promise<Engine> {
  const binding = loadRocksDb()
  const { isNew } = await prepareDirectory(directory)
  const options = openOptions({ ...defaultTuning, ...scaleTuning(tuning.memoryBytes), ...tuning })
  const open = (how: OpenOptions): Promise<RocksDbHandle> => {
    return RocksDbHandle.open(binding, directory, how).catch((error: Error) => {
      throw translateOpenError(error, directory)
    })
  }
  const cleanStop = await CleanStop.check(directory).catch((error: Error) => {
    throw isDataLoss(error) ? damageError(directory, error.message, error) : notWritableError(directory, error)
  })
  let damage: StorageError | undefined
  if (!isNew) {
    // Files that another process is writing look damaged, and must not be truncated. This trial open always fails, but
    // it fails with `Locked` if such a process exists.
    await open({ ...options, errorIfExists: true }).catch((error: StorageError) => {
      if (error.failure === 'Locked') throw error
    })
    damage = await recoverDatabase(directory).catch((error: Error) => {
      throw error instanceof StorageError ? error : notWritableError(directory, error)
    })
  }
  const handle = await open(options)
  try {
    // RocksDB assigns each database a unique id on creation.
    const name = await realFiles.readFile(join(directory, 'IDENTITY'))
    const identity = await realFiles.identify?.(directory)
    const engine = new RocksDbEngine({ handle, directory, options, name, cleanStop, identity })
    engine.damage.report(damage)
    return engine
  } catch (error) {
    await handle.close()
    throw translateOpenError(toError(error), directory)
  }
}

/** A scan reads each block and each table file once, so caches would only cost memory and descriptors. */
const scanTuning: RocksDbTuning = { ...defaultTuning, cacheBytes: MiB, openFilesMax: 20 }

/**
 * Checks a copy made by `copyFiles`, and opens it read-only. RocksDB then only adds an IDENTITY file, and starts no
 * background work.
 * @throws Error that names a damaged, missing or extra file
 */
export async function openRocksDbCopy(directory: string, verify: VerifyOptions): Promise<Engine> {
  await verifyDatabaseFiles(directory, verify)
  const options = { ...openOptions(scanTuning), createIfMissing: false, readOnly: true }
  const handle = await RocksDbHandle.open(loadRocksDb(), directory, options)
  return new RocksDbEngine({ handle, directory, options, name: Buffer.alloc(0) })
}

async function prepareDirectory(directory: string): Promise<{ readonly isNew: boolean }> {
  const names = await makeAndList(directory)
  // RocksDB treats a directory without CURRENT as new, and would create an empty database among the old files.
  const old = findDatabaseFile(names)
  if (old !== undefined && !names.includes('CURRENT'))
    throw damageError(directory, `${old} exists, but CURRENT is missing`)
  return { isNew: old === undefined }
}

async function makeAndList(directory: string): Promise<readonly string[]> {
  try {
    await realFiles.makeDirectory(directory)
    return await realFiles.list(directory)
  } catch (error) {
    throw error instanceof Error ? notWritableError(directory, error) : error
  }
}

function openOptions(tuning: RocksDbTuning): OpenOptions {
  const { infoLogLevel } = tuning
  return {
    createIfMissing: true,
    errorIfExists: false,
    readOnly: false,
    compression: tuning.compression === 'snappy',
    cacheSize: tuning.cacheBytes,
    writeBufferSize: tuning.writeBufferBytes,
    blockSize: tuning.blockBytes,
    maxOpenFiles: tuning.openFilesMax,
    ...(infoLogLevel === undefined || infoLogLevel === 'none' ? {} : { infoLogLevel }),
  }
}

interface OpenedDatabase {
  readonly handle: RocksDbHandle
  readonly directory: string
  readonly options: OpenOptions
  readonly name: Buffer
  readonly cleanStop?: CleanStop
  readonly identity?: string | undefined
}

class RocksDbEngine implements Engine {
  readonly damage = new DamageLatch()
  readonly kind = 'rocksdb'
  readonly directory: string
  readonly checkpointStorage: CheckpointStorage
  readonly lastStop: LastStop
  readonly liveFiles: RocksDbLiveFiles
  readonly memtables: RocksDbMemtables
  readonly #backgroundErrors: BackgroundErrors
  /** Undefined for a read-only copy. */
  readonly #cleanStop: CleanStop | undefined
  /** The first failed read. */
  #reasonToCount: string | undefined
  readonly #readErrors: ReadErrors
  readonly #handle: RocksDbHandle
  readonly #files: Files
  readonly #reads = new ReadBatcher((keys) => this.#readRound(keys))
  /** True if the rows of the last round were large. The next round's probably are too. */
  #readsLargeRows = false
  readonly #sealer = new RowSealer()
  /** The tail of the write queue. Writes are serialized because the thread pool would reorder concurrent ones. */
  #lastWrite: Promise<unknown> = Promise.resolve()
  #closed: Promise<void> | undefined
  #failure: StorageError | undefined
  /** Rejects the calls in flight, which may never return once RocksDB has failed. */
  readonly #waiting = new Set<(failure: StorageError) => void>()
  /** The key immediately after the last packed row written. No row ever has this key. */
  #keyAfterLastRow: Buffer | undefined

  constructor({ handle, directory, options, name, cleanStop, identity }: OpenedDatabase) {
    this.#handle = handle
    this.#files = guardDirectory(realFiles, directory, identity)
    this.#cleanStop = cleanStop
    this.lastStop = cleanStop?.lastStop ?? { unproven: 'the database is a copy' }
    this.directory = directory
    this.#readErrors = new ReadErrors(directory, (error) => {
      this.#reasonToCount ??= error.message
      this.damage.report(error)
      void this.#withdrawRunRecord()
    })
    this.damage.listen(() => void this.#withdrawRunRecord())
    const fail = (failure: StorageError): void => this.#fail(failure)
    this.liveFiles = new RocksDbLiveFiles({
      directory,
      identity,
      handle,
      fail,
      damage: this.damage,
      pauseWrites: (work) => this.#runBetweenWrites(work),
      flush: () => this.#replaceLog(),
    })
    const findDamagedTable = () => this.liveFiles.findDamagedTable()
    this.#backgroundErrors = new BackgroundErrors({
      directory,
      handle,
      writeBufferBytes: options.writeBufferSize,
      damage: this.damage,
      findDamagedTable,
      fail,
    })
    this.memtables = new RocksDbMemtables({
      handle,
      writeBufferBytes: options.writeBufferSize,
      freeDiskBytes: () => readFreeBytes(realFiles, directory),
      backgroundErrors: this.#backgroundErrors,
      unusedKey: () => this.#keyAfterLastRow ?? syncMarkerKey,
      writeNoOps: (ops) => this.#write(ops, { sync: false, changesData: false }),
      compact: (key) => this.#raceWithFailure(() => handle.compactRange(key, key)),
      throwIfFailed: () => this.#throwIfFailed(),
    })
    this.checkpointStorage = new CheckpointFile(this.#files, directory, {
      owner: name,
      onSyncFailed: (error) => this.#fail(writeFailedError(directory, error.message, error)),
    })
  }

  get failure(): StorageError | undefined {
    this.#checkBackgroundErrors()
    return this.#failure
  }

  get isStuck(): boolean {
    return this.#failure !== undefined && this.#handle.isBusy
  }

  #checkBackgroundErrors(): void {
    if (this.#failure === undefined) this.#backgroundErrors.poll()
  }

  /** Waits until the cause of a background error is known, if there is one. */
  async #throwIfFailed(): Promise<void> {
    const { failure } = this
    const { diagnosis } = this.#backgroundErrors
    if (failure === undefined && diagnosis !== undefined) await diagnosis
    if (this.#failure !== undefined) throw this.#failure
  }

  write(ops: readonly EngineWrite[], options: { readonly sync?: boolean } = {}): Promise<void> {
    const last = ops.at(-1)?.packed
    if (last !== undefined) this.#keyAfterLastRow = Buffer.concat([getPackedKey(last), Buffer.of(0)])
    return this.#write(ops, { sync: options.sync === true, changesData: true })
  }

  #write(ops: readonly EngineWrite[], how: { readonly sync: boolean; readonly changesData: boolean }): Promise<void> {
    return this.#enqueueWrite(async () => {
      await this.#handle.write(ops, this.#sealer, how.sync)
      this.memtables.onWritten(ops.length, how)
    })
  }

  async get(key: Buffer): Promise<Buffer | undefined> {
    const [value] = await this.getMany([key])
    return value
  }

  async getMany(keys: readonly Buffer[]): Promise<(Buffer | undefined)[]> {
    const rows = await this.#readSealed(keys)
    return keys.map((key, i) => this.#verify(key, rows[i]))
  }

  /** Returns the extra data that was stored with a row, apart from its value. */
  async readRowNote(key: Buffer): Promise<Buffer | undefined> {
    const [sealed] = await this.#readSealed([key])
    this.#verify(key, sealed)
    return sealed === undefined ? undefined : getRowNote(sealed)
  }

  #readSealed(keys: readonly Buffer[]): Promise<(Buffer | undefined)[]> {
    this.#mustBeOpen()
    for (const key of keys) assertValidKey(key)
    return this.#reads.read(keys).catch((error: unknown) => {
      throw this.#readErrors.translate(error)
    })
  }

  async #readRound(keys: readonly Buffer[]): Promise<(Buffer | undefined)[]> {
    const rows = await this.#handle.getMany(keys, { fillCache: !this.#readsLargeRows })
    const bytes = rows.reduce((sum, row) => sum + (row?.length ?? 0), 0)
    this.#readsLargeRows = bytes >= rows.length * largeRowBytes
    noteBufferGarbage(bytes)
    return rows
  }

  /** Returns the value of a sealed row, or undefined if there is no row. */
  #verify(key: Buffer, sealed: Buffer | undefined): Buffer | undefined {
    if (sealed === undefined) return undefined
    const value = unsealValue(key, sealed)
    if (value !== undefined) return value
    throw this.#readErrors.corruption(`the row with key ${key.toString('hex')} fails its checksum`)
  }

  scan(options: ScanOptions): AsyncIterable<readonly Row[]> {
    const columns = options.keysOnly ? 'keys' : 'values'
    return scanAll(this.#cursor({ ...options, columns }, options.chunkBytes), options, this.#readErrors)
  }

  /** Fetches neither keys nor values, because each would allocate a Buffer. */
  async count(range: KeyRange): Promise<number> {
    return countAll(this.#cursor({ ...range, columns: 'none' }), this.#readErrors)
  }

  view(range: KeyRange = allKeys): EngineView {
    return new RocksDbView(this.#cursor({ ...range, columns: 'values' }, viewChunkBytes), range, this.#readErrors)
  }

  async deleteRange({ from, to }: KeyRange): Promise<void> {
    const cleared = this.#enqueueWrite(() => this.#handle.clear(from, to))
    // The number of deletions is unknown, so `memtables` tracks them through the write that follows.
    await Promise.all([cleared, this.write([{ key: syncMarkerKey, value: undefined }])])
  }

  /**
   * A synced write makes RocksDB sync its log, and with it all earlier writes. The write is a no-op: it deletes a
   * nonexistent key next to the newest row. A fixed key would make the key ranges of RocksDB's files overlap, which
   * causes compactions (see `src/storage/README.md`).
   */
  sync(): Promise<void> {
    const key = this.#keyAfterLastRow
    const op = key === undefined ? { key: syncMarkerKey, value: Buffer.alloc(0) } : { key, value: undefined }
    return this.#write([op], { sync: true, changesData: false })
  }

  async compact({ from, to }: KeyRange = allKeys): Promise<void> {
    this.#mustBeOpen()
    const errorsBefore = this.#backgroundErrors.count
    await this.#raceWithFailure(() => this.#handle.compactRange(from, to))
    // The package does not report whether the compaction succeeded.
    await this.#throwIfFailed()
    if (this.#backgroundErrors.count > errorsBefore) throw await this.#backgroundErrors.findCause()
  }

  /** RocksDB starts a new log only if it has something to flush. */
  async #replaceLog(): Promise<void> {
    await this.write([{ key: syncMarkerKey, value: Buffer.alloc(0) }])
    await this.memtables.flush()
  }

  async copyFiles<T>(directory: string, readState: () => Promise<T>): Promise<T> {
    if (await this.#runBetweenWrites(() => this.liveFiles.lacksLog())) await this.#replaceLog()
    const pauseWrites = <R>(work: () => Promise<R>): Promise<R> => this.#runBetweenWrites(work)
    const state = await copyDatabase({ from: this.directory, to: directory, pauseWrites, readState })
    // After a close, another database may have taken over this directory and its file names.
    this.#mustBeOpen()
    // After a failed write, RocksDB's log may not hold the state that reads return.
    await this.#throwIfFailed()
    return state
  }

  sizes(): EngineSizes {
    this.#mustBeOpen()
    const memory = this.#handle.property('cur-size-all-mem-tables')
    return {
      totalBytes: this.#handle.property('total-sst-files-size') + memory,
      liveBytes: this.#handle.property('estimate-live-data-size') + memory,
    }
  }

  stats(): EngineStats {
    this.#mustBeOpen()
    return readStats(
      (name) => this.#handle.property(name),
      (name) => this.#handle.textProperty(name),
    )
  }

  async recordVerifiedStart(): Promise<void> {
    // The iterators of the macOS binary skip block checksums, so a damaged block can hide a row that only a count misses.
    if (process.platform !== 'darwin') await this.#cleanStop?.runRecord.write(this.#files)
  }

  /** A record that remains, as on a disk that has become read-only, must still pass all its checks. */
  async #withdrawRunRecord(): Promise<void> {
    await Promise.allSettled([this.#cleanStop?.runRecord.withdraw(this.#files)])
  }

  async recordStopAndClose(appliedIndex: number): Promise<string | undefined> {
    this.#mustBeOpen()
    const cleanStop = defined(this.#cleanStop, 'a member does not run on a read-only copy')
    await this.#lastWrite
    // An unfinished flush leaves two live logs, and the loss of the older one would not change the applied index.
    const isFlushing = (): boolean => this.#handle.property('num-immutable-mem-table') > 0
    for (let i = 0; i < flushChecksMax && this.failure === undefined && isFlushing(); i++) await pause(flushCheckMs)
    this.#checkBackgroundErrors()
    await this.#backgroundErrors.diagnosis
    const obstacle =
      (this.#failure ?? this.damage.first)?.message ??
      this.#reasonToCount ??
      (isFlushing() ? 'a flush was not finished in time' : undefined)
    const reason = obstacle ?? (await cleanStop.record(this.#files, appliedIndex, () => this.close()))
    await this.close()
    return reason
  }

  close(): Promise<void> {
    this.#closed ??= this.#lastWrite.then(async () => {
      const failed =
        this.failure !== undefined ||
        (this.#backgroundErrors.diagnosis !== undefined && this.damage.first === undefined)
      await this.#withdrawRunRecord()
      await this.#handle.close({ failed })
      // A file that remains, as on a disk that has become read-only, costs a verification at most.
      if (this.#cleanStop !== undefined) await Promise.allSettled([forgetUncleanStarts(this.#files, this.directory)])
    })
    return this.#closed
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #cursor(
    { from, to, reverse = false, columns }: KeyRange & { reverse?: boolean; columns: Columns },
    stepBytes = chunkBytes,
  ): Cursor {
    this.#mustBeOpen()
    return this.#handle.cursor({
      gte: from,
      lt: to,
      reverse,
      keys: columns === 'keys',
      keyAsBuffer: columns === 'keys',
      values: columns === 'values',
      valueAsBuffer: columns === 'values',
      // A full scan would evict the blocks that point reads need.
      fillCache: false,
      highWaterMark: stepBytes,
    })
  }

  #enqueueWrite(write: () => Promise<void>): Promise<void> {
    return this.#runBetweenWrites(() => this.#writeOrFail(write))
  }

  async #runBetweenWrites<T>(work: () => Promise<T>): Promise<T> {
    this.#mustBeOpen()
    const done = this.#lastWrite.then(work)
    this.#lastWrite = done.catch(() => undefined) // the caller receives the error below
    return await done
  }

  /**
   * Without `paranoid_checks`, RocksDB continues after a failed write or sync of its log. The next sync then reports
   * success, but all later writes are lost: recovery finds two batches with the same sequence number and stops at the
   * second. The first failure must therefore fail the engine.
   */
  async #writeOrFail(write: () => Promise<void>): Promise<void> {
    try {
      await this.#raceWithFailure(write)
    } catch (error) {
      const translated = translateWriteError(error, this.directory)
      if (translated instanceof StorageError && translated.failure !== 'Closed') this.#fail(translated)
      throw translated
    }
    await this.#throwIfFailed()
  }

  /**
   * Runs a call, but rejects as soon as the engine fails. Writes and compactions wait for a memtable flush, and hang
   * forever if that flush fails.
   */
  #raceWithFailure(begin: () => Promise<void>): Promise<void> {
    // RocksDB does not report a background error; it has to be polled.
    const poll = setInterval(() => this.#checkBackgroundErrors(), failureCheckMs)
    return new Promise<void>((resolve, reject) => {
      if (this.#failure !== undefined) throw this.#failure
      this.#waiting.add(reject)
      begin()
        .then(resolve, reject)
        .finally(() => this.#waiting.delete(reject))
    }).finally(() => clearInterval(poll))
  }

  #fail(failure: StorageError): void {
    if (this.#failure !== undefined) return
    this.#failure = failure
    this.damage.report(failure)
    void this.#withdrawRunRecord()
    for (const reject of this.#waiting) reject(failure)
    // A worker thread opens only read-only copies, whose calls never wait for a flush.
    if (!isMainThread) return
    // Process exit waits for the thread pool, so a blocked thread would hang the process forever.
    process.once('exit', () => {
      if (this.#handle.isBusy) killProcess()
    })
  }

  #mustBeOpen(): void {
    if (this.#closed === undefined) return
    throw new StorageError('Closed', this.directory, `the storage engine in ${this.directory} is closed`)
  }
}
