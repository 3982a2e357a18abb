/** Decides how the leader's state is joined to a log that no state has checked, and that may have lost its end. */
import { crc32c } from '../../../base/crc32c.ts'
import { decodeConfChange } from '../../../consensus/raft/conf-change-codec.ts'
import { emptyConfState, toConfChangeV2 } from '../../../consensus/raft/conf-state.ts'
import { type EntryId, isConfChange } from '../../../consensus/raft/entry.ts'
import type { HardState } from '../../../consensus/raft/storage.ts'
import { decodeConfState } from '../../../state/cluster/conf-state-record.ts'
import type { OpenedWal } from '../../../storage/wal/wal.ts'
import { bootstrapIndex } from '../directory/bootstrap.ts'
import type { PeerReport } from './calls.ts'

export type OwnLog = Pick<OpenedWal, 'hardState' | 'snapshot' | 'entries' | 'needsFastPath'>

export interface LogPlan {
  /** If false, the log restarts after the state. Fast path slots above the state are kept in either case. */
  readonly keepsEntries: boolean
  readonly hardState: HardState
}

/** The checksum is 0 if the entry has been truncated. */
export function lastCommitted({ hardState, snapshot, entries }: OwnLog): EntryId & { readonly checksum: number } {
  const entry = entries.findLast(({ index }) => index <= hardState.commit)
  const { index, term } = entry ?? snapshot
  return { index, term, checksum: entry === undefined ? 0 : crc32c(entry.data) }
}

/**
 * Whether a confirmed leader continues what this member has committed. The state itself cannot be compared.
 * @param leader its report of the entry at the index of `lastCommitted`, and whether it has compared this data directory's history
 */
export function compareLogs(
  log: OwnLog,
  state: EntryId,
  leader: Pick<PeerReport, 'entryTerm' | 'entryChecksum'> & { readonly hasCompared: boolean },
): 'continues' | 'differs' | 'unknown' {
  const own = lastCommitted(log)
  if (state.index < own.index) return 'differs'
  // A restored member that has never run has the same log whatever its backup was.
  if (own.index <= bootstrapIndex) return own.index === 0 ? 'continues' : 'unknown'
  if (own.checksum !== 0 && leader.entryChecksum !== 0)
    return own.checksum === leader.entryChecksum ? 'continues' : 'differs'
  const hasOtherTerm = leader.entryTerm === 0 ? state.term < own.term : leader.entryTerm !== own.term
  // With the fast path, one entry can have two terms.
  if (hasOtherTerm && !log.needsFastPath) return 'differs'
  // Equal terms prove nothing, because members that went back to older disks use the same terms again.
  return leader.hasCompared ? 'continues' : 'unknown'
}

/**
 * Returns undefined if the member has to wait for a newer state.
 *
 * The member adopts the leader's term, so that it rejects the leaders that the state outdates. Its vote in that term may
 * be among the lost records, so it counts as cast for the leader.
 * @param state the last entry that the leader has applied
 */
export function planLog(
  log: OwnLog,
  state: EntryId,
  leader: { readonly id: bigint; readonly term: number },
): LogPlan | undefined {
  if (state.index < log.snapshot.index) return undefined
  const { term, vote, commit } = log.hardState
  const newTerm = Math.max(term, state.term, leader.term)
  const promises = { term: newTerm, vote: newTerm === term && vote !== 0n ? vote : leader.id }
  const own = log.entries[state.index - log.snapshot.index - 1]
  const isInLog = state.index <= Math.max(commit, log.snapshot.index) || own?.term === state.term
  if (isInLog) return { keepsEntries: true, hardState: { ...promises, commit } }
  // Another term at a committed index normally proves that the rest of the log can never commit (Raft paper 7). With the
  // fast path it may be the same entry, followed by acknowledged ones, unless the whole log is older than the state.
  const lastTerm = log.entries.at(-1)?.term ?? 0
  if (own !== undefined && log.needsFastPath && lastTerm >= state.term) return undefined
  return { keepsEntries: false, hardState: { ...promises, commit: state.index } }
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
