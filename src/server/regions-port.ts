/**
 * Where the server meets C-Raft. `src/regions` stands above the server, which never imports it: it hands in a core that shows the
 * global log as if it were the log of a plain cluster, whose leader is the member that speaks for the leading region.
 */
import type { Membership } from '../cluster/membership.ts'
import type { RawNode } from '../raft/raw-node.ts'
import type { RaftConfig } from '../raft/ready.ts'
import type { Member } from './member.ts'
import type { MemberInfo } from './member-port.ts'
import type { OpenMemberOptions } from './open-member.ts'
import type { PeerLink } from './peers/peer-link.ts'
import { StartRefused } from './start/start-refused.ts'
import type { StateMachine } from './state/state-machine.ts'

export interface RegionsPort {
  readonly node: RawNode
  /** Of the global group: about so long may a deposed leader go on renewing leases. */
  readonly electionTimeoutMs: number
  /** In the place of a plain cluster's changes; the caller's rights are checked already. */
  readonly members: {
    add(
      peerUrls: readonly string[],
      isLearner: boolean,
    ): Promise<{ member: MemberInfo; members: readonly MemberInfo[] }>
    remove(id: bigint): Promise<readonly MemberInfo[]>
    promote(id: bigint): Promise<readonly MemberInfo[]>
  }
  /** At the leader: whether another region may have answered a write that is not applied here. */
  readonly mayLag: () => boolean
  start(): void
  receive(from: bigint, parcel: Buffer): void
  /** Lets another member speak for the region. Resolves also when none does. */
  handOver(): Promise<void>
  close(): Promise<void>
}

export interface RegionsParts {
  readonly options: OpenMemberOptions
  /** What a plain member's core would be given. */
  readonly core: RaftConfig
  readonly machine: StateMachine
  readonly peers: PeerLink
  /** For callbacks only. */
  readonly running: () => Member
}

/** @throws StartRefused for a member of a region: as a plain member it would vote with a log that lacks committed entries */
export function refuseRegionMember(membership: Membership): void {
  if (membership.members().every(({ placement }) => placement.length === 0)) return
  const text = 'this member belongs to a cluster of regions: start it with --enable-c-raft and --c-raft-cluster'
  throw new StartRefused('wrongCluster', text)
}
