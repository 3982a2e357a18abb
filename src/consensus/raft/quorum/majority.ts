/**
 * Computes the committed index and the vote result for a single set of voters.
 *
 * Each voter has a match index, up to which its log equals the leader's. With these sorted in descending order, the
 * value at the position of the quorum size is the highest index that a quorum holds:
 *
 *   match 9 7 7 4 2  ->  majority of 5 is 3, third number: 7
 *   match 9 7 4 2    ->  majority of 4 is 3, third number: 4
 *
 * That index is not necessarily committed, because the leader counts only entries of its own term (Raft paper 5.4.2,
 * figure 8).
 *
 * The functions are generic over the voter type, so that hot paths can pass their records instead of ids that need
 * another lookup. The quorum size is a parameter, so a fast quorum is just another `QuorumSize`.
 */
import { assert } from '../../../base/assert.ts'
import type { Index } from '../entry.ts'

/** The state of a vote. It is `pending` while the outstanding votes can still decide it either way. */
export type VoteResult = 'pending' | 'won' | 'lost'

/** Returns the size of a quorum among `voters` (at least 1). */
export type QuorumSize = (voters: number) => number

/** More than half. Any two majorities share a voter, which is the basis of Raft's safety (Raft paper 5.2, 5.4.3). */
export function majoritySize(voters: number): number {
  return Math.floor(voters / 2) + 1
}

/**
 * The committed index of an empty set of voters. It is infinite, so that it does not constrain the other half of a
 * joint quorum.
 */
export const everyIndex: Index = Number.POSITIVE_INFINITY

// Reused because the leader computes the committed index on every acknowledgement. This is safe because `matchIndex` is
// a plain lookup and cannot re-enter these functions.
const scratch: Index[] = []

/**
 * Returns the highest index that a quorum of `voters` holds.
 * @param matchIndex a voter's match index; undefined counts as 0
 * @returns `everyIndex` if there are no voters
 */
export function committedIndex<V>(
  voters: readonly V[],
  matchIndex: (voter: V) => Index | undefined,
  quorumSize: QuorumSize = majoritySize,
): Index {
  const count = voters.length
  if (count === 0) return everyIndex
  for (let i = 0; i < count; i++) insertDescending(matchIndex(voters[i] as V) ?? 0, i)

  const quorum = quorumSize(count)
  assert(quorum >= 1 && quorum <= count, 'a quorum is not larger than the set of voters', quorum, count)
  return scratch[quorum - 1] as Index
}

/** Insertion sort is fastest here: a group has a handful of voters, mostly at about the same index. */
function insertDescending(index: Index, length: number): void {
  let position = length
  for (; position > 0; position--) {
    const before = scratch[position - 1] as Index
    if (before >= index) break
    scratch[position] = before
  }
  scratch[position] = index
}

/**
 * Returns the state of a vote, which is `won` if there are no voters (see `everyIndex`).
 * @param vote true if granted, false if rejected, undefined if the voter has not responded
 */
export function voteResult<V>(
  voters: readonly V[],
  vote: (voter: V) => boolean | undefined,
  quorumSize: QuorumSize = majoritySize,
): VoteResult {
  const count = voters.length
  if (count === 0) return 'won'
  let granted = 0
  let pending = 0
  for (let i = 0; i < count; i++) {
    const isGranted = vote(voters[i] as V)
    if (isGranted === undefined) pending++
    else if (isGranted) granted++
  }

  const quorum = quorumSize(count)
  if (granted >= quorum) return 'won'
  return granted + pending >= quorum ? 'pending' : 'lost'
}
