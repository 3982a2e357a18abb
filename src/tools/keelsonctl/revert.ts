/** `revert`: restores the keys under a prefix to their state at a revision. */
import { ChangeAction, type EditResponse, ExplorerService } from '../../generated/keelson/explorer.ts'
import { badArguments } from '../command-line/failure.ts'
import { bool, integer, text } from '../command-line/flags.ts'
import { command } from './shared/command.ts'
import { changesJson, explore, formatChanges, formatKeyOrValue, parseKeyArgument } from './shared/explorer.ts'
import { headerJson } from './shared/messages.ts'
import type { Report, Session } from './shared/session.ts'

export const revert = command({
  name: 'revert',
  usage: 'revert [options] <prefix> --to-revision <revision>',
  summary: 'Restores the keys under a prefix to their state at a revision',
  description: `Restores changed and deleted keys, and deletes newly created ones, in a single transaction. This creates a new revision,
so a revert can itself be reverted. If one of these keys changes concurrently, nothing is written.`,
  flags: {
    'to-revision': integer('the revision to restore'),
    'dry-run': bool('show the changes without applying them'),
    digest: text('apply only if the changes still match the dry run that printed this digest', ''),
    exact: bool('treat the argument as a single key, not a prefix'),
    all: bool('revert all keys instead of a prefix'),
    'drop-ended-leases': bool(
      'restore keys whose lease no longer exists, without a lease; by default they are skipped',
    ),
  },
  async run({ session, flags, args, given }) {
    session.rejectFormats('fields', 'protobuf', 'table')
    const [key = ''] = args
    // An unset variable in a script must not select all keys.
    if (args.length > 1 || flags.all !== (key === ''))
      throw badArguments('revert needs either one prefix that is not empty, or --all')
    if (given.has('digest') && flags.digest === '')
      throw badArguments('--digest is empty: give the one that --dry-run printed')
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
    const preview = await explore(session, ExplorerService.methods.preview, { edit })
    if (flags['dry-run']) return session.print(editReport(session, preview, true))
    if (flags.digest === '') rejectAmbiguousPrefix(session, value.key, preview)
    const applied = await explore(session, ExplorerService.methods.apply, {
      edit,
      digest: flags.digest || preview.digest,
    })
    await session.print(editReport(session, applied, false))
  },
})

/**
 * Rejects an argument that is both a key and a prefix: a user who names the key /app probably does not mean /apple too.
 */
function rejectAmbiguousPrefix(session: Session, prefix: string, { changes }: EditResponse): void {
  const other = changes.find(({ key }) => key !== prefix)
  if (prefix.endsWith('/') || other === undefined || !changes.some(({ key }) => key === prefix)) return
  throw badArguments(
    `${formatKeyOrValue(session, prefix)} is a key, and also a prefix of ${formatKeyOrValue(session, other.key)}: ` +
      'add --exact for that key alone, or the --digest of a --dry-run for all of them',
  )
}

function editReport(session: Session, { header, changes, unchanged, digest }: EditResponse, dryRun: boolean): Report {
  const skipped = changes.filter(({ action }) => action === ChangeAction.SKIP).length
  const written = changes.length - skipped
  const rest = `${unchanged} unchanged${skipped > 0 ? `, ${skipped} skipped because the lease no longer exists` : ''}`
  const summary = dryRun
    ? `Dry run: ${written} to change, ${rest}. For exactly these changes: --digest ${digest}`
    : `${written} changed, ${rest}; now at revision ${header?.revision}`
  return {
    simple: () => [formatChanges(session, changes), `${summary}\n`],
    json: () => ({
      header: headerJson(header),
      dry_run: dryRun,
      changes: changesJson(changes),
      unchanged,
      digest,
    }),
  }
}
