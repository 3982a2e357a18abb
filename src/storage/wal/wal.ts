/**
 * The write-ahead log (WAL): the Raft log on disk.
 *
 * Appends are encoded immediately and collected in a batch while the previous batch is being written. The whole batch
 * is then persisted in one durable write (group commit). Only one write is in flight at a time, so after a crash every
 * flush except the last is known to be complete. flush-marker.ts relies on this.
 *
 * The first failed write or sync fails the log permanently: all pending and later calls are rejected with
 * `WalWriteError`.
 */
import { join } from 'node:path'
import { assert, BrokenInvariant, defined } from '../../base/assert.ts'
import type { Clock } from '../../platform/io/clock.ts'
import { errorCode, type Files, type OpenFile } from '../../platform/io/files.ts'
import { RecordBatch } from './batch.ts'
import { type CoveredSegment, listCoveredSegments, readHeaders } from './covered-segments.ts'
import {
  emptyHardState,
  type HardState,
  type LogEntry,
  type LogSlot,
  type LogWrite,
  noSnapshot,
  type SnapshotMarker,
} from './entry.ts'
import { WalClosedError, WalWriteError } from './errors.ts'
import { LogHistory } from './history.ts'
import { LogIndex } from './log-index.ts'
import { listSegments, type RecoveredLog, type RecoveredSegment, readLog, type TornTail } from './reader.ts'
import {
  type LogState,
  stateAfterEntry,
  stateAfterReceivedSnapshot,
  validateEntry,
  validateHardState,
  validateLocalSnapshot,
  validateReceivedSnapshot,
} from './replay.ts'
import { encodeHeader, isTemporaryName, type SegmentHeader, segmentName, temporaryName } from './segment.ts'
import type { WrittenSegment } from './verify-segment.ts'

const MiB = 1024 * 1024

/**
 * Preallocation: when a flush uses up the preallocated space, this many zeros are written along with it. Later small
 * flushes then overwrite existing blocks, so their sync does not wait for the file system's journal.
 *
 * Mean latency of a durable write on ext4, including the zeros, compared with 0.29 ms without preallocation: 0.18 ms
 * for 4 KiB, 0.23 ms for 16 KiB, 0.24 ms for 32 KiB, and no gain for 64 KiB. With 1 MiB of zeros the mean is no better,
 * and one write in a hundred takes 3 ms.
 */
const preparedBytes = 256 * 1024
/** Larger flushes do not preallocate, because the zeros would double the bytes written. */
const maxPreallocatingFlushBytes = 32 * 1024
const firstBufferBytes = 64 * 1024

export interface WalOptions {
  readonly files: Files
  readonly clock: Clock
  readonly directory: string
  /** The size at which the next segment starts. Defaults to 64 MiB, and may be up to 1 GiB. */
  readonly segmentBytes?: number | undefined
  /** Bytes to preallocate for small flushes. Defaults to 256 KiB, and 0 disables preallocation. */
  readonly preparedBytes?: number | undefined
  /** Resolve without syncing. A power failure can then lose acknowledged writes. For tests only. */
  readonly unsafeNoFsync?: boolean | undefined
  /**
   * True if the member has the fast path enabled. Other members then rely on it to recover fast commits, so the log
   * switches to the fast path format immediately, and releases without the fast path reject it. If false, the log is
   * converted back once all its fast path records are committed.
   */
  readonly fastPath?: boolean | undefined
  /** Called with the duration of each durable write. The write and its fdatasync are a single call. */
  readonly onFsync?: ((seconds: number) => void) | undefined
  /** Called with the size, entry count and duration of each flush. */
  readonly onWrite?: ((bytes: number, entries: number, seconds: number) => void) | undefined
}

export interface OpenedWal {
  readonly wal: Wal
  /** The metadata passed to `create`. */
  readonly metadata: Buffer
  readonly hardState: HardState
  /** Index and term are 0 if there is no snapshot. */
  readonly snapshot: SnapshotMarker
  /** Consecutive entries, starting at `snapshot.index + 1`. */
  readonly entries: LogEntry[]
  /** The slots at uncommitted indexes. */
  readonly slots: LogSlot[]
  /** True if a release without the fast path would reject this log. */
  readonly needsFastPath: boolean
  /** The torn last flush that was truncated, if any. */
  readonly tornTail: TornTail | undefined
  /** The unneeded segments that were deleted because one of them was damaged. */
  readonly skipped: RecoveredLog['skipped']
}

