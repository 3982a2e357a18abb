/** The two fatal WAL errors: the data on disk is corrupt, or a write failed. */

import { errorMessage } from '../../base/error-message.ts'
import { errorCode } from '../../platform/io/files.ts'

const rejoinAdvice =
  'Nothing was changed. Restore the file from a copy taken while the member was stopped; or, while a quorum of the ' +
  'other members is healthy, remove this member from the cluster, empty its data directory and add it again'

/** The log on disk is corrupt in a way that a crash cannot explain. If a read has failed, its error is the cause. */
export class WalCorruptError extends Error {
  override readonly name = 'WalCorruptError'
  readonly file: string
  /** The byte offset in `file`. */
  readonly offset: number
  readonly what: string

  constructor(
    { file, offset, what, advice = rejoinAdvice }: { file: string; offset: number; what: string; advice?: string },
    options?: ErrorOptions,
  ) {
    super(`${file} is damaged at byte ${offset}: ${what}. ${advice}.`, options)
    this.file = file
    this.offset = offset
    this.what = what
  }
}

/** The log has a format that this release does not know. A newer release may have written it, so it may be intact. */
export class WalFormatError extends WalCorruptError {
  constructor(location: { file: string; offset: number; what: string }) {
    super({ ...location, advice: 'Start the version of Keelson that wrote it, or a newer one' })
  }
}

/**
 * A write or sync failed, and the log rejects further writes until the member restarts. A retry would prove nothing,
 * because the kernel may have dropped the data and cleared the error. No acknowledged write is lost.
 */
export class WalWriteError extends Error {
  override readonly name = 'WalWriteError'
  readonly file: string
  /** True if the disk is full or over quota. The member can be restarted once space is available. */
  readonly diskFull: boolean

  constructor(file: string, cause: unknown) {
    const diskFull = errorCode(cause) === 'ENOSPC' || errorCode(cause) === 'EDQUOT'
    const reason = errorMessage(cause)
    const advice = diskFull
      ? 'The disk is full: free some space, and restart the member if it has exited'
      : 'Check the disk, then start the member again'
    super(`cannot write the Raft log ${file}: ${reason}. ${advice}; nothing acknowledged is lost.`, { cause })
    this.file = file
    this.diskFull = diskFull
  }
}

/** The log was used after it was closed. */
export class WalClosedError extends Error {
  override readonly name = 'WalClosedError'

  constructor(directory: string) {
    super(`the Raft log in ${directory} is closed`)
  }
}
