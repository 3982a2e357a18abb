/**
 * CRC-32C (Castagnoli, reflected polynomial 0x82f63b78). RFC 3720 appendix B.4 has test vectors.
 *
 * The portable code uses slicing by eight: table `k` holds the remainder of a byte followed by `k` zero bytes, so eight
 * bytes can be looked up independently and XORed. Measured on Node 20 with 320-byte records: 1.4 GB/s. Sixteen tables
 * are no faster, and tables indexed by two bytes overflow the L1 cache and halve the throughput.
 */

const polynomial = 0x82f63b78

type Table = Int32Array

/** Returns the checksum of `bytes`, continuing from `seed`. */
type NativeCrc = (bytes: Uint8Array, seed: number) => number

/** Below this size, the call into native code costs more than it saves. */
const nativeBytesMin = 384
let native: NativeCrc | undefined

/** Makes `crc32c` use a faster implementation of the same checksum for large inputs. */
export function accelerateCrc32c(implementation: NativeCrc): void {
  native = implementation
}

const portableCrc = createPortableCrc()

/**
 * Returns the checksum of `bytes` from `start` to `end` (exclusive) as an unsigned 32-bit number.
 * @param seed the checksum of the preceding bytes: `crc32c(ab) === crc32c(b, crc32c(a))`
 * @throws RangeError if the range is outside `bytes`
 */
export function crc32c(bytes: Uint8Array, seed = 0, start = 0, end = bytes.length): number {
  if (start < 0 || start > end || end > bytes.length)
    throw new RangeError(`range ${start}..${end} is outside a buffer of ${bytes.length} bytes`)
  if (native !== undefined && end - start >= nativeBytesMin) {
    return native(end - start === bytes.length ? bytes : bytes.subarray(start, end), seed >>> 0)
  }
  return portableCrc(bytes, seed, start, end)
}

/** The tables are local constants because the bundler turns top-level ones into variables, which slows the loop by a third. */
function createPortableCrc() {
  const [t0, t1, t2, t3, t4, t5, t6, t7] = makeTables()
  return (bytes: Uint8Array, seed: number, start: number, end: number): number => {
    let crc = ~seed
    let i = start
    for (const wholeEnd = start + ((end - start) & ~7); i < wholeEnd; i += 8) {
      // The range was checked above and every table has 256 entries, so no read returns undefined. Casts are used because
      // a check on each byte would halve the throughput.
      const low =
        crc ^
        ((bytes[i] as number) |
          ((bytes[i + 1] as number) << 8) |
          ((bytes[i + 2] as number) << 16) |
          ((bytes[i + 3] as number) << 24))
      crc =
        (t7[low & 255] as number) ^
        (t6[(low >>> 8) & 255] as number) ^
        (t5[(low >>> 16) & 255] as number) ^
        (t4[low >>> 24] as number) ^
        (t3[bytes[i + 4] as number] as number) ^
        (t2[bytes[i + 5] as number] as number) ^
        (t1[bytes[i + 6] as number] as number) ^
        (t0[bytes[i + 7] as number] as number)
    }
    for (; i < end; i++) crc = (t0[(crc ^ (bytes[i] as number)) & 255] as number) ^ (crc >>> 8)
    return ~crc >>> 0
  }
}

function makeTables(): [Table, Table, Table, Table, Table, Table, Table, Table] {
  const first = new Int32Array(256)
  for (let byte = 0; byte < 256; byte++) {
    let remainder = byte
    for (let bit = 0; bit < 8; bit++) remainder = remainder & 1 ? (remainder >>> 1) ^ polynomial : remainder >>> 1
    first[byte] = remainder
  }
  const next = (table: Table): Table => table.map((value) => (value >>> 8) ^ (first[value & 255] as number))
  const second = next(first)
  const third = next(second)
  const fourth = next(third)
  const fifth = next(fourth)
  const sixth = next(fifth)
  const seventh = next(sixth)
  return [first, second, third, fourth, fifth, sixth, seventh, next(seventh)]
}

/** Returns the seed with which `bytes` have the checksum `crc`, by running the computation backwards bit by bit. */
export function findCrc32cSeed(bytes: Uint8Array, crc: number): number {
  let state = ~crc
  for (const byte of bytes.toReversed()) {
    for (let bit = 0; bit < 8; bit++) state = state < 0 ? ((state ^ polynomial) << 1) | 1 : state << 1
    state ^= byte
  }
  return ~state >>> 0
}

/** The checksum of any bytes that end with their own checksum. */
export const crcResidue = 0x4867_4bc7

/**
 * Returns the checksum of two byte strings in a row, given the checksum of each and the length of the second.
 *
 * A CRC is linear: appending `n` bytes multiplies the earlier remainder by x^(8n), and adds the remainder of those bytes.
 */
export function combineCrc32c(first: number, second: number, secondBytes: number): number {
  let shifted = first
  for (let n = secondBytes, factor = xToThe8; n > 0; n = Math.floor(n / 2), factor = multiply(factor, factor)) {
    if (n % 2 === 1) shifted = multiply(shifted, factor)
  }
  return (shifted ^ second) >>> 0
}

/** The highest bit is the coefficient of x^0. */
const xToThe8 = 1 << (31 - 8)

/** Multiplies two polynomials modulo the CRC's. */
function multiply(a: number, b: number): number {
  let product = 0
  for (let bits = a | 0, multiple = b; bits !== 0; bits <<= 1) {
    if (bits < 0) product ^= multiple
    multiple = multiple & 1 ? (multiple >>> 1) ^ polynomial : multiple >>> 1
  }
  return product
}
