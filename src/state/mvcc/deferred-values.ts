/**
 * Reads the values of a large range while its response is being sent.
 *
 * Reading all values first would leave the network and the client idle, and would keep every value alive long enough to
 * need a full garbage collection. The index knows the size of each row, so the response can announce its length before
 * any value is read.
 *
 * The range's revision stays pinned until the last value is read. A slow client must not delay a compaction, so once a
 * compaction waits for the pin, the remaining values are read at once and held in memory.
 */
import { defined } from '../../base/assert.ts'
import { revisionKeyBytes } from '../../storage/engine/keyspace.ts'
import { type FoundKey, fillValues } from './found-key.ts'
import type { KeyValue } from './key-value.ts'
import type { DeferredKeyValues } from './requests.ts'
import { LoadedRows, type StoreState } from './state.ts'
import { varintSize } from './varint.ts'

const batchBytes = 512 << 10
/** Batches that are read ahead of the sender: one for each of the engine's reading threads, and one ready to send. */
const batchesAhead = 3

export class DeferredValues implements DeferredKeyValues {
  readonly encodedBytes: number
  readonly #state: StoreState
  readonly #keys: readonly FoundKey[]
  /** The position of the first key that is not in a batch yet. */
  #position = 0
  /** The batches that have been started and not yet returned, in order. */
  #batches: Promise<readonly KeyValue[]>[] = []
  #reading = 0
  #isCompactionWaiting = false
  #unpin: (() => void) | undefined

  /** @param revision the revision at which `keys` were found, which the caller must still have pinned */
  constructor(state: StoreState, keys: readonly FoundKey[], revision: number) {
    this.#state = state
    this.#keys = keys
    // A row is stored in the encoding that the response uses.
    this.encodedBytes = keys.reduce((sum, { rowBytes }) => sum + fieldBytes(rowBytes - revisionKeyBytes), 0)
    this.#unpin = state.pins.pin(revision, () => {
      this.#isCompactionWaiting = true
      this.#readAhead()
    })
  }

  next(): Promise<readonly KeyValue[]> {
    this.#readAhead()
    return defined(this.#batches.shift(), 'some values have not been returned yet')
  }

  close(): void {
    this.#position = this.#keys.length
    this.#batches = []
    this.#readAhead()
  }

  #readAhead(): void {
    const onRead = (): void => {
      this.#reading--
      this.#readAhead()
    }
    while (this.#position < this.#keys.length && this.#wantsBatch) {
      const batch = this.#read(this.#takeKeys())
      this.#batches.push(batch)
      this.#reading++
      batch.then(onRead, onRead) // `next` returns the error
    }
    if (this.#position < this.#keys.length || this.#reading > 0) return
    this.#unpin?.()
    this.#unpin = undefined
  }

  get #wantsBatch(): boolean {
    return this.#batches.length < batchesAhead || (this.#isCompactionWaiting && this.#reading < batchesAhead)
  }

  /** Returns copies, because the originals live as long as the response and would keep the sent values alive. */
  #takeKeys(): FoundKey[] {
    const keys: FoundKey[] = []
    const end = Math.min(this.#keys.length, this.#position + this.#state.steps.values)
    for (let bytes = 0; this.#position < end && bytes < batchBytes; this.#position++) {
      const key = this.#keys[this.#position] as FoundKey
      keys.push(key.copy())
      bytes += key.rowBytes
    }
    return keys
  }

  async #read(keys: readonly FoundKey[]): Promise<readonly KeyValue[]> {
    const state = this.#state
    if (this.#isCompactionWaiting) await state.yieldToLoop()
    const loaded = new LoadedRows()
    for (let missing = fillValues(keys, state, loaded); missing.length > 0; missing = fillValues(keys, state, loaded)) {
      await state.load(missing, loaded, true)
    }
    return keys
  }
}

/** The size of a length-delimited protobuf field with a one-byte tag. */
function fieldBytes(bytes: number): number {
  return 1 + varintSize(bytes) + bytes
}
