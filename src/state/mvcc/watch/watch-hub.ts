/**
 * Delivers changes to watchers. Each watcher receives every change in its range exactly once, in order.
 *
 * A watcher is either synced or behind. Synced watchers receive changes when the server flushes a batch of applies,
 * after it has responded to the writers. A few messages are sent directly. The rest are sent in rounds (`WatchRounds`). A
 * watcher falls behind if:
 * - it starts at a past revision, and its range may have changed since
 * - its stream is full
 * - it needs a previous value that is only on disk, unless the message is large
 * - the events that wait for a round have used up their memory
 *
 * A watcher that is behind is served from the store until it has caught up. It then becomes synced in the same event
 * loop iteration, so no change can slip in between. The events that it has missed are not buffered anywhere: the
 * store is their only source.
 *
 * A large message is not sent from memory. Its stream gets the positions of its rows instead (`RowPlan`).
 *
 * `Watcher.next`, the first revision not yet delivered, fully describes a watcher's progress. Live and past changes
 * below it are skipped.
 */

import { assert, defined } from '../../../base/assert.ts'
import { assertCount, assertQueue } from '../../../base/bookkeeping.ts'
import { openEnd } from '../../../base/bytes.ts'
import { workCost } from '../../../resources/work-scheduler.ts'
import { newestRecord } from '../index/key-index.ts'
import type { Store } from '../store.ts'
import { areLarge, type Change, changesPerYield, totalChangeBytes } from '../types/change.ts'
import type { ChangeListener } from '../write/writer.ts'
import { EventPlanner } from './event-plan.ts'
import { spanOf } from './range-changes.ts'
import { SliceSource } from './slice-source.ts'
import { UnsyncedWatchers, type UnsyncedWatchersOptions } from './unsynced-watchers.ts'
import { EventBatch, WatchRounds } from './watch-rounds.ts'
import { HubStream, type WatchSink, type WatchStream, type WatchStreamHost } from './watch-stream.ts'
import type { Watcher } from './watcher.ts'
import { EventLists, type WatcherGroup, WatcherGroups } from './watcher-group.ts'

export interface WatchHubOptions extends Pick<UnsyncedWatchersOptions, 'onFailure'> {
  /**
   * Messages of this size or more are fragmented for watchers that allow it. Set to the request size limit plus 512
   * KiB.
   */
  readonly fragmentBytes: number
  /** The heap limit for all watchers together. Further watchers are rejected. */
  readonly watcherBytesMax?: number | undefined
  /** The memory for events that wait for a round. Defaults to no limit. */
  readonly roundBytesMax?: (() => number) | undefined
}

/** One flush sends at most this much work directly. Direct messages skip the queue. */
const directCostMax = workCost.slice
/** A range with more watchers is always served in rounds, so that it cannot use up the direct messages of other ranges. */
const directWatchersMax = 8
/** Up to this many revisions in a flush get one message each, as in etcd. More are merged for each watched range. */
const separateRevisionsMax = 4

/** `mayHaveChanged` gives up on a larger range, because a sick member calls it for all its watchers at once. */
const inspectedKeysMax = 64

/** Heap usage of a watcher, its group and their map entries. */
const watcherHeapBytes = 308

/** Values for the metrics. */
export interface WatchStats {
  readonly streams: number
  readonly watchers: number
  /** Watchers that are behind or whose stream is full. */
  readonly slowWatchers: number
  /** Events sent since startup. */
  readonly events: number
  /** Changes waiting for `flush`. */
  readonly pendingEvents: number
}

interface RevisionChanges {
  readonly revision: number
  readonly changes: readonly Change[]
  /** Set for a large revision, whose rows are read again when it is sent. */
  readonly unpin: (() => void) | undefined
}

export class WatchHub implements WatchStreamHost, ChangeListener {
  readonly fragmentBytes: number
  readonly planner: EventPlanner
  readonly #store: Store
  readonly #options: WatchHubOptions
  readonly #synced = new WatcherGroups()
  readonly #source: SliceSource
  readonly #behind: UnsyncedWatchers
  readonly #rounds: WatchRounds
  readonly #streams = new Set<HubStream>()
  readonly #awaitingRevision = new Set<HubStream>()
  #pending: RevisionChanges[] = []
  /** Set while the first pending batch is being published incrementally. */
  #incrementalPublish: Promise<void> | undefined = undefined
  #closed = false
  #events = 0
  #watchers = 0
  /** Estimated heap usage of all watchers. */
  watcherBytes = 0
  /** Archivers and replicas are among these watchers. */
  watchersOfAllKeys = 0
  /** The number of watchers whose stream is full. */
  #blocked = 0
  /** The cost of the current flush. */
  #flushCost = 0
  /** The changes that are sent or queued together at the end of the current flush. */
  readonly #openBatches = new Map<WatcherGroup, EventBatch>()

