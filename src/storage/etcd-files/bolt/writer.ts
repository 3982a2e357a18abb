/**
 * Writes a bbolt file sequentially. Rows arrive in key order and pages are emitted in page order, with only one page
 * per tree level held in memory.
 *
 * The meta pages at the start need the root page and the page count, which are known only at the end. The rows are
 * therefore processed twice: first by a writer that only counts, then by one that is given the result. A bucket of
 * known size need not be read in the counting pass. It reserves its worst-case number of pages, and the unused ones
 * stay free.
 */
import { assert, defined } from '../../../base/assert.ts'
import { allocateFreeable } from '../../../base/free-buffer.ts'
import {
  bucketFlag,
  bucketValueBytes,
  defaultPageBytes,
  elementBytes,
  encodeMeta,
  pageHeaderBytes,
  pageKind,
} from './layout.ts'

const firstPage = 2
const countMax = 0xfffe
/** A branch needs at least two children, or the tree would never narrow to a root. */
const childrenMin = 2
/**
 * The minimum leaf size in a bucket of known size. It keeps the space wasted in each leaf's last page proportionally
 * small.
 */
const longLeafBytes = 32 * defaultPageBytes
const freePage = Buffer.alloc(defaultPageBytes)
const noValue = Buffer.alloc(0)

/** Upper bounds on a bucket's size. */
export interface BucketSize {
  readonly rows: number
  /** The total size of keys and values. */
  readonly bytes: number
  /** The size of the longest key. */
  readonly keyBytes: number
}

/** The result of the counting pass. */
export interface BoltShape {
  readonly pages: number
  readonly root: number
}

export function boltFileBytes({ pages }: BoltShape): number {
  return pages * defaultPageBytes
}

export class BoltWriter {
  readonly #shape: BoltShape | undefined
  #next = firstPage
  #written: Buffer[] = []
  readonly #buckets: { readonly name: Buffer; readonly root: number }[] = []
  #tree: Tree | undefined
  /** The first page after the current bucket, if its size is known. */
  #bucketEnd: number | undefined

  /** @param shape if undefined, the writer only counts pages and writes nothing */
  constructor(shape?: BoltShape) {
    this.#shape = shape
    if (shape === undefined) return
    const meta = { ...shape, pageBytes: defaultPageBytes }
    for (const transaction of [0, 1]) this.#written.push(encodeMeta({ ...meta, transaction }))
  }

  /**
   * Starts a bucket and finishes the previous one. Buckets may be added in any order.
   * @param size if given, the counting pass does not need the bucket's rows
   */
  beginBucket(name: string, size?: BucketSize): void {
    this.#endBucket()
    this.#tree = new Tree((node) => this.#put(node), size === undefined ? 0 : longLeafBytes)
    this.#bucketEnd = size === undefined ? undefined : this.#next + pagesAtMost(size)
    this.#buckets.push({ name: Buffer.from(name), root: -1 })
  }

