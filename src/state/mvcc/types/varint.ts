/** Protobuf varints: seven bits per byte, least significant first. Limited to safe integers, which avoids bigints. */
import { assert } from '../../../base/assert.ts'

const low32 = 0x1_0000_0000

/** The maximum encoded size of a safe integer. */
export const varintBytesMax = 8

/** Returns the offset after the varint. */
export function writeVarint(into: Buffer, at: number, value: number): number {
  while (value >= low32) {
    into[at++] = (value % 128) | 0x80
    value = Math.floor(value / 128)
  }
  while (value >= 0x80) {
    into[at++] = (value & 0x7f) | 0x80
    value >>>= 7
  }
  into[at++] = value
  return at
}

/** Reads consecutive varints. */
export class VarintReader {
  /** The offset of the next varint. */
  protected at = 0

  protected varint(bytes: Buffer): number {
    let result = 0
    let scale = 1
    for (;;) {
      const byte = bytes[this.at++]
      assert(byte !== undefined, 'a varint is not truncated', this.at)
      result += (byte & 0x7f) * scale
      if (byte < 0x80) break
      scale *= 128
    }
    assert(Number.isSafeInteger(result), 'numbers are safe integers', result)
    return result
  }
}

export function varintSize(value: number): number {
  if (value < 0x80) return 1
  if (value < 0x4000) return 2
  if (value < 0x20_0000) return 3
  if (value < 0x1000_0000) return 4
  let size = 4
  for (let rest = Math.floor(value / 0x1000_0000); rest > 0; rest = Math.floor(rest / 128)) size++
  return size
}