/** `pendingBytes`, `segments` and `lastIndex` are gauges. The other fields are counters. */
export interface WalStats {
  fsyncCount: number
  flushCount: number
  bytesWritten: number
  entriesWritten: number
  /** The size of the records waiting to be flushed. */
  pendingBytes: number
  segments: number
  lastIndex: number
}

/** One durable write. */
export interface Flush {
  /** The segment's sequence number. */
  readonly segment: number
  readonly bytes: number
  /** The number of entries in the flush. */
  readonly records: number
  /** On the monotonic clock. */
  readonly startMs: number
  readonly endMs: number
}

/** The segment being written. */
interface OpenSegment {
  readonly file: OpenFile
  readonly path: string
  readonly sequence: number
  /** The offset of the next flush. */
  end: number
  /** The end of the preallocated space. */
  preallocatedEnd: number
}

interface WalInitialState {
  readonly metadata: Buffer
  readonly state: LogState
  readonly chain: number
  readonly segments: readonly RecoveredSegment[]
  readonly current: OpenSegment
  readonly index: LogIndex
  readonly covered?: readonly CoveredSegment[]
  readonly slots?: readonly LogSlot[]
}

export class Wal {
  readonly history: LogHistory
  readonly #options: WalOptions
  readonly #segmentBytes: number
  readonly #preallocationZeros: Buffer
  readonly #metadata: Buffer
  /** Oldest first. The last one is `#current`. */
  readonly #segments: { path: string; sequence: number; highestIndex: number; bytes: number }[]
  /** The segments up to this sequence number are deleted as soon as a snapshot marker covers them. */
  #retiredSequence = -1
  /** No uncommitted slot has a higher index. A slot can be beyond the last entry. */
  #highestSlotIndex = 0
  #current: OpenSegment
  /** The state that would survive a power failure. */
  #durable: { state: LogState; chain: number }
  #filling: RecordBatch
  #spare: Buffer | undefined
  /** The write loop, while it is running. It never rejects: errors are stored in `#failure`. */
  #writing: Promise<void> | undefined
  #releasing: Promise<unknown> = Promise.resolve()
  #failure: WalWriteError | BrokenInvariant | undefined
  #closing: Promise<void> | undefined
  #lastFlush: Flush | undefined
  readonly #counters = { fsyncCount: 0, flushCount: 0, bytesWritten: 0, entriesWritten: 0 }

  /** True if `directory` contains a log. */
  static async exists(files: Files, directory: string): Promise<boolean> {
    return (await listSegments(files, directory)).length > 0
  }

  /**
   * Creates a new log, and its directory if needed. Resolves once the log is durable.
   * @param metadata identifies the log's owner; it never changes and is returned by `open`
   * @throws Error if a log already exists
   */
  static async create(options: WalOptions & { readonly metadata: Buffer }): Promise<Wal> {
    const { files, directory, metadata } = options
    await files.makeDirectory(directory)
    if (await Wal.exists(files, directory)) throw new Error(`a Raft log already exists in ${directory}`)
    await removeUnfinished(files, directory)
    const state: LogState = { hardState: emptyHardState, snapshot: noSnapshot, lastIndex: 0 }
    const header = buildSegmentHeader({ sequence: 0, previousBytes: 0, state, chain: 0, metadata })
    const current = await createSegment(options, header)
    const segments = [{ path: current.path, sequence: 0, highestIndex: 0, bytes: current.end }]
    const index = new LogIndex(header)
    return new Wal(options, { metadata: Buffer.from(metadata), state, chain: 0, segments, current, index })
  }

  /** Lists the segments that a start does not need, by the snapshot marker in the last header, which is known to be durable. */
  static async listCovered({ files, directory }: Pick<WalOptions, 'files' | 'directory'>): Promise<CoveredSegment[]> {
    const headers = (await readHeaders(files, directory, await listSegments(files, directory))) ?? []
    return listCoveredSegments(directory, headers, headers.at(-1)?.snapshot.index ?? 0)
  }

  /**
   * Deletes the segments of `listCovered` without writing to any file, so it works on a full disk.
   * @returns the number of segments deleted
   */
  static async deleteCovered({ files, directory }: Pick<WalOptions, 'files' | 'directory'>): Promise<number> {
    const covered = await Wal.listCovered({ files, directory })
    for (const { path } of covered) await deleteSegment({ files, directory }, path)
    return covered.length
  }

