/**
 * The framing of peer streams, in both directions.
 *
 *   | length u32le | crc32c u32le | kind u8 | body |      length and checksum cover kind and body
 *
 * TCP's checksum is weak and middleboxes may rewrite packets, so each frame has its own checksum to keep log entries
 * from being corrupted in transit. An invalid frame only closes the connection, and Raft retransmits the lost messages.
 */
import { assert } from '../../base/assert.ts'
import { crc32c } from '../../base/crc32c.ts'

/**
 * `message` is a Raft message. `ping` carries a number that the receiver immediately echoes in a `pong`. `progress`
 * reports how many bytes of the stream the receiver has read, which shows that the receiver is alive while a ping is
 * stuck behind data. Numbers are f64le.
 */
export const FrameKind = { message: 1, ping: 2, pong: 3, progress: 4 } as const
export type FrameKind = (typeof FrameKind)[keyof typeof FrameKind]

/** Size of the header. Encoders reserve this many bytes before the body. */
export const frameHeaderBytes = 9
const checksumStart = 8
export const numberBytes = 8

/** The bytes are not a valid frame, so the connection is no longer usable. */
export class FrameError extends Error {
  override readonly name = 'FrameError'
}

/** Writes the header into the first bytes of `frame`, which must already contain the body. */
export function sealFrame(frame: Buffer, kind: FrameKind): void {
  writeLengthAndKind(frame, kind)
  frame.writeUInt32LE(crc32c(frame, 0, checksumStart), 4)
}

/**
 * An incremental `sealFrame` for large messages. Each step takes a few milliseconds, whereas the whole frame can take
 * 200 ms.
 */
export function* sealInSteps(encode: () => Buffer, kind: FrameKind, stepBytes: number): Generator<void, Buffer> {
  const frame = encode()
  writeLengthAndKind(frame, kind)
  let crc = 0
  for (let at = checksumStart; at < frame.length; at += stepBytes) {
    yield
    crc = crc32c(frame, crc, at, Math.min(frame.length, at + stepBytes))
  }
  frame.writeUInt32LE(crc, 4)
  return frame
}

function writeLengthAndKind(frame: Buffer, kind: FrameKind): void {
  assert(frame.length >= frameHeaderBytes, 'the frame buffer is large enough for the header', frame.length)
  frame[checksumStart] = kind
  frame.writeUInt32LE(frame.length - checksumStart, 0)
}

/** Builds a `ping`, `pong` or `progress` frame. */
export function encodeNumberFrame(kind: FrameKind, value: number): Buffer {
  const frame = Buffer.allocUnsafe(frameHeaderBytes + numberBytes)
  frame.writeDoubleLE(value, frameHeaderBytes)
  sealFrame(frame, kind)
  return frame
}

/** Receives a frame body: `buffer` from `start` to `end` (exclusive). The callback may retain views of it. */
export type OnFrame = (kind: number, buffer: Buffer, start: number, end: number) => void

/**
 * Splits a connection's byte stream into frames. A frame contained in one chunk is delivered as a view of that chunk. A
 * frame that spans chunks is assembled in its own buffer, copying each byte once.
 */
export class FrameReader {
  readonly #frameBytesMax: number
  readonly #onFrame: OnFrame
  /** The header of the incomplete frame. It is being filled while `#body` is undefined. */
  readonly #header = Buffer.alloc(checksumStart)
  #body: Buffer | undefined
  #filled = 0
  /** Running checksum of `#body`. Computing it at the end would block for 100 ms on a large frame. */
  #crc = 0
  #hasDeliveredView = false

  /**
   * @param frameBytesMax maximum size of kind and body, which bounds the memory that a peer can make this member
   * allocate
   */
  constructor({ frameBytesMax, onFrame }: { readonly frameBytesMax: number; readonly onFrame: OnFrame }) {
    this.#frameBytesMax = frameBytesMax
    this.#onFrame = onFrame
  }

  /** True if no partial frame is buffered, so that closing the connection now would not truncate one. */
  get isBetweenFrames(): boolean {
    return this.#filled === 0 && this.#body === undefined
  }

  /**
   * Returns true if a frame was delivered as a view of the chunk. Otherwise all its bytes have been copied.
   * @throws FrameError if the bytes are not a valid frame, or any error that `onFrame` throws
   */
  feed(chunk: Buffer): boolean {
    this.#hasDeliveredView = false
    let at = 0
    while (at < chunk.length) {
      if (this.#body !== undefined) at = this.#fillBody(this.#body, chunk, at)
      else if (this.#filled === 0 && chunk.length - at >= checksumStart) at = this.#takeWhole(chunk, at)
      else at = this.#fillHeader(chunk, at)
    }
    return this.#hasDeliveredView
  }

  #takeWhole(chunk: Buffer, at: number): number {
    const length = this.#length(chunk, at)
    const start = at + checksumStart
    const end = start + length
    if (end > chunk.length) {
      chunk.copy(this.#header, 0, at, start)
      return this.#fillBody(this.#begin(length), chunk, start)
    }
    this.#hasDeliveredView = true
    this.#deliver(chunk, start, end, crc32c(chunk, 0, start, end) === chunk.readUInt32LE(at + 4))
    return end
  }

  #fillHeader(chunk: Buffer, at: number): number {
    const end = Math.min(chunk.length, at + checksumStart - this.#filled)
    this.#filled += chunk.copy(this.#header, this.#filled, at, end)
    if (this.#filled === checksumStart) this.#begin(this.#length(this.#header, 0))
    return end
  }

  #begin(length: number): Buffer {
    this.#filled = 0
    this.#crc = 0
    // Log entries are views of their frame, and would keep a whole block of the shared Buffer pool alive.
    this.#body = Buffer.allocUnsafeSlow(length)
    return this.#body
  }

  #fillBody(body: Buffer, chunk: Buffer, at: number): number {
    const end = Math.min(chunk.length, at + body.length - this.#filled)
    this.#crc = crc32c(chunk, this.#crc, at, end)
    this.#filled += chunk.copy(body, this.#filled, at, end)
    if (this.#filled === body.length) {
      this.#filled = 0
      this.#body = undefined
      this.#deliver(body, 0, body.length, this.#crc === this.#header.readUInt32LE(4))
    }
    return end
  }

  #length(buffer: Buffer, at: number): number {
    const length = buffer.readUInt32LE(at)
    if (length === 0) throw new FrameError('a frame is empty')
    if (length > this.#frameBytesMax) {
      throw new FrameError(`a frame of ${length} bytes exceeds the limit of ${this.#frameBytesMax} bytes`)
    }
    return length
  }

  #deliver(buffer: Buffer, start: number, end: number, checksumMatches: boolean): void {
    if (!checksumMatches) throw new FrameError('the checksum of a frame is wrong')
    this.#onFrame(buffer[start] as number, buffer, start + 1, end)
  }
}
