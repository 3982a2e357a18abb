/**
 * Tracks which writes are in table files, and flushes the memtables on request.
 *
 * Each write adds one memtable entry per op, and memtables are flushed in order. The ops written since the database was
 * opened, minus the entries in memtables, are therefore in table files. Opening the database flushes all earlier writes.
 *
 * The `rocksdb` package has no call for a flush, but RocksDB flushes a memtable in two cases:
 *
 * - When the memtable is full. Padding fills it: a row that is deleted in the same batch, so that it reaches no reader
 *   and no table file. That costs at most one write buffer of unsynced writes, and leaves the other table files alone.
 * - Before it compacts a range that the memtable overlaps. That compaction waits for all others, and may rewrite all of
 *   level 1, which takes seconds. It is used only without table files, or if a small database has no room for padding.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { Memtables, WriteOp } from '../engine.ts'
import type { BackgroundErrors } from './background-errors.ts'
import type { RocksDbHandle } from './handle.ts'

const paddingBytes = 256 << 10
const flushCheckMs = 5
/** Reading a property takes RocksDB's global mutex on the main thread, so ordinary writes do that only this often. */
const refreshMs = 250
/** A damaged database survives failed merges, which look the same as failed flushes. RocksDB retries each second. */
const backgroundErrorsMax = 5

export interface MemtableOptions {
  readonly handle: RocksDbHandle
  readonly writeBufferBytes: number
  readonly freeDiskBytes: () => Promise<number>
  readonly backgroundErrors: BackgroundErrors
  /** Returns a key that holds no data. */
  readonly unusedKey: () => Buffer
  /** Queues ops that change no data. */
  readonly writeNoOps: (ops: readonly WriteOp[]) => Promise<void>
  readonly compact: (key: Buffer) => Promise<void>
  readonly throwIfFailed: () => Promise<void>
}

export class RocksDbMemtables implements Memtables {
  readonly #options: MemtableOptions
  /** The ops written since the database was opened. The other counters are positions in that sequence. */
  #written = 0
  #lastChange = 0
  /** No op up to here is in the active memtable. */
  #immutable = 0
  #inTables = 0
  #refreshedMs = 0

  constructor(options: MemtableOptions) {
    this.#options = options
  }

  /** Called after each write. Too low a number of `ops` only delays the moment when a write counts as flushed. */
  onWritten(ops: number, { changesData }: { readonly changesData: boolean }): void {
    this.#written += ops
    if (changesData) this.#lastChange = this.#written
    if (!changesData || performance.now() - this.#refreshedMs >= refreshMs) this.#refresh()
  }

  track(): () => boolean {
    const position = this.#lastChange
    return () => this.#inTables >= position
  }

  async flush(): Promise<void> {
    const { backgroundErrors, throwIfFailed } = this.#options
    const position = this.#lastChange
    const errorsBefore = backgroundErrors.count
    this.#refresh()
    if (this.#immutable < position && (await this.#prefersCompaction())) await this.#compact()
    if (this.#immutable < position) await this.#pad(position)
    while (this.#inTables < position) {
      await throwIfFailed()
      // RocksDB does not repeat an abandoned flush, so no further error would end this wait.
      const errorsMax = backgroundErrors.hasAbandonedFlush ? 0 : backgroundErrorsMax
      if (backgroundErrors.count > errorsBefore + errorsMax) throw await backgroundErrors.findCause()
      await pause(flushCheckMs)
      this.#refresh()
    }
    await throwIfFailed()
  }

  async retryFlush(): Promise<void> {
    const { backgroundErrors, throwIfFailed } = this.#options
    await throwIfFailed()
    if (!backgroundErrors.hasAbandonedFlush) return
    await backgroundErrors.whileRetrying(async () => {
      await this.#pad(this.#written + 1)
      await this.flush()
    })
  }

  async hasRoomToFlush(): Promise<boolean> {
    const { writeBufferBytes, freeDiskBytes } = this.#options
    return (await freeDiskBytes()) >= 2 * writeBufferBytes
  }

  async #prefersCompaction(): Promise<boolean> {
    const { handle, writeBufferBytes } = this.#options
    const tableBytes = handle.property('total-sst-files-size')
    return tableBytes === 0 || (tableBytes < writeBufferBytes && !(await this.hasRoomToFlush()))
  }

  async #compact(): Promise<void> {
    const { unusedKey, writeNoOps, compact } = this.#options
    const key = unusedKey()
    await writeNoOps([{ key, value: undefined }])
    await compact(key)
    this.#refresh()
  }

  async #pad(position: number): Promise<void> {
    const { unusedKey, writeNoOps } = this.#options
    const padding = { key: unusedKey(), value: Buffer.alloc(paddingBytes) }
    const deletion = { key: padding.key, value: undefined }
    while (this.#immutable < position) {
      await writeNoOps([padding, deletion])
      // The next write replaces a full memtable. A small one keeps padding out of the new memtable.
      await writeNoOps([deletion])
    }
  }

  /** A concurrent write or switch of memtables can only lower the results, because the active one is read first. */
  #refresh(): void {
    const { handle } = this.#options
    this.#refreshedMs = performance.now()
    const immutable = this.#written - handle.property('num-entries-active-mem-table')
    this.#immutable = Math.max(this.#immutable, immutable)
    this.#inTables = Math.max(this.#inTables, immutable - handle.property('num-entries-imm-mem-tables'))
  }
}
