import { assertCount } from '../base/bookkeeping.ts'
import type { Client } from './clients.ts'
import type { MemoryPool, MemoryUse, Reservation } from './memory-pool.ts'

/** A changing amount of memory that is already allocated. It has a reservation only while it is not zero. */
export class MemoryTally {
  readonly #pool: MemoryPool
  readonly #use: MemoryUse
  #bytes = 0
  #reservation: Reservation | undefined

  constructor(pool: MemoryPool, use: MemoryUse) {
    this.#pool = pool
    this.#use = use
  }

  get bytes(): number {
    return this.#bytes
  }

  /** `bytes` may be negative. The client that raises the tally from zero is charged until it is zero again. */
  add(client: Client, bytes: number): void {
    this.#bytes += bytes
    assertCount(this.#use, this.#bytes)
    if (this.#bytes === 0) {
      this.#reservation?.release()
      this.#reservation = undefined
    } else if (this.#reservation === undefined) this.#reservation = this.#pool.reserve(client, this.#use, this.#bytes)
    else this.#reservation.resize(this.#bytes)
  }
}
