/**
 * Writes a snapshot to standard output, a pipe or a device. A file is written under another name and then renamed, which would
 * replace such a target, and leave its reader without the snapshot.
 *
 * The bytes go straight to the descriptor. `process.stdout` would hide failures: it ignores a short write to a full disk,
 * discards what is written to a block device, and this program treats its closed pipe as a success.
 */
import { fstatSync, fsync, type Stats, write } from 'node:fs'
import { constants, open, readlink, realpath, stat } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { isatty } from 'node:tty'
import { promisify } from 'node:util'
import { errorMessage } from '../../base/error-message.ts'
import { badArguments, ExitCode, Failure } from '../../platform/command-line/failure.ts'
import { realClock, sleep } from '../../platform/io/clock.ts'
import { errorCode } from '../../platform/io/files.ts'
import { isS3 } from './snapshot-store.ts'

/** A descriptor of this process, or the path of a pipe or a device. */
export type StreamTarget = number | string

export interface OutputStream extends AsyncDisposable {
  /** Resolves once the system has accepted every byte. After a failure, the reader may have received a part. */
  write(chunks: AsyncIterable<Buffer>): Promise<void>
}

const standardOutput = 1
const standardError = 2
/** Linux follows as many. */
const linksMax = 40
const fullPipeWaitMs = 1

/** Returns undefined for the name of an ordinary file or of an object. Other code reports a name that cannot be used at all. */
export async function findStreamTarget(name: string): Promise<StreamTarget | undefined> {
  if (name === '-') return standardOutput
  if (isS3(name)) return undefined
  try {
    const descriptor = await findOwnDescriptor(name)
    if (descriptor !== undefined) return descriptor
    const stats = await stat(name)
    return stats.isFile() || stats.isDirectory() ? undefined : name
  } catch (error) {
    if (['ENOENT', 'ENOTDIR', 'EACCES', 'ELOOP', 'ENAMETOOLONG'].includes(errorCode(error) ?? '')) return undefined
    throw error
  }
}

/**
 * Follows the links one at a time, because the type of the last target is not enough. With `>backup.db`, `/dev/stdout` leads to
 * an ordinary file, and must still not be replaced.
 */
async function findOwnDescriptor(name: string): Promise<number | undefined> {
  const descriptorDirectory = new RegExp(`^(/dev|/proc/${process.pid}(/task/\\d+)?)/fd$`)
  let path = name
  for (let links = 0; links < linksMax; links++) {
    const directory = await realpath(dirname(path))
    const entry = basename(path)
    if (descriptorDirectory.test(directory) && /^\d+$/.test(entry)) return Number(entry)
    const target = await readlink(join(directory, entry)).catch((error: unknown): undefined => {
      // The entry is not a link.
      if (errorCode(error) !== 'EINVAL') throw error
    })
    if (target === undefined) return undefined
    path = resolve(directory, target)
  }
  return undefined
}

/**
 * Opening a named pipe waits for its reader.
 * @param name the target as it was given
 * @throws Failure if the target cannot be opened, or would not receive an intact snapshot
 */
export async function openOutputStream(name: string, target: StreamTarget): Promise<OutputStream> {
  await using resources = new AsyncDisposableStack()
  let descriptor: number
  let stats: Stats
  try {
    descriptor = typeof target === 'number' ? target : resources.use(await open(target, constants.O_WRONLY)).fd
    stats = fstatSync(descriptor)
  } catch (cause) {
    throw new Failure(ExitCode.Error, `cannot open ${name}: ${errorMessage(cause)}`, { cause })
  }
  if (isatty(descriptor))
    throw badArguments(`${name} is a terminal, which would damage the snapshot: redirect it to a file or a pipe`)
  if (receivesMessages(stats))
    throw badArguments(`${name} also receives standard error, whose messages would damage the snapshot: remove 2>&1`)
  const owned = resources.move()
  return {
    async write(chunks) {
      for await (const chunk of chunks) await writeAll(descriptor, chunk)
      if (stats.isFile() || stats.isBlockDevice()) await promisify(fsync)(descriptor)
    },
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  }
}

/** A script may send both the snapshot and the messages to `/dev/null`. */
function receivesMessages(stats: Stats): boolean {
  const { dev, ino } = fstatSync(standardError)
  return !stats.isCharacterDevice() && stats.dev === dev && stats.ino === ino
}

async function writeAll(descriptor: number, chunk: Buffer): Promise<void> {
  for (let at = 0; at < chunk.length;) {
    try {
      const { bytesWritten } = await promisify(write)(descriptor, chunk, at)
      at += bytesWritten
    } catch (error) {
      // Node.js puts the pipe of its standard output into non-blocking mode.
      if (errorCode(error) !== 'EAGAIN') throw error
      await sleep(realClock, fullPipeWaitMs)
    }
  }
}
