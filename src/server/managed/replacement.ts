/**
 * Decides which failures make a pod ask the controller to replace its member.
 *
 * A replacement discards the member's data, so it takes proof of damage. Data from a newer release, a wrong flag or a
 * bug would fail on the new member too, and then on each further pod of a rollout. For those the process exits.
 */
import { errorCode } from '../../platform/io/files.ts'
import { StorageError } from '../../storage/engine/storage-error.ts'
import { WalCorruptError, WalFormatError } from '../../storage/wal/errors.ts'
import { StartupError, startupExitCodes } from '../member/start/startup-error.ts'

/** True if this error of `Host.open` proves that the volume does not hold what the member wrote. */
export function needsReplacement(error: unknown): boolean {
  if (error instanceof WalCorruptError) return !(error instanceof WalFormatError)
  if (error instanceof StartupError) return error.exitCode === startupExitCodes.dataLost
  if (error instanceof StorageError) {
    if (error.failure === 'ReadFailed') return error.message.includes('Input/output error')
    return error.failure === 'Damaged' || error.failure === 'RowsLost' || error.failure === 'TooOld'
  }
  return isBadSector(error)
}

/** True if the disk failed to read a file's contents. */
export function isBadSector(error: unknown): boolean {
  return errorCode(error) === 'EIO' && (error as NodeJS.ErrnoException).syscall === 'read'
}
