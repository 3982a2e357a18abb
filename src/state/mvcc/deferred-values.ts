/**
 * Reads and encodes the keys and values of a result's ranges while its response is being sent, so that a result of any size
 * holds only a few batches in memory. The index knows the size of each row, so the response can announce its length
 * before any value is read.
 *
 * The oldest revision stays pinned until the last value is read, so a compaction cannot cut the response short. Once
 * a compaction waits for the pin, the remaining values are read at once if there is memory for them. Otherwise the
 * compaction's deletes wait for the client.
 */
import { assert, defined } from '../../base/assert.ts'
import { assertCount } from '../../base/bookkeeping.ts'
import { workCost } from '../../resources/work-scheduler.ts'
import { encodeRange } from './encode-range.ts'
import type { FoundKey } from './found-key.ts'
import type { RangeExecution } from './range.ts'
import { encodedKeyValueBytes, fieldBytes, type RangeSize, resultKeyHeapBytes } from './range-size.ts'
import type { DeferredKeyValues, EncodedKeyValues, ListSize, ReadControl } from './requests.ts'
import type { StoreState } from './state.ts'

/** A range whose execution has not started, apart from `sortKeys`. */
export interface MeasuredRange {
  readonly run: RangeExecution
  readonly size: RangeSize
}

type TotalSize = Pick<RangeSize, 'memoryBytes' | 'largestBytes'>

interface KeyBatch {
  readonly keys: readonly FoundKey[]
  readonly keysOnly: boolean
}

export interface Batching {
  readonly batchBytes: number
  /** Batches that are read before the sender asks for them. */
  readonly batchesAhead: number
}

const aheadBatchBytes = 384 << 10
/** One batch for each of the engine's reading threads, and one ready to send. */
const readingAhead: Batching = { batchBytes: aheadBatchBytes, batchesAhead: 3 }
/** A client that does not read holds one chunk. */
const onDemand: Batching = { batchBytes: aheadBatchBytes / 4, batchesAhead: 0 }
/** A batch's buffer is rounded up to this size, so that it usually fits a later batch too. */
const bufferStepBytes = 32 << 10

const noBatch: EncodedKeyValues = { buffer: Buffer.alloc(0), sizes: [] }

export function totalSize(ranges: readonly MeasuredRange[]): TotalSize {
  return {
    memoryBytes: ranges.reduce((sum, { size }) => sum + size.memoryBytes, 0),
    largestBytes: ranges.reduce((largest, { size }) => Math.max(largest, size.largestBytes), 0),
  }
}

export function oldestRevision(runs: readonly RangeExecution[]): number {
  return runs.reduce((oldest, run) => Math.min(oldest, run.revisionToPin), Number.MAX_SAFE_INTEGER)
}

export function chooseBatching(size: TotalSize, control: ReadControl): Batching {
  return control.isPlentiful(deferredMemoryBytes(size, readingAhead)) ? readingAhead : onDemand
}

/** The most memory that a deferred range holds: the batches read ahead, and the one being sent. */
export function deferredMemoryBytes(
  { memoryBytes, largestBytes }: TotalSize,
  { batchBytes, batchesAhead }: Batching,
): number {
  return Math.min(memoryBytes, (batchesAhead + 1) * (batchBytes + largestBytes))
}

export class DeferredValues implements DeferredKeyValues {
  readonly lists: readonly ListSize[]
  blocksCompaction = false
  readonly #state: StoreState
  readonly #control: ReadControl
  readonly #batching: Batching
  readonly #batchBytesMax: number
  readonly #keys: AsyncGenerator<KeyBatch, void>
  /** The batches that have been started and not yet returned, in order. */
  #batches: Promise<EncodedKeyValues>[] = []
  /**
   * The buffer of the batch that was returned last, and the one before it, which may be reused. New buffers would live
   * long enough to leave the young generation, and V8 runs a full collection for every 64 MiB of those.
   */
  #lent: Buffer | undefined
  #spare: Buffer | undefined
  #reading = 0
  /** Reading ahead hides the storage engine's latency. For values in memory, it would only allocate more buffers. */
  #needsEngine = false
  #isExhausted = false
  #mayReadAll = false
  /** The memory that the keys not yet returned would take. */
  #remainingBytes: number
  #unpin: (() => void) | undefined

