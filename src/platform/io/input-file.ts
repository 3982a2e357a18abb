/** Reads the small files that flags name, such as keys, passwords and configuration. Each may be a pipe. */
import { closeSync, openSync, readSync, statSync } from 'node:fs'
import { errorMessage } from '../../base/error-message.ts'
import { formatBinarySize } from '../../base/format-size.ts'
import { errorCode } from './files.ts'
import { adviseOnPermissions } from './permission-advice.ts'

/** The limit of a file whose kind has none of its own. */
export const inputBytesMax = 16 << 20

const chunkBytes = 64 << 10
const emptyPipeWaitMs = 5

/** By path. A failure is kept too, because another read would return the rest of the pipe as if it were all. */
const pipesRead = new Map<string, { readonly bytes: Buffer } | { readonly error: unknown }>()

/**
 * Returns the current content of a regular file. A pipe or device is read once, and later calls return the same content.
 * @throws Error if the file cannot be read, or as soon as it exceeds `bytesMax`. If access is denied, the message has the remedy.
 */
export function readInputFile(path: string, bytesMax = inputBytesMax): Buffer {
  try {
    return readFileOrPipe(path, bytesMax)
  } catch (error) {
    const advice = adviseOnPermissions(error)
    if (advice === undefined) throw error
    // Without a cause, no caller repeats the advice.
    throw Object.assign(new Error(`${errorMessage(error)}. ${advice}`), { code: errorCode(error) })
  }
}

function readFileOrPipe(path: string, bytesMax: number): Buffer {
  const stats = statSync(path, { throwIfNoEntry: !pipesRead.has(path) })
  if (stats?.isDirectory()) throw new Error('it is a directory: give the path of a file')
  if (stats?.isFile()) {
    checkInputSize(Number(stats.size), bytesMax)
    return readPath(path, bytesMax)
  }
  const outcome = pipesRead.get(path) ?? readPipe(path, bytesMax)
  pipesRead.set(path, outcome)
  if ('error' in outcome) throw outcome.error
  return outcome.bytes
}

/** @throws Error as soon as the stream exceeds `bytesMax` */
export async function readInputStream(
  stream: AsyncIterable<Buffer | string>,
  bytesMax = inputBytesMax,
): Promise<Buffer> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of stream) {
    bytes += Buffer.byteLength(chunk)
    checkInputSize(bytes, bytesMax)
    chunks.push(Buffer.from(chunk))
  }
  return Buffer.concat(chunks)
}

export function checkInputSize(bytes: number, bytesMax: number): void {
  if (bytes > bytesMax)
    throw new Error(
      `the input is larger than the limit of ${formatBinarySize(bytesMax)}: check that it is the right file`,
    )
}

/** Returns the descriptor of this process that a path such as `/dev/stdin` or `/dev/fd/63` stands for. */
export function findDescriptor(path: string): number | undefined {
  const number = path === '/dev/stdin' ? '0' : /^\/(?:dev|proc\/self)\/fd\/(\d+)$/.exec(path)?.[1]
  return number === undefined ? undefined : Number(number)
}

/** True if a child process that opens the path reads the same content as this process. */
export function isSharedFile(path: string): boolean {
  return findDescriptor(path) === undefined && !statSync(path).isFIFO()
}

function readPipe(path: string, bytesMax: number): { bytes: Buffer } | { error: unknown } {
  // Linux cannot open a descriptor's path if it is a socket, as under Node.js and systemd, or another user's pipe.
  const descriptor = findDescriptor(path)
  try {
    return { bytes: descriptor === undefined ? readPath(path, bytesMax) : readToEnd(descriptor, bytesMax) }
  } catch (error) {
    return { error }
  }
}

function readPath(path: string, bytesMax: number): Buffer {
  const descriptor = openSync(path, 'r')
  try {
    return readToEnd(descriptor, bytesMax)
  } finally {
    closeSync(descriptor)
  }
}

function readToEnd(descriptor: number, bytesMax: number): Buffer {
  const scratch = Buffer.allocUnsafe(chunkBytes)
  const chunks: Buffer[] = []
  for (let bytes = 0; ;) {
    const length = readBlocking(descriptor, scratch)
    if (length === 0) return Buffer.concat(chunks)
    bytes += length
    checkInputSize(bytes, bytesMax)
    chunks.push(Buffer.from(scratch.subarray(0, length)))
  }
}

/** An inherited descriptor may be in non-blocking mode, and Node.js has no synchronous `poll`. */
function readBlocking(descriptor: number, into: Buffer): number {
  for (;;) {
    try {
      return readSync(descriptor, into)
    } catch (error) {
      if (errorCode(error) !== 'EAGAIN') throw error
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, emptyPipeWaitMs)
    }
  }
}
