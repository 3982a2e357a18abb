/**
 * A queue in which clients take turns by cost, and the connections of one client take turns by item. The items of one
 * connection keep their order.
 *
 * The algorithm is deficit round robin with the refinement of FQ-CoDel (RFC 8290): a client that had nothing queued is
 * served before the clients that have a backlog. A light client therefore waits for at most one item, however many
 * heavy clients there are. A client stays in the rotation until it has paid for its last item, so it cannot gain
 * priority by queuing one large item at a time.
 */

import { assert } from '../base/assert.ts'
import { assertCount } from '../base/bookkeeping.ts'
import { Fifo } from '../base/fifo.ts'
import type { Client } from './clients.ts'

interface ConnectionItems<T> {
  readonly connection: object
  readonly items: Fifo<T>
}

class Lane<T> {
  readonly clientId: string
  /** The cost that the client may still spend in this round. Negative after an item that exceeded it. */
  credit: number
  /** The connections that have items, in the order of their turns. */
  readonly turns = new Fifo<ConnectionItems<T>>()
  readonly connections = new Map<object, ConnectionItems<T>>()

  constructor(clientId: string, credit: number) {
    this.clientId = clientId
    this.credit = credit
  }
}

export class FairQueue<T> {
  readonly #quantum: number
  readonly #lanes = new Map<string, Lane<T>>()
  #new = new Fifo<Lane<T>>()
  #old = new Fifo<Lane<T>>()
  #served: Lane<T> | undefined
  #length = 0

  /** @param quantum the cost that each client may spend per round */
  constructor(quantum: number) {
    this.#quantum = quantum
  }

  get length(): number {
    return this.#length
  }

  /** True if the client has items queued. */
  has({ id }: Client): boolean {
    return this.#length > 0 && (this.#lanes.get(id)?.turns.length ?? 0) > 0
  }

  push({ id, connection }: Client, item: T): void {
    if (this.#length === 0 && this.#lanes.size > 1) this.#forgetDebts()
    let lane = this.#lanes.get(id)
    if (lane === undefined) {
      lane = new Lane(id, this.#quantum)
      this.#lanes.set(id, lane)
      this.#new.push(lane)
    }
    let own = lane.connections.get(connection)
    if (own === undefined) {
      own = { connection, items: new Fifo() }
      lane.connections.set(connection, own)
      lane.turns.push(own)
    }
    own.items.push(item)
    this.#length++
  }

  /** Returns the item that `shift` would remove. */
  peek(): T | undefined {
    return this.#nextLane()?.turns.first?.items.first
  }

  /** Removes the next item. Call `charge` with its cost before the next call. */
  shift(): T | undefined {
    const lane = this.#nextLane()
    const own = lane?.turns.shift()
    if (lane === undefined || own === undefined) return undefined
    const item = own.items.shift()
    if (own.items.length > 0) lane.turns.push(own)
    else lane.connections.delete(own.connection)
    this.#length--
    this.#served = lane
    return item
  }

  /** Charges the client of the item that was removed last. */
  charge(cost: number): void {
    if (this.#served !== undefined) this.#served.credit -= cost
  }

  /** Removes and returns the items that match. */
  removeWhere(matches: (item: T) => boolean): T[] {
    const removed: T[] = []
    for (const { connections, turns } of this.#lanes.values()) {
      for (const { items } of connections.values()) items.removeWhere(matches, removed)
      const emptied: ConnectionItems<T>[] = []
      turns.removeWhere(({ items }) => items.length === 0, emptied)
      for (const { connection } of emptied) connections.delete(connection)
    }
    this.#length -= removed.length
    assertCount('items of a fair queue', this.#length)
    return removed
  }

  /** Rotates until the first lane has both an item and credit. */
  #nextLane(): Lane<T> | undefined {
    while (this.#length > 0) {
      const lanes = this.#new.length > 0 ? this.#new : this.#old
      const lane = lanes.first
      assert(lane !== undefined, 'every counted item is in a lane', this.#length)
      if (lane.credit > 0 && lane.turns.length > 0) return lane
      lanes.shift()
      if (lane.credit > 0 && lanes === this.#old) {
        this.#lanes.delete(lane.clientId)
        continue
      }
      if (lane.credit <= 0) lane.credit += this.#quantum
      this.#old.push(lane)
    }
    return undefined
  }

  /** Resets all credit when the queue is empty, because past costs delayed no other client. */
  #forgetDebts(): void {
    this.#lanes.clear()
    this.#new = new Fifo()
    this.#old = new Fifo()
  }
}
