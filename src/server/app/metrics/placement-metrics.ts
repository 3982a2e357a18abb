/** Reports whether the member is sick, and its part in placing the leader. Called on each scrape. */

import type { Metrics } from '../../../platform/telemetry/metrics.ts'
import type { Member } from '../../member/member.ts'

export function refreshPlacementMetrics(metrics: Metrics, { condition, placement }: Member): void {
  metrics.memberSick.with('stalled', 'disk').value = Number(condition.is('stalled'))
  metrics.memberSick.with('cutOff', 'link').value = Number(condition.is('cutOff'))
  metrics.memberSick.with('isolated', 'link').value = Number(condition.is('isolated'))
  for (const cause of ['disk', 'link', 'cpu'])
    metrics.memberSick.with('slow', cause).value = Number(placement.slowCause === cause)
  metrics.quorumRoundTrip.value = placement.quorumRoundTripMs / 1000
  for (const [reason, count] of Object.entries(placement.transfers)) metrics.leaderTransfers.with(reason).value = count
}
