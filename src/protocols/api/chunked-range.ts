/** A large range response whose keys are read from the store while it is sent. */

import { RangeResponse, type RangeResponseInit } from '../../generated/etcdserverpb/kv.ts'
import { workCost } from '../../resources/work-scheduler.ts'
import type { KeyValue } from '../../state/mvcc/key-value.ts'
import type { DeferredKeyValues } from '../../state/mvcc/requests.ts'
import type { ClientRead } from './client-read.ts'
import type { Blocked, ChunkedResponse } from './service.ts'

/**
 * The approximate chunk size: large enough to keep the network busy, and small enough to encode in a fraction of a
 * millisecond.
 */
export const responseChunkBytes = 128 * 1024
/** Encoding one key takes as long as copying this many bytes. */
const keyCostBytes = 64

/** Returns the end index of the chunk that starts at `at`. A chunk has at least one item. */
export function findChunkEnd<Item>(items: readonly Item[], at: number, bytesOf: (item: Item) => number): number {
  let end = at
  for (let bytes = 0; end < items.length && bytes < responseChunkBytes; end++) bytes += bytesOf(items[end] as Item)
  return end
}

/** The share of a chunk that one key takes. */
export function chunkShareBytes({ key, value }: KeyValue): number {
  return keyCostBytes + key.length + value.length
}

export class ChunkedRangeResponse implements ChunkedResponse<RangeResponseInit> {
  readonly bytes: number
  readonly summary: RangeResponseInit
  readonly #deferred: DeferredKeyValues
  readonly #read: ClientRead
  /** All fields except the keys. They are sent with the first chunk. */
  #otherFields: RangeResponseInit
  /** The batch being sent. `#at` is the number of its keys already sent. */
  #kvs: readonly KeyValue[] = []
  #at = 0
  #unsentKeys: number

  /** @param response the response without its keys */
  constructor(deferred: DeferredKeyValues, response: RangeResponseInit, read: ClientRead) {
    this.bytes = RangeResponse.size(response) + deferred.encodedBytes
    this.summary = response
    this.#deferred = deferred
    this.#read = read
    this.#otherFields = response
    this.#unsentKeys = deferred.keyCount
  }

  get blocks(): Blocked | undefined {
    return this.#read.blocksOthers ? 'requests' : this.#deferred.blocksCompaction ? 'compaction' : undefined
  }

  prepare(): Promise<void> | undefined {
    if (this.#unsentKeys === 0 || this.#at < this.#kvs.length) return undefined
    return this.#deferred.next().then((kvs) => {
      this.#kvs = kvs
      this.#at = 0
    })
  }

  waitForTurn(): Promise<void> {
    return this.#read.turn(workCost.slice)
  }

  next(): RangeResponseInit | undefined {
    if (this.#unsentKeys === 0) return undefined
    const end = findChunkEnd(this.#kvs, this.#at, chunkShareBytes)
    const chunk = { ...this.#otherFields, kvs: this.#kvs.slice(this.#at, end) }
    this.#otherFields = {}
    this.#unsentKeys -= end - this.#at
    this.#at = end
    return chunk
  }

  close(): void {
    this.#unsentKeys = 0
    this.#kvs = []
    this.#deferred.close()
    this.#read.release()
  }
}
