/**
 * The planner: a pure function from the observed state to the next step.
 *
 * The goal is that the voters of the cluster are exactly the members of the pods with ordinals from `start` to
 * `start + replicas - 1`, regardless of what happened before. Each pass observes everything again and takes at most one
 * step, and the next pass observes its effect.
 *
 * The order of the rules is the core of the design:
 *
 * 1. Make sure that there is exactly one cluster.
 * 2. Replace lost replicas.
 * 3. Remove surplus replicas.
 * 4. Add new replicas.
 */

import { assert } from '../../../base/assert.ts'
import { majoritySize } from '../../../consensus/raft/quorum.ts'
import {
  checkLearnerAddition,
  checkLearnerCaughtUp,
  checkPromotionQuorum,
  checkVoterRemoval,
  getVoterActivity,
  quorumMargin,
  type VoterActivity,
} from '../../../consensus/raft/quorum-guard.ts'
import {
  type BlockedStep,
  type Decision,
  type Notice,
  type Plan,
  type PlanContext,
  type RemovalCause,
  type Step,
  type Summary,
  warning,
} from '../model/actions.ts'
import type { ObservedSet, ObservedState } from '../model/observed.ts'
import {
  awayAfterMs,
  classifyPods,
  type PodState,
  type PodView,
  podGoneAfterMs,
  volumeLostAfterMs,
} from '../model/pod-state.ts'
import { bootstrap, observedClusterIds } from './bootstrap.ts'
import { computeConditions } from './conditions.ts'
import { checkIntactVoterRemains, countActiveVoters, damageNotices } from './damage.ts'
import { keptDataNotices, planClaimMark } from './kept-volumes.ts'
import { canUpdatePeerUrls, peerTlsNotice } from './peer-schemes.ts'
import { podNotices } from './pod-notices.ts'
import { recover } from './recover.ts'
import { isCountAssumed, planReplicaCount } from './replica-count.ts'
import { planRestore, restoreNotices } from './restore.ts'
import { planBrokenPodRestart, planRollingUpdate } from './rolling-update.ts'
import { findSuccessor } from './successors.ts'
import { checkVoterStillNeeded, planVolumeExpansion, replaceVolume, volumeNotices } from './volumes.ts'

/** A terminating surplus pod's removal may be postponed only while its remaining grace period is longer than this. */
const minGraceLeftMs = 120_000
/** A learner without progress for this long is reported but not removed. */
const stuckAfterMs = 10 * 60_000

export function plan(observed: ObservedState): Plan {
  const { set, cluster } = observed
  const pods = classifyPods(observed)
  const ids = observedClusterIds(observed)
  const splitBrain = ids.size > 1
  const decision = decide(observed, pods, splitBrain)
  const voters = cluster === undefined ? undefined : countActiveVoters(cluster, pods)
  const summary = summarize(observed, pods, voters, splitBrain)
  const notices = [...(decision.notices ?? []), ...statusNotices(observed, pods, summary)]
  if (set?.deleting === false)
    notices.push(
      ...podNotices(set, pods),
      ...damageNotices(set, pods),
      ...volumeNotices(observed, pods),
      ...keptDataNotices(observed, pods),
      ...restoreNotices(observed, set),
    )
  if (splitBrain) notices.push(splitBrainNotice(ids))
  const result = { step: decision.step, held: decision.held, pods, notices, summary }
  return { ...result, conditions: computeConditions(observed, result) }
}

/**
 * Amends the plan after the leader has rejected its step. The leader has fresher information and may run a release with
 * different rules.
 */
export function withLeaderRejection(observed: ObservedState, planned: Plan, ordinal: number, why: string): Plan {
  const activity = observed.cluster && getVoterActivity(observed.cluster)
  const counts =
    activity === undefined || /\d/.test(why)
      ? ''
      : `; ${activity.active.size} of ${activity.voters.length} voters are active`
  const { held, notices } = blockForQuorum(ordinal, 'changed', `the leader rejected the change: ${why}${counts}`)
  const result = { ...planned, step: undefined, held, notices: [...planned.notices, ...notices] }
  return { ...result, conditions: computeConditions(observed, result) }
}

function blockForQuorum(ordinal: number, action: string, text: string): { held: BlockedStep; notices: Notice[] } {
  const notice = warning('ScaleHeld', `${ordinal}/${text}`, `pod ${ordinal} cannot be ${action} now: ${text}`)
  return { held: { reason: 'quorum', slot: ordinal, text }, notices: [notice] }
}

