/**
 * The checksummed on-disk format of a row. Sealing a row adds its checksum, and opening a row verifies it.
 *
 *   | value | key | key length u16le | crc32c u32le of all preceding bytes |
 *
 * RocksDB's own checksums are not enough, because the iterators of the prebuilt macOS binary do not verify them and
 * return corrupt values. The row includes its key for two reasons. First, the checksum then detects a value stored
 * under the wrong key. Second, a scan can fetch only values: each Buffer from the native module costs about a
 * microsecond, and one Buffer per row instead of two made scans 1.4 to 1.6 times faster (test/bench/storage.ts).
 *
 * A row may carry a note, which is extra data written with the row and read separately:
 *
 *   | value | key | note | key length u16le | note length u16le | ff ff | crc32c u32le of all preceding bytes |
 */
import { assert } from '../../base/assert.ts'
import { crc32c, crcResidue } from '../../base/crc32c.ts'
import type { Row } from './engine.ts'

/** The size of the key length and checksum fields. */
export const trailerBytes = 6
export const maxKeyBytes = 0xfffe
/** Stored in place of the key length to indicate that the row has a note. */
const hasNoteMarker = 0xffff
export const noteBytesMax = 0xffff
/** Rows up to this size are sealed in a reusable scratch buffer. */
const scratchBytes = 64 << 10

/**
 * Encodes rows with their checksum. Each result is valid only until the next call, so the caller must copy it
 * immediately.
 */
export class RowSealer {
  readonly #scratch = Buffer.allocUnsafeSlow(scratchBytes)

  seal(key: Buffer, value: Buffer): Buffer {
    assert(key.length <= maxKeyBytes, 'a key fits into its row', key.length)
    const keyAt = value.length
    const lengthAt = keyAt + key.length
    const size = lengthAt + trailerBytes
    const sealed = size <= scratchBytes ? this.#scratch.subarray(0, size) : Buffer.allocUnsafe(size)
    sealed.set(value, 0)
    sealed.set(key, keyAt)
    sealed.writeUInt16LE(key.length, lengthAt)
    sealed.writeUInt32LE(crc32c(sealed, 0, 0, lengthAt + 2), lengthAt + 2)
    return sealed
  }
}

/** Returns a sealed copy of a packed row with a note after its key. */
export function sealWithNote(packed: Buffer, note: Buffer): Buffer {
  const keyEnd = packed.length - trailerBytes
  const noteEnd = keyEnd + note.length
  const sealed = Buffer.allocUnsafe(noteEnd + 4 + trailerBytes)
  packed.copy(sealed, 0, 0, keyEnd)
  note.copy(sealed, keyEnd)
  sealed.writeUInt16LE(packed.readUInt16LE(keyEnd), noteEnd)
  sealed.writeUInt16LE(note.length, noteEnd + 2)
  sealed.writeUInt16LE(hasNoteMarker, noteEnd + 4)
  sealed.writeUInt32LE(crc32c(sealed, 0, 0, noteEnd + trailerBytes), noteEnd + trailerBytes)
  return sealed
}

/** Writes the key length into a packed row whose value and key are in place. The checksum is added later. */
export function finishPackedRow(packed: Buffer, keyBytes: number): void {
  packed.writeUInt16LE(keyBytes, packed.length - trailerBytes)
}

/** The offset of the key in a packed row. */
export function packedKeyOffset(packed: Buffer): number {
  const lengthAt = packed.length - trailerBytes
  return lengthAt - packed.readUInt16LE(lengthAt)
}

/** A view of the value in a packed row. */
export function getPackedValue(packed: Buffer): Buffer {
  return packed.subarray(0, packedKeyOffset(packed))
}

/** A view of the key in a packed row. */
export function getPackedKey(packed: Buffer): Buffer {
  return packed.subarray(packedKeyOffset(packed), packed.length - trailerBytes)
}

/** Writes the checksum into a packed row. */
export function sealPackedRow(packed: Buffer): void {
  const crcAt = packed.length - 4
  packed.writeUInt32LE(crc32c(packed, 0, 0, crcAt), crcAt)
}

/**
 * A class instead of an object literal, because V8 pretenures literals: once a garbage collection finds a whole chunk
 * of rows alive,
 * V8 allocates all later rows in the old generation. Their Buffers would then be freed only by a full collection, and
 * each long scan would cause several.
 */
class OpenedRow implements Row {
  readonly key: Buffer
  readonly value: Buffer

  constructor(key: Buffer, value: Buffer) {
    this.key = key
    this.value = value
  }
}

/** Verifies a sealed row and returns views of its key and value, or undefined if it is corrupt. */
export function unsealRow(sealed: Buffer): Row | undefined {
  if (!hasValidChecksum(sealed)) return undefined
  const keyEnd = keyEndOffset(sealed)
  const keyAt = keyEnd - keyLength(sealed)
  if (keyAt < 0) return undefined
  return new OpenedRow(sealed.subarray(keyAt, keyEnd), sealed.subarray(0, keyAt))
}

function hasValidChecksum(sealed: Buffer): boolean {
  return sealed.length >= trailerBytes && crc32c(sealed) === crcResidue
}

function hasNote(sealed: Buffer): boolean {
  return sealed.readUInt16LE(sealed.length - trailerBytes) === hasNoteMarker
}

function keyEndOffset(sealed: Buffer): number {
  return hasNote(sealed) ? noteOffset(sealed) : sealed.length - trailerBytes
}

function keyLength(sealed: Buffer): number {
  return sealed.readUInt16LE(sealed.length - trailerBytes - (hasNote(sealed) ? 4 : 0))
}

/** Returns a view of the note in a row that `unsealRow` accepts, or undefined if it has none. */
export function getRowNote(sealed: Buffer): Buffer | undefined {
  if (!hasNote(sealed)) return undefined
  return sealed.subarray(noteOffset(sealed), sealed.length - trailerBytes - 4)
}

function noteOffset(sealed: Buffer): number {
  const noteEnd = sealed.length - trailerBytes - 4
  return noteEnd - sealed.readUInt16LE(noteEnd + 2)
}

/** Returns the value if `sealed` is an intact row with the given key. */
export function unsealValue(key: Buffer, sealed: Buffer): Buffer | undefined {
  if (!hasValidChecksum(sealed) || keyLength(sealed) !== key.length) return undefined
  const keyAt = keyEndOffset(sealed) - key.length
  // Keys are about 18 bytes, so a loop is faster than a view and a native comparison.
  for (let i = 0; i < key.length; i++) if (sealed[keyAt + i] !== key[i]) return undefined
  return sealed.subarray(0, keyAt)
}