  constructor(store: Store, options: WatchHubOptions) {
    this.#store = store
    this.#options = options
    this.fragmentBytes = options.fragmentBytes
    this.planner = new EventPlanner(store.state, options.fragmentBytes, options.onFailure)
    this.#source = new SliceSource(store.state, store.loadFailure === undefined)
    this.#behind = new UnsyncedWatchers(store.state, this.#source, {
      ...options,
      onCaughtUp: (watcher) => this.registerWatcher(watcher),
      countBlocked: () => this.#blocked,
    })
    this.#rounds = new WatchRounds(store.state, (watcher) => this.#fallBehind(watcher))
    store.listen(this)
  }

  open(sink: WatchSink): WatchStream {
    const stream = new HubStream(this, sink)
    this.#streams.add(stream)
    return stream
  }

  /**
   * Sends the changes applied since the last call. Call it once those changes are visible to reads. A very large
   * revision is sent incrementally, yielding to the event loop, and later revisions wait for it.
   */
  flush(): void {
    if (this.#pending.length > 0 && this.#incrementalPublish === undefined) this.#publish()
  }

  #publish(): void {
    const long = this.#pending.findIndex(({ changes }) => changes.length > changesPerYield)
    const batches = this.#pending.splice(0, long < 0 ? this.#pending.length : long)
    this.#beginFlush()
    const isMerged = batches.length > separateRevisionsMax
    for (const { changes } of batches)
      for (const group of this.#synced.routeChanges(changes)) this.#notifyGroup(group, group.takeChanges(), isMerged)
    this.#closeOpenBatches()
    for (const { unpin } of batches) unpin?.()
    if (long >= 0) this.#incrementalPublish = this.#publishIncrementally()
    else if (this.#awaitingRevision.size > 0) this.#wakeAwaitingStreams()
  }

  #wakeAwaitingStreams(): void {
    const streams = [...this.#awaitingRevision]
    this.#awaitingRevision.clear()
    for (const stream of streams) stream.onPublished()
  }

  /** Stops the hub. Watchers that are behind receive no more events, and large messages are abandoned. */
  async close(): Promise<void> {
    this.#closed = true
    await this.#incrementalPublish
    this.#abandonRounds()
    await this.#behind.close()
    this.planner.close()
  }

  /**
   * Moves all streams to the hub of the replacement store, so that watches survive a snapshot install. Call it after
   * `close`.
   */
  moveStreamsTo(successor: WatchHub): void {
    assert(this.#closed, 'streams move only from a closed hub')
    for (const stream of this.#streams) {
      successor.#streams.add(stream)
      stream.moveTo(successor)
    }
    this.#streams.clear()
  }

  /** The highest revision at which a compaction leaves each watcher its next event and that event's previous value. */
  get sparingRevision(): number {
    let lowest = Number.POSITIVE_INFINITY
    for (const stream of this.#streams) lowest = Math.min(lowest, stream.neededRevision)
    return Math.max(0, lowest - 1)
  }

  /** The memory of the events that wait for a round. */
  get roundBytes(): number {
    return this.#rounds.bytes
  }

  get stats(): WatchStats {
    return {
      streams: this.#streams.size,
      watchers: this.#watchers,
      slowWatchers: this.#behind.size + this.#blocked,
      events: this.#events,
      pendingEvents: this.#pending.reduce((sum, { changes }) => sum + changes.length, 0),
    }
  }

  // ChangeListener methods, called by the store.

  get listening(): boolean {
    return this.#synced.size > 0
  }

  get wantsPrevious(): boolean {
    return this.#synced.wantPrevious > 0
  }

  onChanges(revision: number, changes: readonly Change[]): void {
    const unpin = areLarge(changes) ? this.#store.state.pins.pin(revision - 1) : undefined
    this.#pending.push({ revision, changes, unpin })
  }

  // WatchStreamHost methods, called by streams.

  get revision(): number {
    return this.#store.revision
  }

  get compactRevision(): number {
    return this.#store.compactRevision
  }

  get publishedRevision(): number {
    const first = this.#pending[0]
    return first === undefined ? this.#store.revision : first.revision - 1
  }

  mayHaveChanged(watcher: Watcher): boolean {
    const { index } = this.#store.state
    const { start } = watcher
    const slots: number[] = []
    index.collect(spanOf(watcher), inspectedKeysMax + 1, slots)
    return slots.length > inspectedKeysMax || slots.some((slot) => index.mainRevisionOf(slot, newestRecord) >= start)
  }

  registerWatcher(watcher: Watcher): void {
    this.#source.skipToNextChange(watcher)
    if (watcher.next > this.#store.revision) {
      watcher.status = 'synced'
      this.#synced.add(watcher)
      this.#clearCacheIfAllSynced()
    } else this.#behind.add(watcher)
  }

  unregisterWatcher(watcher: Watcher): void {
    this.#rounds.drop(watcher)
    if (watcher.status === 'synced') this.#synced.remove(watcher)
    else if (watcher.status === 'behind') this.#behind.remove(watcher)
    this.#clearCacheIfAllSynced()
  }

  serveQueued(stream: HubStream): boolean {
    return this.#rounds.serveNow(stream)
  }

  awaitRevision(stream: HubStream): void {
    this.#awaitingRevision.add(stream)
  }

  countBlocked(change: number): void {
    this.#blocked += change
    assertCount('blocked watchers', this.#blocked)
  }

  get hasCapacityForWatcher(): boolean {
    return this.watcherBytes < (this.#options.watcherBytesMax ?? Number.POSITIVE_INFINITY)
  }

  countWatcher({ key, rangeEnd }: Watcher, change: 1 | -1): void {
    this.#watchers += change
    if (key === '\0' && rangeEnd === openEnd) this.watchersOfAllKeys += change
    // The watcher's group holds a second copy of the range.
    this.watcherBytes += change * (watcherHeapBytes + 2 * (key.length + rangeEnd.length))
    assertQueue('watchers', this.#watchers, this.watcherBytes)
  }

  countEvents(events: number): void {
    this.#events += events
  }

  forget(stream: HubStream): void {
    this.#streams.delete(stream)
    this.#awaitingRevision.delete(stream)
  }

  /**
   * Publishes the first pending batch incrementally, then flushes the rest. Watchers added in the meantime need only
   * later revisions.
   */
  async #publishIncrementally(): Promise<void> {
    const { waitForTurn } = this.#store.state
    try {
      const { changes } = defined(this.#pending[0], 'a large revision is pending')
      for (const group of await this.#synced.routeChangesIncrementally(changes, waitForTurn)) {
        if (this.#closed) return
        if (this.#flushCost >= directCostMax) {
          await waitForTurn()
          this.#beginFlush()
        }
        this.#notifyGroup(group, group.takeChanges(), false)
        this.#closeOpenBatches()
      }
      this.#pending.shift()?.unpin?.()
    } catch (error) {
      this.#options.onFailure(error as Error)
      return
    }
    this.#incrementalPublish = undefined
    this.#publish()
  }

  #beginFlush(): void {
    this.#flushCost = 0
    if (this.#rounds.bytes > (this.#options.roundBytesMax?.() ?? Number.POSITIVE_INFINITY)) this.#abandonRounds()
  }

  /** Frees the queued events. Their watchers catch up from the store. */
  #abandonRounds(): void {
    for (const watcher of this.#rounds.takeWaitingWatchers()) this.#fallBehind(watcher)
  }

  #notifyGroup(group: WatcherGroup, changes: readonly Change[], isMerged: boolean): void {
    let batch = this.#openBatches.get(group)
    if (batch === undefined && !isMerged && this.#maySendDirectly(group, changes)) {
      this.#sendDirectly(group, changes)
      return
    }
    if (batch === undefined || !batch.hasRoomFor(changes)) {
      if (batch !== undefined) this.#queue(group, batch)
      batch = new EventBatch()
      this.#openBatches.set(group, batch)
    }
    batch.add(changes)
  }

  #maySendDirectly(group: WatcherGroup, changes: readonly Change[]): boolean {
    if (group.size > directWatchersMax || this.#flushCost >= directCostMax) return false
    if (this.#rounds.bytes > 0 && group.watchers.some(({ queued }) => queued !== undefined)) return false
    return group.size === 1 || group.size * totalChangeBytes(changes) <= directCostMax
  }

  #sendDirectly(group: WatcherGroup, changes: readonly Change[]): void {
    const firstRevision = (changes[0] as Change).kv.modRevision
    const lastRevision = (changes.at(-1) as Change).kv.modRevision
    const lists = new EventLists(changes)
    group.forEach((watcher) => {
      if (lastRevision < watcher.next) return
      const events = lists.undeliveredFor(watcher)
      if (events.length === 0) return
      if ((watcher.prevKv && lists.lacksPrevious && !areLarge(changes)) || watcher.stream.full) {
        watcher.next = Math.max(watcher.next, firstRevision)
        this.#fallBehind(watcher)
        return
      }
      watcher.next = lastRevision + 1
      this.#flushCost += watcher.stream.sendEvents(watcher, lastRevision, events, lists)
    })
  }

  #closeOpenBatches(): void {
    if (this.#openBatches.size === 0) return
    for (const [group, batch] of this.#openBatches) {
      if (!batch.isFull && this.#maySendDirectly(group, batch.changes)) this.#sendDirectly(group, batch.changes)
      else this.#queue(group, batch)
    }
    this.#openBatches.clear()
  }

  #queue(group: WatcherGroup, batch: EventBatch): void {
    const { firstRevision, lastRevision, changes } = batch
    const needsLoad = changes.some((change) => change.previousOnDisk) && !areLarge(changes)
    this.#flushCost += workCost.key * group.size
    group.forEach((watcher) => {
      if (lastRevision < watcher.next) return
      if (watcher.queued === undefined) watcher.next = Math.max(watcher.next, firstRevision)
      if (needsLoad && watcher.prevKv) this.#fallBehind(watcher)
      else this.#rounds.add(watcher, batch)
    })
  }

  #fallBehind(watcher: Watcher): void {
    this.#rounds.drop(watcher)
    this.#synced.remove(watcher)
    if (watcher.stream.full) watcher.stream.block(watcher)
    else this.registerWatcher(watcher)
  }

  #clearCacheIfAllSynced(): void {
    if (this.#blocked + this.#behind.size === 0) this.#behind.clearSliceCache()
  }
}
