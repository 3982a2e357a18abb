/**
 * Decides whether the leader lets followers use the fast path. The path closes immediately, but opens only at a
 * heartbeat.
 */
import type { Core } from '../core.ts'
import { type MemberId, noMember } from '../entry.ts'
import type { Leadership } from '../leadership.ts'
import type { Message } from '../message.ts'
import { isQuorum } from '../quorum.ts'
import { admitsSlots, type FastCounters, type FastPathOptions, type GateReason } from './options.ts'
import { isFastQuorum } from './quorum.ts'

/** Number of fast proposals per sample. The first sample after a pause has `trialProposals`. */
const sampleProposals = 32
const trialProposals = 4
const pauseHeartbeatsMax = 64

export class FastPathAdmission {
  /** Undefined while open. */
  reason: GateReason | undefined = 'starting'

  readonly #core: Core
  readonly #leading: Leadership
  readonly #options: FastPathOptions
  readonly #counters: FastCounters
  /** Each member's latest response: whether it has the fast path enabled, and the tick at which it arrived. */
  readonly #responses = new Map<MemberId, { readonly on: boolean; readonly tick: number }>()
  #sample = { size: sampleProposals, seen: 0, won: 0 }
  #pauseHeartbeats = 1
  #pausedUntilTick = 0

  constructor(core: Core, leading: Leadership, options: FastPathOptions, counters: FastCounters) {
    this.#core = core
    this.#leading = leading
    this.#options = options
    this.#counters = counters
  }

  get isOpen(): boolean {
    return this.reason === undefined
  }

  /** The members that report the fast path as disabled. */
  get lacking(): MemberId[] {
    return this.#core.config.members.filter((id) => this.#responses.get(id)?.on === false)
  }

  onResponse({ from, fast }: Message): void {
    this.#responses.set(from, { on: fast, tick: this.#leading.ticks })
    if (!fast) this.reviewIfOpen()
  }

  /** Re-evaluates whether the fast path is open. */
  review(): void {
    const reason = this.#core.fast.isSlowerThanEarlyCommit()
      ? 'earlyCommit'
      : (this.safetyReason() ?? this.costReason())
    if (this.isOpen && reason !== undefined) this.#counters.closed[reason]++
    this.reason = reason
  }

  reviewIfOpen(): void {
    if (this.isOpen) this.review()
  }

  /**
   * Records whether a fast proposal was committed by votes. If votes commit fewer than half of a sample, the fast path
   * pauses, with exponential backoff.
   */
  record(won: boolean): void {
    if (!this.isOpen) return
    const sample = this.#sample
    if (won) sample.won++
    if (++sample.seen < sample.size) return
    const isWorthwhile = 2 * sample.won >= sample.seen
    this.#sample = { size: isWorthwhile ? sampleProposals : trialProposals, seen: 0, won: 0 }
    if (!isWorthwhile) this.#pause()
    else if (sample.size === sampleProposals) this.#pauseHeartbeats = Math.ceil(this.#pauseHeartbeats / 2)
  }

  /**
   * Returns a reason to close the fast path if a later leader might be unable to recover an entry that votes commit
   * now.
   */
  safetyReason(): GateReason | undefined {
    const { id, log, term, config } = this.#core
    if (log.term(log.committed) !== term) return 'starting'
    if (this.#leading.intake.hasPendingChange) return 'confChange'
    return config.members.every((member) => member === id || this.#responses.get(member)?.on) ? undefined : 'members'
  }

  /** Returns a reason to close the fast path if it would currently not reduce latency. */
  costReason(): GateReason | undefined {
    const { id, log, config, settings } = this.#core
    const { ticks, transferee } = this.#leading
    const isResponsive = (voter: MemberId): boolean =>
      voter === id || ticks - (this.#responses.get(voter)?.tick ?? 0) <= settings.electionTicks
    if (!admitsSlots(this.#options)) return 'noSlots'
    if (transferee !== noMember) return 'transfer'
    if (!isFastQuorum(config.voters, isResponsive)) return 'quorum'
    if (this.#hasNearMajority(isResponsive)) return 'near'
    if (log.lastIndex - log.committed > this.#options.maxPending) return 'load'
    return ticks <= this.#pausedUntilTick ? 'contention' : undefined
  }

  /** The fast path saves at most the leader's round trip to a majority, regardless of the proposer's distance. */
  #hasNearMajority(isResponsive: (voter: MemberId) => boolean): boolean {
    const { id, config } = this.#core
    const { isNear } = this.#options
    if (isNear === undefined) return false
    return isQuorum(config.voters, (voter) => voter === id || (isResponsive(voter) && isNear(voter)))
  }

  #pause(): void {
    this.#pausedUntilTick = this.#leading.ticks + this.#pauseHeartbeats * this.#core.settings.heartbeatTicks
    this.#pauseHeartbeats = Math.min(2 * this.#pauseHeartbeats, pauseHeartbeatsMax)
    this.review()
  }
}
