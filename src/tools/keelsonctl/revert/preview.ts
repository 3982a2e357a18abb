/** The flags, checks and preview that `revert` and `archive revert` share. */
import { ChangeAction, type EditResponse } from '../../../generated/keelson/explorer.ts'
import { badArguments, ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { bool, type FlagValues, text } from '../../../platform/command-line/flags.ts'
import { changesJson, formatChanges, formatKeyOrValue } from '../shared/explorer.ts'
import { headerJson } from '../shared/messages.ts'
import type { Report, Session } from '../shared/session.ts'

export const revertFlags = {
  'dry-run': bool('show the changes without applying them'),
  digest: text('apply only if the changes still match the dry run that printed this digest', ''),
  exact: bool('treat the argument as a single key, not a prefix'),
  all: bool('revert all keys instead of a prefix'),
  'drop-ended-leases': bool('restore keys whose lease no longer exists, without a lease; by default they are skipped'),
  'include-leased': bool(
    'also delete or overwrite keys that now have a lease, such as held locks, and recreate released locks; by default they are skipped',
  ),
}
export type RevertFlags = FlagValues<typeof revertFlags>

export const backupRevertFlags = {
  'only-deleted': bool('only recreate the keys that no longer exist; keep later updates and new keys'),
  'other-cluster': bool('allow a backup of another cluster, such as the one that this cluster was restored from'),
}
export type BackupRevertFlags = FlagValues<typeof revertFlags & typeof backupRevertFlags>

/** Returns the prefix, which is empty with `--all`. */
export function checkRevertArguments(
  session: Session,
  args: readonly string[],
  flags: RevertFlags,
  given: ReadonlySet<string>,
): string {
  session.rejectFormats('fields', 'protobuf', 'table')
  const [key = ''] = args
  // An unset variable in a script must not select all keys.
  if (args.length > 1 || flags.all !== (key === ''))
    throw badArguments('revert needs either one prefix that is not empty, or --all')
  if (given.has('digest') && flags.digest === '')
    throw badArguments('--digest is empty: give the one that --dry-run printed')
  return key
}

/** Throws unless the previewed changes are those that the user means. */
export function checkPreview(session: Session, prefix: string, preview: EditResponse, { digest }: RevertFlags): void {
  if (digest === '') rejectAmbiguousPrefix(session, prefix, preview)
  else if (digest !== preview.digest)
    throw new Failure(ExitCode.Error, 'the keys have changed since the preview, and nothing was written: preview again')
}

/** Rejects an argument that is both a key and a prefix: a user who names /app probably does not mean /apple too. */
function rejectAmbiguousPrefix(session: Session, prefix: string, { changes }: EditResponse): void {
  const other = changes.find(({ key }) => key !== prefix)
  if (prefix.endsWith('/') || other === undefined || !changes.some(({ key }) => key === prefix)) return
  throw badArguments(
    `${formatKeyOrValue(session, prefix)} is a key, and also a prefix of ${formatKeyOrValue(session, other.key)}: ` +
      'add --exact for that key alone, or the --digest of a --dry-run for all of them',
  )
}

export function editReport(
  session: Session,
  { header, changes, unchanged, digest }: EditResponse,
  dryRun: boolean,
): Report {
  const skipped = changes.filter(({ action }) => action === ChangeAction.SKIP).length
  const written = changes.length - skipped
  const released = changes.filter(({ isReleasedLock }) => isReleasedLock).length
  const held = changes.filter(({ hasLiveLease, isReleasedLock }) => hasLiveLease && !isReleasedLock).length
  const ended = skipped - held - released
  const rest = [
    `${unchanged} unchanged`,
    ...(ended > 0 ? [`${ended} skipped because the lease no longer exists`] : []),
    ...(held > 0 ? [`${held} skipped because of a live lease (--include-leased changes such keys too)`] : []),
    ...(released > 0 ? [`${released} skipped as a released lock (--include-leased recreates such keys)`] : []),
  ].join(', ')
  const summary = dryRun
    ? `Dry run: ${written} to change, ${rest}. For exactly these changes: --digest ${digest}`
    : `${written} changed, ${rest}; now at revision ${header?.revision}`
  return {
    simple: () => [formatChanges(session, changes), `${summary}\n`],
    json: () => ({ header: headerJson(header), dry_run: dryRun, changes: changesJson(changes), unchanged, digest }),
  }
}
