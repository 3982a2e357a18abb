/**
 * Decides whether enough voters agree. Every question of that kind is either "do these voters suffice?" or "which is the highest
 * number that enough voters have reached?". The functions are generic, so that hot paths can pass records instead of ids.
 */
import type { MemberId } from './entry.ts'

/**
 * The sets of voters that must each agree. There is one set, except during a joint configuration, which has the new voters and then
 * the former ones (Raft thesis 4.3). A voter may be in both.
 */
export type VoterSets<V = MemberId> = readonly (readonly V[])[]

/** More than half. Any two majorities share a voter, which is the basis of Raft's safety (Raft paper 5.2, 5.4.3). */
export function majoritySize(voters: number): number {
  return Math.floor(voters / 2) + 1
}

/** True if the voters that satisfy `counts` reach `sizeOf` in every set. */
export function isQuorum<V>(
  sets: VoterSets<V>,
  counts: (voter: V) => boolean,
  sizeOf: (voters: number) => number = majoritySize,
): boolean {
  return sets.every((voters) => voters.filter((voter) => counts(voter)).length >= sizeOf(voters.length))
}

/**
 * Returns the highest number that a majority of every set has reached, such as a log index or a heartbeat round:
 *
 *   9 7 7 4 2  ->  7        9 7 4 2  ->  4
 *
 * The leader calls this for every acknowledgement, so it allocates nothing. A set has only a handful of voters.
 */
export function reachedByQuorum<V>(sets: VoterSets<V>, reachedBy: (voter: V) => number): number {
  let lowest = Number.POSITIVE_INFINITY
  for (const voters of sets) {
    let highest = 0
    for (const voter of voters) {
      const candidate = reachedBy(voter)
      if (candidate <= highest) continue
      let missing = majoritySize(voters.length)
      for (const other of voters) if (reachedBy(other) >= candidate) missing--
      if (missing <= 0) highest = candidate
    }
    lowest = Math.min(lowest, highest)
  }
  return lowest
}

/** A poll is `open` while the voters that have not responded can still decide it either way. */
export function pollOutcome<V>(sets: VoterSets<V>, responses: ReadonlyMap<V, boolean>): 'won' | 'lost' | 'open' {
  if (isQuorum(sets, (voter) => responses.get(voter) === true)) return 'won'
  return isQuorum(sets, (voter) => responses.get(voter) !== false) ? 'open' : 'lost'
}
