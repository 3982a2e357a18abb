/**
 * Flush markers let recovery tell a torn write from corruption.
 *
 * The log is written in flushes. Each flush is one contiguous write, and the next starts only once it is durable. After
 * a crash, every flush except the last is therefore complete. The last one was not yet acknowledged: each of its
 * sectors may be present or missing, and one may be partial. Each flush starts with a marker that records its extent:
 *
 *   | length | crc32c | kind, zeros | offset | bytes | zero tails | own crc | "FLSH" |      4 bytes each, 32 in total
 *
 * - `offset` is the marker's own position, and `bytes` is the size of the flush including the marker. Data after a
 *   flush can have been written only once the flush was durable, so bad bytes in a flush that is followed by any data
 *   are corruption.
 * - `own crc` depends only on the marker and the segment's sequence number, so a marker can be recognized even after
 *   bad bytes.
 * - `zero tails` is the total number of trailing zeros over all sectors of the flush. The space held zeros before the
 *   flush, so a torn write leaves the end of some sector zeroed and increases the total. A flipped byte leaves the
 *   total unchanged or decreases it. So if the last flush is invalid and the total grew, the flush is torn and can be
 *   truncated. Otherwise it is corrupt.
 *
 * Flushes start at multiples of 32, so a marker never spans two sectors. Its last byte is never zero.
 */
import { assert } from '../../base/assert.ts'
import { crc32c } from '../../base/crc32c.ts'
import { recordHeadBytes, recordKinds } from './record.ts'

export const flushAlignment = 32
export const flushMarkerBytes = 32
/** The smallest unit that a disk writes atomically. With 4096-byte sectors, eight of these change together. */
export const sectorBytes = 512
const markerSuffix = Buffer.from('FLSH')

assert(sectorBytes % flushAlignment === 0 && flushMarkerBytes <= flushAlignment, 'a flush marker fits in one sector')

export interface FlushMarker {
  readonly offset: number
  readonly bytes: number
  readonly zeroTails: number
}

/**
 * Writes the marker into the first bytes of `flush`, which must otherwise be complete and will be written at `offset`.
 */
export function putFlushMarker(
  flush: Buffer,
  { offset, sequence, chain }: { offset: number; sequence: number; chain: number },
): void {
  assert(
    offset % flushAlignment === 0 && flush.length % flushAlignment === 0,
    'flushes are aligned',
    offset,
    flush.length,
  )
  assert(offset + flush.length < 2 ** 32, 'segment offsets fit in 32 bits', offset, flush.length)
  flush.writeUInt32LE(flushMarkerBytes - recordHeadBytes, 0)
  flush.writeUInt32LE(recordKinds.flush, 8)
  flush.writeUInt32LE(offset, 12)
  flush.writeUInt32LE(flush.length, 16)
  markerSuffix.copy(flush, 28)
  // "FLSH" terminates any zero tail, so the fields before it that are still unwritten do not affect the total.
  flush.writeUInt32LE(zeroTails(flush, { start: 0, end: flush.length, position: offset }), 20)
  flush.writeUInt32LE(ownCrc(flush, 0, sequence), 24)
  flush.writeUInt32LE(crc32c(flush, chain, recordHeadBytes, flushMarkerBytes), 4)
}

/**
 * Reads the marker at `at`. If `chain` is undefined, the CRC chain is not checked.
 * @param position the marker's offset in the file, if `bytes` holds only a part of the file
 */
export function tryReadFlushMarker(
  bytes: Buffer,
  at: number,
  sequence: number,
  chain: number | undefined,
  position: number = at,
): FlushMarker | undefined {
  if (at + flushMarkerBytes > bytes.length) return undefined
  if (
    bytes.compare(markerSuffix, 0, 4, at + 28, at + 32) !== 0 ||
    bytes.readUInt32LE(at) !== flushMarkerBytes - recordHeadBytes
  ) {
    return undefined
  }
  if (bytes.readUInt32LE(at + 8) !== recordKinds.flush || bytes.readUInt32LE(at + 12) !== position) return undefined
  if (bytes.readUInt32LE(at + 24) !== ownCrc(bytes, at, sequence)) return undefined
  const crc = chain === undefined ? undefined : crc32c(bytes, chain, at + recordHeadBytes, at + flushMarkerBytes)
  if (crc !== undefined && bytes.readUInt32LE(at + 4) !== crc) return undefined
  const size = bytes.readUInt32LE(at + 16)
  if (size <= flushMarkerBytes || size % flushAlignment !== 0) return undefined
  return { offset: at, bytes: size, zeroTails: bytes.readUInt32LE(at + 20) }
}

/** Finds the next marker after `at` without using the CRC chain. */
export function findLaterFlushMarker(bytes: Buffer, at: number, sequence: number): FlushMarker | undefined {
  for (let later = at + flushAlignment; later < bytes.length; later += flushAlignment) {
    const mark = tryReadFlushMarker(bytes, later, sequence, undefined)
    if (mark !== undefined) return mark
  }
  return undefined
}

/** True if a torn write can explain the bad bytes in a flush. */
export function isTorn(bytes: Buffer, { offset, bytes: size, zeroTails: written }: FlushMarker): boolean {
  return zeroTails(bytes, { start: offset, end: offset + size, position: offset }) > written
}

/**
 * True if a torn write can explain the segment's invalid last marker at `at`: zeros run from inside it to the end of
 * its sector.
 */
export function isMarkerTorn(bytes: Buffer, at: number): boolean {
  const sectorEnd = at + sectorBytes - (at % sectorBytes)
  const zeros = zeroTails(bytes, { start: at, end: sectorEnd, position: at })
  return sectorEnd - zeros < at + flushMarkerBytes
}

/** Sums the trailing zeros of each sector between `start` and `end`. `position` is the file offset of `start`. */
function zeroTails(bytes: Buffer, { start, end, position }: { start: number; end: number; position: number }): number {
  const words = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  let sum = 0
  for (let from = start; from < end;) {
    const to = Math.min(end, from + sectorBytes - ((position + from - start) % sectorBytes))
    // Bytes past the end of the file count as zeros.
    let tail = Math.max(from, Math.min(to, bytes.length))
    while (tail - 8 >= from && (words.getInt32(tail - 8, true) | words.getInt32(tail - 4, true)) === 0) tail -= 8
    while (tail > from && bytes[tail - 1] === 0) tail--
    sum += to - tail
    from = to
  }
  return sum
}

function ownCrc(bytes: Buffer, at: number, sequence: number): number {
  return crc32c(bytes, sequence % 2 ** 32, at + recordHeadBytes, at + 24)
}
