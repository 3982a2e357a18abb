/**
 * Reads old entries back from the segments, so that a leader can serve a follower whose entries have left memory.
 *
 * The history covers the segments on disk, back to the last received snapshot. A start indexes the segments that it reads,
 * and the WAL reports every later write. Older segments are indexed when a reader first needs them, newest first, because a
 * later segment may overwrite or replace the entries of an earlier one.
 */
import { defined } from '../../base/assert.ts'
import { errorMessage } from '../../base/error-message.ts'
import type { Files } from '../../platform/io/files.ts'
import type { CoveredSegment } from './covered-segments.ts'
import type { LogEntry } from './entry.ts'
import { type Block, LogIndex } from './log-index.ts'
import { readEntries } from './reader.ts'
import { verifySegment } from './verify-segment.ts'

const blocksReadAhead = 2
/** Enough for two followers at different positions. */
const cachedBlocksMax = 8
/** A block is at least one flush, so it can be much larger than `blockBytes`. The cache always accepts one block. */
const cachedBytesMax = 16 * 1024 * 1024

export interface HistoryListener {
  /** Delays the read of a block. Must resolve at once when `signal` aborts. */
  pace?(bytes: number, signal: AbortSignal): Promise<void>
  /** Called when a read has finished, successfully or not. */
  onRead(): void
  /** The entries have been forgotten, so their readers fall back to a snapshot. */
  onReadFailed(error: unknown): void
}

export class LogHistory {
  listener: HistoryListener | undefined
  readonly index: LogIndex
  readonly #files: Files
  /** The segments before those in `index`, oldest first. */
  #unindexed: readonly CoveredSegment[]
  #isIndexing = false
  /** The least recently used block comes first. The entries are undefined while they are being read. */
  readonly #cache = new Map<Block, readonly LogEntry[] | undefined>()
  readonly #reads = new Set<Promise<void>>()
  readonly #closed = new AbortController()

  constructor(files: Files, index: LogIndex, covered: readonly CoveredSegment[] = []) {
    this.#files = files
    this.index = index
    this.#unindexed = index.isRestarted ? [] : covered
  }

  /** No lower index can be read. Infinity if there is no entry. */
  get firstIndex(): number {
    return this.#unindexed[0]?.header.firstIndex ?? this.index.blocks[0]?.firstIndex ?? Number.POSITIVE_INFINITY
  }

