/**
 * Works towards a better condition, for as long as one state is in use. Once a second, it asks the peers for their
 * conditions, transfers leadership to a voter that is better off, and requests the leader's state if `plan.ts` allows it.
 *
 * It changes no file and stops nothing, so a failed attempt costs the member nothing. The supervisor installs the state.
 */
import { BrokenInvariant } from '../../../base/assert.ts'
import { backOffMs } from '../../../base/back-off.ts'
import { hexId } from '../../../base/bytes.ts'
import { errorMessage } from '../../../base/error-message.ts'
import type { Message } from '../../../consensus/raft/message.ts'
import { type Clock, sleep } from '../../../platform/io/clock.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { RequestError } from '../../../rules/errors.ts'
import type { MemberCondition } from '../condition/member-condition.ts'
import { conditionTable } from '../condition/permits.ts'
import type { PeerLink } from '../peers/peer-link.ts'
import { askCondition, type PeerReport, requestState } from './calls.ts'
import { planRepair, type RepairSituation } from './plan.ts'
import { countRecentRepairs, type RepairHistory } from './records.ts'
import {
  adviceFor,
  describeObstacle,
  emptyLeaderAdvice,
  type RepairObstacle,
  type RepairProgress,
  readErrorAdvice,
  waitingAdvice,
} from './status.ts'

const firstPollMs = 50
const pollMs = 1_000
/** Every running peer connects, and a leader is elected, within this time. A shorter wait is not logged. */
export const discoveryMs = 5_000
/** How long the leader may take to start its transfer. It first copies its files. */
const transferStartMs = 15_000
const maxRetryMs = 5 * 60_000
/** After this many failures the member asks for help. A running member keeps trying. */
const failedTransfersMax = 6
const emptyLeaderReason = 'the leader has never held a key, and may have started without its volume'

/** What differs between the repair of a running member and that of a state that does not open. */
export interface RepairTarget {
  /** True if an open state has shown that the log is complete. */
  readonly hasCheckedLog: boolean
  /** The entry that the peers are asked about, or 0. */
  readonly entryIndex: number
  peerIds(): readonly bigint[]
  /** Called in each round, also if the state needs no repair. */
  onReports?(peers: readonly PeerReport[]): Promise<void>
  describe(peers: readonly PeerReport[]): Promise<Omit<RepairSituation, 'autoRepair' | 'recentRepairs' | 'peers'>>
  /** Calls `fetch` unless the member's log is not ready for a swap. */
  whileLogIsKept(fetch: () => Promise<void>): Promise<void>
}

export interface RepairOptions {
  readonly config: {
    readonly autoRepair: boolean
    readonly name: string
    readonly advertisePeerUrls: readonly string[]
  }
  readonly condition: MemberCondition
  readonly target: RepairTarget
  readonly history: RepairHistory
  readonly peers: Pick<PeerLink, 'call'> & { mayLackData(id: bigint): boolean }
  readonly clock: Clock
  readonly logger: Logger
  /** Aborted when the state goes out of use. */
  readonly signal: AbortSignal
  readonly onProgress: () => void
}

interface Attempt {
  readonly leader: PeerReport
  /** Aborted when the snapshot starts to arrive, or with the reason why it will not. */
  readonly decided: AbortController
  installing?: Promise<void>
}

export class Repair {
  progress: RepairProgress = { phase: 'waiting' }
  /** True if the state is damaged and a peer's is not, so that clients are better off there. */
  hasHealthierPeer = false
  readonly #options: RepairOptions
  readonly #startMs: number
  #attempt: Attempt | undefined
  #failures = 0
  #retry = { leader: 0n, atMs: 0 }
  #loggedWait = ''

  constructor(options: RepairOptions) {
    this.#options = options
    this.#startMs = options.clock.monotonicMs()
  }

  /** Resolves once the state is out of use, or the member is healthy again. */
  async run(): Promise<void> {
    const { condition, target, clock, signal } = this.#options
    for (let round = 0; !signal.aborted && condition.seeksHelp; round++) {
      const peers = await this.#askPeers()
      if (!signal.aborted) await target.onReports?.(peers)
      if (!signal.aborted && condition.needsRepair) await this.#advance(peers)
      await sleep(clock, backOffMs(round >> 1, firstPollMs, pollMs), signal)
    }
  }

  /**
   * Runs `install` if this is the requested snapshot.
   * @throws RequestError otherwise. It may answer a request of an earlier process, and lack what that one acknowledged.
   */
  accept({ from, snapshot }: Message, install: (leader: PeerReport) => Promise<void>): Promise<void> {
    const attempt = this.#attempt
    if (attempt?.leader.id !== from || snapshot === undefined) throw new RequestError('SnapshotStale')
    if (!this.#options.target.hasCheckedLog && snapshot.index < attempt.leader.lastIndex) {
      // The leader sends one snapshot at a time, so this one has displaced the requested one.
      attempt.decided.abort(new RequestError('SnapshotStale'))
      throw attempt.decided.signal.reason
    }
    this.#attempt = undefined
    attempt.installing = install(attempt.leader)
    attempt.decided.abort()
    return attempt.installing
  }

