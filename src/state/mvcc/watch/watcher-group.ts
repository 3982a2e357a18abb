/**
 * Indexes watchers by key range, so that the watchers of a change are found quickly.
 *
 * Watchers of the same range share a group, so ten thousand watchers on one prefix need one lookup and one set of
 * events. Single-key groups are stored in a map, and range groups in an interval tree.
 */
import { defined } from '../../../base/assert.ts'
import { assertQueue } from '../../../base/bookkeeping.ts'
import { keyRange } from '../../../base/bytes.ts'
import { type Change, changesPerYield } from '../types/change.ts'
import type { Event } from '../types/key-value.ts'
import { type Interval, IntervalTree } from './interval-tree.ts'
import { eventKinds, type Watcher } from './watcher.ts'

export class WatcherGroup implements Interval {
  readonly from: string
  readonly to: string | undefined
  /** Most groups have one watcher, and a one-element set would use more memory than the watcher itself. */
  #watcherOrSet: Watcher | Set<Watcher> | undefined
  #changes: Change[] | undefined = undefined

  constructor(first: Watcher) {
    const { from, to } = keyRange(first.key, first.rangeEnd)
    this.from = from
    this.to = to
    this.#watcherOrSet = first
  }

  /** Watchers may be added or removed during iteration. */
  forEach(visit: (watcher: Watcher) => void): void {
    if (this.#watcherOrSet instanceof Set) this.#watcherOrSet.forEach(visit)
    else if (this.#watcherOrSet !== undefined) visit(this.#watcherOrSet)
  }

  get size(): number {
    return this.#watcherOrSet instanceof Set ? this.#watcherOrSet.size : this.#watcherOrSet === undefined ? 0 : 1
  }

  get watchers(): readonly Watcher[] {
    if (this.#watcherOrSet instanceof Set) return [...this.#watcherOrSet]
    return this.#watcherOrSet === undefined ? [] : [this.#watcherOrSet]
  }

  add(watcher: Watcher): void {
    if (this.#watcherOrSet instanceof Set) this.#watcherOrSet.add(watcher)
    else this.#watcherOrSet = new Set(this.#watcherOrSet === undefined ? [watcher] : [this.#watcherOrSet, watcher])
  }

  /** @returns true if the group still has watchers */
  remove(watcher: Watcher): boolean {
    if (this.#watcherOrSet instanceof Set) {
      this.#watcherOrSet.delete(watcher)
      return this.#watcherOrSet.size > 0
    }
    this.#watcherOrSet = undefined
    return false
  }

  /** Adds a change from the batch being delivered. Returns true if it is the group's first. */
  addChange(change: Change): boolean {
    if (this.#changes !== undefined) {
      this.#changes.push(change)
      return false
    }
    this.#changes = [change]
    return true
  }

  /** Returns and clears the added changes. */
  takeChanges(): readonly Change[] {
    const changes = defined(this.#changes, 'a matched group has changes')
    this.#changes = undefined
    return changes
  }
}

export class WatcherGroups {
  readonly #keys = new Map<string, WatcherGroup>()
  readonly #ranges = new Map<string, WatcherGroup>()
  readonly #tree = new IntervalTree<WatcherGroup>()
  readonly #found: WatcherGroup[] = []
  #watchers = 0
  #wantPrevious = 0

  get size(): number {
    return this.#watchers
  }

  /** The number of distinct keys and ranges. */
  get groupCount(): number {
    return this.#keys.size + this.#ranges.size
  }

  /** The number of watchers that requested previous values. */
  get wantPrevious(): number {
    return this.#wantPrevious
  }

  add(watcher: Watcher): void {
    this.#watchers++
    if (watcher.prevKv) this.#wantPrevious++
    const groups = this.#groupsOf(watcher)
    const name = groupKey(watcher)
    const known = groups.get(name)
    if (known !== undefined) {
      known.add(watcher)
      return
    }
    const group = new WatcherGroup(watcher)
    groups.set(name, group)
    if (groups === this.#ranges) this.#tree.add(group)
  }

  /** Removes a watcher, which must be registered. */
  remove(watcher: Watcher): void {
    this.#watchers--
    if (watcher.prevKv) this.#wantPrevious--
    assertQueue('synced watchers', this.#watchers, this.#wantPrevious)
    const groups = this.#groupsOf(watcher)
    const name = groupKey(watcher)
    const group = defined(groups.get(name), 'a watcher has a group')
    if (group.remove(watcher)) return
    groups.delete(name)
    if (groups === this.#ranges) this.#tree.remove(group)
  }

  /**
   * Adds each change, in order, to the groups that watch its key. Returns those groups. The caller must call
   * `takeChanges` on each.
   */
  routeChanges(changes: readonly Change[]): WatcherGroup[] {
    const touched: WatcherGroup[] = []
    const found = this.#found
    for (const change of changes) {
      // A lookup hashes the key, even in an empty map.
      const exact = this.#keys.size === 0 ? undefined : this.#keys.get(change.kv.key)
      if (exact !== undefined) found.push(exact)
      this.#tree.find(change.kv.key, found)
      for (const group of found) {
        if (group.addChange(change)) touched.push(group)
      }
      // Setting the length to 0 would free the array's storage, which the next change allocates again.
      while (found.length > 0) found.pop()
    }
    return touched
  }

  /**
   * Like `routeChanges`, but yields to the event loop periodically. A group added in the meantime misses some of the
   * changes.
   */
  async routeChangesIncrementally(
    changes: readonly Change[],
    yieldToLoop: () => Promise<void>,
  ): Promise<readonly WatcherGroup[]> {
    const touched: WatcherGroup[] = []
    for (let at = 0; at < changes.length; at += changesPerYield) {
      await yieldToLoop()
      for (const group of this.routeChanges(changes.slice(at, at + changesPerYield))) touched.push(group)
    }
    return touched
  }

  #groupsOf({ rangeEnd }: Watcher): Map<string, WatcherGroup> {
    return rangeEnd === '' ? this.#keys : this.#ranges
  }
}

/** Lazily builds and caches the event list of a set of changes for each kind of watcher. */
export class EventLists {
  readonly changes: readonly Change[]
  readonly #lists: (readonly Event[] | undefined)[] = new Array<undefined>(eventKinds).fill(undefined)
  /** Lists that start at a later revision, for watchers that already have the earlier events. */
  #later: Map<number, EventLists> | undefined = undefined
  #lacksPrevious: boolean | undefined = undefined

  constructor(changes: readonly Change[]) {
    this.changes = changes
  }

  /** True if a previous value has not been loaded. */
  get lacksPrevious(): boolean {
    this.#lacksPrevious ??= this.changes.some((change) => change.previousOnDisk)
    return this.#lacksPrevious
  }

  /** Returns the events that the watcher has not received yet. */
  undeliveredFor(watcher: Watcher): readonly Event[] {
    const { next } = watcher
    const first = this.changes[0]
    return first !== undefined && first.kv.modRevision < next ? this.#from(next).for(watcher) : this.for(watcher)
  }

  for(watcher: Watcher): readonly Event[] {
    const cached = this.#lists[watcher.eventKind]
    if (cached !== undefined) return cached
    const events: Event[] = []
    for (const change of this.changes) if (watcher.wants(change)) events.push(change.event(watcher.prevKv))
    this.#lists[watcher.eventKind] = events
    return events
  }

  #from(revision: number): EventLists {
    this.#later ??= new Map()
    const known = this.#later.get(revision)
    if (known !== undefined) return known
    const lists = new EventLists(this.changes.filter(({ kv }) => kv.modRevision >= revision))
    this.#later.set(revision, lists)
    return lists
  }
}

/** The map key shared by all watchers of the same key or range. */
function groupKey({ key, rangeEnd }: Watcher): string {
  return rangeEnd === '' ? key : `${key.length}:${key}${rangeEnd}`
}
