/**
 * A fast quorum is three quarters of the voters. That is the smallest size at which two fast quorums and a majority
 * always share a voter, so a new leader never finds two proposals that could both have been committed at one index.
 */
import type { MemberId } from '../entry.ts'
import { isQuorum, type VoterSets } from '../quorum.ts'

export function fastQuorumSize(voters: number): number {
  return Math.ceil((3 * voters) / 4)
}

/** A joint configuration requires a fast quorum in both sets. */
export function isFastQuorum(voters: VoterSets, counts: (voter: MemberId) => boolean): boolean {
  return isQuorum(voters, counts, fastQuorumSize)
}