  /** The size of all entries on disk. */
  get bytes(): number {
    return totalBytes(this.#extents)
  }

  get #extents(): Pick<Block, 'firstIndex' | 'offset' | 'end'>[] {
    const segments = this.#unindexed.map(({ header: { firstIndex }, next }) => {
      return { firstIndex, offset: 0, end: next.previousBytes }
    })
    return [...segments, ...this.index.blocks]
  }

  /** Returns the first index of the oldest block or unindexed segment that reaches into the newest `bytes`, or infinity. */
  firstIndexWithin(bytes: number): number {
    const extents = this.#extents
    let left = bytes
    const beyond = extents.findLastIndex(({ offset, end }) => {
      const isBeyond = left <= 0
      left -= end - offset
      return isBeyond
    })
    return extents[beyond + 1]?.firstIndex ?? Number.POSITIVE_INFINITY
  }

  /**
   * Returns some entries from `index` on, and the term of the entry before them. The entry at `index` must be durable
   * and committed. Entries after it may be neither.
   * @returns `unavailable` if the entries are being read, in which case the listener is called later
   */
  read(index: number): { previousTerm: number; entries: readonly LogEntry[] } | 'compacted' | 'unavailable' {
    const { blocks, lastIndex } = this.index
    if (index < this.firstIndex || index > lastIndex) return 'compacted'
    const at = blocks.findLastIndex(({ firstIndex }) => firstIndex <= index)
    const block = blocks[at]
    const previousTerm = this.index.termOf(index - 1)
    if (block === undefined || previousTerm === undefined)
      return this.#indexOlderSegment() ? 'unavailable' : 'compacted'
    const end = blocks[at + 1]?.firstIndex ?? Number.POSITIVE_INFINITY
    const entries = this.#cache.get(block)?.slice(index - block.firstIndex, end - block.firstIndex)
    // The last block may have grown since it was read.
    if (entries?.length === 0) this.#cache.delete(block)
    const wanted = blocks.slice(at, at + 1 + blocksReadAhead)
    for (const each of totalBytes(wanted) <= cachedBytesMax / 2 ? wanted : [block]) this.#load(each)
    return entries === undefined || entries.length === 0 ? 'unavailable' : { previousTerm, entries }
  }

  /** Forgets the terms, because a received snapshot replaces the log. Call `discard` once that is durable. */
  restart(snapshot: Pick<LogEntry, 'index' | 'term'>): void {
    this.index.restart(snapshot)
    this.discard()
  }

  /** Forgets the segments up to this sequence number, and frees the cache. */
  discard(sequence = Number.POSITIVE_INFINITY): void {
    this.#unindexed = this.#unindexed.filter(({ header }) => header.sequence > sequence)
    this.index.blocks = this.index.blocks.filter((block) => block.sequence > sequence)
    this.freeCache()
  }

  freeCache(): void {
    for (const [block, entries] of this.#cache) if (entries !== undefined) this.#cache.delete(block)
  }

  /** Waits for the reads in progress, without reporting them. */
  async close(): Promise<void> {
    this.listener = undefined
    this.#closed.abort()
    this.discard()
    await Promise.all(this.#reads)
  }

  #load(block: Block): void {
    if (this.#cache.has(block)) {
      const entries = this.#cache.get(block)
      this.#cache.delete(block)
      this.#cache.set(block, entries)
      return
    }
    if (this.#reads.size >= cachedBlocksMax) return
    this.#cache.set(block, undefined)
    this.#track(this.#readBlock(block))
  }

  /** @param reading never rejects */
  #track(reading: Promise<void>): void {
    const read = reading.then(() => {
      this.#reads.delete(read)
      this.listener?.onRead()
    })
    this.#reads.add(read)
  }

  async #readBlock(block: Block): Promise<void> {
    try {
      await this.listener?.pace?.(block.end - block.offset, this.#closed.signal)
      const entries = await readEntries(this.#files, { ...block })
      const { index } = defined(entries[0], 'a block has an entry')
      this.#cache.delete(block)
      this.#cache.set(block, entries.slice(block.firstIndex - index))
      for (const [old, cached] of this.#cache) {
        if (this.#cache.size <= cachedBlocksMax && totalBytes([...this.#cache.keys()]) <= cachedBytesMax) break
        if (old !== block && cached !== undefined) this.#cache.delete(old)
      }
    } catch (error) {
      this.#cache.delete(block)
      // A segment may be deleted while it is read.
      if (this.index.blocks.includes(block)) this.#fail(error)
    }
  }

  /** Returns false if no segment is left. */
  #indexOlderSegment(): boolean {
    const segment = this.#unindexed.at(-1)
    if (segment !== undefined && !this.#isIndexing) this.#track(this.#indexSegment(segment))
    return segment !== undefined
  }

  async #indexSegment(segment: CoveredSegment): Promise<void> {
    const { path, header, next } = segment
    const older = new LogIndex(header)
    this.#isIndexing = true
    try {
      const written = { path, sequence: header.sequence, bytes: next.previousBytes, isClosed: true }
      const chain = await verifySegment(this.#files, written, undefined, older.onFlushRead.bind(older))
      if (chain !== next.chain || older.lastIndex + 1 !== next.firstIndex)
        throw new Error('the next segment does not continue it')
      if (!this.#unindexed.includes(segment)) return
      this.index.prepend(older)
      this.#unindexed = older.isRestarted ? [] : this.#unindexed.slice(0, -1)
    } catch (cause) {
      if (this.#unindexed.includes(segment))
        this.#fail(new Error(`${path}: ${errorMessage(cause)}`, { cause }), header.sequence)
    } finally {
      this.#isIndexing = false
    }
  }

  #fail(error: unknown, sequence?: number): void {
    this.discard(sequence)
    this.listener?.onReadFailed(error)
  }
}

function totalBytes(blocks: readonly Pick<Block, 'offset' | 'end'>[]): number {
  return blocks.reduce((sum, { offset, end }) => sum + end - offset, 0)
}
