/**
 * Moves region leadership or global leadership away from a member that cannot do the job. Raft's elections miss these
 * cases: the local group knows nothing about the links to other regions, and the global group follows a leader for as
 * long as it sends heartbeats.
 *
 * The region leader transfers its role to a neighbor (another voter of its region) in three cases:
 *
 *  1. Its own disk is stalled.
 *  2. A neighbor reaches every region that the region leader reaches, and more. Each such transfer adds a link between
 *     region leaders and removes none, so the transfers cannot go on forever.
 *  3. It has had no contact with a global leader for two global election timeouts, and cannot reach some voting
 *     region. This covers a link that is broken at both region leaders. Case 2 misses it, because no neighbor reaches
 *     the other region's leader either. The role goes to each neighbor in turn, with a backoff in case the whole region
 *     is cut off.
 *
 * The global leader steps down if its region stays stalled, whichever of the region's disks is the cause. It also steps
 * down if it reaches a majority only by counting stalled regions, which respond to heartbeats but store nothing.
 */
import { type MemberId, noMember } from '../../../consensus/raft/entry.ts'
import { majoritySize } from '../../../consensus/raft/quorum.ts'
import { type Fitness, rankSuccessors } from '../../../consensus/raft/successors.ts'
import type { Lead } from './global-store.ts'
import type { LocalGroup } from './local-group.ts'
import type { PeerView } from './peer-view.ts'
import type { RegionId, TierPorts, TierSettings } from './ports.ts'
import { replicatingVoters } from './reconcile.ts'
import type { RegionLeader } from './region-leader.ts'

/** The state of this member at one tick. */
export interface FailoverInput {
  readonly regionLeader: RegionLeader | undefined
  readonly lead: Lead
  readonly isDiskStalled: boolean
  /** True if this member is the region leader, and its own disk or its region's storage is stalled. */
  readonly isRegionStalled: boolean
}

/** The largest factor by which the backoff multiplies the wait of case 3. */
const maxRotationBackoff = 4
/** If all regions have slow disks, leadership must not circulate forever, so each step-down delays the next. */
const maxStepDownBackoff = 8
/** The step-down backoff is reset after this many global election timeouts: ten minutes by default. */
const stepDownBackoffReset = 120

export class Failover {
  readonly #settings: TierSettings
  readonly #ports: TierPorts
  readonly #local: LocalGroup
  readonly #peers: PeerView
  /** The last tick at which each member led the local group. */
  readonly #ledAtTick = new Map<MemberId, number>()
  #localTerm = 0
  /** A random delay, so that the leaders at both ends of a broken link do not always transfer at the same time. */
  #jitterTicks = 0
  #diskStalledTicks = 0
  /** How long this member has been a global leader that cannot commit because of stalled disks. */
  #blockedTicks = 0
  #betterNeighborTicks = 0
  #leaderlessTicks = 0
  /** Every member tracks this, so that the backoff continues under the next region leader. */
  #rotationBackoff = 1
  #stepDownBackoff = 1
  #steppedDownAtTick = 0

  constructor(settings: TierSettings, ports: TierPorts, local: LocalGroup, peers: PeerView) {
    this.#settings = settings
    this.#ports = ports
    this.#local = local
    this.#peers = peers
  }

