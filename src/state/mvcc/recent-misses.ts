/**
 * Remembers which rows were recently read from disk, so that a full value cache admits a value only on its second read.
 * A value that is read once would cost a copy and evict a value that is more likely to be read again.
 */

/** A power of two. Each row has one position, so a later row can displace it at any time. */
const capacity = 65_536

export class RecentMisses {
  readonly #rows = new Int32Array(capacity)

  /** Records a read of the row, and returns true if it was also read recently. A false positive is harmless. */
  isRepeated(main: number, sub: number): boolean {
    const hash = Math.imul(main, 0x9e3779b1) ^ Math.imul(sub, 0x85ebca6b)
    const position = hash >>> (32 - Math.log2(capacity))
    const wasSeen = this.#rows[position] === hash
    this.#rows[position] = hash
    return wasSeen
  }
}
