/**
 * Weighs the evidence when no leader responds to the controller.
 *
 * A pod that does not respond may only be stalled, or out of the controller's reach because of a NetworkPolicy, DNS or a
 * certificate. Two witnesses do not depend on the controller's connections: a member that follows a leader, and the
 * kubelet, whose readiness probe succeeds only with a quorum.
 */
import { majoritySize } from '../../../consensus/raft/quorum.ts'
import type { ObservedMember, ObservedReplica, ObservedSet, ObservedState } from '../model/observed.ts'

/** A silent pod with a volume is expected back for this long, which covers a restart of its node. */
export const expectedBackMs = 5 * 60_000

/** Returns a phrase with the evidence that the quorum still exists, or undefined if there is none. */
export function findSignOfQuorum(
  observed: ObservedState,
  set: ObservedSet,
  voters: readonly ObservedMember[],
): string | undefined {
  // Only a healthy voter campaigns, and so forgets a leader that has gone. One with a stalled disk is not ready.
  for (const voter of voters) {
    const { status, pod } = findReplica(observed, voter) ?? {}
    const name = `${set.name}-${voter.ordinal}`
    if (pod?.ready !== true) continue
    if (status === undefined) return `${name} is ready according to its kubelet`
    if (status.memberId === voter.id && status.phase === 'running' && status.damage === '' && status.hasLeader)
      return `${name} has a leader`
  }
  return undefined
}

/** True if enough voters respond or are still expected back to form a quorum. */
export function isQuorumExpectedBack(observed: ObservedState, voters: readonly ObservedMember[]): boolean {
  const expected = voters.filter((voter) => isExpectedBack(voter, findReplica(observed, voter)))
  return expected.length >= majoritySize(voters.length)
}

function isExpectedBack(voter: ObservedMember, replica: ObservedReplica | undefined): boolean {
  // The controller cannot observe a member outside the StatefulSet.
  if (replica === undefined) return voter.ordinal === undefined
  const { status, claim, silentForMs } = replica
  if (status === undefined) return claim !== undefined && silentForMs < expectedBackMs
  // A pod reports no member until it has opened its data.
  if (status.phase === 'starting') return status.damage === ''
  return status.memberId === voter.id && status.phase !== 'corrupt' && status.phase !== 'foreignData'
}

function findReplica({ byOrdinal }: ObservedState, { ordinal }: ObservedMember): ObservedReplica | undefined {
  return ordinal === undefined ? undefined : byOrdinal.get(ordinal)
}
