/**
 * Reads and encodes the keys and values of a large range while its response is being sent, so that a range of any size
 * holds only a few batches in memory. The index knows the size of each row, so the response can announce its length
 * before any value is read.
 *
 * The range's revision stays pinned until the last value is read, so a compaction cannot cut the response short. Once
 * a compaction waits for the pin, the remaining values are read at once if there is memory for them. Otherwise the
 * compaction's deletes wait for the client.
 */
import { defined } from '../../base/assert.ts'
import { assertCount } from '../../base/bookkeeping.ts'
import { workCost } from '../../resources/work-scheduler.ts'
import { encodeRange } from './encode-range.ts'
import type { FoundKey } from './found-key.ts'
import type { RangeExecution } from './range.ts'
import { encodedKeyValueBytes, fieldBytes, type RangeSize, resultKeyHeapBytes } from './range-size.ts'
import type { DeferredKeyValues, EncodedKeyValues, ReadControl } from './requests.ts'
import type { StoreState } from './state.ts'

export interface Batching {
  readonly batchBytes: number
  /** Batches that are read before the sender asks for them. */
  readonly batchesAhead: number
}

/** One batch for each of the engine's reading threads, and one ready to send. */
const readingAhead: Batching = { batchBytes: 384 << 10, batchesAhead: 3 }
/** A client that does not read holds one chunk. */
const onDemand: Batching = { batchBytes: 96 << 10, batchesAhead: 0 }
/** A batch's buffer is rounded up to this size, so that it usually fits a later batch too. */
const bufferStepBytes = 32 << 10

const noBatch: EncodedKeyValues = { buffer: Buffer.alloc(0), sizes: [] }

export function chooseBatching(size: RangeSize, control: ReadControl): Batching {
  return control.isPlentiful(deferredMemoryBytes(size, readingAhead)) ? readingAhead : onDemand
}

/** The most memory that a deferred range holds: the batches read ahead, and the one being sent. */
export function deferredMemoryBytes(
  { memoryBytes, largestBytes }: RangeSize,
  { batchBytes, batchesAhead }: Batching,
): number {
  return Math.min(memoryBytes, (batchesAhead + 1) * (batchBytes + largestBytes))
}

export class DeferredValues implements DeferredKeyValues {
  readonly encodedBytes: number
  readonly keyCount: number
  blocksCompaction = false
  readonly #state: StoreState
  readonly #control: ReadControl
  readonly #keysOnly: boolean
  readonly #batching: Batching
  readonly #batchBytesMax: number
  readonly #keys: AsyncGenerator<FoundKey[], void>
  /** The batches that have been started and not yet returned, in order. */
  #batches: Promise<EncodedKeyValues>[] = []
  /**
   * The buffer of the batch that was returned last, and the one before it, which may be reused. New buffers would live
   * long enough to leave the young generation, and V8 runs a full collection for every 64 MiB of those.
   */
  #lent: Buffer | undefined
  #spare: Buffer | undefined
  #reading = 0
  #isExhausted = false
  #mayReadAll = false
  /** The memory that the keys not yet returned would take. */
  #remainingBytes: number
  #unpin: (() => void) | undefined

  /** @param run an execution that has not started, at a revision that the caller still has pinned */
  constructor(state: StoreState, run: RangeExecution, size: RangeSize, control: ReadControl, batching = readingAhead) {
    this.#batching = batching
    this.encodedBytes = size.encodedBytes
    this.keyCount = size.returned
    this.#state = state
    this.#control = control
    this.#keysOnly = run.keysOnly
    this.#batchBytesMax = batching.batchBytes + size.largestBytes
    this.#keys = this.#findKeys(run)
    this.#remainingBytes = size.memoryBytes
    this.#unpin = state.pins.pin(run.at, () => {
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
    const batchesAhead = Math.max(batchesMin, (this.#mayReadAll ? readingAhead : this.#batching).batchesAhead)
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
  async *#findKeys(run: RangeExecution): AsyncGenerator<FoundKey[], void> {
    let batch: FoundKey[] = []
    let bytes = 0
    let left = this.keyCount
    while (left > 0 && !this.#isExhausted) {
      const found = run.takeSlice(this.#state.steps.values)
      for (const key of defined(found, 'a pinned revision keeps its keys').slice(0, left)) {
        batch.push(key)
        bytes += resultKeyHeapBytes + encodedKeyValueBytes(key, this.#keysOnly)
        if (--left > 0 && bytes < this.#batching.batchBytes) continue
        if (left === 0) this.#isExhausted = true
        yield batch
        batch = []
        bytes = 0
      }
      // The sender pays for the keys that it sends, but a slice may consist of deleted keys.
      if (found?.length === 0 || this.#mayReadAll) await this.#control.turn(workCost.slice / 2)
    }
  }

  async #readBatch(): Promise<EncodedKeyValues> {
    const { value: keys, done } = await this.#keys.next()
    if (done === true) {
      this.#isExhausted = true
      return noBatch
    }
    const sizes = keys.map((key) => fieldBytes(encodedKeyValueBytes(key, this.#keysOnly)))
    const buffer = this.#takeBuffer(sizes.reduce((sum, bytes) => sum + bytes, 0))
    await encodeRange(this.#state, keys, this.#keysOnly, buffer)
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
