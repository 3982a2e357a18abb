import type { ClusterView } from './cluster-view.ts'
import { clusterFinding, type Finding } from './finding.ts'
import { adviseOnMismatch } from './history.ts'

/** Counts voting members, or voting regions. */
export interface QuorumCount {
  /** A phrase such as `2 of 3 voting members respond`. */
  readonly summary: string
  readonly up: number
  readonly unverified: number
  readonly needed: number
  /** The link to the runbook for a permanent loss. */
  readonly runbook: string
}

/**
 * Weighs a count against the linearizable read. Returns undefined if there is a quorum and the count shows its margin.
 *
 * A minority cannot tell a partition from the loss of the other members, so no verdict names a command that forces a
 * new cluster. The runbook does, after the checks that only an operator can make.
 */
export function judgeQuorum(cluster: ClusterView, count: QuorumCount): Finding | undefined {
  const { linearizableRead } = cluster
  const { summary, up, unverified, needed, runbook } = count
  const check = 'quorum'
  if (linearizableRead !== 'failed' && (up > needed || (up === needed && unverified === 0))) return undefined
  if (linearizableRead === 'succeeded' || (linearizableRead === undefined && up >= needed)) {
    const proof = linearizableRead === undefined ? 'there is a quorum' : 'a linearizable read confirms the quorum'
    return clusterFinding(check, 'note', `${proof}, but its margin is unknown: at least ${summary}`)
  }
  if (up >= needed) {
    const advice =
      adviseOnMismatch(cluster) ?? 'run the check again; if this persists, see the leader, disk and damage checks'
    return clusterFinding(check, 'warning', `${summary}, but a linearizable read failed`, advice)
  }
  if (linearizableRead === undefined && up + unverified >= needed) {
    const advice = 'run keelsonctl doctor with the endpoint of a voting member'
    return clusterFinding(check, 'warning', `the quorum cannot be verified from here: at least ${summary}`, advice)
  }
  const read = linearizableRead === 'failed' ? ', and a linearizable read failed' : ''
  return clusterFinding(
    check,
    'critical',
    `${summary}, ${needed} are needed${read}: the members that respond cannot commit writes`,
    adviseOnMismatch(cluster) ??
      'the other members are down, or have a quorum behind a partition: check them on their own machines, then start ' +
        `them or repair the network; if they are permanently lost, see ${runbook}`,
  )
}
