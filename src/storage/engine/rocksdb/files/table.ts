/**
 * Verifies the block checksums of a RocksDB table file, without RocksDB.
 *
 * A scan is no substitute. RocksDB can abort the process on a damaged file, and a scan never reads a filter block, whose
 * corruption would break later point reads.
 *
 *   file    | data blocks | filter, index and properties blocks | meta index block | footer |
 *   block   | contents | compression u8 | crc32c of contents and compression, masked, u32le |
 *   footer  | checksum type u8 | meta index handle | index handle | zeros | version u32le | magic u64le |     53 bytes
 *   handle  | offset varint | size of the contents varint |
 *
 * The index has the handles of the data blocks, and the meta index those of the other blocks (RocksDB's
 * `table/format.h`). The blocks must cover the whole file, so that every byte is checked.
 */
import { defined } from '../../../../base/assert.ts'
import type { FileReader, ReadableFile } from '../../../../platform/io/files.ts'
import { realFiles } from '../../../../platform/io/real-files.ts'
import { FieldReader, SnappyDecoder } from './coding.ts'
import { maskedCrc } from './log.ts'

const footerBytes = 53
export const trailerBytes = 5
const crc32cChecksumType = 1
const versionOffset = 41
const writtenVersion = 4
/** RocksDB 6.17 also reads version 5, which differs only inside the filter block. */
const readableVersions = [writtenVersion, 5]
const magic = Buffer.from('f7cff485b741e288', 'hex')
export const snappyCompression = 1
const readBytes = 1 << 20

export interface Handle {
  readonly offset: number
  readonly size: number
}

interface Footer {
  /** 0 without the magic number. */
  readonly version: number
  /** Absent unless the footer has the layout above. */
  readonly indexes?: { readonly metaIndex: Handle; readonly index: Handle }
}

/**
 * @param pace awaited before each read of about a megabyte
 * @throws Error that describes the first damage
 */
export async function verifyTable(
  path: string,
  bytes: number,
  pace?: (bytes: number) => Promise<void>,
  reader: FileReader = realFiles,
): Promise<void> {
  const file = await reader.open(path, { mode: 'read' })
  try {
    const blocks = await TableBlocks.open(file, bytes)
    while (!blocks.isDone) {
      if (!blocks.isLoaded) await blocks.load(pace)
      blocks.skip()
    }
  } finally {
    await file.close()
  }
}

/** Verifies all blocks of a table, in the order of the file. Every call throws an Error that describes any damage. */
export class TableBlocks {
  readonly #reader: BlockReader
  /** The data blocks come first. */
  readonly #handles: readonly Handle[]
  readonly #dataBlocks: number
  readonly #bytes: number
  #next = 0

  private constructor(reader: BlockReader, handles: readonly Handle[], dataBlocks: number, bytes: number) {
    this.#reader = reader
    this.#handles = handles
    this.#dataBlocks = dataBlocks
    this.#bytes = bytes
  }

  static async open(file: ReadableFile, bytes: number): Promise<TableBlocks> {
    const footerAt = bytes - footerBytes
    const { version, indexes } = await readFooter(file, footerAt)
    if (indexes === undefined || !readableVersions.includes(version)) throw new Error('its footer is invalid')
    const { metaIndex, index } = indexes
    const reader = new BlockReader(file, footerAt)
    const others = [metaIndex, index, ...decodeMetaIndex(await reader.readContents(metaIndex))]
    const data = [...decodeIndex(await reader.readContents(index))]
    const handles = data.concat(others.sort((a, b) => a.offset - b.offset))
    let end = 0
    for (const { offset, size } of handles) {
      if (offset !== end) break
      end += size + trailerBytes
    }
    if (end !== footerAt) throw new Error(`no block starts at offset ${end}`)
    return new TableBlocks(reader, handles, data.length, bytes)
  }

  get isDone(): boolean {
    return this.#next === this.#handles.length
  }

  /** True if the next block has rows. */
  get isData(): boolean {
    return this.#next < this.#dataBlocks
  }

  /** `skip` and `take` need the next block to be loaded. */
  get isLoaded(): boolean {
    return this.#reader.isLoaded(this.#handle)
  }

