// Copied by `npm run generate -- proto` from scripts/proto/runtime: edit it there.
/**
 * Encodes messages in two passes: the first computes sizes, and the second writes into one buffer of exactly that size.
 *
 * The size of a nested message is needed twice, for the total and for its length prefix. The first pass records the
 * sizes in the order in which the second pass needs them, so deeply nested messages cost no more than flat ones and
 * nothing is written twice. Both passes are synchronous and run no callbacks, so all messages share one list of sizes.
 */
import { MessageTooLong, messageBytesMax, ownMemoryBytesMin, type RawBuffer } from './codec.ts'

let kept = new Uint32Array(1024)
let keptAt = 0

/** A 64-bit integer viewed as two halves, to access the bits of a bigint without bigint arithmetic. */
const wide = new BigInt64Array(1)
const halves = new Uint32Array(wide.buffer)
const littleEndian = new Uint8Array(new Uint32Array([1]).buffer)[0] === 1
const lowHalf = littleEndian ? 0 : 1
const highHalf = 1 - lowHalf

const twoTo28 = 2 ** 28
const twoTo32 = 2 ** 32

/**
 * Up to this length a loop is faster than a native call. Measured on Node 20 with 16 characters: 47 ns against 60 ns.
 */
const shortString = 16

/** Call before each of the two passes. */
export function rewind(): void {
  keptAt = 0
}

/** Allocates a buffer of `end` bytes, of which the first `headroom` precede the message. */
export function allocate(end: number, headroom: number): Buffer {
  if (end - headroom > messageBytesMax) throw new MessageTooLong(end - headroom)
  return end < ownMemoryBytesMin ? Buffer.allocUnsafe(end) : Buffer.allocUnsafeSlow(end)
}

/**
 * Checks that both passes agree on the size. They differ only if the caller passed an invalid number, such as a
 * fraction or infinity.
 */
export function checkEnd(at: number, end: number): void {
  if (at !== end) throw new RangeError(`encoding ended at byte ${at} instead of ${end}: a number is not a safe integer`)
}

export function checkRoom(buffer: Buffer, at: number, end: number): void {
  if (at < 0 || end > buffer.length) {
    throw new RangeError(`a message does not fit: it would end at byte ${end} of ${buffer.length}`)
  }
}

/** Reserves a list position for a size that `keep` fills in later. It must precede the positions of nested sizes. */
export function reserve(): number {
  if (keptAt === kept.length) {
    const more = new Uint32Array(kept.length * 2)
    more.set(kept)
    kept = more
  }
  return keptAt++
}

/** Records the size of a length-delimited value and returns that size including the length prefix. */
export function keep(place: number, bytes: number): number {
  kept[place] = bytes
  return bytes + sizeUint32(bytes)
}

/** Writes the next length recorded by the first pass. */
export function writeKept(buffer: Buffer, at: number): number {
  return writeUint32(buffer, at, kept[keptAt++] as number)
}

export function writeBool(buffer: Buffer, at: number, value: boolean): number {
  buffer[at] = value ? 1 : 0
  return at + 1
}

/** `value` must be in 0 .. 2^32-1. */
export function sizeUint32(value: number): number {
  if (value < 0x80) return 1
  if (value < 0x4000) return 2
  if (value < 0x200000) return 3
  return value < 0x10000000 ? 4 : 5
}

export function writeUint32(buffer: Buffer, at: number, value: number): number {
  let rest = value
  let to = at
  while (rest > 0x7f) {
    buffer[to++] = (rest & 0x7f) | 0x80
    rest >>>= 7
  }
  buffer[to++] = rest
  return to
}

/** Size of an enum or int32. A negative value takes ten bytes, because protobuf sign-extends it to 64 bits. */
export function sizeInt32(value: number): number {
  return value < 0 ? 10 : sizeUint32(value)
}

export function writeInt32(buffer: Buffer, at: number, value: number): number {
  return value < 0 ? writeHalves(buffer, at, value >>> 0, 0xffffffff) : writeUint32(buffer, at, value)
}

