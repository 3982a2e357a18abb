/**
 * Limits how many chunked responses of one connection have a chunk in flight. The client might not read at all, and a
 * chunk with one large value is a copy of that value.
 */

const slotsMax = 16

export class ChunkSlots {
  readonly #holders = new Set<object>()
  /** In the order of their turns. */
  readonly #waiting = new Map<object, () => void>()

  /** Gives up the response's slot if it has one, and calls `next` once it has a slot again, which may be immediately. */
  renew(response: object, next: () => void): void {
    this.#waiting.set(response, next)
    this.#holders.delete(response)
    this.#grant()
  }

  remove(response: object): void {
    this.#waiting.delete(response)
    this.#holders.delete(response)
    this.#grant()
  }

  #grant(): void {
    for (const [response, next] of this.#waiting) {
      if (this.#holders.size >= slotsMax) return
      this.#waiting.delete(response)
      this.#holders.add(response)
      next()
    }
  }
}
