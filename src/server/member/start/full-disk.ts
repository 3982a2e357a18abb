import { type Files, readFreeBytes } from '../../../platform/io/files.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { Wal } from '../../../storage/wal/wal.ts'

/**
 * Free space that the log kept for other members never uses. That log exceeds its budget by up to a segment (64 MiB), and the
 * log, RocksDB's flushes and its compactions all write until the budget is recomputed.
 */
export const reservedDiskBytes = 512 * 1024 * 1024

/** Deletes the kept log of a member that is not running or cannot write, if its disk has no spare space. */
export async function deleteKeptLogIfDiskIsFull(options: {
  readonly files: Files
  readonly directory: { readonly wal: string }
  readonly logger: Logger
}): Promise<void> {
  const { files, directory, logger } = options
  try {
    if (!(await Wal.exists(files, directory.wal)) || (await readFreeBytes(files, directory.wal)) >= reservedDiskBytes)
      return
    const segments = await Wal.deleteCovered({ files, directory: directory.wal })
    if (segments > 0) logger.info('deleted old WAL segments, because the disk is nearly full', { segments })
  } catch (error) {
    logger.debug('cannot delete old WAL segments', { error })
  }
}
