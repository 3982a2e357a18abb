/**
 * Passes the remaining times of leases from one leader to the next.
 *
 * A new primary restarts every TTL, so a long lease would never expire if the leadership moved regularly. The former
 * primary therefore sends its deadlines after the election, and the successor moves its own deadlines forward.
 *
 * A primary's deadline is never earlier than a time that it or a predecessor has promised. These invariants preserve that:
 *
 * 1. The times are taken when the sender stops being primary, so they include every renewal that it acknowledges. A
 *    transfer that fails sends nothing.
 * 2. The times of term T are accepted only by the first primary of term T + 1, so no other primary has renewed a lease
 *    in between.
 * 3. A lease that the receiver has renewed keeps its deadline.
 * 4. A time applies only to a lease whose grant the sender had applied, because an ID can be revoked and granted again.
 *    All times are ignored if the receiver's leases come from a later snapshot or from a replica's source.
 * 5. The times are durations that count from their arrival. A delay, a duplicate or a paused process can only lengthen a
 *    lease, and no clocks are compared.
 * 6. A lease keeps at least a minute, or its TTL if that is less, in which its holder can find the new leader.
 *
 * Each message stands alone, and the leases of a lost message keep their restarted TTL.
 * Sending the times before the transfer, or through the log, would delay the transfer, and renewals
 * would have to stop until its outcome is known.
 */
import type { LeaseTimes } from '../../../consensus/peer/call-messages.ts'
import { type Clock, sleep } from '../../../platform/io/clock.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import type { RemainingTime } from '../../../state/lease/expiry.ts'
import type { Leases } from '../../../state/lease/leases.ts'
import type { Lessor } from './lessor.ts'

/** Limits a message to 32 KiB, and the work on either side to a few milliseconds. */
const leasesPerMessage = 2000
const callsInFlight = 4
const pollMs = 5

export interface DeadlineTransferOptions {
  readonly clock: Clock
  readonly logger: Pick<Logger, 'info'>
  readonly lessor: Lessor
  readonly machine: { readonly appliedIndex: number; readonly leases: Leases }
  readonly consensus: { readonly term: number; readonly leader: bigint; readonly role: string }
  readonly electionTimeoutMs: number
  readonly callLeader: (times: LeaseTimes) => Promise<unknown>
  /** On a leader, resolves once the entries of earlier terms are applied. */
  readonly catchUp: () => Promise<void> | undefined
}

interface FinalTimes {
  readonly term: number
  readonly appliedIndex: number
  readonly takenMs: number
  readonly batches: IterableIterator<readonly RemainingTime[]>
}

export class DeadlineTransfer {
  readonly #options: DeadlineTransferOptions
  /** This member's latest period as primary. A change of its condition can start another in the same term. */
  #tenure = { term: 0, isFirstOfTerm: false }
  /** This member has applied every grant after this index itself. */
  #baseIndex: number
  /** The times that wait for a successor. */
  #unsent: FinalTimes | undefined
  #senders = 0

  constructor(options: DeadlineTransferOptions) {
    this.#options = options
    this.#baseIndex = options.machine.appliedIndex
  }

  /** Call it at each change of the leader or the primary, before `Lessor.onLeader` discards the deadlines. */
  onLeader(isPrimary: boolean): void {
    const { lessor, consensus, machine, clock } = this.#options
    if (isPrimary && !lessor.isPrimary) {
      this.#tenure = { term: consensus.term, isFirstOfTerm: consensus.term > this.#tenure.term }
      this.#unsent = undefined
    } else if (!isPrimary && lessor.isPrimary) {
      const batches = lessor.remainingTimes(leasesPerMessage)
      const { term } = this.#tenure
      this.#unsent = batches && { term, appliedIndex: machine.appliedIndex, takenMs: clock.monotonicMs(), batches }
    }
    const times = this.#unsent
    if (times === undefined || consensus.leader === 0n || consensus.role === 'leader') return
    this.#unsent = undefined
    void this.#send(times)
  }

  /** A replica's source grants and renews leases without this cluster's primary. */
  onReplicaState(): void {
    this.#baseIndex = this.#options.machine.appliedIndex
  }

  /** Resolves once this member has no times left to send, or after `waitMs`. */
  async waitUntilSent(waitMs: number): Promise<void> {
    const { clock } = this.#options
    const untilMs = clock.monotonicMs() + waitMs
    while ((this.#senders > 0 || this.#expectsSuccessor) && clock.monotonicMs() < untilMs) await sleep(clock, pollMs)
  }

  get #expectsSuccessor(): boolean {
    const { clock, electionTimeoutMs } = this.#options
    return this.#unsent !== undefined && clock.monotonicMs() < this.#unsent.takenMs + electionTimeoutMs
  }

  /** Serves the peer call `leaseDeadlines`. */
  async receive({ term, appliedIndex, times }: LeaseTimes): Promise<void> {
    const { lessor, machine, catchUp } = this.#options
    await catchUp()
    if (this.#tenure.term !== term + 1 || !this.#tenure.isFirstOfTerm || appliedIndex < this.#baseIndex) return
    lessor.shorten(times.filter(({ id }) => machine.leases.wasGrantedBy(id, appliedIndex)))
  }

  /** Never rejects. The first failure closes the shared iterator, which stops the other calls. */
  async #send({ term, appliedIndex, batches }: FinalTimes): Promise<void> {
    const { clock, callLeader, logger } = this.#options
    const sendBatches = async (): Promise<void> => {
      // The caller is the Raft loop, which must first respond to the new leader.
      await sleep(clock, 0)
      for (const times of batches)
        await (times.length === 0 ? sleep(clock, 0) : callLeader({ term, appliedIndex, times }))
    }
    this.#senders++
    try {
      await Promise.all(Array.from({ length: callsInFlight }, sendBatches))
    } catch (error) {
      logger.info('failed to send the remaining lease times to the new leader: leases restart their TTL', { error })
    } finally {
      this.#senders--
    }
  }
}
