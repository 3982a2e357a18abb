/**
 * Reassembles a message that spans several frames.
 *
 *   | compressed u8 | length u32be | message |
 */
import { allocateFreeable, freeBuffer } from '../../../base/free-buffer.ts'
import { readUint32 } from '../http2/frames.ts'

export const prefixBytes = 5
/** Half of a stream's first window, for which no memory is reserved in advance. */
const doublingBytesMax = 32 * 1_024

export class PartialMessage {
  #buffer: Buffer = Buffer.allocUnsafe(prefixBytes)
  /** Bytes received so far, including the prefix. */
  bytes = 0
  #expectedBytes = 0

  /** True once the length is known. */
  get hasLength(): boolean {
    return this.bytes >= prefixBytes
  }

  /** The message length, excluding the prefix. */
  get length(): number {
    return readUint32(this.#buffer, 1)
  }

  get isComplete(): boolean {
    return this.hasLength && this.bytes === prefixBytes + this.length
  }

  /** The message with its prefix. Read it only once it is complete, because growing frees the earlier buffer. */
  get buffer(): Buffer {
    return this.#buffer
  }

  /** Consumes bytes up to `to`, stopping at the end of the prefix or of the message. Returns the offset reached. */
  take(buffer: Buffer, from: number, to: number): number {
    const wanted = (this.hasLength ? prefixBytes + this.length : prefixBytes) - this.bytes
    const taken = Math.min(wanted, to - from)
    this.#grow(this.bytes + taken, this.bytes + wanted)
    buffer.copy(this.#buffer, this.bytes, from, from + taken)
    this.bytes += taken
    return from + taken
  }

  /** Notes that the client may send this many further bytes, so that the buffer need not grow in small steps. */
  expect(bytes: number): void {
    this.#expectedBytes = this.bytes + bytes
  }

  /**
   * Grows with the bytes received, not the announced length, because announcing a large message costs the sender
   * nothing. Twice the bytes received is enough to hold a message of two frames in one allocation.
   */
  #grow(needed: number, announced: number): void {
    if (needed <= this.#buffer.length) return
    const isExpected = needed > doublingBytesMax && needed <= this.#expectedBytes
    const wanted = isExpected ? this.#expectedBytes : 2 * needed
    const larger = allocateFreeable(Math.max(needed, Math.min(announced, wanted)))
    this.#buffer.copy(larger, 0, 0, this.bytes)
    freeBuffer(this.#buffer)
    this.#buffer = larger
  }
}