function decide(observed: ObservedState, pods: readonly PodView[], splitBrain: boolean): Decision {
  const { set } = observed
  // Finish recreating the StatefulSet first, because Kubernetes replaces no pod while the StatefulSet is missing.
  if (observed.recreating && observed.policy.replaceVolumes) return { step: { kind: 'recreateSet' } }
  // In these states the controller only reports and changes nothing.
  if (set === undefined || set.deleting || set.paused) return {}
  const count = planReplicaCount(observed, set)
  if (count !== undefined) return { step: count }
  if (set.replicas === 0) return { notices: [hibernatedNotice(observed)] }
  const restoring = planRestore(observed, set)
  if (restoring === undefined && splitBrain) return {}
  const decision = restoring?.step === undefined ? chooseStep(observed, set, pods, restoring) : restoring
  const mark = planClaimMark(observed, pods, decision.step)
  return mark === undefined ? decision : { ...decision, step: mark }
}

function chooseStep(
  observed: ObservedState,
  set: ObservedSet,
  pods: readonly PodView[],
  restoring: Decision | undefined,
): Decision {
  const { cluster } = observed
  const growth = planVolumeExpansion(observed, pods)
  if (growth !== undefined) return { step: growth }
  const broken = observed.policy.managedUpdates ? planBrokenPodRestart(set, pods) : undefined
  if (broken !== undefined) return { step: broken }
  // A restore that waits may need a larger volume or a corrected pod, but no change of membership.
  if (restoring !== undefined) return restoring
  // The controller cannot reach the members that have the quorum, so it must neither bootstrap nor recover a cluster.
  const mismatch = peerTlsNotice(observed, set)
  if (mismatch !== undefined) return { notices: [mismatch] }
  const bootstrapping = bootstrap(observed, set)
  if (cluster === undefined) return bootstrapping ?? recover(observed, set) ?? {}
  if (bootstrapping?.step !== undefined) return bootstrapping
  const context: PlanContext = { observed, set, cluster, pods, voters: countActiveVoters(cluster, pods) }
  for (const rule of rules) {
    const decision = rule(context)
    if (decision !== undefined) return decision
  }
  return {}
}

/** The rules in order of priority. The first rule that returns a decision ends the pass. */
const rules: readonly ((context: PlanContext) => Decision | undefined)[] = [
  removeOrphan,
  removeLost,
  replaceBeforeShrinking,
  removeSurplus,
  updatePeerUrl,
  addMember,
  changeVolume,
  planRollingUpdate,
  reclaimVolume,
]

/**
 * Removes a member that will never start, because its volume is gone or its pod is no longer desired. Such a member
 * blocks other pods from joining.
 */
function removeOrphan(context: PlanContext): Decision | undefined {
  const orphan = context.pods.find(({ state }) => state === 'orphan')
  if (orphan !== undefined) return remove(context, orphan, 'orphan')
  const unstarted = context.pods.find(({ wanted, member }) => !wanted && member?.started === false && member.isLearner)
  return unstarted === undefined ? undefined : remove(context, unstarted, 'scaleDown')
}

/** Removes a member whose data is lost or corrupt, so that its pod can rejoin as a new member. */
function removeLost(context: PlanContext): Decision | undefined {
  const lost = context.pods.find(({ state, seen }) => state === 'dataLost' && seen.lostForMs >= volumeLostAfterMs)
  if (lost !== undefined) return remove(context, lost, 'dataLost')
  const corrupt = context.pods.find(({ state }) => state === 'corrupt')
  if (corrupt !== undefined) return remove(context, corrupt, 'corrupt')
  const unreachable = context.pods.find((view) => view.state === 'away' && isReplaceableUnreachable(context, view))
  return unreachable === undefined ? undefined : remove(context, unreachable, 'unreachable')
}

/** True if the policy allows replacing this pod: it has long been unresponsive, and Kubernetes has no node for it. */
function isReplaceableUnreachable({ observed }: PlanContext, { seen: { pod, claim, silentForMs } }: PodView): boolean {
  const { replaceUnreachableMs } = observed.policy
  if (claim?.isKept) return false
  return replaceUnreachableMs > 0 && silentForMs >= replaceUnreachableMs && (pod?.node ?? '') === ''
}

const replacingStates: ReadonlySet<PodState> = new Set(['vacant', 'joining', 'catchingUp'])
/** A pod in one of these states becomes ready for the controller's next step by itself. */
const incomingStates: ReadonlySet<PodState> = new Set(['pending', 'outcast', 'joining'])

