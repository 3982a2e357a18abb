/**
 * Rule 9 of src/server/member/repair/README.md: a swap keeps Raft's promises. It is asserted before the log is rewritten, while a
 * mistake still costs nothing, and again on what the new member has read from the disk, before that member runs.
 */
import { assert } from '../../../base/assert.ts'
import type { Log } from '../../../consensus/raft/log.ts'
import type { HardState } from '../../../consensus/raft/storage.ts'

export interface Promises extends Pick<HardState, 'term' | 'vote'> {
  /** The last entry that a leader may count on. A state covers the entries up to its index. */
  readonly lastIndex: number
}

/**
 * Example: a member has voted for B in term 5, and has acknowledged entry 90. After the swap it is in a later term or still
 * has that vote, and its state or its log reaches entry 90.
 */
export function assertPromisesKept(before: Promises, after: Promises): void {
  assert(after.term >= before.term, 'a swap never lowers the term', before.term, after.term)
  const keepsVote = after.term > before.term || before.vote === 0n || after.vote === before.vote
  assert(keepsVote, 'a swap keeps the vote of the current term', before.vote, after.vote)
  assert(after.lastIndex >= before.lastIndex, 'a swap drops no acknowledged entry', before.lastIndex, after.lastIndex)
}

/** What is durable in the log. */
export function readPromises(log: Log): Promises {
  const { term, vote } = log.durableState
  return { term, vote, lastIndex: log.durable }
}
