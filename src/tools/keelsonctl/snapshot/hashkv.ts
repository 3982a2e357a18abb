import { storeHelp } from '../../../operations/backup/snapshot-store.ts'
import { ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { integer } from '../../../platform/command-line/flags.ts'
import { RequestError } from '../../../rules/errors.ts'
import { singleArgument } from '../shared/arguments.ts'
import { command } from '../shared/command.ts'
import { withSnapshotFile } from './file.ts'
import { directoryHelp, sourceFlags } from './source.ts'

export const snapshotHashKv = command({
  name: 'hashkv',
  usage: 'snapshot hashkv <filename>',
  summary: 'Hashes the keys and history in a snapshot file',
  description: `Computes the same hash as 'endpoint hashkv' from a file written by 'snapshot save'. Equal hashes at the same revision mean
equal keys with equal histories. Prints the hash, hash revision and compact revision. Does not need a server.

${directoryHelp}

${storeHelp}`,
  takesFile: true,
  flags: { ...sourceFlags, rev: integer('hash the history up to this revision; 0 for all of it') },
  async run({ session, args, flags }) {
    session.rejectFormats('fields', 'protobuf')
    const path = singleArgument(args, 'snapshot hashkv requires exactly one argument')
    const { hashStoredRows } = await import('../../../state/mvcc/hash/hash-kv.ts')
    const { hash, hashRevision, compactRevision } = await withSnapshotFile(path, flags, session, async (file) => {
      const { openSnapshotDatabase } = await import('../../../state/etcd-database/open-snapshot.ts')
      await file.verify()
      const yieldToLoop = () => new Promise<void>((resolve) => setImmediate(resolve))
      await using database = await openSnapshotDatabase(file)
      return await hashStoredRows(database, flags.rev, yieldToLoop)
    }).catch((error: Error) => {
      // The requested revision is invalid, not the file.
      if (!(error.cause instanceof RequestError)) throw error
      throw new Failure(ExitCode.Error, error.cause.message.replace('etcdserver: ', ''), { cause: error.cause })
    })
    const cells = [hash, hashRevision, compactRevision].map(String)
    await session.print({
      simple: () => [`${cells.join(', ')}\n`],
      json: () => ({ hash, hashRevision, compactRevision }),
      table: () => ({ headers: ['Hash', 'Hash Revision', 'Compact Revision'], rows: [cells] }),
    })
  },
})