/** Size of a 64-bit field represented as a number. `value` must be a safe integer and may be negative. */
export function sizeNumber(value: number): number {
  if (value < 0) return 10
  if (value < twoTo28) return sizeUint32(value)
  return 4 + sizeUint32(Math.floor(value / twoTo28))
}

export function writeNumber(buffer: Buffer, at: number, value: number): number {
  if (value < 0) return writeHalves(buffer, at, value >>> 0, Math.floor(value / twoTo32) >>> 0)
  if (value < twoTo28) return writeUint32(buffer, at, value)
  const high = Math.floor(value / twoTo28)
  const low = value - high * twoTo28
  buffer[at] = (low & 0x7f) | 0x80
  buffer[at + 1] = ((low >>> 7) & 0x7f) | 0x80
  buffer[at + 2] = ((low >>> 14) & 0x7f) | 0x80
  buffer[at + 3] = (low >>> 21) | 0x80
  return writeUint32(buffer, at + 4, high)
}

/** Size of a 64-bit field represented as a bigint. Only the low 64 bits are used. */
export function sizeBigint(value: bigint): number {
  wide[0] = value
  const low = halves[lowHalf] as number
  const high = halves[highHalf] as number
  if (high === 0) return sizeUint32(low)
  if (high < 1 << 3) return 5
  if (high < 1 << 10) return 6
  if (high < 1 << 17) return 7
  if (high < 1 << 24) return 8
  return high < 2 ** 31 ? 9 : 10
}

export function writeBigint(buffer: Buffer, at: number, value: bigint): number {
  wide[0] = value
  return writeHalves(buffer, at, halves[lowHalf] as number, halves[highHalf] as number)
}

/** Writes eight bytes, little-endian. */
export function writeFixed64(buffer: Buffer, at: number, value: bigint): number {
  wide[0] = value
  writeFixed32(buffer, at, halves[lowHalf] as number)
  writeFixed32(buffer, at + 4, halves[highHalf] as number)
  return at + 8
}

function writeFixed32(buffer: Buffer, at: number, value: number): void {
  buffer[at] = value & 0xff
  buffer[at + 1] = (value >>> 8) & 0xff
  buffer[at + 2] = (value >>> 16) & 0xff
  buffer[at + 3] = value >>> 24
}

function writeHalves(buffer: Buffer, at: number, low: number, high: number): number {
  let to = at
  let rest = low
  let above = high
  while (above !== 0) {
    buffer[to++] = (rest & 0x7f) | 0x80
    rest = ((rest >>> 7) | (above << 25)) >>> 0
    above >>>= 7
  }
  return writeUint32(buffer, to, rest)
}

/** Size of a latin-1 string (one byte per character), including the length prefix. */
export function sizeLatin1(value: string): number {
  return value.length + sizeUint32(value.length)
}

export function writeLatin1(buffer: Buffer, at: number, value: string): number {
  return writeCharacters(buffer, writeUint32(buffer, at, value.length), value)
}

/** Size of a UTF-8 string, including the length prefix. A lone surrogate becomes U+FFFD. */
export function sizeUtf8(value: string): number {
  return keep(reserve(), value.length <= shortString && isAscii(value) ? value.length : Buffer.byteLength(value))
}

export function writeUtf8(buffer: Buffer, at: number, value: string): number {
  const bytes = kept[keptAt++] as number
  const from = writeUint32(buffer, at, bytes)
  if (bytes === value.length) return writeCharacters(buffer, from, value)
  return from + (buffer as RawBuffer).utf8Write(value, from, bytes)
}

export function sizeBytes(value: Uint8Array): number {
  return value.length + sizeUint32(value.length)
}

export function writeBytes(buffer: Buffer, at: number, value: Uint8Array): number {
  const from = writeUint32(buffer, at, value.length)
  buffer.set(value, from)
  return from + value.length
}

function writeCharacters(buffer: Buffer, at: number, value: string): number {
  const { length } = value
  if (length > shortString) return at + (buffer as RawBuffer).latin1Write(value, at, length)
  for (let i = 0; i < length; i++) buffer[at + i] = value.charCodeAt(i)
  return at + length
}

function isAscii(value: string): boolean {
  for (let i = 0; i < value.length; i++) if (value.charCodeAt(i) > 0x7f) return false
  return true
}
