/**
 * Checks that a restore's target directories are empty or contain only the remains of an interrupted restore.
 *
 *   DATA/member.restoring/   becomes `member`
 *   WAL/restoring.*          exists while a restore builds a separate WAL; names the data directory that it belongs to
 *
 * The claim file lets a repeated restore recognize its own WAL and never delete another's. All the information is in
 * the file name, so a crash cannot leave a partial claim.
 */
import { createHash } from 'node:crypto'
import { join, resolve } from 'node:path'
import { isLockName } from '../../../platform/io/directory-lock.ts'
import type { Files } from '../../../platform/io/files.ts'
import { dataNames, walNames } from '../data-files.ts'

/** The entries that a file system puts in the root of a volume, the certificates of `--auto-tls`, and the ID of a deleted log. */
const unrelatedNames = ['lost+found', '.snapshot', '.snapshots', '.zfs', dataNames.certificates, walNames.directoryId]

export interface RestoreDirectories {
  readonly files: Files
  readonly dataDir: string
  /** If empty, the WAL is inside the data directory. */
  readonly walDir: string
}

/**
 * Returns whether the data directory exists.
 * @throws Error if it is not empty
 */
export async function checkEmptyDataDir({ files, dataDir }: RestoreDirectories): Promise<boolean> {
  const found = await files.stat(dataDir)
  if (found === undefined) return false
  const names = found.isDirectory ? await listData(files, dataDir) : [dataDir]
  if (names.every((name) => name === dataNames.restoreStaging)) return true
  throw new Error(`data-dir ${JSON.stringify(dataDir)} not empty or could not be read`)
}

/** Like `checkEmptyDataDir`, for a separate WAL directory. */
export async function checkEmptyWalDir({ files, dataDir, walDir }: RestoreDirectories): Promise<boolean> {
  if (walDir === '' || (await files.stat(walDir)) === undefined) return false
  const names = await listData(files, walDir)
  if (names.length === 0 || names.includes(claimFileName(dataDir))) return true
  throw new Error(`wal-dir ${JSON.stringify(walDir)} exists`)
}

/** Claims and empties a separate WAL directory. Its contents belong to the restore until `removeWalDirClaim`. */
export async function claimWalDir({ files, dataDir, walDir }: RestoreDirectories): Promise<void> {
  if (walDir === '') return
  const claim = claimFileName(dataDir)
  if ((await files.stat(join(walDir, claim))) === undefined) {
    const file = await files.open(join(walDir, claim), { mode: 'create' })
    await file.close()
    await files.syncDirectory(walDir)
  }
  await clearDirectory(files, walDir, [claim])
}

/** Also called at startup, in case a restore was interrupted just before this step. */
export async function removeWalDirClaim({ files, dataDir, walDir }: RestoreDirectories): Promise<void> {
  const claim = join(walDir, claimFileName(dataDir))
  if (walDir === '' || (await files.stat(claim)) === undefined) return
  await files.unlink(claim)
  await files.syncDirectory(walDir)
}

/** Removes a directory's contents, except for lock files and unrelated entries. */
export async function clearDirectory(files: Files, directory: string, except: readonly string[] = []): Promise<void> {
  for (const name of await listData(files, directory)) {
    if (!except.includes(name)) await files.remove(join(directory, name))
  }
}

/** Ignores lock files. A lock is either held, which `lockDirectory` detects, or was left by a dead restore. */
async function listData(files: Files, directory: string): Promise<string[]> {
  return (await files.list(directory)).filter((name) => !isLockName(name) && !unrelatedNames.includes(name))
}

function claimFileName(dataDir: string): string {
  return `restoring.${createHash('sha256').update(resolve(dataDir)).digest('hex').slice(0, 16)}`
}
