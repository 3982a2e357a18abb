/**
 * A sparse index of the entries in consecutive segments.
 *
 * Consecutive flushes are grouped into blocks of about a megabyte. Only each block's position and the indexes at which
 * terms start are kept. A block may contain entries that a later block overwrote. It is therefore responsible only for the
 * indexes below the next block's first index.
 */
import type { LogEntry } from './entry.ts'
import { getRecordIndex, getRecordTerm, type RawRecord, recordKinds } from './record.ts'
import type { SegmentHeader } from './segment.ts'

const blockBytes = 1024 * 1024

type EntryId = Pick<LogEntry, 'index' | 'term'>

/** Consecutive flushes in one segment. */
export interface FlushRange {
  readonly path: string
  readonly sequence: number
  readonly offset: number
  readonly end: number
  /** The CRC of the record before the first flush. */
  readonly chain: number
}

export interface Block extends Omit<FlushRange, 'end'> {
  readonly firstIndex: number
  end: number
}

export class LogIndex {
  /** Ordered by their first index. */
  blocks: Block[] = []
  lastIndex: number
  /** True if a received snapshot has replaced the log, so that earlier segments are no part of it. */
  isRestarted = false
  /** The first known index of each term, in order. */
  #terms: EntryId[]

  /** Starts an empty index at the beginning of a segment. */
  constructor({ firstIndex, snapshot: { index, term } }: Pick<SegmentHeader, 'firstIndex' | 'snapshot'>) {
    this.lastIndex = firstIndex - 1
    this.#terms = index === this.lastIndex ? [{ index, term }] : []
  }

  /** Undefined if the entry is older than this index. */
  termOf(index: number): number | undefined {
    return this.#terms.findLast((start) => start.index <= index)?.term
  }

  /** Returns the highest index up to `index` that is not known to have a term above `term`. */
  findConflict({ index, term }: EntryId): number {
    let highest = index
    for (const start of this.#terms.toReversed()) {
      if (start.index > highest) continue
      if (start.term <= term) break
      highest = start.index - 1
    }
    return highest
  }

  /** Records the terms of consecutive entries, which replace all entries from their first index on. */
  onAppend(entries: readonly EntryId[]): void {
    for (const { index, term } of entries) this.#onEntry(index, term)
  }

  /**
   * Records a durable flush.
   * @param lowestIndex the lowest index that the flush wrote after its last received snapshot, or infinity
   * @param lastIndex the log's last index after the flush
   */
  onFlush(flush: FlushRange, lowestIndex: number, lastIndex: number): void {
    const last = this.blocks.at(-1)
    const overwrites = lowestIndex <= this.lastIndex
    this.lastIndex = lastIndex
    if (!overwrites && last?.path === flush.path && last.end === flush.offset && last.end - last.offset < blockBytes) {
      last.end = flush.end
    } else if (lowestIndex <= lastIndex) {
      while ((this.blocks.at(-1)?.firstIndex ?? 0) >= lowestIndex) this.blocks.pop()
      this.blocks.push({ ...flush, firstIndex: lowestIndex })
    }
  }

  /** Records a flush that was read back. `records` are verified, and refer to `bytes`. */
  onFlushRead(flush: FlushRange, bytes: Buffer, records: readonly RawRecord[]): void {
    let lowestIndex = Number.POSITIVE_INFINITY
    let { lastIndex } = this
    for (const { kind, at } of records) {
      if (kind !== recordKinds.entry && kind !== recordKinds.markedEntry && kind !== recordKinds.restart) continue
      const term = getRecordTerm(bytes, at) ?? 0
      lastIndex = getRecordIndex(bytes, at) ?? 0
      if (kind === recordKinds.restart) {
        this.restart({ index: lastIndex, term })
        lowestIndex = Number.POSITIVE_INFINITY
      } else {
        this.#onEntry(lastIndex, term)
        lowestIndex = Math.min(lowestIndex, lastIndex)
      }
    }
    this.onFlush(flush, lowestIndex, lastIndex)
  }

  /** Forgets everything, because a received snapshot replaces the log. */
  restart({ index, term }: EntryId): void {
    this.#terms = [{ index, term }]
    this.blocks = []
    this.isRestarted = true
  }

  /** Adds the index of the segment before the first one, without the entries that were overwritten since. */
  prepend(older: LogIndex): void {
    const blocksEnd = this.blocks[0]?.firstIndex ?? Number.POSITIVE_INFINITY
    const termsEnd = this.#terms[0]?.index ?? Number.POSITIVE_INFINITY
    this.blocks = older.blocks.filter(({ firstIndex }) => firstIndex < blocksEnd).concat(this.blocks)
    this.#terms = older.#terms.filter(({ index }) => index < termsEnd).concat(this.#terms)
    this.isRestarted = older.isRestarted
  }

  #onEntry(index: number, term: number): void {
    while ((this.#terms.at(-1)?.index ?? 0) >= index) this.#terms.pop()
    if (term !== this.#terms.at(-1)?.term) this.#terms.push({ index, term })
  }
}
