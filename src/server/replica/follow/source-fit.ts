/** Asks the source about its `--compact-to-fit`. A replica's own flags and limits say nothing about the source's. */
import { BrokenInvariant } from '../../../base/assert.ts'
import { Code } from '../../../base/errors.ts'
import { codeOf } from '../../../client/errors.ts'
import { MaintenanceService } from '../../../generated/etcdserverpb/maintenance.ts'
import { DiagnosticsService } from '../../../generated/keelson/diagnostics.ts'
import { ExplorerService } from '../../../generated/keelson/explorer.ts'
import { getMemberDisplayName } from '../../../operations/doctor/cluster-view.ts'
import { checkedMetrics, isOwnPage } from '../../../operations/doctor/member-metrics.ts'
import { estimateRevertHazard, type ObservedMember } from '../../../operations/doctor/revert-estimate.ts'
import type { Network } from '../../../operations/follower/connection.ts'
import type { RemoteMember } from '../../../operations/follower/remote-member.ts'
import { MetricsText } from '../../../operations/metrics/metrics-text.ts'
import type { RevertForecast } from '../../../protocols/api/calls/member-port.ts'
import { countsAsNew, listVoterSettings, wasIfNewActive } from '../../../state/cluster/origin.ts'
import type { LeaderContext } from '../leader-context.ts'

/** Returns the cause if the writes could make the source remove the revision. */
export async function findSourceHazard(
  network: Network,
  source: RemoteMember,
  forecast: RevertForecast,
): Promise<string | undefined> {
  const { revision, growth, isOneTransaction } = forecast
  // The key is arbitrary, because the source judges the given growth.
  const value = { key: '\0', revision, wholeGrowth: growth, earlierGrowth: isOneTransaction ? undefined : growth }
  const preview = await ifImplemented(source.call(ExplorerService.methods.preview, { edit: { case: 'revert', value } }))
  const hazard =
    preview?.growth === undefined
      ? estimateRevertHazard(await observeSource(network, source), forecast)
      : preview.hazard
  return hazard ? `at this replica's source, ${hazard}` : undefined
}

/**
 * Passes an active `if-new` on to a replica that did not get it with its first snapshot, or that has lost it on release 0.7.
 * A failure must not stop the copy, and the next connection asks again.
 */
export async function inheritIfNew({ local, remote, logger }: LeaderContext, signal: AbortSignal): Promise<void> {
  const { member } = local
  if (member.machine.membership.origin.inheritsIfNew) return
  try {
    if ((await isIfNewActive(remote.network, await remote.member())) && !signal.aborted) member.announceSourceIfNew()
  } catch (error) {
    if (error instanceof BrokenInvariant) throw error
    logger.debug('cannot ask the source whether --compact-to-fit=if-new is active', { error })
  }
}

/** Release 0.7 records no setting. Its new store counts as active if a member does compact to fit. */
async function isIfNewActive(network: Network, source: RemoteMember): Promise<boolean> {
  const { origin } = await source.call(MaintenanceService.methods.status, { withOrigin: true })
  if (origin === undefined || !countsAsNew(origin)) return false
  if (listVoterSettings(origin).length > 0) return wasIfNewActive(origin)
  const members = await observeSource(network, source)
  return members.some(({ metrics }) => metrics?.sum(checkedMetrics.compactToFit) === 1)
}

/** Empty for etcd, which has no origin. Behind a proxy that passes on no reports, only the connected member is known. */
async function observeSource(network: Network, source: RemoteMember): Promise<ObservedMember[]> {
  const status = await source.call(MaintenanceService.methods.status, { withOrigin: true })
  if (status.origin === undefined) return []
  const id = status.header?.memberId ?? 0n
  const [response, page] = await Promise.all([
    ifImplemented(source.call(DiagnosticsService.methods.memberReports, {})),
    // The page is newer than the member's report, which stands in if the source serves only gRPC.
    network.readMetrics(source.endpoint).then(
      (text) => new MetricsText(text),
      () => undefined,
    ),
  ])
  const metrics = page?.sum(checkedMetrics.memberInfo) !== undefined && isOwnPage(page, id) ? page : undefined
  if (response === undefined) return [{ name: source.endpoint, status, metrics, isDown: false }]
  return response.reports.map((report) => ({
    name: report.member === undefined ? '' : getMemberDisplayName(report.member),
    status: report.member?.id === id ? status : report.status,
    metrics: (report.member?.id === id ? metrics : undefined) ?? new MetricsText(report.metrics),
    isDown: report.status === undefined && !report.unresponsive,
  }))
}

async function ifImplemented<T>(call: Promise<T>): Promise<T | undefined> {
  try {
    return await call
  } catch (error) {
    if (codeOf(error) === Code.Unimplemented) return undefined
    throw error
  }
}
