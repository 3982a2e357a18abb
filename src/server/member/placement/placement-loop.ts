/**
 * Performs the I/O of `Placement`: takes samples, exchanges reports with peers, and transfers leadership. It runs on a
 * timer of its own, and reads what the WAL and the transport record anyway, so it adds no work to a request.
 */

import { hexId } from '../../../base/bytes.ts'
import type { RequestOf } from '../../../consensus/peer/calls.ts'
import type { Timer } from '../../../platform/io/clock.ts'
import { RequestError } from '../../../rules/errors.ts'
import type { SlowCause } from '../condition/transitions.ts'
import type { LogFlush } from '../loop/log.ts'
import type { MemberParts } from '../member-parts.ts'
import type { Leadership } from '../members/leadership.ts'
import type { LeavePermits } from '../members/leave-permits.ts'
import { queryTimeoutMs } from '../peers/queries.ts'
import type { Placement, Tenure, Transfer } from './placement.ts'
import { parseReport, type VitalsReport } from './report.ts'
import { roundMs, sampleDelayMs } from './vitals.ts'

type LoopParts = Pick<
  MemberParts,
  'memberId' | 'clock' | 'logger' | 'log' | 'condition' | 'machine' | 'consensus' | 'peers' | 'regions' | 'onFatal'
> & {
  readonly placement: Placement
  readonly leadership: Leadership
  readonly leavePermits: LeavePermits
}

interface OpenRound {
  readonly startMs: number
  readonly startCpuMs: number
  readonly startBytes: number
  readonly timerDelaysMs: number[]
  readonly syncsMs: number[]
}

export class PlacementLoop {
  /** Metric: the transfers that this member has decided and completed. */
  readonly transfers: Record<Transfer['reason'], number> = { slow: 0, overloaded: 0, preference: 0 }
  readonly #parts: LoopParts
  /** Undefined unless the loop runs. */
  #timer: Timer | undefined
  #samples = 0
  #sampledFlush: LogFlush | undefined
  #isTransferring = false

  constructor(parts: LoopParts) {
    this.#parts = parts
  }

  /** See `Placement.slowCause`. */
  get slowCause(): SlowCause | undefined {
    return this.#parts.placement.slowCause
  }

  /** An estimate, which is 0 while no quorum is connected. */
  get quorumRoundTripMs(): number {
    const { distanceMs, linkDelayMs } = this.#parts.placement.vitals
    return distanceMs + linkDelayMs
  }

  start(): void {
    this.#scheduleSample(this.#openRound())
  }

