import { errorMessage } from '../../../base/error-message.ts'
import { formatTime } from '../../../base/human-time.ts'
import { openSnapshotStore } from '../../../operations/backup/open-store.ts'
import { findStreamTarget, openOutputStream } from '../../../operations/backup/output-stream.ts'
import { defaultStoreFlags, isS3 } from '../../../operations/backup/snapshot-store.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { bool } from '../../../platform/command-line/flags.ts'
import { command } from '../shared/command.ts'
import {
  archiveHelp,
  describeChoice,
  formatCompleteUntil,
  openState,
  pointFlags,
  readFlags,
  readPointFlags,
  timeHelp,
  withReplay,
} from './flags.ts'

export const archiveRestore = command({
  name: 'restore',
  usage: 'archive restore <archive> <filename> [--to-time <time> | --to-revision <revision>]',
  summary: 'Writes a snapshot of an archived time or revision',
  takesFile: true,
  description: `Writes a snapshot that 'snapshot restore' and etcdutl accept. Without a time or revision, it holds the newest archived state.
If several clusters could have that state, the command fails and lists a --cluster flag for each.
Does not need a server, and does not overwrite an existing file. If <filename> is - for standard output, a pipe, a device, or a
link to one of them, the snapshot is streamed there, and all messages go to standard error.

${timeHelp}

${archiveHelp}`,
  flags: {
    ...readFlags,
    ...pointFlags,
    'allow-stale-users': bool('restore a revision even if users or roles changed at an unknown point of its outage'),
  },
  async run({ session, flags, args, given }) {
    session.rejectFormats('fields', 'protobuf', 'table')
    const [location, file] = args
    if (location === undefined || !file || args.length > 2)
      throw badArguments('archive restore expects two arguments, the archive and the file to write')
    const point = readPointFlags(flags, given)
    const keysOnly = flags['allow-stale-users']
    if (keysOnly && point.revision === undefined) throw badArguments('--allow-stale-users needs --to-revision')
    const flagsFor = (name: string, other: string): typeof defaultStoreFlags =>
      isS3(name) || !isS3(other) ? flags : defaultStoreFlags
    const target = await findStreamTarget(file)
    await using stream = target === undefined ? undefined : await openOutputStream(file, target)
    if (stream !== undefined) session.printOnlyToStderr()
    const {
      root,
      archive,
      point: end,
    } = await openState(
      location,
      { ...flagsFor(location, file), identity: flags.identity, cluster: flags.cluster },
      session,
      point,
    )
    const store = await openSnapshotStore(file, flagsFor(file, location), session.environment)
    if (stream === undefined && (await store.exists(file)))
      throw badArguments(`${file} exists: remove it, or choose another name`)
    const { buildSnapshot } = await import('../../../operations/archive/restore.ts')
    const { readHighestRevision } = await import('../../../operations/archive/branches.ts')
    const highestRevision = await readHighestRevision(root)
    const reached = await withReplay(archive, { ...end, keysOnly }, async (replay) => {
      let readError: unknown
      async function* chunks(): AsyncGenerator<Buffer> {
        try {
          yield* buildSnapshot(replay, highestRevision)
        } catch (error) {
          readError = error
          throw error
        }
      }
      const writing = stream === undefined ? store.write(file, chunks()) : stream.write(chunks())
      await writing.catch((cause: unknown) => {
        throw readError ?? new Error(`could not write ${file}: ${errorMessage(cause)}`, { cause })
      })
      if (replay.lastPollMs !== undefined) {
        session.printStderr(
          `Warning: the archive ends while the archiver was behind. Changes to users, roles and leases after ${formatTime(replay.lastPollMs)} may be missing.`,
        )
      }
      return replay.reached
    })
    const requested = point.timeMs === undefined ? {} : { requested_time: formatTime(point.timeMs) }
    await session.print({
      simple: () => [`Snapshot of ${describeChoice(point, reached)}, saved at ${file}\n`],
      json: () => ({
        file,
        revision: reached.revision,
        time: formatTime(reached.timeMs),
        complete_until: formatCompleteUntil(reached),
        ...requested,
      }),
    })
  },
})
