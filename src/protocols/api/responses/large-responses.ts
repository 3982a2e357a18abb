/**
 * Sends KV responses, in chunks if they are large, and keeps their memory reserved until they are sent.
 *
 * A client receives a large response only as fast as its network and CPU allow, so thirty slow clients would otherwise
 * hold thirty encoded copies. Instead, each chunk is encoded only after the previous one is sent.
 *
 * - A large result from this member's store is read as it is sent, so it holds only a few batches of values.
 * - A single value, or a result from a replica's source, stays in memory whole.
 */
import { assert } from '../../../base/assert.ts'
import {
  DeleteRangeResponse,
  type DeleteRangeResponseInit,
  type PutResponseInit,
  RangeResponse,
  type RangeResponseInit,
  TxnResponse,
  type TxnResponseInit,
} from '../../../generated/etcdserverpb/kv.ts'
import { smallBytes } from '../../../resources/memory-pool.ts'
import type { Resources } from '../../../resources/resources.ts'
import { workCost } from '../../../resources/work-scheduler.ts'
import { resultKeyHeapBytes } from '../../../state/mvcc/read/range-size.ts'
import { type KeyValue, retainedValueBytes } from '../../../state/mvcc/types/key-value.ts'
import type {
  DeleteRangeResult,
  KeyRow,
  PutResult,
  RangeResult,
  TxnResult,
} from '../../../state/mvcc/types/requests.ts'
import { forEachKvList, sumKvBytes, txnResultBytes } from '../../../state/mvcc/types/result-size.ts'
import { decodeKeyRow } from '../../../state/mvcc/types/row.ts'
import type { RowPlan } from '../../../state/mvcc/types/row-plan.ts'
import { runOrFail, type UnaryCall } from '../calls/service.ts'
import { DeferredResponse } from './chunked-range.ts'
import { ClientRead, inlineResponseBytesMax, responseChunkBytes } from './client-read.ts'
import type { KvResponse } from './response-layout.ts'
import { Transfer } from './transfer.ts'

/** Encoding one key takes as long as copying this many bytes. */
const keyCostBytes = 64

export class LargeResponseSender {
  readonly #resources: Resources

  constructor(resources: Resources) {
    this.#resources = resources
  }

  /**
   * Calls `next` once the client has received most of its earlier responses, which is usually immediately. A request
   * that is cancelled while waiting is dropped.
   * @param returnsValues called only if the client is behind. A request without values in its response never waits.
   */
  whenClientReads<Request>(
    call: UnaryCall<never>,
    request: Request,
    returnsValues: (request: Request) => boolean,
    next: () => void,
  ): void {
    if (call.isBehind !== true || !returnsValues(request)) next()
    else {
      call.whenDrained?.(() => {
        if (!call.canceled) runOrFail(call, next)
      })
    }
  }

  /** Sends `response`, which contains the keys of `result`, and releases the read's memory afterwards. */
  sendRange(
    call: UnaryCall<RangeResponseInit>,
    result: RangeResult,
    response: RangeResponseInit,
    read: ClientRead,
  ): void {
    const { kvs, deferred, count } = result
    if (deferred !== undefined) sendDeferred(call, { case: 'responseRange', value: response }, deferred, read)
    // Counting a key takes about as long as sending a byte.
    else if (!this.#tryReplyWhole(call, response, sumKvBytes(kvs), workCost.key * kvs.length + count, read)) {
      const parts = splitIntoChunks(response, kvs, chunkShareBytes, (some) => ({ kvs: some }))
      this.#replyInChunks(call, response, RangeResponse, parts, kvs, read)
    }
  }

  /** @param read undefined for a write whose apply has provided all values, here and below */
  sendPut(
    call: UnaryCall<PutResponseInit>,
    { deferred }: PutResult,
    response: PutResponseInit,
    read?: ClientRead,
  ): void {
    if (deferred !== undefined) sendDeferred(call, { case: 'responsePut', value: response }, deferred, read)
    else {
      call.reply(response)
      read?.release()
    }
  }

  sendDeleteRange(
    call: UnaryCall<DeleteRangeResponseInit>,
    { prevKvs, deferred }: DeleteRangeResult,
    response: DeleteRangeResponseInit,
    read?: ClientRead,
  ): void {
    if (deferred !== undefined) sendDeferred(call, { case: 'responseDeleteRange', value: response }, deferred, read)
    else if (!this.#tryReplyWhole(call, response, sumKvBytes(prevKvs), 0, read)) {
      const parts = splitIntoChunks(response, prevKvs, chunkShareBytes, (some) => ({ prevKvs: some }))
      this.#replyInChunks(call, response, DeleteRangeResponse, parts, prevKvs, read)
    }
  }

