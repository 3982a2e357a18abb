/**
 * The interface between the member and C-Raft. The member never imports `src/server/regions`, which is layered above
 * it. That module supplies a Raft core that presents the global log as the log of a plain cluster. The cluster's leader
 * is the member that represents the leading region.
 */

import { join } from 'node:path'
import type { Entry } from '../../consensus/raft/entry.ts'
import type { RawNode } from '../../consensus/raft/raw-node.ts'
import type { RaftConfig } from '../../consensus/raft/ready.ts'
import type { Fitness } from '../../consensus/raft/successors.ts'
import type { ClusterPort, MemberInfo } from '../../protocols/api/calls/member-port.ts'
import { Membership } from '../../state/cluster/membership.ts'
import { RowCounter } from '../../storage/engine/applied.ts'
import { isStateDamage } from '../../storage/engine/damage.ts'
import type { Engine } from '../../storage/engine/engine.ts'
import type { MemberCondition } from './condition/member-condition.ts'
import { walNames } from './data-files.ts'
import { StartupError } from './directory/startup-error.ts'
import type { Consensus } from './loop/consensus.ts'
import type { PeerLink } from './peers/peer-link.ts'
import type { ScrubbedLog } from './scrub/verify-files.ts'
import type { StartOptions } from './start-options.ts'
import type { StateMachine } from './state/state-machine.ts'
import type { CatchUpPins, ReceiverProgress } from './transfer/catch-up.ts'

/**
 * The membership changes that differ between a plain cluster and a multi-region cluster. The caller is already
 * authorized.
 */
export interface MemberChanger {
  add(peerUrls: readonly string[], isLearner: boolean): ReturnType<ClusterPort['addMember']>
  remove(id: bigint): Promise<readonly MemberInfo[]>
  promote(id: bigint): Promise<readonly MemberInfo[]>
}

/** What C-Raft needs to build its Raft core. */
export interface RegionsParts {
  readonly options: StartOptions & { readonly condition: MemberCondition }
  /** The configuration that a plain member's Raft core would get. */
  readonly core: RaftConfig
  readonly machine: StateMachine
  readonly peers: PeerLink
}

export interface RegionsPort {
  readonly node: RawNode
  /** The region's own log. Undefined until the first snapshot. */
  readonly log: ScrubbedLog | undefined
  /** The global group's election timeout, which is roughly how long a deposed leader may keep renewing leases. */
  readonly electionTimeoutMs: number
  readonly members: MemberChanger
  /** On the leader, the highest index that another region may have applied. */
  readonly visibleIndex: number
  /** On the leader, an entry of the global log, which this member's own log may not have yet. */
  entry(index: number): Entry | undefined
  /** @param consensus the loop that drives `node` */
  start(consensus: Consensus, catchUp: CatchUpPins, fitnessOf: (id: bigint) => Fitness): void
  /** True if these members are a majority in a majority of the regions. */
  isQuorum(ids: readonly bigint[]): boolean
  receive(from: bigint, bytes: Buffer): void
  /** The progress of a member that this member has sent a snapshot to. Any member can send one, not only a leader. */
  progressOf(id: bigint): ReceiverProgress | undefined
  readonly isRegionLeader: boolean
  /** Returns `leader`, or this member's region leader if this member does not reach the region of `leader`. */
  routeTo(leader: bigint): bigint
  /** True if this member leads the region of member `id`. */
  isRegionLeaderOf(id: bigint): boolean
  /** On a region leader, the members that can take over that role, the best first. */
  successors(): bigint[]
  /** Transfers region leadership to the best successor. Resolves even if that fails. */
  stepDown(): Promise<void>
  close(): Promise<void>
}

/**
 * Call this before opening the WAL. Opening a region member's WAL as a plain WAL would drop the marker that makes older
 * releases reject it.
 */
export async function isRegionMember(engine: Engine): Promise<boolean> {
  const membership = new Membership(new RowCounter())
  await membership.restore(engine)
  return membership.members().some(({ placement }) => placement.length > 0)
}

/** Like `isRegionMember`, for a state whose members cannot be read. */
export async function mayBeRegionMember({ files, directory, openRegions }: StartOptions): Promise<boolean> {
  return openRegions !== undefined || (await files.stat(join(directory.wal, walNames.regionLog))) !== undefined
}

/**
 * @throws StartupError for a member of a region, because as a plain member it would vote with a log that lacks
 * committed entries
 */
export async function rejectRegionMember(engine: Engine, options: StartOptions): Promise<void> {
  const isInRegion = await isRegionMember(engine).catch(async (error: unknown) => {
    if (!isStateDamage(error) || (await mayBeRegionMember(options))) throw error
    return false
  })
  if (!isInRegion) return
  const text = 'this member belongs to a cluster of regions: start it with --enable-c-raft and --c-raft-cluster'
  throw new StartupError('wrongCluster', text)
}
