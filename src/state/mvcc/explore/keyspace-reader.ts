/**
 * Reads the keys that one caller may see, at a fixed revision. The read may take long, so it runs in short slices.
 *
 * The reader pins nothing, so browsing cannot delay a compaction. A compaction past the reader's revision fails the
 * read with
 * `Compacted`. Until then, every key visible at that revision keeps its slot. A record is an offset that compaction can
 * move, so it must not be held across a pause. Values read from the storage engine bypass the value cache, which is
 * reserved for client requests.
 */
import { keyRange, openEnd, prefixEnd } from '../../../base/bytes.ts'
import { RequestError } from '../../../rules/errors.ts'
import { revisionKey } from '../../../storage/engine/keyspace.ts'
import { type KeyIndex, newestRecord, notFound } from '../index/key-index.ts'
import type { KeySpan } from '../index/key-tree.ts'
import { pageSlots } from '../index/slot-page.ts'
import type { StoreState } from '../state/state.ts'
import type { KeyValue } from '../types/key-value.ts'
import { decodeRow } from '../types/row.ts'

// The reader's methods and its index take and return these.
export { type KeySpan, newestRecord, notFound }

/** About 0.1 ms of work. A put needs several event loop iterations and waits for one slice in each. */
export const sliceKeys = 256
/** A list is truncated at this size regardless of its limit, because a single key or value can be a megabyte. */
export const listBytesMax = 1024 * 1024

export function prefixSpan(prefix: string): KeySpan {
  return keyRange(prefix === '' ? openEnd : prefix, prefixEnd(prefix))
}

/** Copies the start of a value, so that the rest can be garbage collected. */
export function excerpt(value: Buffer): Buffer {
  return Buffer.from(value.subarray(0, 256))
}

export class KeyspaceReader {
  readonly state: StoreState
  readonly index: KeyIndex
  readonly revision: number
  /** Called with the size of each slice, and the span that it belongs to. */
  onScanned: ((keys: number, span: KeySpan) => void) | undefined
  readonly #readable: readonly KeySpan[]
  readonly #throwIfCancelled: () => void
  readonly #yieldBetweenSlices: () => Promise<void>
  #oldest: number

  /**
   * @param readable sorted, non-overlapping spans
   * @param throwIfCancelled called after each pause; throws to cancel the read
   * @param yieldBetweenSlices awaited between slices
   */
  constructor(
    state: StoreState,
    readable: readonly KeySpan[],
    throwIfCancelled: () => void,
    yieldBetweenSlices = state.yieldToLoop,
  ) {
    this.state = state
    this.index = state.index
    this.revision = this.#oldest = state.revision
    this.#readable = readable
    this.#throwIfCancelled = throwIfCancelled
    this.#yieldBetweenSlices = yieldBetweenSlices
  }

  /**
   * Declares that an older revision will also be read.
   * @throws RequestError Compacted, FutureRevision
   */
  requireRevisionAvailable(revision: number): void {
    if (revision > this.revision) throw new RequestError('FutureRevision')
    this.#oldest = Math.min(this.#oldest, revision)
    this.throwIfCancelledOrCompacted()
  }

