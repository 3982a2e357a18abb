/**
 * Stores the key of each slot outside V8's heap, and compares it with strings without creating one.
 *
 * `keyOf` has to copy a key into a new string. A range over very long keys would fill the heap with such copies, so
 * those rare keys stay on the heap, where all readers share one string.
 */
import { stringHeapBytes } from '../../../base/string-size.ts'
import type { RawBuffer } from '../../../generated/runtime/codec.ts'
import { commonPrefixLength, packKeyHead } from './key-prefix.ts'
import { PageArena } from './page-arena.ts'
import { pageNumber, pageOffset, pageSlots } from './slot-page.ts'

/** Longer keys stay on the heap. */
export const offHeapKeyBytesMax = 512

/** A key as a part of a buffer. Bulk operations reuse one instance, instead of creating a string for each key. */
export class KeyBytes {
  bytes: Buffer = Buffer.alloc(0)
  start = 0
  length = 0
}

class KeyPage extends PageArena {
  /** The keys that stay on the heap. Their records are empty. Allocated for the first such key. */
  longKeys: string[] | undefined = undefined
}

export class KeyStore {
  readonly #pages: KeyPage[] = []
  /** Estimated memory of the keys. */
  heapBytes = 0
  offHeapBytes = 0
  /** The most heap that one call of `keyOf` allocates. */
  copyHeapBytes = 0

  /** Stores the key of a slot that has none. Slots must first be used in ascending order. */
  add(slot: number, key: string): void {
    const page = this.#pages[pageNumber(slot)] ?? this.#addPage()
    const at = pageOffset(slot)
    if (key.length > offHeapKeyBytesMax) {
      page.longKeys ??= new Array<string>(pageSlots).fill('')
      page.longKeys[at] = key
      this.heapBytes += stringHeapBytes(key.length)
      return
    }
    const start = this.#reserve(page, at, key.length)
    ;(page.bytes as RawBuffer).latin1Write(key, start, key.length)
  }

  /** Like `add`. The bytes are copied. */
  addBytes(slot: number, { bytes, start, length }: KeyBytes): void {
    if (length > offHeapKeyBytesMax) {
      this.add(slot, bytes.toString('latin1', start, start + length))
      return
    }
    const page = this.#pages[pageNumber(slot)] ?? this.#addPage()
    const targetStart = this.#reserve(page, pageOffset(slot), length)
    const target = page.bytes
    // For a typical key, a loop is faster than a native copy.
    for (let i = 0; i < length; i++) target[targetStart + i] = bytes[start + i] as number
  }

  /** Adds the next page. `bytes` holds its keys, one after the other, and is copied. */
  restorePage(lengths: ArrayLike<number>, bytes: Buffer): void {
    const page = new KeyPage(bytes.length)
    const longest = page.fill(lengths, bytes)
    this.#pages.push(page)
    this.offHeapBytes += bytes.length
    this.copyHeapBytes = Math.max(this.copyHeapBytes, stringHeapBytes(longest))
  }

  /** Points `into` at the slot's key. Those bytes never change, even if the key is moved or removed. */
  locate(slot: number, into: KeyBytes): void {
    const page = this.#page(slot)
    const at = pageOffset(slot)
    const length = page.lengths[at] as number
    into.bytes = length === 0 ? Buffer.from(this.keyOf(slot), 'latin1') : page.bytes
    into.start = length === 0 ? 0 : (page.starts[at] as number)
    into.length = length === 0 ? into.bytes.length : length
  }

  remove(slot: number): void {
    const page = this.#page(slot)
    const at = pageOffset(slot)
    const longKey = page.longKeys?.[at] ?? ''
    if (page.longKeys !== undefined && longKey !== '') {
      page.longKeys[at] = ''
      this.heapBytes -= stringHeapBytes(longKey.length)
    }
    this.offHeapBytes -= page.lengths[at] as number
    page.resize(at, 0)
  }

  /** The slot's share of `heapBytes` and `offHeapBytes`. */
  memoryOf(slot: number): { readonly heapBytes: number; readonly offHeapBytes: number } {
    const page = this.#page(slot)
    const at = pageOffset(slot)
    const longKey = page.longKeys?.[at] ?? ''
    return { heapBytes: longKey === '' ? 0 : stringHeapBytes(longKey.length), offHeapBytes: page.lengths[at] as number }
  }

  /** The key of a slot, or '' for a free slot. */
  keyOf(slot: number): string {
    const page = this.#page(slot)
    const at = pageOffset(slot)
    const length = page.lengths[at] as number
    if (length === 0) return page.longKeys?.[at] ?? ''
    const start = page.starts[at] as number
    return (page.bytes as RawBuffer).latin1Slice(start, start + length)
  }

  lengthOf(slot: number): number {
    return (this.#page(slot).lengths[pageOffset(slot)] as number) || this.keyOf(slot).length
  }

  /** Negative if the slot's key sorts before `key`, and 0 if they are equal. The first `from` bytes are known to match. */
  compare(slot: number, key: string, from = 0): number {
    const page = this.#page(slot)
    const at = pageOffset(slot)
    const length = page.lengths[at] as number
    if (length === 0) {
      const own = this.keyOf(slot)
      return own === key ? 0 : own < key ? -1 : 1
    }
    const { bytes } = page
    const start = page.starts[at] as number
    const end = Math.min(length, key.length)
    for (let i = from; i < end; i++) {
      const difference = (bytes[start + i] as number) - key.charCodeAt(i)
      if (difference !== 0) return difference
    }
    return length - key.length
  }

  /** `commonPrefixLength` of `key` and the slot's key. */
  commonPrefixLength(slot: number, key: string, from: number, maxLength: number): number {
    const page = this.#page(slot)
    const at = pageOffset(slot)
    const length = page.lengths[at] as number
    if (length === 0) return commonPrefixLength(key, this.keyOf(slot), from, maxLength)
    const { bytes } = page
    const start = page.starts[at] as number
    const end = Math.min(length, maxLength)
    let i = from
    while (i < end && bytes[start + i] === key.charCodeAt(i)) i++
    return i
  }

  /** `packKeyHead` of the slot's key. */
  headOf(slot: number, skip: number): number {
    const page = this.#page(slot)
    const at = pageOffset(slot)
    const length = page.lengths[at] as number
    if (length === 0) return packKeyHead(this.keyOf(slot), skip)
    const { bytes } = page
    const start = page.starts[at] as number
    let head = 0
    for (let i = skip; i < skip + 4; i++) head = (head << 8) | (i < length ? (bytes[start + i] as number) : 0)
    return head >>> 0
  }

  /** Returns the offset of the new record. */
  #reserve(page: KeyPage, at: number, length: number): number {
    page.resize(at, length)
    this.offHeapBytes += length
    this.copyHeapBytes = Math.max(this.copyHeapBytes, stringHeapBytes(length))
    return page.starts[at] as number
  }

  #page(slot: number): KeyPage {
    return this.#pages[pageNumber(slot)] as KeyPage
  }

  /** The previous page is now full, and is the best estimate of the new page's size. */
  #addPage(): KeyPage {
    const previous = this.#pages.at(-1)
    previous?.trim()
    const page = new KeyPage(1.02 * (previous?.liveBytes ?? 0))
    this.#pages.push(page)
    return page
  }
}
