/**
 * A bounded amount of memory that clients reserve before they cause an allocation.
 *
 * - Any client may reserve while three quarters of the pool suffice.
 * - The last quarter is only for clients that hold little, so a light client does not wait for a heavy one.
 * - Other requests wait, and are granted in turns between clients, by bytes.
 * - A request that is larger than the pool is granted once the pool is nearly empty. Without this rule, it would wait
 *   forever.
 *
 * A holder must not wait for a second reservation from the same pool, because that could deadlock.
 */

import { assertCount, assertQueue } from '../base/bookkeeping.ts'
import type { Client } from './clients.ts'
import { FairQueue } from './fair-queue.ts'

const commonFraction = 3 / 4
/** A client that holds at most this fraction of the pool counts as light. */
const lightFraction = 1 / 16
/** While at most this fraction is in use, a request of any size is granted. */
const nearlyEmptyFraction = 1 / 4
const quantumBytes = 256 * 1024

export interface Reservation {
  /** Changes the size without waiting, for memory that is already allocated. */
  resize(bytes: number): void
  /** Returns the memory, or withdraws the request if it is still waiting. Further calls have no effect. */
  release(): void
}

/** The memory that one client holds. */
interface Holding {
  bytes: number
  reservations: number
}

interface Waiter {
  readonly client: Client
  readonly bytes: number
  readonly reservation: Reservation
  /** Undefined once the request is withdrawn. */
  onGranted: (() => void) | undefined
}

export class MemoryPool {
  readonly #soon: (next: () => void) => void
  readonly #holdings = new Map<string, Holding>()
  readonly #waiters = new FairQueue<Waiter>(quantumBytes)
  #limitBytes: number
  #usedBytes = 0
  /** The waiters that have not withdrawn. */
  #waiting = 0
  #isWakeScheduled = false

  /** @param soon runs a callback in the next event loop iteration */
  constructor(limitBytes: number, soon: (next: () => void) => void) {
    this.#limitBytes = limitBytes
    this.#soon = soon
  }

  get limitBytes(): number {
    return this.#limitBytes
  }

  set limitBytes(bytes: number) {
    this.#limitBytes = bytes
    this.#scheduleWake()
  }

  get usedBytes(): number {
    return this.#usedBytes
  }

  /** The number of clients that have a reservation, granted or not. */
  get clientCount(): number {
    return this.#holdings.size
  }

  /** The number of requests that are waiting for memory. */
  get waiting(): number {
    return this.#waiting
  }

  /** True if `request` would be granted immediately. */
  hasRoom(client: Client, bytes = 0): boolean {
    return (this.#waiting === 0 && this.#fitsAnyClient(bytes)) || this.#fitsLightClient(client, bytes)
  }

  heldBy({ id }: Client): number {
    return this.#holdings.get(id)?.bytes ?? 0
  }

  /** Reserves without waiting, even beyond the limit. Use it after `hasRoom`, or for memory that is already allocated. */
  reserve(client: Client, bytes: number): Reservation {
    const reservation = this.#open(client, undefined)
    reservation.resize(bytes)
    return reservation
  }

  /** Waits for the client's turn, then reserves and calls `onGranted`. The call is never synchronous. */
  request(client: Client, bytes: number, onGranted: () => void): Reservation {
    const reservation = this.#open(client, () => {
      if (waiter.onGranted === undefined) return
      waiter.onGranted = undefined
      this.#waiting--
      this.#dropWithdrawn()
      assertQueue('waiters for memory', this.#waiters.length, this.#waiting)
    })
    const waiter: Waiter = { client, bytes, reservation, onGranted }
    this.#waiters.push(client, waiter)
    this.#waiting++
    this.#scheduleWake()
    return reservation
  }

  #open({ id }: Client, onRelease: (() => void) | undefined): Reservation {
    const holding = this.#holdings.get(id) ?? { bytes: 0, reservations: 0 }
    if (holding.reservations++ === 0) this.#holdings.set(id, holding)
    let heldBytes = 0
    let isOpen = true
    const resize = (bytes: number): void => {
      if (!isOpen) return
      const change = bytes - heldBytes
      assertCount('bytes of a reservation', bytes)
      heldBytes = bytes
      holding.bytes += change
      this.#usedBytes += change
      if (change < 0) this.#scheduleWake()
    }
    const release = (): void => {
      if (!isOpen) return
      resize(0)
      isOpen = false
      if (--holding.reservations === 0) this.#holdings.delete(id)
      assertQueue('reservations of a client', holding.reservations, holding.bytes)
      assertQueue('reservations of a pool', this.#holdings.size, this.#usedBytes)
      onRelease?.()
      this.#scheduleWake()
    }
    return { resize, release }
  }

  #fitsAnyClient(bytes: number): boolean {
    const limit = this.#limitBytes
    return this.#usedBytes + bytes <= commonFraction * limit || this.#usedBytes <= nearlyEmptyFraction * limit
  }

  #fitsLightClient(client: Client, bytes: number): boolean {
    if (this.#usedBytes + bytes > this.#limitBytes) return false
    const heldBytes = this.heldBy(client)
    return heldBytes === 0 || heldBytes + bytes <= lightFraction * this.#limitBytes
  }

  /** Withdrawn waiters are skipped when their turn comes, unless they are the majority. */
  #dropWithdrawn(): void {
    if (this.#waiters.length > 2 * this.#waiting) this.#waiters.removeWhere(({ onGranted }) => onGranted === undefined)
  }

  /** Waiters run in a later iteration, because memory is often released in the middle of other work. */
  #scheduleWake(): void {
    if (this.#waiting === 0 || this.#isWakeScheduled) return
    this.#isWakeScheduled = true
    this.#soon(this.#wake)
  }

  readonly #wake = (): void => {
    this.#isWakeScheduled = false
    // A waiter may request again, so the loop is limited to those that are queued now.
    for (let left = this.#waiters.length; left > 0; left--) {
      const waiter = this.#waiters.peek()
      if (waiter === undefined) return
      const { client, bytes, reservation, onGranted } = waiter
      if (onGranted !== undefined && !this.#fitsAnyClient(bytes) && !this.#fitsLightClient(client, bytes)) return
      this.#waiters.shift()
      if (onGranted === undefined) continue
      this.#waiters.charge(Math.max(bytes, 1))
      waiter.onGranted = undefined
      this.#waiting--
      assertQueue('waiters for memory', this.#waiters.length, this.#waiting)
      reservation.resize(bytes)
      onGranted()
    }
  }
}
