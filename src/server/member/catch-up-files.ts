/**
 * The files that only shorten a catch-up: the log that is kept for other members, and an unfinished snapshot. A former member
 * needs neither, so their space is available to the next member on its volume.
 */
import { join } from 'node:path'
import type { Files } from '../../platform/io/files.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { Wal } from '../../storage/wal/wal.ts'
import { memberNames, walDirectory } from './data-files.ts'
import { deleteKeptLog } from './directory/full-disk.ts'
import { measure } from './kept-data.ts'

/**
 * Returns the space that `deleteCatchUpFiles` would free.
 * @throws the file system's error, for example if a running member deletes a segment meanwhile
 */
export async function measureCatchUpFiles(files: Files, member: string): Promise<number> {
  const covered = await Wal.listCovered({ files, directory: walDirectory(member) })
  const logBytes = covered.reduce((sum, { next }) => sum + next.previousBytes, 0)
  return logBytes + (await measure(files, join(member, memberNames.deliveredFiles)))
}

/** The member must not be running. A failure is only logged. */
export async function deleteCatchUpFiles(files: Files, member: string, logger: Logger): Promise<void> {
  await deleteKeptLog({ files, directory: { wal: walDirectory(member) }, logger })
  await files
    .remove(join(member, memberNames.deliveredFiles))
    .catch((error: unknown) => logger.warn('cannot delete the files of an unfinished snapshot', { error }))
}
