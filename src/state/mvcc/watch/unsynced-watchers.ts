/**
 * Catches up watchers that are behind by sending them past changes, one slice at a time.
 *
 * A slice has the changes of one range or of all keys (see `SliceSource`).
 * All watchers that need part of a slice are served together. Two rules alternate in choosing the next slice:
 * - The oldest revision that any watcher needs. This pass picks up the other watchers as it reaches them, so any number
 *   of watchers at different revisions share one read of the history.
 * - The next revision of the client that has waited longest. A watcher that is slightly behind therefore does not wait
 *   for another client's pass over the whole history.
 *
 * There may be ten thousand recipients, so delivery waits for turns from the work scheduler. Watchers may be
 * added, removed and added again in the meantime. This is safe because `Watcher.next` records what each one still
 * needs, and history is immutable.
 */
import { workCost } from '../../../resources/work-scheduler.ts'
import { isStateDamage } from '../../../storage/engine/damage.ts'
import type { StoreState } from '../state/state.ts'
import { areLarge, type Change, changesPerYield } from '../types/change.ts'
import { type ChangeSlice, loadPrevious } from './change-reader.ts'
import { ChangeSliceCache } from './change-slice-cache.ts'
import type { SliceSource } from './slice-source.ts'
import type { Watcher } from './watcher.ts'
import { EventLists, WatcherGroups } from './watcher-group.ts'

export interface UnsyncedWatchersOptions {
  /** Called when reading the store fails. Watchers that are behind then receive no more events. */
  readonly onFailure: (error: Error) => void
  /** Called when a watcher has caught up and has been removed from this set. */
  readonly onCaughtUp: (watcher: Watcher) => void
  /** Returns the number of watchers that are behind, but wait for their stream outside this set. */
  readonly countBlocked: () => number
}

/** The cost of visiting a watcher to choose a slice and its recipients. */
const choiceCostPerWatcher = 16

/** The watchers of one range and the changes to send to them. */
interface GroupDelivery {
  readonly watchers: readonly Watcher[]
  readonly changes: readonly Change[]
}

export class UnsyncedWatchers {
  readonly #state: StoreState
  readonly #options: UnsyncedWatchersOptions
  readonly #source: SliceSource
  readonly #slices: ChangeSliceCache
  readonly #groups = new WatcherGroups()
  /** The same watchers as a queue, with the most recently served last. */
  readonly #queue = new Set<Watcher>()
  #closed = false
  #running: Promise<void> | undefined = undefined
  /** The work that may be done before the next turn. */
  #credit = 0
  /** For each client, the number of the last slice that was chosen for it. */
  readonly #lastChosen = new Map<string, number>()
  #slicesChosen = 0

  constructor(state: StoreState, source: SliceSource, options: UnsyncedWatchersOptions) {
    this.#state = state
    this.#source = source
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
    this.#source.forgetSearches()
  }

  async close(): Promise<void> {
    this.#closed = true
    await this.#running
  }

