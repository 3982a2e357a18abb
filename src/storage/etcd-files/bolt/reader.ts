/**
 * Reads the buckets of a bbolt file and their rows, in order. The file must not change while it is read. If it is
 * corrupt, the error names the problem and the page.
 */
import type { OpenFile } from '../../../platform/io/files.ts'
import type { Row } from '../../engine/engine.ts'
import {
  bucketFlag,
  bucketValueBytes,
  decodeMeta,
  elementBytes,
  type Meta,
  pageHeaderBytes,
  pageKind,
} from './layout.ts'

/** The file is not a valid bbolt file. */
export class BoltCorruptError extends Error {
  override readonly name = 'BoltCorruptError'
}

const metaPages = 2
/** A bucket's pages are usually adjacent, so each read also fetches the following pages. */
const readBytes = 64 * 1024
const pageBytesMax = 64 * 1024
/** No valid file is this deep, so exceeding it means a page cycle. */
const depthMax = 64
/** Rows are returned in chunks of about this size. */
const chunkBytes = 256 * 1024

interface Element {
  readonly flags: number
  readonly key: Buffer
  readonly value: Buffer
  readonly child: number
}

export class BoltReader {
  readonly #file: Pick<OpenFile, 'read'>
  readonly #meta: Meta
  readonly #fileBytes: number
  readonly #buckets = new Map<string, Buffer>()
  readonly #onRead: (bytes: number) => void
  #window: { readonly at: number; readonly bytes: Buffer } = { at: 0, bytes: Buffer.alloc(0) }

  private constructor(file: Pick<OpenFile, 'read'>, fileBytes: number, meta: Meta, onRead: (bytes: number) => void) {
    this.#file = file
    this.#fileBytes = fileBytes
    this.#meta = meta
    this.#onRead = onRead
  }

  /**
   * @param fileBytes the length of the bbolt data; in a snapshot, a digest follows it
   * @param onRead called with the size of each read
   * @throws BoltCorruptError if the file is not a bbolt file or its root is corrupt
   */
  static async open(
    file: Pick<OpenFile, 'read'>,
    fileBytes: number,
    onRead: (bytes: number) => void = () => {},
  ): Promise<BoltReader> {
    const meta = await newestMeta(file)
    if (meta === undefined) throw new BoltCorruptError('not an etcd database: no valid meta page found')
    if (meta.pages * meta.pageBytes > fileBytes) {
      throw new BoltCorruptError(
        `the database has ${meta.pages} pages of ${meta.pageBytes} bytes, and only ${fileBytes} bytes are present: the file may be truncated`,
      )
    }
    const reader = new BoltReader(file, fileBytes, meta, onRead)
    for (const { flags, key, value } of await reader.#all(meta.root)) {
      if ((flags & bucketFlag) === 0 || value.length < bucketValueBytes) {
        throw new BoltCorruptError(`${JSON.stringify(key.toString())} in the root of the database is not a bucket`)
      }
      reader.#buckets.set(key.toString(), Buffer.from(value))
    }
    return reader
  }

  /** The bucket names, in file order. */
  get buckets(): readonly string[] {
    return [...this.#buckets.keys()]
  }

  /** Yields a bucket's rows in key order, in non-empty chunks. Yields nothing for a missing bucket. */
  async *scan(bucket: string): AsyncGenerator<readonly Row[]> {
    const root = this.#buckets.get(bucket)
    if (root === undefined) return
    const page = Number(root.readBigUInt64LE())
    if (page === 0) {
      const inline = elements(root.subarray(bucketValueBytes), 0)
      if (inline.length > 0) yield inline.map(rowOf)
      return
    }
    let chunk: Row[] = []
    let bytes = 0
    for await (const leaf of this.#leaves(page, 0)) {
      for (const element of leaf) {
        chunk.push(rowOf(element))
        bytes += element.key.length + element.value.length
      }
      if (bytes < chunkBytes) continue
      yield chunk
      chunk = []
      bytes = 0
    }
    if (chunk.length > 0) yield chunk
  }

  /** The last row of a bucket. */
  async last(bucket: string): Promise<Row | undefined> {
    const root = this.#buckets.get(bucket)
    if (root === undefined) return undefined
    let page = Number(root.readBigUInt64LE())
    if (page === 0) return elements(root.subarray(bucketValueBytes), 0).at(-1)
    for (let depth = 0; depth < depthMax; depth++) {
      const bytes = await this.#page(page)
      const last = elements(bytes, page).at(-1)
      if (last === undefined || isLeaf(bytes)) return last
      page = last.child
    }
    throw new BoltCorruptError(`page ${page} of the database is part of a cycle`)
  }

  async #all(page: number): Promise<readonly Element[]> {
    const found: Element[] = []
    for await (const leaf of this.#leaves(page, 0)) found.push(...leaf)
    return found
  }

  /** Yields the leaves below a page, from left to right. */
  async *#leaves(page: number, depth: number): AsyncGenerator<readonly Element[]> {
    if (depth > depthMax) throw new BoltCorruptError(`page ${page} of the database is part of a cycle`)
    const bytes = await this.#page(page)
    const found = elements(bytes, page)
    if (isLeaf(bytes)) yield found
    else for (const { child } of found) yield* this.#leaves(child, depth + 1)
  }

