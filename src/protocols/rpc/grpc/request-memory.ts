/**
 * Accounts for the requests of one connection, and decides when its client must wait.
 *
 * HTTP/2 lets a client send the first bytes of every request without asking. The member limits them in three steps:
 *
 * 1. The rest of a message that exceeds its stream's window needs room in the pool (`Upload`).
 * 2. When first bytes take an eighth of the pool, a connection that is not light gets a narrow window. All but tiny
 *    messages then ask as in step 1, and wait in the client's memory. Lease renewals and other streams keep their window.
 * 3. When they take half of the pool nevertheless, its new calls are rejected with an error that clients retry. Calls
 *    cannot have the whole pool, because they need room for their responses in order to finish.
 */
import type { Client } from '../../../resources/clients.ts'
import type { MemoryPool } from '../../../resources/memory-pool.ts'
import { MemoryTally } from '../../../resources/memory-tally.ts'
import { Upload } from './upload.ts'

const narrowFraction = 1 / 8
export const rejectFraction = 1 / 2

export class RequestMemory {
  readonly #pool: MemoryPool
  readonly #tally: MemoryTally

  constructor(pool: MemoryPool) {
    this.#pool = pool
    this.#tally = new MemoryTally(pool, 'requests')
  }

  /** Accounts for bytes that have arrived, or releases them if negative. */
  add(client: Client, bytes: number): void {
    this.#tally.add(client, bytes)
  }

  openUpload(client: Client): Upload {
    return new Upload(this.#pool, client)
  }

  needsNarrowWindow(client: Client): boolean {
    return this.#isHeavyAbove(client, narrowFraction)
  }

  mayWidenWindow(client: Client): boolean {
    return !this.#isHeavyAbove(client, narrowFraction / 2)
  }

  mustRejectCall(client: Client): boolean {
    return this.#isHeavyAbove(client, rejectFraction)
  }

  /** Calls that wait for a lock get half as much, so that the lock's holder can still work and unlock. */
  mustRejectBlockingCall(client: Client): boolean {
    return this.#isHeavyAbove(client, rejectFraction / 2)
  }

  /** True if a message that has begun must be dropped, because clients send faster than their windows narrow. */
  mustDropMessage(client: Client): boolean {
    return this.#pool.isOverdrawn && this.mustRejectCall(client)
  }

  #isHeavyAbove(client: Client, fraction: number): boolean {
    const pool = this.#pool
    return pool.usedFor('requests') > fraction * pool.limitBytes && !pool.isLight(client)
  }
}