  async #run(): Promise<void> {
    try {
      await this.#state.yieldToLoop()
      for (let chosen = this.#choose(); chosen !== undefined; chosen = this.#choose()) {
        if (this.#credit <= 0) await this.#waitForTurn(chosen)
        if (chosen.status !== 'behind' || this.#closed) continue
        if (chosen.next < this.#state.compactRevision) this.#cancelCompacted()
        else await this.#catchUp(chosen)
      }
      this.#lastChosen.clear()
    } catch (error) {
      this.#options.onFailure(error as Error)
    } finally {
      this.#running = undefined
    }
  }

  /** Returns the watcher whose next revision starts the next slice. Watchers of full streams are parked on the way. */
  #choose(): Watcher | undefined {
    // The streams of a closed hub may belong to its successor.
    if (this.#closed) return undefined
    const isOldestFirst = this.#slicesChosen++ % 2 === 0
    let chosen: Watcher | undefined
    let lowestRank = Number.POSITIVE_INFINITY
    for (const watcher of this.#queue) {
      if (watcher.stream.full) {
        this.#block(watcher)
        continue
      }
      const rank = isOldestFirst ? watcher.next : (this.#lastChosen.get(watcher.stream.client.id) ?? 0)
      if (rank >= lowestRank) continue
      chosen = watcher
      lowestRank = rank
    }
    this.#credit -= workCost.message + this.#queue.size * choiceCostPerWatcher
    if (chosen !== undefined && !isOldestFirst) this.#lastChosen.set(chosen.stream.client.id, this.#slicesChosen)
    return chosen
  }

  /** Cancels watchers whose next revision is compacted: at least one, and more until the turn is over. */
  #cancelCompacted(): void {
    for (const watcher of this.#queue) {
      if (watcher.next >= this.#state.compactRevision) continue
      this.remove(watcher)
      watcher.stream.cancelAsCompacted(watcher)
      this.#credit -= workCost.message
      if (this.#credit <= 0) return
    }
  }

  /** Damage fails the watcher's stream, so that its client resumes elsewhere. Watchers of intact revisions go on. */
  async #catchUp(watcher: Watcher): Promise<void> {
    try {
      await this.#catchUpWith(watcher)
    } catch (error) {
      if (!isStateDamage(error)) throw error
      if (!this.#closed) watcher.stream.fail(error)
    }
  }

  /** Serves all watchers that need the same slice as `chosen`, from its next revision or a later one. */
  async #catchUpWith(chosen: Watcher): Promise<void> {
    const revision = chosen.next
    const unpin = this.#state.pins.pin(revision - 1)
    try {
      // Slices that nobody needs would survive long enough to cost a full garbage collection.
      if (this.#queue.size + this.#options.countBlocked() === 1) this.#slices.dropBefore(revision)
      const backlog = { watchers: this.#queue.size, ranges: this.#groups.groupCount }
      const read = () => this.#source.read(chosen, revision, backlog, () => this.#waitForTurn(chosen))
      const slice = await this.#slices.at(revision, chosen, read)
      const needsSlice = (watcher: Watcher): boolean => revision <= watcher.next && slice.has(watcher.next, watcher)
      const recipients = [...this.#queue].filter(needsSlice)
      const deliveries =
        slice.changes.length > changesPerYield
          ? await this.#planDeliveriesIncrementally(slice.changes, recipients)
          : this.#planDeliveries(slice.changes, needsSlice)
      const upTo = await this.#slices.loadPrevious(slice, findChangesNeedingPrevious(slice, revision, deliveries))
      this.#credit -= slice.bytes
      const notified = new Set<Watcher>()
      for (const { watchers, changes } of deliveries) {
        let lists = new EventLists(changes.filter(({ kv }) => revision <= kv.modRevision && kv.modRevision <= upTo))
        if (needsOwnPrevious(watchers, lists)) lists = await this.#loadOwnPrevious(lists)
        for (const watcher of watchers) {
          notified.add(watcher)
          if (this.#credit <= 0) await this.#waitForTurn(watcher)
          this.#deliver(watcher, lists, upTo)
        }
      }
      for (const watcher of recipients) {
        if (this.#credit <= 0) await this.#waitForTurn(watcher)
        if (!notified.has(watcher) && this.#needsRevision(watcher, upTo)) this.#advance(watcher, upTo)
      }
    } finally {
      unpin()
    }
  }

  /** Loads into copies, because the slice would otherwise collect the previous values of all watched ranges. */
  async #loadOwnPrevious({ changes }: EventLists): Promise<EventLists> {
    const copies = changes.map((change) => change.copy())
    await loadPrevious(this.#state, copies)
    return new EventLists(copies)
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
    const touched = await groups.routeChangesIncrementally(changes, this.#state.waitForTurn)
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
      this.#credit -= watcher.stream.sendEvents(watcher, this.#state.revision, events, lists)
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
    this.#credit -= workCost.key
    watcher.next = upTo + 1
    this.#source.skipToNextChange(watcher)
    if (watcher.next > this.#state.revision) {
      this.remove(watcher)
      this.#options.onCaughtUp(watcher)
    } else {
      this.#queue.delete(watcher)
      this.#queue.add(watcher)
    }
  }

  #block(watcher: Watcher): void {
    this.#credit -= workCost.key
    this.remove(watcher)
    watcher.stream.block(watcher)
  }

  /** The watcher's client pays for the next slice of work, and for any excess in the last one. */
  async #waitForTurn({ stream }: Watcher): Promise<void> {
    await this.#state.scheduler.turn(stream.client, workCost.slice - this.#credit)
    this.#credit = workCost.slice
  }
}

/** True for a range with a small share of a revision whose previous values were too large to load together. */
function needsOwnPrevious(watchers: readonly Watcher[], lists: EventLists): boolean {
  return (
    lists.lacksPrevious && watchers.some(({ prevKv, stream }) => prevKv && !stream.full) && !areLarge(lists.changes)
  )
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
