/** `revert`: restores the keys under a prefix to their state at a revision. */
import { ExplorerService } from '../../generated/keelson/explorer.ts'
import { badArguments } from '../command-line/failure.ts'
import { integer } from '../command-line/flags.ts'
import { command } from './shared/command.ts'
import { callExplorer, parseKeyArgument } from './shared/explorer.ts'
import { checkRevertArguments, editReport, rejectAmbiguousPrefix, revertFlags } from './shared/revert.ts'

export const revert = command({
  name: 'revert',
  usage: 'revert [options] <prefix> --to-revision <revision>',
  summary: 'Restores the keys under a prefix to their state at a revision',
  description: `Restores changed and deleted keys, and deletes newly created ones, in a single transaction. This creates a new revision,
so a revert can itself be reverted. If one of these keys changes concurrently, nothing is written.`,
  flags: {
    'to-revision': integer('the revision to restore'),
    ...revertFlags,
  },
  async run({ session, flags, args, given }) {
    const key = checkRevertArguments(session, args, flags, given)
    const revision = flags['to-revision']
    if (revision < 1)
      throw badArguments('revert needs --to-revision, 1 or higher: keelsonctl history shows those of a key')
    const value = {
      key: parseKeyArgument(key),
      prefix: !flags.exact,
      revision,
      dropEndedLeases: flags['drop-ended-leases'],
    }
    const edit = { case: 'revert', value } as const
    const preview = await callExplorer(session, ExplorerService.methods.preview, { edit })
    if (flags['dry-run']) return session.print(editReport(session, preview, true))
    if (flags.digest === '') rejectAmbiguousPrefix(session, value.key, preview)
    const applied = await callExplorer(session, ExplorerService.methods.apply, {
      edit,
      digest: flags.digest || preview.digest,
    })
    await session.print(editReport(session, applied, false))
  },
})