  /**
   * Recovers the log in `directory`, truncates a torn last flush, and opens the log for appending.
   * @throws WalCorruptError with the file, offset and remedy; no file is modified in that case
   */
  static async open(options: WalOptions): Promise<OpenedWal> {
    const { files, directory } = options
    if (!(await Wal.exists(files, directory))) throw new Error(`there is no Raft log in ${directory}`)
    const found = await readLog(files, directory)
    await removeUnfinished(files, directory)
    const current = await continueSegment(options, found)
    const wal = new Wal(options, { ...found, current })
    const { metadata, state, entries, slots, tornTail, skipped } = found
    try {
      // Only now is the snapshot marker that covers these segments known to be durable.
      for (const path of skipped?.paths ?? []) await deleteSegment(options, path)
      const needsFastPath = await wal.#convertFastPathFormat(found)
      return {
        wal,
        metadata,
        hardState: state.hardState,
        snapshot: state.snapshot,
        entries,
        slots,
        needsFastPath,
        tornTail,
        skipped,
      }
    } catch (error) {
      await wal.#current.file.close()
      throw wal.#fail(error)
    }
  }

  private constructor(options: WalOptions, initial: WalInitialState) {
    const { metadata, state, chain, segments, current, index, covered, slots = [] } = initial
    this.#options = options
    this.history = new LogHistory(options.files, index, covered)
    this.#segmentBytes = options.segmentBytes ?? 64 * MiB
    assert(
      this.#segmentBytes > 0 && this.#segmentBytes <= 1024 * MiB,
      'the segment size is between 1 byte and 1 GiB',
      this.#segmentBytes,
    )
    this.#preallocationZeros = Buffer.alloc(options.unsafeNoFsync ? 0 : (options.preparedBytes ?? preparedBytes))
    this.#metadata = metadata
    this.#segments = segments.map((segment) => ({ ...segment }))
    this.#trackSlots(slots)
    this.#current = current
    this.#durable = { state, chain }
    this.#filling = new RecordBatch({ bytes: Buffer.allocUnsafeSlow(firstBufferBytes), chain, state })
  }

