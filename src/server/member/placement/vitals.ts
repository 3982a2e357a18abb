/** Condenses a member's samples of its disk, its links and its CPU into the figures that members compare. No I/O. */

/** All figures are whole numbers. */
export interface Vitals {
  /** The usual duration of a WAL sync. */
  readonly syncMs: number
  readonly lastSyncMs: number
  /** The usual delay of a timer, whether the thread was working or was kept from running. */
  readonly lagMs: number
  /** The CPU time of the process, in percent of one core. */
  readonly cpuPercent: number
  /** The share of time in which the thread did not respond, beyond what its CPU time explains. */
  readonly starvedPercent: number
  /** The round trip to a quorum, with each link at its best. */
  readonly distanceMs: number
  /** How much longer than at their best the links to a quorum take now. */
  readonly linkDelayMs: number
  readonly connectedPeers: number
}

/** True if these members can commit an entry on their own. */
export type IsQuorum = (ids: readonly bigint[]) => boolean

/** Members measure, compare and decide once per round. */
export const roundMs = 1_000
const syncsKept = 5
const cpuRoundsKept = 7
/** Timers have a resolution of one millisecond. */
const timerSlackMs = 1
/** A link's best round trip is kept for one to two such periods, so that a lasting change of route becomes normal. */
const baselineRounds = 12 * 3_600

/**
 * Returns the delay of the `count`th timer. A fixed delay would fall into step with a periodic pause, such as a CPU
 * quota, and never see it. Multiples of the golden ratio spread evenly over any period.
 */
export function sampleDelayMs(count: number): number {
  return Math.round(100 + 200 * ((count * 0.618_033_988_75) % 1))
}

/** Returns the lowest cost at which some of the members form a quorum, or undefined if all of them do not. */
export function quorumCost(costs: readonly (readonly [bigint, number])[], isQuorum: IsQuorum): number | undefined {
  const ids: bigint[] = []
  for (const [id, cost] of costs.toSorted(([, a], [, b]) => a - b)) {
    ids.push(id)
    if (isQuorum(ids)) return cost
  }
  return undefined
}

export interface RoundSamples {
  readonly elapsedMs: number
  readonly cpuMs: number
  /** How late each timer fired. Not empty. */
  readonly timerDelaysMs: readonly number[]
  /** The durations of some of the syncs that have completed. */
  readonly syncsMs: readonly number[]
  /** The shortest recent round trip to each connected peer. */
  readonly roundTripsMs: ReadonlyMap<bigint, number>
}

export class VitalsMeter {
  readonly #memberId: bigint
  readonly #isQuorum: IsQuorum
  /** The fastest sync of each recent round that had one. Load lengthens some syncs, and a slow disk all of them. */
  #syncsMs: readonly number[] = Array(syncsKept).fill(0)
  #cpu = Array.from({ length: cpuRoundsKept }, () => ({ lagMs: 0, used: 0, unresponsive: 0 }))
  #bestMs = new Map<bigint, number>()
  #earlierBestMs = new Map<bigint, number>()
  #rounds = 0

  constructor(memberId: bigint, isQuorum: IsQuorum) {
    this.#memberId = memberId
    this.#isQuorum = isQuorum
  }

  finishRound(samples: RoundSamples): Vitals {
    return { ...this.#measureDisk(samples), ...this.#measureCpu(samples), ...this.#measureLinks(samples) }
  }

  #measureDisk({ syncsMs }: RoundSamples) {
    if (syncsMs.length > 0) this.#syncsMs = [...this.#syncsMs.slice(1), Math.round(Math.min(...syncsMs))]
    return { syncMs: median(this.#syncsMs), lastSyncMs: this.#syncsMs.at(-1) ?? 0 }
  }

  #measureCpu({ elapsedMs, cpuMs, timerDelaysMs }: RoundSamples) {
    const delaysMs = timerDelaysMs.map((ms) => Math.max(0, ms - timerSlackMs))
    const lagMs = mean(delaysMs)
    // Short pauses show in the share of late timers, and pauses longer than a timer in the sum of the delays.
    const lateShare = mean(delaysMs.map((ms) => Number(ms > timerSlackMs)))
    const unresponsive = Math.max(lateShare, (lagMs * delaysMs.length) / elapsedMs)
    this.#cpu = [...this.#cpu.slice(1), { lagMs, used: cpuMs / elapsedMs, unresponsive }]
    return {
      lagMs: Math.round(median(this.#cpu.map((round) => round.lagMs))),
      cpuPercent: Math.round(100 * mean(this.#cpu.map(({ used }) => used))),
      starvedPercent: Math.max(0, Math.round(100 * mean(this.#cpu.map((round) => round.unresponsive - round.used)))),
    }
  }

  #measureLinks({ roundTripsMs }: RoundSamples) {
    if (++this.#rounds % baselineRounds === 0) [this.#earlierBestMs, this.#bestMs] = [this.#bestMs, new Map()]
    const distances: [bigint, number][] = [[this.#memberId, 0]]
    const delays = [...distances]
    for (const [id, ms] of roundTripsMs) {
      const recentBestMs = Math.min(ms, this.#bestMs.get(id) ?? ms)
      this.#bestMs.set(id, recentBestMs)
      const bestMs = Math.min(recentBestMs, this.#earlierBestMs.get(id) ?? ms)
      distances.push([id, bestMs])
      delays.push([id, ms - bestMs])
    }
    return {
      connectedPeers: roundTripsMs.size,
      distanceMs: Math.round(quorumCost(distances, this.#isQuorum) ?? 0),
      linkDelayMs: Math.round(quorumCost(delays, this.#isQuorum) ?? 0),
    }
  }
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? 0
}
