/**
 * Background compaction. The compaction marker takes effect immediately, and the rows are then deleted in slices.
 *
 * Each slice inspects about a thousand keys and deletes their obsolete revisions. The next slice starts in its turn,
 * and once the storage engine has received the deletes, so heartbeats and puts wait for at most one slice. A slice grows
 * with the number of rows written since the previous one, because a busy member would otherwise create rows faster than
 * it deletes them. An optional pause follows each batch (etcd's `--compaction-batch-limit` and
 * `--compaction-sleep-interval`). Unless a client or another compaction waits for it, it also rests between slices
 * (`CompactionRests`).
 *
 * Every compaction visits all keys that have a history or a tombstone, and does the work of all earlier compactions. Those
 * that wait for a running one therefore collapse into the newest.
 *
 * A key's rows are deleted oldest first, so a crash never leaves a put whose tombstone is gone. Two markers store the
 * revisions of the last scheduled and the last finished compaction. If a restart finds the scheduled marker ahead, the
 * compaction runs again.
 */

import { finishedCompactionKey } from '../../../storage/engine/keyspace.ts'
import { DroppedRows } from '../index/key-index.ts'
import type { StoreState } from '../state/state.ts'
import { storeClosedBefore } from '../types/store-closed.ts'

/** The numbers of keys that the smallest slice may inspect, and of rows that it may delete. It takes under 1 ms. */
const sliceKeys = 1024
const sliceRows = 256
/** A slice may delete this many more rows for each row written since the previous slice. */
const rowsPerWrittenRow = 2
const sliceGrowthMax = 32
export const restMs = 10
/** Rests delay a compaction by about ten seconds at most, however large it is. */
export const restsMax = 1000
/** After this many slices without a write, the store counts as idle. */
const quietSlices = 20

/** Receives compaction timings, in milliseconds. */
export interface CompactionObserver {
  /** The monotonic clock. */
  readonly nowMs: () => number
  /** Reports the time that one slice spent updating the index and passing its deletes to the storage engine. */
  onSlice(indexMs: number, rowsMs: number): void
  onFinished(ms: number): void
}

export interface CompactionPace {
  /** Rows to delete between pauses, or infinity. */
  readonly batchRows: number
  /** Sleeps after a batch. Returns early if aborted. */
  readonly pause: (signal: AbortSignal) => Promise<void>
  /** Sleeps between two slices. Returns early if aborted. Without it, a compaction never rests. */
  readonly rest?: (ms: number, signal: AbortSignal) => Promise<void>
  readonly observer?: CompactionObserver | undefined
}

export interface CompactorOptions {
  readonly pace: CompactionPace
  readonly flush: () => Promise<void>
  readonly signal: AbortSignal
  readonly onCompacted: () => void
  /** Called for each slice, before its deletes are written. */
  readonly onDropped: (dropped: DroppedRows) => void
  /**
   * Called before any row is deleted, to inspect the rows up to `revision`. `previous` is the previous compact
   * revision. It awaits `waitForSlice` between its slices.
   */
  readonly onBegin: (revision: number, previous: number, waitForSlice: () => Promise<void>) => Promise<void>
}

interface WaitingCompaction {
  revision: number
  previous: number | undefined
  isAwaited: boolean
  readonly finished: Promise<void>
}

export class Compactor {
  readonly #state: StoreState
  readonly #options: CompactorOptions
  /** The tail of the queue that serializes compactions. Never rejects. */
  #last: Promise<void> = Promise.resolve()
  #waiting: WaitingCompaction | undefined
  #finishedRevision = -1

  constructor(state: StoreState, options: CompactorOptions) {
    this.#state = state
    this.#options = options
  }

  /** The revision of the last compaction whose rows have all been deleted, or -1. */
  get finishedRevision(): number {
    return this.#finishedRevision
  }

  setFinishedRevision(finishedRevision: number): void {
    this.#finishedRevision = finishedRevision
  }

