/**
 * Reconciles volumes with the StatefulSet's annotations or, without annotations, with its claim template.
 *
 * A claim is expanded in place and never shrinks. A volume that is already large enough is left alone, whatever its
 * claim requests. A claim's requested size is lowered only if the storage driver has reported it as infeasible.
 *
 * A different class or access mode, or a larger size in a class that cannot expand, needs a new volume and
 * `--replace-volumes`. The StatefulSet first gets the new template. Then the controller deletes the claim and the pod
 * of one member at a time, and that pod rejoins like any member whose volume was lost.
 */
import { checkVoterRemoval } from '../../../consensus/raft/quorum-guard.ts'
import { type Condition, type Notice, type PlanContext, rejectionKey, type Step, warning } from '../model/actions.ts'
import type { KubeClaim, VolumeSpec } from '../model/kube.ts'
import type { ObservedSet, ObservedState } from '../model/observed.ts'
import type { PodView } from '../model/pod-state.ts'
import { isReadyVoter } from './rolling-update.ts'

/** Delay before retrying a request that Kubernetes rejected. */
const retryRejectedMs = 30_000
/** Ensures that two other copies of the data remain while one volume is replaced. */
const votersMin = 3
/** How long Kubernetes gets to create the missing claim of a pending pod. */
const claimMissingMs = 5_000

/** A desired pod whose claim does not match the spec. */
interface ClaimMismatch {
  readonly view: PodView
  readonly claim: KubeClaim
  readonly wanted: VolumeSpec
  /** The difference that requires a new volume, or undefined if expansion is enough. */
  readonly replaceReason: string | undefined
  /** The expansion step, or undefined if the claim is large enough or cannot be expanded now. */
  readonly growth: Step | undefined
}

function findMismatches(observed: ObservedState, pods: readonly PodView[]): ClaimMismatch[] {
  const wanted = observed.set?.volumes?.wanted
  return pods.flatMap((view) => {
    const { claim } = view.seen
    if (wanted === undefined || !view.wanted || claim === undefined) return []
    if (isSatisfied(claim, wanted)) return []
    const growth: Step | undefined = needsResize(claim, wanted.size)
      ? { kind: 'growClaim', slot: view.ordinal, claim, size: wanted.size }
      : undefined
    // Recognize a storage class without expansion by the message of the PersistentVolumeClaimResize admission plugin.
    // The status code is not enough: an exceeded quota has the same code, and a new volume would not help with that.
    const cannotExpand = getRejectionReason(observed, growth)?.includes('must support resize') === true
    const replaceReason =
      describeClassOrModeMismatch(claim.volume, wanted) ??
      (cannotExpand ? `its class cannot expand it to ${wanted.size}` : undefined)
    return [{ view, claim, wanted, replaceReason, growth }]
  })
}

/**
 * True if the claim needs no action: it has the desired class and access modes, and has or is growing to the desired
 * size.
 */
function isSatisfied(claim: KubeClaim, wanted: VolumeSpec): boolean {
  const { volume, capacity = volume.size } = claim
  return !isInfeasible(claim) && (satisfiesSpec(volume, wanted) || satisfiesSpec({ ...volume, size: capacity }, wanted))
}

function isInfeasible({ expansion }: KubeClaim): boolean {
  return expansion?.state === 'infeasible'
}

/**
 * True if the claim's requested size should be changed to `size`: the request is smaller, or it is larger and
 * infeasible. Kubernetes accepts a lower request only if it is still above the volume's capacity.
 */
function needsResize(claim: KubeClaim, size: string): boolean {
  if (claim.capacity === undefined || claim.deleting || !isSmaller(claim.capacity, size)) return false
  return isSmaller(claim.volume.size, size) || (isInfeasible(claim) && isSmaller(size, claim.volume.size))
}

/** The size that the claim has or is growing to. */
function grownSize(claim: KubeClaim): string {
  return (isInfeasible(claim) ? claim.capacity : undefined) ?? claim.volume.size
}

function satisfiesSpec(volume: VolumeSpec, wanted: VolumeSpec): boolean {
  return describeClassOrModeMismatch(volume, wanted) === undefined && !isSmaller(volume.size, wanted.size)
}

/** True if the claim has grown beyond the desired size, so that its data may not fit into a new volume. */
function wouldShrink({ claim, wanted }: ClaimMismatch): boolean {
  return claim.capacity !== undefined && !claim.deleting && isSmaller(wanted.size, grownSize(claim))
}

/** Converts a Kubernetes quantity such as `10Gi`, `1.5G` or `1e9` to bytes. Returns NaN if it is invalid. */
export function parseQuantity(quantity: string): number {
  const [, number, unit = ''] = /^\+?([\d.]+(?:[eE][+-]?\d+)?)([KMGTPE]i|[mkMGTPE])?$/.exec(quantity) ?? []
  const power = unit === '' ? 0 : unit === 'm' ? -1 : 'KMGTPE'.indexOf(unit.charAt(0).toUpperCase()) + 1
  return Math.round(Number(number) * (unit.endsWith('i') ? 1024 : 1000) ** power)
}

