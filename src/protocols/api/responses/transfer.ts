/**
 * Turns a plan of the store into chunks at the pace of one client. Lists, watch messages and RangeStream differ only in
 * how they encode a batch, and in how they give it to their host.
 *
 * - Turns: each chunk costs its client one turn. Values in memory are encoded in that turn, directly into the
 *   buffer that the host sends. A list's first chunk from disk costs two turns, one before its read and one after.
 * - Memory: a chunk is read under the read's reservation, or else waits for one of its own. Larger chunks and read-ahead
 *   are charged in addition, and used only while the pool can spare them.
 * - Read-ahead hides the storage engine's latency, so it starts only after a batch was read asynchronously.
 * - Stalls: `blocks` tells the host what waits for the client. The plan is closed once its last row is read.
 */
import { defined } from '../../../base/assert.ts'
import { assertCount, assertQueue } from '../../../base/bookkeeping.ts'
import { smallBytes } from '../../../resources/memory-pool.ts'
import { workCost } from '../../../resources/work-scheduler.ts'
import { RequestError } from '../../../rules/errors.ts'
import type { RowBatch, RowPlan } from '../../../state/mvcc/types/row-plan.ts'
import { type Blocked, stallTimeoutsMs, type Timer, type Timers, type TransferStatus } from '../calls/service.ts'
import { type ClientRead, reservedChunkBytes, responseChunkBytes } from './client-read.ts'

/** As large as one turn allows, because a transfer sends at most one chunk per event loop iteration. */
const fastChunkBytes = 2 * responseChunkBytes
/** Enough to keep the engine's reading threads busy. */
const aheadChunksMax = 4
const sharedBytesMax = 4 * 1024 * 1024
/** For all transfers of a source together, because any number of watchers may stop reading. */
const sharedAheadBytesMax = 1024 * 1024
/** Converting a chunk to JSON takes this many times as long as sending it. */
const jsonCostFactor = 3
/** Favors other clients' watchers, because a watcher that falls behind a compaction must list again. */
const listWeight = 2
const stallCheckMs = 2_000

/** Where a batch belongs in its plan. */
export interface BatchPosition {
  readonly list: number
  readonly startsList: boolean
  readonly endsList: boolean
}

/** The chunk must keep no view of an item. For a plan with a `source`, it must not depend on the position. */
export type Encoder<Item, Chunk> = (items: readonly Item[], encodedBytes: number, position: BatchPosition) => Chunk

interface QueuedBatch<Item, Chunk> extends BatchPosition {
  readonly batch: RowBatch<Item>
  /** The memory that is charged in addition to the read's reservation. */
  readonly extraBytes: number
  /** Undefined until the read starts. */
  chunk: Promise<Chunk> | undefined
}

export class Transfer<Item, Chunk> implements TransferStatus {
  readonly #plan: RowPlan<Item>
  readonly #read: ClientRead
  readonly #encode: Encoder<Item, Chunk>
  readonly #shared: SharedChunks<Chunk> | undefined
  /** Small reads bypass the scheduler. */
  readonly #isSmall: boolean
  readonly #queue: QueuedBatch<Item, Chunk>[] = []
  /** The list of the next batch, and the number of its items in earlier batches. */
  #list = 0
  #listedItems = 0
  /** The queued batches whose reads have not started, and the reads in flight. */
  #unreadBatches = 0
  #remainingBytes: number
  #readsFromDisk = false
  #isJson = false
  /** With `buffering`, the read's reservation covers all remaining chunks. */
  #state: 'paced' | 'buffering' | 'closed' = 'paced'

  /** The caller must close the transfer, and then release `read`. */
  constructor(plan: RowPlan<Item>, read: ClientRead, encode: Encoder<Item, Chunk>) {
    this.#plan = plan
    this.#read = read
    this.#encode = encode
    this.#remainingBytes = plan.rows.memoryBytes
    this.#shared = plan.rows.source && SharedChunks.join(plan.rows.source)
    this.#isSmall = !this.#isShared && plan.rows.memoryBytes <= smallBytes
  }

  /** True if `next` has nothing more to return. */
  get isFinished(): boolean {
    return !this.#hasMoreBatches && this.#queue.length === 0
  }