  /** @param ranges each returns at least one key, at a revision that the caller still has pinned */
  constructor(state: StoreState, ranges: readonly MeasuredRange[], control: ReadControl, batching: Batching) {
    const size = totalSize(ranges)
    this.#batching = batching
    this.lists = ranges.map(({ size }) => ({ keyCount: size.returned, encodedBytes: size.encodedBytes }))
    this.#state = state
    this.#control = control
    this.#batchBytesMax = batching.batchBytes + size.largestBytes
    this.#keys = this.#findKeys(ranges)
    this.#remainingBytes = size.memoryBytes
    this.#unpin = state.pins.pin(oldestRevision(ranges.map(({ run }) => run)), () => {
      this.#mayReadAll = control.tryResize(this.#remainingBytes)
      this.blocksCompaction = !this.#mayReadAll
      if (this.#mayReadAll) this.#readAhead()
    })
  }

  async next(): Promise<EncodedKeyValues> {
    this.#spare = this.#lent ?? this.#spare
    this.#lent = undefined
    this.#readAhead(1)
    const batch = await defined(this.#batches.shift(), 'some values have not been returned yet')
    this.#lent = batch.buffer
    for (const bytes of batch.sizes) this.#remainingBytes -= bytes + resultKeyHeapBytes
    assertCount('remaining bytes of a range', this.#remainingBytes)
    return batch
  }

  close(): void {
    this.#isExhausted = true
    this.#batches = []
    this.#readAhead()
  }

  #readAhead(batchesMin = 0): void {
    const batching = this.#mayReadAll ? readingAhead : this.#needsEngine ? this.#batching : onDemand
    const batchesAhead = Math.max(batchesMin, batching.batchesAhead)
    const onRead = (): void => {
      this.#reading--
      this.#readAhead()
    }
    while (!this.#isExhausted && (this.#mayReadAll ? this.#reading : this.#batches.length) < batchesAhead) {
      const batch = this.#readBatch()
      this.#batches.push(batch)
      this.#reading++
      batch.then(onRead, onRead) // `next` returns the error
    }
    if (!this.#isExhausted || this.#reading > 0) return
    this.#unpin?.()
    this.#unpin = undefined
    this.blocksCompaction = false
  }

  /** Yields the keys in batches. Concurrent calls of `next` are served in order. */
  async *#findKeys(ranges: readonly MeasuredRange[]): AsyncGenerator<KeyBatch, void> {
    for (const range of ranges) {
      const { keysOnly } = range.run
      let keys: FoundKey[] = []
      let bytes = 0
      let left = range.size.returned
      for (const key of range.run.keys()) {
        if (this.#isExhausted) return
        // The sender pays for the keys that it sends, but not for deleted or filtered keys.
        if (key === undefined || (this.#mayReadAll && keys.length === 0)) await this.#control.turn(workCost.slice / 2)
        if (key === undefined) continue
        keys.push(key)
        bytes += resultKeyHeapBytes + encodedKeyValueBytes(key, keysOnly)
        if (--left > 0 && bytes < this.#batching.batchBytes) continue
        if (left === 0 && range === ranges.at(-1)) this.#isExhausted = true
        yield { keys, keysOnly }
        if (left === 0) break
        keys = []
        bytes = 0
      }
      assert(left === 0, 'a pinned revision keeps its keys', left)
    }
  }

  async #readBatch(): Promise<EncodedKeyValues> {
    const { value: batch, done } = await this.#keys.next()
    if (done === true) {
      this.#isExhausted = true
      return noBatch
    }
    const { keys, keysOnly } = batch
    const sizes = keys.map((key) => fieldBytes(encodedKeyValueBytes(key, keysOnly)))
    const buffer = this.#takeBuffer(sizes.reduce((sum, bytes) => sum + bytes, 0))
    const reading = encodeRange(this.#state, keys, keysOnly, buffer)
    if (reading !== undefined) {
      this.#needsEngine = true
      this.#readAhead()
      await reading
    }
    return { buffer, sizes }
  }

  #takeBuffer(bytes: number): Buffer {
    const spare = this.#spare
    this.#spare = undefined
    if (spare !== undefined && spare.length >= bytes) return spare
    // The reservation for all remaining values has no room for rounding.
    if (this.#mayReadAll) return Buffer.allocUnsafeSlow(bytes)
    return Buffer.allocUnsafeSlow(Math.min(Math.ceil(bytes / bufferStepBytes) * bufferStepBytes, this.#batchBytesMax))
  }
}
