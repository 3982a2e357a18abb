/**
 * Decodes header blocks (RFC 7541).
 *
 * Each field object is created once, when its literal is read, and later indexed references return the same object.
 * `version` counts changes to the dynamic table, so the same block always decodes to the same fields under one version.
 */
import type { RawBuffer } from '../../../generated/runtime/codec.ts'
import { headerTableDefault } from './frames.ts'
import { fieldSize, type HeaderField, headerField, staticTable } from './header-field.ts'
import { huffmanDecode } from './huffman.ts'

/** A decoding failure, after which no later block on the connection can be decoded: COMPRESSION_ERROR. */
export class HpackError extends Error {
  override readonly name = 'HpackError'
}

/** Every field takes at least 32 bytes, so a 4096-byte table holds at most this many. */
const ringLength = 128
const integerMax = 2 ** 28

export class HpackDecoder {
  /** The dynamic table as a ring buffer, with the newest entry at `#newest`. */
  readonly #ring: HeaderField[] = []
  #newest = -1
  #count = 0
  #bytes = 0
  /**
   * The table's size limit, as last set by the client's encoder. It never exceeds the default, which is what our
   * SETTINGS allow.
   */
  #bytesMax = headerTableDefault
  /** Incremented on every change to the dynamic table. */
  version = 0

  /** The read position of `#readInteger` and `#readString`. */
  #at = 0

  /** The current size of the dynamic table. */
  get tableBytes(): number {
    return this.#bytes
  }

  /**
   * Decodes the whole block, even if its fields are discarded, to keep the dynamic table in sync.
   * @param fields receives the fields in order, up to `listBytesMax`
   * @returns false if the fields exceed `listBytesMax` (RFC 9113 10.5.1)
   * @throws HpackError
   */
  decode(buffer: Buffer, from: number, to: number, fields: HeaderField[], listBytesMax: number): boolean {
    let listBytes = 0
    let sizeUpdates = 0
    let sawField = false
    this.#at = from
    while (this.#at < to) {
      const byte = buffer[this.#at] as number
      let field: HeaderField
      if (byte & 0x80) {
        field = this.#indexed(this.#readInteger(buffer, to, 0x7f))
      } else if (byte & 0x40) {
        field = this.#literal(buffer, to, 0x3f)
        this.#insert(field)
      } else if (byte & 0x20) {
        // Size updates may appear only at the start of a block, and at most twice: the minimum and the final size (RFC
        // 7541 4.2).
        if (sawField || ++sizeUpdates > 2) throw new HpackError('a size update in the middle of a block')
        this.#resize(this.#readInteger(buffer, to, 0x1f))
        continue
      } else {
        field = this.#literal(buffer, to, 0x0f)
      }
      sawField = true
      listBytes += fieldSize(field)
      if (listBytes <= listBytesMax) fields.push(field)
    }
    return listBytes <= listBytesMax
  }

  #indexed(index: number): HeaderField {
    const field = index <= staticTable.length ? staticTable[index - 1] : this.#dynamic(index - staticTable.length - 1)
    if (field === undefined) throw new HpackError(`invalid header table index ${index}`)
    return field
  }

  /** An `age` of 0 is the newest entry. */
  #dynamic(age: number): HeaderField | undefined {
    return age < this.#count ? this.#ring[(this.#newest - age) & (ringLength - 1)] : undefined
  }

  #literal(buffer: Buffer, to: number, mask: number): HeaderField {
    const index = this.#readInteger(buffer, to, mask)
    const name = index === 0 ? this.#readString(buffer, to) : this.#indexed(index).name
    return headerField(name, this.#readString(buffer, to))
  }

  #insert(field: HeaderField): void {
    const bytes = fieldSize(field)
    this.#evictTo(this.#bytesMax - bytes)
    this.version++
    // An entry larger than the table empties it, which is not an error (RFC 7541 4.4).
    if (bytes > this.#bytesMax) return
    this.#newest = (this.#newest + 1) & (ringLength - 1)
    this.#ring[this.#newest] = field
    this.#count++
    this.#bytes += bytes
  }

  #resize(bytes: number): void {
    if (bytes > headerTableDefault) throw new HpackError(`table size ${bytes} exceeds the advertised limit`)
    this.#bytesMax = bytes
    this.version++
    this.#evictTo(bytes)
  }

  #evictTo(bytes: number): void {
    while (this.#count > 0 && this.#bytes > bytes) {
      const oldest = this.#ring[(this.#newest - this.#count + 1) & (ringLength - 1)] as HeaderField
      this.#bytes -= fieldSize(oldest)
      this.#count--
    }
  }

  /** RFC 7541 5.1. */
  #readInteger(buffer: Buffer, to: number, mask: number): number {
    let at = this.#at
    if (at >= to) throw new HpackError('truncated header field')
    let value = (buffer[at++] as number) & mask
    if (value === mask) {
      let byte: number
      let factor = 1
      do {
        if (at >= to) throw new HpackError('truncated integer')
        byte = buffer[at++] as number
        value += (byte & 0x7f) * factor
        factor *= 128
        if (value > integerMax || factor > integerMax) throw new HpackError('integer overflow')
      } while (byte & 0x80)
    }
    this.#at = at
    return value
  }

  /** RFC 7541 5.2. */
  #readString(buffer: Buffer, to: number): string {
    const huffman = this.#at < to && ((buffer[this.#at] as number) & 0x80) !== 0
    const bytes = this.#readInteger(buffer, to, 0x7f)
    const from = this.#at
    if (bytes > to - from) throw new HpackError('truncated string')
    this.#at = from + bytes
    if (!huffman) return (buffer as RawBuffer).latin1Slice(from, this.#at)
    const text = huffmanDecode(buffer, from, this.#at)
    if (text === undefined) throw new HpackError('invalid Huffman string')
    return text
  }
}
