/// <reference lib="es2024.arraybuffer" />
/**
 * Reads files from the device with O_DIRECT, because the page cache hides a bad sector for as long as it holds the page.
 * The kernel writes dirty pages back first, so a read also sees the writes that were not synced.
 *
 * O_DIRECT needs an aligned position, length and address. Node.js has no aligned allocator, but a resizable ArrayBuffer
 * grows in place and therefore gets whole pages. If the file system rejects the flag or the alignment with EINVAL, or the
 * platform lacks the flag, reads go through the page cache.
 */
import { constants, promises as fs } from 'node:fs'
import { errorCode, type FileReader, type ReadableFile } from './files.ts'
import { realFiles } from './real-files.ts'

/** A multiple of every logical block size. */
const alignmentBytes = 64 << 10
const bufferBytes = (1 << 20) + alignmentBytes

/**
 * The buffer of a closed file, for the next one. Shrinking it would free its memory, but V8 would then discard all optimized code that
 * uses a Buffer, and recompiling that code takes tens of megabytes at once.
 */
const sparePages: ArrayBuffer[] = []

export const deviceReader: FileReader = {
  open: openDirect,

  async readFile(path) {
    const bytes = Buffer.allocUnsafeSlow((await fs.stat(path)).size)
    const file = await openDirect(path)
    return bytes.subarray(0, await file.read(bytes, 0).finally(() => file.close()))
  },
}

async function openDirect(path: string): Promise<ReadableFile> {
  if (constants.O_DIRECT === undefined) return realFiles.open(path, { mode: 'read' })
  let file: DirectFile | undefined
  try {
    file = new DirectFile(await fs.open(path, constants.O_RDONLY | constants.O_DIRECT))
    // Some file systems accept the flag and reject the reads.
    await file.read(Buffer.alloc(1), 0)
    return file
  } catch (error) {
    await file?.close()
    if (errorCode(error) !== 'EINVAL') throw error
    return realFiles.open(path, { mode: 'read' })
  }
}

/** Reads must not overlap, because they share a buffer. */
class DirectFile implements ReadableFile {
  readonly #handle: fs.FileHandle
  readonly #pages = sparePages.pop() ?? new ArrayBuffer(bufferBytes, { maxByteLength: bufferBytes })

  constructor(handle: fs.FileHandle) {
    this.#handle = handle
  }

  async read(buffer: Buffer, position: number): Promise<number> {
    const aligned = new Uint8Array(this.#pages, 0, bufferBytes)
    let filled = 0
    while (filled < buffer.length) {
      const skipped = (position + filled) % alignmentBytes
      const wanted = Math.min(bufferBytes, skipped + buffer.length - filled)
      const length = Math.ceil(wanted / alignmentBytes) * alignmentBytes
      const { bytesRead } = await this.#handle.read(aligned, 0, length, position + filled - skipped)
      const part = aligned.subarray(skipped, Math.min(wanted, bytesRead))
      if (part.length === 0) break
      buffer.set(part, filled)
      filled += part.length
    }
    return filled
  }

  async close(): Promise<void> {
    await this.#handle.close()
    sparePages[0] = this.#pages
  }
}
