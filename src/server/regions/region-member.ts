/** Connects the two tiers to a running member's disk, peers, clock and member list. */

import type { Entry } from '../../consensus/raft/entry.ts'
import { newMessage } from '../../consensus/raft/message.ts'
import { sleep, type Timer } from '../../platform/io/clock.ts'
import type { MemberRow } from '../../state/cluster/membership.ts'
import type { Wal } from '../../storage/wal/wal.ts'
import type { CRaftConfig } from '../config/c-raft.ts'
import { isMajorityOf } from '../member/history/vote.ts'
import type { Consensus } from '../member/loop/consensus.ts'
import { stallThresholdTicks } from '../member/loop/disk-stall-detector.ts'
import type { RegionsParts, RegionsPort } from '../member/regions-port.ts'
import type { CatchUpPins, ReceiverProgress } from '../member/transfer/catch-up.ts'
import { RegionChanges } from './changes.ts'
import { FirstSnapshot } from './first-snapshot.ts'
import { GlobalView, toGlobalEntry, toMemberEntry } from './global-view.ts'
import { deriveRegions, type Region } from './layout.ts'
import { PacketLink } from './packet-link.ts'
import { type OpenedPlacement, toSnapshotMarker } from './start.ts'
import type { LastAnnouncement } from './tiers/peer-view.ts'
import {
  bounds,
  type CommittedLog,
  type DesiredRole,
  type LocalDisk,
  type Packet,
  type TierPorts,
  type TierSettings,
} from './tiers/ports.ts'
import { transferToFirstSuccessor } from './tiers/reconcile.ts'
import { Tiers } from './tiers/tiers.ts'

export type RegionObserver = Pick<TierPorts, 'onBatch' | 'observeLocalLatency'>

/** The polling interval of `waitFor`. */
const pollMs = 10

export class RegionMember implements RegionsPort {
  readonly node: GlobalView
  /** Changes the members and regions of the cluster. */
  readonly members: RegionChanges
  readonly link: PacketLink
  readonly electionTimeoutMs: number
  /** The local and global Raft groups. Undefined before `start`, after `close`, and until the first snapshot. */
  tiers: Tiers | undefined
  /** The loop that drives `node`. Undefined before `start`. */
  consensus: Consensus | undefined
  readonly #parts: RegionsParts
  readonly #config: CRaftConfig
  readonly #opened: OpenedPlacement | undefined
  readonly #observer: RegionObserver
  readonly #firstSnapshot: FirstSnapshot
  #layout: { readonly rows: readonly MemberRow[]; readonly regions: readonly Region[] } | undefined
  #batchTimer: Timer | undefined

  constructor(parts: RegionsParts, config: CRaftConfig, opened: OpenedPlacement | undefined, observer: RegionObserver) {
    this.#parts = parts
    this.#config = config
    this.#opened = opened
    this.#observer = observer
    this.#firstSnapshot = new FirstSnapshot(parts.options.clock, parts.options.config.electionTimeoutMs)
    this.electionTimeoutMs = config.electionTimeoutMs
    this.link = new PacketLink(parts.peers, parts.options.logger, opened?.placement.initialTopology ?? '', config)
    this.node = new GlobalView(parts.core, this)
    this.members = new RegionChanges(parts, this)
  }

  get log(): Wal | undefined {
    return this.#opened?.wal
  }

