import type { SizedFile } from '../../platform/io/files.ts'

const windowBytesMax = 8 << 20
/** Such a read would gain less from the window than the copy costs. */
const largeReadBytes = 2 << 20
/** A request takes about as long as the transfer of this many bytes. */
const requestCostBytes = 1 << 20
/** Opening a snapshot takes fewer jumps than this. */
const jumpsMin = 24

/**
 * Turns consecutive small reads into ever larger ones, because each read from S3 is a request, and decryption takes whole chunks.
 * @param onScattered called once, when the jumps have cost as much as reading the whole file would. Keelson writes its pages in
 * order, and never gets there, but etcd scatters them.
 */
export function withReadAhead(stored: SizedFile, onScattered?: () => Promise<void>): SizedFile {
  let jumpsLeft = jumpsMin + Math.ceil(stored.bytes / requestCostBytes)
  let window = { at: 0, bytes: Buffer.alloc(0) }
  let last = { at: 0, end: 0 }
  const read = async (buffer: Buffer, at: number): Promise<number> => {
    const end = Math.min(at + buffer.length, stored.bytes)
    const isConsecutive = at > last.at && at <= last.end
    last = { at, end }
    if (at < window.at || end > window.at + window.bytes.length) {
      if (!isConsecutive && --jumpsLeft === 0) await onScattered?.()
      if (!isConsecutive || buffer.length >= largeReadBytes) return stored.read(buffer, at)
      // Two scattered pages can be adjacent by chance, so the window grows only while the reads stay close to it.
      const isNear = at >= window.at && at <= window.at + 2 * window.bytes.length
      const wanted = Math.max(buffer.length, isNear ? Math.min(2 * window.bytes.length, windowBytesMax) : 0)
      const bytes = wanted === window.bytes.length ? window.bytes : Buffer.allocUnsafe(wanted)
      // The read overwrites the old window, even if it fails.
      window = { at: 0, bytes: Buffer.alloc(0) }
      window = { at, bytes: bytes.subarray(0, await stored.read(bytes, at)) }
    }
    return window.bytes.copy(buffer, 0, at - window.at)
  }
  return { bytes: stored.bytes, read, close: () => stored.close() }
}
