/**
 * Renames etcd's database once a member exists in its directory.
 *
 * The member never updates `member/snap/db`. A site's job that copies that file would keep succeeding, and save the data from
 * before the import. Without the file, the job fails on its first run. The file stays under its new name, because the operator may
 * still need it.
 */
import { dirname } from 'node:path'
import { errorCode, type Files } from '../../../platform/io/files.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { etcdDatabasePath, importedDatabasePath } from '../data-files.ts'
import { forgetKnownBackups, recordKnownBackups } from './known-backups.ts'

/** The member does not need etcd's directory, so these errors must not stop it. */
const unwritableCodes: readonly string[] = ['EACCES', 'EPERM', 'EROFS', 'EBUSY', 'ENOSPC', 'EDQUOT']

/** Call it on every start, after the member's WAL exists. That also covers a crash, and an import by an earlier release. */
export async function renameImportedDatabase(files: Files, member: string, logger: Logger): Promise<void> {
  const database = etcdDatabasePath(member)
  if ((await files.stat(database)) === undefined) return
  // A failed start of etcd creates another database, which must not replace the first.
  let number = 1
  while ((await files.stat(importedDatabasePath(member, number))) !== undefined) number++
  const renamed = importedDatabasePath(member, number)
  try {
    await files.rename(database, renamed)
  } catch (error) {
    if (!unwritableCodes.includes(errorCode(error) ?? '')) throw error
    logger.warn("cannot rename etcd's database file, which is not updated: a backup that copies it holds old data", {
      path: database,
      error,
      advice: "rename the file, and back up with 'keelsonctl snapshot save'",
    })
    return
  }
  await files.syncDirectory(dirname(database))
  // From now on, any database at the old path is a backup that was copied in.
  await forgetKnownBackups(files, member)
  await recordKnownBackups(files, member)
  logger.info("renamed etcd's database file, which is not updated: back up with 'keelsonctl snapshot save'", {
    from: database,
    to: renamed,
  })
}
