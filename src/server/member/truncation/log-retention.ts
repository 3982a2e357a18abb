/**
 * Decides how much of the log stays on disk. The rule: every member keeps the entries that any member lacks, within a
 * budget. A follower keeps them too, because it may become the leader.
 *
 *   | The entries are for         | The budget is                                                                  |
 *   |-----------------------------|--------------------------------------------------------------------------------|
 *   | A member that is behind     | The store's size, within 64 to 256 MiB, or a quarter of the store if that is more |
 *   | The receiver of a snapshot  | Unlimited, because another snapshot would meet the same writes                 |
 *
 * Neither budget exceeds half of the disk's spare space. The budgets are recomputed several times a second, so the kept log
 * shrinks to nothing while anything else fills the disk.
 */
import type { LogHistory } from '../../../storage/wal/history.ts'
import { reservedDiskBytes } from '../directory/full-disk.ts'

const MiB = 1024 * 1024
/** One segment, which is on disk in any case. */
const budgetBytesMin = 64 * MiB
/** A smaller store's snapshot takes seconds, so it is better than a log that is larger than the store. */
const smallStoreBytes = 256 * MiB
const shareOfStore = 1 / 4
/** Of the space that would be free without the log, beyond `reservedDiskBytes`. */
const shareOfSpareSpace = 1 / 2
/** The default of `--snapshot-catchup-entries`. Tests written for etcd set a lower value to force snapshots. */
const defaultKeepEntries = 5000

export interface LogRetentionOptions {
  readonly history: Pick<LogHistory, 'bytes' | 'firstIndex' | 'firstIndexWithin' | 'freeCache' | 'read'>
  readonly storeBytes: () => number
  readonly freeDiskBytes: () => Promise<number>
  /** The value of `--snapshot-catchup-entries`. */
  readonly keepEntries: number
  /** True if a member that is behind can catch up only from this log. */
  readonly isOnlySource?: () => boolean
  /** True if this member's history is disputed, and must not spread. */
  readonly isWithheld?: () => boolean
  /** Replaces the budget for a member that is behind, for tests. */
  readonly budgetBytes?: number | undefined
}

export class LogRetention {
  readonly #options: LogRetentionOptions
  #roomBytes = 0

  constructor(options: LogRetentionOptions) {
    this.#options = options
  }

  /** Reads the free space, by which `keeps` and `releasableIndex` decide. */
  async refresh(): Promise<void> {
    const { history, freeDiskBytes } = this.#options
    this.#roomBytes = shareOfSpareSpace * Math.max(0, (await freeDiskBytes()) + history.bytes - reservedDiskBytes)
  }

  /** The most that the disk allows. */
  get roomBytes(): number {
    return this.#roomBytes
  }

  get #budgetBytes(): number {
    const { storeBytes, keepEntries, isOnlySource, budgetBytes } = this.#options
    const store = storeBytes()
    const usualBytes = Math.max(budgetBytesMin, Math.min(store, smallStoreBytes), shareOfStore * store)
    const forcesSnapshots = keepEntries < defaultKeepEntries && store < smallStoreBytes
    const wantedBytes = budgetBytes ?? (forcesSnapshots ? 0 : usualBytes)
    return wantedBytes === 0 && isOnlySource?.() ? usualBytes : wantedBytes
  }

  /** True if the entries after a snapshot at `index` are on disk, and the disk has room to replace `memoryBytes` of memory. */
  keeps(index: number, memoryBytes: number): boolean {
    return this.#roomBytes >= Math.min(memoryBytes, smallStoreBytes) && this.#options.history.firstIndex <= index + 1
  }

  /**
   * Returns the log on disk for a member that is behind.
   * @param pinnedIndex the index of the oldest snapshot that a member is receiving, or infinity
   */
  read(index: number, pinnedIndex: number): ReturnType<LogHistory['read']> {
    const { history, isWithheld } = this.#options
    const isOffered = this.#budgetBytes > 0 || index > pinnedIndex
    return isOffered && !isWithheld?.() ? history.read(index) : 'compacted'
  }

  /** The size of the log on disk. */
  get bytes(): number {
    return this.#options.history.bytes
  }

  /** Drops the blocks that were read for members that are behind. They are read again if needed. */
  freeCache(): void {
    this.#options.history.freeCache()
  }

  /**
   * Returns the index up to which the log on disk may be deleted, if memory no longer needs it up to `index`. The last entry
   * that a member has is kept too, because the next append names its term.
   */
  releasableIndex(index: number, replicatedIndex: number, pinnedIndex: number): number {
    const { history } = this.#options
    const firstKept = (lastHeld: number, bytes: number): number =>
      Math.max(lastHeld, history.firstIndexWithin(Math.min(bytes, this.#roomBytes)))
    const forMembers = firstKept(replicatedIndex, this.#budgetBytes)
    return Math.min(index, forMembers - 1, firstKept(pinnedIndex, Number.POSITIVE_INFINITY) - 1)
  }
}
