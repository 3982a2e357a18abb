/**
 * A promise-based wrapper for one RocksDB database. It never calls into a database that is not open, because the native
 * module would segfault.
 *
 *   opening -> open -> closing -> closed
 *
 * Calls are admitted only while `open` and are counted until they return. `close` rejects new calls, closes all cursors
 * and waits for the last call to return before it closes the database.
 */
import { setImmediate as eventLoopTurn, setTimeout as pause } from 'node:timers/promises'
import { assert } from '../../../base/assert.ts'
import type { PinnedDirectory } from '../../../platform/io/files.ts'
import { pinDirectory } from '../../../platform/io/pinned-directory.ts'
import { assertValidKey, type EngineWrite } from '../engine.ts'
import { packedKeyOffset, type RowSealer, sealPackedRow, sealWithNote, trailerBytes } from '../row-envelope.ts'
import { StorageError } from '../storage-error.ts'
import type {
  BatchContext,
  DatabaseContext,
  IteratorContext,
  IteratorOptions,
  OpenOptions,
  RocksDbBinding,
} from './binding.ts'

/** Ops added to a batch before yielding to the event loop: a few milliseconds of work. */
const opsPerYield = 4096

/**
 * The result of one cursor step, in reverse order: value, key, value, key, and so on. `last` is true if no rows follow.
 */
export interface CursorStep {
  readonly reversedRows: readonly unknown[]
  readonly last: boolean
}

export interface Cursor {
  /** Seeks synchronously. Must not be called while a step is running. */
  seek(key: Buffer): void
  step(): Promise<CursorStep>
  /** Idempotent, and may be called while a step is running. */
  end(): Promise<void>
}

/** A batch larger than this is not reused, because a batch retains the memory of its largest write. */
const maxReusedBatchBytes = 8 << 20

/**
 * After a full disk, RocksDB's close can deadlock with its own error recovery. The close is abandoned after this long.
 */
const failedCloseMs = 5_000

export class RocksDbHandle {
  readonly #binding: RocksDbBinding
  readonly #database: DatabaseContext
  readonly #directory: string
  readonly #pin: PinnedDirectory | undefined
  readonly #cursors = new Set<NativeCursor>()
  #state: 'opening' | 'open' | 'closing' | 'closed' = 'opening'
  #running = 0
  #idle: (() => void) | undefined
  #closed: Promise<void> | undefined
  #batch: BatchContext | undefined
  readonly #keys = new KeyScratchBuffers()

  private constructor(binding: RocksDbBinding, directory: string, pin: PinnedDirectory | undefined) {
    this.#pin = pin
    this.#binding = binding
    this.#directory = directory
    this.#database = binding.db_init()
  }

