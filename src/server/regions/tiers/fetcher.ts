import type { Entry, Index, MemberId } from '../../../consensus/raft/entry.ts'
import type { LocalGroup } from './local-group.ts'
import type { LastStatus, PeerView } from './peer-view.ts'
import type { TierPorts, TierSettings } from './ports.ts'

/** How long to wait for a neighbor that is installing a snapshot, in global election timeouts: a minute by default. */
const installTimeouts = 12

/**
 * Brings this member's copy of the global log up to an index, using another member's entries or snapshot.
 *
 * A snapshot in either tier only names an index of the global log and carries no keys. A member accepts such a message
 * only once it durably holds everything up to that index. Everything that a region has acknowledged is therefore on a
 * majority of its members, and any of those can become region leader.
 *
 * A member restarts to install a snapshot, so region leadership moves while a region catches up. Three rules ensure
 * that the region still needs only one snapshot from another region:
 *
 *  1. The sender of a snapshot pins its log and *offers* it to the receiver (`FetchServer`). The receiver keeps
 *     fetching from that sender, whatever its own role, until its region supplies it with entries again.
 *  2. A member fetches from a neighbor that is far enough ahead, in preference to another region.
 *  3. A member waits while a neighbor is being served by another region.
 */
export class Fetcher {
  readonly #settings: TierSettings
  readonly #ports: TierPorts
  readonly #local: LocalGroup
  readonly #peers: PeerView
  #targetIndex = 0
  #waitTicks = 0

  constructor(settings: TierSettings, ports: TierPorts, local: LocalGroup, peers: PeerView) {
    this.#settings = settings
    this.#ports = ports
    this.#local = local
    this.#peers = peers
  }

  get isBehind(): boolean {
    return this.#ports.committed.lastIndex() < this.#targetIndex
  }

  /** True if this member has fetched entries that its local log does not record as committed yet. */
  get isAheadOfRegion(): boolean {
    return this.#ports.committed.lastIndex() > this.#local.store.decided
  }

  /** True if a member of another region is sending a snapshot to this member, or has pinned its log for this member. */
  get hasRemoteSource(): boolean {
    return this.#offers().some(({ region }) => region !== this.#settings.region)
  }

  tick(): void {
    if (this.#waitTicks > 0) this.#waitTicks--
  }

  /**
   * True if everything up to `index` is durable here. Otherwise requests the missing part.
   * @param holder a member that has everything up to `index`
   */
  ensure(index: Index, holder: MemberId, { isNeighbor }: { readonly isNeighbor: boolean }): boolean {
    if (this.#ports.committed.durableIndex() >= index) return true
    this.#targetIndex = Math.max(this.#targetIndex, index)
    if (this.#waitTicks > 0) return false
    const source = this.#findOfferedSource() ?? (isNeighbor ? holder : this.#avoidRemoteSource(holder))
    if (source !== undefined) this.#requestEntries(source)
    return false
  }

  onOffer(source: MemberId, index: Index): void {
    if (this.isAheadOfRegion) this.ensure(index, source, { isNeighbor: true })
  }

  onEntries(source: MemberId, entries: readonly Entry[]): void {
    const { committed } = this.#ports
    const next = committed.lastIndex() + 1
    const at = entries.findIndex(({ index }) => index === next)
    if (at < 0) return
    committed.append(entries.slice(at))
    this.#waitTicks = 0
    this.#requestEntries(source)
  }

  #offers(): LastStatus[] {
    return this.#peers.recentStatuses().filter(({ offersLog, stalled }) => offersLog && !stalled)
  }

  /** Only a member that offers its log is certain to have kept the next entries. */
  #findOfferedSource(): MemberId | undefined {
    const useful = this.#offers().filter(({ durableIndex }) => durableIndex > this.#ports.committed.lastIndex())
    return (useful.find(({ region }) => region === this.#settings.region) ?? useful[0])?.id
  }

  /** Returns a neighbor to fetch from, or undefined to wait for one. `remote` is the last resort. */
  #avoidRemoteSource(remote: MemberId): MemberId | undefined {
    const peers = this.#peers
    const neighbors = [...peers.statuses.values()].filter(
      ({ region, stalled }) => region === this.#settings.region && !stalled,
    )
    const [furthest] = neighbors
      .filter((status) => peers.isRecent(status) && this.#isFarEnough(status))
      .sort((a, b) => b.durableIndex - a.durableIndex)
    if (furthest !== undefined) return furthest.id
    const isServed = (status: LastStatus): boolean =>
      status.hasRemoteSource && (peers.isRecent(status) || this.#mayBeInstalling(status))
    return neighbors.some(isServed) ? undefined : remote
  }

  /** Excludes a neighbor that is only slightly ahead, because its snapshot might not reach the index that is needed. */
  #isFarEnough({ durableIndex, aheadOfRegion }: LastStatus): boolean {
    return durableIndex > this.#ports.committed.lastIndex() && (aheadOfRegion || durableIndex >= this.#targetIndex)
  }

  /** A member sends no status while it installs a snapshot, but its connections stay open. */
  #mayBeInstalling({ id, atTick }: LastStatus): boolean {
    const silentTicks = this.#peers.ticks - atTick
    return this.#ports.isConnected(id) && silentTicks < installTimeouts * this.#settings.globalElectionTicks
  }

  #requestEntries(source: MemberId): void {
    if (!this.isBehind) return
    this.#waitTicks = this.#settings.localElectionTicks
    this.#ports.send(source, { case: 'fetchAfter', value: this.#ports.committed.lastIndex() })
  }
}
