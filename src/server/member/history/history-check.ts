/**
 * Keeps a member from serving other data than its peers. docs/internals/histories.md has the design.
 *
 * A false alarm would stop a healthy cluster, so a member acts only on a difference that it has seen twice in a row,
 * and only ever against itself. A peer that cannot be compared counts for nothing.
 */
import { backOffMs } from '../../../base/back-off.ts'
import { hexId } from '../../../base/bytes.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { sleep } from '../../../platform/io/clock.ts'
import type { Files } from '../../../platform/io/files.ts'
import { type KeySample, sampleKeys } from '../../../state/mvcc/key-sample.ts'
import type { MemberParts } from '../member-parts.ts'
import { Comparison, type ComparisonOptions } from './comparison.ts'
import { type Divergence, HistoryDiverged, markDivergence } from './divergence-marker.ts'
import { compareAllPages, type FullComparisonOptions } from './full-comparison.ts'

/** Starts every log message about a difference. */
export const differenceMessage = "this member's data differs"

const firstRetryMs = 100
const maxRetryMs = 10_000
/** A member with a quorum serves after this many rounds, even if too few peers could be compared. */
const roundsBeforeServing = 3

export interface HistoryCheckOptions extends ComparisonOptions, Pick<MemberParts, 'clock' | 'consensus' | 'onFatal'> {
  readonly files: Files
  /** The directory that contains `state`. */
  readonly directory: string
  /** Called when `differs` may have changed. */
  readonly onChange: () => void
  /** The state is marked, and must be repaired by opening the data directory again. */
  readonly onOutvoted: () => void
}

export class HistoryCheck {
  readonly comparison: Comparison
  /** While true, the member rejects writes and linearizable reads. */
  differs = false
  /** True if the latest scrub that could compare found a difference. That alone does not stop the member. */
  hasOtherHash = false
  #onChecked: () => void = () => undefined
  /** Resolves when the client port may open: to serve, or to show the status of a dispute. */
  readonly checked = new Promise<void>((resolve) => {
    this.#onChecked = resolve
  })
  readonly #options: HistoryCheckOptions
  /** An unreachable voter stays here, because its absence does not show which history is the right one. */
  readonly #differing = new Map<bigint, string>()
  /** The sample that showed a difference. It is kept until that difference is settled. */
  #suspect: KeySample | undefined
  /** Where another history would end: the revision at the start, or at the first leader change since an agreement. */
  #seamRevision: number | undefined
  /** Identifies the connection to the leader at the latest check. */
  #connectedSinceMs: number | undefined
  #rounds = 0
  /** Aborted when a later check supersedes the running one. */
  #current = new AbortController()
  #isStopped = false
  #marking: Promise<void> | undefined

  constructor(options: HistoryCheckOptions) {
    this.#options = options
    this.comparison = new Comparison(options)
    this.#seamRevision = options.machine.store.revision
  }

