/**
 * A bump allocator for many small Buffers with similar lifetimes.
 *
 * `Buffer.allocUnsafe` uses one pool for the whole process, which mixes short-lived and long-lived data. One row or
 * log entry would then retain up to 64 KiB of messages that were sent long ago.
 */

const blockBytes = 64 << 10
/** Larger Buffers get their own allocation. */
const sharedMax = blockBytes >> 3

export class Slab {
  #block: Buffer = Buffer.allocUnsafeSlow(blockBytes)
  #used = 0

  /** Returns an uninitialized Buffer of `size` bytes. */
  allocate(size: number): Buffer {
    if (size > sharedMax) return Buffer.allocUnsafeSlow(size)
    if (this.#used + size > blockBytes) {
      this.#block = Buffer.allocUnsafeSlow(blockBytes)
      this.#used = 0
    }
    const start = this.#used
    this.#used += size
    return this.#block.subarray(start, start + size)
  }
}