/** Adds missing voters before removing surplus ones, as long as the surplus pods have enough grace period left. */
function replaceBeforeShrinking(context: PlanContext): Decision | undefined {
  const surplus = context.pods.filter(({ state }) => state === 'surplusLive')
  if (surplus.length === 0) return undefined
  if (surplus.some(({ seen }) => (seen.pod?.graceLeftMs ?? Number.POSITIVE_INFINITY) <= minGraceLeftMs))
    return undefined
  // If no desired pod lacks a voter, shrink first. Growing would only enlarge the quorum.
  const wanted = context.set.replicas
  if (wanted <= wantedVoters(context.pods)) return undefined
  const decision = context.pods.some((view) => view.wanted && replacingStates.has(view.state))
    ? addMember(context)
    : undefined
  // Wait for a learner that is catching up. But if the quorum guard blocks the addition or promotion, do not let that
  // delay the removals.
  if (decision !== undefined && decision.held?.reason !== 'quorum') return decision
  const incoming = context.pods.find(({ wanted, state }) => wanted && incomingStates.has(state))
  if (incoming === undefined || context.voters.voters.length > wanted) return undefined
  const text = `${wanted} voters are desired, and pod ${incoming.ordinal} has not joined yet to replace a surplus voter`
  return { held: { reason: 'catchUp', slot: incoming.ordinal, text } }
}

/**
 * Removes one surplus member: dead members first, then learners, then voters by descending ordinal. The leader is
 * removed last, after it has transferred leadership.
 */
function removeSurplus(context: PlanContext): Decision | undefined {
  const surplus = context.pods.filter(({ state }) => state === 'surplusDead' || state === 'surplusLive')
  const isLeader = ({ member }: PodView): number => Number(member?.id === context.cluster.leader)
  const rank = ({ state, member }: PodView): number => (state === 'surplusDead' ? 0 : member?.isLearner ? 1 : 2)
  const [first] = surplus.toSorted((a, b) => isLeader(a) - isLeader(b) || rank(a) - rank(b) || b.ordinal - a.ordinal)
  if (first === undefined) return undefined
  if (first.member?.id === context.cluster.leader && context.cluster.members.length > 1)
    return moveLeader(context, first)
  return remove(context, first, 'scaleDown')
}

/**
 * Updates a peer URL after its scheme, domain or Service has changed. The member list changes first, and the pods
 * restart later.
 */
function updatePeerUrl(context: PlanContext): Decision | undefined {
  if (!canUpdatePeerUrls(context.observed)) return undefined
  for (const { ordinal, wanted, member, seen } of context.pods) {
    if (!wanted || member === undefined || member.peerUrls.join() === seen.peerUrl) continue
    const { digest } = context.cluster
    const step: Step = { kind: 'update', slot: ordinal, memberId: member.id, peerUrl: seen.peerUrl, expected: digest }
    return { step }
  }
  return undefined
}

/** Promotes the learner if it has caught up. Otherwise adds a learner for the lowest vacant ordinal. */
function addMember(context: PlanContext): Decision | undefined {
  const { cluster, pods, voters } = context
  const learner = pods.find(({ wanted, state, member }) => wanted && state === 'catchingUp' && member?.isLearner)
  if (learner?.member !== undefined) return promote(context, learner, learner.member.id)
  const vacant = pods.find(({ state }) => state === 'vacant')
  if (vacant?.seen.status === undefined) return undefined
  const learners = cluster.members.filter(({ isLearner }) => isLearner).length
  const text = checkLearnerAddition(voters, learners)
  if (text !== undefined && learners > 0) return { held: { reason: 'learner', slot: vacant.ordinal, text } }
  if (text !== undefined) return blockForQuorum(vacant.ordinal, 'added', text)
  const step: Step = {
    kind: 'addLearner',
    slot: vacant.ordinal,
    peerUrl: vacant.seen.peerUrl,
    volumeId: vacant.seen.status.volumeId,
    expected: cluster.digest,
  }
  return { step }
}

function changeVolume(context: PlanContext): Decision | undefined {
  const step = replaceVolume(context)
  return step && { step }
}

/**
 * Deletes a volume once the member list confirms that no member uses it. The volume must belong to a pod that was
 * scaled down or has long been unschedulable.
 */
