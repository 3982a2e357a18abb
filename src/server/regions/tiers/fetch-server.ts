import { type Index, type MemberId, totalDataBytes } from '../../../consensus/raft/entry.ts'
import { newMessage } from '../../../consensus/raft/message.ts'
import type { ReceiverProgress } from '../../member/transfer/catch-up.ts'
import type { PeerView } from './peer-view.ts'
import { bounds, type TierPorts, type TierSettings } from './ports.ts'

/** A receiver that sends no status for this many global election timeouts has stopped fetching: 30 seconds by default. */
const silenceTimeouts = 6

/** A large response that may still be on its way. */
interface Delivery {
  readonly after: Index
  readonly sinceTick: number
  /** A repeated request is served from this tick on. */
  readonly repeatTick: number
}

/**
 * Serves the requests of other members' `Fetcher`s from this member's copy of the global log.
 *
 * A fetcher repeats its request at a fixed interval, which a large response on a slow link exceeds. Each copy would delay the next
 * response, and so cause more copies. A large response is therefore repeated only after twice the time that the previous one took,
 * and after that at growing intervals.
 */
export class FetchServer {
  readonly #settings: TierSettings
  readonly #ports: TierPorts
  readonly #peers: PeerView
  /** The index in each member's latest request, which can show its progress sooner than its next status. */
  readonly #fetchedAfter = new Map<MemberId, Index>()
  readonly #deliveries = new Map<MemberId, Delivery>()

  constructor(settings: TierSettings, ports: TierPorts, peers: PeerView) {
    this.#settings = settings
    this.#ports = ports
    this.#peers = peers
  }

  /** @param after 0 for a joining member that has no state yet */
  serve(to: MemberId, after: Index): void {
    const { committed } = this.#ports
    const { ticks } = this.#peers
    this.#fetchedAfter.set(to, after)
    const previous = this.#deliveries.get(to)
    const repeated = previous?.after === after ? previous : undefined
    if (repeated !== undefined && ticks < repeated.repeatTick) return
    this.#deliveries.delete(to)
    if (after >= committed.durableIndex() || (after === 0 && this.#isServingNeighborOf(to))) return
    const entries = committed.entriesAfter(after)
    if (entries === undefined) {
      committed.sendSnapshot(to)
      return
    }
    this.#ports.send(to, { case: 'committed', value: newMessage({ type: 'MsgApp', to, entries }) })
    if (totalDataBytes(entries) < bounds.messageBytes) return
    const waitTicks = Math.min(2 * (ticks - (previous?.sinceTick ?? ticks)), this.#silenceTicks)
    this.#deliveries.set(to, { after, sinceTick: repeated?.sinceTick ?? ticks, repeatTick: ticks + waitTicks })
  }

  get #silenceTicks(): number {
    return silenceTimeouts * this.#settings.globalElectionTicks
  }

  /** The progress of a snapshot's receiver. The log stays pinned for the receiver until it has caught up. */
  progressOf(id: MemberId): ReceiverProgress {
    const status = this.#peers.statuses.get(id)
    const isSilent = this.#peers.ticks - (status?.atTick ?? 0) > this.#silenceTicks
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
