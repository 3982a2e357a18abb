/**
 * Decides whether a member's disk or network keeps it from serving. It performs no I/O.
 *
 * From the inside, a member that is cut off looks like one whose cluster holds an election or has lost its quorum. Only
 * the first should send its clients away, so a member that gets no read index asks its peers:
 *
 *   a peer serves linearizable reads        cutOff      the clients are better off elsewhere
 *   the silent peers could form a quorum    isolated    nobody knows
 *   otherwise                               available   no member serves, so requests wait here as well as anywhere
 *
 * A member's own fault silences all its peers together. A peer that was already absent while this member had a quorum
 * has probably failed, so it does not count among the silent peers.
 *
 * Time advances by ticks, so that a paused process blames neither its disk nor its peers.
 */
import { backOffMs } from '../../../base/back-off.ts'
import type { OutageStage } from '../../../protocols/api/calls/member-port.ts'
import type { Availability } from '../condition/transitions.ts'

/** In election timeouts. */
const timeouts = {
  /** A member asks for a read index this long after the last one. */
  probe: 0.5,
  survey: 1,
  /** Longer than an election, and than the time for which a leader without a quorum keeps leading. */
  cutOff: 2.5,
  /** For how long a peer must have served. At the end of an election, one member is always the first. */
  evidence: 1,
  /** The same at the end of a partition, when calls get through before the Raft streams have reconnected. */
  evidenceAfterIsolation: 4,
  /** For how long this member must have had a quorum without a peer. The links of one fault fail closer together. */
  absence: 5,
  /** For how long heartbeats remain evidence. The leader closes an unanswered stream before a Service drops this member. */
  heartbeatEvidence: 20,
  /** The stages of an outage, counted from its detection. The chart's Service drops the member after 5 to 10 seconds. */
  lasting: 3,
  /** After a fault of all links, the outage goes on until the members have reconnected and elected a leader. */
  lastingWithoutEvidence: 6,
  prolonged: 60,
}
/** A shorter election timeout does not make connections or the clients' retries any faster. */
const electionTimeoutMsMin = 1_000
/** The time in `recovering`. It doubles with each relapse, until a quiet period has passed. */
const recovery = { firstMs: 10_000, maxMs: 60_000, quietMs: 300_000 }

export interface PeerState {
  readonly id: bigint
  /** `asked` until the first call has ended. A peer that `responds` serves no linearizable reads. */
  readonly status: 'asked' | 'silent' | 'exited' | 'responds' | 'serves'
  /** True if the peer's condition lets it pass the readiness check, and its last read has not failed. */
  readonly isReady: boolean
  /** The lowest revision at which a watch can start there, if the peer serves and has reported it. */
  readonly oldestRevision?: number | undefined
}

export interface Observation {
  /** The leader, if it is another member. */
  readonly leader: bigint | undefined
  /** Whether a heartbeat, and which read index, has arrived since the last tick. */
  readonly hasHeartbeat: boolean
  readonly readIndex: number | undefined
  readonly appliedIndex: number
  /** For how long committed entries have waited for the disk, as a fraction of the stall threshold. */
  readonly diskWait: number
  /** The voters to which this member has no connection. */
  readonly disconnected: readonly bigint[]
  /** The other voters. Empty without a survey. */
  readonly peers: readonly PeerState[]
}

export interface AvailabilityOptions {
  readonly memberId: bigint
  readonly tickMs: number
  readonly electionTimeoutMs: number
  readonly isQuorum: (ids: readonly bigint[]) => boolean
}

export interface Assessment {
  readonly availability: Availability
  readonly hasServingPeer: boolean
  readonly outageStage: OutageStage
  /** True if a read index has arrived lately. */
  readonly hasQuorum: boolean
  readonly needsReadIndex: boolean
  /** False discards the survey's results. */
  readonly needsSurvey: boolean
}

export class AvailabilityDetector {
  readonly #options: AvailabilityOptions
  #availability: Availability = 'available'
  #nowMs = 0
  #probedMs = 0
  /** When the oldest request for a read index that has no response was made. */
  #unconfirmedSinceMs: number | undefined
  #peerServesSinceMs: number | undefined
  /** The unbroken series of heartbeats since `#unconfirmedSinceMs`. */
  #heartbeats: { readonly firstMs: number; lastMs: number } | undefined
  /** The last heartbeat that showed a leader with a quorum of others, since `#unconfirmedSinceMs`. */
  #evidentLeaderMs: number | undefined
  /** The first read index after a partition. Requests would wait until it is applied. */
  #catchUpIndex: number | undefined
  /** For each disconnected voter, when the first read index arrived without it. */
  readonly #absentSinceMs = new Map<bigint, number>()
  #confirmedMs = 0
  #outages = 0
  #lastOutageMs = 0
  #outageSinceMs = 0
  /** The length of all outages since the member was last `available`, so that a series of brief ones is a lasting one. */
  #totalOutageMs = 0

  constructor(options: AvailabilityOptions) {
    this.#options = options
  }

