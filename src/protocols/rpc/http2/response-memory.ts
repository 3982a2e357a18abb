/** Accounts for the response bytes that one connection holds until its client receives them. */

import { assert } from '../../../base/assert.ts'
import type { Client } from '../../../resources/clients.ts'
import type { MemoryPool, Reservation } from '../../../resources/memory-pool.ts'
import { MemoryTally } from '../../../resources/memory-tally.ts'

/**
 * The allocations that queued data refers to, for all connections. An allocation counts once and in full, however many
 * streams hold views of it and however small those views are.
 */
export type QueuedAllocations = Map<ArrayBufferLike, { views: number; readonly reservation: Reservation }>

export class ResponseMemory {
  readonly #pool: MemoryPool
  readonly #allocations: QueuedAllocations
  readonly #client: () => Client
  readonly #unsent: MemoryTally
  readonly #unqueued: MemoryTally

  constructor(pool: MemoryPool, allocations: QueuedAllocations, client: () => Client) {
    this.#pool = pool
    this.#allocations = allocations
    this.#client = client
    this.#unsent = new MemoryTally(pool, 'responses')
    this.#unqueued = new MemoryTally(pool, 'responses')
  }

  /** True if the connection may buffer more than it needs to make progress. */
  get isPlentiful(): boolean {
    return this.#pool.isPlentiful()
  }

  /** True if requests are waiting for this connection's memory. */
  get isShort(): boolean {
    return this.#pool.blocksOthers(this.#client())
  }

  /** The bytes of responses that exist but are not queued yet. */
  get unqueuedBytes(): number {
    return this.#unqueued.bytes
  }

  addUnqueued(bytes: number): void {
    this.#unqueued.add(this.#client(), bytes)
  }

  onQueued({ buffer }: Buffer): void {
    const known = this.#allocations.get(buffer)
    if (known !== undefined) known.views++
    else
      this.#allocations.set(buffer, {
        views: 1,
        reservation: this.#pool.reserve(this.#client(), 'responses', buffer.byteLength),
      })
  }

  onDequeued({ buffer }: Buffer): void {
    const known = this.#allocations.get(buffer)
    assert(known !== undefined, 'only queued data is dequeued')
    if (--known.views > 0) return
    this.#allocations.delete(buffer)
    known.reservation.release()
  }

  /** Sets the number of bytes that the socket has accepted and not yet passed to the kernel. */
  setUnsent(bytes: number): void {
    if (bytes !== this.#unsent.bytes) this.#unsent.add(this.#client(), bytes - this.#unsent.bytes)
  }
}
