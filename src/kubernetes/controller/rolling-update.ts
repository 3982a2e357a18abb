/**
 * Quorum-aware rolling updates for a StatefulSet with the OnDelete strategy: the controller deletes outdated pods, and
 * Kubernetes recreates them.
 *
 * Kubernetes' own rolling update considers only ordinals and readiness. The controller's update differs in three ways:
 * - The next pod is deleted only after every member has rejoined and been in contact with the leader for a few seconds,
 *   so a broken template takes down at most one member.
 * - The leader restarts last, after transferring leadership.
 * - Pods that are already broken are replaced first, so that a corrected template reaches them.
 */
import { assert } from '../../base/assert.ts'
import type { VoterActivity } from '../../consensus/raft/quorum-guard.ts'
import type { Decision, PlanContext, Step } from './actions.ts'
import type { ObservedSet } from './observed.ts'
import type { PodView } from './pod-state.ts'

/** An outdated pod that is not ready and has not responded for this long counts as broken. */
const brokenAfterMs = 30_000

function isOutdated({ updateRevision }: ObservedSet, { wanted, seen: { pod } }: PodView): boolean {
  return wanted && pod !== undefined && !pod.terminating && updateRevision !== '' && pod.revision !== updateRevision
}

/** Restarts an outdated pod that is broken. The quorum is not checked, because a broken pod does not vote. */
export function planBrokenPodRestart(set: ObservedSet, pods: readonly PodView[]): Step | undefined {
  const broken = pods.find((view) => {
    const { pod, status, silentForMs } = view.seen
    if (!isOutdated(set, view) || pod?.ready !== false) return false
    return status === undefined ? silentForMs >= brokenAfterMs : status.memberId === 0n
  })
  return broken && restart(broken)
}

export function planRollingUpdate({ observed, set, cluster, pods, voters }: PlanContext): Decision | undefined {
  if (!observed.policy.managedUpdates) return undefined
  const outdated = pods.filter((view) => isOutdated(set, view))
  if (outdated.length === 0) return undefined
  const [missing, ...alsoMissing] = pods.filter((view) => view.wanted && !isReadyVoter(view, voters))
  // With repair turned off, a damaged pod never becomes ready, and the new template may be what turns repair on.
  if (missing?.seen.status?.phase === 'damaged' && outdated.includes(missing) && alsoMissing.length === 0)
    return { step: restart(missing) }
  if (missing !== undefined) {
    const text = `${outdated.length} pods are waiting for the new template: pod ${missing.ordinal} has not rejoined yet`
    return { held: { reason: 'catchUp', slot: missing.ordinal, text } }
  }
  const follower = outdated.findLast(({ member }) => member?.id !== cluster.leader)
  if (follower !== undefined) return { step: restart(follower) }
  const transferee = pods.find(({ wanted, member }) => wanted && member?.id !== cluster.leader)
  if (transferee?.member !== undefined)
    return { step: { kind: 'moveLeader', slot: transferee.ordinal, to: transferee.member.id } }
  const [onlyPod] = outdated
  return onlyPod && { step: restart(onlyPod) }
}

/** True if the member is an active voter and its pod is ready and not terminating. */
export function isReadyVoter({ state, member, seen: { pod } }: PodView, voters: VoterActivity): boolean {
  return (
    state === 'voter' && member !== undefined && voters.active.has(member.id) && pod?.terminating === false && pod.ready
  )
}

function restart({ ordinal, seen: { pod } }: PodView): Step {
  assert(pod !== undefined, 'an outdated pod exists', ordinal)
  return { kind: 'restart', slot: ordinal, podUid: pod.uid }
}
