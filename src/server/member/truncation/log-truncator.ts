/**
 * Truncates the head of the Raft log.
 *
 * After every `snapshotCount` entries or `limits.logInMemory` bytes, whichever comes first, the engine is synced. Entries
 * more than `keepEntries` before the synced index are then dropped from memory, and so are those beyond half of that
 * limit in bytes.
 *
 * A restart replays from the WAL's last snapshot marker, and only segments before that marker are deleted. The marker of
 * a sync is written once the synced rows are in table files, so that the engine's own log is never their only copy.
 * Markers normally wait until the engine flushes by itself, because a flush at every sync would multiply its merges.
 *
 * A member also drops entries from memory as soon as the engine and all other members have them. On a leader, most
 * entries then die before the garbage collector promotes them. The WAL keeps them until the next marker.
 *
 * A damaged segment brings the next marker forward, so that a restart no longer needs that segment. A damaged state
 * postpones it for as long as memory allows, because this member cannot send a snapshot to a peer that is behind. A
 * repair holds the marker, because the log must reach back to the state that is on its way.
 *
 * The disk keeps more for members that are behind (`LogRetention`).
 *
 * A member that is receiving a snapshot pins the log. If the disk has no room for those entries, or regions need them, the log
 * grows in memory with every write. Above `pinnedBytesMax` such pins are dropped, because sending another snapshot is better
 * than running out of memory. Entries that a pin holds in memory are still deleted from the disk, which would otherwise fill.
 */
import { assert, BrokenInvariant, throwToProcess } from '../../../base/assert.ts'
import { assertQueue } from '../../../base/bookkeeping.ts'
import { noData } from '../../../consensus/raft/entry.ts'
import type { Log as RaftLog } from '../../../consensus/raft/log.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { decodeConfState } from '../../../state/cluster/conf-state-record.ts'
import type { DamageLatch } from '../../../storage/engine/damage.ts'
import type { Memtables } from '../../../storage/engine/engine.ts'
import type { SnapshotMarker } from '../../../storage/wal/entry.ts'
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
/** The log behind waiting markers, as a multiple of `limits.logInMemory`, that forces a flush. It exceeds a memtable. */
const waitingLogFactor = 2

/** How often the log that is kept for other members is compared with their progress and the free space. */
const retentionCheckMs = 250

/** `ifRoom` leaves out a flush that could fill the disk. */
type FlushNeed = 'now' | 'ifRoom' | 'none'

interface WaitingMarker {
  readonly marker: SnapshotMarker
  /** The memory that a restart needs for the entries since the previous sync. */
  readonly bytes: number
  readonly isInTables: () => boolean
}

export interface LogTruncatorOptions {
  readonly machine: Pick<
    StateMachine,
    'appliedIndex' | 'flushedIndex' | 'syncedIndex' | 'appliedBytes' | 'confStateRecord' | 'sync'
  >
  readonly raftLog: RaftLog
  readonly log: Log
  readonly logger: Logger
  readonly snapshotCount: number
  readonly keepEntries: number
  readonly damage?: Pick<DamageLatch, 'first'>
  readonly memtables?: Pick<Memtables, 'flush' | 'track' | 'hasRoomToFlush'> | undefined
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
  #syncedIndex: number
  /** Oldest first. */
  readonly #waiting: WaitingMarker[] = []
  #waitingBytes = 0
  /** The marker of the state that was opened, until the first sync. It bounds the log of a member that keeps crashing. */
  #opened: WaitingMarker | undefined
  /** Since the last sync, only pins and members that are behind need the entries up to this index. */
  #compactedIndex: number
  #running: Promise<void> | undefined
  /** When to release again. Infinity unless the disk may keep entries only for members that are behind. */
  #releaseAtMs: number
  /** True after a sync or WAL failure. The log must then be kept, even if a retry would succeed. */
  #failed = false
  #isStopped = false
  #isHeld = false
  readonly #pins = new Set<{ readonly index: number }>()
  /** The syncs whose entries are still in memory, oldest first, each with the number and size of the entries since the previous one. */
  #syncs: { readonly index: number; readonly entries: number; readonly bytes: number }[] = []

  constructor(options: LogTruncatorOptions, markedIndex: number) {
    this.#options = options
    this.#markedIndex = markedIndex
    this.#syncedIndex = markedIndex
    this.#compactedIndex = markedIndex
    this.#releaseAtMs = options.retention === undefined ? Number.POSITIVE_INFINITY : 0
    const { machine, raftLog, memtables } = options
    const { appliedIndex: index, confStateRecord: data } = machine
    const term = raftLog.term(index)
    if (memtables !== undefined && index > markedIndex && term !== undefined)
      this.#opened = { marker: { index, term, data }, bytes: 0, isInTables: memtables.track() }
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
    return this.#options.raftLog.firstIndex
  }

