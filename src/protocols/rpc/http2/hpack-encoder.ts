/**
 * Encodes header blocks (RFC 7541).
 *
 * A gRPC server repeats the same few headers, so the caller marks the fields that belong in the dynamic table, and all
 * others are sent as literals. `version` counts changes to the table. While it is unchanged, the same fields encode to
 * the same block, so the block can be cached.
 */
import type { RawBuffer } from '../../../generated/runtime/codec.ts'
import { headerTableDefault } from './frames.ts'
import { staticIndexByField, staticIndexByName, staticTable } from './header-field.ts'
import { huffmanEncode, huffmanSize } from './huffman.ts'

export interface SentField {
  readonly name: string
  /** Latin-1: one character per byte. */
  readonly value: string
  /** Set for constant, frequently sent fields that belong in the dynamic table. */
  readonly indexed?: boolean
}

const fieldOverheadBytes = 32

export class HpackEncoder {
  /** Newest first, keyed by `name\nvalue`. It holds only the few frequent fields. */
  readonly #table: { readonly key: string; readonly bytes: number }[] = []
  #bytes = 0
  #bytesMax = headerTableDefault
  /** A table size not yet signalled to the decoder, and the smallest size since the last signal. */
  #pendingSizeUpdate: { smallest: number; last: number } | undefined
  version = 0

  /** Applies the peer's table size limit. We never use more than the default. */
  setTableMax(bytes: number): void {
    const bytesMax = Math.min(bytes, headerTableDefault)
    if (bytesMax === this.#bytesMax && this.#pendingSizeUpdate === undefined) return
    this.#pendingSizeUpdate = {
      smallest: Math.min(bytesMax, this.#pendingSizeUpdate?.smallest ?? bytesMax),
      last: bytesMax,
    }
    this.#bytesMax = bytesMax
    this.#evictTo(bytesMax)
    this.version++
  }

  /**
   * Encodes one block. Send it before encoding the next, which may refer to entries that this one adds to the table.
   */
  encode(fields: readonly SentField[]): Buffer {
    let capacity = 16
    for (const { name, value } of fields) capacity += 16 + name.length + value.length
    const block = Buffer.allocUnsafe(capacity)
    let at = 0
    if (this.#pendingSizeUpdate !== undefined) {
      const { smallest, last } = this.#pendingSizeUpdate
      if (smallest < last) at = writeInteger(block, at, 0x20, 0x1f, smallest)
      at = writeInteger(block, at, 0x20, 0x1f, last)
      this.#pendingSizeUpdate = undefined
      this.version++
    }
    for (const field of fields) at = this.#encodeField(block, at, field)
    return block.subarray(0, at)
  }

  /**
   * Like `encode`, but returns undefined if the block would change the table. The result can therefore be cached and
   * resent.
   */
  encodeIfCacheable(fields: readonly SentField[]): Buffer | undefined {
    if (this.#pendingSizeUpdate !== undefined) return undefined
    for (const field of fields) if (this.#wouldInsert(field)) return undefined
    return this.encode(fields)
  }

  #wouldInsert({ name, value, indexed }: SentField): boolean {
    if (indexed !== true || name.length + value.length + fieldOverheadBytes > this.#bytesMax) return false
    const key = `${name}\n${value}`
    return staticIndexByField.get(key) === undefined && this.#indexOf(key) === undefined
  }

  #encodeField(block: Buffer, start: number, field: SentField): number {
    const { name, value } = field
    const key = `${name}\n${value}`
    const index = staticIndexByField.get(key) ?? this.#indexOf(key)
    if (index !== undefined) return writeInteger(block, start, 0x80, 0x7f, index)
    const insert = this.#wouldInsert(field)
    const nameIndex = staticIndexByName.get(name) ?? 0
    let at = insert
      ? writeInteger(block, start, 0x40, 0x3f, nameIndex)
      : writeInteger(block, start, 0x00, 0x0f, nameIndex)
    if (nameIndex === 0) at = writeString(block, at, name)
    at = writeString(block, at, value)
    if (insert) {
      const bytes = name.length + value.length + fieldOverheadBytes
      this.#evictTo(this.#bytesMax - bytes)
      this.#table.unshift({ key, bytes })
      this.#bytes += bytes
      this.version++
    }
    return at
  }

  #indexOf(key: string): number | undefined {
    const age = this.#table.findIndex((entry) => entry.key === key)
    return age < 0 ? undefined : staticTable.length + 1 + age
  }

  #evictTo(bytes: number): void {
    while (this.#bytes > bytes) this.#bytes -= this.#table.pop()?.bytes ?? this.#bytes
  }
}

/** RFC 7541 5.1. `pattern` supplies the bits above the mask. */
function writeInteger(buffer: Buffer, start: number, pattern: number, mask: number, value: number): number {
  if (value < mask) {
    buffer[start] = pattern | value
    return start + 1
  }
  buffer[start] = pattern | mask
  let at = start + 1
  let rest = value - mask
  while (rest >= 0x80) {
    buffer[at++] = (rest & 0x7f) | 0x80
    rest >>>= 7
  }
  buffer[at++] = rest
  return at
}

/** RFC 7541 5.2. Uses Huffman coding if that is shorter. */
function writeString(buffer: Buffer, start: number, text: string): number {
  const coded = huffmanSize(text)
  if (coded < text.length) return huffmanEncode(text, buffer, writeInteger(buffer, start, 0x80, 0x7f, coded))
  const at = writeInteger(buffer, start, 0x00, 0x7f, text.length)
  return at + (buffer as RawBuffer).latin1Write(text, at, text.length)
}
