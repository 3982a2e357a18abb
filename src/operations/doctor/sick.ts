/** The checks for members that are stalled, cut off, slow or far from their peers, and their fitness to lead. */

import { defaultLeaderPriority, type Fitness, rankSuccessors } from '../../consensus/raft/successors.ts'
import { errorTable } from '../../rules/errors.ts'
import type { MemberView } from './cluster-view.ts'
import type { Evidence } from './evidence.ts'
import { clusterFinding, type Finding, memberFinding } from './finding.ts'
import { adviseOnMismatch } from './history.ts'
import { checkedMetrics } from './member-metrics.ts'

const check = 'sick'
/** The threshold of the alert `etcdMemberCommunicationSlow`. */
const roundTripWarnMs = 150
const diskAdvice = 'check the volume, its I/O limits and the kernel log'
const linkAdvice = 'check the network between this member and its peers, in both directions'

/** The worst is first. */
// biome-ignore format: one row per sickness
const sicknesses = [
  { condition: 'stalled', cause: 'disk', finding: 'is stalled: its disk has stopped responding', advice: diskAdvice },
  { condition: 'cutOff', cause: 'link', finding: 'is cut off: it has no working link to a leader', advice: linkAdvice },
  { condition: 'isolated', cause: 'link', finding: 'is isolated: its links reach no quorum', advice: `start any members that are down, and ${linkAdvice}` },
  { condition: 'slow', cause: 'disk', finding: "is slow: its disk takes much longer to sync than its peers' disks", advice: diskAdvice },
  { condition: 'slow', cause: 'link', finding: 'is slow: round trips on its peer links take much longer than before', advice: `${linkAdvice}. If you have moved it to a longer route on purpose, restart it` },
  { condition: 'slow', cause: 'cpu', finding: 'is slow: it waits much longer for CPU time than its peers', advice: 'check its CPU limit, and the other workloads on its machine' },
] as const

function findSickness({ metrics }: MemberView) {
  const active = metrics?.samples(checkedMetrics.sick).filter(({ value }) => value > 0) ?? []
  return sicknesses.find(({ condition, cause }) =>
    active.some(({ labels }) => labels['condition'] === condition && labels['cause'] === cause),
  )
}

function reportsStalledDisk({ status }: MemberView): boolean {
  return status?.errors.includes(errorTable.DiskStalled.text) === true
}

/** Reports nothing for etcd. */
export function sick({ view: cluster }: Evidence): readonly Finding[] {
  const { members } = cluster
  if (members.every(({ metrics }) => metrics?.sum(checkedMetrics.sick) === undefined)) return []
  if (!members.some(findSickness) && !members.some(reportsStalledDisk))
    return [clusterFinding(check, 'ok', 'no member reports that it is stalled, cut off or slow')]
  const mismatch = adviseOnMismatch(cluster)
  return members.flatMap((view) => {
    const sickness = findSickness(view)
    // The `disk` check reports that error.
    if (sickness === undefined || reportsStalledDisk(view)) return []
    const { condition, cause, finding } = sickness
    const isRejecting = cause === 'link' && condition !== 'slow' && mismatch !== undefined
    const advice = isRejecting ? mismatch : sickness.advice
    return memberFinding(check, condition === 'slow' ? 'warning' : 'critical', view.member, finding, advice)
  })
}

/** Finds the long round trips that make no member sick, because all have them or they were there from the start. */
export function network({ view: { members, regions } }: Evidence): readonly Finding[] {
  return members.flatMap((view) => {
    const ms = 1000 * (view.metrics?.sum(checkedMetrics.quorumRoundTrip) ?? 0)
    if (ms <= roundTripWarnMs || findSickness(view) !== undefined) return []
    const finding = `has a round trip of ${ms.toFixed(0)} ms to a quorum`
    const advice = `unless distance explains that, ${linkAdvice}`
    return memberFinding('network', regions === undefined ? 'warning' : 'note', view.member, finding, advice)
  })
}

/** Returns the best leader first. */
export function rankMembers(voters: readonly MemberView[]): MemberView[] {
  return rankSuccessors(voters, readFitness)
}

/** What a member's status and metrics show of its fitness to lead. */
export function readFitness(view: MemberView): Required<Omit<Fitness, 'isDistant'>> {
  const sickness = findSickness(view)
  const priority = view.metrics?.samples(checkedMetrics.leaderPriority)[0]?.labels['priority']
  return {
    // Alarms are among the errors of every member, so they do not change the order.
    severity: (view.status?.errors.length ?? 0) + Number(sickness !== undefined && sickness.condition !== 'slow'),
    isSlow: sickness !== undefined,
    priority: Number(priority ?? defaultLeaderPriority),
  }
}
