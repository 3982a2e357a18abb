/** Decides how a peer's state is joined to this member's Raft log, without breaking a promise that the log records. */
import { decodeConfChange } from '../../../consensus/raft/conf-change-codec.ts'
import { emptyConfState, toConfChangeV2 } from '../../../consensus/raft/conf-state.ts'
import { type EntryId, isConfChange } from '../../../consensus/raft/entry.ts'
import type { HardState } from '../../../consensus/raft/storage.ts'
import { decodeConfState } from '../../../state/cluster/conf-state-record.ts'
import type { OpenedWal } from '../../../storage/wal/wal.ts'

export type OwnLog = Pick<OpenedWal, 'hardState' | 'snapshot' | 'entries' | 'needsFastPath'> & {
  /** Set if the log may belong to another history than that of these members. Its terms then prove nothing. */
  readonly outvotedBy?: readonly bigint[] | undefined
  /** True if the state does not open, so that nothing shows whether the log has lost its end. */
  readonly isUnchecked?: boolean | undefined
}

/** The lowest index of a state that may fit the log. A log of another history must be replaced completely. */
export function minStateIndex({ snapshot, entries, outvotedBy }: OwnLog): number {
  return snapshot.index + (outvotedBy === undefined ? 0 : entries.length)
}

export interface LogPlan {
  /** If false, the log restarts after the state. Fast path slots above the state are kept in either case. */
  readonly keepsEntries: boolean
  readonly hardState: HardState
}

/**
 * Returns undefined if the member has to wait for a newer state.
 * @param state the last entry that the peer has applied
 * @param peerTerm the peer's current term. The member adopts it, so that it rejects the leaders that the state outdates.
 */
export function planLog(log: OwnLog, state: EntryId, peerTerm: number): LogPlan | undefined {
  if (state.index < minStateIndex(log)) return undefined
  const { term, vote, commit } = log.hardState
  const newTerm = Math.max(term, state.term, peerTerm)
  const promises = { term: newTerm, vote: newTerm === term ? vote : 0n }
  const restart = { keepsEntries: false, hardState: { ...promises, commit: state.index } }
  if (log.outvotedBy !== undefined) return restart
  if (contradictsCommitted(log, state)) return undefined
  const own = log.entries[state.index - log.snapshot.index - 1]
  const isInLog = state.index <= Math.max(commit, log.snapshot.index) || own?.term === state.term
  if (isInLog) return { keepsEntries: true, hardState: { ...promises, commit } }
  // Another term at a committed index normally proves that the rest of the log can never commit (Raft paper 7). With the
  // fast path it may be the same entry, followed by acknowledged ones, unless the whole log is older than the state.
  const lastTerm = log.entries.at(-1)?.term ?? 0
  if (own !== undefined && log.needsFastPath && lastTerm >= state.term) return undefined
  return restart
}

/** True if the state belongs to another history, such as one that `--force-new-cluster` has abandoned. */
function contradictsCommitted({ hardState, snapshot, entries, needsFastPath }: OwnLog, state: EntryId): boolean {
  if (needsFastPath) return false
  const committed = entries[Math.min(state.index, hardState.commit) - snapshot.index - 1] ?? snapshot
  return committed.index === state.index ? state.term !== committed.term : state.term < committed.term
}

/**
 * The members according to the log alone, or none if this member has yet to receive its first snapshot. Only the state
 * shows whether a change was valid, so the result may include members that were never added or have been removed.
 */
export function possibleMembers({ snapshot, entries }: OwnLog): Set<bigint> {
  const { voters, votersOutgoing, learners } = snapshot.index === 0 ? emptyConfState : decodeConfState(snapshot.data)
  const changes = entries.filter(isConfChange).flatMap((entry) => toConfChangeV2(decodeConfChange(entry)).changes)
  return new Set([...voters, ...votersOutgoing, ...learners, ...changes.map(({ nodeId }) => nodeId)])
}
