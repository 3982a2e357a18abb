/**
 * The one budget for everything that is on its way from or to a client.
 *
 * No part of it is set aside for a use or a client. Instead, what a connection or a client may hold is a multiple of
 * what would remain free, as with the dynamic thresholds of a switch's shared buffer. One holder can therefore use most
 * of an idle pool, and as the pool fills, the largest holders are the first to wait.
 *
 * A request waits with its message in memory, or with the first part of it. Such messages can use up a connection's
 * share, a client's share or the pool, and would then wait for each other. Each of these three limits therefore lets one
 * upload and one read continue in any case, whose completion frees memory for the next ones.
 */
import { assertCount, assertQueue } from '../base/bookkeeping.ts'
import type { Client } from './clients.ts'

/**
 * - `requests`: calls, and the bytes that a client may send without asking.
 * - `uploads`: messages that are larger than their stream's window.
 * - `responses`: what is read for, or queued to, a client.
 * - `large-reads`: results that stay in memory whole while they are sent, and worker threads.
 */
export const memoryUses = ['requests', 'uploads', 'responses', 'large-reads'] as const
export type MemoryUse = (typeof memoryUses)[number]

const KiB = 1024
/** A response of this size takes less memory than its call frees by finishing. */
const tinyBytes = KiB
/** A request or response of this size takes about as much memory as an idle connection. */
export const smallBytes = 16 * KiB
const lightClientBytes = 256 * KiB
/** Multiples of the free memory. Alone, a connection may hold 4/5 of the pool, and a client 16/17. */
const connectionShare = 4
const clientShare = 16
const plentifulFraction = 1 / 4
const overdrawnFraction = 9 / 8
/** Above a half, so that two such transfers exclude each other, and below a connection's share. */
const chargeFractionMax = 0.6

export interface Reservation {
  /** Changes the size without waiting, for memory that is already allocated. */
  resize(bytes: number): void
  /** Returns the memory, or withdraws the request if it is still waiting. Further calls have no effect. */
  release(): void
}

/** What a connection, a client or all clients hold. */
class Holding {
  bytes = 0
  /** Including those that wait. */
  reservations = 0
  /** The open reservations that had to wait. */
  resumed: Partial<Record<Lane, number>> | undefined = undefined

  countResumed(lane: Lane, change: number): void {
    this.resumed ??= {}
    this.resumed[lane] = (this.resumed[lane] ?? 0) + change
  }
}

/** A waiter holds up only the later ones of its own connection and lane. */
type Lane = 'small' | 'reads' | 'uploads' | 'large-reads'

interface Waiter {
  readonly client: Client
  readonly lane: Lane
  readonly bytes: number
  readonly grant: () => void
}

/** The waiters of each connection, in the order of arrival. */
type Queues = Map<object, Set<Waiter>>

const nothing = new Holding()