  /** @throws RocksDB's error, untranslated */
  static async open(binding: RocksDbBinding, directory: string, options: OpenOptions): Promise<RocksDbHandle> {
    // RocksDB creates and deletes files by path, and its close deletes every table file that it does not know.
    const pin = options.readOnly ? undefined : await pinDirectory(directory)
    const handle = new RocksDbHandle(binding, directory, pin)
    await new Promise<void>((resolve, reject) => {
      binding.db_open(handle.#database, pin?.path ?? directory, options, settle(resolve, reject))
    }).catch((error: unknown) => {
      // If RocksDB cannot open LOCK, it treats that path as locked for good, so no other directory may get the same path.
      if (!String(error).includes('while open a file for lock')) pin?.release()
      throw handle.#withOrdinaryPath(error)
    })
    handle.#state = 'open'
    return handle
  }

  /**
   * Writes atomically. Only one write may run at a time, because a single native batch is reused. A batch's memory is
   * freed only by the garbage collector, which does not know its size.
   */
  async write(ops: readonly EngineWrite[], sealer: RowSealer, sync: boolean): Promise<void> {
    this.#mustBeOpen()
    const batch = this.#batch ?? this.#binding.batch_init(this.#database)
    this.#batch = undefined
    let bytes = 0
    for (const [i, op] of ops.entries()) {
      if (i > 0 && i % opsPerYield === 0) {
        await eventLoopTurn()
        this.#mustBeOpen()
      }
      if (op.packed !== undefined) {
        const { packed, note } = op
        if (note === undefined) sealPackedRow(packed)
        this.#binding.batch_put(batch, this.#keys.of(packed), note === undefined ? packed : sealWithNote(packed, note))
        bytes += packed.length
        continue
      }
      const { key, value } = op
      assertValidKey(key)
      if (value === undefined) {
        this.#binding.batch_del(batch, key)
      } else {
        assert(Buffer.isBuffer(value), 'a value is a Buffer')
        // The batch copies the row immediately.
        const sealed = sealer.seal(key, value)
        this.#binding.batch_put(batch, key, sealed)
        bytes += sealed.length
      }
      bytes += key.length
    }
    await this.#run<void>((resolve, reject) => {
      this.#binding.batch_write(batch, { sync }, settle(resolve, reject))
    })
    if (bytes > maxReusedBatchBytes) return
    this.#binding.batch_clear(batch)
    this.#batch = batch
  }

  getMany(keys: readonly Buffer[], { fillCache }: { readonly fillCache: boolean }): Promise<(Buffer | undefined)[]> {
    // The native call drops empty keys, which would shift all later values.
    for (const key of keys) assertValidKey(key)
    return this.#run((resolve, reject) => {
      this.#binding.db_get_many(this.#database, keys, { fillCache }, (error, values = []) =>
        error ? reject(error) : resolve(values),
      )
    })
  }

  clear(from: Buffer, to: Buffer): Promise<void> {
    assertValidKey(from)
    assertValidKey(to)
    return this.#run((resolve, reject) => {
      this.#binding.db_clear(this.#database, { gte: from, lt: to }, settle(resolve, reject))
    })
  }

  /** Both bounds are inclusive. */
  compactRange(from: Buffer, to: Buffer): Promise<void> {
    assertValidKey(from)
    assertValidKey(to)
    return this.#run((resolve, reject) => {
      this.#binding.db_compact_range(this.#database, from, to, settle(resolve, reject))
    })
  }

  get isOpen(): boolean {
    return this.#state === 'open'
  }

  /** True if a call is in flight. */
  get isBusy(): boolean {
    return this.#running > 0
  }

  /** Reads a numeric RocksDB property. */
  property(name: string): number {
    const text = this.textProperty(name)
    assert(/^\d+$/.test(text), 'the RocksDB property is numeric', name, text)
    return Number(text)
  }

  /** Reads a RocksDB property as a string. */
  textProperty(name: string): string {
    this.#mustBeOpen()
    return this.#binding.db_get_property(this.#database, `rocksdb.${name}`)
  }

  /** Opens a cursor on a snapshot of the current data. */
  cursor(options: IteratorOptions): Cursor {
    this.#mustBeOpen()
    assertValidKey(options.gte)
    assertValidKey(options.lt)
    const iterator = this.#binding.iterator_init(this.#database, options)
    const cursor: NativeCursor = new NativeCursor(this.#binding, iterator, {
      mustBeOpen: () => this.#mustBeOpen(),
      run: (start) => this.#run(start),
      forget: () => this.#cursors.delete(cursor),
    })
    this.#cursors.add(cursor)
    return cursor
  }

  /**
   * @param how.failed true if calls may never return; if one is still in flight after `failedCloseMs`, the database stays
   * open until the process exits
   */
  close(how: { readonly failed: boolean } = { failed: false }): Promise<void> {
    this.#closed ??= this.#close(how)
    return this.#closed
  }

  async #close({ failed }: { readonly failed: boolean }): Promise<void> {
    this.#mustBeOpen()
    const ended = [...this.#cursors].map((cursor) => cursor.end())
    this.#state = 'closing'
    await Promise.all(ended)
    const waitFor = (work: Promise<void>): Promise<void> =>
      failed ? Promise.race([work, pause(failedCloseMs, undefined, { ref: false })]) : work
    if (this.#running > 0) await waitFor(new Promise<void>((resolve) => (this.#idle = resolve)))
    if (this.#running > 0 && failed) return
    assert(
      this.#cursors.size === 0 && this.#running === 0,
      'no cursor or call is active when the database is closed',
      this.#running,
    )
    this.#running++
    const closed = new Promise<void>((resolve, reject) =>
      this.#binding.db_close(this.#database, settle(resolve, reject)),
    )
    const done = closed.then(() => {
      this.#running--
      this.#state = 'closed'
      this.#pin?.release()
    })
    await waitFor(done)
  }

  #withOrdinaryPath(error: unknown): unknown {
    if (error instanceof Error && this.#pin !== undefined)
      error.message = error.message.replaceAll(this.#pin.path, () => this.#directory)
    return error
  }

  #mustBeOpen(): void {
    if (this.#state === 'open') return
    throw new StorageError('Closed', this.#directory, `the storage engine in ${this.#directory} is ${this.#state}`)
  }

  async #run<T>(start: (resolve: (value: T) => void, reject: (error: Error) => void) => void): Promise<T> {
    this.#mustBeOpen()
    this.#running++
    try {
      return await new Promise<T>(start)
    } catch (error) {
      throw this.#withOrdinaryPath(error)
    } finally {
      this.#running--
      if (this.#running === 0) this.#idle?.()
    }
  }
}

/** Copies keys out of packed rows into reusable Buffers. Each is valid until the next key of the same length. */
class KeyScratchBuffers {
  readonly #byLength: (Buffer | undefined)[] = []

  of(packed: Buffer): Buffer {
    const keyAt = packedKeyOffset(packed)
    const length = packed.length - trailerBytes - keyAt
    assert(length > 0, 'a key is not empty')
    const key = this.#byLength[length] ?? Buffer.allocUnsafeSlow(length)
    this.#byLength[length] = key
    // Keys are about 18 bytes, so a loop is faster than a native copy.
    for (let i = 0; i < length; i++) key[i] = packed[keyAt + i] as number
    return key
  }
}

class NativeCursor implements Cursor {
  readonly #binding: RocksDbBinding
  readonly #iterator: IteratorContext
  readonly #owner: CursorOwner
  #stepping = false
  #ended: Promise<void> | undefined

  constructor(binding: RocksDbBinding, iterator: IteratorContext, owner: CursorOwner) {
    this.#binding = binding
    this.#iterator = iterator
    this.#owner = owner
  }

  seek(key: Buffer): void {
    this.#owner.mustBeOpen()
    assertValidKey(key)
    assert(!this.#stepping && this.#ended === undefined, 'a cursor seeks only while it is open and idle')
    this.#binding.iterator_seek(this.#iterator, key)
  }

  async step(): Promise<CursorStep> {
    assert(!this.#stepping, 'a cursor takes one step at a time')
    this.#stepping = true
    try {
      // The promise defers the next step, which is required: the native module breaks if a step starts inside the
      // previous step's callback.
      return await this.#owner.run<CursorStep>((resolve, reject) => {
        this.#binding.iterator_next(this.#iterator, (error, reversedRows = [], last = true) =>
          error ? reject(error) : resolve({ reversedRows, last }),
        )
      })
    } finally {
      this.#stepping = false
    }
  }

  /** The native module itself waits for a running step, and fails any step on a closed iterator. */
  end(): Promise<void> {
    this.#ended ??= this.#owner
      .run<void>((resolve, reject) => {
        this.#binding.iterator_end(this.#iterator, settle(resolve, reject))
      })
      .finally(this.#owner.forget)
    return this.#ended
  }
}

interface CursorOwner {
  mustBeOpen(): void
  run<T>(start: (resolve: (value: T) => void, reject: (error: Error) => void) => void): Promise<T>
  forget(): void
}

function settle(resolve: () => void, reject: (error: Error) => void): (error: Error | null) => void {
  return (error) => (error ? reject(error) : resolve())
}
