/**
 * Notices restored data in the places where a member never reads it: `member/snap/db`, and `member/member`, which
 * `cp -r` and `mv` create if their target exists.
 *
 * An earlier release left etcd's database there after an import, and ignored both places. The member therefore records what
 * it first found there, in the name of an empty file, which a crash cannot tear: `member/known.<database>.<nested>`.
 */
import { join } from 'node:path'
import { crc32c } from '../../../base/crc32c.ts'
import { errorCode, type Files, isDataLoss } from '../../../platform/io/files.ts'
import { BoltCorruptError, BoltReader } from '../../../storage/etcd-files/bolt/reader.ts'
import { etcdDatabasePath, memberDirectory, memberNames } from '../data-files.ts'

const absent = 'none'
const unreadable = 'unreadable'

/** Returns the paths whose data has appeared or changed since `recordKnownBackups`. */
export async function findNewBackups(files: Files, member: string): Promise<string[]> {
  const known = (await findRecord(files, member))?.slice(memberNames.knownBackupPrefix.length).split('.')
  if (known === undefined) return []
  const places = await inspectPlaces(files, member)
  return places.filter(({ content }, i) => isNew(content, known[i])).map(({ path }) => path)
}

/** Damage or a change of permissions must not stop a member that does not need the file. */
function isNew(content: string, known: string | undefined): boolean {
  if (content === unreadable) return known === absent
  return content !== absent && content !== known && known !== unreadable
}

/** Does nothing if there is a record. */
export async function recordKnownBackups(files: Files, member: string): Promise<void> {
  if ((await findRecord(files, member)) !== undefined) return
  const name =
    memberNames.knownBackupPrefix + (await inspectPlaces(files, member)).map(({ content }) => content).join('.')
  await (await files.open(join(member, name), { mode: 'create' })).close()
}

/** Call before a new member is created in the directory, or before the places are recorded again. */
export async function forgetKnownBackups(files: Files, member: string): Promise<void> {
  const name = await findRecord(files, member)
  if (name !== undefined) await files.unlink(join(member, name))
}

async function findRecord(files: Files, member: string): Promise<string | undefined> {
  return (await files.list(member)).find((name) => name.startsWith(memberNames.knownBackupPrefix))
}

async function inspectPlaces(files: Files, member: string): Promise<{ path: string; content: string }[]> {
  const database = etcdDatabasePath(member)
  const nested = memberDirectory(member)
  return [
    { path: database, content: await hashLastRevision(files, database) },
    { path: nested, content: (await files.stat(nested)) === undefined ? absent : 'nested' },
  ]
}

/** Unlike a hash of the file, this value survives a failed start of etcd on the directory. */
async function hashLastRevision(files: Files, database: string): Promise<string> {
  const bytes = (await files.stat(database))?.bytes ?? 0
  if (bytes === 0) return absent
  try {
    const file = await files.open(database, { mode: 'read' })
    const last = await BoltReader.open(file, bytes)
      .then((bolt) => bolt.last('key'))
      .finally(() => file.close())
    return last === undefined ? absent : crc32c(last.value, crc32c(last.key)).toString(16)
  } catch (error) {
    if (error instanceof BoltCorruptError || isDataLoss(error) || errorCode(error) === 'EACCES') return unreadable
    throw error
  }
}
