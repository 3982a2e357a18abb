/**
 * A value built from files and rebuilt when they change, without a restart.
 *
 * Each access checks the files (one `stat` each, about ten microseconds in total) and rereads them if any has changed.
 * That detects a Kubernetes volume swapping a symbolic link, `mv` replacing the inode, and a file overwritten in place.
 * While the files are unusable, the previous value is kept. This covers the moment when a certificate has been
 * replaced, but its key has not.
 */

import { statSync } from 'node:fs'
import { errorMessage } from '../../base/error-message.ts'
import { isResourceShortage } from '../io/files.ts'
import { readInputFile } from '../io/input-file.ts'
import { hasOpenBlock } from './pem.ts'

/** The part of a logger that reloads need. The client library has no logger. */
export interface ReloadLog {
  info(message: string, fields: { readonly files: string[] }): void
  warn(message: string, fields: { readonly error: unknown }): void
}

export interface NamedFile {
  /** The flag that names the file, including its dashes. */
  readonly flag: string
  readonly path: string
  /** Replaces the default limit of input files. */
  readonly bytesMax?: number
}

export interface WatchedFilesOptions<Value> {
  readonly files: readonly NamedFile[]
  /**
   * Receives the contents in the order of `files`.
   * @throws Error that names the unusable file
   */
  readonly build: (contents: readonly Buffer[]) => Value
  readonly log: ReloadLog
}

export class WatchedFiles<Value> {
  readonly #options: WatchedFilesOptions<Value>
  #value: Value
  /** The files' fingerprint when they were last found to be usable or unusable. */
  #lastFingerprint: string
  /** The files that ended with a whole block when the value was built. */
  #completeFiles: readonly NamedFile[] = []
  #hasFailed = false

  /** @throws Error that names the flag and the unusable file */
  constructor(options: WatchedFilesOptions<Value>) {
    this.#options = options
    // Take the fingerprint before reading, so that a change in between is detected next time.
    this.#lastFingerprint = this.#fingerprint()
    this.#value = this.#read()
  }

  /** The value built from the current files, or from the last usable ones. It is the same object until they change. */
  get current(): Value {
    return this.#refresh()
  }

  /** Checks the files, and returns true if they are unusable, so that `current` comes from earlier ones. */
  isStale(): boolean {
    this.#refresh()
    return this.#hasFailed
  }

  #refresh(): Value {
    const fingerprint = this.#fingerprint()
    if (fingerprint === this.#lastFingerprint) return this.#value
    const { files, log } = this.#options
    try {
      this.#value = this.#read()
      this.#hasFailed = false
      log.info('read changed TLS files', { files: files.map(({ path }) => path) })
    } catch (error) {
      this.#hasFailed = true
      log.warn('changed TLS files are unusable; keeping the previous ones', { error })
      if (isResourceShortage(error)) return this.#value
    }
    this.#lastFingerprint = fingerprint
    return this.#value
  }

  #fingerprint(): string {
    return this.#options.files.map(({ path }) => fileFingerprint(path)).join('\n')
  }

  /** Rejects a file that was complete and now ends inside a block. At startup, such a file is accepted, as in Go. */
  #read(): Value {
    const { files, build } = this.#options
    const read = files.map((file) => ({ file, bytes: readNamedFile(file) }))
    const complete = read.filter(({ bytes }) => !hasOpenBlock(bytes)).map(({ file }) => file)
    const truncated = this.#completeFiles.find((file) => !complete.includes(file))
    if (truncated !== undefined) throw new Error(`${truncated.flag} ${truncated.path} is truncated`)
    const value = build(read.map(({ bytes }) => bytes))
    this.#completeFiles = complete
    return value
  }
}

function fileFingerprint(path: string): string {
  try {
    const stats = statSync(path, { bigint: true })
    // A pipe, as in `--key <(command)`, can be read only once.
    if (!stats.isFile()) return 'pipe'
    const { dev, ino, size, mtimeNs, ctimeNs } = stats
    return `${dev} ${ino} ${size} ${mtimeNs} ${ctimeNs}`
  } catch (error) {
    // The error is reported once, when the file is read.
    return String(error)
  }
}

/** @throws Error that names the flag and the file */
export function readNamedFile({ flag, path, bytesMax }: NamedFile): Buffer {
  try {
    return readInputFile(path, bytesMax)
  } catch (cause) {
    const error = new Error(`${flag} ${path} cannot be read: ${errorMessage(cause)}`)
    throw Object.assign(error, { code: (cause as NodeJS.ErrnoException).code })
  }
}