  get blocks(): Blocked | undefined {
    if (this.#read.blocksOthers) return 'requests'
    if (!this.#plan.blocksCompaction || this.#state !== 'paced') return undefined
    return this.#plan.blocksWrites ? 'requests' : 'compaction'
  }

  /** True if a compaction has had to wait, and there is memory to send the remaining chunks without waiting for the client. */
  get shouldOutrunClient(): boolean {
    return this.#plan.hasBlockedCompaction && this.#read.isPlentiful(this.#remainingBytes)
  }

  /** Waits for the client's turn. Call it when the host has room, and after the previous call has resolved. */
  async next(encoding?: 'json'): Promise<Chunk> {
    this.#isJson = encoding === 'json'
    this.#throwIfClosed()
    // Deleted and filtered keys are not part of any chunk's cost.
    while (this.#queue.length === 0 && this.#enqueue() === undefined) {
      await this.#read.turn(workCost.slice / 2)
      this.#throwIfClosed()
    }
    const queued = defined(this.#queue[0], 'a batch is queued')
    const { batch } = queued
    const cost = costOf(batch) * (this.#isJson ? jsonCostFactor : 1)
    // A watcher takes its turn before its chunk is read, so that watchers that wait for the same read send it together.
    const readsInTurn = this.#isShared || !this.#readsFromDisk
    if (readsInTurn) await this.#waitForTurn(cost)
    const needsMemory = this.#read.reservedBytes + queued.extraBytes === 0
    if (needsMemory) await this.#read.acquire(batch.memoryBytes, 'responses')
    this.#throwIfClosed()
    const reading = this.#startReading(queued)
    // One revision starts a transfer to every watcher, including those that have stopped reading.
    if (!this.#isShared || !queued.startsList) this.#readAhead()
    const chunk = await reading
    // The reads of many lists may complete together.
    if (!this.#isShared && this.#readsFromDisk) await this.#waitForTurn(cost)
    this.#throwIfClosed()
    this.#queue.shift()
    this.#remainingBytes -= batch.memoryBytes
    assertCount('remaining bytes of a transfer', this.#remainingBytes)
    // The host accounts for what it queues.
    this.#chargeExtra(-queued.extraBytes)
    if (needsMemory) this.#read.release()
    return chunk
  }

  /** Outruns the client on behalf of a host that takes only one chunk at a time, if there is memory for that. */
  async bufferRemainingChunks(): Promise<void> {
    if (this.#state !== 'paced' || !this.#read.tryResize(this.#remainingBytes)) return
    this.#state = 'buffering'
    while (this.#hasMoreBatches) {
      const queued = this.#enqueue()
      const reading = queued && this.#startReading(queued)
      const turn = this.#read.turn(queued === undefined ? workCost.slice / 2 : costOf(queued.batch))
      // `next` reports a failed read when it reaches that chunk, and a canceled call in its own turn.
      await Promise.allSettled([reading, turn])
    }
  }

  /** Makes a pending `next` reject. Further calls have no effect. */
  close(): void {
    if (this.#state === 'closed') return
    this.#state = 'closed'
    for (const { chunk, extraBytes } of this.#queue.splice(0)) {
      if (chunk === undefined) this.#unreadBatches--
      this.#chargeExtra(-extraBytes)
    }
    this.#shared?.leave()
    this.#closePlanIfRead()
  }

  /** True for a watch message, whose chunks other watchers may send too. */
  get #isShared(): boolean {
    return this.#shared !== undefined
  }

  get #hasMoreBatches(): boolean {
    return this.#state !== 'closed' && this.#list < this.#plan.rows.lists.length
  }

  #enqueue(): QueuedBatch<Item, Chunk> | undefined {
    const { rows } = this.#plan
    const isFast = !this.#isJson && this.#read.hasRoomForLargeChunk(fastChunkBytes)
    const batch = rows.nextBatch(isFast ? fastChunkBytes : reservedChunkBytes)
    if (batch === undefined) return undefined
    const list = this.#list
    const startsList = this.#listedItems === 0
    this.#listedItems += batch.count
    const endsList = this.#listedItems === rows.lists[list]?.count
    if (endsList) {
      this.#list++
      this.#listedItems = 0
    }
    const queued = { batch, list, startsList, endsList, extraBytes: this.#extraBytesFor(batch), chunk: undefined }
    this.#chargeExtra(queued.extraBytes)
    this.#unreadBatches++
    this.#queue.push(queued)
    return queued
  }

  #extraBytesFor({ memoryBytes }: RowBatch<Item>): number {
    if (this.#state === 'buffering') return 0
    if (this.#queue.length > 0) return memoryBytes
    const { reservedBytes } = this.#read
    return reservedBytes === 0 ? 0 : Math.max(0, memoryBytes - reservedBytes)
  }

  #chargeExtra(bytes: number): void {
    this.#read.chargeExtra(bytes)
    if (this.#shared !== undefined) this.#shared.aheadBytes += bytes
  }

  #readAhead(): void {
    while (this.#readsFromDisk && this.#hasMoreBatches && this.#queue.length <= aheadChunksMax) {
      // A watcher may wait for memory before its next fragment, and must hold none of its own by then.
      if (
        this.#shared !== undefined &&
        (this.#queue.at(-1)?.endsList || this.#shared.aheadBytes >= sharedAheadBytesMax)
      )
        return
      const queued = this.#read.isPlentiful(fastChunkBytes) ? this.#enqueue() : undefined
      if (queued === undefined) return
      void this.#startReading(queued)
    }
  }

  #startReading(queued: QueuedBatch<Item, Chunk>): Promise<Chunk> {
    if (queued.chunk !== undefined) return queued.chunk
    const read = (): Promise<Chunk> => this.#readAndEncode(queued)
    // Of the transfers that share chunks, only the one in front reads ahead.
    if (this.#isShared) this.#readsFromDisk = false
    queued.chunk = this.#shared?.getOrRead(queued.batch, read) ?? read()
    const onSettled = (): void => {
      this.#unreadBatches--
      this.#closePlanIfRead()
    }
    queued.chunk.then(onSettled, onSettled) // `next` returns the error
    return queued.chunk
  }

  async #readAndEncode(queued: QueuedBatch<Item, Chunk>): Promise<Chunk> {
    const items = queued.batch.read()
    this.#readsFromDisk ||= items instanceof Promise
    return this.#encode(items instanceof Promise ? await items : items, queued.batch.encodedBytes, queued)
  }

  #closePlanIfRead(): void {
    assertCount('unread batches of a transfer', this.#unreadBatches)
    if (this.#unreadBatches === 0 && !this.#hasMoreBatches) this.#plan.close()
  }

  async #waitForTurn(cost: number): Promise<void> {
    if (!this.#isSmall) await this.#read.turn(cost, this.#isShared ? 1 : listWeight)
    this.#throwIfClosed()
  }

  #throwIfClosed(): void {
    if (this.#state === 'closed') throw new RequestError('Canceled')
  }
}

/** Rounded up, because a small chunk needs a write too, and a nearly full one must not leave budget for another. */
function costOf({ encodedBytes, count }: RowBatch<unknown>): number {
  const unit = workCost.slice / 8
  return unit * Math.ceil((encodedBytes + workCost.key * count) / unit)
}

/** The most recent chunks of one source, which its transfers share if they run at a similar pace. */
class SharedChunks<Chunk> {
  static readonly #bySource = new WeakMap<object, SharedChunks<unknown>>()
  /** Oldest first. */
  readonly #chunks = new Map<string, { readonly bytes: number; readonly chunk: Promise<Chunk> }>()
  #bytes = 0
  #transfers = 0
  /** What the transfers have read ahead, and not sent yet. */
  aheadBytes = 0

  /** All transfers of a source must use the same encoder. */
  static join<Chunk>(source: object): SharedChunks<Chunk> {
    const shared = SharedChunks.#bySource.get(source) ?? new SharedChunks()
    SharedChunks.#bySource.set(source, shared)
    shared.#transfers++
    return shared as SharedChunks<Chunk>
  }

  leave(): void {
    if (--this.#transfers === 0) this.#evictTo(0)
  }

  getOrRead(batch: RowBatch<unknown>, read: () => Promise<Chunk>): Promise<Chunk> {
    const id = defined(batch.id, 'a batch of a source has an id')
    const known = this.#chunks.get(id)
    if (known !== undefined) return known.chunk
    const chunk = read()
    this.#evictTo(sharedBytesMax - batch.memoryBytes)
    this.#chunks.set(id, { bytes: batch.memoryBytes, chunk })
    this.#bytes += batch.memoryBytes
    return chunk
  }

  #evictTo(bytesMax: number): void {
    for (const [id, { bytes }] of this.#chunks) {
      if (this.#bytes <= bytesMax) break
      this.#chunks.delete(id)
      this.#bytes -= bytes
    }
    assertQueue('shared chunks', this.#chunks.size, this.#bytes)
  }
}

/**
 * Limits a stall for a host that cannot see the client's flow control windows. Start it when the host has taken a chunk,
 * and cancel it when the host has room again.
 */
export function limitStall(
  status: Partial<TransferStatus>,
  timers: Timers,
  abort: (blocked: Blocked) => void,
  timeoutMsMin = 0,
): Timer {
  const startMs = timers.nowMs()
  const check = (): void => {
    const { blocks } = status
    if (blocks !== undefined && timers.nowMs() - startMs >= Math.max(timeoutMsMin, stallTimeoutsMs[blocks]))
      abort(blocks)
    else timer = timers.after(stallCheckMs, check)
  }
  let timer = timers.after(stallCheckMs, check)
  return { cancel: () => timer.cancel() }
}
