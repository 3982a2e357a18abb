/** Fetches a cluster's member list from a peer, before this member is running. */

import { hexId } from '../../../base/bytes.ts'
import { sendCall } from '../../../consensus/peer/calls.ts'
import type { PeerClient } from '../../../consensus/peer/peer-client.ts'
import type { MemberInfo } from '../../../protocols/api/calls/member-port.ts'

/** etcd's timeout for each peer. */
export const peerRequestTimeoutMs = 10_000

export interface PeerMemberList {
  readonly clusterId: bigint
  readonly members: readonly MemberInfo[]
}

export interface ListOptions {
  readonly linearizable: boolean
  readonly timeoutMs?: number
  /** The expected cluster id, if known. Another cluster may have taken over the address. */
  readonly clusterId?: bigint
}

/** @throws Error if there is no response, or it comes from another cluster */
export async function listMembers(client: PeerClient, url: string, options: ListOptions): Promise<PeerMemberList> {
  const { linearizable, timeoutMs = peerRequestTimeoutMs, clusterId: expected } = options
  // A URL may lead to several processes, and a pooled connection would repeat each question to the same one.
  const sending = { timeoutMs, usesNewConnection: true }
  const { header, members } = await sendCall(client, url, 'memberList', { linearizable }, sending)
  const clusterId = header?.clusterId ?? 0n
  if (clusterId === 0n) throw new Error(`the response from ${url} has no cluster id: is that the peer URL of a member?`)
  if (expected !== undefined && clusterId !== expected) throw new Error(`${url} belongs to cluster ${hexId(clusterId)}`)
  return { clusterId, members }
}
