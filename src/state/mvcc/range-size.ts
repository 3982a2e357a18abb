/** The size of a range's result, which the index knows before any value is read. */
import { revisionKeyBytes } from '../../storage/engine/keyspace.ts'
import type { FoundKey } from './found-key.ts'
import { emptyValue } from './key-value.ts'
import { type RangeRequest, SortTarget } from './requests.ts'
import { encodeRow } from './row.ts'
import { varintSize } from './varint.ts'

/** The heap that one key of a result takes, apart from the bytes of its key and value. */
export const resultKeyHeapBytes = 240

export class RangeSize {
  readonly #limit: number
  readonly #keysOnly: boolean
  /** The number of keys found, which exceeds the limit if the range has more. */
  found = 0
  /** The size of the keys within the limit, as a repeated field of a response. */
  encodedBytes = 0
  largestBytes = 0
  #foundBytes = 0
  #keyBytes = 0
  /** The size of all rows found, if sorting has to load them. */
  #sortedBytes = 0
  readonly #sortsByValue: boolean

  constructor({ limit, keysOnly, sortTarget }: RangeRequest) {
    this.#sortsByValue = sortTarget === SortTarget.Value
    this.#limit = limit > 0 ? limit : Number.POSITIVE_INFINITY
    this.#keysOnly = keysOnly
  }

  get returned(): number {
    return Math.min(this.found, this.#limit)
  }

  add(key: FoundKey): void {
    const bytes = fieldBytes(encodedKeyValueBytes(key, this.#keysOnly))
    if (this.found++ < this.#limit) this.encodedBytes += bytes
    this.#foundBytes += bytes
    this.#keyBytes += key.key.length
    if (this.#sortsByValue) this.#sortedBytes += key.rowBytes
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

/** The size of a key's KeyValue message in a response. A row is stored in the same encoding. */
export function encodedKeyValueBytes(key: FoundKey, keysOnly: boolean): number {
  return keysOnly ? bytesWithoutValue(key) : key.rowBytes - revisionKeyBytes
}

function bytesWithoutValue({ key, createRevision, modRevision, version, lease }: FoundKey): number {
  // As in etcd, a key without its value has a lease only if the range is sorted by value.
  if (lease !== 0n) return encodeRow(key, createRevision, modRevision, version, emptyValue, lease).length
  return fieldBytes(key.length) + 3 + varintSize(createRevision) + varintSize(modRevision) + varintSize(version)
}

/** The size of a length-delimited protobuf field with a one-byte tag. */
export function fieldBytes(bytes: number): number {
  return 1 + varintSize(bytes) + bytes
}
