/**
 * Sends large responses to the transport in chunks and bounds the memory that they hold.
 *
 * A client receives a large response only as fast as its network and CPU allow, so thirty slow clients would otherwise
 * pin thirty encoded copies. Instead, each chunk is encoded only after the previous one is sent. A response then holds
 * only the store's result, whose values are shared with the value cache or are read as they are needed.
 *
 * The total held by all responses is bounded:
 * - An unfiltered range in key order is resumable: its remainder can be reread at the same revision. When the total
 *   exceeds the limit, the oldest such ranges are evicted and reread as they are sent, so a slow client delays no other
 *   client.
 * - A result that cannot be reread (a sorted range, a transaction) is pinned in memory. If a client has too many pinned
 *   bytes, its next such request waits until some of them are sent. Streamed ranges are limited in the same way.
 */
import {
  DeleteRangeResponse,
  type DeleteRangeResponseInit,
  type RangeRequest,
  RangeResponse,
  type RangeResponseInit,
  TxnResponse,
  type TxnResponseInit,
} from '../../generated/etcdserverpb/kv.ts'
import type { KeyValueInit } from '../../generated/mvccpb/kv.ts'
import type { Codec } from '../../generated/runtime/codec.ts'
import { limits } from '../../server/member/limits.ts'
import type { MemberPort } from '../../server/member/member-port.ts'
import type { DeleteRangeResult, RangeResult, TxnResult } from '../../state/mvcc/requests.ts'
import { ChunkedRangeResponse, findChunkEnd, responseChunkBytes } from './chunked-range.ts'
import { MemoryBudget } from './memory-budget.ts'
import { isResumableRange, SizeClass, sumKvBytes, sumTxnResultBytes } from './response-size.ts'
import { type CallContext, type ChunkedResponse, type ResponseStream, runOrFail, type UnaryCall } from './service.ts'

/** Responses with at least this many bytes of keys and values are sent in chunks. */
const chunkingThresholdBytes = 1024 * 1024
/** Approximate memory held by a streamed range: one unsent chunk plus the next. */
const streamedBytes = 2 * 1024 * 1024

export class LargeResponseSender {
  readonly #backend: Pick<MemberPort, 'keys'>
  readonly #reservedBytesMax: number
  /** Responses that can be evicted and reread, oldest first. */
  readonly #evictable = new Set<ChunkedRangeResponse>()
  #reservedBytes = 0
  /** The budget for responses that cannot be evicted. */
  readonly #pinnedBudget: MemoryBudget

  constructor(backend: Pick<MemberPort, 'keys'>, reservedBytesMax: number = limits.longAnswers.bound) {
    this.#backend = backend
    this.#reservedBytesMax = reservedBytesMax
    this.#pinnedBudget = new MemoryBudget(reservedBytesMax)
  }

  /** The bytes currently held. */
  get reservedBytes(): number {
    return this.#reservedBytes
  }

  /**
   * Calls `next` once there is memory for the response, which is usually immediately. A request that is cancelled while
   * waiting is dropped.
   * @param estimateSize called only under memory pressure or backpressure
   */
  whenMemoryAvailable<T, Request>(
    call: UnaryCall<T>,
    request: Request,
    estimateSize: (request: Request) => SizeClass,
    next: () => void,
  ): void {
    const client = getClientKey(call)
    const isOverBudget = !this.#pinnedBudget.hasCapacity(client)
    const expected = isOverBudget || call.isBehind === true ? estimateSize(request) : SizeClass.Small
    if (expected === SizeClass.Small) {
      next()
      return
    }
    const proceed = (): void => {
      if (!call.canceled) runOrFail(call, next)
    }
    const waitForClient = (): void => (call.isBehind === true ? call.whenDrained?.(proceed) : proceed())
    if (isOverBudget && expected === SizeClass.Unbounded) this.#pinnedBudget.whenAvailable(client, waitForClient)
    else waitForClient()
  }

