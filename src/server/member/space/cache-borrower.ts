/**
 * Lets the value cache grow beyond its reserved size into memory that is free, and gives that memory back.
 *
 * Borrowed memory is in no budget. `MemoryBudget` admits the same keys and requests whatever the cache holds, so the cache
 * must have shrunk before they use their memory. The budgets are upper bounds that together fill the limit, and would
 * leave nothing to borrow. The free memory is therefore measured, which also covers garbage, a follower's applies and
 * other processes under the same limit.
 *
 * Rules:
 *  1. The cache's *share* is a quarter of the memory limit, or a sixteenth of a machine without one.
 *  2. The cache borrows only while twice its share stays free. Under a limit, the process would have to double between
 *     two checks to run out of memory. Work that needs so much runs in steps, or first reserves it in the `MemoryPool`,
 *     which triggers a check.
 *  3. The cache borrows only while the process stays below its memory request.
 *  4. Giving memory back costs a full garbage collection. The cache therefore stops growing a margin before it would have
 *     to shrink, and does not grow for a while after it has shrunk.
 *
 * For example, under a limit of 2 GiB the cache grows to 512 MiB, or until the process takes 896 MiB. Once keys or requests
 * take the process above 1 GiB, the cache shrinks until the process is back at 896 MiB.
 */
import type { MemoryReading, ProcessMemory } from '../../../platform/io/process-memory.ts'
import type { MemoryPool } from '../../../resources/memory-pool.ts'
import type { MemoryBudget } from './memory-budget.ts'

const MiB = 1024 * 1024
/** A reserved response may be read, encoded, and converted to JSON, without a pause for a check. */
const copiesPerReservation = 3
/** One check gives back at most this much, so that heartbeats stay on time. */
const shrinkStepBytes = 256 * MiB
const growthPauseMs = 30_000

export interface CacheBorrowing {
  /** Infinity if the process has no memory request. */
  readonly requestBytes: number
  /** Called once, when the store first outgrows the cache. Returns undefined if this system cannot take memory back. */
  readonly openProcessMemory: () => ProcessMemory | undefined
}

export interface CacheBorrowerOptions extends CacheBorrowing {
  readonly cache: { readonly bytes: number; resize(limitBytes: number): void }
  readonly storeBytes: () => number
  readonly budget: MemoryBudget
  readonly pool: MemoryPool
  readonly nowMs: () => number
}

/** How far the process is from breaking rule 2 or 3. */
interface Headroom {
  /** Negative if a rule is broken. */
  readonly spareBytes: number
  /** What remains after the margins of rule 4. */
  readonly growthBytes: number
}

export class CacheBorrower {
  readonly #options: CacheBorrowerOptions
  readonly #reservedBytes: number
  #opened: { readonly memory: ProcessMemory | undefined } | undefined
  /** The cache's largest size since memory was last given back. The allocator keeps what the cache frees. */
  #heldBytes: number
  #growsAfterMs = Number.NEGATIVE_INFINITY

  constructor(options: CacheBorrowerOptions) {
    this.#options = options
    this.#reservedBytes = this.#heldBytes = options.budget.valueCacheBytes
  }

  /** Sets the size of the cache. Call it several times a second. */
  check(): void {
    const { cache, storeBytes } = this.#options
    this.#heldBytes = Math.max(this.#heldBytes, cache.bytes)
    const isStoreSmall = storeBytes() <= this.#reservedBytes
    const needsMore = !isStoreSmall && cache.bytes > this.#reservedBytes / 2
    const memory = needsMore || this.#hasBorrowed ? this.#open() : undefined
    if (memory === undefined) cache.resize(this.#reservedBytes)
    else this.#follow(memory.read(), isStoreSmall)
  }

  #follow(reading: MemoryReading, isStoreSmall: boolean): void {
    const { cache, budget, pool, nowMs } = this.#options
    const shareBytes = this.#shareOf(reading)
    const { spareBytes, growthBytes } = this.#measureHeadroom(reading, shareBytes)
    // A segment's objects take up to 1/32 of its size on the heap, which may be much smaller than the memory.
    const bytesMax = isStoreSmall ? 0 : Math.min(shareBytes, budget.limits.heapBytes)
    const mayGrow = growthBytes > 0 && nowMs() >= this.#growsAfterMs
    const wantedBytes = this.#heldBytes + (spareBytes < 0 || mayGrow ? growthBytes : 0)
    const limitBytes = Math.max(this.#reservedBytes, Math.floor(Math.min(wantedBytes, bytesMax)))
    if (limitBytes < this.#heldBytes) {
      this.#giveBack(Math.max(limitBytes, cache.bytes - shrinkStepBytes))
      this.#growsAfterMs = nowMs() + growthPauseMs
    } else {
      cache.resize(limitBytes)
      if (this.#isMuchUnused) this.#giveBack(limitBytes)
    }
    const alertBytes = Math.max(spareBytes, shareBytes / 8) / copiesPerReservation
    pool.onceAbove(pool.usedBytes + alertBytes, () => this.check())
  }

  /** Gives everything back, because a member that replaces this one loads its keys before its first check. */
  close(): void {
    const { cache, pool } = this.#options
    pool.onceAbove(Number.POSITIVE_INFINITY, undefined)
    if (this.#hasBorrowed || cache.bytes > this.#reservedBytes) this.#giveBack(this.#reservedBytes)
    else cache.resize(this.#reservedBytes)
  }

  get #hasBorrowed(): boolean {
    return this.#heldBytes > this.#reservedBytes
  }

  /** True if deletions have freed a large part of the borrowed memory. */
  get #isMuchUnused(): boolean {
    const unusedBytes = this.#heldBytes - Math.max(this.#reservedBytes, this.#options.cache.bytes)
    return unusedBytes >= Math.min(this.#heldBytes / 4, shrinkStepBytes)
  }

  #open(): ProcessMemory | undefined {
    this.#opened ??= { memory: this.#options.openProcessMemory() }
    return this.#opened.memory
  }

  #shareOf({ machineBytes }: MemoryReading): number {
    const { processBytes } = this.#options.budget.limits
    return processBytes < machineBytes ? processBytes / 4 : machineBytes / 16
  }

  #measureHeadroom({ residentBytes, freeBytes }: MemoryReading, shareBytes: number): Headroom {
    const { budget, pool, requestBytes } = this.#options
    // The kernel does not know a limit that comes from `--memory-limit-bytes`.
    const leftBytes = Math.min(freeBytes, budget.limits.processBytes - residentBytes)
    const underLimitBytes = leftBytes - 2 * shareBytes - copiesPerReservation * pool.usedBytes
    return {
      // The last eighth of the request is for the growth between two checks.
      spareBytes: Math.min(underLimitBytes, (7 / 8) * requestBytes - residentBytes),
      growthBytes: Math.min(underLimitBytes - shareBytes / 4, (3 / 4) * requestBytes - residentBytes),
    }
  }

  #giveBack(limitBytes: number): void {
    const { cache } = this.#options
    cache.resize(limitBytes)
    this.#open()?.release()
    this.#heldBytes = Math.max(this.#reservedBytes, cache.bytes)
  }
}
