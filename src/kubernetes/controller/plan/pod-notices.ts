/** Reports why a desired pod is not running, as events on the StatefulSet, where operators look first. */
import { adviseOnDivergedPod } from '../../../rules/divergence-advice.ts'
import { type Notice, warning } from '../model/actions.ts'
import type { ObservedSet } from '../model/observed.ts'
import { type PodView, podGoneAfterMs } from '../model/pod-state.ts'

/** A new pod normally waits a while for its volume, its node and its image. */
const pendingAfterMs = 30_000

export function podNotices(set: ObservedSet, pods: readonly PodView[]): Notice[] {
  return pods.flatMap(({ wanted, ordinal, member, seen: { pod, podMissingForMs, status, silentForMs } }) => {
    if (!wanted) return []
    const name = `${set.name}-${ordinal}`
    if (podMissingForMs >= podGoneAfterMs) {
      const message = `Kubernetes has not created pod ${name}; a ResourceQuota, a LimitRange or an admission policy may be rejecting it. See kubectl get events --field-selector reason=FailedCreate,involvedObject.name=${set.name}`
      return [warning('PodMissing', name, message)]
    }
    if (status?.phase === 'diverged' && member !== undefined) {
      const id = member.id.toString(16)
      const message = `pod ${name} has committed other writes than the leader, and may hold their only copy. ${adviseOnDivergedPod(id)}`
      return [warning('MemberDiverged', id, message)]
    }
    if (status?.phase === 'running' && status.hasLeader === false && status.reason !== '')
      return [warning('PodFailing', `${name}/${status.reason}`, `pod ${name} is waiting, because ${status.reason}`)]
    // A running member has recovered from its last failure.
    if (pod?.problem === undefined || pod.terminating || (status?.memberId ?? 0n) !== 0n) return []
    const { kind, text } = pod.problem
    if (kind === 'pending' && silentForMs < pendingAfterMs) return []
    return [warning('PodFailing', `${pod.uid}/${kind}`, `pod ${name} ${text}`)]
  })
}
