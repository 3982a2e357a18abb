/**
 * Classifies one pod ordinal from three inputs: the member list, the status that the pod reports, and the StatefulSet's
 * spec. No input depends on earlier passes, so a controller that starts in the middle of an operation gets the same
 * result as the previous controller.
 */
import {
  isDesiredOrdinal,
  type ObservedCluster,
  type ObservedMember,
  type ObservedReplica,
  type ObservedState,
} from './observed.ts'

export const podStates = [
  /** Desired, but the pod does not respond yet. */
  'pending',
  /** Desired. The pod has an empty volume and is waiting for admission. */
  'vacant',
  /** Added as a learner, but not started yet. */
  'joining',
  /** A learner that is running or temporarily unreachable. */
  'catchingUp',
  'voter',
  /** An unreachable voter, or a diverged member. The controller waits for it indefinitely. */
  'away',
  /** The member was added for a volume that no longer exists, so it can never start. */
  'orphan',
  /** A member whose volume was lost. */
  'dataLost',
  'corrupt',
  /** The pod holds a removed member's data, and moves that data aside by itself. */
  'outcast',
  /** The pod holds another cluster's data. */
  'foreign',
  /** No longer desired. The pod still exists. */
  'surplusLive',
  /** No longer desired. The pod was deleted recently. */
  'surplusGoing',
  /** No longer desired. The pod is permanently gone. */
  'surplusDead',
  /** No longer desired and no longer a member. The pod is about to exit. */
  'released',
  /** Not desired. At most a volume remains. */
  'absent',
] as const
export type PodState = (typeof podStates)[number]

/** A volume counts as lost once the same pod has reported the loss for this long. */
export const volumeLostAfterMs = 10_000
/** A voter that has been unresponsive for this long is reported but not removed. */
export const awayAfterMs = 60_000
/** A missing pod counts as permanently gone after this long. */
export const podGoneAfterMs = 30_000

/**
 * One pod ordinal with its observations, its member and the resulting state. The pod itself may not exist. `wanted` is
 * true if the StatefulSet should have a pod with this ordinal.
 */
export interface PodView {
  readonly ordinal: number
  readonly wanted: boolean
  readonly state: PodState
  readonly seen: ObservedReplica
  readonly member: ObservedMember | undefined
}

/** Classifies every observed ordinal, in ascending order. */
export function classifyPods({ set, cluster, byOrdinal }: ObservedState): PodView[] {
  return [...byOrdinal]
    .sort(([a], [b]) => a - b)
    .map(([ordinal, seen]) => {
      const wanted = set !== undefined && isDesiredOrdinal(set, ordinal)
      const member = cluster?.members.find((each) => each.ordinal === ordinal)
      const state = wanted ? classifyDesired(seen, member, cluster) : classifySurplus(seen, member)
      return { ordinal, wanted, state, seen, member }
    })
}

function classifySurplus({ pod, podGoneForMs }: ObservedReplica, member: ObservedMember | undefined): PodState {
  if (member === undefined) return pod === undefined ? 'absent' : 'released'
  if (pod !== undefined) return 'surplusLive'
  return podGoneForMs >= podGoneAfterMs ? 'surplusDead' : 'surplusGoing'
}

function classifyDesired(
  seen: ObservedReplica,
  member: ObservedMember | undefined,
  cluster: ObservedCluster | undefined,
): PodState {
  const { status } = seen
  if (status !== undefined && cluster !== undefined) {
    if (status.phase === 'foreignData') return 'foreign'
    if (status.clusterId !== 0n && status.clusterId !== cluster.clusterId) return 'foreign'
  }
  if (member === undefined) return classifyNonMember(seen, cluster)
  if (status === undefined) return member.isLearner ? (member.started ? 'catchingUp' : 'joining') : 'away'
  if (status.phase === 'diverged') return 'away'
  // A CORRUPT alarm shows that the member's data differs, but not which data is right. That is the operator's decision.
  if (status.phase === 'corrupt' && (status.memberId === 0n || status.memberId === member.id))
    return cluster?.corrupt.has(member.id) === true ? 'away' : 'corrupt'
  if (status.memberId === member.id) return member.isLearner ? 'catchingUp' : 'voter'
  // The data belongs to an earlier member at this ordinal. The pod itself confirms the removal and moves the data
  // aside.
  if (status.memberId !== 0n) return 'outcast'
  if (status.phase !== 'awaitingAdmission') return member.isLearner ? 'joining' : 'away'
  if (member.started) return 'dataLost'
  return status.volumeId === member.volumeId ? 'joining' : 'orphan'
}

function classifyNonMember({ pod, status }: ObservedReplica, cluster: ObservedCluster | undefined): PodState {
  if (status === undefined) return 'pending'
  // Do not admit a terminating pod. Its replacement is admitted instead.
  if (status.phase === 'awaitingAdmission') return pod?.terminating === true ? 'pending' : 'vacant'
  if (cluster === undefined) return 'pending'
  return status.memberId === 0n ? 'pending' : 'outcast'
}
