/**
 * Truncates the head of the Raft log.
 *
 * After every `snapshotCount` entries or `limits.logInMemory` bytes, whichever comes first, the engine is synced and a
 * snapshot marker is written to the WAL. Entries more than `keepEntries` before the marker are then dropped from memory
 * and disk, and so are those beyond half of that limit in bytes. The log is never truncated past the engine's synced
 * index, because a restart replays from there.
 *
 * A member also drops entries from memory as soon as the engine and all other members have them. On a leader, most
 * entries then die before the garbage collector promotes them. The WAL keeps them until the next marker.
 *
 * A damaged segment brings the next marker forward, so that a restart no longer needs that segment. A damaged state
 * postpones it for as long as memory allows, because this member cannot send a snapshot to a peer that is behind. A
 * repair holds the marker, because the log must reach back to the state that is on its way.
 *
 * A leader with a large store keeps more on disk for members that are behind (`LogRetention`).
 *
 * A member that is receiving a snapshot pins the log. Unless the disk retains those entries, the log then grows in memory
 * with every write. Above `pinnedBytesMax` the pins are dropped, because sending another snapshot is better than running
 * out of memory.
 */
import { assert, BrokenInvariant, throwToProcess } from '../../../base/assert.ts'
import { noData } from '../../../consensus/raft/entry.ts'
import type { MemoryStorage } from '../../../consensus/raft/memory-storage.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { decodeConfState } from '../../../state/cluster/conf-state-record.ts'
import type { DamageLatch } from '../../../storage/engine/damage.ts'
import { limits } from '../limits.ts'
import { overheadBytes } from '../loop/catch-up-appends.ts'
import type { Log } from '../loop/log.ts'
import type { StateMachine } from '../state/state-machine.ts'
import type { LogRetention } from './log-retention.ts'

/** Replicated entries are dropped from memory in groups of at least this many. */
const droppedEntriesMin = 32
/** A follower keeps this many replicated entries, to compare them with those of a new leader (`divergence.ts`). */
const followerEntriesMax = 1000
/** Replaces a lower `snapshotCount` while the state is damaged. The limit in bytes ignores each entry's overhead. */
const damagedSnapshotCount = 100_000

export interface LogTruncatorOptions {
  readonly machine: Pick<
    StateMachine,
    'appliedIndex' | 'flushedIndex' | 'syncedIndex' | 'appliedBytes' | 'confStateRecord' | 'sync'
  >
  readonly storage: MemoryStorage
  readonly log: Log
  readonly logger: Logger
  readonly snapshotCount: number
  readonly keepEntries: number
  readonly damage?: Pick<DamageLatch, 'first'>
  /** The highest index that this member has applied and all members have stored, or 0 if that is unknown. */
  readonly replicatedIndex?: (() => number) | undefined
  readonly isFollower?: () => boolean
  readonly retention?: LogRetention | undefined
  /** Defaults to no limit. */
  readonly pinnedBytesMax?: () => number
  /** Lowers `limits.logInMemory`, the size of the applied entries after which the log is truncated. */
  readonly appliedBytesMax?: () => number
  /** Replaces that limit during `holdMarker`. */
  readonly heldBytesMax?: () => number
  readonly onFailure: (error: unknown) => void
  /** Called when a snapshot marker is durable. */
  readonly onSnapshotMarked?: (seconds: number) => void
  readonly nowMs?: () => number
}

export class LogTruncator {
  readonly #options: LogTruncatorOptions
  #markedIndex: number
  #running: Promise<void> | undefined
  /** Set while the disk retains entries up to this index only for members that are behind. */
  #retainedIndex: number | undefined
  /** True after a sync or WAL failure. The log must then be kept, even if a retry would succeed. */
  #failed = false
  #isStopped = false
  #isHeld = false
  readonly #pins = new Set<{ readonly index: number }>()
  /** The markers that are still in the log, oldest first, each with the number and size of the entries since the previous one. */
  #markers: { readonly index: number; readonly entries: number; readonly bytes: number }[] = []

  constructor(options: LogTruncatorOptions, markedIndex: number) {
    this.#options = options
    this.#markedIndex = markedIndex
  }

