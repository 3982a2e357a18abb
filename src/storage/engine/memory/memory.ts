/**
 * The in-memory storage engine. `sync` writes all rows to a single dump file.
 *
 * With this engine, a member's durable data is its log plus a periodic dump, and entries applied after the last dump
 * are replayed. It suits state that fits comfortably in memory, tests, and platforms where the native module does not
 * load. It has no lock of its own: the member's lock on the data directory keeps other processes out.
 */
import { assert } from '../../../base/assert.ts'
import { errorMessage } from '../../../base/error-message.ts'
import type { Files } from '../../../platform/io/files.ts'
import { DamageLatch } from '../damage.ts'
import {
  assertValidKey,
  type Engine,
  type EngineSizes,
  type EngineView,
  type EngineWrite,
  type KeyRange,
  type Row,
  type ScanOptions,
  type ViewScan,
} from '../engine.ts'
import { getPackedKey, getPackedValue } from '../row-envelope.ts'
import { StorageError, writeFailedError } from '../storage-error.ts'
import { readDump, writeDump } from './dump.ts'
import { getFromSnapshot, iterateSnapshot, type RowsSnapshot, type SortedRows } from './sorted-rows.ts'

const maxChunkEntries = 1000
/** The size limit of a chunk. Values are copied into it, and a thousand of them could be gigabytes. */
const chunkBytes = 256 << 10
const noValue = Buffer.alloc(0)

/** @throws StorageError `NotWritable`, or `Damaged` with the file and the offset */
export async function openMemory(directory: string, files: Files): Promise<Engine> {
  try {
    await files.makeDirectory(directory)
    return new MemoryEngine(directory, files, await readDump(files, directory))
  } catch (error) {
    if (!(error instanceof Error) || error instanceof StorageError) throw error
    throw new StorageError('NotWritable', directory, `cannot use ${directory}: ${error.message}`, error)
  }
}

class MemoryEngine implements Engine {
  readonly damage = new DamageLatch()
  readonly kind = 'memory'
  readonly directory: string
  readonly #files: Files
  readonly #rows: SortedRows
  /** Counts changes, so that a redundant dump can be skipped. */
  #changes = 0
  /**
   * Starts at -1 to force a dump: after a crash or a failed sync, the dump that was read may exist only in the page
   * cache.
   */
  #dumpedChanges = -1
  #failure: StorageError | undefined
  #lastDump: Promise<void> = Promise.resolve()
  #closed = false

  constructor(directory: string, files: Files, rows: SortedRows) {
    this.directory = directory
    this.#files = files
    this.#rows = rows
  }

  get failure(): StorageError | undefined {
    return this.#failure
  }

  async write(ops: readonly EngineWrite[], options: { readonly sync?: boolean } = {}): Promise<void> {
    this.#checkWritable()
    for (const { packed, key, value } of ops) {
      if (packed !== undefined) continue
      assertValidKey(key)
      assert(value === undefined || Buffer.isBuffer(value), 'a value is a Buffer')
    }
    for (const { packed, key, value } of ops) {
      if (packed !== undefined) this.#rows.set(latin1(getPackedKey(packed)), Buffer.from(getPackedValue(packed)))
      else if (value === undefined) this.#rows.delete(latin1(key))
      else this.#rows.set(latin1(key), Buffer.from(value))
    }
    this.#changes++
    if (options.sync === true) await this.sync()
  }