  stop(): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }

  /** Serves the peer call `vitals`. */
  serve(from: bigint, report: RequestOf<'vitals'>): VitalsReport {
    const { placement, clock } = this.#parts
    if (this.#timer === undefined) throw new RequestError('Stopped')
    const response = placement.reportTo(from, clock.monotonicMs())
    placement.onReport(from, parseReport(report), clock.monotonicMs())
    return response
  }

  /** Like `Leadership.transferTo`, for an operator. No preference moves the leadership during the resulting term. */
  async moveLeader(target: bigint, leftMs: number): Promise<void> {
    const { leadership, placement, consensus } = this.#parts
    await leadership.transferTo(target, leftMs)
    placement.history.recordChoice(consensus.term)
    this.#tellPeers()
  }

  #openRound(): OpenRound {
    const { clock, log } = this.#parts
    const startMs = clock.monotonicMs()
    const startCpuMs = clock.cpuMs?.() ?? 0
    return { startMs, startCpuMs, startBytes: log.stats.bytesWritten, timerDelaysMs: [], syncsMs: [] }
  }

  #scheduleSample(round: OpenRound): void {
    const { clock, log } = this.#parts
    const delayMs = sampleDelayMs(this.#samples++)
    const dueMs = clock.monotonicMs() + delayMs
    this.#timer = clock.setTimer(delayMs, () => {
      const nowMs = clock.monotonicMs()
      round.timerDelaysMs.push(nowMs - dueMs)
      const flush = log.lastFlush
      if (flush !== undefined && flush !== this.#sampledFlush) round.syncsMs.push(flush.endMs - flush.startMs)
      this.#sampledFlush = flush
      const next = nowMs - round.startMs < roundMs ? round : this.#openRound()
      this.#scheduleSample(next)
      if (next !== round) this.#finishRound(round, next)
    })
  }

  #finishRound(round: OpenRound, next: OpenRound): void {
    const { placement, leadership, condition, regions, onFatal } = this.#parts
    const earlierCause = placement.slowCause
    const elapsedMs = next.startMs - round.startMs
    const roundTripsMs = this.#readRoundTrips()
    const sendsLog = leadership.isLeader || regions?.isRegionLeader === true
    const leaderBytesPerSecond = sendsLog ? (1000 * (next.startBytes - round.startBytes)) / elapsedMs : 0
    const cpuMs = next.startCpuMs - round.startCpuMs
    placement.onRound({ ...round, elapsedMs, cpuMs, roundTripsMs, leaderBytesPerSecond }, next.startMs)
    if (placement.slowCause !== earlierCause) this.#logVerdict()
    condition.report({ kind: 'slow', cause: placement.shouldShedClients ? placement.slowCause : undefined })
    for (const id of roundTripsMs.keys()) if (placement.isExchangeDue(id)) void this.#exchange(id)
    if (placement.needsSync) this.#timeSync()
    leadership.onRound()
    const transfer = placement.planTransfer(this.#readTenure(), next.startMs)
    if (transfer !== undefined) this.#transfer(transfer).catch(onFatal)
  }

  #readRoundTrips(): Map<bigint, number> {
    const { machine, peers, memberId } = this.#parts
    const connected = machine.membership
      .members()
      .filter(({ id }) => id !== memberId && peers.connectivity.isConnected(id))
    return new Map(
      connected.map(({ id }) => [id, peers.roundTripMs(id)] as const).filter(([, ms]) => Number.isFinite(ms)),
    )
  }

  #readTenure(): Tenure | undefined {
    const { leadership, leavePermits, consensus, peers, regions } = this.#parts
    const { term, leadTransferee } = consensus.status()
    if (this.#isTransferring || leadTransferee !== 0n) return undefined
    const isRegional = !leadership.isLeader
    const voters = isRegional ? regions?.successors().slice(0, 1) : leadership.successors()
    const isAvailable = (id: bigint): boolean =>
      peers.connectivity.isStablyConnected(id) && !leadership.isBehind(id) && !leavePermits.isLeaving(id)
    return voters && { term, isRegional, successors: voters.filter(isAvailable) }
  }

  #logVerdict(): void {
    const { placement, logger } = this.#parts
    const { slowCause: cause, vitals } = placement
    if (cause === undefined) logger.info('this member is no longer slower than its peers')
    else {
      logger.warn('this member is much slower than its peers', {
        cause,
        'wal-sync': `${vitals.syncMs}ms`,
        'added-round-trip': `${vitals.linkDelayMs}ms`,
        'timer-delay': `${vitals.lagMs}ms`,
      })
    }
  }

  #tellPeers(): void {
    if (this.#timer !== undefined) for (const id of this.#readRoundTrips().keys()) void this.#exchange(id)
  }

  /** Never rejects. */
  async #exchange(id: bigint): Promise<void> {
    const { placement, peers, clock, logger } = this.#parts
    try {
      const request = placement.reportTo(id, clock.monotonicMs())
      const response = await peers.call(id, 'vitals', request, queryTimeoutMs)
      placement.onReport(id, parseReport(response), clock.monotonicMs())
    } catch (error) {
      logger.debug('a peer has not reported its vitals', { 'remote-peer-id': hexId(id), error })
    }
  }

  #timeSync(): void {
    const { log, consensus, condition } = this.#parts
    if (log.isWriting || condition.checkProposal() !== undefined) return
    consensus.disk.began('log')
    log.rewriteHardState().then(
      () => consensus.disk.ended('log'),
      (error: unknown) => consensus.onDiskFailure(error),
    )
  }

  async #transfer(transfer: Transfer): Promise<void> {
    const { placement, leadership, regions, clock } = this.#parts
    const isRegional = !leadership.isLeader
    this.#isTransferring = true
    await (isRegional
      ? regions?.stepDown()
      : leadership.yieldTo(transfer.to, transfer.reason, regions?.electionTimeoutMs))
    this.#isTransferring = false
    const hasMoved = isRegional ? regions?.isRegionLeader === false : !leadership.isLeader
    placement.onTransfer(transfer, hasMoved, clock.monotonicMs())
    if (hasMoved) this.transfers[transfer.reason]++
    this.#tellPeers()
  }
}
