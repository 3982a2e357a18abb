/** Copies the counters of early commit and of the fast path into the metrics. Called on each scrape. */

import type { Metrics } from '../../../platform/telemetry/metrics.ts'
import type { Member } from '../../member/member.ts'

export function refreshFastPathMetrics(metrics: Metrics, { consensus, maintenance }: Member): void {
  const { commits, directReads } = consensus.earlyCommitStatus()
  metrics.earlyCommitEnabled.value = Number(maintenance.hasEarlyCommit)
  metrics.earlyCommits.value = commits
  metrics.directReads.value = directReads
  const { counters, slots } = consensus.fastStatus()
  metrics.fastOpen.value = Number(maintenance.fastPath()?.open ?? false)
  metrics.fastSlots.value = slots
  metrics.fastCommits.value = counters.commits
  metrics.fastEvidenceKept.value = counters.evidenceKept
  setByLabel(metrics.fastProposals, counters.proposals)
  setByLabel(metrics.fastVotes, counters.votes)
  setByLabel(metrics.fastClosed, counters.closed)
  setByLabel(metrics.fastRecovered, counters.recovered)
}

/** Converts names to snake case labels: `lostSlot` becomes `lost_slot`. */
function setByLabel(
  family: { with(label: string): { value: number } },
  counts: Readonly<Record<string, number>>,
): void {
  for (const [name, count] of Object.entries(counts)) {
    family.with(name.replace(/[A-Z]/g, '_$&').toLowerCase()).value = count
  }
}
