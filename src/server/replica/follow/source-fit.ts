/** Asks the source about its `--compact-to-fit`. A replica's own flags and limits say nothing about the source's. */
import { BrokenInvariant } from '../../../base/assert.ts'
import { codeOf } from '../../../client/errors.ts'
import { MaintenanceService } from '../../../generated/etcdserverpb/maintenance.ts'
import { ExplorerService } from '../../../generated/keelson/explorer.ts'
import type { RemoteMember } from '../../../operations/follower/remote-member.ts'
import type { RevertForecast } from '../../../protocols/api/calls/member-port.ts'
import { Code } from '../../../rules/errors.ts'
import { countsAsNew, listVoterSettings, wasIfNewActive } from '../../../state/cluster/fit-settings.ts'
import type { LeaderContext } from '../leader-context.ts'

/** Returns the cause if the writes could make the source remove the revision. */
export async function findSourceHazard(source: RemoteMember, forecast: RevertForecast): Promise<string | undefined> {
  const { revision, growth, isOneTransaction } = forecast
  // The key is arbitrary, because the source judges the given growth.
  const value = { key: '\0', revision, wholeGrowth: growth, earlierGrowth: isOneTransaction ? undefined : growth }
  const preview = await ifImplemented(source.call(ExplorerService.methods.preview, { edit: { case: 'revert', value } }))
  if (preview === undefined) return undefined // etcd
  const hazard =
    preview.growth === undefined ? 'the release is too old to tell which revisions would stay' : preview.hazard
  return hazard ? `at this replica's source, ${hazard}` : undefined
}

/**
 * Passes an active `if-new` on to a replica that did not get it with its first snapshot.
 * A failure must not stop the copy, and the next connection asks again.
 */
export async function inheritIfNew({ local, remote, logger }: LeaderContext, signal: AbortSignal): Promise<void> {
  const { member } = local
  if (member.machine.membership.origin.inheritsIfNew) return
  try {
    if ((await isIfNewActive(await remote.member())) && !signal.aborted) member.announceSourceIfNew()
  } catch (error) {
    if (error instanceof BrokenInvariant) throw error
    logger.debug('cannot ask the source whether --compact-to-fit=if-new is active', { error })
  }
}

async function isIfNewActive(source: RemoteMember): Promise<boolean> {
  const { origin } = await source.call(MaintenanceService.methods.status, { withOrigin: true })
  return origin !== undefined && countsAsNew(origin) && listVoterSettings(origin).length > 0 && wasIfNewActive(origin)
}

async function ifImplemented<T>(call: Promise<T>): Promise<T | undefined> {
  try {
    return await call
  } catch (error) {
    if (codeOf(error) === Code.Unimplemented) return undefined
    throw error
  }
}
