/**
 * Decodes self-described CBOR (RFC 8949), in which kube-apiserver can store custom resources. Kubernetes writes strings
 * as byte strings, and marks binary data with tag 22, so only tagged strings are shown in base64.
 */
import { type Bytes, displayText, toUint8Array } from '../../../../operations/key-files/bytes.ts'

const magic = '\xd9\xd9\xf7'
const maxDepth = 64
const major = { unsigned: 0, negative: 1, bytes: 2, text: 3, list: 4, map: 5, tag: 6, simple: 7 } as const
const indefiniteLength = 31
const base64Tag = 22n
const simpleValues: Readonly<Record<number, unknown>> = { 20: false, 21: true, 22: null, 23: null }

export function isCbor(value: Bytes): boolean {
  return value.startsWith(magic)
}

function decodeFloat(bytes: Bytes): number {
  const view = new DataView(toUint8Array(bytes).buffer)
  if (bytes.length > 2) return bytes.length === 4 ? view.getFloat32(0) : view.getFloat64(0)
  const bits = view.getUint16(0)
  const sign = bits >> 15 ? -1 : 1
  const exponent = (bits >> 10) & 31
  const fraction = bits & 1023
  if (exponent === 31) return fraction === 0 ? sign * Infinity : Number.NaN
  return sign * (exponent === 0 ? fraction * 2 ** -24 : (1024 + fraction) * 2 ** (exponent - 25))
}

/** Mappings become a `Map` and integers a `bigint`. @throws RangeError if the value is malformed */
export function decodeCbor(value: Bytes): unknown {
  let at = magic.length
  const fail = (): never => {
    throw new RangeError(`Malformed CBOR at byte ${at}`)
  }
  const take = (length: number): Bytes => {
    if (at + length > value.length) fail()
    at += length
    return value.slice(at - length, at)
  }
  const repeat = <T>(count: bigint | undefined, read: () => T): T[] => {
    const items: T[] = []
    while (count === undefined ? value[at] !== '\xff' : items.length < count) items.push(read())
    if (count === undefined) at++
    return items
  }
  const readItem = (depth: number, formatBytes: (bytes: Bytes) => string = displayText): unknown => {
    const head = take(1).charCodeAt(0)
    const type = head >> 5
    const info = head & 31
    if (depth > maxDepth || (info > 27 && info !== indefiniteLength)) fail()
    const extra = info >= 24 && info <= 27 ? take(2 ** (info - 24)) : ''
    const number =
      extra === '' ? BigInt(info) : toUint8Array(extra).reduce((sum, byte) => (sum << 8n) | BigInt(byte), 0n)
    const count = info === indefiniteLength ? undefined : number
    const readChild = () => readItem(depth + 1)
    if (type === major.list) return repeat(count, readChild)
    if (type === major.map) return new Map(repeat(count, () => [readChild(), readChild()] as const))
    if (type === major.bytes || type === major.text) {
      return formatBytes(
        count === undefined ? repeat(count, () => readItem(depth + 1, String)).join('') : take(Number(count)),
      )
    }
    if (count === undefined) return fail()
    if (type === major.tag) return readItem(depth + 1, count === base64Tag ? (bytes) => btoa(bytes) : formatBytes)
    if (type !== major.simple) return type === major.unsigned ? count : -1n - count
    if (extra.length > 1) return decodeFloat(extra)
    return info in simpleValues ? simpleValues[info] : `simple(${count})`
  }
  const item = readItem(0)
  return at === value.length ? item : fail()
}
