/**
 * Detects a follower whose committed entries are not the leader's.
 *
 * Raft rules this out as long as disks keep what they have synced. It happens when a majority is restored from older
 * copies, and then commits other entries at the same indexes. The follower has applied its own, so it cannot continue.
 */
import { BrokenInvariant } from '../../base/assert.ts'
import { divergedMemberAdvice } from '../../rules/divergence-advice.ts'
import type { Entry, EntryId, Index, Term } from './entry.ts'
import type { Log } from './log.ts'

export class LogDiverged extends BrokenInvariant {
  constructor(index: Index, ownTerm: Term, leaderTerm: Term) {
    super(
      `this member committed index ${index} in term ${ownTerm}, but the leader has a different entry there, of term ${leaderTerm}. ` +
        divergedMemberAdvice,
    )
  }
}

/** @throws LogDiverged if an append that starts at or below the commit index contradicts the committed entries */
export function checkCommittedPrefix(log: Log, previous: EntryId, entries: readonly Entry[]): void {
  if (previous.index === log.committed) {
    const ownTerm = log.knownTerm(previous.index)
    if (ownTerm === previous.term || mayHaveTwoTerms(ownTerm, previous.term, entries)) return
    throw new LogDiverged(previous.index, ownTerm, previous.term)
  }
  for (const entry of entries) {
    if (entry.index > log.committed) return
    const own = log.matches(entry) ? undefined : log.entry(entry.index)
    if (own !== undefined && !own.data.equals(entry.data)) throw new LogDiverged(own.index, own.term, entry.term)
  }
}

/**
 * True if the entry before `following` may have been recovered from the fast path, and so have a term in each log (see
 * "One entry with two terms" in src/consensus/raft/fast/README.md).
 *
 * The entry's own mark cannot tell: a snapshot drops it, and so does a restart of 0.6 without the fast path. But a recovered
 * entry precedes the no-op entry of its term, which otherwise comes first in a term.
 */
function mayHaveTwoTerms(ownTerm: Term, leaderTerm: Term, following: readonly Entry[]): boolean {
  const [next] = following
  // An empty append adds nothing to the log, so the next one can decide.
  if (next === undefined) return true
  // The leader has the original entries, and this member's snapshot ends among their recovered copies.
  if (leaderTerm < ownTerm && next.mark === 'fast') return true
  const recoveredIn = Math.max(ownTerm, leaderTerm)
  return following.some(
    ({ term, type, data, mark }) =>
      term === recoveredIn && (mark === 'recovered' || (type === 'normal' && data.length === 0)),
  )
}
