/**
 * Keys are represented as latin-1 strings, with one character per byte. `<` then compares them in byte order, and V8
 * hashes and interns them efficiently. Values remain `Buffer`s.
 */

export { hexId } from './hex-id.ts'
export { inRange, type KeyRange, keyRange, openEnd, prefixEnd } from './key-range.ts'

/** Encodes a key for the wire or the disk. */
export function keyToBytes(key: string): Buffer {
  return Buffer.from(key, 'latin1')
}

/** Decodes bytes as a key. */
export function keyFromBytes(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1')
}
