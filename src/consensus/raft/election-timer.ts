/**
 * Measures how long a member has been without a leader. A leader does not run it. Two thresholds matter:
 *
 *   0                    electionTicks          random, below twice that
 *   |-- trusts its leader --|-- votes for others --|-- campaigns -->
 *
 * The first keeps a partitioned or removed member from deposing a working leader (Raft thesis 4.2.3). The second is random so that
 * split votes are rare (Raft paper 5.2).
 */
import type { Settings } from './settings.ts'

/** Enough for disks that need three default election timeouts to persist a vote. */
const maxBackoffFactor = 8

/** The least that a member waits after its leader has exited, because other members may learn of the exit slightly later. */
const minTicksAfterExit = 2

export class ElectionTimer {
  readonly #settings: Settings
  #silentTicks = 0
  #timeoutTicks: number
  /** The terms that this member has entered since it last had a leader. */
  #leaderlessTerms = 0

  constructor(settings: Settings) {
    this.#settings = settings
    this.#timeoutTicks = settings.electionTicks
  }

  /** True if a leader that has been silent for this long may still be working. */
  get isRecent(): boolean {
    return this.#silentTicks < this.#settings.electionTicks
  }

  /**
   * The timeout doubles with each failed election, because votes wait for disk writes: with slow disks, each new candidate would
   * otherwise preempt the previous one just before its votes arrive, forever. It doubles only with pre-vote. Without pre-vote, a
   * partitioned member also fails one election after another, and a longer timeout would only delay its recovery.
   */
  get hasExpired(): boolean {
    const failures = this.#settings.preVote ? Math.max(0, this.#leaderlessTerms - 1) : 0
    return this.#silentTicks >= this.#timeoutTicks * Math.min(2 ** failures, maxBackoffFactor)
  }

  tick(): void {
    this.#silentTicks++
  }

  /** Starts again with the same timeout, to give an election time to finish. */
  rewind(): void {
    this.#silentTicks = 0
  }

  /** Starts again with a new random timeout. */
  restart(): void {
    const { electionTicks, random } = this.#settings
    this.#timeoutTicks = electionTicks + random(electionTicks)
    this.rewind()
  }

  onNewTerm(): void {
    this.#leaderlessTerms++
  }

  onLeaderSeen(): void {
    this.#leaderlessTerms = 0
    this.rewind()
  }

  /**
   * The first threshold distinguishes a dead leader from a slow one, so it is skipped when the leader's process is known to have exited.
   * The random part of the timeout remains. If the leader is alive after all, its next message rewinds the timer, and members that still
   * reach it deny a premature pre-vote. Without pre-vote nothing would stop such a campaign, so the full timeout applies.
   */
  onLeaderExited(): void {
    const { preVote, electionTicks } = this.#settings
    if (!preVote) return
    this.#silentTicks = Math.max(this.#silentTicks, Math.min(electionTicks, this.#timeoutTicks - minTicksAfterExit))
  }
}
