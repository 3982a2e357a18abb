/** Turns a RocksDB cursor into ordered chunks of checksum-verified rows. */

import { assert } from '../../../base/assert.ts'
import { noteBufferGarbage } from '../../../base/buffer-garbage.ts'
import type { EngineView, KeyRange, Row, ViewScan } from '../engine.ts'
import { getRowNote, unsealRow } from '../row-envelope.ts'
import type { ReadErrors } from './errors.ts'
import type { Cursor, CursorStep } from './handle.ts'

/**
 * The size limit of a chunk. Small chunks stay in the CPU cache between the pool thread and the main thread: 64 KiB
 * scanned 25% faster than 1 MiB.
 */
export const chunkBytes = 64 << 10
/** Views use larger chunks, because they are read in full and each chunk also costs a socket write. */
export const viewChunkBytes = 256 << 10

const noValue = Buffer.alloc(0)

/** Yields the remaining rows of `cursor` in chunks, then closes the cursor. */
export async function* scanAll(
  cursor: Cursor,
  { chunkEntries, keysOnly = false }: { readonly chunkEntries?: number; readonly keysOnly?: boolean },
  errors: ReadErrors,
): AsyncGenerator<readonly Row[], void, undefined> {
  try {
    for await (const rows of steps(cursor, keysOnly, errors)) yield* slices(rows, chunkEntries)
  } finally {
    await cursor.end()
  }
}

/** Counts the remaining rows of `cursor`, which need not fetch keys or values, then closes the cursor. */
export async function countAll(cursor: Cursor, errors: ReadErrors): Promise<number> {
  let count = 0
  try {
    for (let last = false; !last;) {
      const step = await cursor.step()
      count += step.reversedRows.length / 2
      last = step.last
    }
    return count
  } catch (error) {
    throw errors.translate(error)
  } finally {
    await cursor.end()
  }
}

/**
 * Uses a single cursor for all reads, because an iterator is the only way to hold a point-in-time view in the `rocksdb`
 * package.
 */
export class RocksDbView implements EngineView {
  readonly #cursor: Cursor
  readonly #range: KeyRange
  readonly #errors: ReadErrors
  /** True while the cursor is before its first row, so the first step needs no seek on this thread. */
  #fresh = true
  #scanning = false

  constructor(cursor: Cursor, range: KeyRange, errors: ReadErrors) {
    this.#cursor = cursor
    this.#range = range
    this.#errors = errors
  }

  async *scan({ from, to, chunkEntries }: ViewScan): AsyncGenerator<readonly Row[], void, undefined> {
    this.#begin(from)
    this.#scanning = true
    try {
      for await (const rows of steps(this.#cursor, false, this.#errors)) {
        const inside = rows.slice(0, rows.findLastIndex(({ key }) => key.compare(to) < 0) + 1)
        yield* slices(inside, chunkEntries)
        if (inside.length < rows.length) return
      }
    } finally {
      this.#scanning = false
    }
  }

  async get(key: Buffer): Promise<Buffer | undefined> {
    return (await this.#read(key))?.value
  }

  /** Returns the row's note: optional extra data that is written with the row and read separately from its value. */
  async readRowNote(key: Buffer): Promise<Buffer | undefined> {
    return (await this.#read(key))?.note
  }

  async #read(key: Buffer): Promise<{ readonly value: Buffer; readonly note: Buffer | undefined } | undefined> {
    this.#begin(key)
    this.#scanning = true
    try {
      // The first step after a seek returns one row.
      const step = await this.#cursor.step().catch((error: unknown) => {
        throw this.#errors.translate(error)
      })
      const sealed = step.reversedRows.at(-2)
      const found = decodeStepRows(step, false, undefined, this.#errors)[0]
      if (!found?.key.equals(key) || !Buffer.isBuffer(sealed)) return undefined
      return { value: found.value, note: getRowNote(sealed) }
    } finally {
      this.#scanning = false
    }
  }

  close(): Promise<void> {
    return this.#cursor.end()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #begin(from: Buffer): void {
    assert(!this.#scanning, 'a view does one thing at a time')
    // A seek before the cursor's range would skip the whole range.
    const start = from.compare(this.#range.from) < 0 ? this.#range.from : from
    if (!this.#fresh || !start.equals(this.#range.from)) this.#cursor.seek(start)
    this.#fresh = false
  }
}

/**
 * Yields the rows of each cursor step. One step is always prefetched, and none is in flight once this generator
 * returns.
 */
async function* steps(
  cursor: Cursor,
  keysOnly: boolean,
  errors: ReadErrors,
): AsyncGenerator<readonly Row[], void, undefined> {
  let next: Promise<CursorStep> | undefined = start(cursor)
  let last: Row | undefined
  try {
    while (next !== undefined) {
      const step: CursorStep = await next
      next = step.last ? undefined : start(cursor)
      const rows = decodeStepRows(step, keysOnly, last?.key, errors)
      last = rows.at(-1) ?? last
      if (rows.length > 0) yield rows
    }
  } catch (error) {
    throw errors.translate(error)
  } finally {
    await next?.catch(() => undefined) // already thrown above, or irrelevant if the caller stopped early
  }
}

function start(cursor: Cursor): Promise<CursorStep> {
  const step = cursor.step()
  // The step may fail while the caller processes earlier rows. The error is rethrown when the step is awaited.
  step.catch(() => undefined)
  return step
}

function decodeStepRows(
  { reversedRows }: CursorStep,
  keysOnly: boolean,
  before: Buffer | undefined,
  errors: ReadErrors,
): readonly Row[] {
  const rows: Row[] = []
  let bytes = 0
  for (let i = reversedRows.length - 1; i > 0; i -= 2) {
    const column = reversedRows[keysOnly ? i : i - 1]
    assert(Buffer.isBuffer(column), 'the native module returns Buffers')
    rows.push(keysOnly ? { key: column, value: noValue } : verifyRow(column, rows.at(-1)?.key ?? before, errors))
    bytes += column.length
  }
  noteBufferGarbage(bytes)
  return rows
}

function verifyRow(sealed: Buffer, before: Buffer | undefined, errors: ReadErrors): Row {
  const row = unsealRow(sealed)
  if (row !== undefined) return row
  // The key was not fetched separately, and the copy inside the corrupt row cannot be trusted.
  const location = before === undefined ? 'the first row of a scan' : `the row after the key ${before.toString('hex')}`
  throw errors.corruption(`${location} (${sealed.length} bytes) fails its checksum`)
}

function* slices(rows: readonly Row[], chunkEntries = rows.length): Generator<readonly Row[], void, undefined> {
  assert(rows.length === 0 || chunkEntries > 0, 'a chunk holds at least one row', chunkEntries)
  if (rows.length > 0 && rows.length <= chunkEntries) yield rows
  else for (let i = 0; i < rows.length; i += chunkEntries) yield rows.slice(i, i + chunkEntries)
}