  /** The lowest index that is pinned, or infinity. */
  get pinnedIndex(): number {
    return Math.min(...[...this.#pins].map(({ index }) => index))
  }

  /**
   * True if this member knows that `index` is committed, and can send the entries after it, from memory or from disk. A new or
   * deposed leader may know a lower commit index than its follower.
   */
  continuesFrom(index: number): boolean {
    const { raftLog, retention } = this.#options
    if (index + 1 >= raftLog.firstIndex) return index <= raftLog.committed
    return (retention?.read(index + 1, this.pinnedIndex) ?? 'compacted') !== 'compacted'
  }

  /** Called after each applied batch, and periodically. */
  onApplied(): void {
    const { machine, log } = this.#options
    if (this.#running !== undefined || this.#failed || this.#isStopped) return
    this.#dropReplicatedEntries()
    const entries = machine.appliedIndex - this.#syncedIndex
    const { retiredIndex } = log
    if (this.#isMarkerDue(entries, machine.appliedBytes)) {
      this.#run(this.truncate(this.#options.keepEntries, { flush: this.#flushNeed }))
    } else if (retiredIndex !== undefined && retiredIndex <= machine.appliedIndex) {
      const isCovered = retiredIndex <= this.#markedIndex
      this.#run(isCovered ? log.release(retiredIndex).then(() => undefined) : this.truncate(this.#options.keepEntries))
    } else if (this.#waiting[0]?.isInTables() && !this.#isHeld && this.#options.damage?.first === undefined) {
      this.#run(this.#writeMarker().then(() => this.#release(this.#compactedIndex)))
    } else if (this.#isReleaseDue) this.#run(this.#release(this.#compactedIndex))
  }

  get #isReleaseDue(): boolean {
    return this.#releaseAtMs < Number.POSITIVE_INFINITY && this.#releaseAtMs <= this.#nowMs()
  }

  #nowMs(): number {
    return this.#options.nowMs?.() ?? 0
  }

  /** The most log that the disk may keep for the receiver of a snapshot. */
  get roomOnDiskBytes(): number {
    return this.#options.retention?.roomBytes ?? 0
  }

  /** The most that `releaseKeptLog` can free. */
  get keptBytes(): number {
    return this.#releaseAtMs < Number.POSITIVE_INFINITY ? (this.#options.retention?.bytes ?? 0) : 0
  }

  /** Deletes the log that is kept only for other members, because this member needs the space. */
  async releaseKeptLog(): Promise<void> {
    if (!this.#failed && !this.#isStopped) await this.#options.log.release(this.#compactedIndex)
  }

  /** Bounds the log that a restart loads, because entries that write no rows never fill a memtable. */
  get #flushNeed(): FlushNeed {
    return this.#waitingBytes >= waitingLogFactor * this.#bytesMax ? 'now' : 'none'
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

  /** Estimates how many entries before the last sync fit in half of the limit, from the average size between syncs. */
  #countEntriesThatFit(): number {
    let freeBytes = this.#bytesMax / 2
    let count = 0
    for (const sync of this.#syncs.toReversed()) {
      const bytes = Math.max(sync.bytes, sync.entries * overheadBytes)
      if (bytes > freeBytes) return count + Math.floor((sync.entries * freeBytes) / bytes)
      freeBytes -= bytes
      count += sync.entries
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

  /**
   * Syncs the engine, writes a snapshot marker, and truncates the log to at most `keepEntries` before the marker.
   * @param flush without a flush, the marker and the truncation on disk wait until the engine flushes by itself
   */
  async truncate(keepEntries: number, { flush = 'now' }: { flush?: FlushNeed } = {}): Promise<void> {
    const { machine, raftLog, memtables, logger, retention } = this.#options
    const bytes = machine.appliedBytes
    machine.appliedBytes = 0
    const confState = machine.confStateRecord
    const synced = await machine.sync()
    const isInTables = memtables?.track() ?? (() => true)
    if (flush === 'now' || (flush === 'ifRoom' && (await this.#hasRoomToFlush()))) await memtables?.flush()
    await retention?.refresh()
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
    const term = raftLog.term(synced)
    if (term === undefined) return
    if (synced > this.#syncedIndex) {
      const entries = synced - this.#syncedIndex
      const memoryBytes = bytes + entries * overheadBytes
      if (this.#opened !== undefined) this.#waiting.push(this.#opened)
      this.#opened = undefined
      this.#waiting.push({ marker: { index: synced, term, data: confState }, bytes: memoryBytes, isInTables })
      this.#waitingBytes += memoryBytes
      this.#syncs.push({ index: synced, entries, bytes })
      this.#syncedIndex = synced
    }
    await this.#writeMarker()
    this.#advanceSnapshot(synced, confState)
    const releaseTo = synced - Math.min(keepEntries, this.#countEntriesThatFit())
    assert(releaseTo <= this.#syncedIndex, 'only synced entries are dropped from memory', releaseTo)
    const dropTo = Math.min(releaseTo, this.#pinInMemory())
    raftLog.dropThrough(dropTo)
    this.#compactedIndex = releaseTo
    this.#syncs = this.#syncs.filter(({ index }) => index > dropTo)
    retention?.freeCache()
    await this.#release(releaseTo)
    logger.info('saved snapshot to disk', { 'snapshot-index': synced, 'log-first-index': raftLog.firstIndex })
  }

  async #hasRoomToFlush(): Promise<boolean> {
    const { memtables, logger } = this.#options
    try {
      return (await memtables?.hasRoomToFlush()) ?? true
    } catch (error) {
      logger.warn('cannot read the free disk space: the Raft log keeps the entries that are not flushed', { error })
      return false
    }
  }

  /** Writes the newest waiting marker whose rows are in table files, if there is one. */
  async #writeMarker(): Promise<void> {
    const { log, onSnapshotMarked } = this.#options
    const firstUnflushed = this.#waiting.findIndex(({ isInTables }) => !isInTables())
    const flushed = this.#waiting.splice(0, firstUnflushed < 0 ? this.#waiting.length : firstUnflushed)
    for (const { bytes } of flushed) this.#waitingBytes -= bytes
    assertQueue('log behind waiting markers', this.#waiting.length, this.#waitingBytes)
    const newest = flushed.at(-1)
    if (newest === undefined) return
    assert(newest.isInTables(), 'a snapshot marker covers only rows in table files', newest.marker.index)
    const startMs = this.#nowMs()
    await log.markSnapshot(newest.marker)
    onSnapshotMarked?.((this.#nowMs() - startMs) / 1000)
    this.#markedIndex = newest.marker.index
  }

  /** The WAL keeps the entries after its marker in any case. */
  async #release(index: number): Promise<void> {
    const { log, retention, replicatedIndex } = this.#options
    await retention?.refresh()
    const releasable = retention?.releasableIndex(index, replicatedIndex?.() ?? 0, this.pinnedIndex) ?? index
    const keepsMore = releasable < index
    this.#releaseAtMs = keepsMore ? this.#nowMs() + retentionCheckMs : Number.POSITIVE_INFINITY
    if (!keepsMore) retention?.freeCache()
    await log.release(releasable)
    this.#dropLostPins()
  }

  /** Must not run during `truncate`, which needs the term of the entry that it is syncing. */
  #dropReplicatedEntries(): void {
    const { machine, raftLog, replicatedIndex, isFollower, keepEntries } = this.#options
    if (replicatedIndex === undefined || this.#pins.size > 0) return
    const lowestUseful = raftLog.firstIndex + droppedEntriesMin - 1
    if (machine.flushedIndex < lowestUseful) return
    const kept = isFollower?.() ? Math.min(keepEntries, followerEntriesMax) : 0
    const index = Math.min(machine.flushedIndex, replicatedIndex() - kept, raftLog.durable)
    if (index < lowestUseful) return
    this.#advanceSnapshot(index, machine.confStateRecord)
    raftLog.dropThrough(index)
  }

  /** Tells the Raft core that a snapshot covers `index`. The snapshot's contents are read when it is sent. */
  #advanceSnapshot(index: number, confState: Buffer): void {
    const { raftLog } = this.#options
    if (index <= raftLog.snapshot.index) return
    raftLog.setSnapshot({ index, confState: decodeConfState(confState), data: noData })
  }

  /** Returns the index after which memory must keep the log for pins, or infinity. */
  #pinInMemory(): number {
    const { raftLog, retention, pinnedBytesMax } = this.#options
    const bytesMax = pinnedBytesMax?.() ?? Number.POSITIVE_INFINITY
    let lowest = Number.POSITIVE_INFINITY
    for (const pin of this.#pins) {
      if (retention !== undefined && (pin.index + 1 < raftLog.firstIndex || retention.keeps(pin.index, bytesMax)))
        continue
      const bytes = this.#syncs.reduce((sum, sync) => (sync.index > pin.index ? sum + sync.bytes : sum), 0)
      if (bytes <= bytesMax) lowest = Math.min(lowest, pin.index)
      else if (retention === undefined) this.#dropPin(pin, 'memory', 'give the members more memory')
    }
    return lowest
  }

  #dropLostPins(): void {
    const { raftLog, retention } = this.#options
    for (const pin of this.#pins) {
      const isLost = pin.index + 1 < raftLog.firstIndex && retention?.keeps(pin.index, 0) === false
      if (isLost) this.#dropPin(pin, 'disk space', 'enlarge the disk')
    }
  }

  #dropPin(pin: { readonly index: number }, limit: 'memory' | 'disk space', remedy: string): void {
    this.#pins.delete(pin)
    this.#options.logger.warn(
      `the log kept for a member that is catching up exceeds its ${limit} limit; that member needs another snapshot`,
      { 'pinned-index': pin.index, advice: `reduce the write load until the member has caught up, or ${remedy}` },
    )
  }
}
