/**
 * Splits incoming bytes into frames. A frame contained in one chunk is passed on without copying. Only frames that span
 * chunks are copied.
 */
import { allocateFreeable, freeBuffer } from '../../../base/free-buffer.ts'
import type { Connection } from './connection.ts'
import { ErrorCode, frameHeaderBytes, maxFrameDefault, preface, readUint31 } from './frames.ts'

const noFrame = Buffer.alloc(0)

export class FrameReader {
  readonly #connection: Connection
  /** The number of preface bytes received. */
  #prefaceSeen = 0
  /**
   * An incomplete frame, of which `#partialBytes` bytes have arrived. The buffer has the size of a frame header at
   * first, and the size of the whole frame once the header is complete.
   */
  #partial: Buffer = noFrame
  #partialBytes = 0
  /** When the connection was opened. */
  readonly sinceMs: number

  constructor(connection: Connection) {
    this.#connection = connection
    this.sinceMs = connection.nowMs()
  }

  /** Returns the number of bytes consumed, which is less than the chunk if the connection stops reading. */
  receive(chunk: Buffer): number {
    const connection = this.#connection
    let at = this.#prefaceSeen < preface.length ? this.#readPreface(chunk) : 0
    if (this.#partialBytes > 0) at = this.#completePartial(chunk, at)
    while (connection.isReading && chunk.length - at >= frameHeaderBytes) {
      const length = ((chunk[at] as number) << 16) | ((chunk[at + 1] as number) << 8) | (chunk[at + 2] as number)
      if (length > maxFrameDefault) {
        connection.fail(ErrorCode.FrameSizeError, 'frame exceeds the maximum size')
        return chunk.length
      }
      const from = at + frameHeaderBytes
      if (chunk.length - from < length) break
      connection.onFrame(
        chunk[at + 3] as number,
        chunk[at + 4] as number,
        readUint31(chunk, at + 5),
        chunk,
        from,
        length,
      )
      at = from + length
    }
    if (!connection.isReading) return at
    if (at < chunk.length) this.#beginPartial(chunk, at)
    return chunk.length
  }

  /** Returns the offset of the first frame. */
  #readPreface(chunk: Buffer): number {
    const bytes = Math.min(preface.length - this.#prefaceSeen, chunk.length)
    if (chunk.compare(preface, this.#prefaceSeen, this.#prefaceSeen + bytes, 0, bytes) !== 0) {
      this.#connection.fail(ErrorCode.ProtocolError, 'invalid HTTP/2 preface')
    }
    this.#prefaceSeen += bytes
    return bytes
  }

  #beginPartial(chunk: Buffer, at: number): void {
    const bytes = chunk.length - at
    const size = bytes < frameHeaderBytes ? frameHeaderBytes : frameBytes(chunk, at)
    this.#partial = allocateFreeable(size)
    chunk.copy(this.#partial, 0, at)
    this.#partialBytes = bytes
  }

  /** Appends to the incomplete frame and delivers it once complete. Returns the offset of the next frame. */
  #completePartial(chunk: Buffer, start: number): number {
    let at = start
    if (this.#partialBytes < frameHeaderBytes) {
      at = this.#take(chunk, at, frameHeaderBytes)
      if (this.#partialBytes < frameHeaderBytes) return at
      const size = frameBytes(this.#partial, 0)
      if (size > frameHeaderBytes + maxFrameDefault) {
        this.#connection.fail(ErrorCode.FrameSizeError, 'frame exceeds the maximum size')
        return at
      }
      const header = this.#partial
      this.#partial = allocateFreeable(size)
      header.copy(this.#partial, 0, 0, frameHeaderBytes)
    }
    at = this.#take(chunk, at, this.#partial.length)
    if (this.#partialBytes < this.#partial.length) return at
    const frame = this.#partial
    this.#partial = noFrame
    this.#partialBytes = 0
    const type = frame[3] as number
    const flags = frame[4] as number
    const { keptInputs } = this.#connection
    this.#connection.onFrame(
      type,
      flags,
      readUint31(frame, 5),
      frame,
      frameHeaderBytes,
      frame.length - frameHeaderBytes,
    )
    if (this.#connection.keptInputs === keptInputs) freeBuffer(frame)
    return at
  }

  /** Copies until `bytes` are buffered or the chunk is exhausted. */
  #take(chunk: Buffer, at: number, bytes: number): number {
    const end = Math.min(chunk.length, at + bytes - this.#partialBytes)
    chunk.copy(this.#partial, this.#partialBytes, at, end)
    this.#partialBytes += end - at
    return end
  }
}

/** The total size of the frame whose header is at `at`. */
function frameBytes(buffer: Buffer, at: number): number {
  const length = ((buffer[at] as number) << 16) | ((buffer[at + 1] as number) << 8) | (buffer[at + 2] as number)
  return frameHeaderBytes + length
}
