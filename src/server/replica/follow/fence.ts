/**
 * The fence is a CORRUPT alarm on the source. It passes through the source's log, and from then on the source rejects
 * all writes and expires no leases. It survives restarts of the source, and it can be lifted.
 *
 * The alarm's member ID identifies one promotion attempt: | random u40, fixed for a replica | attempt u24 |
 *
 * Invariants:
 *  1. A fence is lifted only if the replica's log has recorded that its attempt was aborted.
 *  2. No two attempts share an ID, so a delayed request to lift one fence cannot lift a later one.
 *
 * The cluster ID cannot replace the random part, because replicas that were created with the same flags share it.
 *
 * A fenced source still confirms reads, which the promotion needs and which stay correct if it is aborted. Once the promotion is
 * committed, a Keelson source also gets `supersededAlarm`, which ends that. No replica ever lifts that alarm.
 */

import { hexId } from '../../../base/bytes.ts'
import { type AlarmMember, AlarmType, AlarmTypeName } from '../../../generated/etcdserverpb/maintenance.ts'
import { ReplicaPhase, type ReplicaState } from '../../../generated/keelson/replica.ts'
import { isFence } from '../../../operations/follower/fence.ts'
import type { RemoteMember } from '../../../operations/follower/remote-member.ts'
import { remotePollIntervalMs } from '../../../operations/follower/state-poller.ts'
import type { Entropy } from '../../../platform/io/entropy.ts'
import { isSupersededAlarm, supersededAlarm } from '../../../state/cluster/alarms.ts'
import { isCopying, isGuardingFormerSource } from '../../../state/cluster/replica-state.ts'
import type { Member } from '../../member/member.ts'
import { isKeelson } from '../check-remote.ts'
import { ReplicaError } from '../errors.ts'
import type { LeaderContext } from '../leader-context.ts'

const attemptBits = 24n

/** The fence ID of a cluster that starts to follow a source, before its first attempt. */
export function newFenceId(entropy: Entropy): bigint {
  return BigInt(1 + entropy.below(2 ** 40 - 1)) << attemptBits
}

export function nextFenceId({ fenceId }: ReplicaState): bigint {
  return fenceId + 1n
}

/** True if the fence IDs differ at most in the attempt, so the replica has followed the same source in between. */
export function isSameReplica(a: bigint, b: bigint): boolean {
  return a >> attemptBits === b >> attemptBits
}

export function isOwnFence({ alarm, memberId }: AlarmMember, state: ReplicaState): boolean {
  return alarm === AlarmType.CORRUPT && isSameReplica(memberId, state.fenceId)
}

/** True if a replica of this member's cluster has fenced it. */
export function isFenced({ machine }: Member): boolean {
  const { membership, alarms } = machine
  const isMember = (id: bigint): boolean => membership.member(id) !== undefined || membership.isRemoved(id)
  return alarms.list().some((alarm) => isFence(alarm, isMember))
}

/** @throws ReplicaError, because the target would become a second primary with outdated data */
export function requireNoFence(member: Member, command: 'feed' | 'demote'): void {
  if (!isFenced(member)) return
  throw new ReplicaError(
    `cannot ${command}, because a replica has fenced this cluster and may be the primary now: run 'keelsonctl replica status' at that replica`,
  )
}

/** Describes the alarms other than this replica's fences. */
export function describeOtherAlarms(alarms: readonly AlarmMember[], state: ReplicaState): string[] {
  return alarms.filter((alarm) => !isOwnFence(alarm, state)).map(describeAlarm)
}

export function describeAlarm({ alarm, memberId }: AlarmMember): string {
  return `${AlarmTypeName[alarm]} (member ${hexId(memberId)})`
}

/** Lifts the fences of aborted attempts. An outdated `state` is safe, because an aborted attempt stays aborted. */
export async function liftAbortedFences(
  { local, progress, logger }: LeaderContext,
  source: RemoteMember,
): Promise<void> {
  const { state } = local
  const alarms = await source.listAlarms()
  progress.remoteAlarms = describeOtherAlarms(alarms, state)
  if (!isCopying(state) && state.phase !== ReplicaPhase.DIVERGED) return
  const lastAborted = state.phase === ReplicaPhase.FENCING ? state.fenceId - 1n : state.fenceId
  for (const alarm of alarms) {
    if (!isOwnFence(alarm, state) || alarm.memberId > lastAborted) continue
    await source.setFence(alarm.memberId, false)
    logger.info('lifted the fence of an aborted promotion', { 'fence-id': hexId(alarm.memberId) })
  }
}

/**
 * Keeps the former source fenced. `etcdctl alarm disarm` lifts every alarm, and a source that was unreachable during
 * the promotion was never fenced.
 */
export async function guardFence(context: LeaderContext, signal: AbortSignal): Promise<never> {
  const { local, remote, progress, logger } = context
  for (;;) {
    const source = await remote.member()
    const { fenceId, promotedRevision } = local.state
    await raiseMissingAlarms(context, source, signal)
    if (local.state.isSourceLost) await recordFence(context, source, fenceId)
    const revision = await source.readRevision()
    if (revision > Math.max(promotedRevision, progress.remoteRevision)) {
      logger.error('the former source has revisions that this cluster does not have', {
        'promoted-revision': promotedRevision,
        'source-revision': revision,
      })
    }
    progress.onContact(revision)
    context.onHealthy()
    await local.sleep(remotePollIntervalMs, signal)
  }
}

/** Raises the fence and `supersededAlarm` at the former source, unless it has them. */
export async function raiseMissingAlarms(
  { local, logger }: LeaderContext,
  source: RemoteMember,
  signal: AbortSignal,
): Promise<void> {
  async function raise(memberId: bigint): Promise<void> {
    // Refresh the state first: a deposed leader may not know that the source should no longer be fenced.
    await local.linearize()
    signal.throwIfAborted()
    if (isGuardingFormerSource(local.state)) await source.setFence(memberId, true)
  }
  const { fenceId } = local.state
  // The fence of an aborted attempt does not count, because a delayed request may still lift it.
  const alarms = await source.listAlarms()
  if (!alarms.some(({ alarm, memberId }) => alarm === AlarmType.CORRUPT && memberId === fenceId)) {
    await raise(fenceId)
    logger.warn('the former source had no fence; raised it', { endpoint: source.endpoint })
  }
  if (!alarms.some(isSupersededAlarm) && (await isKeelson(source))) await raise(supersededAlarm.memberId)
}

/** Records that a lost source has returned and is fenced, so that `forget` needs no `--force`. */
async function recordFence({ local }: LeaderContext, source: RemoteMember, fenceId: bigint): Promise<void> {
  const { state } = local
  const isRaised = (await source.listAlarms()).some(({ memberId }) => memberId === fenceId)
  if (isRaised && isGuardingFormerSource(state)) await local.changeState(state, { isSourceLost: false })
}
