/**
 * Protects a volume that may hold the only copy of some writes from the options that delete volumes. The mark is an
 * annotation of the claim, because the pod is gone by the time that the claim would be deleted.
 */
import { type Notice, type Step, warning } from '../model/actions.ts'
import type { ObservedState } from '../model/observed.ts'
import type { PodView } from '../model/pod-state.ts'

function hasCorruptAlarm({ cluster }: ObservedState, { member }: PodView): boolean {
  return member !== undefined && cluster?.corrupt.has(member.id) === true
}

/** Returns the change of a mark that must precede the `next` step, if there is one. */
export function planClaimMark(
  observed: ObservedState,
  pods: readonly PodView[],
  next: Step | undefined,
): Step | undefined {
  const { pvcReclaim, replaceVolumes, replaceUnreachableMs } = observed.policy
  const deletesVolumes = pvcReclaim === 'Delete' || replaceVolumes || replaceUnreachableMs > 0
  const isRestoring = next?.kind === 'restore' || observed.bootstrapRecord?.phase === 'restore'
  for (const view of pods) {
    const { claim, status } = view.seen
    if (claim === undefined || claim.deleting) continue
    const isForcedOut = isRestoring || (next?.kind === 'recover' && next.slot !== view.ordinal)
    const isKept =
      isForcedOut || status?.mayHoldOnlyCopy === true || status?.phase === 'diverged' || hasCorruptAlarm(observed, view)
    const shouldChange = claim.isKept
      ? !isKept && view.state === 'voter' && status?.phase === 'running'
      : isKept && deletesVolumes
    if (shouldChange) return { kind: 'markClaim', slot: view.ordinal, claim, isKept }
  }
  return undefined
}

export function keptDataNotices(observed: ObservedState, pods: readonly PodView[]): Notice[] {
  return pods.flatMap((view) => {
    const { claim, status } = view.seen
    if (hasCorruptAlarm(observed, view) && status?.phase !== 'diverged') {
      const id = view.member?.id.toString(16)
      const message = `pod ${view.ordinal} has a CORRUPT alarm: its data differs from that of the other members. If keelsonctl doctor --hash shows that they agree, run keelsonctl member remove ${id} and keelsonctl alarm disarm`
      return [warning('MemberDiverged', `alarm/${id}`, message)]
    }
    if (claim?.isKept !== true) return []
    const message = `${claim.name} may hold the only copy of some writes, so the controller does not delete or replace it. Run keelsonctl kept list in its pod, and save what you need before you delete the claim`
    return [warning('VolumeKept', claim.uid, message)]
  })
}
