/** A large range response whose keys are read from the store while it is sent. */

import { RangeResponse, type RangeResponseInit } from '../../generated/etcdserverpb/kv.ts'
import { noBytes } from '../../generated/runtime/codec.ts'
import { workCost } from '../../resources/work-scheduler.ts'
import type { KeyValue } from '../../state/mvcc/key-value.ts'
import type { DeferredKeyValues, EncodedKeyValues } from '../../state/mvcc/requests.ts'
import { type ClientRead, responseChunkBytes } from './client-read.ts'
import type { Blocked, ChunkedResponse } from './service.ts'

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

const noBatch: EncodedKeyValues = { buffer: noBytes, sizes: [] }

export class ChunkedRangeResponse implements ChunkedResponse<RangeResponseInit> {
  readonly bytes: number
  readonly summary: RangeResponseInit
  readonly #deferred: DeferredKeyValues
  readonly #read: ClientRead
  /** The batch being sent. `#at` is the number of its keys already sent, and `#offset` is their size. */
  #batch = noBatch
  #at = 0
  #offset = 0
  #unsentKeys: number

  /** @param response the response without its keys */
  constructor(deferred: DeferredKeyValues, response: RangeResponseInit, read: ClientRead) {
    this.bytes = RangeResponse.size(response) + deferred.encodedBytes
    this.summary = response
    this.#deferred = deferred
    this.#read = read
    this.#unsentKeys = deferred.keyCount
  }

  get blocks(): Blocked | undefined {
    return this.#read.blocksOthers ? 'requests' : this.#deferred.blocksCompaction ? 'compaction' : undefined
  }

  prepare(): Promise<void> | undefined {
    if (this.#unsentKeys === 0 || this.#at < this.#batch.sizes.length) return undefined
    return this.#deferred.next().then((batch) => {
      this.#batch = batch
      this.#at = this.#offset = 0
    })
  }

  waitForTurn(): Promise<void> {
    return this.#read.turn(workCost.slice)
  }

  /** The first chunk has all other fields. */
  next(): RangeResponseInit | undefined {
    if (this.#unsentKeys === 0) return undefined
    const otherFields = this.#isAtStart ? this.summary : {}
    return { ...otherFields, kvs: RangeResponse.decode(Buffer.from(this.#takeKeys())).kvs }
  }

  /** The fields are in the order of a response that is encoded whole. */
  nextEncoded(): Buffer | undefined {
    if (this.#unsentKeys === 0) return undefined
    const { header, more, count } = this.summary
    const before = this.#isAtStart ? RangeResponse.encode({ header }) : noBytes
    const keys = this.#takeKeys()
    const after = this.#unsentKeys === 0 ? RangeResponse.encode({ more, count }) : noBytes
    return Buffer.concat([before, keys, after])
  }

  close(): void {
    this.#unsentKeys = 0
    this.#batch = noBatch
    this.#deferred.close()
    this.#read.release()
  }

  get #isAtStart(): boolean {
    return this.#unsentKeys === this.#deferred.keyCount
  }

  /** Returns the keys of the next chunk, as a view that is valid until the next `prepare`. */
  #takeKeys(): Buffer {
    const { buffer, sizes } = this.#batch
    const end = findChunkEnd(sizes, this.#at, (bytes) => keyCostBytes + bytes)
    const start = this.#offset
    this.#unsentKeys -= end - this.#at
    while (this.#at < end) this.#offset += sizes[this.#at++] as number
    return buffer.subarray(start, this.#offset)
  }
}