  /**
   * @param key must be greater than all earlier keys in the bucket. Key and value are not copied until their page is
   * written.
   */
  add(key: Buffer, value: Buffer): void {
    defined(this.#tree, 'a row belongs to a bucket', key).add({ key, value })
  }

  /** Writes the remaining pages. Nothing may be added afterwards. */
  finish(): BoltShape {
    this.#endBucket()
    const root = new Tree((node) => this.#put(node))
    for (const { name, root: page } of this.#buckets.toSorted((a, b) => a.name.compare(b.name))) {
      const value = Buffer.alloc(bucketValueBytes)
      value.writeBigUInt64LE(BigInt(page))
      root.add({ key: name, value, flags: bucketFlag })
    }
    const shape = { root: root.finish(), pages: this.#next }
    const { pages = shape.pages, root: expected = shape.root } = this.#shape ?? {}
    assert(
      shape.pages === pages && shape.root === expected,
      'the rows match those of the counting pass',
      shape.pages,
      pages,
    )
    return shape
  }

  /** Returns the pages completed since the last call, in file order. The caller owns each Buffer that is freeable. */
  takePages(): Buffer[] {
    const written = this.#written
    this.#written = []
    return written
  }

  #endBucket(): void {
    const last = this.#buckets.at(-1)
    if (this.#tree === undefined || last === undefined) return
    this.#buckets[this.#buckets.length - 1] = { name: last.name, root: this.#tree.finish() }
    this.#tree = undefined
    const end = this.#bucketEnd ?? this.#next
    if (this.#next > end) throw new Error(`the bucket ${last.name} is ${this.#next - end} pages larger than announced`)
    for (; this.#next < end; this.#next++) if (this.#shape !== undefined) this.#written.push(freePage)
  }

  /** Assigns a page to the node and emits it. */
  #put(node: Node): number {
    const id = this.#next
    const pages = Math.ceil(node.bytes / defaultPageBytes)
    this.#next += pages
    if (this.#shape !== undefined) this.#written.push(encodeNode(node, id, pages))
    return id
  }
}

function pagesAtMost({ rows, bytes, keyBytes }: BucketSize): number {
  const contentBytes = bytes + rows * elementBytes
  const leaves = Math.min(rows, Math.floor(contentBytes / longLeafBytes)) + 1
  let pages = Math.floor((contentBytes + leaves * pageHeaderBytes) / defaultPageBytes) + leaves
  const children = Math.floor((defaultPageBytes - pageHeaderBytes) / (elementBytes + keyBytes))
  assert(children >= childrenMin, 'a branch in a bucket of known size fits in one page', keyBytes)
  for (let nodes = leaves; nodes > 1; pages += nodes) nodes = Math.ceil(nodes / children)
  return pages
}

/** A row in a leaf, or a child of a branch. A child has a `page` and no value. */
interface Item {
  readonly key: Buffer
  readonly value: Buffer
  readonly flags?: number
  readonly page?: number
}

interface Node {
  readonly isLeaf: boolean
  items: Item[]
  /** The size including header and elements. */
  bytes: number
  /** The number of nodes written at this level. `lastPage` is the page of the last one. */
  written: number
  lastPage: number
}

/** A B+ tree that grows at its right edge. */
class Tree {
  readonly #put: (node: Node) => number
  /** The rightmost node of each level, leaves first. */
  readonly #levels: Node[] = []
  readonly #leafBytesMin: number

  constructor(put: (node: Node) => number, leafBytesMin = 0) {
    this.#leafBytesMin = leafBytesMin
    this.#put = put
  }

  add(item: Item): void {
    this.#addAt(0, item)
  }

  /** Writes the remaining nodes and returns the root page. */
  finish(): number {
    for (let level = 0; ; level++) {
      const node = this.#level(level)
      if (node.items.length > 0 || node.written === 0) this.#write(level)
      if (node.written === 1) return node.lastPage
    }
  }

  #addAt(level: number, item: Item): void {
    const node = this.#level(level)
    const bytes = elementBytes + item.key.length + item.value.length
    const isFull = node.bytes + bytes > defaultPageBytes || node.items.length === countMax
    const hasEnough = node.isLeaf ? node.bytes > pageHeaderBytes + this.#leafBytesMin : node.items.length >= childrenMin
    if (isFull && hasEnough) this.#write(level)
    node.items.push(item)
    node.bytes += bytes
  }

  #level(level: number): Node {
    const isLeaf = level === 0
    this.#levels[level] ??= { isLeaf, items: [], bytes: pageHeaderBytes, written: 0, lastPage: 0 }
    return defined(this.#levels[level], 'levels are added one at a time', level)
  }

  /** Writes a level's node and adds it to its parent. The first node of a level may turn out to be the root. */
  #write(level: number): void {
    const node = this.#level(level)
    const page = this.#put(node)
    const key = node.items[0]?.key ?? Buffer.alloc(0)
    node.items = []
    node.bytes = pageHeaderBytes
    node.written++
    node.lastPage = page
    this.#addAt(level + 1, { key, value: noValue, page })
  }
}

function encodeNode({ isLeaf, items, bytes }: Node, id: number, pages: number): Buffer {
  const page = allocateFreeable(pages * defaultPageBytes)
  writeHeader(page, { id, kind: isLeaf ? pageKind.leaf : pageKind.branch, count: items.length, overflow: pages - 1 })
  let element = pageHeaderBytes
  let content = pageHeaderBytes + items.length * elementBytes
  for (const { key, value, flags = 0, page: child = 0 } of items) {
    const offset = content - element
    if (isLeaf) {
      page.writeUInt32LE(flags, element)
      page.writeUInt32LE(offset, element + 4)
      page.writeUInt32LE(key.length, element + 8)
      page.writeUInt32LE(value.length, element + 12)
    } else {
      page.writeUInt32LE(offset, element)
      page.writeUInt32LE(key.length, element + 4)
      page.writeBigUInt64LE(BigInt(child), element + 8)
    }
    page.set(key, content)
    page.set(value, content + key.length)
    element += elementBytes
    content += key.length + value.length
  }
  assert(content === bytes, 'the encoded node has its computed size', content, bytes)
  return page.fill(0, content)
}

function writeHeader(page: Buffer, header: { id: number; kind: number; count: number; overflow?: number }): void {
  page.writeBigUInt64LE(BigInt(header.id), 0)
  page.writeUInt16LE(header.kind, 8)
  page.writeUInt16LE(header.count, 10)
  page.writeUInt32LE(header.overflow ?? 0, 12)
}
