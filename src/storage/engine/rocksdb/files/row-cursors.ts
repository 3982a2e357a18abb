/**
 * Steps through the writes in a table file or in RocksDB's logs, in key order. Unlike the readers in `salvage`, these stop at
 * the first damage, and are fast enough to check a whole database.
 *
 *   entry of a table   | shared key length | rest of the key length | value length | rest of the key | sealed row |
 *   its key            | row key | type u8 | sequence number u56le |
 *   batch of a log     | sequence number u64le | number of changes u32le | change ... |
 *   change             | type u8 | length, key | length, sealed row, unless it is a deletion |
 */
import { join } from 'node:path'
import type { ReadableFile } from '../../../../platform/io/files.ts'
import { realFiles } from '../../../../platform/io/real-files.ts'
import { FieldReader } from './coding.ts'
import { batchHeaderBytes, readLog } from './log.ts'
import { readEntries, TableBlocks } from './table.ts'

const deletionType = 0
const valueType = 1
export const keySuffixBytes = 8
const batchCountAt = 8
const noBytes: Buffer = Buffer.alloc(0)

/** One write. Its buffers are valid until its cursor moves. */
export interface Write {
  readonly key: Buffer
  readonly sequence: number
  /** Undefined for a deletion. */
  readonly sealed: Buffer | undefined
}

/** Every call throws an Error that describes any damage. A new cursor is before its first write. */
export interface WriteCursor extends Write {
  /** For messages. */
  readonly name: string
  /** Moves to the next write if that needs no I/O. Otherwise, returns false, and `readNext` must follow. */
  tryNext(): boolean
  /** Returns false after the last write. */
  readNext(): Promise<boolean>
}

/** Also verifies every block of the file. */
export class TableCursor implements WriteCursor {
  readonly name: string
  key = noBytes
  sequence = 0
  sealed: Buffer | undefined = undefined
  readonly #path: string
  readonly #bytes: number
  #file: ReadableFile | undefined
  #blocks: TableBlocks | undefined
  #entries = new FieldReader(noBytes)
  /** Holds `key` and its suffix. */
  #fullKey = noBytes

  constructor(directory: string, name: string, bytes: number) {
    this.name = name
    this.#path = join(directory, name)
    this.#bytes = bytes
  }

  tryNext(): boolean {
    const blocks = this.#blocks
    while (this.#entries.bytesLeft === 0) {
      if (blocks === undefined || !blocks.isData || !blocks.isLoaded) return false
      this.#entries = readEntries(blocks.take())
    }
    this.#readEntry()
    return true
  }

  async readNext(): Promise<boolean> {
    this.#file ??= await realFiles.open(this.#path, { mode: 'read' })
    this.#blocks ??= await TableBlocks.open(this.#file, this.#bytes)
    const blocks = this.#blocks
    while (!blocks.isDone) {
      if (!blocks.isLoaded) await blocks.load()
      if (!blocks.isData) blocks.skip()
      else if (this.tryNext()) return true
    }
    await this.close()
    return false
  }

  async close(): Promise<void> {
    const file = this.#file
    this.#file = this.#blocks = this.sealed = undefined
    this.#entries = new FieldReader(noBytes)
    await file?.close()
  }

  #readEntry(): void {
    const entries = this.#entries
    const shared = entries.varint()
    const length = shared + entries.varint()
    const valueBytes = entries.varint()
    const keyBytes = length - keySuffixBytes
    if (shared > this.#fullKey.length || length - shared > entries.bytesLeft || keyBytes <= 0)
      throw new Error('a key is malformed')
    if (length !== this.#fullKey.length) {
      this.#fullKey = Buffer.concat([this.#fullKey], length)
      this.key = this.#fullKey.subarray(0, keyBytes)
    }
    const fullKey = this.#fullKey
    for (let i = shared; i < length; i++) fullKey[i] = entries.byte()
    this.sequence = fullKey.readUIntLE(keyBytes + 1, 6)
    const value = entries.bytes(valueBytes)
    this.sealed = hasValue(fullKey[keyBytes]) ? value : undefined
  }
}

/** The logs can hold a million writes. An object for each would not fit the heap of a small member, so the cursor keeps offsets. */
export class LogCursor implements WriteCursor {
  readonly name = "RocksDB's log"
  key = noBytes
  sequence = 0
  sealed: Buffer | undefined = undefined
  /** The changes of all batches, oldest first. */
  readonly #changes: Buffer
  readonly #firstSequence: number
  /** The offset of each change. */
  readonly #starts: Uint32Array
  /** Indexes into `#starts`, in the order of `compareWrites`. */
  readonly #order: Uint32Array
  #next = 0

  private constructor(changes: Buffer, count: number, firstSequence: number) {
    this.#changes = changes
    this.#firstSequence = firstSequence
    this.#starts = new Uint32Array(count)
    const keyStarts = new Uint32Array(count)
    const keyEnds = new Uint32Array(count)
    const reader = new FieldReader(changes)
    for (let i = 0; i < count; i++) {
      this.#starts[i] = changes.length - reader.bytesLeft
      const { key } = readChange(reader)
      keyStarts[i] = key.byteOffset - changes.byteOffset
      keyEnds[i] = (keyStarts[i] as number) + key.length
    }
    if (reader.bytesLeft > 0) throw new Error(`${this.name} has more changes than its batches declare`)
    this.#order = this.#starts
      .map((_, i) => i)
      .sort((a, b) => changes.compare(changes, keyStarts[b], keyEnds[b], keyStarts[a], keyEnds[a]) || b - a)
  }

  /** @param paths of logs that have no hole, so that their sequence numbers are consecutive */
  static async open(paths: readonly string[]): Promise<LogCursor> {
    let bytes = 0
    for (const path of paths) bytes += (await realFiles.stat(path))?.bytes ?? 0
    const changes = Buffer.allocUnsafeSlow(bytes)
    let end = 0
    let count = 0
    let firstSequence: number | undefined
    for (const path of paths) {
      for (const { data } of readLog(await realFiles.readFile(path)).records) {
        firstSequence ??= data.readUIntLE(0, 6)
        count += data.readUInt32LE(batchCountAt)
        end += data.copy(changes, end, batchHeaderBytes)
      }
    }
    return new LogCursor(changes.subarray(0, end), count, firstSequence ?? 0)
  }

  tryNext(): boolean {
    const i = this.#order[this.#next]
    if (i === undefined) return false
    this.#next++
    const { key, sealed } = readChange(new FieldReader(this.#changes.subarray(this.#starts[i])))
    this.key = key
    this.sequence = this.#firstSequence + i
    this.sealed = sealed
    return true
  }

  async readNext(): Promise<boolean> {
    return this.tryNext()
  }
}

function readChange(changes: FieldReader): Omit<Write, 'sequence'> {
  const type = changes.byte()
  const key = changes.lengthPrefixed()
  return { key, sealed: hasValue(type) ? changes.lengthPrefixed() : undefined }
}

function hasValue(type: number | undefined): boolean {
  if (type !== valueType && type !== deletionType) throw new Error(`a write has the unknown type ${type}`)
  return type === valueType
}

/** Orders by key, then newest first. */
export function compareWrites(a: Write, b: Write): number {
  return compareKeys(a.key, b.key) || b.sequence - a.sequence
}

/** Keys have about 18 bytes, so a loop is faster than a native comparison. */
export function compareKeys(a: Buffer, b: Buffer): number {
  const length = Math.min(a.length, b.length)
  for (let i = 0; i < length; i++) if (a[i] !== b[i]) return (a[i] as number) - (b[i] as number)
  return a.length - b.length
}
