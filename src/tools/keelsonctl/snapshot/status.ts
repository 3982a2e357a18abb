import { formatByteSize } from '../../../base/format-size.ts'
import { storeHelp } from '../../../operations/backup/snapshot-store.ts'
import { singleArgument } from '../shared/arguments.ts'
import { command } from '../shared/command.ts'
import { field } from '../shared/fields.ts'
import type { Report } from '../shared/session.ts'
import { withSnapshotFile } from './file.ts'
import { directoryHelp, sourceFlags } from './source.ts'

interface SnapshotStatus {
  /** The CRC-32C of all buckets, as computed by etcdutl. Useful for telling files apart. */
  readonly hash: number
  readonly revision: number
  /** The number of live keys. */
  readonly keys: number
  readonly bytes: number
  readonly version: string
}

export const snapshotStatus = command({
  name: 'status',
  usage: 'snapshot status <filename>',
  summary: 'Verifies a snapshot file and shows its status',
  description: `Reads a whole Keelson or etcd snapshot file and verifies its SHA-256. Prints its hash, revision, number of keys, size
and storage version, as 'etcdutl snapshot status' does. Does not need a server.

${directoryHelp}

${storeHelp}`,
  takesFile: true,
  flags: sourceFlags,
  async run({ session, args, flags }) {
    session.rejectFormats('protobuf')
    const path = singleArgument(args, 'snapshot status requires exactly one argument')
    const status = await withSnapshotFile(path, flags, session, async (file) => {
      const { describeDatabase } = await import('../../../state/etcd-database/describe.ts')
      const { openSnapshotDatabase } = await import('../../../state/etcd-database/open-snapshot.ts')
      await file.verify()
      await using database = await openSnapshotDatabase(file)
      const { hash, revision, keys } = await describeDatabase(database)
      return { hash, revision, keys, bytes: file.databaseBytes, version: database.storageVersion }
    })
    await session.print(statusReport(status))
  },
})

export function statusReport({ hash, revision, keys, bytes, version }: SnapshotStatus): Report {
  const cells = [hash.toString(16), String(revision), String(keys), formatByteSize(bytes), version]
  return {
    simple: () => [`${cells.join(', ')}\n`],
    json: () => ({ hash, revision, totalKey: keys, totalSize: bytes, version }),
    fields: () =>
      field('Hash', hash) +
      field('Revision', revision) +
      field('Keys', keys) +
      field('Size', bytes) +
      field('Version', version),
    table: () => ({ headers: ['Hash', 'Revision', 'Total Keys', 'Total Size', 'Version'], rows: [cells] }),
  }
}
