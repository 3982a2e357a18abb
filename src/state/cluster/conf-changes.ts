/**
 * Validates membership changes.
 *
 * Most checks read only replicated state. The proposer runs them to fail early, and they run again when the change is
 * applied, because another change may have come first. `checkStrictReconfig` also considers which members are alive, so
 * only the proposer runs it (`--strict-reconfig-check`).
 */

import { majoritySize } from '../../consensus/raft/quorum.ts'
import type { Member } from '../../generated/etcdserverpb/cluster.ts'
import type { Reason } from '../../rules/errors.ts'

/** The membership state that the checks read. */
export interface Members {
  members(): readonly Member[]
  member(id: bigint): Member | undefined
  isRemoved(id: bigint): boolean
}

/** Validates a new voter or learner. */
export function checkAdd(
  members: Members,
  added: Pick<Member, 'id' | 'peerUrls' | 'isLearner'>,
  { learnersMax = Number.POSITIVE_INFINITY } = {},
): Reason | undefined {
  if (members.isRemoved(added.id)) return 'MemberNotFound'
  if (members.member(added.id) !== undefined) return 'MemberExist'
  if (urlsTaken(members, added)) return 'PeerUrlExist'
  const learners = members.members().filter(({ isLearner }) => isLearner).length
  return added.isLearner && learners >= learnersMax ? 'TooManyLearners' : undefined
}

export function checkRemove(members: Members, id: bigint): Reason | undefined {
  return isCurrentMember(members, id) ? undefined : 'MemberNotFound'
}

/** True if `id` is the only voter. */
export function isOnlyVoter(members: Members, id: bigint): boolean {
  return members.members().every((member) => member.isLearner !== (member.id === id))
}

/** Does not check whether the learner has caught up, which only the leader knows. */
export function checkPromote(members: Members, id: bigint): Reason | undefined {
  if (!isCurrentMember(members, id)) return 'MemberNotFound'
  return members.member(id)?.isLearner === true ? undefined : 'MemberNotLearner'
}

/** Validates new peer URLs for a member. */
export function checkUpdate(members: Members, updated: Pick<Member, 'id' | 'peerUrls'>): Reason | undefined {
  if (!isCurrentMember(members, updated.id)) return 'MemberNotFound'
  return urlsTaken(members, updated) ? 'PeerUrlExist' : undefined
}

function isCurrentMember(members: Members, id: bigint): boolean {
  return !members.isRemoved(id) && members.member(id) !== undefined
}

function urlsTaken(members: Members, { id, peerUrls }: Pick<Member, 'id' | 'peerUrls'>): boolean {
  return members.members().some((other) => other.id !== id && other.peerUrls.some((url) => peerUrls.includes(url)))
}

/**
 * Validates a member's peer URLs. There must be at least one. Each is either `http` or `https` with a host and port and
 * nothing else, or `unix` or `unixs` with a path. Used by MemberAdd, MemberUpdate and `--join`.
 */
export function checkPeerUrls(peerUrls: readonly string[]): Reason | undefined {
  return peerUrls.length > 0 && peerUrls.every(isPeerUrl) ? undefined : 'MemberBadUrls'
}

function isPeerUrl(url: string): boolean {
  if (/^unixs?:\/\/.+$/.test(url)) return true
  // The standard URL parser drops a default port, so the host and port are parsed here.
  const port = /^https?:\/\/(?:\[[\da-fA-F:.]+(?:%[\w.~-]+)?\]|[^/:?#@[\]\s]+):(\d{1,5})$/.exec(url)?.[1]
  return port !== undefined && Number(port) <= 65_535
}

/** Reports which peers this member can reach. A member can always reach itself. */
export interface PeerConnectivity {
  isConnected(id: bigint): boolean
  /** True if connected for more than five seconds. A more recent connection does not prove that the peer is healthy. */
  isStablyConnected(id: bigint): boolean
}

export type Reconfiguration =
  { readonly kind: 'addVoter' | 'addLearner' } | { readonly kind: 'promote' | 'remove'; readonly id: bigint }

/**
 * Returns the reason if the change would endanger the quorum: `MemberNotEnoughStarted` if too few voters have ever
 * started, or `Unhealthy` if too few are alive.
 */
export function checkStrictReconfig(
  members: Members,
  change: Reconfiguration,
  connectivity: PeerConnectivity,
): Reason | undefined {
  const voters = members.members().filter(({ isLearner }) => !isLearner)
  const stablyConnected = voters.filter(({ id }) => connectivity.isStablyConnected(id)).length
  switch (change.kind) {
    case 'addVoter':
      return checkStartedQuorum(voters, 0) ?? checkHealthyQuorum(voters.length, stablyConnected)
    case 'addLearner':
      return checkHealthyQuorum(voters.length, stablyConnected)
    case 'promote':
      return checkStartedQuorum(voters, 1)
    case 'remove':
      return checkQuorumAfterRemoval(voters, stablyConnected, change.id, connectivity)
  }
}

/** @param newcomersStarted 1 if the new voter is already running as a learner, and otherwise 0 */
function checkStartedQuorum(voters: readonly Member[], newcomersStarted: 0 | 1): Reason | undefined {
  const started = voters.filter(isStarted).length + newcomersStarted
  const votersAfter = voters.length + 1
  // A single-member cluster must be able to grow, although its second voter cannot have started yet.
  if (newcomersStarted === 0 && started === 1 && votersAfter === 2) return undefined
  return started >= majoritySize(votersAfter) ? undefined : 'MemberNotEnoughStarted'
}

function checkHealthyQuorum(voters: number, stablyConnected: number): Reason | undefined {
  return voters < 2 || stablyConnected >= majoritySize(voters + 1) ? undefined : 'Unhealthy'
}

function checkQuorumAfterRemoval(
  voters: readonly Member[],
  stablyConnected: number,
  id: bigint,
  connectivity: PeerConnectivity,
): Reason | undefined {
  const remaining = voters.filter((voter) => voter.id !== id)
  if (remaining.length === voters.length) return undefined // a learner can always be removed
  if (remaining.filter(isStarted).length < majoritySize(remaining.length)) return 'MemberNotEnoughStarted'
  if (!connectivity.isConnected(id)) return undefined // removing a dead voter does not weaken the quorum
  return stablyConnected - 1 >= majoritySize(remaining.length) ? undefined : 'Unhealthy'
}

/** A member has started once it has published its name. */
function isStarted(member: Member): boolean {
  return member.name !== ''
}
