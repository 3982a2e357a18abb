/**
 * Keeps a replica count that nobody chose from removing members.
 *
 * Kubernetes sets a missing `spec.replicas` to 1. That happens whenever a manifest without a count creates or replaces the StatefulSet,
 * and when the count is dropped from a manifest. Such a count is *assumed*, and the controller raises it until it covers every member.
 *
 * Only a quorum confirms the member list, and one pod has no quorum. A count that the controller has derived from unconfirmed lists
 * therefore stays assumed, which an annotation records. Example: of five members, only pod 0 runs, and it has seen three join. The
 * controller assumes 3. The quorum of those pods lists five members, so the controller sets 5 and clears the annotation.
 */
import type { Step } from '../model/actions.ts'
import { desiredOrdinals, type ObservedSet, type ObservedState, type Policy } from '../model/observed.ts'
import { awayAfterMs } from '../model/pod-state.ts'

export type CountedSet = Pick<ObservedSet, 'replicas' | 'countSource' | 'assumedReplicas'>

export function isCountAssumed(set: CountedSet, { initialReplicas }: Pick<Policy, 'initialReplicas'>): boolean {
  if (set.replicas !== 1) return set.replicas === set.assumedReplicas && set.countSource !== 'explicit'
  // The flag states that the manifest has no count.
  return set.countSource === 'defaulted' || (set.countSource === 'unknown' && initialReplicas > 0)
}

/** Returns the step that raises an assumed count or confirms it. While there is such a step, no other may be taken. */
export function planReplicaCount(observed: ObservedState, set: ObservedSet): Step | undefined {
  const { policy, cluster, bootstrapRecord } = observed
  const { replicas: from, assumedReplicas } = set
  const confirmation: Step = { kind: 'scale', from, to: from, isAssumed: false }
  if (!isCountAssumed(set, policy)) return assumedReplicas === undefined ? undefined : confirmation
  const initial = bootstrapRecord === undefined ? policy.initialReplicas : 0
  const to = Math.max(from, initial, countMemberPods(observed, set), countClaimPods(observed, set))
  const isAssumed = cluster === undefined
  if (to > from) return { kind: 'scale', from, to, isAssumed }
  return isAssumed || assumedReplicas === undefined ? undefined : confirmation
}

/** The lowest count that gives every known member its pod. */
function countMemberPods({ cluster, byOrdinal }: ObservedState, { start }: ObservedSet): number {
  const members = cluster?.members ?? [...byOrdinal.values()].flatMap(({ status }) => status?.members ?? [])
  return Math.max(0, ...members.map(({ ordinal }) => (ordinal === undefined ? 0 : ordinal - start + 1)))
}

/**
 * The lowest count that gives every claim its pod, or 0 while a desired pod can be expected to list the members. If pod 0 has lost its
 * volume or its node, only the claims show that other members exist. Claims of removed members can make this count too high, which is safe.
 */
function countClaimPods({ bootstrapRecord, byOrdinal }: ObservedState, set: ObservedSet): number {
  const cannotListMembers = (ordinal: number): boolean => {
    const { status, silentForMs = 0 } = byOrdinal.get(ordinal) ?? {}
    return status === undefined ? silentForMs >= awayAfterMs : status.phase === 'awaitingAdmission'
  }
  if (bootstrapRecord?.phase !== 'cluster' || !desiredOrdinals(set).every(cannotListMembers)) return 0
  const claimed = [...byOrdinal].filter(([, { claim }]) => claim?.deleting === false)
  return Math.max(0, ...claimed.map(([ordinal]) => ordinal - set.start + 1))
}
