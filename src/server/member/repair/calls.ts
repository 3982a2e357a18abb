/** The calls that a damaged member makes. `source.ts` serves them. */

import { RequestError } from '../../../base/errors.ts'
import { isUnknownCall, type PeerCaller } from '../../../consensus/peer/calls.ts'
import type { Message } from '../../../consensus/raft/message.ts'
import type { SwapRequest } from '../../../generated/keelson/repair.ts'
import { isMajorityOf } from '../history/vote.ts'
import { type ConditionReport, queryTimeoutMs, readCondition, readMembers } from '../peers/queries.ts'

/** For the calls that wait for a quorum. */
const quorumTimeoutMs = 15_000

/** The `context` of a `MsgSnap` that a member has requested. The Raft core must not see such a message. */
export const repairContext = 'repair'

export function isRepairSnapshot({ context }: Message): boolean {
  return context === repairContext
}

export interface PeerReport
  extends Omit<
    ConditionReport,
    'isSick' | 'hasCompared' | 'neverHadLeader' | 'emptyOriginId' | 'claimsQueueKeys' | 'oldestRevision'
  > {
  readonly id: bigint
  /** Release 0.4 sends its state but grants no swap, and 0.3 reports nothing. */
  readonly release: 'current' | '0.4' | '0.3'
}

/** @throws the error of the call */
export async function askCondition(peers: PeerCaller, id: bigint, entryIndex: number): Promise<PeerReport> {
  const skipUnknown = (error: unknown): undefined => {
    if (!isUnknownCall(error)) throw error
  }
  const current = await readCondition(peers, id, entryIndex).catch(skipUnknown)
  if (current !== undefined) return { ...current, id, release: 'current' }
  const legacy = await peers.call(id, 'repairStatus', undefined, queryTimeoutMs).catch(skipUnknown)
  const assumed = { id, condition: 'healthy', entryTerm: 0, entryChecksum: 0, comparedInstances: [] } as const
  if (legacy === undefined) return { ...assumed, isLeader: false, lastIndex: Number.POSITIVE_INFINITY, release: '0.3' }
  const { appliedIndex, isLeader } = legacy
  return { ...assumed, isLeader, lastIndex: appliedIndex, release: '0.4' }
}

/** Resolves once the leader has confirmed its quorum and its history, and has agreed to send its state. */
export async function requestState(peers: PeerCaller, leader: PeerReport, hasCheckedLog: boolean): Promise<void> {
  if (leader.release === '0.4') await confirmLegacyLeader(peers, leader.id)
  await peers.call(leader.id, 'repairSend', { hasCheckedLog }, quorumTimeoutMs)
}

/** Release 0.4 confirms neither by itself. */
async function confirmLegacyLeader(peers: PeerCaller, id: bigint): Promise<void> {
  const { members } = await readMembers(peers, id, quorumTimeoutMs)
  const voters = members.flatMap((member) => (member.isLearner ? [] : [member.id]))
  const tally = await peers.call(id, 'historyTally', { keys: [], withValues: false }, quorumTimeoutMs)
  if (!isMajorityOf(voters, tally)) throw new RequestError('HistoryUnconfirmed')
}

/** Returns the reason to wait, or '' if the permit is granted or has been returned. */
export async function callSwap(peers: PeerCaller, leader: bigint, request: SwapRequest): Promise<string> {
  return (await peers.call(leader, 'repairSwap', request, quorumTimeoutMs)).denial
}
