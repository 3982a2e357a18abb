/**
 * Detects an incomplete etcd data directory: a database without its WAL, or a WAL without its database. A new cluster
 * started there would look healthy but be empty, so startup fails with a hint on where to find the missing part.
 */
import { dirname } from 'node:path'
import type { Files } from '../../../platform/io/files.ts'
import { BoltCorruptError, BoltReader } from '../../../storage/etcd-files/bolt/reader.ts'
import { etcdLogFiles } from '../../../storage/etcd-files/etcd-wal.ts'
import { etcdDatabasePath, importedDatabasePath, walDirectory } from '../data-files.ts'
import type { DataDirectory } from '../directory/data-directory.ts'
import type { EtcdData } from './import-etcd-data.ts'

/**
 * Checks a directory that Keelson has not used before.
 * @returns the etcd data to import, or undefined if there is none, or only an unused database without a WAL
 * @throws Error that names the missing part
 */
export async function requireCompleteEtcdData(
  files: Files,
  directory: DataDirectory,
  found: EtcdData | undefined,
): Promise<EtcdData | undefined> {
  await rejectEarlierImport(files, directory)
  if (found === undefined) {
    await rejectMemberDirectory(files, directory)
    return undefined
  }
  const { database, log } = found
  const bytes = (await files.stat(database))?.bytes
  if (bytes === undefined) {
    throw new Error(
      `${directory.wal} contains an etcd log, but its database ${database} is missing. Restore it, or start etcd once more and stop it ` +
        'with SIGTERM: etcd rebuilds the database if the log is complete',
    )
  }
  if (log.length > 0) return found
  if (await isUnused(files, database, bytes)) return undefined
  throw new Error(
    `${database} is an etcd database, but its log is missing: there is none in ${directory.wal}. ${await missingWalHint(files, directory)} ` +
      `If the log is lost, keep this file and restore it into a new data directory: ` +
      `keelsonctl snapshot restore ${database} --skip-hash-check --data-dir NEW`,
  )
}

/** Fails if a member was imported into this directory, and has lost its files. A new cluster would hide that loss. */
async function rejectEarlierImport(files: Files, { member, wal }: DataDirectory): Promise<void> {
  const imported = importedDatabasePath(member)
  if (!(await holdsData(files, imported)) || (await holdsData(files, etcdDatabasePath(member)))) return
  throw new Error(
    `${imported} is etcd's database from before an import, but the log that Keelson has written since is missing: there is none in ${wal}. ` +
      'Check --wal-dir, or restore a backup. To return to the data from before the import: ' +
      `keelsonctl snapshot restore ${imported} --skip-hash-check --data-dir NEW`,
  )
}

async function holdsData(files: Files, database: string): Promise<boolean> {
  return !(await isUnused(files, database, (await files.stat(database))?.bytes ?? 0))
}

/** A failed first start of etcd leaves a database with no members and no keys, and no WAL. */
async function isUnused(files: Files, database: string, bytes: number): Promise<boolean> {
  if (bytes === 0) return true
  const file = await files.open(database, { mode: 'read' })
  try {
    const bolt = await BoltReader.open(file, bytes)
    return (await bolt.last('members')) === undefined && (await bolt.last('key')) === undefined
  } catch (error) {
    // A damaged database may still be the only copy of the data.
    if (error instanceof BoltCorruptError) return false
    throw error
  } finally {
    await file.close()
  }
}

async function missingWalHint(files: Files, { member, wal }: DataDirectory): Promise<string> {
  const defaultWal = walDirectory(member)
  if (defaultWal !== wal && (await etcdLogFiles(files, defaultWal)).length > 0)
    return `It is in ${defaultWal}: start without --wal-dir.`
  return 'If etcd ran with --wal-dir, pass the same value. If only the database was copied, copy the wal directory too.'
}

/** Fails if `--data-dir` points to etcd's `member` directory instead of its parent. */
async function rejectMemberDirectory(files: Files, { path }: DataDirectory): Promise<void> {
  const database = (await files.stat(etcdDatabasePath(path))) ?? (await files.stat(importedDatabasePath(path)))
  if (database === undefined) return
  throw new Error(`${path} is the \`member\` subdirectory of an etcd data directory: use --data-dir=${dirname(path)}`)
}
