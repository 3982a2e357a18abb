/** All upstream watches, indexed by range. Another watcher of an already watched range, with the same token, adds no load on the members. */

import { SharedWatch, type SharedWatchPorts, type WatchedRange, type Watcher } from './shared-watch.ts'

export class WatchedRanges {
  readonly #ports: SharedWatchPorts
  readonly #watches = new Map<string, Set<SharedWatch>>()
  /** Number of batches that members did not have to send because watchers shared them. */
  batchesShared = 0

  constructor(options: Pick<SharedWatchPorts, 'transport' | 'timers' | 'toClientEvent'>) {
    this.#ports = {
      ...options,
      onAdvanced: (watch) => this.#tryMerge(watch),
      onShared: (others) => {
        this.batchesShared += others
      },
      onEmpty: (watch) => this.#forget(watch),
    }
  }

  /** Number of upstream watches, and of the watchers that they serve. */
  get counts(): { readonly watches: number; readonly watchers: number } {
    const all = [...this.#watches.values()].flatMap((watches) => [...watches])
    return { watches: all.length, watchers: all.reduce((sum, { size }) => sum + size, 0) }
  }

  /** Starts delivering events to the watcher from its `nextRevision`. */
  add(watcher: Watcher): void {
    const name = rangeId(watcher.range)
    const watches = this.#watches.get(name) ?? new Set()
    this.#watches.set(name, watches)
    const joinable = [...watches].find((watch) => watch.canJoin(watcher.nextRevision))
    if (joinable === undefined) watches.add(new SharedWatch(watcher, this.#ports))
    else joinable.add(watcher)
  }

  remove(watcher: Watcher): void {
    this.findSharedWatch(watcher)?.remove(watcher)
  }

  /** Returns the shared watch that feeds the watcher. */
  findSharedWatch(watcher: Watcher): SharedWatch | undefined {
    for (const watch of this.#watches.get(rangeId(watcher.range)) ?? []) if (watch.has(watcher)) return watch
    return undefined
  }

  close(): void {
    for (const watches of this.#watches.values()) for (const watch of [...watches]) watch.close()
  }

  /** Merges the watch into another one that has reached the same revision. */
  #tryMerge(watch: SharedWatch): void {
    for (const other of this.#watches.get(rangeId(watch.range)) ?? []) {
      if (other === watch || !other.canJoin(watch.nextRevision)) continue
      watch.moveTo(other)
      return
    }
  }

  #forget(watch: SharedWatch): void {
    const name = rangeId(watch.range)
    const watches = this.#watches.get(name)
    watches?.delete(watch)
    if (watches?.size === 0) this.#watches.delete(name)
  }
}

function rangeId({ key, rangeEnd, prevKv, requireLeader, token }: WatchedRange): string {
  return JSON.stringify([key, rangeEnd, prevKv, requireLeader, token])
}
