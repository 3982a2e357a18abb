/**
 * ReadIndex: linearizable reads without a log entry per read (Raft thesis 6.4).
 *
 * The leader records its commit index when a read arrives. It returns that index once it has confirmed that it was
 * still the leader at that time, which is when a quorum acknowledges a heartbeat sent after the read arrived.
 * Heartbeats carry a round number, and one round confirms all reads that arrived before it:
 *
 *   read a, read b -> round 1 sent,  read c -> round 2 sent
 *   two of three voters acknowledge round 2 -> a, b and c are confirmed
 */
import { lastOf } from '../../base/last-of.ts'
import type { Index, MemberId } from './entry.ts'
import { reachedByQuorum, type VoterSets } from './quorum.ts'

/** A read request and the member that should receive the result. */
export interface ReadRequest {
  readonly from: MemberId
  readonly context: string
}

/**
 * Ends the context of a quorum check: a request that only asks whether a quorum follows the leader. Its response never
 * waits for offered entries to commit, so its index must not be used to serve a read.
 */
export const quorumCheckSuffix = ':quorum'

export function isQuorumCheck(context: string): boolean {
  return context.endsWith(quorumCheckSuffix)
}

export interface ConfirmedRead extends ReadRequest {
  readonly index: Index
  /** The first round that was sent after the read arrived. */
  readonly round: number
}

/** The pending reads of one leader in one term. They are discarded when it steps down. */
export class ReadIndex {
  readonly #self: MemberId
  #waiting: ConfirmedRead[] = []
  #round = 0
  /** The last round that `requestRound` has returned. */
  #requested = 0
  readonly #acknowledged = new Map<MemberId, number>()
  readonly #acknowledgedBy = (voter: MemberId): number => this.#acknowledged.get(voter) ?? 0

  constructor(self: MemberId) {
    this.#self = self
  }

  /** Queues a read at `index`, to be released when the next round is confirmed. */
  add(read: ReadRequest, index: Index): void {
    this.#waiting.push({ from: read.from, context: read.context, index, round: this.#round + 1 })
  }

  /** Asks for a round that no read needs for its confirmation. Returns its number. */
  requestRound(): number {
    this.#requested = this.#round + 1
    return this.#requested
  }

  /** Removes and returns the reads that are waiting for a round, so that they can be resubmitted. */
  takeWaiting(): ReadRequest[] {
    return this.#waiting.splice(0)
  }

  /** True if a read is waiting for a round that has not been sent yet. */
  get wantsRound(): boolean {
    const newest = lastOf(this.#waiting)
    return (newest !== undefined && newest.round > this.#round) || this.#requested > this.#round
  }

  /** Returns the context for the next heartbeats: a new round number if reads need one, and otherwise ''. */
  startRound(): string {
    if (this.#waiting.length === 0 && this.#requested <= this.#round) return ''
    this.#round++
    this.#acknowledged.set(this.#self, this.#round)
    return String(this.#round)
  }

  /**
   * Records a heartbeat response.
   * @param context the context that the heartbeat carried
   * @returns the reads that are now confirmed, oldest first
   */
  acknowledge(from: MemberId, context: string, voters: VoterSets): readonly ConfirmedRead[] {
    const round = Number(context)
    if (context === '' || !Number.isSafeInteger(round) || round > this.#round) return []
    if (round <= this.#acknowledgedBy(from)) return []
    this.#acknowledged.set(from, round)
    return this.#takeConfirmed(reachedByQuorum(voters, this.#acknowledgedBy))
  }

  #takeConfirmed(round: number): readonly ConfirmedRead[] {
    const waiting = this.#waiting.findIndex((read) => read.round > round)
    if (waiting === 0 || this.#waiting.length === 0) return []
    return this.#waiting.splice(0, waiting === -1 ? this.#waiting.length : waiting)
  }
}
