/**
 * The file that holds a data directory's ID. It lies next to the Raft log, because the ID stands for that log's votes and
 * acknowledgements. It has one line: the ID, the origin's ID, kind and time, and a CRC-32C of these.
 */
import { join } from 'node:path'
import { crc32c } from '../../../base/crc32c.ts'
import type { DirectoryClaim } from '../../../consensus/peer/directory-claim.ts'
import type { Files } from '../../../platform/io/files.ts'
import { replaceFile } from '../../../platform/io/replace-file.ts'
import { walNames } from '../data-files.ts'

/** The origin is a copy of the state's, for a start at which the state does not open. */
export type DirectoryFile = Pick<DirectoryClaim, 'id' | 'origin'>

/** Returns undefined if the file is missing or damaged. */
export async function readDirectoryFile(files: Files, wal: string): Promise<DirectoryFile | undefined> {
  const path = join(wal, walNames.directoryId)
  if ((await files.stat(path)) === undefined) return undefined
  const line = (await files.readFile(path)).toString().trim()
  const [id = '', originId = '', kind = '', timeMs] = line.split(',')
  const file = { id, origin: { id: originId, kind, timeMs: Number(timeMs) } }
  return formatLine(file) === line ? file : undefined
}

export function writeDirectoryFile(files: Files, wal: string, file: DirectoryFile): Promise<void> {
  return replaceFile(files, join(wal, walNames.directoryId), `${formatLine(file)}\n`)
}

/** Call it before a new log takes the place of a deleted one. */
export async function removeDirectoryFile(files: Files, wal: string): Promise<void> {
  const path = join(wal, walNames.directoryId)
  if ((await files.stat(path)) === undefined) return
  await files.unlink(path)
  await files.syncDirectory(wal)
}

function formatLine({ id, origin }: DirectoryFile): string {
  const fields = [id, origin.id, origin.kind, origin.timeMs].join()
  return `${fields},${crc32c(Buffer.from(fields))}`
}
