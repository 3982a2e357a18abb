/**
 * Handles a cluster without a quorum: reports what is missing, and handles the operator's request to rebuild the
 * cluster from a single member.
 *
 * The quorum returns if the volumes come back, so recovery is never automatic. The operator names a pod, the controller
 * reports what would be lost and a confirmation code, and the operator confirms with that code.
 */

import { createHash } from 'node:crypto'
import { majoritySize } from '../../../consensus/raft/quorum.ts'
import { type Decision, type Notice, type Step, warning } from '../model/actions.ts'
import { metadataKeys } from '../model/membership-map.ts'
import {
  isDesiredOrdinal,
  type ObservedMember,
  type ObservedSet,
  type ObservedState,
  type ObservedStatus,
} from '../model/observed.ts'
import { awayAfterMs } from '../model/pod-state.ts'
import { findSignOfQuorum, isQuorumExpectedBack } from './quorum-evidence.ts'

interface ReachableMember {
  readonly ordinal: number
  readonly status: ObservedStatus
}

interface QuorumLoss {
  readonly set: ObservedSet
  readonly reachable: readonly ReachableMember[]
  /** The reachable member with the most up-to-date log, whose member list supplies `voters`. */
  readonly newest: ReachableMember
  readonly voters: readonly ObservedMember[]
  /** A sentence about the members whose state does not open, or ''. */
  readonly stateless: string
  /** The evidence that a quorum exists beyond the controller's reach. */
  readonly signOfQuorum: string | undefined
}

export function recover(observed: ObservedState, set: ObservedSet): Decision | undefined {
  const reachable = [...observed.byOrdinal].flatMap(([ordinal, { status }]): ReachableMember[] =>
    status !== undefined && status.memberId !== 0n && status.members.length > 0 ? [{ ordinal, status }] : [],
  )
  const [newest] = reachable.toSorted((a, b) => compareLogs(b.status, a.status))
  if (newest === undefined) return undefined
  const voters = newest.status.members.filter(({ isLearner }) => !isLearner)
  const signOfQuorum = findSignOfQuorum(observed, set, voters)
  const loss: QuorumLoss = { set, reachable, newest, voters, stateless: describeStateless(observed, set), signOfQuorum }
  const notice = wakeNotice(set, voters) ?? lostNotice(observed, loss)
  const notices = notice === undefined ? [] : [notice]
  return set.recoverQuorum === undefined ? { notices } : handleRecoveryRequest(loss, set.recoverQuorum, notices)
}

/** A member without a state is repaired only by a leader with a quorum, so waiting for it would never end. */
function describeStateless({ byOrdinal }: ObservedState, set: ObservedSet): string {
  const pods = [...byOrdinal].flatMap(([ordinal, { status }]) =>
    status?.phase === 'starting' && status.damage !== '' ? [`${set.name}-${ordinal}`] : [],
  )
  if (pods.length === 0) return ''
  return ` Without a quorum, ${pods.join(', ')} cannot be repaired, but may hold newer writes.`
}

/** Reports the required replica count if the StatefulSet has too few pods for a quorum of the existing voters. */
function wakeNotice(set: ObservedSet, voters: readonly ObservedMember[]): Notice | undefined {
  const ordinals = voters.flatMap(({ ordinal }) => (ordinal === undefined ? [] : [ordinal])).sort((a, b) => a - b)
  const foreignCount = voters.length - ordinals.length
  const needed = majoritySize(voters.length)
  const available = foreignCount + ordinals.filter((ordinal) => isDesiredOrdinal(set, ordinal)).length
  const highest = ordinals[needed - foreignCount - 1]
  const lowest = ordinals[0]
  if (available >= needed || highest === undefined || lowest === undefined) return undefined
  const remedy =
    lowest < set.start
      ? `spec.ordinals.start=${lowest}, with ${highest - lowest + 1} replicas or more,`
      : `kubectl scale statefulset ${set.name} --replicas=${highest - set.start + 1} or more`
  const message = `${needed} of ${voters.length} voters are needed, but only ${available} can run with ${set.replicas} replicas: \
${remedy} wakes the cluster. Nothing was changed`
  return warning('WakeBlocked', `${set.replicas}/${voters.length}`, message)
}

