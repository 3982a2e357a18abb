/**
 * Queues the events of synced watchers when sending them at once would delay the responses to writers.
 *
 * The changes of one range are queued as a batch that all its watchers share. Each stream is a job of the work
 * scheduler, so clients take turns. In its turn, a watcher gets all its queued revisions in one message. The longer a
 * round takes, the more revisions each message carries, so the cost per event falls as the load rises.
 *
 * Invariants:
 *  1. A watcher's queued batches are consecutive batches of its group, and `Watcher.next` is the first revision of
 *     them that it has not received. Dropping the batches therefore loses nothing: the watcher catches up from the
 *     store.
 *  2. Nothing stays queued for a full stream, so a client that does not read holds no memory here.
 */

import { assertCount, assertQueue } from '../../../base/bookkeeping.ts'
import { Fifo } from '../../../base/fifo.ts'
import { type WorkScheduler, workCost } from '../../../resources/work-scheduler.ts'
import type { StoreState } from '../state/state.ts'
import { type Change, isLarge, messageBytesMax, messageChangesMax, totalChangeBytes } from '../types/change.ts'
import type { RevisionPins } from '../types/revision-pins.ts'
import type { HubStream } from './watch-stream.ts'
import type { Watcher } from './watcher.ts'
import { EventLists } from './watcher-group.ts'

/** The heap that a queued change takes apart from its bytes, and that a watcher's reference to a batch takes. */
const changeHeapBytes = 400
const referenceBytes = 16
/** A stream's job ends after this much work, so that other clients get a turn in the same iteration. */
const jobCostMax = workCost.slice / 2

/** The changes to one watched range in one or more complete revisions. */
export class EventBatch {
  readonly changes: Change[] = []
  bytes = 0
  /** The number of watchers that have the batch queued. */
  references = 0
  /** Set for a large batch, whose rows are read again when it is sent. */
  unpin: (() => void) | undefined = undefined
  /** The events of this batch and the ones after it, up to `last`. Watchers that are served in a row share them. */
  merged: { readonly last: EventBatch; readonly lists: EventLists } | undefined = undefined

  get isFull(): boolean {
    return this.bytes >= messageBytesMax || this.changes.length >= messageChangesMax
  }

  /** False if another revision would take the batch past the limits of a message. */
  hasRoomFor(changes: readonly Change[]): boolean {
    if (this.changes.length + changes.length > messageChangesMax) return false
    return this.bytes + totalChangeBytes(changes) <= messageBytesMax
  }

  get firstRevision(): number {
    return (this.changes[0] as Change).kv.modRevision
  }

  get lastRevision(): number {
    return (this.changes.at(-1) as Change).kv.modRevision
  }

  add(changes: readonly Change[]): void {
    for (const change of changes) this.changes.push(change)
    this.bytes += totalChangeBytes(changes)
  }
}

export class WatchRounds {
  readonly #scheduler: WorkScheduler
  readonly #pins: RevisionPins
  readonly #fallBehind: (watcher: Watcher) => void
  /** The watchers of each stream in the order of their turns. A watcher whose batches were dropped is skipped. */
  readonly #streams = new Map<HubStream, Fifo<Watcher>>()
  /** The memory of all queued batches. */
  bytes = 0

  /** @param fallBehind moves a watcher to the watchers that are served from the store. It must call `drop`. */
  constructor({ scheduler, pins }: StoreState, fallBehind: (watcher: Watcher) => void) {
    this.#scheduler = scheduler
    this.#pins = pins
    this.#fallBehind = fallBehind
  }

  add(watcher: Watcher, batch: EventBatch): void {
    if (batch.references++ === 0) {
      this.bytes += heldBytes(batch)
      if (isLarge(batch.changes.length, batch.bytes)) batch.unpin = this.#pins.pin(batch.firstRevision - 1)
    }
    this.bytes += referenceBytes
    if (watcher.queued !== undefined) {
      watcher.queued.push(batch)
      return
    }
    watcher.queued = [batch]
    const { stream } = watcher
    const watchers = this.#streams.get(stream) ?? this.#addStream(stream)
    watchers.push(watcher)
  }

