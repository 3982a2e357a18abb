import type { MemberId } from '../../../consensus/raft/entry.ts'
import type { Announcement, MemberStatus } from '../../../generated/keelson/regions.ts'
import type { RegionId, TierPorts, TierSettings } from './ports.ts'

/** The latest announcement from a region's leader. */
export interface LastAnnouncement extends Announcement {
  readonly regionLeader: MemberId
  readonly atMs: number
  readonly atTick: number
}

/** The latest status from a member. */
export interface LastStatus extends MemberStatus {
  readonly id: MemberId
  readonly atTick: number
}

/**
 * What this member knows about the others from their announcements and statuses. It is used for routing, for choosing a
 * region leader, for choosing a member to fetch entries from, and for status output. Safety depends on it only
 * after a disk has lost synced writes: see `abstention.ts`.
 */
export class PeerView {
  readonly announcements = new Map<RegionId, LastAnnouncement>()
  readonly statuses = new Map<MemberId, LastStatus>()
  /** An announcement or status counts as recent for this long. */
  readonly recentTicks: number
  ticks = 0
  readonly #region: RegionId
  readonly #ports: Pick<TierPorts, 'nowMs'>
  /** For each other region, the last tick at which messages passed both ways between its leader and this member. */
  readonly #reachedAtTick = new Map<RegionId, number>()

  constructor(settings: TierSettings, ports: Pick<TierPorts, 'nowMs'>) {
    this.#region = settings.region
    this.#ports = ports
    this.recentTicks = Math.max(settings.localElectionTicks, 3 * settings.globalHeartbeatTicks)
  }

  /** Returns true if the region has a new leader. */
  onAnnouncement(regionLeader: MemberId, announcement: Announcement): boolean {
    const { region, localTerm, oneWay } = announcement
    const knownTerm = this.announcements.get(region)?.localTerm ?? 0
    if (localTerm < knownTerm) return false
    this.announcements.set(region, { ...announcement, regionLeader, atMs: this.#ports.nowMs(), atTick: this.ticks })
    if (!oneWay && region !== this.#region) this.#reachedAtTick.set(region, this.ticks)
    return localTerm > knownTerm
  }

  onStatus(id: MemberId, status: MemberStatus): void {
    this.statuses.set(id, { ...status, id, atTick: this.ticks })
  }

  isRecent(received: { readonly atTick: number } | undefined): boolean {
    return received !== undefined && this.ticks - received.atTick <= this.recentTicks
  }

  /** True if a status or an announcement from this member has arrived recently. */
  isReceivingFrom(id: MemberId): boolean {
    return (
      this.isRecent(this.statuses.get(id)) || this.recentAnnouncements().some(({ regionLeader }) => regionLeader === id)
    )
  }

  /** The other regions whose leaders this member exchanges messages with, in both directions. */
  reachableRegions(): RegionId[] {
    return [...this.#reachedAtTick].filter(([, atTick]) => this.isRecent({ atTick })).map(([region]) => region)
  }

  isStalled(region: RegionId): boolean {
    const announcement = this.announcements.get(region)
    return announcement?.stalled === true && this.isRecent(announcement)
  }

  recentAnnouncements(): LastAnnouncement[] {
    return [...this.announcements.values()].filter((announcement) => this.isRecent(announcement))
  }

  recentStatuses(): LastStatus[] {
    return [...this.statuses.values()].filter((status) => this.isRecent(status))
  }

  recentStatus(id: MemberId): LastStatus | undefined {
    const status = this.statuses.get(id)
    return this.isRecent(status) ? status : undefined
  }
}
