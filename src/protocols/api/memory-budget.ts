/**
 * A memory budget for responses that clients have not yet received. Once the total exceeds the limit, a client that
 * holds more than its guaranteed share waits until memory is released. Other clients never wait, so a stalled client
 * blocks only itself.
 */

/** The fraction of the budget that a client may always hold, regardless of other clients. */
const guaranteedShare = 1 / 8

export class MemoryBudget {
  readonly #bytesMax: number
  #bytes = 0
  /** Bytes reserved per client connection. */
  readonly #reserved = new Map<object, number>()
  readonly #waiting = new Map<object, (() => void)[]>()

  /** @param bytesMax a soft limit across all clients: an admitted response may exceed the remaining budget */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  /** True if the client may reserve more memory. */
  hasCapacity(client: object): boolean {
    return this.#bytes < this.#bytesMax || (this.#reserved.get(client) ?? 0) < this.#bytesMax * guaranteedShare
  }

  /** Returns an idempotent function that releases the bytes. */
  reserve(client: object, bytes: number): () => void {
    this.#add(client, bytes)
    let isHeld = true
    return () => {
      if (!isHeld) return
      isHeld = false
      this.#add(client, -bytes)
      if (this.#bytes >= this.#bytesMax) this.#wakeWaiters(client)
      else for (const waiting of this.#waiting.keys()) this.#wakeWaiters(waiting)
    }
  }

  /** Calls `next` as soon as the client may reserve memory, which may be immediately. Waiters run in FIFO order. */
  whenAvailable(client: object, next: () => void): void {
    const waiting = this.#waiting.get(client)
    if (waiting !== undefined) waiting.push(next)
    else if (this.hasCapacity(client)) next()
    else this.#waiting.set(client, [next])
  }

  #add(client: object, bytes: number): void {
    const held = (this.#reserved.get(client) ?? 0) + bytes
    this.#bytes += bytes
    if (held === 0) this.#reserved.delete(client)
    else this.#reserved.set(client, held)
  }

  #wakeWaiters(client: object): void {
    const waiting = this.#waiting.get(client)
    while (waiting !== undefined && waiting.length > 0 && this.hasCapacity(client)) waiting.shift()?.()
    if (waiting?.length === 0) this.#waiting.delete(client)
  }
}
