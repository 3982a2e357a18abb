/**
 * A browser silently resends a request whose connection broke, but only the page can tell whether a write is safe to repeat.
 * The page therefore gives each attempt a random ID, and the member serves each ID once.
 */

export const attemptHeader = 'x-keelson-attempt'

/** The oldest ID is dropped beyond this number. */
const idsMax = 4096
const idLengthMax = 64

export class WriteAttempts {
  readonly #ids = new Set<string>()

  /** Returns false if the header's value has been admitted before. A request without an ID is always admitted. */
  admit(id: unknown): boolean {
    if (typeof id !== 'string' || id.length > idLengthMax) return true
    if (this.#ids.has(id)) return false
    const [oldest = id] = this.#ids.add(id)
    if (this.#ids.size > idsMax) this.#ids.delete(oldest)
    return true
  }
}