function isSmaller(size: string, than: string): boolean {
  return parseQuantity(size) < parseQuantity(than)
}

function describeClassOrModeMismatch(volume: VolumeSpec, wanted: VolumeSpec): string | undefined {
  if (wanted.storageClass !== '' && volume.storageClass !== wanted.storageClass) {
    return `its class is ${volume.storageClass || '(none)'}, not ${wanted.storageClass}`
  }
  const [has, wants] = [volume, wanted].map(({ accessModes }) => accessModes.toSorted().join())
  return has === wants ? undefined : `its access mode is ${has}, not ${wants}`
}

function getRejectionReason({ rejections }: ObservedState, step: Step | undefined): string | undefined {
  return step && rejections.get(rejectionKey(step))?.why
}

function isRetryDue({ rejections }: ObservedState, step: Step): boolean {
  return (rejections.get(rejectionKey(step))?.forMs ?? retryRejectedMs) >= retryRejectedMs
}

/** Plans an expansion even without a quorum, because full volumes may be the reason that the quorum was lost. */
export function planVolumeExpansion(observed: ObservedState, pods: readonly PodView[]): Step | undefined {
  return findMismatches(observed, pods).find(({ growth }) => growth !== undefined && isRetryDue(observed, growth))
    ?.growth
}

/** Plans the next step towards replacing the volumes that cannot be changed in place. */
export function replaceVolume(context: PlanContext): Step | undefined {
  const { observed, set, cluster, pods } = context
  if (!observed.policy.replaceVolumes || set.volumes === undefined) return undefined
  const toReplace = findMismatches(observed, pods).filter(({ replaceReason }) => replaceReason !== undefined)
  if (toReplace.some(wouldShrink)) return undefined
  if (toReplace.length > 0 && !satisfiesSpec(set.volumes.template, set.volumes.wanted)) {
    const step: Step = { kind: 'copySet', volume: set.volumes.wanted }
    return isRetryDue(observed, step) ? step : undefined
  }
  const inProgress = pods.find(({ wanted, seen: { claim } }) => wanted && (claim === undefined || claim.deleting))
  if (inProgress !== undefined) return releaseClaim(context, inProgress)
  // Delete an unbound claim first, such as one whose storage class does not exist. Otherwise choose by ordinal alone.
  // If the informer's cache does not show the last deletion yet, the same claim is then picked again, instead of a
  // second one.
  const unbound = toReplace.find(
    ({ claim, view }) => claim.capacity === undefined && isUnscheduled(view) && !isFromDesiredTemplate(set, claim),
  )
  const next = unbound ?? toReplace.findLast(({ claim }) => !isFromDesiredTemplate(set, claim))
  if (next === undefined || (unbound === undefined && !canTakeOffline(context, next.view))) return undefined
  if (next.claim.isKept) return undefined
  return { kind: 'deleteClaim', slot: next.view.ordinal, claim: next.claim, expected: cluster.digest, replaced: true }
}

/**
 * True if the claim was created from the desired template. If such a claim still differs from the spec, something like
 * a webhook has modified it, and every replacement would differ too.
 */
function isFromDesiredTemplate(set: ObservedSet | undefined, claim: KubeClaim): boolean {
  return (
    set?.volumes !== undefined &&
    satisfiesSpec(set.volumes.template, set.volumes.wanted) &&
    claim.createdMs > set.createdMs
  )
}

/**
 * Restarts a pod whose claim was deleted. Kubernetes keeps a deleted claim until its pod is gone, and reliably creates
 * a new claim only for a new pod.
 */
function releaseClaim(context: PlanContext, view: PodView): Step | undefined {
  const { pod, claim, silentForMs } = view.seen
  if (pod === undefined || pod.terminating) return undefined
  const shouldRestart = isUnscheduled(view)
    ? claim === undefined && silentForMs >= claimMissingMs
    : claim !== undefined && canTakeOffline(context, view)
  return shouldRestart ? { kind: 'restart', slot: view.ordinal, podUid: pod.uid, forVolume: true } : undefined
}

function isUnscheduled({ seen: { pod, status } }: PodView): boolean {
  return status === undefined && (pod?.node ?? '') === ''
}

/** True if all other members are voters, keep their claims, and are not about to be restarted by a rolling update. */
function canTakeOffline({ set, pods, voters }: PlanContext, target: PodView): boolean {
  const isStable = (view: PodView): boolean =>
    isReadyVoter(view, voters) && view.seen.pod?.revision === set.updateRevision && view.seen.claim?.deleting === false
  // Voters beyond the desired ordinals also count towards the quorum, and replacing the member requires a quorum.
  const othersActive = voters.voters.every((id) => id === target.member?.id || voters.active.has(id))
  const othersStay = pods.every((view) => view === target || (view.wanted ? isStable(view) : view.member === undefined))
  return set.replicas >= votersMin && othersActive && othersStay
}