  start(consensus: Consensus, catchUp: CatchUpPins, fitnessOf: TierPorts['fitnessOf']): void {
    this.consensus = consensus
    const opened = this.#opened
    if (opened === undefined) return
    const tiers = new Tiers(
      this.#settings(opened),
      { ...this.#ports(opened.wal, consensus, catchUp), fitnessOf },
      opened.log,
    )
    this.tiers = tiers
    consensus.disk.include(() => ({ silentTicks: tiers.local.silentTicks, heldTicks: tiers.heldTicks }))
  }

  isQuorum(ids: readonly bigint[]): boolean {
    const votersOf = (all: readonly DesiredRole[]): bigint[] =>
      all.flatMap(({ id, role }) => (role === 'learner' ? [] : [id]))
    const working = this.regions().filter(({ members }) => isMajorityOf(votersOf(members), ids))
    return isMajorityOf(votersOf(this.regions()), votersOf(working))
  }

  progressOf(id: bigint): ReceiverProgress | undefined {
    return this.tiers?.fetchServer.progressOf(id)
  }

  get visibleIndex(): number {
    const leader = this.tiers?.regionLeader
    return leader === undefined ? 0 : Math.max(leader.earlyCommitIndex, leader.node.basicStatus().commit)
  }

  entry(index: number): Entry | undefined {
    const entry = this.tiers?.regionLeader?.node.entry(index)
    return entry && toMemberEntry(entry, entry.term)
  }

  regions(): readonly Region[] {
    const rows = this.#parts.machine.membership.members()
    if (this.#layout?.rows !== rows) this.#layout = { rows, regions: deriveRegions(rows) }
    return this.#layout.regions
  }

  /**
   * Returns the region leader's last announcement, or undefined if the region has been silent for a global election
   * timeout.
   */
  recentAnnouncement({ id }: Region): LastAnnouncement | undefined {
    const announcement = this.tiers?.peers.announcements.get(id)
    const silentMs = this.#parts.options.clock.monotonicMs() - (announcement?.atMs ?? 0)
    return silentMs < this.electionTimeoutMs ? announcement : undefined
  }

  receive(from: bigint, bytes: Buffer): void {
    const packet = this.link.read(from, bytes)
    if (packet === undefined) return
    if (this.#opened === undefined) this.#requestSnapshot(from, packet)
    this.tiers?.receive(from, packet)
    this.#wake()
  }

  #requestSnapshot(from: bigint, packet: Packet): void {
    const source = this.#firstSnapshot.chooseSource(from, packet)
    if (source !== undefined) this.link.send(source, { case: 'fetchAfter', value: 0 })
  }

  onMemberWithoutCRaft(id: bigint): void {
    this.link.report(id, 'ignoring a member that runs without --enable-c-raft: give that flag to all, or to none', {})
  }

  requestLeadership(id: bigint): void {
    this.link.send(id, { case: 'takeLead', value: true })
  }

  get isRegionLeader(): boolean {
    return this.tiers?.regionLeader !== undefined
  }

  routeTo(leader: bigint): bigint {
    const { tiers } = this
    if (tiers === undefined || this.isRegionLeader) return leader
    const region = this.#regionOf(leader)
    if (region === undefined || tiers.peers.reachableRegions().includes(region.id)) return leader
    const regionLeader = tiers.local.node.basicStatus().leader
    return regionLeader === 0n || regionLeader === this.#parts.core.id ? leader : regionLeader
  }

  isRegionLeaderOf(id: bigint): boolean {
    return this.isRegionLeader && this.#regionOf(id) === this.#regionOf(this.#parts.core.id)
  }

  #regionOf(id: bigint): Region | undefined {
    return this.regions().find(({ members }) => members.some((member) => member.id === id))
  }

  successors(): bigint[] {
    return this.tiers?.failover.successors() ?? []
  }

  async stepDown(): Promise<void> {
    const { tiers } = this
    if (tiers?.regionLeader === undefined || !transferToFirstSuccessor(tiers.local.node, tiers.failover.successors()))
      return
    this.#wake()
    const isDone = (): boolean => tiers.regionLeader === undefined && tiers.local.isCurrent
    await this.waitFor(isDone, this.#parts.options.config.electionTimeoutMs)
  }

  /** Returns whether the condition became true before the timeout and before this member stopped. */
  async waitFor(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    const { clock } = this.#parts.options
    const untilMs = clock.monotonicMs() + timeoutMs
    while (!condition() && this.tiers !== undefined && clock.monotonicMs() < untilMs) {
      await sleep(clock, pollMs)
    }
    return condition()
  }

  async close(): Promise<void> {
    this.tiers = undefined
    this.#batchTimer?.cancel()
    await this.#opened?.wal.close()
  }

  #wake(): void {
    if (this.tiers !== undefined) this.consensus?.wake()
  }

  #settings({ placement, uncheckedIndex }: OpenedPlacement): TierSettings {
    const { core, options } = this.#parts
    const ticks = (ms: number): number => Math.round(ms / options.config.heartbeatIntervalMs)
    return {
      ...this.#config,
      id: core.id,
      uncheckedIndex,
      fastPath: core.fastPath,
      earlyCommit: options.config.earlyCommit,
      region: placement.regionId,
      initialTopology: placement.initialTopology,
      localElectionTicks: core.electionTicks,
      globalHeartbeatTicks: ticks(this.#config.heartbeatIntervalMs),
      globalElectionTicks: ticks(this.electionTimeoutMs),
      stallTicks: stallThresholdTicks(options.config),
      snapshotCount: options.config.snapshotCount,
    }
  }

  #ports(wal: Wal, consensus: Consensus, catchUp: CatchUpPins): TierPorts {
    const { core, options, peers } = this.#parts
    return {
      ...this.#observer,
      committed: this.#committedLog(catchUp),
      disk: this.#localDisk(wal, consensus),
      send: (to, packet) => this.link.send(to, packet),
      isConnected: (id) => peers.connectivity.isConnected(id),
      regions: () => this.regions(),
      onLeft: (id) => this.members.onLeft(id),
      onReadState: (state) => this.node.onReadState(state),
      nowMs: () => options.clock.monotonicMs(),
      wakeIn: (ms) => {
        this.#batchTimer ??= options.clock.setTimer(Math.ceil(ms), () => {
          this.#batchTimer = undefined
          this.#wake()
        })
      },
      random: core.random,
      log: (tier) => (level, message, fields) =>
        core.logEvent?.(level, message, { tier, region: this.#config.region, ...fields }),
    }
  }

