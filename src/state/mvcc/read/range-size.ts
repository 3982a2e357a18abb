/** The size of a range's result, which the index knows before any value is read. */
import { keyRange } from '../../../base/bytes.ts'
import { revisionKeyBytes } from '../../../storage/engine/keyspace.ts'
import { type KeyIndex, newestRecord } from '../index/key-index.ts'
import { type ItemBytes, type RangeRequest, SortTarget } from '../types/requests.ts'
import { bytesWithoutValue } from '../types/row.ts'
import type { FoundKey } from './found-key.ts'

/** The heap that one key of a result takes, apart from the bytes of its key and value. */
export const resultKeyHeapBytes = 240

/** For a result whose exact size in a response does not matter. */
export const bareRowBytes: ItemBytes = (rowBytes) => rowBytes

export class RangeSize {
  readonly #itemBytes: ItemBytes
  readonly #limit: number
  readonly #keysOnly: boolean
  /** The number of keys found, which exceeds the limit if the range has more. */
  found = 0
  /** The size of the keys within the limit, as `itemBytes` counts them. */
  encodedBytes = 0
  largestBytes = 0
  #foundBytes = 0
  #keyBytes = 0
  /** The size of all rows found, if sorting has to load them. */
  #sortedBytes = 0
  readonly #sortsByValue: boolean

  constructor({ limit, keysOnly, sortTarget }: RangeRequest, itemBytes = bareRowBytes) {
    this.#itemBytes = itemBytes
    this.#sortsByValue = sortTarget === SortTarget.Value
    this.#limit = limit > 0 ? limit : Number.POSITIVE_INFINITY
    this.#keysOnly = keysOnly
  }

  get returned(): number {
    return Math.min(this.found, this.#limit)
  }

  add(key: FoundKey): void {
    this.#add(returnedRowBytes(key, this.#keysOnly), key.key.length, key.rowBytes)
  }

  /** Like `add`, without creating the key. */
  addRecord(index: KeyIndex, slot: number, record: number): void {
    const keyBytes = index.slots.keys.lengthOf(slot)
    const storedBytes = index.rowBytesOf(slot, record)
    const returnedBytes = this.#keysOnly
      ? bytesWithoutValue(
          keyBytes,
          index.createRevisionOf(slot, record),
          index.mainRevisionOf(slot, record),
          index.versionOf(slot, record),
          record === newestRecord ? index.slots.leaseOf(slot) : 0n,
        )
      : storedBytes - revisionKeyBytes
    this.#add(returnedBytes, keyBytes, storedBytes)
  }

  /** Corrects the size for a returned key of a keys-only range, which was added before its lease was known. */
  addLease(found: FoundKey): void {
    const { key, createRevision, modRevision, version } = found
    const bytes = this.#itemBytes(returnedRowBytes(found, true))
    const leaseBytes = bytes - this.#itemBytes(bytesWithoutValue(key.length, createRevision, modRevision, version, 0n))
    this.encodedBytes += leaseBytes
    this.#foundBytes += leaseBytes
    this.largestBytes = Math.max(this.largestBytes, bytes)
  }

  #add(returnedBytes: number, keyBytes: number, storedBytes: number): void {
    const bytes = this.#itemBytes(returnedBytes)
    if (this.found++ < this.#limit) this.encodedBytes += bytes
    this.#foundBytes += bytes
    this.#keyBytes += keyBytes
    if (this.#sortsByValue) this.#sortedBytes += storedBytes
    this.largestBytes = Math.max(this.largestBytes, bytes)
  }

  /** The memory that the keys found take without their values. */
  get keysMemoryBytes(): number {
    return this.found * resultKeyHeapBytes + this.#keyBytes
  }

  /** The memory that sorting the keys takes. */
  get sortMemoryBytes(): number {
    return this.keysMemoryBytes + this.#sortedBytes
  }

  /** The memory that the result takes if it is read whole. Sorting may select any of the keys found. */
  get memoryBytes(): number {
    const returnedBytes = Math.min(this.#foundBytes, this.returned * this.largestBytes)
    return this.found * resultKeyHeapBytes + Math.max(returnedBytes, this.#sortedBytes)
  }
}

/** The size of the row that a range returns for a key. */
export function returnedRowBytes(found: FoundKey, keysOnly: boolean): number {
  if (!keysOnly) return found.rowBytes - revisionKeyBytes
  return bytesWithoutValue(found.key.length, found.createRevision, found.modRevision, found.version, found.lease)
}

/**
 * The number of keys in a range, or an upper bound. With `past`, the count includes deleted keys, which a read at an
 * earlier revision may return.
 */
export type CountKeys = (key: string, rangeEnd: string, past: boolean) => number

/** Exact for the current revision; walks the leaves of the range. */
export function createKeyCounter(index: KeyIndex): CountKeys {
  return (key, rangeEnd, past) => {
    const span = keyRange(key, rangeEnd)
    return past ? index.countAll(span) : index.countLive(span)
  }
}
