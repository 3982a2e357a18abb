/** The calls that a damaged member makes. `source.ts` serves them. */
import { RequestError } from '../../../base/errors.ts'
import type { Message } from '../../../consensus/raft/message.ts'
import { StateRequest, SwapRequest, SwapResponse } from '../../../generated/keelson/repair.ts'
import { boolean, integerFrom, jsonCodec, object } from '../history/json-codec.ts'
import { historyCalls, isUnknownCall } from '../history/messages.ts'
import { isMajorityOf } from '../history/vote.ts'
import type { PeerLink } from '../peers/peer-link.ts'
import { type ConditionReport, queryTimeoutMs, readCondition, readMembers } from '../peers/queries.ts'

type Caller = Pick<PeerLink, 'call'>

/** For the calls that wait for a quorum. */
const quorumTimeoutMs = 15_000
const noBody = Buffer.alloc(0)

/** The `context` of a `MsgSnap` that a member has requested. The Raft core must not see such a message. */
export const repairContext = 'repair'

export function isRepairSnapshot({ context }: Message): boolean {
  return context === repairContext
}

/** The response to `repairStatus`, which release 0.4 has in place of `condition`. Only a possible source responds. */
export const legacyStatus = jsonCodec(
  'RepairStatus',
  object<{ appliedIndex: number; isLeader: boolean }>({ appliedIndex: integerFrom(0), isLeader: boolean }),
)

export interface PeerReport
  extends Omit<ConditionReport, 'isSick' | 'hasCompared' | 'neverHadLeader' | 'emptyOriginId' | 'claimsQueueKeys'> {
  readonly id: bigint
  /** Release 0.4 sends its state but grants no swap, and 0.3 reports nothing. */
  readonly release: 'current' | '0.4' | '0.3'
}

/** @throws the error of the call */
export async function askCondition(peers: Caller, id: bigint, entryIndex: number): Promise<PeerReport> {
  const skipUnknown = (error: unknown): undefined => {
    if (!isUnknownCall(error)) throw error
  }
  const current = await readCondition(peers, id, entryIndex).catch(skipUnknown)
  if (current !== undefined) return { ...current, id, release: 'current' }
  const legacy = await peers.call(id, 'repairStatus', noBody, queryTimeoutMs).catch(skipUnknown)
  const assumed = { id, condition: 'healthy', entryTerm: 0, entryChecksum: 0, comparedInstances: [] } as const
  if (legacy === undefined) return { ...assumed, isLeader: false, lastIndex: Number.POSITIVE_INFINITY, release: '0.3' }
  const { appliedIndex, isLeader } = legacyStatus.decode(legacy)
  return { ...assumed, isLeader, lastIndex: appliedIndex, release: '0.4' }
}

/** Resolves once the leader has confirmed its quorum and its history, and has agreed to send its state. */
export async function requestState(peers: Caller, leader: PeerReport, hasCheckedLog: boolean): Promise<void> {
  if (leader.release === '0.4') await confirmLegacyLeader(peers, leader.id)
  await peers.call(leader.id, 'repairSend', StateRequest.encode({ hasCheckedLog }), quorumTimeoutMs)
}

/** Release 0.4 confirms neither by itself. */
async function confirmLegacyLeader(peers: Caller, id: bigint): Promise<void> {
  const { members } = await readMembers(peers, id, quorumTimeoutMs)
  const voters = members.flatMap((member) => (member.isLearner ? [] : [member.id]))
  const { request, response } = historyCalls.historyTally
  const tally = await peers.call(id, 'historyTally', request.encode({ keys: [], withValues: false }), quorumTimeoutMs)
  if (!isMajorityOf(voters, response.decode(tally))) throw new RequestError('HistoryUnconfirmed')
}

/** Returns the reason to wait, or '' if the permit is granted or has been returned. */
export async function callSwap(peers: Caller, leader: bigint, request: SwapRequest): Promise<string> {
  return SwapResponse.decode(await peers.call(leader, 'repairSwap', SwapRequest.encode(request), quorumTimeoutMs))
    .denial
}
