/**
 * Implements `--enable-log-rotation`, and is loaded only with that flag. Unlike the audit log's file, this one is written
 * synchronously, so that the last lines before an exit are not lost.
 */
import {
  closeSync,
  existsSync,
  fstatSync,
  mkdirSync,
  openSync,
  renameSync,
  type Stats,
  statSync,
  writeSync,
} from 'node:fs'
import { dirname } from 'node:path'
import { createLoggerTo, type Logger, type LoggerOptions } from './log.ts'
import { chooseBackupPath, cleanUpBackups, copyPermissions, type LogRotation } from './log-backups.ts'
import { DescriptorSink, type LogSink, openFile, openOutputs } from './log-sink.ts'

/** Like `createLogger`, but rotates regular files, and creates their directory as etcd does. */
export function createRotatingLogger(
  options: LoggerOptions & { readonly outputs: readonly string[] },
  rotation: LogRotation,
): Logger {
  const openPath = (path: string): LogSink => {
    if (statSync(path, { throwIfNoEntry: false })?.isFile() === false) return openFile(path)
    // The warning is deferred, because the sink may be in the middle of a write.
    const onError = (error: unknown): void =>
      queueMicrotask(() => logger.warn('cannot rotate the log file', { path, error }))
    const file = new RotatingLogFile(path, rotation, options.wallMs ?? Date.now, onError)
    return new DescriptorSink(
      (bytes) => file.write(bytes),
      () => file.close(),
    )
  }
  const logger = createLoggerTo(openOutputs(options.outputs, openPath), options)
  return logger
}

class RotatingLogFile {
  readonly #path: string
  readonly #rotation: LogRotation
  readonly #wallMs: () => number
  readonly #onError: (error: unknown) => void
  #descriptor: number
  #isInsideLine = false
  #isFailing = false
  #cleanup = Promise.resolve()

  constructor(path: string, rotation: LogRotation, wallMs: () => number, onError: (error: unknown) => void) {
    this.#path = path
    this.#rotation = rotation
    this.#wallMs = wallMs
    this.#onError = onError
    this.#descriptor = this.#open(0o600)
  }

  /** Writes a line, or the rest of one, and returns the number of bytes written. */
  write(bytes: Uint8Array): number {
    const { size } = fstatSync(this.#descriptor)
    if (size > 0 && size + bytes.length > this.#rotation.maxBytes && !this.#isInsideLine) this.#rotate()
    const written = writeSync(this.#descriptor, bytes)
    this.#isInsideLine = written < bytes.length
    return written
  }

  close(): void {
    closeSync(this.#descriptor)
  }

  #open(mode: number): number {
    mkdirSync(dirname(this.#path), { recursive: true })
    const descriptor = openSync(this.#path, 'a', mode)
    this.#cleanup = this.#cleanup
      .then(() => cleanUpBackups(this.#path, this.#rotation, this.#wallMs()))
      .catch(this.#onError)
    return descriptor
  }

  /** A failure is reported, but the rotation has succeeded. */
  #keepPermissions(original: Stats): void {
    try {
      copyPermissions(original, this.#descriptor)
    } catch (error) {
      this.#onError(error)
    }
  }

  /** After a failure, lines still go to the open file, and each one retries the rotation. */
  #rotate(): void {
    try {
      if (existsSync(this.#path)) renameSync(this.#path, chooseBackupPath(this.#path, this.#rotation, this.#wallMs()))
      const previous = this.#descriptor
      const original = fstatSync(previous)
      this.#descriptor = this.#open(original.mode)
      closeSync(previous)
      this.#isFailing = false
      this.#keepPermissions(original)
    } catch (error) {
      if (!this.#isFailing) this.#onError(error)
      this.#isFailing = true
    }
  }
}
