/**
 * Collects encoded records in one buffer while the previous flush is being written.
 *
 * Each record's CRC is seeded with that of the previous record (the CRC chain), never with that of a flush marker. A
 * record can therefore be encoded as soon as it is added, although the length, offset and segment of its flush are
 * known only when the flush starts.
 */
import { lastOf } from '../../base/last-of.ts'
import type { HardState, LogEntry, LogSlot, LogWrite, SnapshotMarker } from './entry.ts'
import { flushAlignment, flushMarkerBytes, putFlushMarker } from './flush-marker.ts'
import { alignUp, entryBytes, putEntry, putHardState, putSlot, putSnapshot, recordBytes } from './record.ts'
import { type LogState, stateAfterEntry, stateAfterReceivedSnapshot } from './replay.ts'

/** Larger buffers are not reused after their flush. */
const maxReusedBufferBytes = 4 * 1024 * 1024

export class RecordBatch {
  #bytes: Buffer
  #length = flushMarkerBytes
  #chain: number
  #state: LogState
  #highestIndex = 0
  /** The lowest index of an entry that was added after the last received snapshot. */
  lowestIndex = Number.POSITIVE_INFINITY
  hasReceivedSnapshot = false
  #entries = 0
  #waiting: { promise: Promise<void>; resolve: () => void; reject: (error: Error) => void } | undefined

  /** `chain` and `state` are the values at the end of the previous batch. */
  constructor({ bytes, chain, state }: { bytes: Buffer; chain: number; state: LogState }) {
    this.#bytes = bytes
    this.#chain = chain
    this.#state = state
  }

  /** The log state including this batch. */
  get state(): LogState {
    return this.#state
  }

  get chain(): number {
    return this.#chain
  }

  /** The highest index added, including overwritten entries and slots, or 0 if there is none. */
  get highestIndex(): number {
    return this.#highestIndex
  }

  get entries(): number {
    return this.#entries
  }

  get isEmpty(): boolean {
    return this.#length === flushMarkerBytes
  }

  get recordBytes(): number {
    return this.#length - flushMarkerBytes
  }

  /** True if a caller is waiting for this batch to become durable. */
  get isAwaited(): boolean {
    return this.#waiting !== undefined
  }

  /** Resolves when the batch is durable. All callers share one promise. */
  written(): Promise<void> {
    this.#waiting ??= newWaiter()
    return this.#waiting.promise
  }

  /** Resolves the waiters. An empty batch can still be filled and awaited afterwards. */
  resolve(): void {
    this.#waiting?.resolve()
    this.#waiting = undefined
  }

  reject(error: Error): void {
    this.#waiting?.reject(error)
  }

  /** Copies a write into the batch. The write must be valid for `state`. */
  add({ snapshot, entries, slots, hardState }: LogWrite): void {
    if (snapshot !== undefined) {
      this.#addSnapshot('restart', snapshot)
      this.hasReceivedSnapshot = true
      this.lowestIndex = Number.POSITIVE_INFINITY
    }
    this.#addEntries(entries)
    if (slots !== undefined) for (const slot of slots) this.#addSlot(slot)
    if (hardState !== undefined) this.#addHardState(hardState)
  }

  addSnapshot(mark: SnapshotMarker): void {
    this.#addSnapshot('snapshot', mark)
  }

  /** Completes the flush and returns its bytes, which the batch still owns. */
  seal({ offset, sequence, chain }: { offset: number; sequence: number; chain: number }): Buffer {
    const end = alignUp(this.#length, flushAlignment)
    this.#reserve(end - this.#length)
    const flush = this.#bytes.subarray(0, end)
    flush.fill(0, this.#length)
    putFlushMarker(flush, { offset, sequence, chain })
    return flush
  }

  /** Returns the buffer for reuse by a later batch, or undefined if it has grown too large. */
  takeBuffer(): Buffer | undefined {
    return this.#bytes.length <= maxReusedBufferBytes ? this.#bytes : undefined
  }

  #addSnapshot(kind: 'snapshot' | 'restart', mark: SnapshotMarker): void {
    const record = { kind, mark }
    const size = recordBytes(record)
    this.#reserve(size)
    this.#chain = putSnapshot(this.#bytes, this.#length, this.#chain, record)
    this.#length += size
    const kept = { ...mark, data: Buffer.from(mark.data) }
    this.#state =
      kind === 'restart' ? stateAfterReceivedSnapshot(this.#state, kept) : { ...this.#state, snapshot: kept }
  }

  #addEntries(entries: readonly LogEntry[]): void {
    const last = lastOf(entries)
    if (last === undefined) return
    let size = 0
    for (const entry of entries) size += entryBytes(entry)
    this.#reserve(size)
    let at = this.#length
    let chain = this.#chain
    for (const entry of entries) {
      chain = putEntry(this.#bytes, at, chain, entry)
      at += entryBytes(entry)
    }
    this.#length = at
    this.#chain = chain
    this.#entries += entries.length
    this.lowestIndex = Math.min(this.lowestIndex, last.index - entries.length + 1)
    this.#highestIndex = Math.max(this.#highestIndex, last.index)
    this.#state = stateAfterEntry(this.#state, last.index)
  }

  #addSlot(slot: LogSlot): void {
    const size = recordBytes({ kind: 'slot', slot })
    this.#reserve(size)
    this.#chain = putSlot(this.#bytes, this.#length, this.#chain, slot)
    this.#length += size
    // Keeps the segment until a snapshot covers the slot.
    this.#highestIndex = Math.max(this.#highestIndex, slot.index)
  }

  #addHardState(hardState: HardState): void {
    const size = recordBytes({ kind: 'hardState', hardState })
    this.#reserve(size)
    this.#chain = putHardState(this.#bytes, this.#length, this.#chain, hardState)
    this.#length += size
    this.#state = { hardState, snapshot: this.#state.snapshot, lastIndex: this.#state.lastIndex }
  }

  #reserve(bytes: number): void {
    const needed = this.#length + bytes
    if (needed <= this.#bytes.length) return
    const larger = Buffer.allocUnsafeSlow(Math.max(needed, this.#bytes.length * 2))
    this.#bytes.copy(larger, 0, 0, this.#length)
    this.#bytes = larger
  }
}

function newWaiter(): { promise: Promise<void>; resolve: () => void; reject: (error: Error) => void } {
  let resolve: () => void = () => {}
  let reject: (error: Error) => void = () => {}
  const promise = new Promise<void>((onResolve, onReject) => {
    resolve = onResolve
    reject = onReject
  })
  return { promise, resolve, reject }
}