  /** This member has rejected the offer that precedes a snapshot, so the snapshot will not come. */
  onOfferRejected(error: unknown): void {
    this.#attempt?.decided.abort(error)
  }

  async #askPeers(): Promise<PeerReport[]> {
    const { peers, target, logger } = this.#options
    const ask = (id: bigint): Promise<PeerReport | undefined> =>
      askCondition(peers, id, target.entryIndex).catch((error: unknown) => {
        logger.debug('a peer does not report its condition', { 'remote-peer-id': hexId(id), error })
        return undefined
      })
    return (await Promise.all(target.peerIds().map(ask))).filter((report) => report !== undefined)
  }

  async #advance(peers: readonly PeerReport[]): Promise<void> {
    const { config, condition, target, history, clock, signal } = this.#options
    const recentRepairs = countRecentRepairs(history, clock.wallMs())
    const plan = planRepair({ ...(await target.describe(peers)), autoRepair: config.autoRepair, recentRepairs, peers })
    if (signal.aborted || !condition.needsRepair) return
    const hadHealthierPeer = this.hasHealthierPeer
    this.hasHealthierPeer = peers.some(
      ({ condition: other }) => conditionTable[other].serves && conditionTable[other].leads,
    )
    if (this.hasHealthierPeer !== hadHealthierPeer) this.#options.onProgress()
    if (plan.kind === 'impossible') this.#onObstacle(plan.obstacle)
    else if (plan.kind === 'wait') this.#onWait(plan.reason)
    else if (this.#options.peers.mayLackData(plan.leader.id)) this.#onWait(emptyLeaderReason, emptyLeaderAdvice)
    else if (plan.leader.id !== this.#retry.leader || clock.monotonicMs() >= this.#retry.atMs) {
      const { leader } = plan
      await target.whileLogIsKept(() => this.#fetch(leader).catch((error: unknown) => this.#onFailure(leader, error)))
    }
  }

  /** Resolves once the state is installed, or if the leader declines. */
  async #fetch(leader: PeerReport): Promise<void> {
    const { condition, peers, target, clock, logger, signal } = this.#options
    // A read error may have passed while the log was verified.
    if (!condition.needsRepair) return
    const attempt: Attempt = { leader, decided: new AbortController() }
    this.#attempt = attempt
    const refusal = await requestState(peers, leader, target.hasCheckedLog).catch(errorMessage)
    if (refusal === undefined && !signal.aborted) {
      this.#setProgress({ phase: 'repairing' })
      logger.info('repairing the state from a peer', { 'from-peer': hexId(leader.id) })
      await sleep(clock, transferStartMs, AbortSignal.any([signal, attempt.decided.signal]))
    }
    this.#attempt = undefined
    if (attempt.installing !== undefined || signal.aborted) return attempt.installing
    if (refusal !== undefined) return this.#onWait(`the leader declines: ${refusal}`)
    throw attempt.decided.signal.reason ?? new Error(`the transfer did not start within ${transferStartMs} ms`)
  }

  #onFailure({ id }: PeerReport, error: unknown): void {
    const { clock, logger, signal } = this.#options
    if (error instanceof BrokenInvariant) throw error
    if (signal.aborted) return
    logger.warn("failed to fetch a peer's state", { 'from-peer': hexId(id), error })
    this.#retry = { leader: id, atMs: clock.monotonicMs() + backOffMs(this.#failures++, pollMs, maxRetryMs) }
    if (this.#failures >= failedTransfersMax) this.#onObstacle('transfersFail')
    else this.#setProgress({ phase: 'waiting' })
  }

  #onWait(reason: string, advice = waitingAdvice): void {
    const { clock, logger } = this.#options
    if (this.progress.phase !== 'waiting') this.#setProgress({ phase: 'waiting' })
    if (reason === this.#loggedWait || clock.monotonicMs() - this.#startMs < discoveryMs) return
    this.#loggedWait = reason
    logger.error('no healthy peer can repair this member yet', { reason, advice: this.#advise(advice) })
  }

  #onObstacle(obstacle: RepairObstacle): void {
    if (obstacle === this.progress.obstacle) return
    const { config, logger } = this.#options
    logger.error('this member cannot repair itself', {
      reason: describeObstacle(obstacle),
      advice: this.#advise(adviceFor(obstacle, config.name, config.advertisePeerUrls)),
    })
    this.#setProgress({ phase: 'impossible', obstacle })
  }

  #advise(remedy: string): string {
    return this.#options.condition.facts.damage?.mayPass ? `${readErrorAdvice}. If the error lasts, ${remedy}` : remedy
  }

  #setProgress(progress: RepairProgress): void {
    this.progress = progress
    this.#loggedWait = ''
    this.#options.onProgress()
  }
}
