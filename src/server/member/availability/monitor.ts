/** Connects `AvailabilityDetector` to the Raft loop and the peers, and reports its results to the member's condition. */
import type { ServingStatus } from '../../../protocols/api/calls/member-port.ts'
import { findWaitingError } from '../../../protocols/api/calls/outage.ts'
import type { Availability } from '../condition/transitions.ts'
import type { MemberParts } from '../member-parts.ts'
import { type Assessment, AvailabilityDetector, type Observation, type PeerState } from './detector.ts'
import { PeerSurvey } from './peer-survey.ts'
import { ReadinessBudget } from './readiness-budget.ts'

type Parts = Pick<
  MemberParts,
  | 'config'
  | 'memberId'
  | 'clock'
  | 'logger'
  | 'condition'
  | 'consensus'
  | 'reads'
  | 'machine'
  | 'peers'
  | 'regions'
  | 'clusterId'
  | 'askClientPort'
>

const logLines: Readonly<Record<Availability, readonly ['info' | 'warn', string]>> = {
  stalled: ['warn', "this member's disk is stalled: sending its clients to other members"],
  cutOff: ['warn', 'this member is cut off from the leader: sending its clients to other members'],
  isolated: ['warn', 'this member reaches no quorum: asking its clients to try other members'],
  recovering: ['info', 'this member accepts requests again, and becomes ready if that lasts'],
  available: ['info', 'this member no longer sends its clients to other members'],
}

const notNeeded: Assessment = {
  availability: 'available',
  hasServingPeer: false,
  outageStage: 'brief',
  hasQuorum: false,
  needsReadIndex: false,
  needsSurvey: false,
}

export class AvailabilityMonitor {
  readonly #parts: Parts
  readonly #isQuorum: (ids: readonly bigint[]) => boolean
  readonly #readiness = new ReadinessBudget()
  /** When each peer exited, until it connects again. */
  readonly #exitedMs = new Map<bigint, number>()
  #detector: AvailabilityDetector | undefined
  #survey: PeerSurvey | undefined
  #peers: readonly PeerState[] = []
  #heartbeats = 0
  #hasQuorum = false

  constructor(parts: Parts, isQuorum: (ids: readonly bigint[]) => boolean) {
    this.#parts = parts
    this.#isQuorum = isQuorum
  }

  /** Why a member that still serves fails its readiness check. */
  get unreadyReason(): string | undefined {
    const { permits, outage, facts } = this.#parts.condition
    if (permits.keepsClients || !permits.reads || outage !== undefined || this.#readiness.isSpent) return undefined
    return facts.slowCause === undefined
      ? 'this member has only just recovered from a stalled disk or a partition'
      : `this member is much slower than its peers (${facts.slowCause})`
  }

  get servingStatus(): ServingStatus {
    const { permits, outage } = this.#parts.condition
    const serves = this.#hasQuorum && permits.serves && outage === undefined
    const oldestRevision = Math.max(1, this.#parts.machine.store.compactRevision)
    return { serves, isReady: serves && permits.leads && permits.keepsClients, oldestRevision }
  }

  /** The peers apply the same compactions, so the highest report is the latest. */
  get oldestPeerRevision(): number | undefined {
    const reports = this.#peers.flatMap(({ oldestRevision }) => oldestRevision ?? [])
    return reports.length === 0 ? undefined : Math.max(...reports)
  }

  /** Call it after each tick of the loop. */
  tick(): void {
    const { config, condition, consensus } = this.#parts
    const assessment = this.#assess()
    this.#hasQuorum = assessment.hasQuorum
    if (assessment.needsReadIndex) consensus.probeQuorum()
    if (assessment.needsSurvey) this.#survey ??= this.#startSurvey()
    else this.stop()
    this.#report(assessment)
    const { outage, permits } = condition
    if (outage !== undefined) consensus.withdrawRequests((call) => findWaitingError(outage, call))
    else if (permits.reads) this.#readiness.pass(config.heartbeatIntervalMs, permits.keepsClients)
  }

  /** The peer's port refuses connections. If the peer was silent before, that may be a firewall. */
  onPeerExited(id: bigint): void {
    const { condition, clock } = this.#parts
    if (condition.outage?.reason !== 'CutOff') this.#exitedMs.set(id, clock.monotonicMs())
  }

  /** Ends the calls to the peers. */
  stop(): void {
    this.#survey?.stop()
    this.#survey = undefined
    this.#peers = []
  }

  #startSurvey(): PeerSurvey {
    const { membership } = this.#parts.machine
    return new PeerSurvey({ ...this.#parts, clientUrlsOf: (id) => membership.member(id)?.clientUrls ?? [] })
  }

  #assess(): Assessment {
    const { config, regions, memberId, condition, peers } = this.#parts
    for (const [id, exitedMs] of this.#exitedMs)
      if ((peers.connectedSinceMs(id) ?? exitedMs) > exitedMs) this.#exitedMs.delete(id)
    // The only voter's clients have no other member, and the other conditions have their own errors.
    if (!condition.isWritable || this.#isQuorum([memberId])) {
      this.#detector = undefined
      return notNeeded
    }
    this.#detector ??= new AvailabilityDetector({
      memberId,
      tickMs: config.heartbeatIntervalMs,
      electionTimeoutMs: (regions ?? config).electionTimeoutMs,
      isQuorum: this.#isQuorum,
    })
    const observation = this.#observe()
    this.#peers = observation.peers
    return this.#detector.tick(observation)
  }

  #observe(): Observation {
    const { memberId, consensus, reads, machine, peers } = this.#parts
    const voters = machine.membership.members().flatMap(({ id, isLearner }) => (id === memberId || isLearner ? [] : id))
    const survey = this.#survey
    const { leader, heartbeats, disk } = consensus
    const hasHeartbeat = heartbeats !== this.#heartbeats
    this.#heartbeats = heartbeats
    return {
      leader: leader === 0n || leader === memberId ? undefined : leader,
      hasHeartbeat,
      readIndex: reads.takeLatestIndex(),
      appliedIndex: machine.appliedIndex,
      diskWait: disk.heldTicks / disk.thresholdTicks,
      disconnected: voters.filter((id) => peers.connectedSinceMs(id) === undefined),
      peers: survey === undefined ? [] : voters.map((id) => this.#readPeer(survey, id)),
    }
  }

  /** A peer that seems to have exited may still serve, behind a firewall that resets connections to its peer port. */
  #readPeer(survey: PeerSurvey, id: bigint): PeerState {
    const state = survey.read(id)
    return this.#exitedMs.has(id) && state.status !== 'serves' ? { id, status: 'exited', isReady: false } : state
  }

  #report({ availability, hasServingPeer, outageStage }: Assessment): void {
    const { condition, logger } = this.#parts
    const { facts } = condition
    if (availability !== facts.availability) {
      const [level, message] = logLines[availability]
      logger[level](message)
    } else if (hasServingPeer === facts.hasServingPeer && outageStage === facts.outageStage) return
    condition.report({ kind: 'availability', availability, hasServingPeer, outageStage })
  }
}
