/** Judges whether a peer has the history of a member that has not yet joined Raft. Pure. */
import { assert } from '../../../base/assert.ts'
import type { Verdict } from '../condition/transitions.ts'
import type { EntryReport } from '../peers/queries.ts'
import { describeFork, type Evidence, isEmpty } from './evidence.ts'

/** What two members have shown of their states and logs. */
export interface Hearing {
  /** The last entry that this member must not lose. */
  readonly commit: number
  /** The entry that both report: `commit`, or the end of the peer's log if that is earlier. */
  readonly index: number
  readonly own: Evidence & EntryReport
  readonly peer: Evidence & EntryReport
  /** True if the peer served a linearizable read first, and so has every entry that its cluster has committed. */
  readonly isCurrent: boolean
}

export type Opinion =
  /** `undecided`: the peer is behind, and what it applies next may decide. `unproven`: waiting will not help. */
  | { readonly kind: 'same' | 'undecided' | 'unproven' }
  /** A healthy member would stop for a false alarm, so this takes proof. The peer is the subject of the reason. */
  | { readonly kind: 'differs'; readonly reason: string }

/** Like `judge` for an outvoted member, which needs proof of the same history. */
export function judgeAppeal(hearing: Hearing, verdict: Pick<Verdict, 'majority' | 'needsFullHash'>): Opinion {
  const opinion = judge(hearing)
  if (opinion.kind !== 'same') return opinion
  if (verdict.needsFullHash && hearing.peer.revision < hearing.own.revision) return { kind: 'undecided' }
  return isConclusive(hearing, verdict.majority.length === 0) ? opinion : { kind: 'unproven' }
}

export function judge(hearing: Hearing): Opinion {
  const { commit, index, own, peer, isCurrent } = hearing
  assert(index <= commit, 'only a committed entry can show another history', index, commit)
  const fork = describeFork(own, peer)
  if (fork !== undefined) return { kind: 'differs', reason: fork }
  if (isCurrent && index < commit)
    return {
      kind: 'differs',
      reason: `has a quorum, but lacks the entry that this member committed at index ${commit}`,
    }
  const entries = compareEntries(hearing)
  const isApplied = index <= peer.appliedIndex
  if (isApplied && entries === 'otherData') return { kind: 'differs', reason: `has another entry at index ${index}` }
  // With the fast path, one entry can have two terms.
  if (isApplied && entries === 'otherTerm') return { kind: 'unproven' }
  if (peer.appliedIndex >= commit) return { kind: 'same' }
  // An empty store fits every history, and a cluster that was bootstrapped again can repeat its first entries.
  return { kind: !isEmpty(peer) && (entries === 'sameData' || entries === 'sameTerm') ? 'same' : 'undecided' }
}

/**
 * True if the hearing would have shown a write that only this member has. The absence of a difference does not lift a
 * verdict otherwise: if only this member wrote `k=1`, a peer that has overwritten and compacted `k` still fits.
 * @param isLogVerdict true if the verdict rests on the leader's log alone, so that an equal entry refutes it
 */
function isConclusive(hearing: Hearing, isLogVerdict: boolean): boolean {
  const { index, own, peer } = hearing
  const hasSameEntry = compareEntries(hearing) === 'sameData'
  if (own.appliedIndex < index && !hasSameEntry) return false
  if (peer.readRevision <= own.revision || (isLogVerdict && hasSameEntry)) return true
  return peer.rows.some(({ modRevision }) => modRevision === own.revision)
}

function compareEntries({ own, peer }: Hearing): 'sameData' | 'otherData' | 'sameTerm' | 'otherTerm' | 'unknown' {
  if (own.entryChecksum !== 0 && peer.entryChecksum !== 0)
    return own.entryChecksum === peer.entryChecksum ? 'sameData' : 'otherData'
  if (own.entryTerm === 0 || peer.entryTerm === 0) return 'unknown'
  return own.entryTerm === peer.entryTerm ? 'sameTerm' : 'otherTerm'
}
