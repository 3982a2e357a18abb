/**
 * Decides how much of the log a leader keeps on disk for members that are behind.
 *
 * Replaying a short log is much cheaper than sending a large store. The budget therefore follows the store's size, and
 * is zero for a small store, whose snapshot takes seconds. Nothing is kept while all members are up to date.
 */
import type { LogHistory } from '../../../storage/wal/history.ts'

const MiB = 1024 * 1024
const storeBytesMin = 256 * MiB
const shareOfStore = 1 / 4
/**
 * Free space that the budget never counts. The log exceeds its budget by up to a segment (64 MiB), and grows by up to
 * 64 MiB until the budget is recomputed. RocksDB's log and tables take the same writes.
 */
const reservedBytes = 512 * MiB
/** Of the other space that would be free without the retained log. The rest is left for the store to grow and merge. */
const shareOfFreeSpace = 1 / 4

export interface LogRetentionOptions {
  readonly history: Pick<LogHistory, 'bytes' | 'firstIndex' | 'firstIndexWithin' | 'freeCache' | 'read'>
  readonly storeBytes: () => number
  readonly freeDiskBytes: () => Promise<number>
  /** True if a member that is behind can catch up only from this log, whatever the budget. */
  readonly isOnlySource?: () => boolean
  /** Replaces the budget, for tests. */
  readonly budgetBytes?: number | undefined
}

export class LogRetention {
  readonly #options: LogRetentionOptions
  #budgetBytes = 0

  constructor(options: LogRetentionOptions) {
    this.#options = options
  }

  /**
   * Recomputes the budget.
   * @param pinnedBytes the least that a member which is receiving a snapshot should get, or 0 if there is none
   */
  async refresh(pinnedBytes: number): Promise<void> {
    const { history, storeBytes, freeDiskBytes, budgetBytes } = this.#options
    if (budgetBytes !== undefined || storeBytes() < storeBytesMin) {
      this.#budgetBytes = budgetBytes ?? 0
      return
    }
    const wanted = Math.max(shareOfStore * storeBytes(), pinnedBytes)
    const usableBytes = Math.max(0, (await freeDiskBytes()) + history.bytes - reservedBytes)
    this.#budgetBytes = Math.min(wanted, shareOfFreeSpace * usableBytes)
  }

  /** True if the entries after `index` are on disk, and will be kept until they take `bytes`. */
  keeps(index: number, bytes: number): boolean {
    return this.#budgetBytes > 0 && this.#budgetBytes >= bytes && this.#options.history.firstIndex <= index + 1
  }

  /** Returns the log on disk for a member that is behind, unless a snapshot is cheaper. */
  read(index: number): ReturnType<LogHistory['read']> {
    const { history, isOnlySource } = this.#options
    return this.#budgetBytes === 0 && !isOnlySource?.() ? 'compacted' : history.read(index)
  }

  /** Drops the blocks that were read for members that are behind. They are read again if needed. */
  freeCache(): void {
    this.#options.history.freeCache()
  }

  /** Returns the index up to which the log on disk may be deleted, if memory no longer needs it up to `index`. */
  releasableIndex(index: number, replicatedIndex: number): number {
    const { history } = this.#options
    return Math.min(index, Math.max(replicatedIndex, history.firstIndexWithin(this.#budgetBytes) - 1))
  }
}
