/** Decodes the numbers and strings in RocksDB's files (`util/coding.h`), and the Snappy blocks in its tables. */

/** Reads consecutive fields. Throws instead of reading past the end. */
export class FieldReader {
  readonly #bytes: Buffer
  #at = 0

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  get bytesLeft(): number {
    return this.#bytes.length - this.#at
  }

  varint(): number {
    let value = 0
    for (let scale = 1; ; scale *= 128) {
      const byte = this.byte()
      value += (byte & 127) * scale
      if (byte < 128) return value
    }
  }

  byte(): number {
    const byte = this.#bytes[this.#at++]
    if (byte === undefined) throw new Error('a field is truncated')
    return byte
  }

  /** Returns a view of the next `length` bytes. */
  bytes(length: number): Buffer {
    if (!(length <= this.bytesLeft)) throw new Error('a field is truncated')
    this.#at += length
    return this.#bytes.subarray(this.#at - length, this.#at)
  }

  lengthPrefixed(): Buffer {
    return this.bytes(this.varint())
  }
}

/** Snappy's best case turns three bytes into 64. */
const snappyRatioMax = 22

/** Short literals and copies move this many bytes at once, and may write beyond their end. */
const strideBytes = 16

/** Decompresses blocks in Snappy's raw format: the length, then literals and copies of earlier output. */
export class SnappyDecoder {
  #output: Buffer = Buffer.alloc(0)
  #outputView = viewOf(this.#output)

  /**
   * The result is valid until the next call.
   * @throws Error if the block is malformed
   */
  decompress(block: Buffer): Buffer {
    const header = new FieldReader(block)
    const size = header.varint()
    if (!(size <= snappyRatioMax * block.length)) throw malformed()
    if (size + strideBytes > this.#output.length) {
      this.#output = Buffer.allocUnsafeSlow(size + strideBytes)
      this.#outputView = viewOf(this.#output)
    }
    if (this.#decode(block, block.length - header.bytesLeft, size) !== size) throw malformed()
    return this.#output.subarray(0, size)
  }

  /** Returns the size of the output, or -1. */
  #decode(block: Buffer, start: number, size: number): number {
    const input = viewOf(block)
    const output = this.#outputView
    const inputEnd = block.length
    let to = 0
    for (let from = start; from < inputEnd;) {
      const tag = input.getUint8(from++)
      const kind = tag & 3
      const upper = tag >> 2
      if (kind === 0) {
        const lengthBytes = upper < 60 ? 0 : upper - 59
        if (from + lengthBytes > inputEnd) return -1
        const length = 1 + (lengthBytes === 0 ? upper : block.readUIntLE(from, lengthBytes))
        from += lengthBytes
        if (from + length > inputEnd || to + length > size) return -1
        if (lengthBytes > 0 || from + length + strideBytes > inputEnd) block.copy(this.#output, to, from, from + length)
        else for (let i = 0; i < length; i += strideBytes) copyStride(input, from + i, output, to + i)
        from += length
        to += length
        continue
      }
      const distanceBytes = kind === 3 ? 4 : kind
      if (from + distanceBytes > inputEnd) return -1
      const length = kind === 1 ? 4 + (upper & 7) : 1 + upper
      const distance =
        kind === 1
          ? ((upper >> 3) << 8) | input.getUint8(from)
          : kind === 2
            ? input.getUint16(from, true)
            : input.getUint32(from, true)
      from += distanceBytes
      if (distance === 0 || distance > to || to + length > size) return -1
      // A copy may overlap its own output.
      if (distance < 4) for (let i = to; i < to + length; i++) output.setUint8(i, output.getUint8(i - distance))
      else for (let i = to; i < to + length; i += strideBytes) copyStride(output, i - distance, output, i)
      to += length
    }
    return to
  }
}

/** Returns a buffer of its own. @throws Error if the block is malformed */
export function decompressSnappy(block: Buffer): Buffer {
  return new SnappyDecoder().decompress(block)
}

function copyStride(source: DataView, from: number, target: DataView, to: number): void {
  target.setInt32(to, source.getInt32(from, true), true)
  target.setInt32(to + 4, source.getInt32(from + 4, true), true)
  target.setInt32(to + 8, source.getInt32(from + 8, true), true)
  target.setInt32(to + 12, source.getInt32(from + 12, true), true)
}

function viewOf({ buffer, byteOffset, length }: Buffer): DataView {
  return new DataView(buffer, byteOffset, length)
}

function malformed(): Error {
  return new Error('a compressed block is malformed')
}
