/**
 * Implements `--initial-election-tick-advance`. A starting member normally waits an election timeout before it
 * campaigns, because it may be the only one that has not received a message from the leader. If it can reach a quorum
 * and still sees no leader, all members have probably just started, so most of that wait is skipped. Two ticks remain,
 * in which a leader's heartbeat would arrive. This is always safe: the timeout is only a heuristic, and members that
 * still have a leader reject an early candidate.
 */
import type { Clock, Timer } from '../../../platform/io/clock.ts'

export interface FirstElectionOptions {
  readonly clock: Clock
  readonly electionTicks: number
  readonly hasLeader: () => boolean
  /** True if this member and its connected peers form a quorum. */
  readonly isQuorumConnected: () => boolean
  readonly skipTicks: (count: number) => void
}

const pollIntervalMs = 20
/** As in etcd, if no quorum is reachable by then, the member waits the full election timeout. */
const timeoutMs = 5_000
const ticksLeft = 2

export class FirstElection {
  readonly #options: FirstElectionOptions
  #timer: Timer | undefined

  constructor(options: FirstElectionOptions) {
    this.#options = options
  }

  start(): void {
    const { clock } = this.#options
    const untilMs = clock.monotonicMs() + timeoutMs
    this.#timer = clock.every(pollIntervalMs, () => this.#poll(clock.monotonicMs() > untilMs))
  }

  stop(): void {
    this.#timer?.cancel()
  }

  #poll(timedOut: boolean): void {
    const { electionTicks, hasLeader, isQuorumConnected, skipTicks } = this.#options
    const isDone = timedOut || hasLeader()
    if (!isDone && !isQuorumConnected()) return
    this.stop()
    if (!isDone) skipTicks(Math.max(0, electionTicks - ticksLeft))
  }
}
