/** Reports what the snapshots that `snapshot save --keep` has left in place mean for a later restore. */
import type { StoreFlags } from '../../operations/backup/snapshot-store.ts'
import { doubts } from '../../operations/lineage/lineage.ts'
import type { RetentionReport } from '../../operations/retention/report.ts'
import type { RetentionStep } from '../../operations/retention/retention.ts'
import type { Session } from './shared/session.ts'

export type KeptStep = Exclude<RetentionStep, { readonly outcome: 'deleted' }>

interface SavedSnapshot {
  readonly pattern: string
  readonly name: string
  readonly flags: StoreFlags
}

/** Reads the series again only if it may have another history. */
export async function reportKept(
  session: Session,
  steps: readonly KeptStep[],
  { pattern, name, flags }: SavedSnapshot,
): Promise<RetentionReport> {
  const kept = steps.filter(({ outcome }) => outcome === 'kept').sort((a, b) => (a.name < b.name ? 1 : -1))
  const report = { notContinued: kept.length, example: kept[0]?.name ?? '', reason: kept[0]?.reason ?? '' }
  if (steps.every(({ outcome }) => outcome === 'denied')) return report
  const { forecastSeries } = await import('../../operations/latest/forecast.ts')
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