function lostNotice(observed: ObservedState, loss: QuorumLoss): Notice | undefined {
  const { set, reachable, newest, voters, stateless, signOfQuorum } = loss
  const responding = countReachableVoters(reachable, voters)
  const needed = majoritySize(voters.length)
  // With enough reachable voters, an election is in progress.
  if (responding >= needed) return undefined
  const summary = `${responding} of ${voters.length} voters respond, ${needed} are needed`
  const key = `${responding}/${voters.length}`
  if (signOfQuorum !== undefined) {
    if (![...observed.byOrdinal.values()].some(({ pod, silentForMs }) => pod && silentForMs >= awayAfterMs))
      return undefined
    const message = `only ${responding} of ${voters.length} voters respond to the controller, but ${signOfQuorum}. Check the controller's network access to the pods' peer port`
    return warning('PodUnreachable', key, message)
  }
  const waiting = `${summary}.${stateless} The quorum returns when the other pods start with their volumes`
  if (isQuorumExpectedBack(observed, voters)) return warning('QuorumLost', key, waiting)
  const message = `${waiting}. Only if those volumes are lost permanently: kubectl annotate statefulset ${set.name} ${metadataKeys.recoverQuorum}=${set.name}-${newest.ordinal}`
  return warning('QuorumLost', `${key}/recover`, message)
}

function handleRecoveryRequest(loss: QuorumLoss, podName: string, notices: readonly Notice[]): Decision {
  const { set, reachable, newest, voters } = loss
  const reject = (why: string): Decision => {
    const message = `recover-quorum=${podName} is rejected: ${why}`
    return { notices: [...notices, warning('RecoverQuorumRefused', `${podName}/${why}`, message)] }
  }
  const chosen = reachable.find(({ ordinal }) => podName === `${set.name}-${ordinal}`)
  if (chosen === undefined) return reject('that pod does not respond, or has no member')
  if (chosen.status.phase !== 'running') return reject(`that pod is ${chosen.status.phase}: ${chosen.status.reason}`)
  const responding = countReachableVoters(reachable, voters)
  if (responding >= majoritySize(voters.length))
    return reject(`${responding} of ${voters.length} voters respond: a quorum can form`)
  if (loss.signOfQuorum !== undefined) return reject(`${loss.signOfQuorum}, so a quorum may still exist`)
  if (compareLogs(newest.status, chosen.status) > 0) {
    return reject(
      `${set.name}-${newest.ordinal} holds a newer log (${formatLogPosition(newest.status)} compared with ${formatLogPosition(chosen.status)})`,
    )
  }
  const code = recoveryCode(chosen.status)
  if (set.recoverQuorumConfirm === code) {
    const step: Step = { kind: 'recover', slot: chosen.ordinal, memberId: chosen.status.memberId, code }
    return { step, notices }
  }
  const others = voters.filter(({ id }) => id !== chosen.status.memberId).map(({ id }) => id.toString(16))
  const message = `${podName} would continue alone from ${formatLogPosition(chosen.status)}; members ${others.join(', ')} and any data that only they hold would be lost.${loss.stateless} To confirm: kubectl annotate statefulset ${set.name} ${metadataKeys.recoverQuorumConfirm}=${code}`
  return { notices: [...notices, warning('RecoverQuorumCode', code, message)] }
}

/** The confirmation code depends on the member and its last log entry, so a changed state needs a new confirmation. */
export function recoveryCode({ clusterId, memberId, lastTerm, lastIndex }: ObservedStatus): string {
  const text = [clusterId.toString(16), memberId.toString(16), lastTerm, lastIndex].join('/')
  return createHash('sha256').update(text).digest('hex').slice(0, 8)
}

function countReachableVoters(reachable: readonly ReachableMember[], voters: readonly ObservedMember[]): number {
  const usable = reachable.filter(({ status: { phase } }) => phase !== 'corrupt' && phase !== 'foreignData')
  return voters.filter(({ id }) => usable.some(({ status }) => status.memberId === id)).length
}

function formatLogPosition({ lastTerm, lastIndex }: ObservedStatus): string {
  return `term ${lastTerm}, index ${lastIndex}`
}

/** Returns a positive number if log `a` is more up to date than log `b` (Raft paper 5.4.1). */
function compareLogs(a: ObservedStatus, b: ObservedStatus): number {
  return a.lastTerm - b.lastTerm || a.lastIndex - b.lastIndex
}