function reclaimVolume(context: PlanContext): Decision | undefined {
  const { observed, cluster, pods } = context
  const isReclaimable = (view: PodView): boolean =>
    view.state === 'absent'
      ? observed.policy.pvcReclaim === 'Delete' && view.seen.podGoneForMs >= podGoneAfterMs
      : view.state === 'pending' && isReplaceableUnreachable(context, view)
  for (const view of pods.toReversed()) {
    const { claim } = view.seen
    if (claim === undefined || claim.deleting || claim.isKept || !isReclaimable(view)) continue
    return { step: { kind: 'deleteClaim', slot: view.ordinal, claim, expected: cluster.digest } }
  }
  return undefined
}

function promote({ cluster, voters }: PlanContext, { ordinal }: PodView, memberId: bigint): Decision {
  const { standing, leader, commit } = cluster
  const lastIndex = Math.max(commit, standing.get(leader)?.match ?? 0)
  const lagReason = checkLearnerCaughtUp(standing.get(memberId), { commit, lastIndex })
  if (lagReason !== undefined) return { held: { reason: 'catchUp', slot: ordinal, text: lagReason } }
  const text = checkPromotionQuorum(voters)
  if (text !== undefined) return blockForQuorum(ordinal, 'promoted', text)
  return { step: { kind: 'promote', slot: ordinal, memberId, expected: cluster.digest } }
}

function remove(context: PlanContext, view: PodView, cause: RemovalCause): Decision | undefined {
  const { cluster, pods, voters } = context
  const { ordinal, member } = view
  if (member === undefined) return undefined
  const { set, observed } = context
  const isBeyondCount = ordinal >= set.start + set.replicas
  assert(!isBeyondCount || !isCountAssumed(set, observed.policy), 'an assumed count removes no member', ordinal)
  const text =
    checkVoterRemoval(voters, member.id) ??
    checkIntactVoterRemains(pods, view) ??
    (cause === 'scaleDown' ? checkVoterStillNeeded(context, member.id) : undefined)
  if (text === undefined) {
    return { step: { kind: 'remove', slot: ordinal, memberId: member.id, cause, expected: cluster.digest } }
  }
  return blockForQuorum(ordinal, `removed (${cause})`, text)
}

/** Transfers leadership to the best active voter that stays, and waits if there is none. */
function moveLeader({ cluster, pods, voters }: PlanContext, from: PodView): Decision {
  const staying = pods.filter(({ wanted, member }) => wanted && member !== undefined && voters.active.has(member.id))
  const transferee = findSuccessor(cluster, staying)
  if (transferee?.member !== undefined)
    return { step: { kind: 'moveLeader', slot: transferee.ordinal, to: transferee.member.id } }
  const text = `it is the leader, and no remaining voter is active among ${cluster.members.length} members`
  return blockForQuorum(from.ordinal, 'removed (scaleDown)', text)
}

// --- summary ---

function wantedVoters(pods: readonly PodView[]): number {
  return pods.filter(({ wanted, member }) => wanted && member?.isLearner === false).length
}

function isAbsentVoter({ state, member, seen: { status } }: PodView): boolean {
  if (member?.isLearner !== false) return false
  return (state !== 'voter' && state !== 'surplusLive') || status === undefined || status.hasLeader === false
}

const settledStates: ReadonlySet<PodState> = new Set(['voter', 'away', 'released', 'absent'])

function summarize(
  { set, cluster, bootstrapRecord }: ObservedState,
  pods: readonly PodView[],
  voters: VoterActivity | undefined,
  splitBrain: boolean,
): Summary {
  const desired = set?.replicas ?? 0
  const synced =
    cluster !== undefined &&
    bootstrapRecord?.phase !== 'restore' &&
    pods.every(({ state }) => settledStates.has(state)) &&
    wantedVoters(pods) === desired
  const learner = cluster?.members.find(({ isLearner }) => isLearner)
  const match = learner === undefined ? undefined : (cluster?.standing.get(learner.id)?.match ?? 0)
  return {
    desired,
    voters: voters?.voters.length ?? 0,
    learners: cluster?.members.filter(({ isLearner }) => isLearner).length ?? 0,
    away: pods.filter(({ state }) => state === 'away').length,
    absentVoters: pods.filter(isAbsentVoter).length,
    quorumMargin: voters === undefined ? undefined : quorumMargin(voters),
    splitBrain,
    synced,
    leaderOrdinal: cluster?.members.find(({ id }) => id === cluster.leader)?.ordinal,
    learnerLagEntries: match === undefined ? 0 : Math.max(0, (cluster?.commit ?? 0) - match),
  }
}

// --- events for operators ---