  /** Forgets the watcher's queued events. */
  drop(watcher: Watcher): void {
    this.#take(watcher, watcher.queued?.length ?? 0)
  }

  /** Sends a slice of the stream's queued events now. Returns true if none are left. */
  serveNow(stream: HubStream): boolean {
    const watchers = this.#streams.get(stream)
    if (watchers === undefined) return true
    this.#scheduler.chargeInline(this.#serve(watchers, workCost.slice))
    return watchers.length === 0
  }

  /** Cancels the turns of all watchers that have events queued, and returns them. The caller must `drop` each. */
  takeWaitingWatchers(): Watcher[] {
    const waiting: Watcher[] = []
    for (const watchers of this.#streams.values()) watchers.removeWhere(() => true, waiting)
    return [...new Set(waiting)].filter(({ queued }) => queued !== undefined)
  }

  #addStream(stream: HubStream): Fifo<Watcher> {
    const watchers = new Fifo<Watcher>()
    const job = (): number => {
      const cost = this.#serve(watchers, jobCostMax)
      if (watchers.length > 0) this.#scheduler.schedule(stream.client, job)
      else {
        this.#streams.delete(stream)
        assertQueue('watch rounds', this.#streams.size, this.bytes)
        stream.onQueueEmpty()
      }
      return cost
    }
    this.#streams.set(stream, watchers)
    this.#scheduler.schedule(stream.client, job)
    return watchers
  }

  #serve(watchers: Fifo<Watcher>, costMax: number): number {
    let cost = 0
    while (cost < costMax) {
      const watcher = watchers.shift()
      if (watcher === undefined) break
      if (watcher.queued === undefined) continue
      if (watcher.stream.full) {
        cost += workCost.key
        this.#fallBehind(watcher)
        continue
      }
      cost += this.#send(watcher, watcher.queued)
      if (watcher.queued !== undefined) watchers.push(watcher)
    }
    return cost
  }

  /** Sends as many of the watcher's batches as fit into one message, and returns the cost. */
  #send(watcher: Watcher, queued: readonly EventBatch[]): number {
    let count = 0
    for (let bytes = 0, changes = 0; count < queued.length; count++) {
      const batch = queued[count] as EventBatch
      bytes += batch.bytes
      changes += batch.changes.length
      if (count > 0 && (bytes > messageBytesMax || changes > messageChangesMax)) break
    }
    const first = queued[0] as EventBatch
    const last = queued[count - 1] as EventBatch
    if (first.merged?.last !== last) {
      first.merged = { last, lists: new EventLists(queued.slice(0, count).flatMap(({ changes }) => changes)) }
    }
    const { lists } = first.merged
    const events = lists.undeliveredFor(watcher)
    // This may release the pin, but a compaction resumes only after `sendEvents` has taken its own.
    this.#take(watcher, count)
    watcher.next = last.lastRevision + 1
    return events.length === 0 ? workCost.key : watcher.stream.sendEvents(watcher, last.lastRevision, events, lists)
  }

  #take(watcher: Watcher, count: number): void {
    const { queued } = watcher
    if (queued === undefined) return
    for (let i = 0; i < count; i++) {
      const batch = queued[i] as EventBatch
      this.bytes -= referenceBytes
      if (--batch.references === 0) {
        this.bytes -= heldBytes(batch)
        batch.unpin?.()
      }
      assertCount('references to a batch', batch.references)
    }
    watcher.queued = count === queued.length ? undefined : queued.slice(count)
  }
}

/** The encoded events double the memory of the changes. */
function heldBytes({ bytes, changes }: EventBatch): number {
  return 2 * bytes + changeHeapBytes * changes.length
}
