import { errorMessage } from '../../../base/error-message.ts'
import { formatTime } from '../../../base/human-time.ts'
import { defaultStoreFlags, isS3, openSnapshotStore, storeFlags } from '../../backup/snapshot-store.ts'
import { badArguments } from '../../command-line/failure.ts'
import { command } from '../shared/command.ts'
import { archiveHelp, openArchive, pointFlags, readPointFlags, timeHelp, withReplay } from './flags.ts'

export const archiveRestore = command({
  name: 'restore',
  usage: 'archive restore <archive> <filename> [--to-time <time> | --to-revision <revision>]',
  summary: 'Writes a snapshot of an archived time or revision',
  takesFile: true,
  description: `Writes a snapshot that 'snapshot restore' and etcdutl accept. Without a time or revision, it holds the newest archived state.
Does not need a server, and does not overwrite an existing file.

${timeHelp}

${archiveHelp}`,
  flags: { ...storeFlags, ...pointFlags },
  async run({ session, flags, args, given }) {
    session.rejectFormats('fields', 'protobuf', 'table')
    const [location, file] = args
    if (location === undefined || !file || args.length > 2)
      throw badArguments('archive restore expects two arguments, the archive and the file to write')
    const point = readPointFlags(flags, given)
    const flagsFor = (name: string, other: string): typeof defaultStoreFlags =>
      isS3(name) || !isS3(other) ? flags : defaultStoreFlags
    const archive = await openArchive(location, flagsFor(location, file), session)
    const store = await openSnapshotStore(file, flagsFor(file, location), session.environment)
    if (await store.exists(file)) throw badArguments(`${file} exists: remove it, or choose another name`)
    const { buildSnapshot } = await import('../../archive/restore.ts')
    const { revision, timeMs } = await withReplay(archive, point, async (replay) => {
      await store.write(file, buildSnapshot(replay)).catch((cause: unknown) => {
        throw new Error(`could not write ${file}: ${errorMessage(cause)}`, { cause })
      })
      return replay.reached
    })
    await session.print({
      simple: () => [`Snapshot of revision ${revision}, archived at ${formatTime(timeMs)}, saved at ${file}\n`],
      json: () => ({ file, revision, time: formatTime(timeMs) }),
    })
  },
})
