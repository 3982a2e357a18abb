/** State shared by the store's components: the key index, the value cache, unflushed rows and the current revisions. */

import { defined } from '../../../base/assert.ts'
import { memberItself } from '../../../resources/clients.ts'
import { WorkScheduler } from '../../../resources/work-scheduler.ts'
import { damageError } from '../../../storage/engine/damage.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import { revisionKey } from '../../../storage/engine/keyspace.ts'
import { numbersPerRecord } from '../index/key-history.ts'
import { type KeyIndex, newestRecord } from '../index/key-index.ts'
import { pageSlots } from '../index/slot-page.ts'
import { UsageTracker } from '../prefix-quota/usage-tracker.ts'
import type { KeyValue } from '../types/key-value.ts'
import type { RowRef } from '../types/requests.ts'
import { RevisionPins } from '../types/revision-pins.ts'
import { decodeRow } from '../types/row.ts'
import { defaultStepSizes, type StepBudget, type StepSizes } from '../types/steps.ts'
import { RecentCounts } from './recent-counts.ts'
import { RecentMisses } from './recent-misses.ts'
import type { RowLog } from './row-log.ts'
import { ValueCache } from './value-cache.ts'

/** The lease operations that the store needs, provided by the lease module. Ids are never 0n here. */
export interface LeaseAttachments {
  exists(id: bigint): boolean
  attach(id: bigint, key: string): void
  detach(id: bigint, key: string): void
}

/** Counters behind the etcd-compatible metrics. The registry reads them on each scrape. */
export class StoreStats {
  puts = 0
  deletes = 0
  ranges = 0
  /** Transactions with more than one operation. */
  txns = 0
  /** Bytes of keys and values put since startup. */
  totalPutBytes = 0
  /** Value reads served from memory (hits) and from the storage engine (misses). */
  cacheHits = 0
  cacheMisses = 0
  compactedRows = 0
  /** The total size of the compacted rows. */
  compactedBytes = 0
}

/** Rows read from the storage engine for one request. They are not evicted until the request finishes. */
export class LoadedRows {
  /** Created lazily, because most requests load nothing. */
  #rows: Map<number | string, Buffer> | undefined = undefined

  get(main: number, sub: number): Buffer | undefined {
    return this.#rows?.get(rowName(main, sub))
  }

  set(main: number, sub: number, row: Buffer): void {
    this.#rows ??= new Map()
    this.#rows.set(rowName(main, sub), row)
  }

  /** Removes and returns a previously requested row. */
  take({ main, sub }: RowRef): Buffer {
    const name = rowName(main, sub)
    const row = defined(this.#rows?.get(name), 'a requested row has been loaded', name)
    this.#rows?.delete(name)
    return row
  }

  clear(): void {
    this.#rows = undefined
  }
}

/** Most revisions have one row, and a number is a much cheaper map key than a string. */
function rowName(main: number, sub: number): number | string {
  return sub === 0 ? main : `${main}/${sub}`
}

/** Context shared by all parts of one request. */
export interface OperationContext {
  readonly state: StoreState
  readonly loaded: LoadedRows
  readonly budget: StepBudget
}

/** Rows fetched in one round trip. */
const loadRows = 512
/** A load of this many rows counts as a scan. */
const scanRowsMin = 16

export class StoreState {
  readonly engine: Engine
  readonly index: KeyIndex
  readonly cache: ValueCache
  readonly log: RowLog
  readonly usage: UsageTracker
  readonly leases: LeaseAttachments
  readonly pins = new RevisionPins()
  readonly stats = new StoreStats()
  readonly recentCounts = new RecentCounts()
  readonly yieldToLoop: () => Promise<void>
  readonly scheduler: WorkScheduler
  /** Waits until the member's own deferrable work may run its next slice. */
  readonly waitForTurn = (): Promise<void> => this.scheduler.turn(memberItself)
  readonly steps: StepSizes
  readonly #recentMisses: RecentMisses
  /** The revision of the last apply that changed a key, or 1 for an empty store. */
  revision = 1
  /**
   * The revision of the newest change in the index. It is above `revision` while an apply is in progress. Reads that
   * run while the apply is paused still see `revision`.
   */
  indexRevision = 1
  /** True if the apply in progress may still be rolled back, in which case a later apply reuses its revision. */
  mayRollBack = false
  /** Revisions below this one cannot be read. -1 if the store was never compacted. */
  compactRevision = -1

  constructor(options: {
    engine: Engine
    index: KeyIndex
    log: RowLog
    leases: LeaseAttachments
    valueCacheBytes: number
    yieldToLoop: () => Promise<void>
    scheduler?: WorkScheduler | undefined
    steps?: StepSizes | undefined
  }) {
    this.engine = options.engine
    this.index = options.index
    this.log = options.log
    this.leases = options.leases
    this.yieldToLoop = options.yieldToLoop
    this.scheduler = options.scheduler ?? new WorkScheduler((next) => void options.yieldToLoop().then(next))
    this.steps = options.steps ?? defaultStepSizes
    this.cache = new ValueCache(options.valueCacheBytes)
    this.#recentMisses = new RecentMisses(this.cache)
    this.usage = new UsageTracker(this.index, this.steps.keys)
  }

