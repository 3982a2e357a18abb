/** Accounts for the response bytes that one connection holds until its client receives them. */

import { assert } from '../../../base/assert.ts'
import type { Client } from '../../../resources/clients.ts'
import type { MemoryPool, Reservation } from '../../../resources/memory-pool.ts'

/**
 * The allocations that queued data refers to, for all connections. An allocation counts once and in full, however many
 * streams hold views of it and however small those views are.
 */
export type QueuedAllocations = Map<ArrayBufferLike, { views: number; readonly reservation: Reservation }>

export class ResponseMemory {
  readonly #pool: MemoryPool
  readonly #allocations: QueuedAllocations
  readonly #client: () => Client
  #unsent: Reservation | undefined

  constructor(pool: MemoryPool, allocations: QueuedAllocations, client: () => Client) {
    this.#pool = pool
    this.#allocations = allocations
    this.#client = client
  }

  get limitBytes(): number {
    return this.#pool.limitBytes
  }

  /** True if requests are waiting for this memory. */
  get isShort(): boolean {
    return this.#pool.waiting > 0
  }

  onQueued({ buffer }: Buffer): void {
    const known = this.#allocations.get(buffer)
    if (known !== undefined) known.views++
    else this.#allocations.set(buffer, { views: 1, reservation: this.#pool.reserve(this.#client(), buffer.byteLength) })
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
    if (bytes === 0) {
      this.#unsent?.release()
      this.#unsent = undefined
    } else if (this.#unsent === undefined) this.#unsent = this.#pool.reserve(this.#client(), bytes)
    else this.#unsent.resize(bytes)
  }
}
