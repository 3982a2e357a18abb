/**
 * Checks a member's own database before RocksDB opens it, and cuts RocksDB's log back to its intact part.
 *
 * RocksDB can abort the process on a damaged table file, which leaves no error to report. Each open therefore appends a
 * byte to a file that a close removes. After a few opens without a close, every block is verified first. Only the file's
 * size and time are read.
 *
 * A bad block need not be the cause of the crashes, and a member that opens keeps its vote. The database therefore stays
 * closed only if the crashes continue after the block was reported.
 */
import { appendFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { Files } from '../../../platform/io/files.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { damageError, findFaultError } from '../damage.ts'
import { newerFormatError, type StorageError } from '../storage-error.ts'
import { findLaterManifests, findOverriddenManifest } from './files/directory.ts'
import { findHole, type LogHole, truncateAtHole } from './files/log.ts'
import { readManifest, readManifestName } from './files/manifest.ts'
import { findNewerFormat } from './files/table.ts'
import { checkTable, sizeOf } from './files/verify.ts'

const uncleanStartsName = 'unclean.starts'
const startsBeforeVerifying = 3
const startsBeforeRejecting = 6
/** Starts that are further apart are no crash loop. Kubernetes waits at most five minutes between two. */
const crashLoopMs = 15 * 60_000

/**
 * The database must exist, and no process may have it open.
 * @returns damage that does not prevent the open
 * @throws StorageError `Damaged` or `Unsupported`, which names the file; or the file system's error
 */
export async function recoverDatabase(directory: string): Promise<StorageError | undefined> {
  const path = join(directory, uncleanStartsName)
  const starts = await countUncleanStarts(path)
  const verifyBlocks = starts >= startsBeforeVerifying
  let hole: LogHole | undefined
  let badBlock: Error | undefined
  const fault = await findFaultError(async () => {
    const manifest = await readManifest(directory)
    if (!manifest.isUsable) throw new Error(`${manifest.name} is damaged at offset ${manifest.bytes}`)
    for (const [name, bytes] of manifest.tables) {
      await rejectNewerTable(directory, name)
      await checkTable(directory, name, bytes, { verifyBlocks: false })
      if (verifyBlocks) badBlock ??= await findFaultError(() => checkTable(directory, name, bytes, { verifyBlocks }))
    }
    if (badBlock !== undefined && starts >= startsBeforeRejecting) throw badBlock
    hole = await findHole(directory, manifest)
  })
  if (fault !== undefined) throw damageError(directory, fault.message, fault)
  if (hole !== undefined) await truncateAtHole(hole)
  await removeUnusedManifests(directory)
  if ((verifyBlocks && badBlock === undefined) || starts === 0) await forgetUncleanStarts(realFiles, directory)
  await appendFile(path, '.', { mode: 0o600 })
  return badBlock && damageError(directory, badBlock.message, badBlock)
}

/**
 * Removes the MANIFEST of an interrupted open, as the next successful one would. RocksDB 9.10 creates a log early in each open.
 * After a second interruption, that log would make the MANIFEST look like another database's, to this release and to earlier ones.
 */
async function removeUnusedManifests(directory: string): Promise<void> {
  const names = await realFiles.list(directory)
  const current = await readManifestName(directory)
  const unused = findOverriddenManifest(names, current) === undefined ? findLaterManifests(names, current) : []
  for (const name of unused) await realFiles.unlink(join(directory, name))
  if (unused.length > 0) await realFiles.syncDirectory(directory)
}

/** RocksDB opens most tables only when it first reads them, and the running member would then take this for damage. */
async function rejectNewerTable(directory: string, name: string): Promise<void> {
  const version = await findNewerFormat(join(directory, name), await sizeOf(directory, name))
  if (version !== undefined) throw newerFormatError(directory, `${name} has format version ${version}`)
}

export function forgetUncleanStarts(files: Files, directory: string): Promise<void> {
  return files.remove(join(directory, uncleanStartsName))
}

async function countUncleanStarts(path: string): Promise<number> {
  if ((await realFiles.stat(path)) === undefined) return 0
  const { size, mtimeMs } = await stat(path)
  return Date.now() - mtimeMs < crashLoopMs ? size : 0
}
