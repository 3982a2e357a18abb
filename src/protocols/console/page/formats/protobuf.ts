/** Decodes protobuf without a schema. The server's reader depends on Node's `Buffer`, so the page cannot use it. */
import type { Bytes } from '../../../../operations/key-files/bytes.ts'

/** A varint is a `bigint`. All other wire types are raw bytes. */
export type WireValue = bigint | Bytes
export type WireField = readonly [number: number, value: WireValue]

const wireType = { varint: 0, fixed64: 1, delimited: 2, fixed32: 5 } as const

/** Returns the fields in wire order, or undefined if the bytes are not a valid message. */
export function tryReadFields(bytes: Bytes): WireField[] | undefined {
  let at = 0
  const varint = (): bigint | undefined => {
    let value = 0n
    for (let shift = 0n; shift < 70n && at < bytes.length; shift += 7n) {
      const byte = bytes.charCodeAt(at++)
      value |= BigInt(byte & 0x7f) << shift
      if (byte < 0x80) return BigInt.asIntN(64, value)
    }
    return undefined
  }
  const take = (length: number): Bytes | undefined => {
    if (length < 0 || at + length > bytes.length) return undefined
    at += length
    return bytes.slice(at - length, at)
  }
  const read = (type: number): WireValue | undefined => {
    if (type === wireType.varint) return varint()
    if (type === wireType.delimited) return take(Number(varint() ?? -1))
    if (type === wireType.fixed64) return take(8)
    return type === wireType.fixed32 ? take(4) : undefined
  }
  const fields: WireField[] = []
  while (at < bytes.length) {
    const tag = Number(varint() ?? 0)
    const value = read(tag % 8)
    if (tag < 8 || value === undefined) return undefined
    fields.push([Math.floor(tag / 8), value])
  }
  return fields
}
