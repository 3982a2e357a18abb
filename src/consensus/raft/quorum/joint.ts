/**
 * Joint quorums. During a configuration change, a decision needs separate quorums of the new and the old voters (Raft
 * paper 6, thesis 4.3). At other times the old half is empty, and an empty half agrees to everything.
 */
import type { Index, MemberId } from '../entry.ts'
import { committedIndex, type QuorumSize, type VoteResult, voteResult } from './majority.ts'

/** The two halves; `outgoing` is empty unless the configuration is joint. A voter may be in both. */
export interface Joint<V> {
  /** The voters after the change: C_new. */
  readonly incoming: readonly V[]
  /** The voters before the change: C_old. */
  readonly outgoing: readonly V[]
}

export function isJoint<V>(voters: Joint<V>): boolean {
  return voters.outgoing.length > 0
}

/** Returns the voters of both halves, sorted and without duplicates. */
export function jointVoters({ incoming, outgoing }: Joint<MemberId>): MemberId[] {
  return ascending(new Set([...incoming, ...outgoing]))
}

/** Highest index that a quorum of each half holds; see `committedIndex`. */
export function jointCommittedIndex<V>(
  voters: Joint<V>,
  matchIndex: (voter: V) => Index | undefined,
  quorumSize?: QuorumSize,
): Index {
  const incoming = committedIndex(voters.incoming, matchIndex, quorumSize)
  if (!isJoint(voters)) return incoming
  return Math.min(incoming, committedIndex(voters.outgoing, matchIndex, quorumSize))
}

/** The result of a vote that must be won in both halves; see `voteResult`. */
export function jointVoteResult<V>(
  voters: Joint<V>,
  vote: (voter: V) => boolean | undefined,
  quorumSize?: QuorumSize,
): VoteResult {
  const incoming = voteResult(voters.incoming, vote, quorumSize)
  const outgoing = voteResult(voters.outgoing, vote, quorumSize)
  if (incoming === outgoing) return incoming
  return incoming === 'lost' || outgoing === 'lost' ? 'lost' : 'pending'
}

/** Sorts ids in ascending order, the order in which members are visited, printed and stored. */
export function ascending(ids: Iterable<MemberId>): MemberId[] {
  return [...ids].sort((a, b) => (a < b ? -1 : 1))
}
