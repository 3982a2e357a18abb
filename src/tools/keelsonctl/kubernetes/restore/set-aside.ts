/** Implements `set-aside`, with the survey and the pods of `cleanup`. */
import { formatTime } from '../../../../base/human-time.ts'
import { findRivals } from '../../../../operations/latest/set-aside.ts'
import { describeCluster } from '../../../../operations/lineage/ownership.ts'
import type { Backup } from '../../../../operations/lineage/records.ts'
import { badArguments } from '../../../../platform/command-line/failure.ts'
import { escapeForTerminal } from '../../../../platform/command-line/go-text.ts'
import { runBackupJob } from './backup-job.ts'
import { observe, removeBackups } from './cleanup.ts'
import { beforeAnyChange, type ConfirmationFlags, confirm, deriveCode } from './confirmation.ts'
import { targetKinds } from './results.ts'
import type { Site } from './site.ts'

export async function setRivalsAside(site: Site, flags: ConfirmationFlags): Promise<void> {
  const { session, signal } = site
  const observed = await beforeAnyChange(signal, observe(site, { identity: [], 'source-is-gone': false }))
  const { origin, backups, targets } = observed
  if (origin === undefined) throw badArguments('the release has no backup target')
  const { own, rivals } = findRivals(origin, backups, Date.now())
  const result = { changed: false, move: rivals.map(({ name }) => name) }
  if (rivals.length === 0)
    return session.printResult(result, "Nothing was changed: no backup competes with this cluster's.\n")
  await session.out(`To restore as the latest:\n${describe(own)}To move:\n${rivals.map(describe).join('')}`)
  const question = {
    verb: 'move these backups out of the target of',
    code: deriveCode(['move', origin.id, ...rivals.map(({ name }) => name)]),
    otherSubject: 'another list',
  }
  if (!(await beforeAnyChange(signal, confirm(site, flags, question))))
    return session.printResult({ ...result, confirm: question.code })
  for (const kind of targetKinds) await removeBackups(site, observed, rivals, kind, 'move')
  await session.printResult({ ...result, changed: true })
  if (targets.snapshots === undefined) return
  session.printStderr('Backing up, because the warnings follow the latest backup')
  await runBackupJob(site)
}

function describe(backup: Backup): string {
  const { name, revision, toMs } = backup
  return `  ${escapeForTerminal(`${name} (revision ${revision} at ${formatTime(toMs)}; ${describeCluster(backup)})`)}\n`
}
