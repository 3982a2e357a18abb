/**
 * Derives the Kubernetes conditions from a plan. Each is True, False or Unknown, with a one-word reason. The reasons
 * are part of the released status, so they must not change. `AllThere` means that no desired member is unavailable,
 * `NoAnswer` that no leader responded, and `Nothing` that no step is running or blocked.
 */

import type { Condition, NoticeReason, Plan } from '../model/actions.ts'
import type { ConditionType } from '../model/condition-table.ts'
import type { ObservedState } from '../model/observed.ts'
import { originNotice } from './origin.ts'
import { volumeCondition } from './volumes.ts'

const restoreReasons: readonly NoticeReason[] = ['RestoreRequested', 'Restoring', 'RestoreHeld', 'RestoreFailed']

export function computeConditions(
  observed: ObservedState,
  { step, held, pods, notices, summary }: Omit<Plan, 'conditions'>,
): readonly Condition[] {
  const { set, cluster, bootstrapRecord } = observed
  const findMessage = (reason: string): string | undefined =>
    notices.find((notice) => notice.reason === reason)?.message
  const podProblem = notices.find(({ reason }) => ['PodFailing', 'PodMissing', 'MemberDamaged'].includes(reason))
  const mismatch = findMessage('PeerTlsMismatch')
  const hibernated = set?.replicas === 0
  const conditions: Condition[] = []
  const add = (type: ConditionType, isTrue: boolean, reason: string, message = ''): void => {
    conditions.push({ type, status: isTrue ? 'True' : 'False', reason, message })
  }
  if (cluster !== undefined) add('Available', true, 'LeaderKnown')
  else if (hibernated) add('Available', false, 'Hibernated')
  else if (mismatch !== undefined)
    conditions.push({ type: 'Available', status: 'Unknown', reason: 'PeerTlsMismatch', message: '' })
  else if (bootstrapRecord?.phase === 'restore') add('Available', false, 'Restoring')
  else if (bootstrapRecord?.phase !== 'cluster') add('Available', false, 'NotBootstrapped', podProblem?.message)
  else {
    const why = (['WakeBlocked', 'DataLost', 'QuorumLost'] as const).find((reason) => findMessage(reason) !== undefined)
    add('Available', false, why ?? 'NoLeader', why === undefined ? '' : findMessage(why))
  }
  const { voters, desired, learners, away, quorumMargin: margin, splitBrain, synced } = summary
  add('Progressing', step !== undefined, step?.kind ?? 'Nothing')
  const degraded = pods.filter(({ state }) => state === 'away' || state === 'dataLost' || state === 'corrupt')
  const degradedList = degraded.map(({ ordinal, state }) => `pod ${ordinal}: ${state}`).join(', ')
  const lost = findMessage('QuorumLost')
  if (mismatch !== undefined) add('Degraded', true, 'PeerTlsMismatch', mismatch)
  else if (degraded.length === 0 && podProblem !== undefined)
    add('Degraded', true, podProblem.reason, podProblem.message)
  else if (degraded.length === 0 && lost !== undefined) add('Degraded', true, 'QuorumLost', lost)
  else if (degraded.length === 0) add('Degraded', false, 'AllThere')
  else add('Degraded', true, away > 0 ? 'MemberAway' : 'DataLost', degradedList)
  const counts = `${voters} voters and ${learners} learners, ${desired} wanted`
  add('MembershipSynced', synced, synced ? 'Synced' : hibernated ? 'Hibernated' : 'Changing', counts)
  if (lost !== undefined) add('QuorumHealthy', false, 'QuorumLost', lost)
  else if (margin === undefined) conditions.push(unknownQuorum('NoAnswer'))
  // A confirmed leader has a quorum, but the quorum guard counts only voters that have been connected for a while.
  else if (margin < 0) conditions.push(unknownQuorum('Connecting'))
  else add('QuorumHealthy', true, 'Quorum', `active voters beyond a quorum: ${margin}`)
  add('ScaleHeld', held?.reason === 'quorum', held?.reason === 'quorum' ? 'Guard' : 'Nothing', held?.text)
  add('Hibernated', hibernated, hibernated ? 'ReplicasZero' : 'Awake')
  add('Paused', set?.paused === true, set?.paused === true ? 'Annotation' : 'NotPaused')
  add('SplitBrain', splitBrain, splitBrain ? 'SeveralClusterIds' : 'OneClusterId', findMessage('SplitBrain'))
  const origin = originNotice(observed)
  if (origin !== undefined) add('Initialized', true, origin.reason, origin.message)
  const restore = notices.findLast(({ reason }) => restoreReasons.includes(reason))
  if (restore !== undefined) add('Restoring', restore.reason !== 'RestoreRequested', restore.reason, restore.message)
  return [...conditions, volumeCondition(observed, pods)]
}

function unknownQuorum(reason: 'NoAnswer' | 'Connecting'): Condition {
  return { type: 'QuorumHealthy', status: 'Unknown', reason, message: '' }
}