  /** Must be called after every await, before the index is read again. */
  throwIfCancelledOrCompacted(): void {
    this.#throwIfCancelled()
    if (this.#oldest < this.state.compactRevision) throw new RequestError('Compacted')
  }

  async pause(): Promise<void> {
    await this.#yieldBetweenSlices()
    this.throwIfCancelledOrCompacted()
  }

  /** Pauses for exactly one event loop iteration, regardless of other load. */
  async yieldOneIteration(): Promise<void> {
    await this.state.yieldToLoop()
    this.throwIfCancelledOrCompacted()
  }

  /** The parts of a span that the caller may read. */
  readablePartsOf(span: KeySpan): KeySpan[] {
    return this.#readable
      .map(({ from, to }) => ({
        from: from > span.from ? from : span.from,
        to: to === undefined || (span.to !== undefined && span.to < to) ? span.to : to,
      }))
      .filter(({ from, to }) => to === undefined || from < to)
  }

  /** Counts the readable keys in a span that currently exist. */
  count(span: KeySpan): number {
    return this.readablePartsOf(span).reduce((sum, part) => sum + this.index.countLive(part), 0)
  }

  /**
   * Yields the slots of the readable keys in key order, including deleted keys. A slot may lose its key during an
   * await, in which case `recordAt` finds nothing.
   */
  async *slices(span: KeySpan): AsyncGenerator<readonly number[]> {
    for (const part of this.readablePartsOf(span)) {
      for (let from: string | undefined = part.from; from !== undefined;) {
        await this.pause()
        const slots: number[] = []
        from = this.index.collect({ from, to: part.to }, sliceKeys, slots)
        this.onScanned?.(slots.length, part)
        yield slots
      }
    }
  }

  /**
   * Like `slices`, in any order. If a span covers much of a large store, slot order is faster because it reads memory
   * sequentially.
   */
  async *slicesInAnyOrder(span: KeySpan): AsyncGenerator<readonly number[]> {
    const { highWaterMark: used } = this.index.slots
    for (const part of this.readablePartsOf(span)) {
      const isLarge = this.index.countLive(part) > Math.max(pageSlots, used / 4)
      yield* isLarge ? this.#bySlot(part, used) : this.slices(part)
    }
  }

  async *#bySlot({ from, to }: KeySpan, used: number): AsyncGenerator<readonly number[]> {
    for (let slot = 0; slot < used;) {
      await this.pause()
      const slots: number[] = []
      for (const end = Math.min(used, slot + sliceKeys); slot < end; slot++) {
        const key = this.index.slots.keyOf(slot)
        if (key >= from && (to === undefined || key < to)) slots.push(slot)
      }
      this.onScanned?.(slots.length, { from, to })
      yield slots
    }
  }

  /** Like `KeyIndex.recordAt`, but ignores records that are compacted and not yet removed from the index. */
  recordAt(slot: number, at: number): number {
    const { index } = this
    const { compactRevision } = this.state
    const record = at < compactRevision ? notFound : index.recordAt(slot, at)
    if (record === notFound || index.versionOf(slot, record) > 0) return record
    return index.mainRevisionOf(slot, record) < Math.max(1, compactRevision) ? notFound : record
  }

  /**
   * Reads a key at a revision, or returns undefined if it did not exist then. The caller must have checked read
   * permission.
   */
  async get(key: string, at: number = this.revision): Promise<KeyValue | undefined> {
    const { index } = this
    const slot = index.find(key)
    const record = slot < 0 ? notFound : index.visibleRecordAt(slot, at)
    if (record === notFound) return undefined
    const main = index.mainRevisionOf(slot, record)
    const sub = index.subRevisionOf(slot, record)
    const row = await this.#readRow(main, sub)
    if (row !== undefined) return decodeRow(row)
    if (at < this.state.compactRevision) throw new RequestError('Compacted')
    throw this.state.reportLostRow({ main, sub })
  }

  /** The revision of the slot's last put or deletion up to `at`, or 0 if there is none. */
  lastWriteOf(slot: number, at: number = this.revision): number {
    const record = slot < 0 ? notFound : this.recordAt(slot, at)
    return record === notFound ? 0 : this.index.mainRevisionOf(slot, record)
  }

  /** Reads the write with the number `sub` of revision `main`, whether or not the caller may read its key. A deletion has version 0. */
  async readWrite(main: number, sub: number): Promise<KeyValue | undefined> {
    const row = (await this.#readRow(main, sub)) ?? (await this.#readRow(main, sub, true))
    return row && decodeRow(row)
  }

  async #readRow(main: number, sub: number, isTombstone = false): Promise<Buffer | undefined> {
    const { engine, log } = this.state
    const row =
      main > log.flushedRevision ? log.unflushed.get(main, sub) : await engine.get(revisionKey(main, sub, isTombstone))
    this.throwIfCancelledOrCompacted()
    return row
  }
}