  async get(key: Buffer): Promise<Buffer | undefined> {
    this.#mustBeOpen()
    assertValidKey(key)
    return copied(this.#rows.get(latin1(key)))
  }

  getMany(keys: readonly Buffer[]): Promise<(Buffer | undefined)[]> {
    return Promise.all(keys.map((key) => this.get(key)))
  }

  scan(options: ScanOptions): AsyncIterable<readonly Row[]> {
    this.#mustBeOpen()
    assertValidKey(options.from)
    assertValidKey(options.to)
    return scanChunks(this.#rows.takeSnapshot(), options, () => this.#mustBeOpen())
  }

  async count({ from, to }: KeyRange): Promise<number> {
    this.#mustBeOpen()
    let count = 0
    for (const _ of iterateSnapshot(this.#rows.takeSnapshot(), latin1(from), latin1(to))) count++
    return count
  }

  view(range?: KeyRange): EngineView {
    this.#mustBeOpen()
    return new MemoryView(this.#rows.takeSnapshot(), range, () => this.#mustBeOpen())
  }

  async deleteRange({ from, to }: KeyRange): Promise<void> {
    this.#checkWritable()
    assertValidKey(from)
    assertValidKey(to)
    for (const [key] of iterateSnapshot(this.#rows.takeSnapshot(), latin1(from), latin1(to))) this.#rows.delete(key)
    this.#changes++
  }

  async sync(): Promise<void> {
    this.#mustBeOpen()
    const done = this.#lastDump.then(() => this.#dump())
    this.#lastDump = done.catch(() => undefined) // the caller receives the error below
    await done
  }

  async #dump(): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure
    const changes = this.#changes
    if (changes === this.#dumpedChanges) return
    try {
      await writeDump(this.#files, this.directory, this.#rows.takeSnapshot())
    } catch (error) {
      const reason = errorMessage(error)
      this.#failure = writeFailedError(this.directory, reason, error)
      throw this.#failure
    }
    this.#dumpedChanges = changes
  }

  async compact(): Promise<void> {
    this.#mustBeOpen()
  }

  sizes(): EngineSizes {
    this.#mustBeOpen()
    return { totalBytes: this.#rows.bytes, liveBytes: this.#rows.bytes }
  }

  async close(): Promise<void> {
    this.#closed = true
    await this.#lastDump
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #checkWritable(): void {
    this.#mustBeOpen()
    if (this.#failure !== undefined) throw this.#failure
  }

  #mustBeOpen(): void {
    if (!this.#closed) return
    throw new StorageError('Closed', this.directory, `the storage engine in ${this.directory} is closed`)
  }
}

/** Enforces the same restrictions as a RocksDB view, so code that works with one also works with the other. */
class MemoryView implements EngineView {
  readonly #snapshot: RowsSnapshot
  readonly #from: string
  readonly #to: string | undefined
  readonly #engineMustBeOpen: () => void
  #scanning = false
  #closed = false

  constructor(snapshot: RowsSnapshot, range: KeyRange | undefined, engineMustBeOpen: () => void) {
    this.#snapshot = snapshot
    this.#from = range === undefined ? '' : latin1(range.from)
    this.#to = range === undefined ? undefined : latin1(range.to)
    this.#engineMustBeOpen = engineMustBeOpen
  }

  async *scan(options: ViewScan): AsyncGenerator<readonly Row[], void, undefined> {
    assert(!this.#scanning, 'a view does one thing at a time')
    this.#scanning = true
    try {
      const from = latin1(options.from)
      const to = latin1(options.to)
      const range = {
        ...options,
        from: from < this.#from ? Buffer.from(this.#from, 'latin1') : options.from,
        to: this.#to !== undefined && this.#to < to ? Buffer.from(this.#to, 'latin1') : options.to,
      }
      yield* scanChunks(this.#snapshot, range, () => this.#mustBeOpen())
    } finally {
      this.#scanning = false
    }
  }

  async get(key: Buffer): Promise<Buffer | undefined> {
    assert(!this.#scanning, 'a view does one thing at a time')
    this.#mustBeOpen()
    const name = latin1(key)
    if (name < this.#from || (this.#to !== undefined && name >= this.#to)) return undefined
    return copied(getFromSnapshot(this.#snapshot, name))
  }

  async close(): Promise<void> {
    this.#closed = true
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #mustBeOpen(): void {
    this.#engineMustBeOpen()
    assert(!this.#closed, 'a view is not used after it is closed')
  }
}

async function* scanChunks(
  snapshot: RowsSnapshot,
  { from, to, reverse, keysOnly, chunkEntries = maxChunkEntries }: ScanOptions,
  mustBeOpen: () => void,
): AsyncGenerator<readonly Row[], void, undefined> {
  assert(chunkEntries > 0, 'a chunk holds at least one row', chunkEntries)
  const maxRows = Math.min(chunkEntries, maxChunkEntries)
  let chunk: Row[] = []
  let bytes = 0
  const sinceYield = { rows: 0, bytes: 0 }
  for (const [key, value] of iterateSnapshot(snapshot, latin1(from), latin1(to), reverse)) {
    const row = { key: Buffer.from(key, 'latin1'), value: keysOnly ? noValue : Buffer.from(value) }
    chunk.push(row)
    bytes += row.key.length + row.value.length
    if (chunk.length < maxRows && bytes < chunkBytes) continue
    yield chunk
    sinceYield.rows += chunk.length
    sinceYield.bytes += bytes
    chunk = []
    bytes = 0
    if (sinceYield.rows >= maxChunkEntries || sinceYield.bytes >= chunkBytes) {
      await yieldToLoop()
      sinceYield.rows = 0
      sinceYield.bytes = 0
    }
    mustBeOpen()
  }
  mustBeOpen()
  if (chunk.length > 0) yield chunk
}

function yieldToLoop(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}

/** Returned Buffers belong to the caller, so modifying one must not affect the stored value. */
function copied(value: Buffer | undefined): Buffer | undefined {
  return value === undefined ? undefined : Buffer.from(value)
}

function latin1(key: Buffer): string {
  return key.toString('latin1')
}