  get stats(): WalStats {
    const { state, recordBytes } = this.#filling
    return { ...this.#counters, pendingBytes: recordBytes, segments: this.#segments.length, lastIndex: state.lastIndex }
  }

  get segmentCount(): number {
    return this.#segments.length
  }

  get directory(): string {
    return this.#options.directory
  }

  /** Oldest first, without the retired ones. */
  get segments(): readonly WrittenSegment[] {
    return this.#segments
      .filter(({ sequence }) => sequence > this.#retiredSequence)
      .map(({ path, sequence, bytes }) => ({ path, sequence, bytes, isClosed: sequence < this.#current.sequence }))
  }

  /** True until `release` deletes the segment, even if it is retired. */
  holds(path: string): boolean {
    return this.#segments.some((segment) => segment.path === path)
  }

  /** True from the call of `retire` until `release` deletes the retired segments. */
  get hasRetiredSegments(): boolean {
    return (this.#segments[0]?.sequence ?? 0) <= this.#retiredSequence
  }

  /** The index that a snapshot marker must reach for `release` to delete the retired segments, if there are any. */
  get retiredIndex(): number | undefined {
    if (!this.hasRetiredSegments || this.#current.sequence <= this.#retiredSequence) return undefined
    const written = highestIndexOf(this.#segments.filter(({ sequence }) => sequence <= this.#retiredSequence))
    // A new leader may have discarded entries, and an idle cluster never reaches their indexes again.
    return Math.min(written, Math.max(this.#durable.state.lastIndex, this.#highestSlotIndex))
  }

  /** The most recently completed flush. When an append resolves, this is the flush that made it durable. */
  get lastFlush(): Flush | undefined {
    return this.#lastFlush
  }

  get isWriting(): boolean {
    return this.#writing !== undefined
  }

  /** The error that failed the log, or undefined while the log is healthy. */
  get failure(): WalWriteError | BrokenInvariant | undefined {
    return this.#failure
  }

  /**
   * Appends to the log in call order. The data is copied before this method returns.
   *
   * Resolves once the write is durable. If `mustSync` is false, it resolves immediately and the write is persisted by a
   * later flush or by `close`. The log applies no backpressure, so callers must bound `stats.pendingBytes`.
   * @throws WalWriteError or WalClosedError, as a rejection; BrokenInvariant if the write is invalid for this log
   */
  append(write: LogWrite): Promise<void> {
    const rejection = this.#unavailableError()
    if (rejection !== undefined) return Promise.reject(rejection)
    checkWrite(this.#filling.state, write)
    this.#filling.add(write)
    if (write.slots !== undefined) this.#trackSlots(write.slots)
    if (write.snapshot !== undefined) this.history.restart(write.snapshot)
    this.history.index.onAppend(write.entries)
    return write.mustSync ? this.#flushed() : Promise.resolve()
  }

  /** Makes a durable write that changes nothing, so that `lastFlush` shows the speed of an idle disk. */
  rewriteHardState(): Promise<void> {
    return this.append({ entries: [], hardState: this.#filling.state.hardState, mustSync: true })
  }

  /**
   * Records that a local snapshot covers everything up to its index. Later entries are kept. Resolves once the marker
   * is durable. A snapshot received from the leader goes through `append` instead.
   */
  markSnapshot(mark: SnapshotMarker): Promise<void> {
    const rejection = this.#unavailableError()
    if (rejection !== undefined) return Promise.reject(rejection)
    const fault = validateLocalSnapshot(this.#filling.state, mark)
    assert(fault === undefined, `the snapshot is within the log: ${fault}`)
    this.#filling.addSnapshot(mark)
    return this.#flushed()
  }

  /**
   * Deletes the oldest segments whose entries are all at or below both `index` and the last durable snapshot marker.
   * Retired segments need only the marker. The current segment is never deleted.
   * @returns the number of segments deleted
   */
  release(index: number): Promise<number> {
    const rejection = this.#unavailableError()
    if (rejection !== undefined) return Promise.reject(rejection)
    const released = this.#releasing.then(() => this.#release(index))
    // The caller receives any error. The next release only needs to run after this one.
    this.#releasing = released.catch(() => undefined)
    return released
  }

  /**
   * Stops using a damaged segment and all older ones. Resolves once a later segment holds the term and the vote. The
   * log is intact again when a snapshot marker has reached `retiredIndex` and `release` has deleted the segments.
   */
  async retire(sequence: number): Promise<void> {
    const rejection = this.#unavailableError()
    if (rejection !== undefined) throw rejection
    this.#retiredSequence = Math.max(this.#retiredSequence, sequence)
    // The write loop switches segments after it resolves a flush, so only the second flush proves the switch.
    await this.#flushed()
    if (this.#current.sequence <= sequence) await this.append({ entries: [], mustSync: true })
  }

  /** Flushes pending writes and closes the log. Later appends are rejected. A second call waits for the first. */
  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  /**
   * Converts the files to match `WalOptions.fastPath`. Returns true if they use the fast path format afterwards. Even a committed entry
   * keeps its mark, which tells a leader not to end an append inside a term's start. A clean stop leaves no such entry.
   */
  async #convertFastPathFormat({ fastPath, entries, slots }: RecoveredLog): Promise<boolean> {
    if (this.#options.fastPath) {
      if (!fastPath.lastHeader) await this.#switchSegment()
      return true
    }
    if (!fastPath.anywhere) return false
    if (slots.length > 0 || entries.some(({ mark }) => mark !== undefined)) return true
    await this.#rewrite(entries)
    return false
  }

  /**
   * Replaces all segments with a new one. `entries` are appended to the new segment in a single flush before the old
   * segments are deleted, so a crash at any point loses nothing.
   */
  async #rewrite(entries: readonly LogEntry[]): Promise<void> {
    const old = this.#segments.length
    await this.#switchSegment()
    await this.append({ entries, mustSync: true })
    await this.#writing
    for (let i = 0; i < old; i++) await this.#deleteOldest()
  }

  async #deleteOldest(): Promise<void> {
    const { path, sequence } = defined(this.#segments.shift(), 'a log has a segment')
    this.history.discard(sequence)
    await deleteSegment(this.#options, path)
  }

  #trackSlots(slots: readonly LogSlot[]): void {
    for (const { index } of slots) this.#highestSlotIndex = Math.max(this.#highestSlotIndex, index)
  }

  #unavailableError(): Error | undefined {
    return this.#failure ?? (this.#closing && new WalClosedError(this.#options.directory))
  }

  #flushed(): Promise<void> {
    const written = this.#filling.written()
    // Start from a microtask, so that all appends from this tick share a flush.
    this.#writing ??= Promise.resolve().then(() => this.#write())
    return written
  }

  async #write(): Promise<void> {
    let batch = this.#filling
    try {
      while (this.#filling.isAwaited) {
        batch = this.#filling
        // An empty batch only had to wait for the previous flush.
        if (!batch.isEmpty) await this.#flush(batch)
        batch.resolve()
        // Resolve the waiters first, because switching segments takes a few milliseconds.
        const { end, sequence } = this.#current
        if (end >= this.#segmentBytes || sequence <= this.#retiredSequence) await this.#switchSegment()
      }
    } catch (error) {
      const failure = this.#fail(error)
      batch.reject(failure)
      this.#filling.reject(failure)
    } finally {
      this.#writing = undefined
    }
  }

  async #flush(batch: RecordBatch): Promise<void> {
    const { clock, unsafeNoFsync, onFsync, onWrite } = this.#options
    const segment = this.#current
    const { chain, state } = batch
    this.#filling = this.#nextBatch(batch)

    const bytes = batch.seal({ offset: segment.end, sequence: segment.sequence, chain: this.#durable.chain })
    const end = segment.end + bytes.length
    const preallocates =
      end > segment.preallocatedEnd && bytes.length <= maxPreallocatingFlushBytes && this.#preallocationZeros.length > 0
    const startMs = clock.monotonicMs()
    await segment.file.write(preallocates ? [bytes, this.#preallocationZeros] : [bytes], segment.end)
    const endMs = clock.monotonicMs()
    const seconds = (endMs - startMs) / 1000
    this.#lastFlush = { segment: segment.sequence, bytes: bytes.length, records: batch.entries, startMs, endMs }
    if (!unsafeNoFsync) {
      this.#counters.fsyncCount++
      onFsync?.(seconds)
    }
    onWrite?.(bytes.length, batch.entries, seconds)
    this.#counters.flushCount++
    this.#counters.bytesWritten += bytes.length
    this.#counters.entriesWritten += batch.entries
    if (batch.hasReceivedSnapshot) this.history.discard()
    const range = {
      path: segment.path,
      sequence: segment.sequence,
      offset: segment.end,
      end,
      chain: this.#durable.chain,
    }
    this.history.index.onFlush(range, batch.lowestIndex, state.lastIndex)
    segment.end = end
    const writtenEnd = preallocates ? end + this.#preallocationZeros.length : end
    segment.preallocatedEnd = Math.max(segment.preallocatedEnd, writtenEnd)
    const written = defined(this.#segments.at(-1), 'a log has a segment')
    written.bytes = end
    written.highestIndex = Math.max(written.highestIndex, batch.highestIndex)
    this.#durable = { state, chain }
    this.#spare = batch.takeBuffer()
  }

  #nextBatch({ chain, state }: RecordBatch): RecordBatch {
    const bytes = this.#spare ?? Buffer.allocUnsafeSlow(firstBufferBytes)
    this.#spare = undefined
    return new RecordBatch({ bytes, chain, state })
  }

  async #switchSegment(): Promise<void> {
    const before = this.#current
    const { state, chain } = this.#durable
    const sequence = before.sequence + 1
    const header = buildSegmentHeader({ sequence, previousBytes: before.end, state, chain, metadata: this.#metadata })
    const next = await createSegment(this.#options, { ...header, earlierSlotsEnd: highestIndexOf(this.#segments) + 1 })
    this.#current = next
    this.#segments.push({ path: next.path, sequence, highestIndex: 0, bytes: next.end })
    await before.file.close()
  }

  async #release(index: number): Promise<number> {
    if (this.#failure !== undefined) throw this.#failure
    const { retiredIndex } = this
    const markedIndex = this.#durable.state.snapshot.index
    const bound = Math.min(Math.max(index, retiredIndex ?? 0), markedIndex)
    const coveredSequence = retiredIndex !== undefined && retiredIndex <= markedIndex ? this.#retiredSequence : -1
    let released = 0
    try {
      for (;;) {
        const [first, second] = this.#segments
        if (first === undefined || second === undefined) return released
        if (first.highestIndex > bound && first.sequence > coveredSequence) return released
        await this.#deleteOldest()
        released++
      }
    } catch (error) {
      throw this.#fail(error)
    }
  }

  async #close(): Promise<void> {
    await this.history.close()
    await this.#releasing
    try {
      if (this.#failure === undefined && !this.#filling.isEmpty) await this.#flushed()
    } finally {
      await this.#writing
      await this.#current.file.close()
    }
  }

  #fail(error: unknown): WalWriteError | BrokenInvariant {
    this.#failure ??= error instanceof BrokenInvariant ? error : new WalWriteError(this.#current.path, error)
    return this.#failure
  }
}

async function deleteSegment(
  { files, directory, unsafeNoFsync }: Pick<WalOptions, 'files' | 'directory' | 'unsafeNoFsync'>,
  path: string,
): Promise<void> {
  await files.unlink(path).catch((error: unknown) => {
    if (errorCode(error) !== 'ENOENT') throw error
  })
  // Sync before deleting the next segment, or a crash could restore this one without its successor.
  if (!unsafeNoFsync) await files.syncDirectory(directory)
}

function highestIndexOf(segments: readonly RecoveredSegment[]): number {
  return segments.reduce((highest, { highestIndex }) => Math.max(highest, highestIndex), 0)
}

/** Validates the whole write before any part of it is buffered, which keeps writes atomic. */
function checkWrite(state: LogState, { snapshot, entries, hardState }: LogWrite): void {
  let after = state
  if (snapshot !== undefined) {
    const fault = validateReceivedSnapshot(after, snapshot)
    assert(fault === undefined, `a received snapshot is not older than the current one: ${fault}`)
    after = stateAfterReceivedSnapshot(after, snapshot)
  }
  const [first] = entries
  if (first !== undefined) {
    const fault = validateEntry(after, first)
    assert(fault === undefined, `entries follow the log: ${fault}`)
    for (let i = 1; i < entries.length; i++) {
      assert(
        entries[i]?.index === first.index + i,
        'entries of one write are consecutive',
        first.index,
        entries[i]?.index,
      )
    }
    after = stateAfterEntry(after, first.index + entries.length - 1)
  }
  if (hardState !== undefined) {
    const fault = validateHardState(after, hardState)
    assert(fault === undefined, `the hard state is valid for this log: ${fault}`)
  }
}

function buildSegmentHeader(end: {
  sequence: number
  previousBytes: number
  state: LogState
  chain: number
  metadata: Buffer
}): Omit<SegmentHeader, 'fastPath'> {
  const { sequence, previousBytes, state, chain, metadata } = end
  const { hardState, snapshot, lastIndex } = state
  return { sequence, firstIndex: lastIndex + 1, previousBytes, chain, hardState, snapshot, metadata }
}

/** Creates a segment atomically: after a crash, it either exists with a complete header or does not exist. */
async function createSegment(
  { files, directory, unsafeNoFsync, fastPath = false }: WalOptions,
  header: Omit<SegmentHeader, 'fastPath'>,
): Promise<OpenSegment> {
  const name = segmentName(header)
  const path = join(directory, name)
  const temporaryPath = join(directory, temporaryName(name))
  const bytes = encodeHeader({ ...header, fastPath })
  const file = await files.open(temporaryPath, { mode: 'create', durable: !unsafeNoFsync })
  try {
    await file.write([bytes], 0)
    if (!unsafeNoFsync) await file.sync()
    await files.rename(temporaryPath, path)
    if (!unsafeNoFsync) await files.syncDirectory(directory)
  } catch (error) {
    await file.close()
    throw error
  }
  return { file, path, sequence: header.sequence, end: bytes.length, preallocatedEnd: bytes.length }
}

/**
 * Opens the last segment for appending, and first makes its recovered bytes durable.
 *
 * Those bytes may exist only in the page cache, if the process was killed between a write and its sync or if the sync
 * failed. After a failed sync the kernel marks the pages clean, and no later sync writes them ("Can Applications
 * Recover from fsync Failures?", ATC 2020). Rewriting the same bytes makes them dirty again. Earlier segments and their
 * directory entries were synced before this one was created.
 */
async function continueSegment(
  { files, directory, unsafeNoFsync }: WalOptions,
  found: RecoveredLog,
): Promise<OpenSegment> {
  const { path, sequence } = defined(found.segments.at(-1), 'a log has a segment')
  const { lastBytes } = found
  const rewritten = await files.open(path, { mode: 'write' })
  try {
    await rewritten.truncate(lastBytes.length)
    await rewritten.write([lastBytes], 0)
    if (!unsafeNoFsync) await rewritten.sync()
  } finally {
    await rewritten.close()
  }
  if (!unsafeNoFsync) await files.syncDirectory(directory)
  const file = await files.open(path, { mode: 'write', durable: !unsafeNoFsync })
  return { file, path, sequence, end: lastBytes.length, preallocatedEnd: lastBytes.length }
}

/** Removes segments that a crash left under their temporary name. They contain no records. */
async function removeUnfinished(files: Files, directory: string): Promise<void> {
  for (const name of await files.list(directory)) {
    if (isTemporaryName(name)) await files.unlink(join(directory, name))
  }
}
