import { formatTime } from '../../../base/human-time.ts'
import { storeFlags } from '../../../operations/backup/snapshot-store.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { bool, text } from '../../../platform/command-line/flags.ts'
import { singleArgument } from '../shared/arguments.ts'
import { command } from '../shared/command.ts'
import { archiveHelp, cluster, openBranch, parseFlag } from './flags.ts'

export const archivePrune = command({
  name: 'prune',
  usage: 'archive prune <archive> --keep <count|duration> [--dry-run]',
  summary: 'Deletes old bases and their segments',
  description: `Deletes what 'archive run --keep' would, and prints the oldest point that remains. It works on a full disk and while the
archiver runs. It never deletes the newest base, and deletes nothing unless an intact base with its segments remains.
It works on one branch. Unlike the archiver, it also deletes the generations of a replaced cluster there.

${archiveHelp}`,
  flags: {
    ...storeFlags,
    cluster,
    keep: text('how many bases to keep with their segments, or how long, such as 7d'),
    'dry-run': bool('show what would be deleted'),
  },
  async run({ session, flags, args, given }) {
    session.rejectFormats('fields', 'protobuf', 'table')
    const location = singleArgument(args, 'archive prune expects one argument, the archive')
    if (!given.has('keep')) throw badArguments('archive prune needs --keep, such as --keep 7d or --keep 2')
    const { countFiles, executeDeletion, parseRetention, planDeletion } = await import(
      '../../../operations/archive/retention.ts'
    )
    const retention = parseFlag('keep', flags.keep, parseRetention)
    const archive = await openBranch(location, flags, session)
    const inventory = await (await import('../../../operations/archive/inventory.ts')).Inventory.takeWhole(archive)
    if ((await inventory.findNewestGeneration()) === undefined)
      throw (await import('../../../operations/archive/chain.ts')).noArchiveError(archive)
    const deletion = await planDeletion(inventory, retention, Date.now())
    const files = await countFiles(inventory, deletion)
    if (!flags['dry-run']) await executeDeletion(inventory, deletion)
    const { generations, oldestKept } = deletion
    const oldest = oldestKept && { revision: oldestKept.revision, time: formatTime(oldestKept.timeMs) }
    const verb = flags['dry-run'] ? 'Dry run: would delete' : 'Deleted'
    await session.print({
      simple: () => [
        generations.length === 0 ? 'No generation has expired.\n' : `${verb} generation ${generations.join(', ')}.\n`,
        files === 0 ? '' : `Files: ${files}\n`,
        oldest === undefined ? '' : `The oldest point that remains is revision ${oldest.revision}, ${oldest.time}.\n`,
      ],
      json: () => ({ dry_run: flags['dry-run'], generations, files, ...(oldest && { oldest }) }),
    })
  },
})
