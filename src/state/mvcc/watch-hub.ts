/**
 * Delivers changes to watchers. Each watcher receives every change in its range exactly once, in order.
 *
 * A watcher is either synced or behind. A synced watcher receives a change when the server flushes the batch of applies
 * that contains it. A watcher falls behind if:
 * - it starts at a past revision
 * - its stream is full
 * - it needs a previous value that is only on disk
 * - sending to it would delay writes
 *
 * A watcher that is behind is served from the store until it has caught up. It then becomes synced in the same event
 * loop iteration, so no change can slip in between. Missed events are not buffered anywhere: the store is their only
 * source.
 *
 * `Watcher.next`, the first revision not yet delivered, fully describes a watcher's progress. Live and past changes
 * below it are skipped.
 */
import { assert, defined } from '../../base/assert.ts'
import { type Change, changesPerYield } from './change.ts'
import type { Store } from './store.ts'
import { UnsyncedWatchers, type UnsyncedWatchersOptions } from './unsynced-watchers.ts'
import { HubStream, type WatchSink, type WatchStream, type WatchStreamHost } from './watch-stream.ts'
import type { Watcher } from './watcher.ts'
import { EventLists, type WatcherGroup, WatcherGroups } from './watcher-group.ts'
import type { ChangeListener } from './writer.ts'

export interface WatchHubOptions extends Pick<UnsyncedWatchersOptions, 'yieldToLoop' | 'nowMs' | 'onFailure'> {
  /**
   * Messages of this size or more are fragmented for watchers that allow it. Set to the request size limit plus 512
   * KiB.
   */
  readonly fragmentBytes: number
  /** The heap limit for all watchers together. Further watchers are rejected. */
  readonly watcherBytesMax?: number | undefined
}

/**
 * Sending to synced watchers for longer than this would delay writes, so the remaining watchers are served
 * incrementally.
 */
const flushMsMax = 25
/** The clock is not read for every message, because that would add 5% to the cost of sending a short one. */
const messagesPerClockCheck = 16

/** Heap usage of a watcher, its group and their map entries. */
const watcherHeapBytes = 300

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
}

export class WatchHub implements WatchStreamHost, ChangeListener {
  readonly fragmentBytes: number
  readonly #store: Store
  readonly #options: WatchHubOptions
  readonly #nowMs: () => number
  readonly #synced = new WatcherGroups()
  readonly #behind: UnsyncedWatchers
  readonly #streams = new Set<HubStream>()
  #pending: RevisionChanges[] = []
  /** Set while the first pending batch is being published incrementally. */
  #incrementalPublish: Promise<void> | undefined = undefined
  #closed = false
  #events = 0
  #watchers = 0
  /** Estimated heap usage of all watchers. */
  watcherBytes = 0
  /** The number of watchers whose stream is full. */
  #blocked = 0
  /** Counts the messages for synced watchers, to decide when to read the clock. */
  #messages = 0
  #flushEndMs = 0
  /** True once the current flush has run long enough to delay writes. */
  #flushOverBudget = false

  constructor(store: Store, options: WatchHubOptions) {
    this.#store = store
    this.#options = options
    this.#nowMs = options.nowMs
    this.fragmentBytes = options.fragmentBytes
    this.#behind = new UnsyncedWatchers(store.state, {
      ...options,
      onCaughtUp: (watcher) => this.registerWatcher(watcher),
    })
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
    if (this.#pending.length === 0 || this.#incrementalPublish !== undefined) return
    const long = this.#pending.findIndex(({ changes }) => changes.length > changesPerYield)
    const batches = this.#pending.splice(0, long < 0 ? this.#pending.length : long)
    this.#beginFlush()
    for (const batch of batches) this.#publish(batch)
    if (long >= 0) this.#incrementalPublish = this.#publishIncrementally()
  }

  /** Stops the hub. Watchers that are behind receive no more events. */
  async close(): Promise<void> {
    this.#closed = true
    await this.#incrementalPublish
    await this.#behind.close()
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
    this.#pending.push({ revision, changes })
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

  registerWatcher(watcher: Watcher): void {
    if (watcher.next > this.#store.revision) {
      watcher.status = 'synced'
      this.#synced.add(watcher)
      this.#clearCacheIfAllSynced()
    } else this.#behind.add(watcher)
  }

  unregisterWatcher(watcher: Watcher): void {
    if (watcher.status === 'synced') this.#synced.remove(watcher)
    else if (watcher.status === 'behind') this.#behind.remove(watcher)
    this.#clearCacheIfAllSynced()
  }

  countBlocked(change: number): void {
    this.#blocked += change
  }

  get hasCapacityForWatcher(): boolean {
    return this.watcherBytes < (this.#options.watcherBytesMax ?? Number.POSITIVE_INFINITY)
  }

  countWatcher({ key, rangeEnd }: Watcher, change: 1 | -1): void {
    this.#watchers += change
    // The watcher's group holds a second copy of the range.
    this.watcherBytes += change * (watcherHeapBytes + 2 * (key.length + rangeEnd.length))
  }

  countEvents(events: number): void {
    this.#events += events
  }

  forget(stream: HubStream): void {
    this.#streams.delete(stream)
  }

  #publish({ revision, changes }: RevisionChanges): void {
    for (const group of this.#synced.routeChanges(changes)) this.#notifyGroup(group, revision, group.takeChanges())
  }

  /**
   * Publishes the first pending batch incrementally, then flushes the rest. Watchers added in the meantime need only
   * later revisions.
   */
  async #publishIncrementally(): Promise<void> {
    const { yieldToLoop, onFailure } = this.#options
    try {
      const { revision, changes } = defined(this.#pending[0], 'a large revision is pending')
      for (const group of await this.#synced.routeChangesIncrementally(changes, yieldToLoop)) {
        if (this.#closed) return
        if (this.#nowMs() >= this.#flushEndMs) {
          await yieldToLoop()
          this.#beginFlush()
        }
        this.#notifyGroup(group, revision, group.takeChanges())
      }
      this.#pending.shift()
    } catch (error) {
      onFailure(error as Error)
      return
    }
    this.#incrementalPublish = undefined
    this.flush()
  }

  #beginFlush(): void {
    this.#flushEndMs = this.#nowMs() + flushMsMax
    this.#flushOverBudget = false
  }

  #notifyGroup(group: WatcherGroup, revision: number, changes: readonly Change[]): void {
    const lists = new EventLists(changes)
    const previousOnDisk = changes.some((change) => change.previousOnDisk)
    group.forEach((watcher) => {
      if (revision < watcher.next) return
      const events = lists.for(watcher)
      if (events.length === 0) return
      if (++this.#messages % messagesPerClockCheck === 0) this.#flushOverBudget ||= this.#nowMs() > this.#flushEndMs
      if (watcher.stream.full || (previousOnDisk && watcher.prevKv) || this.#flushOverBudget) {
        watcher.next = revision
        this.#fallBehind(watcher)
        return
      }
      watcher.next = revision + 1
      watcher.stream.sendEvents(watcher, revision, events)
    })
  }

  #fallBehind(watcher: Watcher): void {
    this.#synced.remove(watcher)
    if (watcher.stream.full) watcher.stream.block(watcher)
    else this.registerWatcher(watcher)
  }

  #clearCacheIfAllSynced(): void {
    if (this.#blocked + this.#behind.size === 0) this.#behind.clearSliceCache()
  }
}
