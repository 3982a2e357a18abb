/** A multi-region cluster has a quorum if a majority of its voting regions each have a majority of their own voters. */

import { majoritySize } from '../../consensus/raft/quorum.ts'
import type { Region } from '../../generated/keelson/region_admin.ts'
import type { ClusterView, MemberView } from './cluster-view.ts'
import { clusterFinding, type Finding } from './finding.ts'
import { countVoters, isCutOffFromLeader } from './presence.ts'
import { judgeQuorum } from './quorum-verdict.ts'

export function votingRegions(regions: readonly Region[]): readonly Region[] {
  return regions.filter(({ role }) => role !== 'learner')
}

interface RegionState {
  readonly state: 'up' | 'down' | 'unverified'
  /** The number of further failures that would cost the region its majority. */
  readonly margin: number
  readonly problem: string
}

function findMembers(region: Region, members: readonly MemberView[]): readonly MemberView[] {
  return members.filter(({ member }) => region.members.some(({ id }) => id === member.id))
}

function assessRegion(region: Region, { members }: ClusterView): RegionState {
  const { total, up, unverified } = countVoters(findMembers(region, members), members)
  const margin = total === 0 ? 0 : up - majoritySize(total) + 1
  const responding = `${up} of its ${total} voting members respond`
  if (margin + unverified <= 0)
    return { state: 'down', margin, problem: `the region ${region.name} has no majority: ${responding}` }
  if (margin <= 0)
    return {
      state: 'unverified',
      margin,
      problem: `the region ${region.name} cannot be verified from here: at least ${responding}`,
    }
  const problem = `no speaker of the region ${region.name} is reachable, although ${responding}`
  return { state: region.speaker === 0n ? 'down' : 'up', margin, problem }
}

/** Reports the regions that are not known to vote. */
export function regionFindings(regions: readonly Region[], view: ClusterView, hasQuorum: boolean): Finding[] {
  return votingRegions(regions).flatMap((region) => {
    const { state, problem } = assessRegion(region, view)
    if (state === 'up') return []
    const voters = findMembers(region, view.members).filter(({ member }) => !member.isLearner)
    const remaining = voters.filter((each) => !isCutOffFromLeader(each, view)).length
    const isLost = hasQuorum && region.speaker === 0n && remaining < majoritySize(voters.length)
    const removal = isLost ? '; if the region is permanently lost, run keelsonctl region remove' : ''
    return [clusterFinding('regions', 'warning', problem, `check its members and its network links${removal}`)]
  })
}

export function regionQuorum(all: readonly Region[], view: ClusterView): Finding {
  const check = 'quorum'
  const states = votingRegions(all).map((region) => assessRegion(region, view))
  const regions = states.length
  const margins = states.filter(({ state }) => state === 'up').map(({ margin }) => margin)
  const unverified = states.filter(({ state }) => state === 'unverified').length
  const needed = majoritySize(regions)
  const up = `${margins.length} of ${regions} voting regions are up`
  const verdict = judgeQuorum(view, {
    summary: up,
    up: margins.length,
    unverified,
    needed,
    runbook: 'docs/runbooks.md#region-down',
  })
  if (verdict !== undefined) return verdict
  const spare = margins.length - needed
  const weakest = margins.toSorted((a, b) => a - b).slice(0, spare + 1)
  const failures = weakest.reduce((sum, margin) => sum + margin)
  const fewest = failures === 1 ? 'one more failed member' : `${failures} more failed members`
  if (spare > 0 || (regions === 1 && failures > 1)) {
    return { check, severity: 'ok', finding: `${up}: ${spare} more may fail; it takes ${fewest} to stop all writes` }
  }
  const { total, up: responding } = countVoters(view.members, view.members)
  const advice = `${responding < total ? 'restart what is down, or ' : ''}add a region before doing anything else`
  return clusterFinding(check, 'warning', `${up}: one more lost region, or ${fewest}, can stop all writes`, advice)
}