  sendTxn(call: UnaryCall<TxnResponseInit>, result: TxnResult, response: TxnResponseInit, read?: ClientRead): void {
    if (result.deferred !== undefined) {
      sendDeferred(call, { case: 'responseTxn', value: response }, result.deferred, read)
      return
    }
    if (this.#tryReplyWhole(call, response, txnResultBytes(result), 0, read)) return
    const lists: (readonly KeyValue[])[] = []
    forEachKvList(result, (kvs) => lists.push(kvs))
    const { responses = [] } = response
    const parts = splitIntoChunks(
      response,
      responses,
      () => responseChunkBytes,
      (some) => ({ responses: some }),
    )
    this.#replyInChunks(call, response, TxnResponse, parts, lists.flat(), read)
  }

  /**
   * Returns false if the response must be sent in chunks. Nothing is reserved for the result of a write, so it is not
   * copied while memory is short.
   */
  #tryReplyWhole<T>(
    call: UnaryCall<T>,
    response: T,
    bytes: number,
    extraCost: number,
    read: ClientRead | undefined,
  ): boolean {
    const { scheduler, memory } = this.#resources
    const isShort = read === undefined && memory.usedBytes > memory.limitBytes
    if (bytes >= (isShort ? smallBytes : inlineResponseBytesMax) && call.replyInChunks !== undefined) return false
    call.reply(response)
    read?.release()
    if (bytes + extraCost > smallBytes) scheduler.chargeInline(bytes + extraCost)
    return true
  }

  #replyInChunks<T>(
    call: UnaryCall<T>,
    summary: T,
    codec: { size(message: T): number },
    parts: Iterator<T, undefined>,
    kvs: readonly KeyValue[],
    read = new ClientRead(this.#resources, call),
  ): void {
    const bytes = codec.size(summary)
    let part = parts.next().value
    read.hold(Math.max(bytes, retainedValueBytes(kvs)) + kvs.length * resultKeyHeapBytes)
    call.replyInChunks?.({
      bytes,
      summary,
      get blocks() {
        return read.blocksOthers ? 'requests' : undefined
      },
      prepare: async () => {
        // A chunk of small keys has fewer bytes, but takes as long.
        if (part !== undefined) await read.turn(Math.max(codec.size(part), workCost.slice / 2))
      },
      next: () => {
        const current = part
        part = parts.next().value
        return current
      },
      close: () => read.release(),
    })
  }
}

function sendDeferred<Response extends KvResponse>(
  call: UnaryCall<NoInfer<Response>['value']>,
  response: Response,
  deferred: RowPlan<KeyRow>,
  read: ClientRead | undefined,
): void {
  assert(read !== undefined && call.replyInChunks !== undefined, 'values are deferred only if the read allows it')
  call.replyInChunks(new DeferredResponse(deferred, response, read))
}

/** Returns a chunk of RangeStream with its key-values. A chunk from a replica's source has them already. */
export async function readStreamedChunk({ deferred, ...chunk }: RangeResult, read: ClientRead): Promise<RangeResult> {
  if (deferred === undefined) return chunk
  const transfer = new Transfer(deferred, read, (rows) => rows.map(decodeKeyRow))
  try {
    const kvs = await transfer.next()
    assert(transfer.isFinished, 'a streamed chunk is one batch')
    return { ...chunk, kvs }
  } finally {
    transfer.close()
  }
}

/** The share of a chunk that one key takes. */
function chunkShareBytes({ key, value }: KeyValue): number {
  return keyCostBytes + key.length + value.length
}

/** Splits a response's list into chunks. The other fields go in the first chunk. */
function* splitIntoChunks<T, Item>(
  whole: T,
  items: readonly Item[],
  getBytes: (item: Item) => number,
  toChunk: (items: readonly Item[]) => T,
): Generator<T, undefined> {
  for (let at = 0; at < items.length;) {
    let end = at
    for (let bytes = 0; end < items.length && bytes < responseChunkBytes; end++) bytes += getBytes(items[end] as Item)
    const part = toChunk(items.slice(at, end))
    yield at === 0 ? { ...whole, ...part } : part
    at = end
  }
}
