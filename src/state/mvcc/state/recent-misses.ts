/**
 * Remembers which rows were recently read from disk, so that a full value cache admits a value only on its second read.
 * A value that is read once would cost a copy and evict a value that is more likely to be read again.
 *
 * "Recently" is measured in bytes. If more than the cache holds was read between two reads of a row, the cache would
 * have evicted the row in the meantime. A window of a fixed number of rows would admit nearly every large value.
 */

/** A power of two. Each row has one position, so a later row can displace it at any time. */
const capacity = 65_536

export class RecentMisses {
  readonly #rows = new Int32Array(capacity)
  /** The value of `#readBytes` after each row's last read. */
  readonly #readBytesThen = new Float64Array(capacity)
  readonly #cache: { readonly limitBytes: number }
  #readBytes = 0

  constructor(cache: { readonly limitBytes: number }) {
    this.#cache = cache
  }

  /** Records a read of the row, and returns true if it was also read recently. A false positive is harmless. */
  isRepeated(main: number, sub: number, bytes: number): boolean {
    const hash = Math.imul(main, 0x9e3779b1) ^ Math.imul(sub, 0x85ebca6b)
    const position = hash >>> (32 - Math.log2(capacity))
    const wasSeen =
      this.#rows[position] === hash &&
      this.#readBytes - (this.#readBytesThen[position] as number) < this.#cache.limitBytes
    this.#readBytes += bytes
    this.#rows[position] = hash
    this.#readBytesThen[position] = this.#readBytes
    return wasSeen
  }
}
