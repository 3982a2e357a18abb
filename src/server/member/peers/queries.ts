/** Questions to a peer that change nothing there. Each function throws the error of its call. */

import { crc32c } from '../../../base/crc32c.ts'
import type { PeerCaller } from '../../../consensus/peer/calls.ts'
import type { Log } from '../../../consensus/raft/log.ts'
import type { MemberListResponse } from '../../../generated/etcdserverpb/cluster.ts'
import type { ConditionResponse } from '../../../generated/keelson/repair.ts'
import { type Condition, parseCondition } from '../condition/permits.ts'

export const queryTimeoutMs = 2_000

export interface ConditionReport extends Omit<ConditionResponse, 'condition'> {
  readonly condition: Condition
}

/** The term is 0 if the log does not know it. The checksum is 0 if the entry is truncated or has no data. */
export type EntryReport = Pick<ConditionResponse, 'entryTerm' | 'entryChecksum'>

export function reportEntry({ raftLog }: { readonly raftLog: Log }, index: number): EntryReport {
  const entry = raftLog.entry(index)
  return { entryTerm: raftLog.term(index) ?? 0, entryChecksum: entry === undefined ? 0 : crc32c(entry.data) }
}

/** Fails for a member without a state. */
export async function readCondition(peers: PeerCaller, id: bigint, entryIndex = 0): Promise<ConditionReport> {
  const response = await peers.call(id, 'condition', { entryIndex }, queryTimeoutMs)
  return { ...response, condition: parseCondition(response.condition) }
}

/** Resolves only if the member follows a leader with a quorum, and has applied what that leader has committed. */
export function readMembers(peers: PeerCaller, id: bigint, timeoutMs: number): Promise<MemberListResponse> {
  return peers.call(id, 'memberList', { linearizable: true }, timeoutMs)
}
