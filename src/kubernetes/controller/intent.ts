/** Determines why a pod is terminating from the current StatefulSet, because a pod cannot see why it was deleted. */
import { isDesiredOrdinal, type ObservedSet } from './observed.ts'

export type Intent = 'uninstall' | 'hibernate' | 'restart' | 'decommission'

export type IntentSet = Pick<ObservedSet, 'start' | 'replicas' | 'deleting' | 'paused'>

/** @param set undefined if the StatefulSet no longer exists */
export function getShutdownIntent(set: IntentSet | undefined, ordinal: number): Intent {
  if (set === undefined || set.deleting) return 'uninstall'
  if (set.replicas === 0) return 'hibernate'
  return set.paused || isDesiredOrdinal(set, ordinal) ? 'restart' : 'decommission'
}
