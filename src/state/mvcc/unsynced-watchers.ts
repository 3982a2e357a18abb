/**
 * Catches up watchers that are behind by sending them past changes, one slice at a time.
 *
 * The watcher that has waited longest determines which slice is read next, and all watchers that need part of that
 * slice are served together. There may be ten thousand of them, so delivery yields to the event loop. Watchers may be
 * added, removed and added again in the meantime. This is safe because `Watcher.next` records what each one still
 * needs, and history is immutable.
 */
import { type Change, changesPerYield } from './change.ts'
import type { ChangeSlice } from './change-reader.ts'
import { ChangeSliceCache } from './change-slice-cache.ts'
import type { StoreState } from './state.ts'
import type { Watcher } from './watcher.ts'
import { EventLists, WatcherGroups } from './watcher-group.ts'

export interface UnsyncedWatchersOptions {
  readonly yieldToLoop: () => Promise<void>
  /** A monotonic clock. */
  readonly nowMs: () => number
  /** Called when reading the store fails. Watchers that are behind then receive no more events. */
  readonly onFailure: (error: Error) => void
  /** Called when a watcher has caught up and has been removed from this set. */
  readonly onCaughtUp: (watcher: Watcher) => void
}

/** The longest time between yields to the event loop, plus the time for one message. */
const yieldIntervalMs = 2

/** The watchers of one range and the changes to send to them. */
interface GroupDelivery {
  readonly watchers: readonly Watcher[]
  readonly changes: readonly Change[]
}

export class UnsyncedWatchers {
  readonly #state: StoreState
  readonly #options: UnsyncedWatchersOptions
  readonly #slices: ChangeSliceCache
  readonly #groups = new WatcherGroups()
  /** The same watchers as a queue, with the most recently served last. */
  readonly #queue = new Set<Watcher>()
  #closed = false
  #running: Promise<void> | undefined = undefined
  #yieldDeadlineMs = 0

  constructor(state: StoreState, options: UnsyncedWatchersOptions) {
    this.#state = state
    this.#options = options
    this.#slices = new ChangeSliceCache(state)
  }

  get size(): number {
    return this.#queue.size
  }

  add(watcher: Watcher): void {
    watcher.status = 'behind'
    this.#groups.add(watcher)
    this.#queue.add(watcher)
    this.#running ??= this.#run()
  }

  remove(watcher: Watcher): void {
    this.#groups.remove(watcher)
    this.#queue.delete(watcher)
  }

  /** Drops the cached slices. Call it when no watcher is behind or blocked. */
  clearSliceCache(): void {
    this.#slices.clear()
  }

  async close(): Promise<void> {
    this.#closed = true
    await this.#running
  }

  async #run(): Promise<void> {
    try {
      for (;;) {
        await this.#yieldAndResetBudget()
        const first = this.#queue.values().next().value
        if (first === undefined || this.#closed) break
        if (first.stream.full) this.#block(first)
        else if (first.next < this.#state.compactRevision) {
          this.remove(first)
          first.stream.cancelAsCompacted(first)
        } else await this.#catchUpFrom(first.next)
      }
    } catch (error) {
      this.#options.onFailure(error as Error)
    } finally {
      this.#running = undefined
    }
  }

  /** Serves all watchers whose next revision is `revision` or a later one in the same slice. */
  async #catchUpFrom(revision: number): Promise<void> {
    const unpin = this.#state.pins.pin(revision - 1)
    try {
      const slice = await this.#slices.at(revision)
      const needsSlice = ({ next }: Watcher): boolean => revision <= next && next <= slice.upTo
      const recipients = [...this.#queue].filter(needsSlice)
      const deliveries =
        slice.changes.length > changesPerYield
          ? await this.#planDeliveriesIncrementally(slice.changes, recipients)
          : this.#planDeliveries(slice.changes, needsSlice)
      const upTo = await this.#slices.loadPrevious(slice, findChangesNeedingPrevious(slice, revision, deliveries))
      this.#resetBudget()
      const notified = new Set<Watcher>()
      for (const { watchers, changes } of deliveries) {
        const lists = new EventLists(changes.filter(({ kv }) => kv.modRevision <= upTo))
        for (const watcher of watchers) {
          notified.add(watcher)
          this.#deliver(watcher, lists, upTo)
          if (this.#shouldYield) await this.#yieldAndResetBudget()
        }
      }
      for (const watcher of recipients) {
        if (!notified.has(watcher) && this.#needsRevision(watcher, upTo)) this.#advance(watcher, upTo)
        if (this.#shouldYield) await this.#yieldAndResetBudget()
      }
    } finally {
      unpin()
    }
  }

  #planDeliveries(changes: readonly Change[], needsSlice: (watcher: Watcher) => boolean): readonly GroupDelivery[] {
    return this.#groups
      .routeChanges(changes)
      .map((group) => ({ watchers: group.watchers.filter(needsSlice), changes: group.takeChanges() }))
  }

  /** Watchers may be added or removed while this method yields, so it builds private groups that cannot change. */
  async #planDeliveriesIncrementally(
    changes: readonly Change[],
    recipients: readonly Watcher[],
  ): Promise<readonly GroupDelivery[]> {
    const groups = new WatcherGroups()
    for (const watcher of recipients) groups.add(watcher)
    const touched = await groups.routeChangesIncrementally(changes, () => this.#yieldAndResetBudget())
    return touched.map((group) => ({ watchers: group.watchers, changes: group.takeChanges() }))
  }

  #deliver(watcher: Watcher, lists: EventLists, upTo: number): void {
    if (!this.#needsRevision(watcher, upTo)) return
    const events = lists.undeliveredFor(watcher)
    if (events.length > 0) {
      if (watcher.stream.full) {
        this.#block(watcher)
        return
      }
      watcher.stream.sendEvents(watcher, this.#state.revision, events)
      // Sending may have closed the stream.
      if (!this.#needsRevision(watcher, upTo)) return
    }
    this.#advance(watcher, upTo)
  }

  /** True if the watcher is still behind and has not received revision `upTo`. */
  #needsRevision({ status, next }: Watcher, upTo: number): boolean {
    return status === 'behind' && next <= upTo && !this.#closed
  }

  /** Records that a watcher has received everything up to `upTo`. */
  #advance(watcher: Watcher, upTo: number): void {
    watcher.next = upTo + 1
    if (watcher.next > this.#state.revision) {
      this.remove(watcher)
      this.#options.onCaughtUp(watcher)
    } else {
      this.#queue.delete(watcher)
      this.#queue.add(watcher)
    }
  }

  #block(watcher: Watcher): void {
    this.remove(watcher)
    watcher.stream.block(watcher)
  }

  get #shouldYield(): boolean {
    return this.#options.nowMs() >= this.#yieldDeadlineMs
  }

  async #yieldAndResetBudget(): Promise<void> {
    await this.#options.yieldToLoop()
    this.#resetBudget()
  }

  #resetBudget(): void {
    this.#yieldDeadlineMs = this.#options.nowMs() + yieldIntervalMs
  }
}

/** Returns the changes from `revision` on whose previous values a watcher has requested. */
function findChangesNeedingPrevious(
  slice: ChangeSlice,
  revision: number,
  deliveries: readonly GroupDelivery[],
): readonly Change[] {
  const needingPrevious = deliveries.filter(({ watchers }) => watchers.some(({ prevKv }) => prevKv))
  const wanted = new Set(needingPrevious.flatMap(({ changes }) => changes))
  return slice.changes.filter((change) => change.kv.modRevision >= revision && wanted.has(change))
}
