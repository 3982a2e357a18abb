import { type Files, readFreeBytes } from '../../../platform/io/files.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { Wal } from '../../../storage/wal/wal.ts'

/**
 * Free space that the log kept for other members never uses. That log exceeds its budget by up to a segment (64 MiB), and the
 * log, RocksDB's flushes and its compactions all write until the budget is recomputed.
 */
export const reservedDiskBytes = 512 * 1024 * 1024

interface KeptLogOptions {
  readonly files: Files
  readonly directory: { readonly wal: string }
  readonly logger: Logger
}

/** Deletes the kept log of a member that is not running or cannot write. A failure is only logged. */
export async function deleteKeptLog({ files, directory, logger }: KeptLogOptions): Promise<void> {
  try {
    const segments = await Wal.deleteCovered({ files, directory: directory.wal })
    if (segments > 0) logger.info('deleted old WAL segments to free disk space', { segments })
  } catch (error) {
    logger.debug('cannot delete old WAL segments', { error })
  }
}

/** Calls `deleteKeptLog` if the log's disk has no spare space. A failure is only logged. */
export async function deleteKeptLogIfDiskIsFull(options: KeptLogOptions): Promise<void> {
  const { files, directory, logger } = options
  try {
    if ((await Wal.exists(files, directory.wal)) && (await readFreeBytes(files, directory.wal)) < reservedDiskBytes)
      await deleteKeptLog(options)
  } catch (error) {
    logger.debug('cannot read the free disk space', { error })
  }
}
