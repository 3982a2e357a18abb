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
import type { ReadableFile } from '../../platform/io/files.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import { FieldReader } from './rocksdb-coding.ts'
import { batchHeaderBytes, readLog } from './rocksdb-log.ts'
import { readEntries, TableBlocks } from './rocksdb-table.ts'

const deletionType = 0
const valueType = 1
export const keySuffixBytes = 8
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

export class LogCursor implements WriteCursor {
  readonly name = "RocksDB's log"
  key = noBytes
  sequence = 0
  sealed: Buffer | undefined = undefined
  /** Sorted with the next write last. */
  readonly #writes: Write[]

  private constructor(writes: Write[]) {
    this.#writes = writes.sort(compareWrites).reverse()
  }

  /** @param paths of logs that have no hole */
  static async open(paths: readonly string[]): Promise<LogCursor> {
    const writes: Write[] = []
    for (const path of paths) {
      for (const { data } of readLog(await realFiles.readFile(path)).records) {
        const changes = new FieldReader(data.subarray(batchHeaderBytes))
        for (let sequence = data.readUIntLE(0, 6); changes.bytesLeft > 0; sequence++) {
          const type = changes.byte()
          const key = changes.lengthPrefixed()
          writes.push({ key, sequence, sealed: hasValue(type) ? changes.lengthPrefixed() : undefined })
        }
      }
    }
    return new LogCursor(writes)
  }

  tryNext(): boolean {
    const write = this.#writes.pop()
    if (write === undefined) return false
    this.key = write.key
    this.sequence = write.sequence
    this.sealed = write.sealed
    return true
  }

  async readNext(): Promise<boolean> {
    return this.tryNext()
  }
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