  /** The number of entries kept before a snapshot marker. */
  get keepEntries(): number {
    return this.#options.keepEntries
  }

  /** The index of the WAL's last snapshot marker, after which a restart finds the log. */
  get markedIndex(): number {
    return this.#markedIndex
  }

  get firstIndex(): number {
    return this.#options.storage.firstIndex()
  }

  /** The approximate size of the entries that are kept for pins, or 0 if there is no pin. */
  get pinnedBytes(): number {
    let lowest = Number.POSITIVE_INFINITY
    for (const { index } of this.#pins) lowest = Math.min(lowest, index)
    return this.#markers.reduce((sum, { index, bytes }) => (index > lowest ? sum + bytes : sum), 0)
  }

  /** Called after each applied batch, and periodically. */
  onApplied(): void {
    const { machine, log } = this.#options
    if (this.#running !== undefined || this.#failed || this.#isStopped) return
    this.#dropReplicatedEntries()
    const entries = machine.appliedIndex - this.#markedIndex
    const { retiredIndex } = log
    const retained = this.#retainedIndex
    if (this.#isMarkerDue(entries, machine.appliedBytes)) {
      this.#run(this.truncate(this.#options.keepEntries))
    } else if (retiredIndex !== undefined && retiredIndex <= machine.appliedIndex) {
      const isCovered = retiredIndex <= this.#markedIndex
      this.#run(isCovered ? log.release(retiredIndex).then(() => undefined) : this.truncate(this.#options.keepEntries))
    } else if (retained !== undefined && retained <= this.#unneededIndex()) this.#run(this.#release(retained))
  }

  #isMarkerDue(entries: number, bytes: number): boolean {
    const { snapshotCount, heldBytesMax, damage } = this.#options
    if (this.#isHeld) return bytes + entries * overheadBytes >= (heldBytesMax?.() ?? Number.POSITIVE_INFINITY)
    const entriesMax = damage?.first === undefined ? snapshotCount : Math.max(snapshotCount, damagedSnapshotCount)
    return entries >= entriesMax || bytes >= this.#bytesMax
  }

  get #bytesMax(): number {
    return Math.min(limits.logInMemory.bound, this.#options.appliedBytesMax?.() ?? Number.POSITIVE_INFINITY)
  }

  /** Estimates how many entries before the last marker fit in half of the limit, from the average size between markers. */
  #countEntriesThatFit(): number {
    let freeBytes = this.#bytesMax / 2
    let count = 0
    for (const marker of this.#markers.toReversed()) {
      const bytes = Math.max(marker.bytes, marker.entries * overheadBytes)
      if (bytes > freeBytes) return count + Math.floor((marker.entries * freeBytes) / bytes)
      freeBytes -= bytes
      count += marker.entries
    }
    return count
  }

  /** Postpones the next snapshot marker during `work`, as far as memory allows. */
  async holdMarker(work: () => Promise<void>): Promise<void> {
    this.#isHeld = true
    try {
      await work()
    } finally {
      this.#isHeld = false
    }
  }

  /** False while `markedIndex` may be about to change. */
  get isIdle(): boolean {
    return this.#running === undefined
  }

  /** Starts no further truncation by itself, and waits for one in progress. */
  stop(): Promise<void> {
    this.#isStopped = true
    return this.waitUntilIdle()
  }

  #run(work: Promise<void>): void {
    this.#running = work
      .catch((error: unknown) => {
        this.#failed = true
        if (error instanceof BrokenInvariant) throwToProcess(error)
        else this.#options.onFailure(error)
      })
      .finally(() => {
        this.#running = undefined
      })
  }

  /** Keeps the log from `index` on, for a member that is catching up, until the returned function is called. */
  pin(index: number): () => void {
    const pin = { index }
    this.#pins.add(pin)
    return () => {
      this.#pins.delete(pin)
    }
  }

  /** Waits for a truncation in progress. */
  async waitUntilIdle(): Promise<void> {
    await this.#running
  }

  /** Syncs the engine, writes a snapshot marker, and truncates the log to at most `keepEntries` before the marker. */
  async truncate(keepEntries: number): Promise<void> {
    const { machine, storage, log, logger, retention, nowMs = () => 0 } = this.#options
    const pinnedBytesMax = this.#options.pinnedBytesMax?.() ?? Number.POSITIVE_INFINITY
    const bytes = machine.appliedBytes
    machine.appliedBytes = 0
    const confState = machine.confStateRecord
    const synced = await machine.sync()
    await retention?.refresh(this.#pins.size > 0 ? pinnedBytesMax : 0)
    if (synced <= this.#markedIndex) return
    assert(
      synced <= machine.syncedIndex,
      'the log is never truncated past the synced index',
      synced,
      machine.syncedIndex,
    )
    assert(
      synced <= machine.appliedIndex,
      'the synced index does not exceed the applied index',
      synced,
      machine.appliedIndex,
    )
    const term = storage.term(synced)
    if (typeof term !== 'number') return
    const startMs = nowMs()
    await log.markSnapshot({ index: synced, term, data: confState })
    this.#options.onSnapshotMarked?.((nowMs() - startMs) / 1000)
    this.#markers.push({ index: synced, entries: synced - this.#markedIndex, bytes })
    this.#markedIndex = synced
    this.#advanceSnapshot(synced, confState)
    this.#dropPinsIfTooLarge(pinnedBytesMax)
    let releaseTo = synced - Math.min(keepEntries, this.#countEntriesThatFit())
    for (const { index } of this.#pins) {
      const isInMemory = index + 1 >= storage.firstIndex()
      const needsMemory = retention === undefined || (isInMemory && !retention.keeps(index, pinnedBytesMax))
      if (needsMemory) releaseTo = Math.min(releaseTo, index)
    }
    assert(releaseTo <= this.#markedIndex, 'only entries below a durable snapshot marker are released', releaseTo)
    storage.compact(releaseTo)
    this.#markers = this.#markers.filter(({ index }) => index > releaseTo)
    await this.#release(releaseTo)
    logger.info('saved snapshot to disk', { 'snapshot-index': synced, 'log-first-index': storage.firstIndex() })
  }

  async #release(index: number): Promise<void> {
    const { log, retention } = this.#options
    retention?.freeCache()
    const releasable = retention?.releasableIndex(index, this.#unneededIndex()) ?? index
    this.#retainedIndex = releasable < index ? index : undefined
    await log.release(releasable)
  }

  /** No other member needs this member's log up to this index. Only a leader supplies entries. */
  #unneededIndex(): number {
    const { isFollower, replicatedIndex } = this.#options
    return isFollower?.() ? Number.POSITIVE_INFINITY : (replicatedIndex?.() ?? 0)
  }

  /** Must not run during `truncate`, which needs the term of the entry that it is syncing. */
  #dropReplicatedEntries(): void {
    const { machine, storage, replicatedIndex, isFollower, keepEntries } = this.#options
    if (replicatedIndex === undefined || this.#pins.size > 0) return
    const lowestUseful = storage.firstIndex() + droppedEntriesMin - 1
    if (machine.flushedIndex < lowestUseful) return
    const kept = isFollower?.() ? Math.min(keepEntries, followerEntriesMax) : 0
    const index = Math.min(machine.flushedIndex, replicatedIndex() - kept, storage.lastIndex())
    if (index < lowestUseful) return
    this.#advanceSnapshot(index, machine.confStateRecord)
    storage.compact(index)
  }

  /** Tells the Raft core that a snapshot covers `index`. The snapshot's contents are read when it is sent. */
  #advanceSnapshot(index: number, confState: Buffer): void {
    const { storage } = this.#options
    if (index <= storage.snapshot().index) return
    storage.createSnapshot({ index, confState: decodeConfState(confState), data: noData })
  }

  #dropPinsIfTooLarge(pinnedBytesMax: number): void {
    const { logger } = this.#options
    const { pinnedBytes } = this
    if (pinnedBytes <= pinnedBytesMax) return
    this.#pins.clear()
    logger.warn(
      'the log kept for a member that is catching up exceeds its memory limit; that member needs another snapshot',
      {
        'pinned-bytes': pinnedBytes,
        'limit-bytes': pinnedBytesMax,
        advice: 'reduce the write load until the member has caught up, or give the members more memory',
      },
    )
  }
}