  #committedLog(catchUp: CatchUpPins): CommittedLog {
    const { core, machine, peers } = this.#parts
    const { log } = core
    return {
      lastIndex: () => this.node.lastIndex,
      durableIndex: () => log.durable,
      appliedIndex: () => machine.appliedIndex,
      append: (entries) => this.node.feed(entries),
      entriesAfter: (index) => {
        if (index + 1 < log.firstIndex || index > log.durable) return undefined
        return log.read(index + 1, log.durable, 4 * bounds.messageBytes).map(toGlobalEntry)
      },
      snapshotReceivers: () => catchUp.receivers,
      sendSnapshot: (to) => peers.send([newMessage({ type: 'MsgSnap', to, from: core.id, term: machine.appliedTerm })]),
    }
  }

  #localDisk(wal: Wal, consensus: Consensus): LocalDisk {
    const { options } = this.#parts
    const whenDone = (work: Promise<unknown>, next?: () => void): void => {
      work
        .then(
          () => {
            if (this.tiers !== undefined) next?.()
            this.#wake()
          },
          (error: unknown) => consensus.onDiskFailure(error),
        )
        .catch(options.onFatal)
    }
    return {
      write: (write, done) =>
        whenDone(wal.append({ ...write, snapshot: write.snapshot && toSnapshotMarker(write.snapshot) }), () => {
          done()
          // A received snapshot can cover a retired segment, and no `trim` follows it.
          if (write.snapshot !== undefined) whenDone(wal.release(0))
        }),
      retiredIndex: () => wal.retiredIndex,
      trim: (snapshot) =>
        whenDone(wal.markSnapshot(toSnapshotMarker(snapshot)), () => whenDone(wal.release(snapshot.index))),
    }
  }
}
