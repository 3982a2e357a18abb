/** Connects the two tiers to a running member's disk, peers, clock and member list. */

import { newMessage } from '../../consensus/raft/message.ts'
import { sleep, type Timer } from '../../platform/io/clock.ts'
import type { MemberRow } from '../../state/cluster/membership.ts'
import type { Wal } from '../../storage/wal/wal.ts'
import type { CRaftConfig } from '../config/c-raft.ts'
import type { RegionsParts, RegionsPort } from '../member/regions-port.ts'
import { RegionChanges } from './changes.ts'
import { GlobalView, toGlobalEntry } from './global-view.ts'
import { deriveRegions, type Region } from './layout.ts'
import { PacketLink } from './packet-link.ts'
import { type OpenedPlacement, toSnapshotMarker } from './start.ts'
import {
  bounds,
  type CommittedLog,
  type LocalDisk,
  type Packet,
  type TierPorts,
  type TierSettings,
} from './tiers/ports.ts'
import { transferToBestVoter } from './tiers/reconcile.ts'
import { type LastAnnouncement, Tiers } from './tiers/tiers.ts'

export type RegionObserver = Pick<TierPorts, 'onBatch' | 'onLocalRound'>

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
  readonly #parts: RegionsParts
  readonly #config: CRaftConfig
  readonly #opened: OpenedPlacement | undefined
  readonly #observer: RegionObserver
  #layout: { readonly rows: readonly MemberRow[]; readonly regions: readonly Region[] } | undefined
  #batchTimer: Timer | undefined
  #snapshotRequestedMs: number

  constructor(parts: RegionsParts, config: CRaftConfig, opened: OpenedPlacement | undefined, observer: RegionObserver) {
    this.#parts = parts
    this.#config = config
    this.#opened = opened
    this.#observer = observer
    this.#snapshotRequestedMs = parts.options.clock.monotonicMs() - parts.options.config.electionTimeoutMs
    this.electionTimeoutMs = config.electionTimeoutMs
    this.link = new PacketLink(parts.peers, parts.options.logger, opened?.placement.initialTopology ?? '', config)
    this.node = new GlobalView(parts.core, this)
    this.members = new RegionChanges(parts, this)
  }

  start(): void {
    const opened = this.#opened
    if (opened !== undefined) this.tiers = new Tiers(this.#settings(opened), this.#ports(opened.wal), opened.log)
  }

  readonly mayLag = (): boolean => (this.tiers?.regionLeader?.offeredIndex ?? 0) > this.#parts.machine.appliedIndex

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
    const announcement = this.tiers?.announcements.get(id)
    const silentMs = this.#parts.options.clock.monotonicMs() - (announcement?.atMs ?? 0)
    return silentMs < this.electionTimeoutMs ? announcement : undefined
  }

  receive(from: bigint, parcel: Buffer): void {
    const packet = this.link.read(from, parcel)
    if (packet === undefined) return
    if (this.#opened === undefined) this.#requestSnapshot(from, packet)
    this.tiers?.receive(from, packet)
    this.#wake()
  }

  /** Requests a snapshot, preferably from this region's leader, otherwise from any region leader. */
  #requestSnapshot(source: bigint, packet: Packet): void {
    const { clock, config } = this.#parts.options
    const retryMs = config.electionTimeoutMs * (packet.case === 'local' ? 1 : 3)
    if (clock.monotonicMs() - this.#snapshotRequestedMs < retryMs) return
    this.#snapshotRequestedMs = clock.monotonicMs()
    this.link.send(source, { case: 'fetchAfter', value: 0 })
  }

  onPlainMember(id: bigint): void {
    this.link.report(id, 'ignoring a member that runs without --enable-c-raft: give that flag to all, or to none', {})
  }

  requestLeadership(id: bigint): void {
    this.link.send(id, { case: 'takeLead', value: true })
  }

  async stepDown(): Promise<void> {
    const { tiers } = this
    if (tiers?.regionLeader === undefined || !transferToBestVoter(tiers.local.node)) return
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
    if (this.tiers !== undefined) this.#parts.running().consensus.wake()
  }

  #settings({ placement }: OpenedPlacement): TierSettings {
    const { core, options } = this.#parts
    const ticks = (ms: number): number => Math.round(ms / options.config.heartbeatIntervalMs)
    return {
      ...this.#config,
      id: core.id,
      fastPath: core.fastPath,
      region: placement.regionId,
      initialTopology: placement.initialTopology,
      localElectionTicks: core.electionTicks,
      globalHeartbeatTicks: ticks(this.#config.heartbeatIntervalMs),
      globalElectionTicks: ticks(this.electionTimeoutMs),
      snapshotCount: options.config.snapshotCount,
    }
  }

  #ports(wal: Wal): TierPorts {
    const { core, options } = this.#parts
    return {
      ...this.#observer,
      committed: this.#committedLog(),
      disk: this.#localDisk(wal),
      send: (to, packet) => this.link.send(to, packet),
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
        core.log?.(level, message, { tier, region: this.#config.region, ...fields }),
    }
  }

  #committedLog(): CommittedLog {
    const { core, machine, peers } = this.#parts
    const { storage } = core
    return {
      lastIndex: () => this.node.lastIndex,
      durableIndex: () => storage.lastIndex(),
      appliedIndex: () => machine.appliedIndex,
      append: (entries) => this.node.feed(entries),
      entriesAfter: (index) => {
        const entries = storage.entries({
          from: index + 1,
          to: storage.lastIndex() + 1,
          bytesMax: 4 * bounds.messageBytes,
        })
        return typeof entries === 'string' ? undefined : entries.map(toGlobalEntry)
      },
      sendState: (to) => peers.send([newMessage({ type: 'MsgSnap', to, from: core.id, term: machine.appliedTerm })]),
    }
  }

  #localDisk(wal: Wal): LocalDisk {
    const { options, running } = this.#parts
    const whenDone = (work: Promise<unknown>, next?: () => void): void => {
      work
        .then(
          () => {
            if (this.tiers !== undefined) next?.()
            this.#wake()
          },
          (error: unknown) => running().consensus.onDiskFailure(error),
        )
        .catch(options.onFatal)
    }
    return {
      write: (write, done) =>
        whenDone(wal.append({ ...write, snapshot: write.snapshot && toSnapshotMarker(write.snapshot) }), done),
      trim: (snapshot) =>
        whenDone(wal.markSnapshot(toSnapshotMarker(snapshot)), () => whenDone(wal.release(snapshot.index))),
    }
  }
}