  /** Reads a page together with its overflow pages. */
  async #page(id: number): Promise<Buffer> {
    const { pageBytes, pages } = this.#meta
    if (id < metaPages || id >= pages)
      throw new BoltCorruptError(`the database refers to invalid page ${id} (it has ${pages} pages)`)
    const head = await this.#read(id * pageBytes, pageBytes)
    const overflow = head.readUInt32LE(12)
    if (Number(head.readBigUInt64LE()) !== id || id + overflow >= pages) {
      throw new BoltCorruptError(`page ${id} of the database has an invalid header (page id ${head.readBigUInt64LE()})`)
    }
    return overflow === 0 ? head : this.#read(id * pageBytes, (overflow + 1) * pageBytes)
  }

  async #read(at: number, bytes: number): Promise<Buffer> {
    const offset = at - this.#window.at
    if (offset < 0 || offset + bytes > this.#window.bytes.length) {
      const wanted = Buffer.allocUnsafe(Math.min(Math.max(bytes, readBytes), this.#fileBytes - at))
      const read = await this.#file.read(wanted, at)
      this.#onRead(read)
      if (read < bytes)
        throw new BoltCorruptError(
          `the database ends in the middle of a page, at byte ${at + read}: the file may be truncated`,
        )
      this.#window = { at, bytes: wanted.subarray(0, read) }
      return this.#window.bytes.subarray(0, bytes)
    }
    return this.#window.bytes.subarray(offset, offset + bytes)
  }
}

/**
 * The offset of the second meta page is the page size, which the first one records. If the first is corrupt, every page
 * size is tried.
 */
async function newestMeta(file: Pick<OpenFile, 'read'>): Promise<Meta | undefined> {
  const page = Buffer.alloc(pageHeaderBytes + 64)
  const read = async (at: number): Promise<Meta | undefined> =>
    (await file.read(page, at)) === page.length ? decodeMeta(page) : undefined
  const first = await read(0)
  if (first !== undefined) {
    const second = await read(first.pageBytes)
    return second !== undefined && second.transaction > first.transaction ? second : first
  }
  for (let bytes = 1024; bytes <= pageBytesMax; bytes *= 2) {
    const second = await read(bytes)
    if (second !== undefined) return second
  }
  return undefined
}

function rowOf({ key, value }: Element): Row {
  return { key, value }
}

function isLeaf(page: Buffer): boolean {
  return (page.readUInt16LE(8) & pageKind.leaf) !== 0
}

/** @throws BoltCorruptError if an element lies outside the page */
function elements(page: Buffer, id: number): Element[] {
  // A small bucket is stored inline in its row, which can be arbitrarily short in a corrupt file.
  if (page.length < pageHeaderBytes) throw new BoltCorruptError(`page ${id} of the database has a truncated header`)
  const kind = page.readUInt16LE(8)
  const count = page.readUInt16LE(10)
  if (kind !== pageKind.leaf && kind !== pageKind.branch) {
    throw new BoltCorruptError(`page ${id} of the database has kind ${kind}, expected a leaf or a branch`)
  }
  const found: Element[] = []
  for (let i = 0; i < count; i++) {
    const at = pageHeaderBytes + i * elementBytes
    if (at + elementBytes > page.length)
      throw new BoltCorruptError(`page ${id} of the database has a truncated element list`)
    const leaf = kind === pageKind.leaf
    const keyAt = at + page.readUInt32LE(leaf ? at + 4 : at)
    const valueAt = keyAt + page.readUInt32LE(leaf ? at + 8 : at + 4)
    const end = leaf ? valueAt + page.readUInt32LE(at + 12) : valueAt
    if (end > page.length)
      throw new BoltCorruptError(`row ${i + 1} on page ${id} of the database extends beyond the page`)
    found.push({
      flags: leaf ? page.readUInt32LE(at) : 0,
      key: page.subarray(keyAt, valueAt),
      value: page.subarray(valueAt, end),
      child: leaf ? 0 : Number(page.readBigUInt64LE(at + 8)),
    })
  }
  return found
}
