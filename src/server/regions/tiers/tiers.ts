/**
 * One member of a multi-region cluster. It is always part of its local group, and acts as the region leader while it
 * leads that group. Input arrives through method calls, `work` processes it, and all effects go through `TierPorts`.
 */
import { unreachable } from '../../../base/assert.ts'
import { type Entry, type MemberId, noMember } from '../../../consensus/raft/entry.ts'
import { type Message, newMessage } from '../../../consensus/raft/message.ts'
import type { Announcement } from '../../../generated/keelson/regions.ts'
import { Fetcher } from './fetcher.ts'
import { type Lead, noLead } from './global-store.ts'
import { LocalGroup, type LocalLog, requiredGlobalIndex } from './local-group.ts'
import type { Packet, RegionId, TierPorts, TierSettings } from './ports.ts'
import { transferToBestVoter } from './reconcile.ts'
import { RegionLeader } from './region-leader.ts'

/** The latest announcement from a region's leader. */
export interface LastAnnouncement extends Omit<Announcement, 'initialTopology'> {
  readonly regionLeader: MemberId
  readonly atMs: number
}

export class Tiers {
  readonly local: LocalGroup
  readonly fetcher: Fetcher
  /** The latest announcement from each region. Used for routing and status output. Safety does not depend on it. */
  readonly announcements = new Map<RegionId, LastAnnouncement>()
  /** Set while this member leads its region. */
  regionLeader: RegionLeader | undefined
  /** True while the state machine's disk is stalled. */
  stalled = false
  readonly #settings: TierSettings
  readonly #ports: TierPorts
  #ticks = 0
  /** Until this tick, the member tries to become the leader of the cluster. */
  #wantsLeadUntil = 0

  constructor(settings: TierSettings, ports: TierPorts, log: LocalLog) {
    this.#settings = settings
    this.#ports = ports
    this.local = new LocalGroup(settings, ports, log)
    this.fetcher = new Fetcher(ports, settings.localElectionTicks)
    const { voters } = this.local.confState
    if (voters.length === 1 && voters[0] === settings.id) this.local.node.campaign()
  }

  /** The global group's term. */
  get term(): number {
    return this.regionLeader?.node.term ?? this.local.store.hardState.term
  }

  get lead(): Lead {
    return this.regionLeader?.lead ?? (this.local.isCurrent ? this.local.store.lead : noLead)
  }

