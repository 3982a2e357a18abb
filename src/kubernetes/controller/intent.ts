/** Determines why a pod is terminating from the current StatefulSet, because a pod cannot see why it was deleted. */
import type { KubePod, KubeSet } from './model/kube.ts'
import { isDesiredOrdinal, type ObservedSet, type Policy } from './model/observed.ts'
import { type CountedSet, isCountAssumed } from './plan/replica-count.ts'

export type Intent = 'uninstall' | 'hibernate' | 'restart' | 'decommission'

export interface ShutdownIntent {
  readonly intent: Intent
  /** The result of `mustLeaveCluster`. */
  readonly mustLeave: boolean
}

export type IntentSet = Pick<ObservedSet, 'start' | 'deleting' | 'paused'> & CountedSet

/**
 * @param set undefined if the StatefulSet no longer exists
 * @param mustLeave the result of `mustLeaveCluster`
 */
export function getShutdownIntent(
  set: IntentSet | undefined,
  ordinal: number,
  policy: Pick<Policy, 'initialReplicas'>,
  mustLeave = false,
): Intent {
  if (set === undefined || set.deleting) return 'uninstall'
  if (set.replicas === 0) return 'hibernate'
  if (set.paused || isDesiredOrdinal(set, ordinal)) return 'restart'
  // An assumed count is raised to cover the members, so none may remove itself before that. `decommission` keeps it waiting.
  return isCountAssumed(set, policy) && !mustLeave ? 'restart' : 'decommission'
}

/**
 * True if the pod's member must leave the cluster before a restart, because its data is deleted with the pod. A voter that returns
 * empty still counts toward the quorum, so a second such restart could lose the quorum permanently.
 */
export function mustLeaveCluster(
  set: Pick<KubeSet, 'start' | 'replicas'>,
  pod: Pick<KubePod, 'deletionMs' | 'hasEphemeralData'>,
  ordinal: number,
): boolean {
  // No other member could keep the data of the only pod.
  const isOnlyPod = set.replicas === 1 && isDesiredOrdinal(set, ordinal)
  // A container that restarts within its pod keeps the `emptyDir`.
  return pod.hasEphemeralData === true && pod.deletionMs !== undefined && !isOnlyPod
}
