import type { MemberId } from '../../consensus/raft/entry.ts'
import type { Clock } from '../../platform/io/clock.ts'
import type { Packet, RegionId } from './tiers/ports.ts'

/** A request to another region waits this many election timeouts, which leaves time to find a neighbor. */
const remoteWaitTimeouts = 3

/**
 * Chooses where a joining member, which has no member list yet, requests its first snapshot. It prefers a neighbor (a
 * member of its own region). Otherwise it takes the leader of the region with the lowest id. All members of an added
 * region thus ask the same leader, which serves only one of them. The other members then fetch from the member that was
 * served.
 */
export class FirstSnapshot {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #electionTimeoutMs: number
  /** The region with the lowest id that has announced its leader since the last request. */
  #lowest: { readonly region: RegionId; readonly leader: MemberId } | undefined
  #requestedMs: number

  constructor(clock: Pick<Clock, 'monotonicMs'>, electionTimeoutMs: number) {
    this.#clock = clock
    this.#electionTimeoutMs = electionTimeoutMs
    this.#requestedMs = clock.monotonicMs() - electionTimeoutMs
  }

  /** Call for each received packet. Returns the member to send a request to now, if any. */
  chooseSource(from: MemberId, { case: kind, value }: Packet): MemberId | undefined {
    if (kind === 'announcement' && value.region <= (this.#lowest?.region ?? value.region))
      this.#lowest = { region: value.region, leader: from }
    const source = kind === 'local' ? from : this.#lowest?.leader
    const nowMs = this.#clock.monotonicMs()
    const waitMs = this.#electionTimeoutMs * (kind === 'local' ? 1 : remoteWaitTimeouts)
    if (source === undefined || nowMs - this.#requestedMs < waitMs) return undefined
    this.#requestedMs = nowMs
    this.#lowest = undefined
    return source
  }
}
