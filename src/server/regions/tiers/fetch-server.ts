import type { Index, MemberId } from '../../../consensus/raft/entry.ts'
import { newMessage } from '../../../consensus/raft/message.ts'
import type { ReceiverProgress } from '../../member/transfer/catch-up.ts'
import type { PeerView } from './peer-view.ts'
import type { TierPorts, TierSettings } from './ports.ts'

/** A receiver that sends no status for this many global election timeouts has stopped fetching: 30 seconds by default. */
const silenceTimeouts = 6

/** Serves the requests of other members' `Fetcher`s from this member's copy of the global log. */
export class FetchServer {
  readonly #settings: TierSettings
  readonly #ports: TierPorts
  readonly #peers: PeerView
  /**
   * The index in each member's latest request. Members of release 0.1 send no status, so only this shows their
   * progress.
   */
  readonly #fetchedAfter = new Map<MemberId, Index>()

  constructor(settings: TierSettings, ports: TierPorts, peers: PeerView) {
    this.#settings = settings
    this.#ports = ports
    this.#peers = peers
  }

  /** @param after 0 for a joining member that has no state yet */
  serve(to: MemberId, after: Index): void {
    const { committed } = this.#ports
    this.#fetchedAfter.set(to, after)
    if (after >= committed.durableIndex() || (after === 0 && this.#isServingNeighborOf(to))) return
    const entries = committed.entriesAfter(after)
    if (entries === undefined) committed.sendSnapshot(to)
    else this.#ports.send(to, { case: 'committed', value: newMessage({ type: 'MsgApp', to, entries }) })
  }

  /** The progress of a snapshot's receiver. The log stays pinned for the receiver until it has caught up. */
  progressOf(id: MemberId): ReceiverProgress {
    const status = this.#peers.statuses.get(id)
    const isSilent = this.#peers.ticks - (status?.atTick ?? 0) > silenceTimeouts * this.#settings.globalElectionTicks
    return {
      match: Math.max(status?.durableIndex ?? 0, this.#fetchedAfter.get(id) ?? 0),
      lastIndex: this.#ports.committed.durableIndex(),
      isFetching: status?.aheadOfRegion === true && !isSilent,
    }
  }

  /**
   * True if this member is already supplying a snapshot to another member of `member`'s region. The members of an added
   * region have no member list yet and cannot agree on a receiver, so this member serves only the first that asks.
   */
  #isServingNeighborOf(member: MemberId): boolean {
    const region = this.#ports.regions().find(({ members }) => members.some(({ id }) => id === member))
    if (region === undefined || region.id === this.#settings.region) return false
    const receivers = this.#ports.committed.snapshotReceivers()
    return region.members.some(({ id }) => id !== member && receivers.includes(id))
  }
}
