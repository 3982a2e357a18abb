/**
 * One watch on a member, shared by all watchers of a range that have reached the same revision.
 *
 *   clients   a  b  c        d (from an old revision)
 *              \ | /         |
 *   shared     next 120      next 40 ... 90 ... 120: merges with the others, and its own watch is closed
 *
 * Only watchers with the same token share a watch. The member judges the watch by that token, and ends it when its access
 * ends. The proxy could not do so for other users, because it does not learn of changes to their permissions.
 *
 * The position of a quiet watch falls behind that of a watcher that joins later. If the watch reconnects and that position
 * has been compacted, only the watchers that need a compacted revision fail, and the watch is reopened for the others.
 */

import { assert } from '../../../base/assert.ts'
import { keyToBytes } from '../../../base/bytes.ts'
import { WatchCanceled } from '../../../client/errors.ts'
import type { Header } from '../../../client/header.ts'
import type { Transport } from '../../../client/transport.ts'
import { Watch, type WireBatch } from '../../../client/watch.ts'
import { Event, type EventInit } from '../../../generated/mvccpb/kv.ts'
import type { Timer, Timers } from '../../../protocols/api/calls/service.ts'

/** What watchers must have in common to share a watch. Keys include the namespace. */
export interface WatchedRange {
  readonly key: string
  readonly rangeEnd: string
  readonly prevKv: boolean
  readonly requireLeader: boolean
  readonly token: string | undefined
}

/** One response from the member: the events of whole revisions in order, or no events for a progress notification. */
export interface EventBatch {
  readonly header: Header
  readonly events: readonly EventInit[]
  /** The first revision not covered by this or an earlier batch. */
  readonly nextRevision: number
}

/** One client's watch on one range. */
export interface Watcher {
  readonly range: WatchedRange
  /** The first revision not yet delivered to this watcher. */
  readonly nextRevision: number
  onBatch(batch: EventBatch): void
  /** The watcher receives nothing after this call. */
  onFailure(error: unknown): void
}

export interface SharedWatchPorts {
  readonly transport: Transport
  readonly timers: Timers
  /** Converts an event to the form that clients see. */
  readonly toClientEvent: (event: Event) => Event
  /** Called after each batch, and when the watch has caught up. */
  readonly onAdvanced: (watch: SharedWatch) => void
  /** Called with the number of additional watchers that received a batch. */
  readonly onShared: (others: number) => void
  /** Called when the last watcher is gone. */
  readonly onEmpty: (watch: SharedWatch) => void
}

/** A lagging member ignores progress requests, so they are repeated at this interval. */
const progressRetryMs = 1_000

export class SharedWatch {
  readonly range: WatchedRange
  readonly #ports: SharedWatchPorts
  readonly #watchers = new Set<Watcher>()
  /** Pending progress requests, at most one per requester. */
  #progressRequests = new Map<object, (revision: number) => void>()
  #nextRevision: number
  /** True once the watch has caught up with the member's current revision. */
  #isCaughtUp = false
  #watch: Watch | undefined
  #timer: Timer | undefined
  #ended = false

  /** Opens the watch at `first.nextRevision`, with `first` as its only watcher. */
  constructor(first: Watcher, ports: SharedWatchPorts) {
    this.range = first.range
    this.#ports = ports
    this.#nextRevision = first.nextRevision
    this.#watchers.add(first)
    void this.#run() // reports errors to the watchers
  }

  /** The first revision not yet forwarded. */
  get nextRevision(): number {
    return this.#nextRevision
  }

  get size(): number {
    return this.#watchers.size
  }

  /**
   * True if a watcher that needs all revisions from `nextRevision` can join without missing events or waiting for this
   * watch to catch up.
   */
  canJoin(nextRevision: number): boolean {
    return !this.#ended && (this.#isCaughtUp ? this.#nextRevision <= nextRevision : this.#nextRevision === nextRevision)
  }

  has(watcher: Watcher): boolean {
    return this.#watchers.has(watcher)
  }

  add(watcher: Watcher): void {
    assert(
      this.#nextRevision <= watcher.nextRevision,
      'a joining watcher is not behind the shared watch',
      watcher.nextRevision,
      this.#nextRevision,
    )
    this.#watchers.add(watcher)
  }

