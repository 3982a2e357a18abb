/**
 * Decides which chunked responses of one connection may have a chunk in flight.
 *
 * A client can use a response only when it is complete, and holds its parts until then. Responses are therefore sent
 * one at a time, the one with the fewest remaining bytes first. Another one gets a slot only while those before it wait
 * for their own flow control windows. The slots are limited, because the client might not read at all, and a chunk with
 * one large value is a copy of that value.
 */

const slotsMax = 16
/** One turn in this many goes to the response that has waited longest, so that a large one cannot starve. */
const turnsPerRotation = 16

interface SlotUser {
  readonly remainingBytes: number
}

export class ChunkSlots {
  readonly #holders = new Set<SlotUser>()
  /** The holder that is not waiting for its window. */
  #active: SlotUser | undefined
  /** The longest wait comes first. */
  readonly #waiting = new Map<SlotUser, () => void>()
  #turns = 0

  /** Gives up the response's slot if it has one, and calls `next` once it has a slot again, which may be immediately. */
  renew(response: SlotUser, next: () => void): void {
    this.#waiting.set(response, next)
    this.#release(response)
  }

  /** Lets other responses continue while this one keeps its slot and waits for its window. */
  park(response: SlotUser): void {
    if (this.#active === response) this.#active = undefined
    this.#grant()
  }

  remove(response: SlotUser): void {
    this.#waiting.delete(response)
    this.#release(response)
  }

  isWaiting(response: SlotUser): boolean {
    return this.#waiting.has(response)
  }

  #release(response: SlotUser): void {
    this.#holders.delete(response)
    this.park(response)
  }

  #grant(): void {
    if (this.#active !== undefined || this.#holders.size >= slotsMax) return
    let [chosen] = this.#waiting
    if (chosen === undefined) return
    if (++this.#turns % turnsPerRotation !== 0) {
      for (const other of this.#waiting) if (other[0].remainingBytes < chosen[0].remainingBytes) chosen = other
    }
    const [response, next] = chosen
    this.#waiting.delete(response)
    this.#holders.add(response)
    this.#active = response
    next()
  }
}