/**
 * Returns the reason that a scale-down must keep this voter, if any. A member whose claim is being deleted loses its
 * data with its pod, so the quorum must not depend on that member.
 */
export function checkVoterStillNeeded({ pods, voters }: PlanContext, id: bigint): string | undefined {
  const losingData = pods.filter(({ wanted, member, seen }) => wanted && member !== undefined && seen.claim?.deleting)
  const active = new Set([...voters.active].filter((voter) => !losingData.some(({ member }) => member?.id === voter)))
  if (losingData.length === 0 || checkVoterRemoval({ ...voters, active }, id) === undefined) return undefined
  const claims = losingData.map(({ seen }) => seen.claim?.name).join(', ')
  return `the quorum would depend on a volume that is being deleted (${claims}). Scale back up until it is replaced`
}

/** Warnings about blocked volume changes that need operator action. */
export function volumeNotices(observed: ObservedState, pods: readonly PodView[]): Notice[] {
  const size = observed.set?.volumes?.wanted.size
  const texts =
    size !== undefined && Number.isNaN(parseQuantity(size))
      ? [`"${size}" is not a size that Kubernetes accepts: use a quantity such as 20Gi`]
      : findMismatches(observed, pods).flatMap((mismatch) => describeBlocker(observed, mismatch) ?? [])
  return [...new Set(texts)].map((text) => warning('VolumeChangeBlocked', text, text))
}

function describeBlocker(observed: ObservedState, mismatch: ClaimMismatch): string | undefined {
  const { claim, wanted, replaceReason, growth } = mismatch
  if (replaceReason === undefined) {
    const why = getRejectionReason(observed, growth)
    if (why !== undefined) return `${claim.name} cannot grow to ${wanted.size}: ${why}`
    if (growth !== undefined || claim.expansion?.state !== 'infeasible') return undefined
    const { size, message } = claim.expansion
    const cause = `the storage driver reports that as infeasible${message && ` (${message})`}`
    return `${claim.name} cannot grow to ${size}: ${cause}. Set persistence.size to a smaller size above ${claim.capacity}, which needs the Kubernetes feature RecoverVolumeExpansionFailure (stable in 1.34)`
  }
  const need = `${claim.name} needs a new volume: ${replaceReason}`
  if (isFromDesiredTemplate(observed.set, claim))
    return `${need}. The claim differs from the template it was created from, so it is left alone`
  if (!observed.policy.replaceVolumes)
    return `${need}. Allow that with controller.replaceVolumes=true (--replace-volumes)`
  if (claim.isKept) return `${need}. It may hold the only copy of some writes: run keelsonctl kept list in its pod`
  if (wouldShrink(mismatch))
    return `${need}. Volumes do not shrink: set persistence.size to ${grownSize(claim)} or more`
  if ((observed.set?.replicas ?? 0) < votersMin) return `${need}. Scale to ${votersMin} or more members first`
  const why = getRejectionReason(observed, { kind: 'copySet', volume: wanted })
  return why && `cannot update the claim template of the StatefulSet: ${why}`
}

function growthHint({ name, expansion }: KubeClaim): string {
  if (expansion?.state === 'failing') return `the storage driver retries after an error (${expansion.message})`
  if (expansion?.state === 'awaitingNode') return 'its file system has yet to grow; if this persists, restart the pod'
  return `see kubectl describe pvc ${name}`
}

export function volumeCondition(observed: ObservedState, pods: readonly PodView[]): Condition {
  const notSynced = (reason: string, message: string): Condition => ({
    type: 'VolumesSynced',
    status: 'False',
    reason,
    message,
  })
  const [blocked] = volumeNotices(observed, pods)
  if (blocked !== undefined) return notSynced('Blocked', blocked.message)
  const mismatches = findMismatches(observed, pods)
  if (mismatches.some(({ replaceReason }) => replaceReason !== undefined)) {
    return notSynced(
      'Replacing',
      `${mismatches.length} left; the next is replaced when all other pods are up-to-date voters`,
    )
  }
  const size = observed.set?.volumes?.wanted.size
  for (const { wanted, ordinal, seen } of pods) {
    if (!wanted || size === undefined) continue
    const { claim } = seen
    if (claim?.capacity === undefined || claim.deleting)
      return notSynced('Provisioning', `pod ${ordinal} is waiting for a volume`)
    if (isSmaller(claim.capacity, size)) {
      return notSynced('Growing', `${claim.name} has ${claim.capacity} of ${size}: ${growthHint(claim)}`)
    }
  }
  return { type: 'VolumesSynced', status: 'True', reason: 'Synced', message: '' }
}