  /** Call it whenever the member learns of a leader, because only a leader can bring another history. */
  check(): void {
    if (this.#isStopped) return
    this.#current.abort()
    this.#current = new AbortController()
    this.#connectedSinceMs = this.#options.peers.connectedSinceMs(this.#options.consensus.leader)
    this.#seamRevision ??= this.#options.machine.store.revision
    this.#run(this.#seamRevision, this.#current.signal).catch(this.#options.onFatal)
  }

  /** Checks again after the leader has reconnected, because a leader that was rolled back can win the same term twice. */
  tick(): void {
    const { peers, consensus } = this.#options
    const isChecking = this.#seamRevision !== undefined
    if (isChecking || consensus.role === 'leader') return
    const sinceMs = peers.connectedSinceMs(consensus.leader)
    if (sinceMs !== undefined && sinceMs !== this.#connectedSinceMs) this.check()
  }

  /** Resolves once nothing more is written to the state's directory. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#current.abort()
    await this.#marking
  }

  /** Call it after `stop`, before a leader's snapshot replaces the state. */
  async keepDisputedState(): Promise<void> {
    const { files, directory } = this.#options
    if (this.differs && this.#marking === undefined)
      await markDivergence(files, directory, { reason: this.#describe(), majority: [] })
  }

  /** Returns the members that agree with this one, to a peer that has found a difference in `sample`. */
  async serveTally(sample: KeySample): Promise<readonly bigint[]> {
    const { agreeing, differing } = await this.comparison.tally(sample)
    if (differing.size > 0 && !this.comparison.isMajority(agreeing) && this.#suspect === undefined) {
      this.#suspect = sample
      this.check()
    }
    return agreeing
  }

  /** The last step of a scrub. Returns a description if this member's full hash differs and is not a majority's. */
  async compareFullHashes(pace: FullComparisonOptions['pace']): Promise<string | undefined> {
    const { comparison } = this
    const { consensus, machine, logger } = this.#options
    if (comparison.otherVoters.length === 0) return undefined
    const { revision } = machine.store
    const found = await compareAllPages({ comparison, revision, leader: () => consensus.leader, pace })
    if (found === 'equal') this.hasOtherHash = false
    if (found === 'unknown') logger.info('the scrub could not compare its hash with a majority')
    if (typeof found === 'string' || this.#isStopped) return undefined
    this.hasOtherHash = true
    if (found.majority.length > 0 && !this.#raisesAlarm) this.#onOutvoted(found)
    else logger.error(`${differenceMessage} from a peer's`, { reason: found.reason })
    return found.reason
  }

  /** True if the operator has asked for etcd's reaction to a wrong value, which a repair would preempt. */
  get #raisesAlarm(): boolean {
    const { corruptCheckMs, compactHashCheckMs } = this.#options.config
    return corruptCheckMs > 0 || compactHashCheckMs > 0
  }

  async #run(seamRevision: number, signal: AbortSignal): Promise<void> {
    const { clock, consensus, machine } = this.#options
    if (consensus.role === 'leader' && this.comparison.otherVoters.length === 0) return this.#onAgreed()
    for (let retries = 0; !signal.aborted && consensus.leader !== 0n; retries++) {
      const isDecided = await this.#compare(seamRevision, signal).catch((error: unknown) => this.comparison.skip(error))
      if (isDecided || signal.aborted) return
      const isDamaged = machine.engine.damage.first !== undefined
      if (isDamaged || this.#rounds >= roundsBeforeServing) this.#onChecked()
      await sleep(clock, backOffMs(retries, firstRetryMs, maxRetryMs), signal)
    }
  }

  /** Returns false if another round is needed. */
  async #compare(seamRevision: number, signal: AbortSignal): Promise<boolean> {
    const { comparison } = this
    await this.#options.linearize()
    this.#rounds++
    const sample = this.#suspect ?? (await this.#drawSample(seamRevision))
    const first = await comparison.tally(sample)
    const isSuspect = first.differing.size > 0 && !comparison.isMajority(first.agreeing)
    const { agreeing, differing, old } = isSuspect ? await comparison.tally(sample) : first
    signal.throwIfAborted()
    for (const [id, difference] of differing) if (first.differing.has(id)) this.#differing.set(id, difference)
    for (const id of this.#differing.keys())
      if (agreeing.includes(id) || !comparison.otherVoters.includes(id)) this.#differing.delete(id)
    const isUndisputed = this.#differing.size === 0
    if (comparison.isMajority(isUndisputed && !isSuspect ? [...agreeing, ...old] : agreeing)) {
      this.#onAgreed()
      return true
    }
    return !isUndisputed && this.#onDifference(sample, signal)
  }

  async #drawSample(seamRevision: number): Promise<KeySample> {
    const { machine, config } = this.#options
    await machine.drain()
    const withValues = !this.#raisesAlarm && config.initialCorruptCheck !== true
    return { keys: await sampleKeys(machine.engine, seamRevision), withValues }
  }

  /** Returns true if a majority has decided against this member. */
  async #onDifference(sample: KeySample, signal: AbortSignal): Promise<boolean> {
    const { logger, machine } = this.#options
    if (!this.differs) {
      logger.error(`${differenceMessage} from a peer's: it rejects writes and linearizable reads`, {
        reason: this.#describe(),
        revision: machine.store.revision,
        advice:
          "start all members on 0.4 or later, so that a majority can decide. If none agrees, run 'keelsonctl doctor'",
      })
    }
    this.#suspect = sample
    this.#setDiffers(true)
    const majority = await this.comparison.findOtherMajority([...this.#differing.keys()], sample)
    signal.throwIfAborted()
    if (majority === undefined) this.#onChecked()
    else this.#onOutvoted({ reason: this.#describe(), majority })
    return majority !== undefined
  }

  #onAgreed(): void {
    if (this.differs) this.#options.logger.info('a majority agrees with this member: it serves again')
    this.#differing.clear()
    this.#suspect = undefined
    this.#seamRevision = undefined
    this.#setDiffers(false)
    this.#onChecked()
  }

  #onOutvoted(divergence: Divergence): void {
    const { files, directory, logger, onOutvoted, onFatal } = this.#options
    logger.error(`${differenceMessage} from the majority's`, {
      reason: divergence.reason,
      majority: divergence.majority.map(hexId),
      advice: `a repair keeps the present state as ${directory}/state.diverged.N`,
    })
    this.#isStopped = true
    this.#current.abort()
    this.#setDiffers(true)
    this.#marking = markDivergence(files, directory, divergence).then(onOutvoted, (error: unknown) =>
      onFatal(new HistoryDiverged(divergence, errorMessage(error))),
    )
  }

  #setDiffers(differs: boolean): void {
    if (differs === this.differs) return
    this.differs = differs
    this.#options.onChange()
  }

  #describe(): string {
    return `this member's history differs from its peers': ${[...this.#differing.values()].join('; ')}`
  }
}
