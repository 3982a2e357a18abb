/** Converts RocksDB's error strings into StorageErrors with a failure kind, a directory and a remedy. */
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { errorCode } from '../../../platform/io/files.ts'
import { damageError, readError } from '../damage.ts'
import { StorageError, writeFailedError } from '../storage-error.ts'

const corruptionPattern = /^Corruption|No such file or directory/
/**
 * The package exposes only the text of RocksDB's status, which names the call that failed. A failed read is a read error
 * whatever its errno, but an open also fails for reasons that are not the disk's.
 */
const readErrorPattern = /While p?read|While open.* read.*(Input\/output|I\/O) error/i
const lockedPattern = /While lock file|lock hold by current process/
const notWritablePattern =
  /Permission denied|Read-only file system|Not a directory|Operation not permitted|No space left/

/** RocksDB also calls a newer format corruption, but `recoverDatabase` has rejected such files before the open. */
function toDamage(error: Error, directory: string): StorageError | undefined {
  const { message } = error
  if (readErrorPattern.test(message)) return readError(directory, message, error)
  return corruptionPattern.test(message) ? damageError(directory, message, error) : undefined
}

export function translateOpenError(error: Error, directory: string): StorageError {
  const { message } = error
  if (lockedPattern.test(message)) return lockedBy(findLockHolder(join(directory, 'LOCK')), directory, error)
  if (notWritablePattern.test(message)) return notWritableError(directory, error)
  return (
    toDamage(error, directory) ??
    new StorageError('ReadFailed', directory, `cannot open the state in ${directory}: ${message}`, error)
  )
}

/** Builds the errors of one engine's reads, and reports each failure of the storage to `onFailure`. */
export class ReadErrors {
  readonly #directory: string
  readonly #onFailure: (error: StorageError) => void

  constructor(directory: string, onFailure: (error: StorageError) => void) {
    this.#directory = directory
    this.#onFailure = onFailure
  }

  /** Returns errors that do not come from RocksDB unchanged. */
  translate(error: unknown): unknown {
    const translated = translateReadError(error, this.#directory)
    if (translated !== error && translated instanceof StorageError) this.#onFailure(translated)
    return translated
  }

  corruption(what: string): StorageError {
    const error = damageError(this.#directory, what)
    this.#onFailure(error)
    return error
  }
}

function translateReadError(error: unknown, directory: string): unknown {
  if (!(error instanceof Error) || error.name !== 'Error') return error
  return (
    toDamage(error, directory) ??
    new StorageError('ReadFailed', directory, `cannot read from ${directory}: ${error.message}`, error)
  )
}

export function translateWriteError(error: unknown, directory: string): unknown {
  if (!(error instanceof Error) || error.name !== 'Error') return error
  return toDamage(error, directory) ?? writeFailedError(directory, error.message, error)
}

export function notWritableError(directory: string, cause: Error): StorageError {
  const text =
    `cannot write to ${directory} (${cause.message}): ` +
    `it must be owned by the user running this process (uid ${process.getuid?.() ?? 'unknown'}) and have free space. ` +
    "Check that with 'ls -ln' and 'df', and change the owner with 'chown -R'"
  return new StorageError('NotWritable', directory, text, cause)
}

function lockedBy(pid: number | undefined, directory: string, cause: Error): StorageError {
  const holder = pid === undefined ? 'another process' : pid === process.pid ? 'this process' : `pid ${pid}`
  const text = `${directory} is in use by ${holder}: stop it, or choose another directory`
  return new StorageError('Locked', directory, text, cause)
}

/**
 * Returns the pid that holds an fcntl lock on `path`, according to proc_locks(5), or undefined if it cannot be
 * determined.
 */
function findLockHolder(path: string): number | undefined {
  try {
    const { ino } = statSync(path)
    // 1: POSIX  ADVISORY  WRITE 4242 08:01:1311 0 EOF
    for (const line of readFileSync('/proc/locks', 'utf8').split('\n')) {
      const [, kind, , , pid, file] = line.split(/ +/)
      if (kind === 'POSIX' && file?.split(':')[2] === String(ino)) return Number(pid)
    }
  } catch (error) {
    if (errorCode(error) === undefined) throw error
  }
  return undefined
}
