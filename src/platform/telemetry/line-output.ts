/** Outputs for batches of lines: a file that is rotated by size, or a stream such as stdout. Writes never block the event loop. */
import { closeSync, constants, fstatSync, openSync, write } from 'node:fs'
import { type FileHandle, open, rename } from 'node:fs/promises'
import { promisify } from 'node:util'
import { realClock, sleep } from '../io/clock.ts'
import { errorCode } from '../io/files.ts'
import { realFiles } from '../io/real-files.ts'

export interface LineOutput {
  /**
   * Writes whole lines. After a rejection, the next call must pass the same bytes, and continues where the write
   * stopped. Calls must not overlap. The caller may reuse the buffer after a successful write.
   */
  write(lines: Buffer): Promise<void>
  /** A second call does nothing. */
  close(): void
}

export interface Rotation {
  /** A file exceeds this size only if a single line does. */
  readonly maxBytes: number
  /** The number of rotated files to keep, from `PATH.1`, the newest. */
  readonly maxFiles: number
}

const newline = 0x0a
const fileMode = 0o600
const fullPipeRetryMs = 20
const writeAsync = promisify(write)

/**
 * @param target `stdout` or a path. A device or a named pipe is not rotated.
 * @throws Error if the path cannot be opened for writing
 */
export function openLineOutput(target: string, rotation: Rotation): LineOutput {
  // Creating `process.stdout` puts a pipe into non-blocking mode.
  if (target === 'stdout' || target === '/dev/stdout') return new StreamOutput(process.stdout.fd, () => undefined)
  const { O_RDWR, O_APPEND, O_CREAT, O_NONBLOCK } = constants
  // A named pipe without a reader can only be opened read-write.
  const descriptor = openSync(target, O_RDWR | O_APPEND | O_CREAT | O_NONBLOCK, fileMode)
  if (!fstatSync(descriptor).isFile()) return new StreamOutput(descriptor, () => closeSync(descriptor))
  closeSync(descriptor)
  return new RotatingFile(target, rotation)
}

class StreamOutput implements LineOutput {
  readonly #descriptor: number
  readonly #onClose: () => void
  #writtenBytes = 0
  #isClosed = false

  constructor(descriptor: number, onClose: () => void) {
    this.#descriptor = descriptor
    this.#onClose = onClose
  }

  async write(lines: Buffer): Promise<void> {
    while (this.#writtenBytes < lines.length) {
      if (this.#isClosed) throw new Error('the output is closed')
      try {
        const { bytesWritten } = await writeAsync(this.#descriptor, lines.subarray(this.#writtenBytes))
        this.#writtenBytes += bytesWritten
      } catch (error) {
        if (errorCode(error) !== 'EAGAIN') throw error
        await sleep(realClock, fullPipeRetryMs)
      }
    }
    this.#writtenBytes = 0
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#onClose()
  }
}

/** Opens the file for each batch, so an operator may move, truncate or delete it at any time, such as to free a full disk. */
class RotatingFile implements LineOutput {
  readonly #path: string
  readonly #rotation: Rotation
  #writtenBytes = 0
  /** The size of the file after the last write. Any other size means that the file is new to this process. */
  #fileBytes = -1

  constructor(path: string, rotation: Rotation) {
    this.#path = path
    this.#rotation = rotation
  }

  async write(lines: Buffer): Promise<void> {
    while (this.#writtenBytes < lines.length) {
      const file = await open(this.#path, 'a+', fileMode)
      try {
        await this.#fill(file, lines)
      } finally {
        await file.close()
      }
      if (this.#writtenBytes < lines.length) await this.#rotate()
    }
    this.#writtenBytes = 0
  }

  close(): void {
    // The file is open only during a write.
  }

  /** Appends as many lines as the file has room for. */
  async #fill(file: FileHandle, lines: Buffer): Promise<void> {
    const { size } = await file.stat()
    if (size !== this.#fileBytes) await this.#startLine(file, size, lines)
    const room = Math.max(0, this.#rotation.maxBytes - this.#fileBytes)
    let end = lineStart(lines, Math.min(lines.length, this.#writtenBytes + room))
    const isInsideLine = lineStart(lines, this.#writtenBytes) < this.#writtenBytes
    if (end <= this.#writtenBytes && (this.#fileBytes === 0 || isInsideLine))
      end = lines.indexOf(newline, this.#writtenBytes) + 1
    while (this.#writtenBytes < end) {
      const { bytesWritten } = await file.write(lines, this.#writtenBytes, end - this.#writtenBytes)
      this.#writtenBytes += bytesWritten
      this.#fileBytes += bytesWritten
    }
  }

  /** Closes a line that a crash left incomplete, and restarts a line whose beginning went to another file. */
  async #startLine(file: FileHandle, size: number, lines: Buffer): Promise<void> {
    const isTorn = size > 0 && (await file.read(Buffer.alloc(1), 0, 1, size - 1)).buffer[0] !== newline
    if (isTorn) await file.write('\n')
    this.#fileBytes = isTorn ? size + 1 : size
    this.#writtenBytes = lineStart(lines, this.#writtenBytes)
  }

  /** Moves files only up to the first free number, so that a retried rotation does not discard another file. */
  async #rotate(): Promise<void> {
    const pathOf = (number: number): string => (number === 0 ? this.#path : `${this.#path}.${number}`)
    let last = 1
    while (last < this.#rotation.maxFiles && (await exists(pathOf(last)))) last++
    for (let number = last; number > 0; number--) await rename(pathOf(number - 1), pathOf(number))
    this.#fileBytes = -1
  }
}

async function exists(path: string): Promise<boolean> {
  return (await realFiles.stat(path)) !== undefined
}

/** Returns the start of the line that contains the offset. */
function lineStart(lines: Buffer, offset: number): number {
  return offset === 0 ? 0 : lines.lastIndexOf(newline, offset - 1) + 1
}
