/** A seeded model of a cluster, one round per second. The members' decisions are real, and their machines are not. */
import { Random } from '../../../../test/support/random.ts'
import { defined } from '../../../base/assert.ts'
import type { Condition } from '../condition/permits.ts'
import { isMajorityOf } from '../history/vote.ts'
import { Placement } from './placement.ts'
import { roundMs, sampleDelayMs } from './vitals.ts'

export interface Machine {
  readonly syncMs: number
  /** Added to the round trip of each of its links. */
  readonly linkMs: number
  /** The thread does not respond for this share of each period, because it works or is stopped. */
  readonly blockedShare: number
  readonly periodMs: number
  readonly cpuShare: number
  /** The mean of a random wait before each wake-up. */
  readonly jitterMs: number
  readonly isDown: boolean
  readonly condition: Condition
}

const quiet: Machine = {
  syncMs: 2,
  linkMs: 0,
  blockedShare: 0,
  periodMs: 100,
  cpuShare: 0.03,
  jitterMs: 0.5,
  isDown: false,
  condition: 'healthy',
}

export interface Scenario {
  readonly members?: number
  readonly priorities?: readonly number[]
  readonly avoidsSlowMembers?: boolean
  readonly bytesPerSecond?: number
  /** Infinity cuts the link. */
  readonly roundTripMs?: (a: number, b: number) => number
  readonly machine?: (member: number, cluster: ModelCluster) => Partial<Machine> | false
  /** A voter that exchanges no reports. */
  readonly silentMember?: number
  readonly transfersFail?: boolean
}

/** Members are numbered from 0, which leads first. */
export class ModelCluster {
  readonly random: Random
  readonly members: readonly Placement[]
  /** The second of each attempt. */
  readonly transfers: number[] = []
  readonly calledSlow = new Set<number>()
  extraSyncs = 0
  second = 0
  leader = 0
  #term = 1
  readonly #scenario: Scenario
  #machines: readonly Machine[] = []
  readonly #states: { timerMs: number; timers: number; syncEnd: number; readonly pingsMs: number[][] }[]

  constructor(scenario: Scenario, seed = Number(process.env['SEED'] ?? 1)) {
    const { members = 3, priorities = [], avoidsSlowMembers = true } = scenario
    const ids = Array.from({ length: members }, (_, member) => BigInt(member))
    this.#scenario = scenario
    this.random = new Random(seed)
    this.#states = ids.map(() => ({ timerMs: this.random.below(roundMs), timers: 0, syncEnd: 0, pingsMs: [] }))
    this.members = ids.map(
      (memberId, member) =>
        new Placement({
          memberId,
          priority: priorities[member] ?? 1,
          avoidsSlowMembers,
          isQuorum: (some) => isMajorityOf(ids, some),
          condition: () => this.#machine(member).condition,
        }),
    )
  }

  at(member: number): Placement {
    return defined(this.members[member], 'the member exists')
  }

  moveLeader(to: number): void {
    this.at(this.leader).history.recordChoice(this.#term + 1)
    this.elect(to)
  }

  elect(member: number): void {
    this.leader = member
    this.#term++
  }

  runUntil(second: number): this {
    while (this.second < second) {
      this.second++
      this.#machines = this.members.map((_, member) => ({ ...quiet, ...this.#scenario.machine?.(member, this) }))
      for (const [member, { isDown }] of this.#machines.entries())
        if (!isDown && member !== this.#scenario.silentMember) this.#runRound(member)
    }
    return this
  }

  #runRound(member: number): void {
    const { bytesPerSecond = 1_000, silentMember, transfersFail = false } = this.#scenario
    const own = this.at(member)
    const nowMs = this.second * roundMs
    const isLeader = member === this.leader
    const roundTripsMs = this.#ping(member)
    const syncsMs = this.#sync(member, bytesPerSecond > 0)
    own.onRound(
      { ...this.#runTimers(member), syncsMs, roundTripsMs, leaderBytesPerSecond: isLeader ? bytesPerSecond : 0 },
      nowMs,
    )
    if (own.slowCause !== undefined) this.calledSlow.add(member)
    const successors = [...roundTripsMs.keys()]
    const transfer = own.planTransfer(isLeader ? { term: this.#term, successors, isRegional: false } : undefined, nowMs)
    if (transfer !== undefined) {
      this.transfers.push(this.second)
      if (!transfersFail) this.elect(Number(transfer.to))
      own.onTransfer(transfer, !transfersFail, nowMs)
    }
    for (const id of successors) {
      if (Number(id) === silentMember || (transfer === undefined && !own.isExchangeDue(id))) continue
      const peer = this.at(Number(id))
      const request = own.reportTo(id, nowMs)
      const response = peer.reportTo(BigInt(member), nowMs)
      peer.onReport(BigInt(member), request, nowMs)
      own.onReport(id, response, nowMs)
    }
  }

  #runTimers(member: number) {
    const state = this.#state(member)
    const startMs = state.timerMs
    const timerDelaysMs: number[] = []
    while (state.timerMs - startMs < roundMs) {
      const dueMs = state.timerMs + sampleDelayMs(state.timers++)
      state.timerMs = dueMs + this.#waitMs(member, dueMs)
      timerDelaysMs.push(state.timerMs - dueMs)
    }
    const elapsedMs = state.timerMs - startMs
    return { timerDelaysMs, elapsedMs, cpuMs: elapsedMs * this.#machine(member).cpuShare }
  }

  #sync(member: number, hasWrites: boolean): number[] {
    const state = this.#state(member)
    if (this.second < state.syncEnd || !(hasWrites || this.at(member).needsSync)) return []
    if (!hasWrites) this.extraSyncs++
    const ms = (this.#machine(member).syncMs * this.random.between(70, 130)) / 100 + this.#responseMs(member)
    state.syncEnd = this.second + ms / roundMs
    return [ms]
  }

  #ping(member: number): Map<bigint, number> {
    const { pingsMs } = this.#state(member)
    const shortest = new Map<bigint, number>()
    for (const [peer, { isDown, linkMs }] of this.#machines.entries()) {
      const wireMs = (this.#scenario.roundTripMs?.(member, peer) ?? 1) + linkMs + this.#machine(member).linkMs
      if (peer === member || isDown || !Number.isFinite(wireMs)) continue
      const recent = [...(pingsMs[peer] ?? []).slice(-9), wireMs + this.#responseMs(member) + this.#waitMs(peer)]
      pingsMs[peer] = recent
      shortest.set(BigInt(peer), Math.min(...recent))
    }
    return shortest
  }

  /** A thread that is never idle sees a response only in its next iteration. */
  #responseMs(member: number): number {
    const { blockedShare, periodMs } = this.#machine(member)
    return this.#waitMs(member) + (blockedShare === 1 ? periodMs : 0)
  }

  #waitMs(member: number, atMs = this.random.below(1_000_000)): number {
    const { blockedShare, periodMs, jitterMs } = this.#machine(member)
    return (
      Math.max(0, blockedShare * periodMs - (atMs % periodMs)) -
      jitterMs * Math.log(this.random.between(1, 1_000) / 1_000)
    )
  }

  #machine(member: number): Machine {
    return this.#machines[member] ?? quiet
  }

  #state(member: number) {
    return defined(this.#states[member], 'the member exists')
  }
}
