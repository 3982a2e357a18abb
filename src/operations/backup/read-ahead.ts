import type { SizedFile } from '../../platform/io/files.ts'

const windowBytesMax = 8 << 20
/** Such a read would gain less from the window than the copy costs. */
const largeReadBytes = 2 << 20

/** Turns consecutive small reads into ever larger ones, because each read from S3 is a request, and decryption takes whole chunks. */
export function withReadAhead(stored: SizedFile): SizedFile {
  let window = { at: 0, bytes: Buffer.alloc(0) }
  let last = { at: 0, end: 0 }
  const read = async (buffer: Buffer, at: number): Promise<number> => {
    const end = Math.min(at + buffer.length, stored.bytes)
    const isConsecutive = at > last.at && at <= last.end
    last = { at, end }
    if (at < window.at || end > window.at + window.bytes.length) {
      if (!isConsecutive || buffer.length >= largeReadBytes) return stored.read(buffer, at)
      const wanted = Math.max(buffer.length, Math.min(2 * window.bytes.length, windowBytesMax))
      const bytes = wanted === window.bytes.length ? window.bytes : Buffer.allocUnsafe(wanted)
      // The read overwrites the old window, even if it fails.
      window = { at: 0, bytes: Buffer.alloc(0) }
      window = { at, bytes: bytes.subarray(0, await stored.read(bytes, at)) }
    }
    return window.bytes.copy(buffer, 0, at - window.at)
  }
  return { bytes: stored.bytes, read, close: () => stored.close() }
}
