/**
 * Stores one variable-length record for each slot of a page, in a single buffer outside V8's heap.
 *
 * New records are appended, and removed ones leave holes. When the buffer is full or mostly holes, the records move to a
 * new buffer of a suitable size. Callers limit the size of a record, so a move takes a few milliseconds at most. Any
 * change may move the records, so callers must not keep `bytes`, `numbers` or an offset across one.
 */
import { assert } from '../../../base/assert.ts'
import { pageSlots } from './slot-page.ts'

const minBufferBytes = 1024
const growthFactor = 1.5
export const numberBytes = Float64Array.BYTES_PER_ELEMENT

export class PageArena {
  bytes: Buffer
  /** The same memory as `bytes`. Usable only if the length of every record is a multiple of eight. */
  numbers: Float64Array
  /** The offset and length of each slot's record, in bytes. A slot without a record has length 0. */
  readonly starts = new Uint32Array(pageSlots)
  readonly lengths = new Uint16Array(pageSlots)
  /** The total length of the records. */
  liveBytes = 0
  #end = 0

  constructor(expectedBytes = 0) {
    this.bytes = allocate(expectedBytes)
    this.numbers = new Float64Array(this.bytes.buffer)
  }

  /** Copies consecutive records into an empty arena that was created for their size. Returns the greatest length. */
  fill(lengths: ArrayLike<number>, records: Buffer): number {
    this.lengths.set(lengths)
    this.bytes.set(records)
    let end = 0
    let longest = 0
    for (let at = 0; at < lengths.length; at++) {
      const length = this.lengths[at] as number
      this.starts[at] = end
      end += length
      if (length > longest) longest = length
    }
    assert(end === records.length, 'the lengths of the records add up', end, records.length)
    this.liveBytes = this.#end = end
    return longest
  }

  /** Changes the length of a record and keeps its first bytes. Any added bytes are uninitialized. */
  resize(at: number, length: number): void {
    const before = this.lengths[at] as number
    if (length > before) {
      if (this.#end + length > this.bytes.length) this.#move(growthFactor * (this.liveBytes + length))
      const start = this.starts[at] as number
      if (before > 0) this.bytes.copyWithin(this.#end, start, start + before)
      this.starts[at] = this.#end
      this.#end += length
    }
    this.lengths[at] = length
    this.liveBytes += length - before
    const isSparse = this.bytes.length > Math.max(minBufferBytes, 4 * this.liveBytes)
    if (length < before && isSparse) this.#move(growthFactor * this.liveBytes)
  }

  /** Frees the spare capacity of a page that is not expected to grow. */
  trim(): void {
    if (this.bytes.length - this.liveBytes > this.liveBytes / 16) this.#move(this.liveBytes)
  }

  #move(capacityBytes: number): void {
    const source = this.bytes
    const target = allocate(capacityBytes)
    // Adjacent records are copied together. In a page without holes, that is one copy.
    let runStart = 0
    let runEnd = 0
    let end = 0
    for (let at = 0; at < pageSlots && end < this.liveBytes; at++) {
      const length = this.lengths[at] as number
      if (length === 0) continue
      const start = this.starts[at] as number
      if (start !== runEnd) {
        source.copy(target, end - (runEnd - runStart), runStart, runEnd)
        runStart = start
      }
      runEnd = start + length
      this.starts[at] = end
      end += length
    }
    source.copy(target, end - (runEnd - runStart), runStart, runEnd)
    this.#end = end
    this.bytes = target
    this.numbers = new Float64Array(target.buffer)
  }
}

function allocate(bytes: number): Buffer {
  return Buffer.allocUnsafeSlow(numberBytes * Math.ceil(Math.max(bytes, minBufferBytes) / numberBytes))
}
