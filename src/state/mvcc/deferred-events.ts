/**
 * Reads the events of a large watch message from the store while the message is sent, so that a stream holds only their
 * positions. Watchers of the same events share the plan, and those that read at a similar pace share the encoded chunks.
 */
import { defined } from '../../base/assert.ts'
import { assertQueue } from '../../base/bookkeeping.ts'
import { RequestError } from '../../base/errors.ts'
import type { Change } from './change.ts'
import { type EventChunk, encodeChunk, type MessagePlan, planMessages } from './event-chunks.ts'
import type { Event } from './key-value.ts'
import type { StoreState } from './state.ts'
import type { Watcher } from './watcher.ts'

const cachedBytesMax = 4 * 1024 * 1024
/** All streams together read this far ahead into the cache, so that a few fast clients do not wait for the disk. */
const aheadBytesMax = cachedBytesMax / 4
const aheadChunksMax = 4

export interface DeferredEventsListener {
  /** Called once, when a compaction starts to wait for `close`. */
  onBlockingCompaction(): void
  /** The remaining chunks can no longer be read. */
  onStoreClosed(): void
}

export interface DeferredEvents {
  /** One message, or its fragments. */
  readonly messages: Promise<readonly MessagePlan[]>
  /** Returns a part of the `events` field, which is shared and must not be modified. */
  read(chunk: EventChunk): Promise<Buffer>
  /** Lets compaction delete the rows. Further calls have no effect. */
  close(): void
}

type Plans = WeakMap<readonly Event[], DeferredEvents['messages']>

export class DeferredEventReader {
  readonly #state: StoreState
  readonly #fragmentBytes: number
  readonly #onFailure: (error: Error) => void
  readonly #wholePlans: Plans = new WeakMap()
  readonly #fragmentPlans: Plans = new WeakMap()
  readonly #listeners = new Set<DeferredEventsListener>()
  /** The most recent chunks by their rows, oldest first. */
  readonly #cached = new Map<string, { readonly bytes: number; readonly encoded: Promise<Buffer> }>()
  #cachedBytes = 0
  #isClosed = false

  constructor(state: StoreState, fragmentBytes: number, onFailure: (error: Error) => void) {
    this.#state = state
    this.#fragmentBytes = fragmentBytes
    this.#onFailure = onFailure
  }

  /**
   * The revision before the first event must have been pinned ever since the changes were made or read.
   * @param events the watcher's share of `changes`. Neither list is kept once the messages are planned.
   */
  open(
    watcher: Watcher,
    events: readonly Event[],
    changes: readonly Change[],
    listener: DeferredEventsListener,
  ): DeferredEvents {
    const firstRevision = (events[0] as Event).kv.modRevision
    const unpin = this.#state.pins.pin(firstRevision - 1, () => listener.onBlockingCompaction())
    const plans = watcher.fragment ? this.#fragmentPlans : this.#wholePlans
    const messages =
      plans.get(events) ?? planMessages(this.#state, { changes, firstRevision, watcher }, this.#fragmentBytes)
    plans.set(events, messages)
    this.#listeners.add(listener)
    return {
      messages,
      read: (chunk) => this.#readWithFollowing(chunk),
      close: () => {
        if (!this.#listeners.delete(listener)) return
        unpin()
        if (this.#listeners.size === 0) this.#evictTo(0)
      },
    }
  }

  close(): void {
    this.#isClosed = true
    for (const listener of this.#listeners) listener.onStoreClosed()
  }

  #readWithFollowing(chunk: EventChunk): Promise<Buffer> {
    const encoded = this.#read(chunk)
    let leftBytes = aheadBytesMax / this.#listeners.size
    for (let i = 0, { next } = chunk; i < aheadChunksMax && next !== undefined; i++, next = next.next) {
      leftBytes -= next.bytes
      if (leftBytes >= 0) void this.#read(next)
    }
    return encoded
  }

  #read(chunk: EventChunk): Promise<Buffer> {
    const name = JSON.stringify(chunk.runs)
    const known = this.#cached.get(name)
    if (known !== undefined) return known.encoded
    // The stream may close before the read completes.
    const unpin = this.#state.pins.pin(defined(chunk.runs[0], 'a chunk has events').main - 1)
    const encoded = encodeChunk(this.#state, chunk).finally(unpin)
    encoded.catch((error: unknown) => {
      if (!this.#isClosed && !(error instanceof RequestError)) this.#onFailure(error as Error)
    })
    this.#evictTo(cachedBytesMax - chunk.bytes)
    this.#cached.set(name, { bytes: chunk.bytes, encoded })
    this.#cachedBytes += chunk.bytes
    return encoded
  }

  #evictTo(bytesMax: number): void {
    for (const [name, { bytes }] of this.#cached) {
      if (this.#cachedBytes <= bytesMax) break
      this.#cached.delete(name)
      this.#cachedBytes -= bytes
    }
    assertQueue('cached chunks of events', this.#cached.size, this.#cachedBytes)
  }
}
