/**
 * Reads old entries back from the segments, so that a leader can serve a follower whose entries have left memory.
 *
 * The WAL reports every write here. Consecutive flushes are grouped into blocks of about a megabyte, and only each
 * block's position and the indexes at which terms start stay in memory. The history covers what was written since the
 * log was opened, or since the last received snapshot.
 *
 * A block may contain entries that a later block overwrote. It is therefore responsible only for the indexes below the
 * next block's first index.
 */
import { defined } from '../../base/assert.ts'
import type { Files } from '../../platform/io/files.ts'
import type { LogEntry } from './entry.ts'
import { type FlushRange, readEntries } from './reader.ts'

const blockBytes = 1024 * 1024
const blocksReadAhead = 2
/** Enough for two followers at different positions. */
const cachedBlocksMax = 8
/** A block is at least one flush, so it can be much larger than `blockBytes`. The cache always accepts one block. */
const cachedBytesMax = 16 * 1024 * 1024

interface Block extends Omit<FlushRange, 'end'> {
  readonly firstIndex: number
  end: number
}

export interface HistoryListener {
  /** Called when a read has finished, successfully or not. */
  onRead(): void
  /** The history has been discarded, so its readers fall back to a snapshot. */
  onReadFailed(error: unknown): void
}

export class LogHistory {
  listener: HistoryListener | undefined
  readonly #files: Files
  /** Ordered by their first index. */
  #blocks: Block[] = []
  /** The first known index of each term, in order. */
  #terms: { readonly index: number; readonly term: number }[] = []
  /** The least recently used block comes first. The entries are undefined while they are being read. */
  readonly #cache = new Map<Block, readonly LogEntry[] | undefined>()
  readonly #reads = new Set<Promise<void>>()
  #lastIndex = 0

  /** @param last the log's last entry, or its snapshot if it has no entries */
  constructor(files: Files, last: Pick<LogEntry, 'index' | 'term'>) {
    this.#files = files
    this.restart(last)
  }

  /** The lowest index that can be read, or infinity. */
  get firstIndex(): number {
    return this.#blocks[0]?.firstIndex ?? Number.POSITIVE_INFINITY
  }

  /** The size of all blocks. */
  get bytes(): number {
    return totalBytes(this.#blocks)
  }

  /** Returns the lowest index from which the entries take at most `bytes` on disk, or infinity. */
  firstIndexWithin(bytes: number): number {
    let left = bytes
    const beyond = this.#blocks.findLastIndex(({ offset, end }) => {
      left -= end - offset
      return left < 0
    })
    return this.#blocks[beyond + 1]?.firstIndex ?? Number.POSITIVE_INFINITY
  }

  /**
   * Returns some entries from `index` on, and the term of the entry before them. The entry at `index` must be durable
   * and committed. Entries after it may be neither.
   * @returns `unavailable` if the entries are being read, in which case the listener is called later
   */
  read(index: number): { previousTerm: number; entries: readonly LogEntry[] } | 'compacted' | 'unavailable' {
    const at = this.#blocks.findLastIndex(({ firstIndex }) => firstIndex <= index)
    const block = this.#blocks[at]
    const previousTerm = this.#terms.findLast((start) => start.index < index)?.term
    if (block === undefined || previousTerm === undefined || index > this.#lastIndex) return 'compacted'
    const end = this.#blocks[at + 1]?.firstIndex ?? Number.POSITIVE_INFINITY
    const entries = this.#cache.get(block)?.slice(index - block.firstIndex, end - block.firstIndex)
    // The last block may have grown since it was read.
    if (entries?.length === 0) this.#cache.delete(block)
    const wanted = this.#blocks.slice(at, at + 1 + blocksReadAhead)
    for (const each of totalBytes(wanted) <= cachedBytesMax / 2 ? wanted : [block]) this.#load(each)
    return entries === undefined || entries.length === 0 ? 'unavailable' : { previousTerm, entries }
  }

  /** Returns the highest index up to `index` that is not known to have a term above `term`. */
  findConflict({ index, term }: Pick<LogEntry, 'index' | 'term'>): number {
    let highest = index
    for (const start of this.#terms.toReversed()) {
      if (start.index > highest) continue
      if (start.term <= term) break
      highest = start.index - 1
    }
    return highest
  }

  /** Records the terms of consecutive entries, which replace all entries from their first index on. */
  onAppend(entries: readonly LogEntry[]): void {
    const [first] = entries
    if (first === undefined) return
    while ((this.#terms.at(-1)?.index ?? 0) >= first.index) this.#terms.pop()
    if (this.#terms.at(-1)?.term === entries.at(-1)?.term) return
    for (const { index, term } of entries) if (term !== this.#terms.at(-1)?.term) this.#terms.push({ index, term })
  }

  /**
   * Records a durable flush.
   * @param lowestIndex the lowest index that the flush wrote after its last received snapshot, or infinity
   * @param lastIndex the log's last index after the flush
   */
  onFlush(flush: FlushRange, lowestIndex: number, lastIndex: number): void {
    const last = this.#blocks.at(-1)
    const overwrites = lowestIndex <= this.#lastIndex
    this.#lastIndex = lastIndex
    if (!overwrites && last?.path === flush.path && last.end === flush.offset && last.end - last.offset < blockBytes) {
      last.end = flush.end
    } else if (lowestIndex <= lastIndex) {
      while ((this.#blocks.at(-1)?.firstIndex ?? 0) >= lowestIndex) this.#blocks.pop()
      this.#blocks.push({ ...flush, firstIndex: lowestIndex })
    }
  }

  /** Forgets the terms, because a received snapshot replaces the log. Call `discard` once that is durable. */
  restart({ index, term }: Pick<LogEntry, 'index' | 'term'>): void {
    this.#terms = [{ index, term }]
    this.discard()
  }

  /** Forgets the blocks of the segments up to this sequence number, and frees the cache. */
  discard(sequence = Number.POSITIVE_INFINITY): void {
    this.#blocks = this.#blocks.filter((block) => block.sequence > sequence)
    this.freeCache()
  }

  freeCache(): void {
    for (const [block, entries] of this.#cache) if (entries !== undefined) this.#cache.delete(block)
  }

  /** Waits for the reads in progress, without reporting them. */
  async close(): Promise<void> {
    this.listener = undefined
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
    const read = this.#readBlock(block).then(() => {
      this.#reads.delete(read)
      this.listener?.onRead()
    })
    this.#reads.add(read)
  }

  async #readBlock(block: Block): Promise<void> {
    try {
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
      if (!this.#blocks.includes(block)) return
      this.discard()
      this.listener?.onReadFailed(error)
    }
  }
}

function totalBytes(blocks: readonly Block[]): number {
  return blocks.reduce((sum, { offset, end }) => sum + end - offset, 0)
}