export class MemoryPool {
  /** A read that needs more memory than this is rejected. */
  readBytesMax = Number.MAX_SAFE_INTEGER
  /** What a compaction of all history would add to `readBytesMax`. */
  historyBytes = 0
  /** Metric: calls that were rejected for lack of memory. */
  rejectedRequests = 0
  readonly #soon: (next: () => void) => void
  readonly #total = new Holding()
  readonly #clients = new Map<string, Holding>()
  readonly #connections = new WeakMap<object, Holding>()
  readonly #uses: Record<MemoryUse, { bytes: number }> = {
    requests: { bytes: 0 },
    uploads: { bytes: 0 },
    responses: { bytes: 0 },
    'large-reads': { bytes: 0 },
  }
  readonly #lanes: Record<Lane, Queues> = {
    small: new Map(),
    reads: new Map(),
    uploads: new Map(),
    'large-reads': new Map(),
  }
  #limitBytes: number
  #waiting = 0
  #isWakeScheduled = false
  #alertBytes = Number.POSITIVE_INFINITY
  #onAlert: (() => void) | undefined = undefined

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
    return this.#total.bytes
  }

  /** The number of requests that are waiting for memory. */
  get waiting(): number {
    return this.#waiting
  }

  /** The number of clients that hold memory or wait for it. */
  get clientCount(): number {
    return this.#clients.size
  }

  /** True if memory that could not wait has taken the pool well beyond its limit. */
  get isOverdrawn(): boolean {
    return this.usedBytes > overdrawnFraction * this.#limitBytes
  }

  /**
   * Calls `listener` once, when the used memory grows beyond `bytes`. It replaces the previous listener, and runs in a
   * microtask, which precedes the code that awaits the reservation.
   */
  onceAbove(bytes: number, listener: (() => void) | undefined): void {
    this.#alertBytes = bytes
    this.#onAlert = listener
  }

  usedFor(use: MemoryUse): number {
    return this.#uses[use].bytes
  }

  heldBy({ id }: Pick<Client, 'id'>): number {
    return this.#clients.get(id)?.bytes ?? 0
  }

  /** True if `bytes` may be taken only to make a transfer faster, such as by reading ahead. */
  isPlentiful(bytes = 0): boolean {
    return this.usedBytes + bytes <= plentifulFraction * this.#limitBytes && this.#waiting === 0
  }

  /**
   * True if the client may have a larger chunk of a response than it needs. Such a chunk is usually sent at once, so a
   * smaller one would gain nothing for the uploads and requests that fill the pool.
   */
  hasRoomForLargeChunk(client: Client, bytes: number): boolean {
    return this.usedFor('responses') + bytes <= plentifulFraction * this.#limitBytes && this.hasRoom(client, bytes)
  }

  /** True if the connection or its client holds next to nothing. Its small requests never wait and are never rejected. */
  isLight(client: Client): boolean {
    return this.#connectionOf(client).bytes <= smallBytes || this.heldBy(client) <= lightClientBytes
  }

  /** True if the client may reserve `bytes` now. */
  hasRoom(client: Client, bytes: number): boolean {
    if (bytes <= tinyBytes) return true
    if (bytes <= smallBytes) return this.usedBytes < this.#limitBytes || this.isLight(client)
    return this.#fits(client, bytes, undefined)
  }

  /**
   * What to reserve for one transfer of this size. A transfer may be larger than the pool, which is only a part of the
   * free memory. It then excludes others like it, but not the ordinary ones.
   */
  chargeFor(bytes: number): number {
    return Math.min(bytes, Math.floor(chargeFractionMax * this.#limitBytes))
  }

  /** True if a request waits that this connection's memory would bring noticeably closer to its grant. */
  blocksOthers(client: Client): boolean {
    if (this.#waiting === 0) return false
    const { bytes } = this.#connectionOf(client)
    for (const queues of Object.values(this.#lanes)) {
      for (const [first] of queues.values()) {
        if (first === undefined || bytes < first.bytes / clientShare) continue
        const held = this.#connectionOf(first.client).bytes
        // A connection that holds most of the memory in use waits only for itself.
        if (held <= bytes || 2 * held <= this.usedBytes) return true
      }
    }
    return false
  }

  /** Reserves without waiting, even beyond the limit. Use it after `hasRoom`, or for memory that is already allocated. */
  reserve(client: Client, use: MemoryUse, bytes: number): Reservation {
    const reservation = this.#open(client, use)
    reservation.resize(bytes)
    return reservation
  }

  /** Waits for room, then reserves and calls `onGranted`. The call is never synchronous. */
  request(client: Client, use: MemoryUse, bytes: number, onGranted: () => void): Reservation {
    const lane = use === 'uploads' || use === 'large-reads' ? use : bytes > smallBytes ? 'reads' : 'small'
    return this.#wait(this.#open(client, use), { client, lane, bytes }, onGranted)
  }

  /** Calls `next` once `hasRoom` is true, without reserving anything. The call is never synchronous. */
  whenRoom(client: Client, bytes: number, next: () => void): Pick<Reservation, 'release'> {
    const reservation = this.#wait(this.#open(client, 'responses'), { client, lane: 'small', bytes }, () => {
      reservation.release()
      next()
    })
    return reservation
  }

  #wait(
    { resize, release }: Reservation,
    { client, lane, bytes }: Omit<Waiter, 'grant'>,
    onGranted: () => void,
  ): Reservation {
    const queues = this.#lanes[lane]
    const queue = queues.get(client.connection) ?? new Set()
    let resumedIn: Holding[] = []
    const dequeue = (): void => {
      if (!queue.delete(waiter)) return
      if (queue.size === 0) queues.delete(client.connection)
      assertCount('requests that wait for memory', --this.#waiting)
    }
    const grant = (): void => {
      dequeue()
      resumedIn = [this.#connectionOf(client), this.#clientOf(client), this.#total]
      for (const holding of resumedIn) holding.countResumed(lane, 1)
      resize(bytes)
      onGranted()
    }
    const waiter: Waiter = { client, lane, bytes, grant }
    queues.set(client.connection, queue.add(waiter))
    this.#waiting++
    this.#scheduleWake()
    return {
      resize,
      release: () => {
        dequeue()
        for (const holding of resumedIn.splice(0)) holding.countResumed(lane, -1)
        release()
      },
    }
  }

  #connectionOf({ connection }: Client): Holding {
    return this.#connections.get(connection) ?? nothing
  }

  #clientOf({ id }: Client): Holding {
    return this.#clients.get(id) ?? nothing
  }

  #open({ id, connection }: Client, use: MemoryUse): Reservation {
    if (!this.#connections.has(connection)) this.#connections.set(connection, new Holding())
    const ofConnection = this.#connections.get(connection) as Holding
    const ofClient = this.#clients.get(id) ?? new Holding()
    const ofUse = this.#uses[use]
    if (ofClient.reservations++ === 0) this.#clients.set(id, ofClient)
    let heldBytes = 0
    let isOpen = true
    const resize = (bytes: number): void => {
      if (!isOpen) return
      assertCount('bytes of a reservation', bytes)
      // Fractions would leave rounding errors in the sums.
      const change = Math.ceil(bytes) - heldBytes
      heldBytes += change
      ofConnection.bytes += change
      ofClient.bytes += change
      ofUse.bytes += change
      this.#total.bytes += change
      if (change < 0) this.#scheduleWake()
      if (this.#total.bytes > this.#alertBytes) this.#alert()
    }
    const release = (): void => {
      if (!isOpen) return
      resize(0)
      isOpen = false
      if (--ofClient.reservations === 0) this.#clients.delete(id)
      assertQueue('reservations of a client', ofClient.reservations, ofClient.bytes)
      assertQueue('clients of the memory pool', this.#clients.size, this.usedBytes)
      this.#scheduleWake()
    }
    return { resize, release }
  }

  #alert(): void {
    this.#alertBytes = Number.POSITIVE_INFINITY
    queueMicrotask(() => this.#onAlert?.())
  }

  #fits(client: Client, bytes: number, exemptLane: Lane | undefined): boolean {
    // The limit may have fallen since a waiting transfer was sized.
    const charge = this.chargeFor(bytes)
    const leftBytes = this.#limitBytes - this.usedBytes - charge
    const isExempt = (holding: Holding): boolean => exemptLane !== undefined && !holding.resumed?.[exemptLane]
    const allows = (holding: Holding, share: number): boolean =>
      (isExempt(holding) ? 0 : holding.bytes) + charge <= share * leftBytes
    return (
      isExempt(this.#total) ||
      (allows(this.#connectionOf(client), connectionShare) && allows(this.#clientOf(client), clientShare))
    )
  }

  #mayGrant({ client, lane, bytes }: Waiter): boolean {
    if (this.hasRoom(client, bytes)) return true
    // Memory that responses hold is freed without another read.
    const mayDeadlock = lane === 'uploads' || (lane === 'reads' && 2 * this.usedFor('uploads') > this.usedBytes)
    return mayDeadlock && this.#fits(client, bytes, lane)
  }

  /** Waiters run in a later iteration, because memory is often released in the middle of other work. */
  #scheduleWake(): void {
    if (this.#waiting === 0 || this.#isWakeScheduled) return
    this.#isWakeScheduled = true
    this.#soon(this.#wake)
  }

  /** Serves the connections in rounds, the smallest holders first. */
  readonly #wake = (): void => {
    this.#isWakeScheduled = false
    const turns: { readonly queue: Set<Waiter>; readonly heldBytes: number }[] = []
    for (const queues of Object.values(this.#lanes)) {
      for (const queue of queues.values()) {
        const [first] = queue
        if (first !== undefined && this.#mayGrant(first)) {
          turns.push({ queue, heldBytes: this.heldBy(first.client) + this.#connectionOf(first.client).bytes })
        }
      }
    }
    turns.sort((a, b) => a.heldBytes - b.heldBytes)
    // A waiter may request again, so the grants are limited to the number that waits now.
    let left = this.#waiting
    for (const turn of turns) {
      const [first] = turn.queue
      if (first === undefined || !this.#mayGrant(first)) continue
      // The connection goes to the back of the line.
      const queues = this.#lanes[first.lane]
      queues.delete(first.client.connection)
      queues.set(first.client.connection, turn.queue)
      first.grant()
      if (--left === 0) return
      turns.push(turn)
    }
  }
}
