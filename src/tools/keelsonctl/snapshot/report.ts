/** Prints the result of `snapshot save`, and reports what the snapshots that `--keep` has left in place mean for a later restore. */
import { writeFile } from 'node:fs/promises'
import type { StoreFlags } from '../../../operations/backup/snapshot-store.ts'
import { doubts } from '../../../operations/lineage/lineage.ts'
import { formatRetentionReport, type RetentionReport } from '../../../operations/retention/report.ts'
import type { RetentionStep } from '../../../operations/retention/retention.ts'
import { type SaveResult, StepFailure } from '../../../operations/retention/save-snapshot.ts'
import { escapeForTerminal } from '../../../platform/command-line/go-text.ts'
import { formatSnapshotWarning } from '../../../rules/snapshot-doubt.ts'
import type { Session } from '../shared/session.ts'
import type { OpenSource } from './transfer.ts'

type KeptStep = Exclude<RetentionStep, { readonly outcome: 'deleted' }>

interface SavedSnapshot {
  readonly pattern: string
  readonly name: string
  readonly flags: StoreFlags
  readonly reportFile: string | undefined
}

/** Prints what a save has done, also if it then failed. */
export async function printSaveResult(
  session: Session,
  name: string,
  source: OpenSource,
  result: SaveResult,
): Promise<void> {
  const { digest, revision, steps, failure } = result
  const { version } = source
  const doubt = source.doubt ?? source.lostSource
  await session.out(...describeResult(name, version, result).map((line) => `${line}\n`))
  if (result.deletedForRoom > 0) session.printStderr(`Warning: ${describeFullDisk(result.deletedForRoom)}`)
  if (digest === undefined) return
  if (doubt !== undefined) session.printStderr(formatSnapshotWarning(doubt))
  const kept = findKept(result).map((step) => ({ name: step.name, reason: step.reason }))
  for (const step of findKept(result))
    if (step.outcome !== 'kept') session.printStderr(`Warning: could not delete ${step.name}: ${step.reason}`)
  if (failure instanceof StepFailure) return
  const deleted = steps.filter(({ outcome }) => outcome === 'deleted').map((step) => step.name)
  await session.printResult({ name, revision, sha256: digest, version: version || undefined, doubt, deleted, kept })
}

function describeResult(name: string, version: string, { digest, revision, isReadBack, steps }: SaveResult): string[] {
  const lines: string[] = []
  if (digest !== undefined) lines.push(`Snapshot saved at ${name}`)
  if (version !== '') lines.push(`Server version ${version}`)
  if (isReadBack) lines.push(`Read back: SHA-256 ${digest}, revision ${revision}`)
  for (const step of steps) {
    const older = escapeForTerminal(step.name)
    if (step.outcome === 'deleted') lines.push(`Deleted ${older}`)
    if (step.outcome === 'kept') lines.push(`Kept ${older}, because ${escapeForTerminal(step.reason)}`)
  }
  return lines
}

function describeFullDisk(deletedForRoom: number): string {
  const oldest = deletedForRoom === 1 ? 'the oldest snapshot was' : `the ${deletedForRoom} oldest snapshots were`
  return `the file system is full, so ${oldest} deleted to make room. Enlarge it, or lower --keep`
}

function findKept({ steps }: SaveResult): KeptStep[] {
  return steps.filter((step) => step.outcome !== 'deleted')
}

/** Warns of the snapshots that `--keep` has left in place, and writes the report file. */
export async function reportRetention(session: Session, result: SaveResult, saved: SavedSnapshot): Promise<void> {
  const kept = await reportKept(session, findKept(result), saved)
  const report = { ...kept, deletedForRoom: result.deletedForRoom || undefined }
  if (!saved.reportFile) return
  // Written in place, because a container's termination log is a mount point. The backup is good even without it.
  await writeFile(saved.reportFile, formatRetentionReport(report)).catch((error: Error) =>
    session.printStderr(`Warning: could not write the report: ${error.message}`),
  )
}

/** Reads the series again only if it may have another history. */
async function reportKept(
  session: Session,
  steps: readonly KeptStep[],
  { pattern, name, flags }: SavedSnapshot,
): Promise<RetentionReport> {
  const kept = steps.filter(({ outcome }) => outcome === 'kept').sort((a, b) => (a.name < b.name ? 1 : -1))
  const report = { notContinued: kept.length, example: kept[0]?.name ?? '', reason: kept[0]?.reason ?? '' }
  if (steps.every(({ outcome }) => outcome === 'denied')) return report
  const { forecastSeries } = await import('../../../operations/latest/forecast.ts')
  const access = { environment: session.environment, storeFlags: flags }
  const forecast = await forecastSeries(
    pattern,
    name,
    kept.map((each) => each.name),
    access,
  ).catch((error: Error) => {
    session.printStderr(`Warning: could not check which snapshot a restore would choose: ${error.message}`)
    return undefined
  })
  if (kept.length > (forecast?.replaced ?? 0))
    session.printStderr(
      'Warning: this cluster is not known to continue the snapshots that were kept. They may hold the only copy of other data, and stay until you delete them',
    )
  if (forecast?.doubt !== undefined)
    session.printStderr(
      `Warning: a restore of the latest snapshot would refuse, because ${doubts[forecast.doubt]}. See docs/runbooks.md#restore-would-refuse`,
    )
  return { ...report, ...forecast }
}