  /** Attaches all live keys to their leases. Call it once, after a restore. */
  async attachLeases(): Promise<void> {
    const { slots } = this.index
    for (let first = 0; first < slots.highWaterMark; first += pageSlots) {
      if (slots.page(first).leases === undefined) continue
      for (let slot = first; slot < first + pageSlots; slot++) {
        const lease = slots.leaseOf(slot)
        if (lease !== 0n && slots.isLive(slot) && this.leases.exists(lease))
          this.leases.attach(lease, slots.keyOf(slot))
      }
      await this.yieldToLoop()
    }
  }

  /**
   * Returns the current key-value of a live key.
   * @returns undefined if the value is only on disk
   */
  newestKv(slot: number, loaded: LoadedRows): KeyValue | undefined {
    const value = this.newestValue(slot, loaded)
    if (value === undefined) return undefined
    const index = this.index
    return {
      key: index.slots.keyOf(slot),
      createRevision: index.createRevisionOf(slot, newestRecord),
      modRevision: index.mainRevisionOf(slot, newestRecord),
      version: index.versionOf(slot, newestRecord),
      value,
      lease: index.slots.leaseOf(slot),
    }
  }

  /** The newest value of a live key, if it is in memory. */
  newestValue(slot: number, loaded: LoadedRows): Buffer | undefined {
    const cached = this.cache.get(slot)
    if (cached !== undefined) {
      this.stats.cacheHits++
      return cached
    }
    const row = this.rowInMemory(
      this.index.mainRevisionOf(slot, newestRecord),
      this.index.subRevisionOf(slot, newestRecord),
      loaded,
    )
    return row === undefined ? undefined : decodeRow(row).value
  }

  /**
   * Returns the value of row (`main`, `sub`), if the key was deleted next and the value is still cached. `lastLeaseOf` has its lease.
   *
   * The response and the events of a large deletion read the previous values after the apply. The deletion therefore
   * leaves them in the cache, until they are evicted or compacted.
   */
  deletedValue(slot: number, main: number, sub: number): Buffer | undefined {
    const { index } = this
    const record = index.olderRecordsEnd(slot) - numbersPerRecord
    if (record < 0 || index.isLive(slot)) return undefined
    const isLastPut = index.mainRevisionOf(slot, record) === main && index.subRevisionOf(slot, record) === sub
    return isLastPut ? this.cache.peek(slot) : undefined
  }

  rowInMemory(main: number, sub: number, loaded: LoadedRows): Buffer | undefined {
    if (main > this.log.flushedRevision) return this.log.unflushed.get(main, sub)
    return loaded.get(main, sub)
  }

  newestRef(slot: number): RowRef {
    return { main: this.index.mainRevisionOf(slot, newestRecord), sub: this.index.subRevisionOf(slot, newestRecord) }
  }

  /** Like `readRows`, for any number of rows. A large number counts as a scan. */
  async load(refs: readonly RowRef[], into: LoadedRows): Promise<void> {
    for (let start = 0; start < refs.length; start += loadRows) {
      const slice = refs.slice(start, start + loadRows)
      const rows = await this.readRows(slice, refs.length >= scanRowsMin)
      for (let i = 0; i < slice.length; i++) {
        const { main, sub } = slice[i] as RowRef
        into.set(main, sub, rows[i] as Buffer)
      }
    }
  }

  /**
   * Reads rows from the storage engine. A key's newest revision is cached if the cache has room, or if the row was also
   * read recently. The caller must hold a pin, so that compaction does not delete the rows in the meantime.
   * @param isScan true if the values are unlikely to be read again soon, and so must not evict others
   */
  async readRows(refs: readonly RowRef[], isScan: boolean): Promise<readonly Buffer[]> {
    this.stats.cacheMisses += refs.length
    const rows = await this.engine.getMany(refs.map((ref) => revisionKey(ref.main, ref.sub)))
    for (let i = 0; i < refs.length; i++) {
      const ref = refs[i] as RowRef
      const row = rows[i]
      if (row === undefined) throw this.reportLostRow(ref)
      const isAdmitted =
        this.cache.hasRoomFor(row.length) || (!isScan && this.#recentMisses.isRepeated(ref.main, ref.sub, row.length))
      if (isAdmitted) this.#cacheIfNewest(ref, decodeRow(row))
    }
    return rows as Buffer[]
  }

  /** Reports the damage, and returns the error for the read that missed a row. */
  reportLostRow({ main, sub }: RowRef): Error {
    const text = `revision ${main}/${sub} is in the key index but missing from the storage engine`
    return this.engine.damage.report(damageError(this.engine.directory, text))
  }

  #cacheIfNewest(ref: RowRef, kv: KeyValue): void {
    const slot = this.index.find(kv.key)
    if (slot < 0 || !this.index.isLive(slot)) return
    if (
      this.index.mainRevisionOf(slot, newestRecord) !== ref.main ||
      this.index.subRevisionOf(slot, newestRecord) !== ref.sub
    )
      return
    this.cache.set(slot, kv.value)
  }
}
