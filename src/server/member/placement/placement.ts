/**
 * One member's part in placing the leader. Samples and reports go in, and out come the verdict on this member, the
 * fitness of each voter, and the transfer to make. `placement-loop.ts` performs the I/O.
 */
import { compareFitness, type Fitness, rankSuccessors } from '../../../consensus/raft/successors.ts'
import { type Condition, conditionTable, severityOf } from '../condition/permits.ts'
import type { SlowCause } from '../condition/transitions.ts'
import type { VitalsReport } from './report.ts'
import { isDistant, SlownessDetector, syncMarginMs } from './slowness.ts'
import { TransferHistory, type TransferReason } from './transfer-history.ts'
import { type IsQuorum, type RoundSamples, roundMs, type Vitals, VitalsMeter } from './vitals.ts'

/** Two members exchange reports this often while neither has anything unusual to tell, and otherwise in each round. */
const quietRounds = 5
/** A report may be this many rounds overdue. */
const graceRounds = 3
/** An idle member times its disk this often. */
const idleSyncRounds = 20
/** For how many rounds in a row a transfer must be due. A new leader learns the transfer history in that time. */
const patienceRounds: Readonly<Record<TransferReason, number>> = { slow: 2, overloaded: 3, preference: 10 }

export interface PlacementOptions {
  readonly memberId: bigint
  readonly priority: number
  /** If false, slowness is measured and reported, but causes no transfer and no change of condition. */
  readonly avoidsSlowMembers: boolean
  readonly isQuorum: IsQuorum
  readonly condition: () => Condition
}

export interface Round extends RoundSamples {
  readonly leaderBytesPerSecond: number
}

/** What a leader knows about its term. */
export interface Tenure {
  readonly term: number
  /** The voters that could take over without delay. */
  readonly successors: readonly bigint[]
  /** True if the member leads only its region. */
  readonly isRegional: boolean
}

export interface Transfer {
  readonly to: bigint
  readonly reason: TransferReason
}

export class Placement {
  readonly history = new TransferHistory()
  readonly #options: PlacementOptions
  readonly #meter: VitalsMeter
  readonly #detector = new SlownessDetector()
  /** The last report of each connected peer. */
  readonly #reports = new Map<bigint, { readonly report: VitalsReport; readonly round: number }>()
  /** For each connected peer, the last exchange that either side has begun. */
  readonly #exchanges = new Map<bigint, { readonly round: number; readonly news: string }>()
  #vitals: Vitals
  #round = 0
  #lastSyncRound = 0
  #due: { readonly reason: TransferReason; readonly sinceRound: number } | undefined
  /** True from this member's transfer for overload until the overload ends or proves to be a fault. */
  #isOnTrial = false

  constructor(options: PlacementOptions) {
    this.#options = options
    this.#meter = new VitalsMeter(options.memberId, options.isQuorum)
    const nothing = { elapsedMs: roundMs, cpuMs: 0, timerDelaysMs: [0], syncsMs: [], roundTripsMs: new Map() }
    this.#vitals = this.#meter.finishRound(nothing)
  }

  get vitals(): Vitals {
    return this.#vitals
  }

  /** Why this member is slow, whether or not it reacts. */
  get slowCause(): SlowCause | undefined {
    return this.#detector.cause
  }

  /** True if this member is slow, and a healthy quorum can take its clients. */
  get shouldShedClients(): boolean {
    const { avoidsSlowMembers, isQuorum } = this.#options
    const healthy = this.#servingPeers(graceRounds).flatMap(([id, { isSlow }]) => (isSlow ? [] : [id]))
    return avoidsSlowMembers && this.slowCause !== undefined && isQuorum(healthy)
  }

  /** True if writes have not supplied the sample of the disk that this round needs. */
  get needsSync(): boolean {
    const idleRounds = this.#round - this.#lastSyncRound
    if (idleRounds === 0 || this.#reports.size === 0) return false
    const { syncMs, lastSyncMs } = this.#vitals
    const hasChanged = Math.abs(syncMs - lastSyncMs) > Math.max(syncMarginMs, Math.min(syncMs, lastSyncMs))
    const isAsked = this.#servingPeers(graceRounds).some(([, report]) => report.suspectsDisk)
    return hasChanged || isAsked || this.#suspectsDisk || idleRounds >= idleSyncRounds
  }

  onRound(round: Round, nowMs: number): void {
    this.#round++
    if (round.syncsMs.length > 0) this.#lastSyncRound = this.#round
    for (const id of this.#exchanges.keys()) {
      if (round.roundTripsMs.has(id)) continue
      this.#exchanges.delete(id)
      this.#reports.delete(id)
    }
    this.#vitals = this.#meter.finishRound(round)
    this.#detector.onRound({
      own: this.#vitals,
      peers: new Map(this.#servingPeers(quietRounds + graceRounds).map(([id, { vitals }]) => [id, vitals])),
      isQuorum: this.#options.isQuorum,
      leaderBytesPerSecond: round.leaderBytesPerSecond,
    })
    if (this.#isOnTrial && this.slowCause !== undefined) {
      this.history.clear('overloaded', nowMs)
      this.history.record('slow', nowMs)
    }
    this.#isOnTrial &&= this.slowCause === undefined && this.#detector.isOverloaded
  }

