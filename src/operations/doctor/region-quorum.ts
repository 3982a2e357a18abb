/** A multi-region cluster has a quorum if a majority of its voting regions each have a majority of their own voters. */

import { majoritySize } from '../../consensus/raft/quorum/majority.ts'
import type { Region } from '../../generated/keelson/region_admin.ts'
import { isResponding, type MemberView } from './cluster-view.ts'
import { clusterFinding, type Finding } from './finding.ts'

export function votingRegions(regions: readonly Region[]): readonly Region[] {
  return regions.filter(({ role }) => role !== 'learner')
}

/** The first finding covers the whole cluster. The others cover regions that currently cannot vote. */
export function regionQuorum(regions: readonly Region[], members: readonly MemberView[]): [Finding, ...Finding[]] {
  const counts = votingRegions(regions).map((region) => countVoters(region, members))
  const margins = counts.filter(({ problem }) => problem === undefined).map(({ margin }) => margin)
  const advice =
    'start its members and check its network links; if the region is permanently lost, run keelsonctl region remove'
  const regionFindings = counts.flatMap(({ problem }): Finding[] =>
    problem === undefined ? [] : [{ check: 'regions', severity: 'warning', finding: problem, advice }],
  )
  return [clusterQuorum(margins, counts.length), ...regionFindings]
}

/** `margin` is the number of further failures that would cost the region its majority. */
function countVoters(region: Region, members: readonly MemberView[]): { margin: number; problem: string | undefined } {
  const voters = members.filter(({ member }) => !member.isLearner && region.members.some(({ id }) => id === member.id))
  const reachable = voters.filter(isResponding).length
  const margin = voters.length === 0 ? 0 : reachable - majoritySize(voters.length) + 1
  const responding = `${reachable} of its ${voters.length} voting members respond`
  if (margin <= 0) return { margin, problem: `the region ${region.name} has no majority: ${responding}` }
  const noSpeaker = `no speaker of the region ${region.name} is reachable, although ${responding}`
  return { margin, problem: region.speaker === 0n ? noSpeaker : undefined }
}

function clusterQuorum(margins: readonly number[], regions: number): Finding {
  const check = 'quorum'
  const needed = majoritySize(regions)
  const up = `${margins.length} of ${regions} voting regions are up`
  if (margins.length < needed) {
    const advice =
      'start the members that are down and check the network links; for permanently lost regions, see docs/runbooks.md#region-down'
    return { check, severity: 'critical', finding: `${up}, ${needed} are needed: writes are unavailable`, advice }
  }
  const spare = margins.length - needed
  const weakest = margins.toSorted((a, b) => a - b).slice(0, spare + 1)
  const failures = weakest.reduce((sum, margin) => sum + margin)
  const fewest = failures === 1 ? 'one more failed member' : `${failures} more failed members`
  if (spare > 0 || (regions === 1 && failures > 1)) {
    return { check, severity: 'ok', finding: `${up}: ${spare} more may fail; it takes ${fewest} to stop all writes` }
  }
  const advice = 'restart what is down, or add a region, before doing anything else'
  return clusterFinding(check, 'warning', `${up}: one more lost region, or ${fewest}, can stop all writes`, advice)
}