  tick(): void {
    const { localElectionTicks, globalHeartbeatTicks } = this.#settings
    this.#ticks++
    this.fetcher.tick()
    const stalled = this.stalled || this.local.silentTicks > 2 * localElectionTicks
    this.local.node.setStalled(stalled)
    if (stalled) transferToBestVoter(this.local.node)
    this.local.tick()
    this.#dropDeposedRegionLeader()
    this.regionLeader?.tick()
    if (this.#ticks % globalHeartbeatTicks === 0) this.#announce()
    if (this.#ticks < this.#wantsLeadUntil) this.#requestLeadership()
  }

  /** Returns false if the region has no leader. True does not guarantee that the entries commit. */
  propose(batch: readonly Buffer[], { classic = false } = {}): boolean {
    const entries = batch.map((data): Entry => ({ term: 0, index: 0, type: 'normal', data }))
    return this.#request(newMessage({ type: 'MsgProp', to: noMember, entries, fast: !classic }))
  }

  /** Like `RawNode.readIndex`, for the global log. */
  readIndex(context: string): boolean {
    return this.#request(newMessage({ type: 'MsgReadIndex', to: noMember, context }))
  }

  #request(message: Message): boolean {
    const { id, leader } = this.local.node.basicStatus()
    if (this.regionLeader !== undefined) this.regionLeader.onRequest(id, message)
    else if (leader === noMember || leader === id) return false
    else this.#ports.send(leader, { case: 'request', value: message })
    return true
  }

  receive(from: MemberId, packet: Packet): void {
    switch (packet.case) {
      case 'local':
        if (this.fetcher.ensure(requiredGlobalIndex(packet.value), from)) this.local.node.step(packet.value)
        this.#dropDeposedRegionLeader()
        return
      case 'global':
        if (this.fetcher.ensure(packet.value.message.snapshot?.index ?? 0, from))
          this.regionLeader?.step(from, packet.value)
        return
      case 'request':
        if (packet.value.type === 'MsgReadIndexResp') this.#ports.onReadState(packet.value)
        else this.regionLeader?.onRequest(from, packet.value)
        return
      case 'fetchAfter':
        this.fetcher.serveFetch(from, packet.value)
        return
      case 'committed':
        this.fetcher.onEntries(from, packet.value.entries)
        return
      case 'announcement':
        this.#onAnnouncement(from, packet.value)
        return
      case 'takeLead':
        this.#wantsLeadUntil = this.#ticks + this.#settings.globalElectionTicks
        this.#requestLeadership()
        return
      default:
        unreachable(packet)
    }
  }

  reportUnreachable(id: MemberId): void {
    this.local.node.reportUnreachable(id)
    for (const { region, regionLeader } of this.announcements.values())
      if (regionLeader === id) this.regionLeader?.node.reportUnreachable(region)
  }

  /** Call after any input, disk completion or timer. */
  work(): void {
    const { local } = this
    do {
      const confirmed = local.work()
      this.#dropDeposedRegionLeader()
      if (this.regionLeader === undefined && local.node.basicStatus().role === 'leader' && local.isCurrent) {
        this.regionLeader = new RegionLeader(
          this.#settings,
          this.#ports,
          local,
          (region) => this.announcements.get(region)?.regionLeader,
        )
        this.#announce()
      }
      for (const context of confirmed) this.regionLeader?.confirmations.onConfirmed(context)
      this.regionLeader?.work()
    } while (local.node.hasReady())
    if (this.lead.leader === this.#settings.id) this.#wantsLeadUntil = 0
    const { committed } = this.#ports
    const { decided } = local.store
    if (decided > committed.lastIndex()) committed.append(local.store.between(committed.lastIndex(), decided))
    local.trim(this.regionLeader?.node.basicStatus().applied)
  }

  #dropDeposedRegionLeader(): void {
    if (this.regionLeader === undefined) return
    const { role, term } = this.local.node.basicStatus()
    if (role !== 'leader' || term !== this.regionLeader.localTerm) this.regionLeader = undefined
  }

  /** Announces to all members, so that any future leader of another region knows where to send. */
  #announce(): void {
    if (this.regionLeader === undefined) return
    const { id: self, region, initialTopology } = this.#settings
    const value = {
      region,
      localTerm: this.regionLeader.localTerm,
      commit: this.local.store.decided,
      initialTopology,
    }
    this.#onAnnouncement(self, value)
    const listeners = new Set<MemberId>()
    for (const { members } of this.#ports.regions()) for (const { id } of members) listeners.add(id)
    // A region that was offline may not have the global leader in its member list, yet can get the new list only from
    // that leader.
    for (const { regionLeader } of this.announcements.values()) listeners.add(regionLeader)
    for (const id of listeners) if (id !== self) this.#ports.send(id, { case: 'announcement', value })
  }

  #onAnnouncement(regionLeader: MemberId, { region, localTerm, commit }: Announcement): void {
    const before = this.announcements.get(region)?.localTerm ?? 0
    if (localTerm < before) return
    this.announcements.set(region, { region, localTerm, commit, regionLeader, atMs: this.#ports.nowMs() })
    if (localTerm > before && region !== this.#settings.region) this.regionLeader?.node.reportUnreachable(region)
  }

  #requestLeadership(): void {
    if (this.regionLeader === undefined) this.local.node.transferLeader(this.#settings.id)
    else this.regionLeader.node.transferLeader(this.#settings.region)
  }
}
