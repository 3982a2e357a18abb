/** A large KV response whose ranges are read from the store while it is sent. */

import { RangeResponse } from '../../generated/etcdserverpb/kv.ts'
import { noBytes } from '../../generated/runtime/codec.ts'
import { workCost } from '../../resources/work-scheduler.ts'
import type { KeyValue } from '../../state/mvcc/key-value.ts'
import type { DeferredKeyValues, EncodedKeyValues } from '../../state/mvcc/requests.ts'
import { type ClientRead, responseChunkBytes } from './client-read.ts'
import { type KvResponse, keyValueJson, layOutJson, layOutProtobuf, type ProtobufLayout } from './response-layout.ts'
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

/** Consecutive keys of one list. The buffer is a view that is valid until the next `prepare`. */
interface Chunk extends EncodedKeyValues {
  readonly list: number
  readonly startsList: boolean
}

export class DeferredResponse<Response extends KvResponse> implements ChunkedResponse<Response['value']> {
  readonly bytes: number
  readonly summary: Response['value']
  readonly #response: Response
  readonly #protobuf: ProtobufLayout
  #json: readonly string[] | undefined
  readonly #deferred: DeferredKeyValues
  readonly #read: ClientRead
  /** The batch being sent. `#at` is the number of its keys already sent, and `#offset` is their size. */
  #batch = noBatch
  #at = 0
  #offset = 0
  /** The list being sent, and the number of its keys already sent. */
  #list = 0
  #sentKeys = 0

  /** @param response has a placeholder for each deferred list */
  constructor(deferred: DeferredKeyValues, response: Response, read: ClientRead) {
    this.#response = response
    this.#protobuf = layOutProtobuf(response, deferred.lists)
    this.bytes = this.#protobuf.bytes
    this.summary = response.value
    this.#deferred = deferred
    this.#read = read
  }

  get blocks(): Blocked | undefined {
    return this.#read.blocksOthers ? 'requests' : this.#deferred.blocksCompaction ? 'compaction' : undefined
  }

  prepare(): Promise<void> | undefined {
    if (this.#isFinished || this.#at < this.#batch.sizes.length) return undefined
    return this.#deferred.next().then((batch) => {
      this.#batch = batch
      this.#at = this.#offset = 0
    })
  }

  waitForTurn(): Promise<void> {
    return this.#read.turn(workCost.slice)
  }

  nextEncoded(): Buffer | undefined {
    if (this.#isFinished) return undefined
    const { between, tags } = this.#protobuf
    const { buffer, sizes, list, startsList } = this.#takeChunk()
    let offset = 0
    for (const bytes of sizes) {
      buffer[offset] = tags[list] as number
      offset += bytes
    }
    const before = startsList ? (between[list] as Buffer) : noBytes
    return Buffer.concat([before, buffer, this.#isFinished ? (between[list + 1] as Buffer) : noBytes])
  }

  nextJson(): string | undefined {
    if (this.#isFinished) return undefined
    this.#json ??= layOutJson(this.#response)
    const { buffer, list, startsList } = this.#takeChunk()
    const items = RangeResponse.decode(buffer).kvs.map(keyValueJson).join(',')
    return `${startsList ? this.#json[list] : ','}${items}${this.#isFinished ? this.#json[list + 1] : ''}`
  }

  close(): void {
    this.#list = this.#deferred.lists.length
    this.#batch = noBatch
    this.#deferred.close()
    this.#read.release()
  }

  get #isFinished(): boolean {
    return this.#list === this.#deferred.lists.length
  }

  #takeChunk(): Chunk {
    const end = findChunkEnd(this.#batch.sizes, this.#at, (bytes) => keyCostBytes + bytes)
    const sizes = this.#batch.sizes.slice(this.#at, end)
    const start = this.#offset
    this.#at = end
    for (const bytes of sizes) this.#offset += bytes
    const buffer = this.#batch.buffer.subarray(start, this.#offset)
    const chunk = { buffer, sizes, list: this.#list, startsList: this.#sentKeys === 0 }
    this.#sentKeys += sizes.length
    if (this.#sentKeys === this.#deferred.lists[this.#list]?.keyCount) {
      this.#list++
      this.#sentKeys = 0
    }
    return chunk
  }
}