  tick(seen: Observation): Assessment {
    this.#nowMs += this.#options.tickMs
    this.#record(seen)
    const before = this.#availability
    const outage = this.#findOutage(seen)
    if (outage !== undefined) this.#countOutage()
    const hasReturned = outage === undefined && isOutage(before)
    const isRecovering = hasReturned || (before === 'recovering' && this.#keepsRecovering(seen.peers))
    const availability = outage ?? (isRecovering ? 'recovering' : 'available')
    this.#availability = availability
    const isInDoubt = this.#hasLasted(this.#unconfirmedSinceMs, 'survey')
    const hasServingPeer = outage === 'cutOff' || (outage === 'stalled' && this.#peerServesSinceMs !== undefined)
    return {
      availability,
      hasServingPeer,
      outageStage: outage === undefined ? 'brief' : this.#findStage(hasServingPeer),
      hasQuorum: this.#confirmedMs > 0 && !isInDoubt,
      needsReadIndex: this.#takeProbe(),
      // What the peers said during the outage does not show whether they are ready now.
      needsSurvey: isInDoubt || (!hasReturned && (availability !== 'available' || seen.diskWait >= 0.75)),
    }
  }

  get #isPartitioned(): boolean {
    return this.#availability === 'cutOff' || this.#availability === 'isolated'
  }

  #record({ readIndex, hasHeartbeat, disconnected, peers }: Observation): void {
    const nowMs = this.#nowMs
    for (const id of this.#absentSinceMs.keys()) if (!disconnected.includes(id)) this.#absentSinceMs.delete(id)
    if (readIndex !== undefined) {
      for (const id of disconnected) if (!this.#absentSinceMs.has(id)) this.#absentSinceMs.set(id, nowMs)
      this.#confirmedMs = nowMs
      this.#probedMs = nowMs
      this.#unconfirmedSinceMs = undefined
      this.#evidentLeaderMs = undefined
    }
    this.#catchUpIndex = this.#isPartitioned ? (this.#catchUpIndex ?? readIndex) : undefined
    const hasServingPeer = peers.some(({ status }) => status === 'serves')
    this.#peerServesSinceMs = hasServingPeer ? (this.#peerServesSinceMs ?? nowMs) : undefined
    if (this.#unconfirmedSinceMs === undefined || this.#hasLasted(this.#heartbeats?.lastMs, 'evidence'))
      this.#heartbeats = undefined
    else if (hasHeartbeat) this.#heartbeats = { firstMs: this.#heartbeats?.firstMs ?? nowMs, lastMs: nowMs }
  }

  #findOutage({ leader, appliedIndex, diskWait, peers }: Observation): Availability | undefined {
    const hasServingPeer = this.#peerServesSinceMs !== undefined
    if (diskWait >= 1 && (leader !== undefined || hasServingPeer)) return 'stalled'
    const isBehind = appliedIndex < (this.#catchUpIndex ?? 0)
    if (!isBehind && !this.#hasLasted(this.#unconfirmedSinceMs, 'cutOff')) return undefined
    const wasIsolated = this.#availability === 'isolated'
    if (this.#hasLasted(this.#peerServesSinceMs, wasIsolated ? 'evidenceAfterIsolation' : 'evidence')) return 'cutOff'
    if (hasServingPeer && isOutage(this.#availability)) return wasIsolated ? 'isolated' : 'cutOff'
    const silent = peers.filter(({ status }) => status === 'asked' || status === 'silent').map(({ id }) => id)
    // A member that only receives cannot ask. But a leader that keeps leading without it has a quorum of others.
    const { firstMs, lastMs } = this.#heartbeats ?? {}
    if (leader !== undefined && silent.includes(leader) && this.#hasLasted(firstMs, 'cutOff', lastMs)) {
      this.#evidentLeaderMs = lastMs
      return 'cutOff'
    }
    const mayRun = silent.filter((id) => !this.#hasLasted(this.#absentSinceMs.get(id), 'absence', this.#confirmedMs))
    if (!this.#options.isQuorum(mayRun)) return undefined
    const evidenceMs = this.#evidentLeaderMs
    return evidenceMs === undefined || this.#hasLasted(evidenceMs, 'heartbeatEvidence') ? 'isolated' : 'cutOff'
  }

  #countOutage(): void {
    if (this.#nowMs - this.#lastOutageMs >= recovery.quietMs) this.#outages = 0
    if (!isOutage(this.#availability)) {
      this.#outages++
      this.#outageSinceMs = this.#nowMs
    }
    this.#totalOutageMs = this.#availability === 'available' ? 0 : this.#totalOutageMs + this.#options.tickMs
    this.#lastOutageMs = this.#nowMs
  }

  #findStage(hasServingPeer: boolean): OutageStage {
    if (this.#hasLasted(this.#outageSinceMs, 'prolonged')) return 'prolonged'
    const isLasting = hasServingPeer
      ? this.#hasLasted(0, 'lasting', this.#totalOutageMs)
      : this.#hasLasted(this.#outageSinceMs, 'lastingWithoutEvidence')
    return isLasting ? 'lasting' : 'brief'
  }

  /** After a fault of all members, waiting would leave a Service without endpoints. */
  #keepsRecovering(peers: readonly PeerState[]): boolean {
    const { memberId, isQuorum } = this.#options
    if (this.#nowMs - this.#lastOutageMs >= backOffMs(this.#outages - 1, recovery.firstMs, recovery.maxMs)) return false
    if (peers.length === 0 || peers.some(({ isReady }) => isReady)) return true
    const responding = peers.filter(({ status }) => status === 'responds' || status === 'serves').map(({ id }) => id)
    return peers.some(({ status }) => status === 'asked') && !isQuorum([memberId, ...responding])
  }

  #takeProbe(): boolean {
    // Clients are sent away until a read index arrives, so the end of a partition must not wait for the next interval.
    if (!this.#isPartitioned && !this.#hasLasted(this.#probedMs, 'probe')) return false
    this.#probedMs = this.#nowMs
    this.#unconfirmedSinceMs ??= this.#nowMs
    return true
  }

  #hasLasted(sinceMs: number | undefined, timeout: keyof typeof timeouts, untilMs = this.#nowMs): boolean {
    const unitMs = Math.max(electionTimeoutMsMin, this.#options.electionTimeoutMs)
    return sinceMs !== undefined && untilMs - sinceMs >= timeouts[timeout] * unitMs
  }
}

function isOutage(availability: Availability): boolean {
  return availability !== 'available' && availability !== 'recovering'
}
