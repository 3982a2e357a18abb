/**
 * A sliding window of the unacknowledged appends to one follower, bounded by messages and by bytes.
 *
 * Each append is identified by the index of its last entry. Indexes only increase, so an acknowledgement frees a prefix
 * of the window. The window is a ring buffer that doubles on demand up to its bound, because most followers have few
 * appends in flight and a process may host thousands of groups.
 */
import { assert } from '../../base/assert.ts'
import type { Index } from './entry.ts'

export interface InflightLimits {
  /** Maximum number of appends in flight. At least 1, and may be infinite. */
  readonly messagesMax: number
  /**
   * Maximum payload bytes in flight, or 0 for no limit. The append that exceeds the limit is still sent, so that a
   * single oversized entry cannot block a follower forever.
   */
  readonly bytesMax: number
}

export class Inflights {
  readonly #limits: InflightLimits
  // Two ring buffers of the same power-of-two length, so that positions wrap with a mask.
  #lastIndexes: Index[] = []
  #sizes: number[] = []
  #start = 0
  #count = 0
  #bytes = 0

  constructor(limits: InflightLimits) {
    assert(limits.messagesMax >= 1, 'a window holds at least one message', limits.messagesMax)
    assert(limits.bytesMax >= 0, 'the byte limit is not negative', limits.bytesMax)
    this.#limits = limits
  }

  /** Number of appends in flight. */
  get count(): number {
    return this.#count
  }

  /** Payload bytes in flight. */
  get bytes(): number {
    return this.#bytes
  }

  /** True if nothing more may be sent until an append is acknowledged. */
  get full(): boolean {
    const { messagesMax, bytesMax } = this.#limits
    return this.#count >= messagesMax || (bytesMax !== 0 && this.#bytes >= bytesMax)
  }

  /** Records a sent append that ends at `lastIndex`. The window must not be `full`, and indexes must be ascending. */
  add(lastIndex: Index, bytes: number): void {
    assert(!this.full, 'an append is sent only when the window is not full', this.#count, this.#bytes)
    if (this.#count === this.#lastIndexes.length) this.#grow()
    const mask = this.#lastIndexes.length - 1
    if (this.#count > 0) {
      const newest = this.#lastIndexes[(this.#start + this.#count - 1) & mask] as Index
      assert(lastIndex >= newest, 'appends are sent in log order', lastIndex, newest)
    }
    const position = (this.#start + this.#count) & mask
    this.#lastIndexes[position] = lastIndex
    this.#sizes[position] = bytes
    this.#count++
    this.#bytes += bytes
  }

  /** Frees the appends that end at or before `index`. */
  freeUpTo(index: Index): void {
    const mask = this.#lastIndexes.length - 1
    while (this.#count > 0 && (this.#lastIndexes[this.#start] as Index) <= index) {
      this.#bytes -= this.#sizes[this.#start] as number
      this.#start = (this.#start + 1) & mask
      this.#count--
    }
  }

  #grow(): void {
    const old = this.#lastIndexes.length
    const lastIndexes: Index[] = new Array(Math.max(1, old * 2)).fill(0)
    const sizes: number[] = new Array(lastIndexes.length).fill(0)
    for (let i = 0; i < this.#count; i++) {
      const position = (this.#start + i) & (old - 1)
      lastIndexes[i] = this.#lastIndexes[position] as Index
      sizes[i] = this.#sizes[position] as number
    }
    this.#lastIndexes = lastIndexes
    this.#sizes = sizes
    this.#start = 0
  }
}