  /** @param pace awaited before the read */
  async load(pace?: (bytes: number) => Promise<void>): Promise<void> {
    const { offset, size } = this.#handle
    await pace?.(Math.min(this.#bytes - offset, Math.max(readBytes, size)))
    await this.#reader.load(this.#handle)
  }

  /** Verifies the next block, and moves on. */
  skip(): void {
    this.#reader.verify(this.#handle)
    this.#next++
  }

  /** Like `skip`, and returns the decompressed contents, which are valid until the next call. */
  take(): Buffer {
    const contents = this.#reader.contentsOf(this.#handle)
    this.#next++
    return contents
  }

  get #handle(): Handle {
    return defined(this.#handles[this.#next], 'the table has another block')
  }
}

/**
 * Returns the format version if a newer RocksDB wrote the file. No checksum covers the version, so a footer that differs
 * in nothing else is damaged: later formats have another checksum type, or further fields in place of the zeros.
 */
export async function findNewerFormat(path: string, bytes: number): Promise<number | undefined> {
  const file = await realFiles.open(path, { mode: 'read' })
  try {
    const { version, indexes } = await readFooter(file, bytes - footerBytes)
    return version > writtenVersion && indexes === undefined ? version : undefined
  } finally {
    await file.close()
  }
}

async function readFooter(file: ReadableFile, offset: number): Promise<Footer> {
  const footer = Buffer.alloc(footerBytes)
  if (offset >= 0) await file.read(footer, offset)
  if (!footer.subarray(-magic.length).equals(magic)) return { version: 0 }
  const version = footer.readUInt32LE(versionOffset)
  const fields = new FieldReader(footer.subarray(0, versionOffset))
  if (fields.byte() !== crc32cChecksumType) return { version }
  const indexes = { metaIndex: readHandle(fields), index: readHandle(fields) }
  return fields.bytes(fields.bytesLeft).every((byte) => byte === 0) ? { version, indexes } : { version }
}

function readHandle(fields: FieldReader): Handle {
  return { offset: fields.varint(), size: fields.varint() }
}

/** @throws Error if the footer or the index is damaged */
export async function readDataHandles(file: ReadableFile, bytes: number): Promise<Iterable<Handle>> {
  const footerAt = bytes - footerBytes
  const { indexes } = await readFooter(file, footerAt)
  if (indexes === undefined) throw new Error('its footer is invalid')
  return decodeIndex(Buffer.from(await new BlockReader(file, footerAt).readContents(indexes.index)))
}

/** Each entry is | shared key length | rest of the key length | value length | rest of the key | handle |. */
function* decodeMetaIndex(block: Buffer): Generator<Handle> {
  for (const entries = readEntries(block); entries.bytesLeft > 0;) {
    entries.varint()
    const keyBytes = entries.varint()
    const valueBytes = entries.varint()
    entries.bytes(keyBytes)
    yield readHandle(new FieldReader(entries.bytes(valueBytes)))
  }
}

/** Each entry is | 0 | key length | key | handle |, because RocksDB does not share key prefixes in an index. */
function* decodeIndex(block: Buffer): Generator<Handle> {
  for (const entries = readEntries(block); entries.bytesLeft > 0;) {
    if (entries.varint() !== 0) throw new Error('its index has an unknown format')
    entries.lengthPrefixed()
    yield readHandle(entries)
  }
}

/** A block's entries are followed by | restart offset u32le ... | number of restart offsets u32le |. */
export function readEntries(block: Buffer): FieldReader {
  const end = block.length < 4 ? -1 : block.length - 4 - 4 * block.readUInt32LE(block.length - 4)
  if (end < 0) throw new Error('its index has an unknown format')
  return new FieldReader(block.subarray(0, end))
}

/** Reads many small blocks with each call to the file. */
class BlockReader {
  readonly #file: ReadableFile
  readonly #end: number
  readonly #snappy = new SnappyDecoder()
  #buffer = Buffer.allocUnsafeSlow(readBytes)
  #from = 0
  #to = 0

  constructor(file: ReadableFile, end: number) {
    this.#file = file
    this.#end = end
  }

  isLoaded({ offset, size }: Handle): boolean {
    return offset >= this.#from && offset + size + trailerBytes <= this.#to
  }

  async load(handle: Handle): Promise<void> {
    const { offset, size } = handle
    if (offset + size + trailerBytes <= this.#end) {
      if (size + trailerBytes > this.#buffer.length) this.#buffer = Buffer.allocUnsafeSlow(size + trailerBytes)
      this.#from = offset
      this.#to = offset + (await this.#file.read(this.#buffer, offset))
      if (this.isLoaded(handle)) return
    }
    throw new Error(`the block at offset ${offset} is truncated`)
  }

  /** The block must be loaded. */
  verify({ offset, size }: Handle): void {
    const at = offset - this.#from
    const crcAt = at + size + 1
    if (this.#buffer.readUInt32LE(crcAt) !== maskedCrc(this.#buffer, at, crcAt))
      throw new Error(`the block at offset ${offset} fails its checksum`)
  }

  /** Returns a block's verified and decompressed contents, which are valid until the next read. */
  async readContents(handle: Handle): Promise<Buffer> {
    await this.load(handle)
    return this.contentsOf(handle)
  }

  /** Like `readContents`, for a block that is loaded. */
  contentsOf(handle: Handle): Buffer {
    this.verify(handle)
    const at = handle.offset - this.#from
    const contents = this.#buffer.subarray(at, at + handle.size)
    return this.#buffer[at + handle.size] === snappyCompression ? this.#snappy.decompress(contents) : contents
  }
}
