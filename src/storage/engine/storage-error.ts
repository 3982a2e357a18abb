/** Storage engine errors. Their messages tell the operator what to do. */

/**
 * - `Closed`: the engine is closed or closing.
 * - `Damaged`: data on disk is corrupt.
 * - `Unreadable`: the disk failed to return a file's contents. This is the only damage that may pass.
 * - `RowsLost`: the row counts do not match the applied record.
 * - `TooOld`: the state is intact, but the log no longer reaches back to it.
 * - `Unsupported`: another version wrote the state, in a format that this one cannot read.
 * - `Locked`: another process has the directory open.
 * - `NotWritable`: the directory cannot be created, read or written.
 * - `NotLoadable`: this Node.js cannot load the native module on this machine.
 * - `WriteFailed`: the disk rejected a write (disk full, I/O error).
 * - `ReadFailed`: a read failed for a reason other than the file, such as a lack of descriptors.
 */
export type StorageFailure =
  | 'Closed'
  | 'Damaged'
  | 'Unreadable'
  | 'RowsLost'
  | 'TooOld'
  | 'Unsupported'
  | 'Locked'
  | 'NotWritable'
  | 'NotLoadable'
  | 'WriteFailed'
  | 'ReadFailed'

export class StorageError extends Error {
  override readonly name = 'StorageError'
  readonly failure: StorageFailure
  /** The engine's directory, or empty if the failure does not involve one. */
  readonly directory: string

  constructor(failure: StorageFailure, directory: string, text: string, cause?: unknown) {
    super(text, cause === undefined ? undefined : { cause })
    this.failure = failure
    this.directory = directory
  }
}

/** The error that permanently fails an engine. See `Engine.failure`. */
export function writeFailedError(directory: string, reason: string, cause?: unknown): StorageError {
  const text = `cannot write to ${directory}: ${reason}. All writes will fail until a restart.`
  return new StorageError('WriteFailed', directory, text, cause)
}

/** A background job has failed although all table files are intact: on a write, or on a read error that has passed. */
export class UnexplainedFailure extends StorageError {
  constructor(directory: string, reason: string) {
    super('WriteFailed', directory, writeFailedError(directory, reason).message)
  }
}

export function newerFormatError(directory: string, what: string): StorageError {
  const text = `the state in ${directory} was written by a newer version (${what}): use that version to open it. If there is none, the file is damaged`
  return new StorageError('Unsupported', directory, text)
}