  /** Starts a streamed range once there is memory for it, unless the stream has closed by then. */
  startStream(stream: ResponseStream<unknown>, start: () => void): void {
    const client = getClientKey(stream)
    this.#pinnedBudget.whenAvailable(client, () => {
      if (stream.ended) return
      stream.onEnd(this.#pinnedBudget.reserve(client, streamedBytes))
      start()
    })
  }

  /** Sends `response`, which contains the keys of `result`. Returns the size of those keys and values. */
  sendRange(
    call: UnaryCall<RangeResponseInit>,
    request: RangeRequest,
    result: RangeResult,
    response: RangeResponseInit,
  ): number {
    const bytes = result.deferred?.encodedBytes ?? sumKvBytes(result.kvs)
    const isSmall = bytes < chunkingThresholdBytes && result.deferred === undefined
    if (isSmall || call.replyInChunks === undefined) call.reply(response)
    else if (isResumableRange(request)) call.replyInChunks(this.#createEvictable(request, result, response))
    else {
      const parts = splitIntoChunks(response, result.kvs, kvBytes, (kvs) => ({ kvs }))
      call.replyInChunks(this.#createPinned(call, RangeResponse, response, parts))
    }
    return bytes
  }

  /** Sends a delete response, in chunks if it is large. */
  sendDeleteRange(
    call: UnaryCall<DeleteRangeResponseInit>,
    { prevKvs }: DeleteRangeResult,
    response: DeleteRangeResponseInit,
  ): void {
    if (sumKvBytes(prevKvs) < chunkingThresholdBytes || call.replyInChunks === undefined) call.reply(response)
    else {
      const parts = splitIntoChunks(response, prevKvs, kvBytes, (kvs) => ({ prevKvs: kvs }))
      call.replyInChunks(this.#createPinned(call, DeleteRangeResponse, response, parts))
    }
  }

  /** Sends a transaction response, in chunks if it is large. The result of a single operation is never split. */
  sendTxn(call: UnaryCall<TxnResponseInit>, result: TxnResult, response: TxnResponseInit): void {
    if (sumTxnResultBytes(result) < chunkingThresholdBytes || call.replyInChunks === undefined) call.reply(response)
    else {
      const { responses = [] } = response
      const parts = splitIntoChunks(
        response,
        responses,
        () => responseChunkBytes,
        (some) => ({ responses: some }),
      )
      call.replyInChunks(this.#createPinned(call, TxnResponse, response, parts))
    }
  }

  #createEvictable(
    request: RangeRequest,
    result: RangeResult,
    response: RangeResponseInit,
  ): ChunkedResponse<RangeResponseInit> {
    const revision = request.revision > 0 ? request.revision : result.revision
    const chunked = new ChunkedRangeResponse(result, response, {
      readFrom: (key, limit) => this.#backend.keys.rangeStream({ ...request, key, limit, revision }, undefined),
      onRelease: () => {
        this.#evictable.delete(chunked)
        this.#reservedBytes -= chunked.reservedBytes
      },
    })
    this.#evictable.add(chunked)
    this.#reserve(chunked.reservedBytes)
    return chunked
  }

  #createPinned<T>(
    call: UnaryCall<T>,
    codec: Codec<unknown, T>,
    response: T,
    parts: Iterator<T, undefined>,
  ): ChunkedResponse<T> {
    const bytes = codec.size(response)
    const release = this.#pinnedBudget.reserve(getClientKey(call), bytes)
    let open = true
    this.#reserve(bytes)
    return {
      bytes,
      next: () => parts.next().value,
      close: () => {
        if (!open) return
        open = false
        this.#reservedBytes -= bytes
        release()
      },
    }
  }

  #reserve(bytes: number): void {
    this.#reservedBytes += bytes
    for (const oldest of this.#evictable) {
      if (this.#reservedBytes <= this.#reservedBytesMax) break
      oldest.evict()
    }
  }
}

/** True if the range's values may be read while `sendRange` sends them (`RangeResult.deferred`), not in advance. */
export function mayDeferValues(call: UnaryCall<RangeResponseInit>, request: RangeRequest): boolean {
  return request.rangeEnd !== '' && call.replyInChunks !== undefined && isResumableRange(request)
}

function getClientKey(call: CallContext): object {
  return call.connection ?? call
}

function kvBytes({ key = '', value }: KeyValueInit): number {
  return key.length + (value?.length ?? 0)
}

/** Splits a response's list into chunks. The other fields go in the first chunk. */
function* splitIntoChunks<T, Item>(
  whole: T,
  items: readonly Item[],
  getBytes: (item: Item) => number,
  toChunk: (items: readonly Item[]) => T,
): Generator<T, undefined> {
  for (let at = 0; at < items.length; ) {
    const end = findChunkEnd(items, at, getBytes)
    const part = toChunk(items.slice(at, end))
    yield at === 0 ? { ...whole, ...part } : part
    at = end
  }
}
