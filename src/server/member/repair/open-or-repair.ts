import type { Files } from '../../../platform/io/files.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { isStateDamage } from '../../../storage/engine/damage.ts'
import { Wal } from '../../../storage/wal/wal.ts'
import { damageMarkerPath, stateDirectories } from '../data-files.ts'
import { clearDivergence, HistoryDiverged, readOutvoted } from '../history/divergence-marker.ts'
import type { DataDirectory } from '../start/data-directory.ts'
import type { StateFetch } from './fetch-state.ts'
import { isReadable, isReadError } from './read-error.ts'
import { type DamageMarker, readMarker } from './records.ts'
import { describeObstacle, RepairImpossible } from './status.ts'
import type { RepairTracker } from './tracker.ts'

export interface OpenSteps {
  readonly files: Files
  readonly logger: Logger
  readonly directory: DataDirectory
  readonly tracker: RepairTracker
  readonly fetch: Pick<StateFetch, 'run'>
  /** True with `--force-new-cluster`, where the operator has declared this member's state to be the one that counts. */
  readonly keepsState: boolean
  /** True with C-Raft, where a repair does not replace the region's log. */
  readonly hasRegionLog: boolean
  readonly prepare: () => Promise<void>
  readonly open: (marker: DamageMarker | undefined) => Promise<void>
}

/**
 * Opens a member, after repairing its state if that is marked as damaged or turns out to be.
 * @throws RepairImpossible, HistoryDiverged, or any error of the steps other than damage
 */
export async function openOrRepair(steps: OpenSteps): Promise<void> {
  const { files, directory, tracker, keepsState, prepare, open } = steps
  await tracker.load()
  // The daily limit of repairs bounds this loop.
  for (;;) {
    try {
      await prepare()
      await repairIfOutvoted(steps)
      const marker = await readMarker(files, directory.member)
      return await open(marker === undefined || (await resolveMarker(steps, marker)) ? undefined : marker)
    } catch (error) {
      if (!isStateDamage(error) || keepsState || !(await Wal.exists(files, directory.wal))) throw error
      await repair(steps, error.message, false, true)
    }
  }
}

/** Returns true if the marker is gone. A failed volume can mark all members at once, and none could then be a source. */
async function resolveMarker(steps: OpenSteps, { damage, halted }: DamageMarker): Promise<boolean> {
  const { files, directory, logger, keepsState } = steps
  const mayHavePassed = isReadError(damage)
  if (!keepsState && (await repair(steps, damage, !halted || mayHavePassed))) return true
  if (mayHavePassed && (await isReadable(files, stateDirectories(directory.member).current))) {
    await files.remove(damageMarkerPath(directory.member))
    logger.warn('the state is readable again', { error: damage, advice: 'check the disk' })
    return true
  }
  return halted && !keepsState && repair(steps, damage, false)
}

async function repairIfOutvoted({
  files,
  directory,
  tracker,
  fetch,
  keepsState,
  hasRegionLog,
}: OpenSteps): Promise<void> {
  const divergence = await readOutvoted(files, directory.member)
  if (divergence === undefined) return
  if (keepsState) return clearDivergence(files, directory.member)
  if (hasRegionLog) throw new HistoryDiverged(divergence, 'the log of its region may differ too')
  tracker.onDamage(divergence.reason)
  const outcome = await fetch.run({ canServe: false, outvotedBy: divergence.majority })
  if (outcome === 'repaired') return
  const obstacle = outcome === 'noSource' ? "its log is still longer than the majority's" : describeObstacle(outcome)
  throw new HistoryDiverged(divergence, obstacle)
}

/** Returns false if the member should run on its damaged state. */
async function repair(
  { tracker, fetch }: OpenSteps,
  damage: string,
  canServe: boolean,
  isUnchecked = false,
): Promise<boolean> {
  tracker.onDamage(damage)
  const outcome = await fetch.run({ canServe, isUnchecked })
  if (outcome === 'repaired' || outcome === 'noSource') return outcome === 'repaired'
  tracker.onObstacle(outcome)
  if (canServe) return false
  throw new RepairImpossible(outcome, damage)
}