  /**
   * Deletes the rows made obsolete by a compaction at `revision`. The compaction marker must already be set.
   * @param previous the previous compact revision, or undefined if some rows may already have been deleted
   * @param isAwaited true if a client waits for the result
   * @returns a promise that resolves once the rows are gone from this member's storage engine, and rejects on failure
   */
  schedule(revision: number, previous: number | undefined, isAwaited: boolean): Promise<void> {
    if (this.#waiting !== undefined) {
      this.#waiting.isAwaited ||= isAwaited
      return Object.assign(this.#waiting, { revision, previous }).finished
    }
    const finished = this.#last.then(() => {
      this.#waiting = undefined
      return this.#run(waiting)
    })
    const waiting: WaitingCompaction = { revision, previous, isAwaited, finished }
    this.#waiting = waiting
    this.#last = finished.then(
      () => undefined,
      () => undefined, // the caller receives the error through `finished`
    )
    return finished
  }

  /** Resolves when no compaction is running. */
  async idle(): Promise<void> {
    await this.#last
  }

  async #run({ revision, previous, isAwaited }: WaitingCompaction): Promise<void> {
    const { index, cache, log, pins, stats, waitForTurn } = this.#state
    const { pace, flush, signal, onCompacted, onDropped, onBegin } = this.#options
    const { observer } = pace
    const nowMs = (): number => observer?.nowMs() ?? 0
    const startMs = nowMs()
    const rests = new CompactionRests(log.rowsAdded)
    const waitForSlice = async (): Promise<void> => {
      if (!isAwaited && this.#waiting === undefined && rests.shouldRest(log.rowsAdded))
        await pace.rest?.(restMs, signal)
      await waitForTurn()
    }
    if (previous !== undefined) await onBegin(revision, previous, waitForSlice)
    let next: number | undefined = 0
    let batch = 0
    let rowsAddedBefore = log.rowsAdded
    while (next !== undefined) {
      await waitForSlice()
      await pins.waitUntilUnpinned(revision)
      if (signal.aborted) throw storeClosedBefore('a compaction was finished')
      const growth = Math.min(
        sliceGrowthMax,
        1 + (rowsPerWrittenRow * Math.max(0, log.rowsAdded - rowsAddedBefore)) / sliceRows,
      )
      rowsAddedBefore = log.rowsAdded
      const keysMax = Math.floor(growth * sliceKeys)
      const rowsMax = Math.min(Math.floor(growth * sliceRows), pace.batchRows - batch)
      const bytesBefore = index.rowBytes
      const sliceMs = nowMs()
      const dropped = new DroppedRows()
      next = index.compact(next, { keysMax, rowsMax, revision }, dropped)
      const indexedMs = nowMs()
      for (const [i, main] of dropped.mains.entries()) {
        const slot = dropped.slots[i] as number
        if (!index.isLive(slot)) cache.delete(slot)
        log.drop(main, dropped.subs[i] as number, dropped.tombstones[i] as boolean)
      }
      onDropped(dropped)
      stats.compactedRows += dropped.mains.length
      stats.compactedBytes += bytesBefore - index.rowBytes
      if (log.waitingOps >= sliceRows) await flush()
      observer?.onSlice(indexedMs - sliceMs, nowMs() - indexedMs)
      batch += dropped.mains.length
      if (batch < pace.batchRows) continue
      batch = 0
      await pace.pause(signal)
    }
    log.writeCompactionMarker(finishedCompactionKey, revision)
    await flush()
    this.#finishedRevision = revision
    observer?.onFinished(nowMs() - startMs)
    onCompacted()
  }
}

/**
 * Decides after which slices to rest, which spreads one compaction over time while clients write.
 *
 * All members compact at the same moment, so a faster peer cannot hide the work. Without rests, each step of a write waits
 * for a slice on every member that it passes, and those writes become the slowest of a lightly loaded cluster.
 */
export class CompactionRests {
  #rowsAdded: number
  #slicesSinceWrite = quietSlices
  #rests = 0

  /** @param rowsAdded the number of rows that the store has written so far */
  constructor(rowsAdded: number) {
    this.#rowsAdded = rowsAdded
  }

  /** Call it once for each slice. */
  shouldRest(rowsAdded: number): boolean {
    this.#slicesSinceWrite = rowsAdded === this.#rowsAdded ? this.#slicesSinceWrite + 1 : 0
    this.#rowsAdded = rowsAdded
    if (this.#slicesSinceWrite >= quietSlices || this.#rests >= restsMax) return false
    this.#rests++
    return true
  }
}
