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

/**
 * Decompresses a block in Snappy's raw format: its length, then literals and copies of earlier output.
 * @throws Error if the block is malformed
 */
export function decompressSnappy(block: Buffer): Buffer {
  const malformed = (): Error => new Error('a compressed block is malformed')
  const input = new FieldReader(block)
  const size = input.varint()
  if (!(size <= snappyRatioMax * block.length)) throw malformed()
  const output = Buffer.alloc(size)
  const unsigned = (bytes: number): number => input.bytes(bytes).readUIntLE(0, bytes)
  let at = 0
  while (input.bytesLeft > 0) {
    const tag = input.byte()
    const [kind, upper] = [tag & 3, tag >> 2]
    if (kind === 0) {
      const length = 1 + (upper < 60 ? upper : unsigned(upper - 59))
      if (at + length > size) throw malformed()
      at += input.bytes(length).copy(output, at)
      continue
    }
    const end = at + (kind === 1 ? 4 + (upper & 7) : 1 + upper)
    const distance = kind === 1 ? ((upper >> 3) << 8) | input.byte() : unsigned(kind === 2 ? 2 : 4)
    if (distance === 0 || distance > at || end > size) throw malformed()
    // Copy byte by byte, because a copy may overlap its own output.
    for (; at < end; at++) output[at] = output[at - distance] as number
  }
  if (at !== size) throw malformed()
  return output
}
