/**
 * A large range response that is sent in chunks. Its buffered keys can be evicted at any time, after which reading
 * resumes from the next unsent key.
 */
import { assert } from '../../base/assert.ts'
import { RangeResponse, type RangeResponseInit } from '../../generated/etcdserverpb/kv.ts'
import type { KeyValue } from '../../state/mvcc/key-value.ts'
import type { DeferredKeyValues, RangeResult } from '../../state/mvcc/requests.ts'
import type { ChunkedResponse } from './service.ts'

/**
 * The approximate chunk size: large enough to keep the network busy, and small enough to encode in a fraction of a
 * millisecond.
 */
export const responseChunkBytes = 256 * 1024
/** Approximate memory overhead per key, excluding its value. */
const keyOverheadBytes = 200

/** Returns the end index of the chunk that starts at `at`. A chunk has at least one item. */
export function findChunkEnd<Item>(items: readonly Item[], at: number, bytesOf: (item: Item) => number): number {
  let end = at
  for (let bytes = 0; end < items.length && bytes < responseChunkBytes; end++) bytes += bytesOf(items[end] as Item)
  return end
}

interface ChunkedRangePorts {
  /** Reads up to `limit` keys starting at `key`, at the response's revision. */
  readonly readFrom: (key: string, limit: number) => AsyncIterable<RangeResult>
  readonly onRelease: () => void
}

export class ChunkedRangeResponse implements ChunkedResponse<RangeResponseInit> {
  readonly bytes: number
  /** The memory held until eviction. */
  readonly reservedBytes: number
  readonly #ports: ChunkedRangePorts
  /** All fields except the keys. They are sent with the first chunk. */
  #otherFields: RangeResponseInit
  /** The buffered keys. `#at` is the number already sent. */
  #kvs: readonly KeyValue[]
  #at = 0
  /** The number of keys left to send, buffered or not. */
  #unsentKeys: number
  /** The key at which reading resumes. */
  #next: string
  #holdsReservation = true
  /** Supplies the keys until eviction, if the store has deferred reading their values. */
  #deferred: DeferredKeyValues | undefined
  #source: AsyncIterator<RangeResult> | undefined

  /** @param response the complete response, including all of `kvs` */
  constructor({ kvs, deferred }: RangeResult, response: RangeResponseInit, ports: ChunkedRangePorts) {
    const first = kvs[0]
    assert(first !== undefined, 'a large range response has keys')
    this.#otherFields = { ...response, kvs: [] }
    this.bytes =
      deferred === undefined
        ? RangeResponse.size(response)
        : RangeResponse.size(this.#otherFields) + deferred.encodedBytes
    // Reserve memory for deferred values too: if a compaction starts, the store reads all of them into memory.
    this.reservedBytes = this.bytes + kvs.length * keyOverheadBytes
    this.#ports = ports
    this.#kvs = deferred === undefined ? kvs : []
    this.#deferred = deferred
    this.#unsentKeys = kvs.length
    this.#next = first.key
  }

  next(): RangeResponseInit | undefined | Promise<RangeResponseInit> {
    if (this.#unsentKeys === 0) return undefined
    if (this.#at < this.#kvs.length) return this.#nextChunk()
    return (this.#deferred?.next() ?? this.#reread()).then((kvs) => {
      this.#kvs = kvs
      this.#at = 0
      return this.#nextChunk()
    })
  }

  close(): void {
    this.evict()
    this.#unsentKeys = 0
    void this.#source?.return?.() // closes the reader, which has nothing left that could fail
  }

  /** Drops the buffered keys. Those not yet sent are reread. */
  evict(): void {
    if (!this.#holdsReservation) return
    this.#holdsReservation = false
    this.#deferred?.close()
    this.#deferred = undefined
    this.#kvs = []
    this.#at = 0
    this.#ports.onRelease()
  }

  async #reread(): Promise<readonly KeyValue[]> {
    this.#source ??= this.#ports.readFrom(this.#next, this.#unsentKeys)[Symbol.asyncIterator]()
    const { value, done } = await this.#source.next()
    if (done === true || value.kvs.length === 0)
      throw new Error(`${this.#unsentKeys} keys were missing when the range was reread`)
    return value.kvs
  }

  #nextChunk(): RangeResponseInit {
    const end = findChunkEnd(this.#kvs, this.#at, ({ key, value }) => key.length + value.length)
    const kvs = this.#kvs.slice(this.#at, end)
    this.#at = end
    this.#unsentKeys -= kvs.length
    this.#next = `${kvs.at(-1)?.key}\0` // the smallest possible next key
    const otherFields = this.#otherFields
    this.#otherFields = {}
    if (this.#unsentKeys === 0) this.evict()
    return { ...otherFields, kvs }
  }
}