function statusNotices(
  { set, cluster, bootstrapRecord }: ObservedState,
  pods: readonly PodView[],
  summary: Summary,
): Notice[] {
  if (set === undefined || set.replicas === 0 || bootstrapRecord?.phase === 'restore') return []
  const notices: Notice[] = []
  const warn = (reason: Notice['reason'], key: string, message: string): void => {
    notices.push(warning(reason, key, message))
  }
  if (set.replicas % 2 === 0) {
    const n = set.replicas
    const odd = n - 1
    const text =
      n === 2
        ? 'both are needed for writes'
        : `as with ${odd}, writes stop when ${n - majoritySize(n) + 1} are unavailable`
    warn('EvenMemberCount', String(n), `${n} voters: ${text}; ${odd} or ${n + 1} would be better`)
  }
  for (const { ordinal, state, seen, member } of pods) {
    const key = `${ordinal}/${member?.id}`
    if (state === 'away' && seen.silentForMs >= awayAfterMs) {
      const isActive = member !== undefined && cluster?.standing.get(member.id)?.steady === true
      notices.push(awayNotice(ordinal, seen, key, isActive))
    }
    if (state === 'catchingUp' && seen.stuckForMs >= stuckAfterMs) {
      warn('LearnerStuck', key, `the learner of pod ${ordinal} has made no progress for 10 minutes`)
    }
    if (state === 'dataLost') {
      warn('DataLost', key, `the volume of pod ${ordinal} is empty: its member will be replaced`)
    }
    if (state === 'voter' && seen.status?.phase === 'leaving' && seen.status.reason !== '') {
      const message = `pod ${ordinal} is waiting for permission to restart: ${seen.status.reason}`
      notices.push({ type: 'Normal', reason: 'LeaveHeld', message, key: `LeaveHeld/${ordinal}/${seen.pod?.uid}` })
    }
    if (state === 'foreign') {
      warn(
        'SplitBrain',
        `foreign/${ordinal}`,
        `pod ${ordinal} holds the data of another cluster: ${seen.status?.reason}`,
      )
    }
  }
  const foreign = cluster?.members.filter(({ ordinal }) => ordinal === undefined) ?? []
  for (const { id, peerUrls } of foreign) {
    const text = `member ${id.toString(16)} at ${peerUrls.join()} belongs to no pod of this StatefulSet: it still counts as a member, and the controller does not change it`
    warn('ForeignMember', id.toString(16), text)
  }
  const byNode = new Map<string, PodView[]>()
  for (const view of pods) {
    const node = view.seen.pod?.node ?? ''
    if (view.state === 'voter' && node !== '') byNode.set(node, [...(byNode.get(node) ?? []), view])
  }
  for (const [node, colocated] of byNode) {
    if (colocated.length < 2 || summary.voters < 3) continue
    const ordinals = colocated.map(({ ordinal }) => ordinal).join(' and ')
    warn(
      'SharedNode',
      `${node}/${ordinals}`,
      `pods ${ordinals} share node ${node}: a node failure would take them down together`,
    )
  }
  return notices
}

/** @param isActive true if the leader is in contact with the pod's member */
function awayNotice(ordinal: number, { pod }: PodView['seen'], key: string, isActive: boolean): Notice {
  if (isActive) {
    const message = `pod ${ordinal} responds to the leader, but not to the controller. Check the controller's network access to its peer port`
    return warning('PodUnreachable', key, message)
  }
  const where = pod === undefined ? 'it does not exist' : `its node is ${pod.node || 'not assigned yet'}`
  const message = `pod ${ordinal} is not responding; ${where}. The controller waits for it.`
  // Within its grace period, a pod may still be stopping.
  if (pod?.graceLeftMs !== 0) return warning('MemberAway', key, message)
  return warning('MemberAway', `${key}/overdue`, `${message} If that node is shut down for good, force-delete the pod.`)
}

function hibernatedNotice({ byOrdinal, bootstrapRecord }: ObservedState): Notice {
  const claims = [...byOrdinal.values()].filter(({ claim }) => claim !== undefined).length
  const message = `scaled to 0: membership and ${claims} volumes are kept; scale back to wake the cluster`
  return { type: 'Normal', reason: 'Hibernated', message, key: `Hibernated/${bootstrapRecord?.clusterId ?? 0n}` }
}

function splitBrainNotice(ids: ReadonlyMap<bigint, string>): Notice {
  const seen = [...ids].map(([id, where]) => `${id.toString(16)} (${where})`).join(', ')
  const message = `more than one cluster id: ${seen}. The controller makes no changes until only one remains`
  return warning('SplitBrain', seen, message)
}
