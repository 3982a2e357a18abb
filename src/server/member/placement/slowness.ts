/**
 * Decides whether this member is much slower than a quorum of its peers. No I/O.
 *
 * A fixed threshold would condemn every member of a slow or busy cluster, so each figure is compared with the best that
 * a quorum achieves without this member. Three rules keep load and geography from looking like a fault:
 *
 *  1. A busy thread sees its syncs and pongs late, so its own lag is deducted from them.
 *  2. A member that lacks CPU time while using more of it than any peer is only overloaded, and so is a leader whose own
 *     writes may be what fills its links. An overloaded leader tries a transfer. It is slow if that does not relieve it.
 *  3. A link counts by what it has gained over its best round trip, so a distant site is never slow.
 */
import { backOffMs } from '../../../base/back-off.ts'
import type { SlowCause } from '../condition/transitions.ts'
import { type IsQuorum, quorumCost, roundMs, type Vitals } from './vitals.ts'

/** A figure is excessive above this multiple of the quorum's, plus the margin of its kind. */
const ratio = 3
export const syncMarginMs = 100
const linkMarginMs = 50
/** The smaller margin is for very short pauses, which must take most of the time to matter. */
const cpuLimits = [
  { starvedPercent: 35, lagMarginMs: 10 },
  { starvedPercent: 55, lagMarginMs: 3 },
]
/** A timer waits for half an event loop iteration on average, and a sync or a pong for up to two. */
const lagsPerResponse = 4
/** A leader that writes this much may fill a narrow link by itself. */
const heavyBytesPerSecond = 100_000
/** A verdict needs this many more bad rounds than good ones. */
const badRoundsMin = 8
/** A verdict ends after this long below half the limits. Each relapse doubles the time. */
const recovery = { firstMs: 30_000, maxMs: 1_800_000, forgetMs: 600_000 }

export interface Comparison {
  readonly own: Vitals
  /** The peers that serve clients, and have reported recently. */
  readonly peers: ReadonlyMap<bigint, Vitals>
  readonly isQuorum: IsQuorum
  /** The rate at which this member writes its log as the leader, and 0 on a follower. */
  readonly leaderBytesPerSecond: number
}

export class SlownessDetector {
  readonly #slow = new Hysteresis()
  readonly #overloaded = new Hysteresis()
  #cause: SlowCause | undefined
  #suspicion: SlowCause | undefined

  /** Why this member is slow, or undefined if it is not. */
  get cause(): SlowCause | undefined {
    return this.#slow.isOn ? this.#cause : undefined
  }

  /** True if this member is much slower than its peers, possibly because of its load. */
  get isOverloaded(): boolean {
    return this.#overloaded.isOn
  }

  /** What was excessive in the last round. Without a quorum to compare with, only the margins apply. */
  get suspicion(): SlowCause | undefined {
    return this.#suspicion
  }

  onRound(comparison: Comparison): void {
    this.#suspicion = findExcess(comparison, 1)
    const cause = comparison.isQuorum([...comparison.peers.keys()]) ? this.#suspicion : undefined
    const isFault = cause !== undefined && !isExplainedByLoad(cause, comparison)
    const isClear = findExcess(comparison, 2) === undefined
    if (isFault) this.#cause = cause
    this.#slow.onRound(isFault, isClear)
    this.#overloaded.onRound(cause !== undefined, isClear)
  }
}

/** True if a voter is so much farther from a quorum than the nearest voter that a transfer is worthwhile. */
export function isDistant({ distanceMs, lagMs }: Vitals, nearestMs: number): boolean {
  return distanceMs - lagsPerResponse * lagMs > ratio * nearestMs + linkMarginMs
}

/** @param weight multiplies this member's figures */
function findExcess({ own, peers, isQuorum }: Comparison, weight: number): SlowCause | undefined {
  const exceeds = (ownMs: number, marginMs: number, figureOf: (peer: Vitals) => number): boolean => {
    const figures = [...peers].map(([id, peer]) => [id, figureOf(peer)] as const)
    return weight * ownMs > ratio * (quorumCost(figures, isQuorum) ?? 0) + marginMs
  }
  const lacksCpu = cpuLimits.some(
    ({ starvedPercent, lagMarginMs }) =>
      weight * own.starvedPercent >= starvedPercent && exceeds(own.lagMs, lagMarginMs, (peer) => peer.lagMs),
  )
  if (lacksCpu) return 'cpu'
  const ownLagMs = lagsPerResponse * own.lagMs
  // A peer's last sync counts too, because its usual duration follows later if all disks slow down together.
  if (exceeds(own.syncMs - ownLagMs, syncMarginMs, (peer) => Math.max(peer.syncMs, peer.lastSyncMs))) return 'disk'
  return exceeds(own.linkDelayMs - ownLagMs, linkMarginMs, (peer) => peer.linkDelayMs) ? 'link' : undefined
}

/** Load never explains a slow disk, because all members write the same log. */
function isExplainedByLoad(cause: SlowCause, { own, peers, leaderBytesPerSecond }: Comparison): boolean {
  if (cause === 'cpu') return [...peers.values()].every((peer) => own.cpuPercent > peer.cpuPercent + 1)
  return cause === 'link' && leaderBytesPerSecond >= heavyBytesPerSecond
}

/** Turns on quickly and off slowly. It counts rounds, so a pause of the process is one observation, however long. */
class Hysteresis {
  isOn = false
  #score = 0
  #clearMs = 0
  #offMs = 0
  #recoveries = 0

  onRound(isBad: boolean, isClear: boolean): void {
    if (this.isOn) {
      this.#recover(isClear)
      return
    }
    this.#offMs += roundMs
    if (this.#offMs >= recovery.forgetMs) this.#recoveries = 0
    this.#score = Math.max(0, this.#score + (isBad ? 1 : -1))
    this.isOn = this.#score >= badRoundsMin
  }

  #recover(isClear: boolean): void {
    this.#clearMs = isClear ? this.#clearMs + roundMs : 0
    if (this.#clearMs < backOffMs(this.#recoveries, recovery.firstMs, recovery.maxMs)) return
    this.isOn = false
    this.#recoveries++
    this.#score = 0
    this.#clearMs = 0
    this.#offMs = 0
  }
}
