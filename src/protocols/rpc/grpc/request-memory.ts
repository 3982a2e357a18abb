/**
 * Accounts for the requests of one connection, and decides when its client must wait.
 *
 * HTTP/2 lets a client send the first bytes of every request without asking. The member limits them in three steps:
 *
 * 1. A message that exceeds its stream's window waits until the upload pool can hold all of it. Clients interleave
 *    their messages, so otherwise none would complete until nearly all had arrived.
 * 2. When requests fill a quarter of their pool, the connections of heavy clients get a narrow window. All but tiny
 *    messages then wait as in step 1, in the client's memory. Lease renewals and other streams keep their window.
 * 3. When the pool is full nevertheless, new calls of heavy clients are rejected with an error that clients retry.
 */

import { assertCount } from '../../../base/bookkeeping.ts'
import type { Client } from '../../../resources/clients.ts'
import type { MemoryAccount } from '../../../resources/memory-account.ts'
import type { Reservation } from '../../../resources/memory-pool.ts'

/** A client whose requests take more than this is heavy. */
const heavyClientBytes = 256 * 1024
const narrowFraction = 1 / 4
const widenFraction = 1 / 8

export class RequestMemory {
  readonly #memory: MemoryAccount
  readonly #messageBytesMax: number
  #bytes = 0
  #reservation: Reservation | undefined

  constructor(memory: MemoryAccount, messageBytesMax: number) {
    this.#memory = memory
    this.#messageBytesMax = messageBytesMax
  }

  /** Accounts for bytes that have arrived, or releases them if negative. */
  add(client: Client, bytes: number): void {
    this.#bytes += bytes
    assertCount('request bytes of a connection', this.#bytes)
    if (this.#bytes === 0) {
      this.#reservation?.release()
      this.#reservation = undefined
    } else if (this.#reservation === undefined) this.#reservation = this.#memory.requests.reserve(client, this.#bytes)
    else this.#reservation.resize(this.#bytes)
  }

  /** Calls `onAdmitted` in the client's turn, once the upload pool holds the message. The call may be synchronous. */
  admitUpload(client: Client, bytes: number, onAdmitted: () => void): Reservation {
    const { uploads } = this.#memory
    if (!uploads.hasRoom(client, bytes)) return uploads.request(client, bytes, onAdmitted)
    const reservation = uploads.reserve(client, bytes)
    onAdmitted()
    return reservation
  }

  get areUploadsWaiting(): boolean {
    return this.#memory.uploads.waiting > 0
  }

  needsNarrowWindow(client: Client): boolean {
    return this.#isHeavyAbove(client, narrowFraction * this.#memory.requests.limitBytes)
  }

  mayWidenWindow(client: Client): boolean {
    return !this.#isHeavyAbove(client, widenFraction * this.#memory.requests.limitBytes)
  }

  mustRejectCall(client: Client): boolean {
    return this.#isHeavyAbove(client, this.#memory.requests.limitBytes)
  }

  /** Calls that wait for a lock may use half of the pool, so that the lock's holder can still work and unlock. */
  mustRejectBlockingCall(client: Client): boolean {
    return this.#isHeavyAbove(client, this.#memory.requests.limitBytes / 2)
  }

  /** True if a message that has begun must be dropped, because the client sends faster than it narrows its window. */
  mustDropMessage(client: Client): boolean {
    return this.#isHeavyAbove(client, 1.5 * this.#memory.requests.limitBytes + this.#messageBytesMax)
  }

  #isHeavyAbove(client: Client, usedBytes: number): boolean {
    const { requests } = this.#memory
    return requests.usedBytes > usedBytes && requests.heldBy(client) > heavyClientBytes
  }
}