  remove(watcher: Watcher): void {
    this.#watchers.delete(watcher)
    if (this.#watchers.size === 0) this.#end()
  }

  /** Moves all watchers to `other` and closes this watch. */
  moveTo(other: SharedWatch): void {
    for (const watcher of this.#watchers) other.add(watcher)
    for (const [requester, notify] of this.#progressRequests) other.queryProgress(requester, notify)
    this.#progressRequests.clear()
    this.close()
  }

  /**
   * Calls back with the member's revision once all events up to that revision have been forwarded.
   * @param requester a new request from the same requester replaces its previous one
   */
  queryProgress(requester: object, notify: (revision: number) => void): void {
    this.#progressRequests.set(requester, notify)
    this.#requestProgress()
  }

  close(): void {
    this.#watchers.clear()
    this.#end()
  }

  async #run(): Promise<void> {
    while (this.#watchers.size > 0 && !this.#ended) {
      try {
        await this.#follow()
        return
      } catch (error) {
        if (this.#ended) return
        let failed = [...this.#watchers]
        if (error instanceof WatchCanceled && error.compactRevision > this.#nextRevision) {
          failed = failed.filter(({ nextRevision }) => nextRevision < error.compactRevision)
          this.#nextRevision = error.compactRevision
          this.#isCaughtUp = false
        }
        for (const watcher of failed) {
          this.#watchers.delete(watcher)
          watcher.onFailure(error)
        }
      }
    }
    if (!this.#ended) this.#end()
  }

  async #follow(): Promise<void> {
    const { key, rangeEnd, prevKv, requireLeader, token } = this.range
    const watch = new Watch(this.#ports.transport, keyToBytes(key), {
      ...(rangeEnd === '' ? {} : { rangeEnd: keyToBytes(rangeEnd) }),
      startRevision: this.#nextRevision,
      prevKv,
      requireLeader,
      token,
      progressNotify: true,
      fragment: true,
    })
    this.#watch = watch
    // `wire` yields the raw batches, including the response that confirms the creation of the watch.
    for await (const batch of watch.wire()) {
      if (this.#ended) return
      if (batch.created) this.#onCreated(batch.header.revision)
      else this.#onBatch(batch)
    }
  }

  #onCreated(revision: number): void {
    this.#isCaughtUp = this.#nextRevision > revision
    if (!this.#isCaughtUp || this.#progressRequests.size > 0) this.#requestProgress()
  }

  #onBatch({ header, events, isRequestedProgress }: WireBatch): void {
    // A batch holds whole revisions, so the next revision follows that of the last event.
    this.#nextRevision = Math.max(this.#nextRevision, (events.at(-1)?.kv?.modRevision ?? header.revision) + 1)
    const batch = { header, events: this.#prepareEvents(events), nextRevision: this.#nextRevision }
    if (events.length > 0) this.#ports.onShared(this.#watchers.size - 1)
    for (const watcher of [...this.#watchers]) watcher.onBatch(batch)
    if (events.length === 0) this.#isCaughtUp = true
    if (isRequestedProgress) {
      this.#timer?.cancel()
      this.#timer = undefined
      const requests = this.#progressRequests
      this.#progressRequests = new Map()
      for (const notify of requests.values()) notify(header.revision)
    }
    if (!this.#ended) this.#ports.onAdvanced(this)
  }

  /** With several watchers, encodes each event once for all of them. */
  #prepareEvents(events: readonly Event[]): readonly EventInit[] {
    const converted = events.map(this.#ports.toClientEvent)
    if (this.#watchers.size < 2) return converted
    return converted.map((event) => ({ ...event, encoded: Event.encode(event) }))
  }

  /** Requests a progress notification from the member, and repeats the request until one arrives. */
  #requestProgress(): void {
    this.#watch?.requestProgress()
    if (this.#ended) return
    this.#timer ??= this.#ports.timers.after(progressRetryMs, () => {
      this.#timer = undefined
      if (!this.#isCaughtUp || this.#progressRequests.size > 0) this.#requestProgress()
    })
  }

  #end(): void {
    this.#ended = true
    this.#timer?.cancel()
    this.#watch?.close()
    this.#ports.onEmpty(this)
  }
}