  tick({ regionLeader, lead, isDiskStalled, isRegionStalled }: FailoverInput): void {
    const reachable = this.#peers.reachableRegions()
    const hasLeader = lead.leadingRegion === this.#settings.region || reachable.includes(lead.leadingRegion)
    this.#observeLocalLeader()
    if (hasLeader) this.#rotationBackoff = 1
    this.#diskStalledTicks = isDiskStalled ? this.#diskStalledTicks + 1 : 0
    this.#leaderlessTicks = hasLeader ? 0 : this.#leaderlessTicks + 1
    const isBlocked = lead.leader === this.#settings.id && (isRegionStalled || this.#needsStalledRegion(reachable))
    this.#blockedTicks = isBlocked ? this.#blockedTicks + 1 : 0

    const { role, leadTransferee } = this.#local.node.basicStatus()
    if (role === 'leader' && leadTransferee === noMember) {
      if (isDiskStalled) this.#transferFromStalledDisk()
      else if (!this.#tryTransferToBetterNeighbor(reachable)) this.#rotate(reachable)
    }
    if (regionLeader !== undefined) this.#stepDownIfBlocked(regionLeader)
  }

  /** The neighbors that can take over: those that reach the most regions first, then the fittest, then the longest log. */
  successors(): MemberId[] {
    const reach = (id: MemberId): number => this.#peers.recentStatus(id)?.reachableRegions.length ?? 0
    return rankSuccessors(replicatingVoters(this.#local.node), (id) => this.#fitnessOf(id))
      .filter((id) => this.#peers.recentStatus(id)?.stalled !== true)
      .sort((a, b) => reach(b) - reach(a))
  }

  #fitnessOf(id: MemberId): Fitness {
    return this.#ports.fitnessOf?.(id) ?? {}
  }

  #observeLocalLeader(): void {
    const { leader, term } = this.#local.node.basicStatus()
    if (leader === noMember) return
    this.#ledAtTick.set(leader, this.#peers.ticks)
    if (term === this.#localTerm) return
    this.#localTerm = term
    this.#rotationBackoff = Math.min(2 * this.#rotationBackoff, maxRotationBackoff)
    this.#jitterTicks = this.#ports.random(this.#peers.recentTicks)
    this.#betterNeighborTicks = 0
    this.#leaderlessTicks = 0
  }

  #transferFromStalledDisk(): void {
    // Wait for the neighbors' next status, which shows whether their disks stalled on the same write.
    if (this.#diskStalledTicks <= this.#settings.globalHeartbeatTicks + 1) return
    const successors = this.successors()
    // With a stalled disk this member cannot vote, so the successors must form a majority on their own. Otherwise the
    // transfer would depose this member and elect nobody, leaving no region leader to give up the global leadership.
    if (this.#local.isStalled && successors.length < majoritySize(this.#local.confState.voters.length)) return
    this.#transfer(successors[0], 'the disk is not responding')
  }

  #tryTransferToBetterNeighbor(reachable: readonly RegionId[]): boolean {
    const better = this.successors().find((id) => {
      const theirs = this.#peers.recentStatus(id)?.reachableRegions ?? []
      return theirs.length > reachable.length && reachable.every((region) => theirs.includes(region))
    })
    this.#betterNeighborTicks = better === undefined ? 0 : this.#betterNeighborTicks + 1
    // When a whole region goes down, a neighbor's last status still lists it. Wait until such a status has expired.
    if (this.#betterNeighborTicks <= this.#peers.recentTicks + this.#jitterTicks) return false
    this.#betterNeighborTicks = 0
    this.#transfer(better, 'a neighbor reaches more regions')
    return true
  }

  #rotate(reachable: readonly RegionId[]): void {
    const { region: own, globalElectionTicks } = this.#settings
    if (this.#leaderlessTicks <= 2 * globalElectionTicks * this.#rotationBackoff + this.#jitterTicks) return
    if (this.#local.store.confState.voters.every((region) => region === own || reachable.includes(region))) return
    this.#leaderlessTicks = 0
    const ledAt = (id: MemberId): number => this.#ledAtTick.get(id) ?? -1
    const [next] = this.successors().sort((a, b) => ledAt(a) - ledAt(b))
    this.#transfer(next, 'no global leader is reachable')
  }

  #transfer(to: MemberId | undefined, reason: string): void {
    if (to === undefined) return
    this.#ports.log('local')('warn', 'transferring region leadership', { to, reason })
    this.#local.node.transferLeader(to)
  }

  #needsStalledRegion(reachable: readonly RegionId[]): boolean {
    const { voters } = this.#local.store.confState
    const responding = voters.filter((region) => region === this.#settings.region || reachable.includes(region))
    const storing = responding.filter((region) => !this.#peers.isStalled(region))
    return responding.length >= majoritySize(voters.length) && storing.length < majoritySize(voters.length)
  }

  #stepDownIfBlocked(regionLeader: RegionLeader): void {
    const { region: own, stallTicks, globalElectionTicks } = this.#settings
    const peers = this.#peers
    if (peers.ticks - this.#steppedDownAtTick > stepDownBackoffReset * globalElectionTicks) this.#stepDownBackoff = 1
    // The wait leaves time for a transfer within the region, after which the region keeps the leadership.
    if (this.#blockedTicks <= peers.recentTicks + (this.#stepDownBackoff - 1) * stallTicks) return
    const { voters } = this.#local.store.confState
    // Step down only if the other regions can elect a leader. Unreachable regions count, because they may reach each
    // other.
    const others = voters.filter((region) => region !== own && !peers.isStalled(region))
    if (others.length < majoritySize(voters.length)) return
    this.#steppedDownAtTick = peers.ticks
    this.#stepDownBackoff = Math.min(2 * this.#stepDownBackoff, maxStepDownBackoff)
    this.#ports.log('global')('warn', 'stepping down as leader: disks are not responding', {})
    const reachable = peers.reachableRegions()
    regionLeader.stepDown(
      others.filter((region) => reachable.includes(region)),
      (region) => this.#fitnessOf(peers.announcements.get(region)?.regionLeader ?? noMember),
    )
  }
}