  isExchangeDue(id: bigint): boolean {
    const last = this.#exchanges.get(id)
    if (last === undefined || last.news !== this.#news) return true
    const isUnusual = this.#detector.suspicion !== undefined || this.slowCause !== undefined
    return isUnusual || this.#round - last.round >= quietRounds
  }

  /** Returns the report to send to a peer, as a request or a response. */
  reportTo(id: bigint, nowMs: number): VitalsReport {
    this.#exchanges.set(id, { round: this.#round, news: this.#news })
    return { ...this.#own, ...this.history.share(nowMs) }
  }

  onReport(from: bigint, report: VitalsReport, nowMs: number): void {
    if (this.#exchanges.has(from)) this.#reports.set(from, { report, round: this.#round })
    this.history.merge(report, nowMs)
  }

  /** A peer that has never reported counts as ordinary. */
  fitnessOf(id: bigint): Fitness {
    const known = id === this.#options.memberId ? { report: this.#own, round: this.#round } : this.#reports.get(id)
    if (known === undefined) return {}
    const { condition, isSlow, isOverloaded, priority, vitals } = known.report
    const others = this.#servingPeers(quietRounds + graceRounds)
      .filter(([peer]) => this.#isWellConnected(peer))
      .map(([, report]) => report.vitals.distanceMs)
    return {
      // A member is unconfirmed because of its peers' absence, which says nothing against it.
      severity: condition === 'unconfirmed' ? 0 : severityOf(condition),
      isSlow: isSlow || isOverloaded || this.#round - known.round > quietRounds + graceRounds,
      priority,
      isDistant: this.#options.avoidsSlowMembers && isDistant(vitals, Math.min(this.#vitals.distanceMs, ...others)),
    }
  }

  /** Call once per round, with undefined unless this member leads. */
  planTransfer(tenure: Tenure | undefined, nowMs: number): Transfer | undefined {
    const transfer = tenure && this.#findTransfer(tenure, nowMs)
    if (transfer?.reason !== this.#due?.reason) this.#due = transfer && { ...transfer, sinceRound: this.#round }
    if (this.#due === undefined) return undefined
    const { reason, sinceRound } = this.#due
    const isBackingOff = this.history.isBackingOff(reason, nowMs) || this.history.isBackingOff('failed', nowMs)
    return isBackingOff || this.#round - sinceRound < patienceRounds[reason] ? undefined : transfer
  }

  /** @param hasMoved false if this member still leads */
  onTransfer({ reason }: Transfer, hasMoved: boolean, nowMs: number): void {
    this.history.record(hasMoved ? reason : 'failed', nowMs)
    this.#isOnTrial = hasMoved && reason === 'overloaded'
  }

  #findTransfer({ term, successors, isRegional }: Tenure, nowMs: number): Transfer | undefined {
    const { memberId, avoidsSlowMembers } = this.#options
    const reporting = successors.filter((id) => this.#reports.has(id))
    const [to] = rankSuccessors(
      reporting.filter((id) => this.#isWellConnected(id)),
      (id) => this.fitnessOf(id),
    )
    if (to === undefined) return undefined
    const own = this.fitnessOf(memberId)
    const best = this.fitnessOf(to)
    // A damaged or stalled leader has rules of its own for when to leave.
    if (!isServing(this.#options.condition()) || best.severity !== 0 || best.isSlow) return undefined
    if (own.isSlow && avoidsSlowMembers) return { to, reason: this.slowCause === undefined ? 'overloaded' : 'slow' }
    // A voter that has not reported may know of an operator's choice.
    if (isRegional || this.history.isChosen(term) || reporting.length < successors.length) return undefined
    // The preferred member may be the one that the load was too much for.
    if (this.history.isBackingOff('overloaded', nowMs)) return undefined
    return compareFitness(best, { ...own, severity: 0, isSlow: false }) < 0 ? { to, reason: 'preference' } : undefined
  }

  /** A leader that reaches fewer members than this one would cut some of them off. */
  #isWellConnected(id: bigint): boolean {
    return (this.#reports.get(id)?.report.vitals.connectedPeers ?? 0) >= this.#vitals.connectedPeers
  }

  /** False without a quorum to compare with, because extra syncs would then only delay writes. */
  get #suspectsDisk(): boolean {
    const peers = this.#servingPeers(quietRounds + graceRounds).map(([id]) => id)
    return (this.#detector.suspicion ?? this.slowCause) === 'disk' && this.#options.isQuorum(peers)
  }

  get #own() {
    return {
      vitals: this.#vitals,
      condition: this.#options.condition(),
      priority: this.#options.priority,
      isSlow: this.slowCause !== undefined,
      isOverloaded: this.#detector.isOverloaded,
      suspectsDisk: this.#suspectsDisk,
    }
  }

  /** Changes when peers should not wait for the next regular report. */
  get #news(): string {
    return [this.#options.condition(), this.slowCause, this.#detector.isOverloaded].join()
  }

  #servingPeers(ageRoundsMax: number): [bigint, VitalsReport][] {
    return [...this.#reports]
      .filter(([, { report, round }]) => this.#round - round <= ageRoundsMax && isServing(report.condition))
      .map(([id, { report }]) => [id, report])
  }
}

/** True if nothing but slowness may be wrong with the member. */
function isServing(condition: Condition): boolean {
  return condition === 'slow' || (conditionTable[condition].leads && conditionTable[condition].serves)
}
