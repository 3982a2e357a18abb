/**
 * Tracks lease expiry. Leases are replicated, but their deadlines are not: only the primary (the leader's lessor)
 * decides that a lease has expired, and it revokes the lease through the log.
 *
 * A leader change must never expire a lease early. The invariants are:
 *
 * 1. A new primary gives every lease its full TTL (or its checkpointed remainder) plus one election timeout. Only its
 *    predecessor's final deadlines shorten that (`DeadlineTransfer`).
 * 2. The primary's proposals are bound to its term, so a deposed primary cannot revoke a lease.
 * 3. A renewal is acknowledged only if a quorum recently confirmed this leader (`RecentQuorum`).
 * 4. A renewal clears the lease's checkpoint through the log before it is acknowledged.
 *
 * A renewal waits for this member's disk only if the log must change or reveal the state of that one lease.
 */

import { assertQueue } from '../../../base/bookkeeping.ts'
import type { Clock, Timer } from '../../../platform/io/clock.ts'
import type { Span, Tracer } from '../../../platform/telemetry/tracing.ts'
import { type CommandRequest, toPromise } from '../../../protocols/api/calls/member-port.ts'
import { RequestError } from '../../../rules/errors.ts'
import { LeaseExpiryTracker, type RemainingTime } from '../../../state/lease/expiry.ts'
import type { Lease, Leases } from '../../../state/lease/leases.ts'
import { limits } from '../limits.ts'
import type { ReplicaPort } from '../replica-port.ts'
import { AwakeTime } from './awake-time.ts'
import { RecentQuorum } from './recent-quorum.ts'

/** Returns the port that forwards lease calls to a replica's source, or undefined if this cluster owns its leases. */
export type LeaseSource = () => Pick<ReplicaPort, 'renew' | 'timeToLive' | 'listLeases'> | undefined

export interface LessorOptions {
  readonly clock: Clock
  readonly leases: Leases
  readonly electionTimeoutMs: number
  readonly checkpoints: boolean
  /** Proposes a command that takes effect in the current term or not at all. */
  readonly propose: (request: CommandRequest, finish: (error: RequestError | undefined) => void) => void
  /**
   * Resolves once a quorum has confirmed the leader and, unless `quorumOnly` is set, all its committed entries are applied.
   * @throws RequestError
   */
  readonly confirmLeader: (options?: { readonly quorumOnly: boolean }) => Promise<void>
  /** Whether clients may know of a revoke of this lease that this leader has not applied. */
  readonly mayBeRevoked: (id: bigint) => boolean
  /** True until this member has applied an entry that was proposed in the current term. */
  readonly appliesEarlierTerm: () => boolean
  readonly onExpired: () => void
  readonly source?: LeaseSource | undefined
  /** True once a promoted standby owns the leases, and would never learn of a renewal here. */
  readonly isSuperseded?: (() => boolean) | undefined
  readonly tracer?: Pick<Tracer, 'start'> | undefined
}

const scanMs = 500
/** How many inherited leases a new primary loads before it yields to the event loop (about 2 ms of work). */
const inheritBatchSize = 1000
const checkpointMs = 5 * 60 * 1000
/** The most expired leases that are queued for revocation. The queue is refilled as soon as it is empty. */
const dueMax = 500
/** No further revoke is proposed while those in flight delete this many keys, so that other writes get their turn. */
const revokingKeysMax = 4096
/** At two scans per second, this limits checkpoints to 1,000 leases per second. */
const checkpointsPerScanMax = 500
/** Maximum number of checkpoints cleared in one entry. */
const clearsMax = 1000

interface Checkpoint {
  readonly id: bigint
  readonly remainingTtl: number
}

/** A renewal that is waiting for its lease's checkpoint to be cleared. */
interface PendingClear {
  readonly id: bigint
  readonly finish: (error: RequestError | undefined) => void
}

export class Lessor {
  readonly #options: LessorOptions
  readonly #expiry = new LeaseExpiryTracker()
  /** For deadlines only. `RecentQuorum` needs real time, because peers elect a successor during a suspension. */
  readonly #time: AwakeTime
  readonly #quorum: RecentQuorum
  readonly #timers: Timer[] = []
  #inheritTimer: Timer | undefined = undefined
  /** Renewals of expired leases, which resume when the revoke is applied. */
  readonly #awaitingRevoke = new Map<bigint, (() => void)[]>()
  /** Expired leases whose revoke has not been proposed yet, in order. */
  readonly #due = new Set<bigint>()
  #revoking = 0
  #revokingKeys = 0
  /** The span and lease count of the current round of revocations, if any. */
  #expiring: { readonly span: Span | undefined; leases: number } | undefined
  /** Leases that are due for a checkpoint, which records their remaining TTL in the log for the next primary. */
  #toCheckpoint: bigint[] = []
  /** For each lease, the latest proposed checkpoint that may still be applied, even after a timeout. */
  readonly #checkpointing = new Map<bigint, Checkpoint>()
  #toClear: PendingClear[] = []
  #clearing = false
  renewed = 0

  constructor(options: LessorOptions) {
    this.#options = options
    this.#time = new AwakeTime(options.clock, scanMs)
    this.#quorum = new RecentQuorum(options)
  }

  /** The number of revokes in flight for expired leases. */
  get revoking(): number {
    return this.#revoking
  }

  get isPrimary(): boolean {
    return this.#expiry.primary
  }

  start(): void {
    this.#timers.push(this.#options.clock.every(scanMs, () => this.#scan()))
    if (this.#options.checkpoints) {
      this.#timers.push(this.#options.clock.every(checkpointMs, () => this.#findCheckpoints()))
    }
  }

  stop(): void {
    for (const timer of this.#timers) timer.cancel()
    this.#inheritTimer?.cancel()
    this.#releaseAll()
  }

  onLeader(isLeader: boolean): void {
    const { leases, electionTimeoutMs } = this.#options
    if (isLeader === this.#expiry.primary) return
    if (isLeader) {
      this.#expiry.promote(leases, this.#time.nowMs(), electionTimeoutMs)
      this.#loadInheritedLeases()
    } else {
      this.#expiry.demote()
      this.#due.clear()
      this.#toCheckpoint = []
      this.#releaseAll()
    }
  }

  #loadInheritedLeases(): void {
    this.#inheritTimer?.cancel()
    if (!this.#expiry.loadInherited(inheritBatchSize)) {
      this.#inheritTimer = this.#options.clock.setTimer(0, () => this.#loadInheritedLeases())
    }
  }

  onGranted(lease: Lease): void {
    this.#expiry.granted(lease, this.#time.nowMs())
    this.#inherit(lease)
    // A pending checkpoint for an earlier lease with this id would apply to the new lease, so it must be overwritten.
    if (this.#expiry.primary && this.#checkpointing.has(lease.id)) this.#toCheckpoint.unshift(lease.id)
  }

  onCheckpoint(lease: Lease): void {
    this.#inherit(lease)
  }

  /**
   * Treats a lease as inherited if its entry is from an earlier term. This is needed because a member can become leader
   * before it has applied its predecessor's last entries.
   */
  #inherit(lease: Lease): void {
    if (this.#options.appliesEarlierTerm()) this.#expiry.inherit(lease, this.#time.nowMs())
  }

  onRevoked(id: bigint): void {
    this.#expiry.revoked(id)
    const waiting = this.#awaitingRevoke.get(id)
    if (waiting === undefined) return
    this.#awaitingRevoke.delete(id)
    for (const resume of waiting) resume()
  }

  /**
   * Returns the renewed TTL in seconds, or 0 if the lease does not exist. For an expired lease, waits until it is
   * revoked.
   * @throws RequestError `NoLeader` if this member is not the primary; `Superseded`
   */
  async renew(id: bigint): Promise<number> {
    const { clock, leases, appliesEarlierTerm } = this.#options
    const requestedMs = clock.monotonicMs()
    for (let confirmed = false; ;) {
      const source = this.#options.source?.()
      if (source !== undefined) return source.renew(id)
      if (this.#options.isSuperseded?.()) throw new RequestError('Superseded')
      if (!this.#expiry.primary) throw new RequestError('NoLeader')
      const proposed = this.#checkpointing.get(id)
      if (proposed !== undefined || (leases.get(id)?.remainingTtlSeconds ?? 0) > 0) {
        // A new primary would resume from the checkpoint, unaware of this renewal, and expire the lease early.
        await this.#clearCheckpoint(id)
        if (proposed !== undefined) this.#forgetCheckpoint(proposed)
        continue
      }
      const renewed = this.#expiry.renew(id, this.#time.nowMs())
      if (!confirmed && (renewed === 'unknown' || appliesEarlierTerm() || this.#options.mayBeRevoked(id))) {
        // A new leader may not have applied the grant yet, and a lagging leader may not have applied the revoke.
        await this.#quorum.confirmNow()
        confirmed = true
        continue
      }
      if (renewed === 'unknown') return 0
      if (renewed !== 'expired') {
        if (!this.#quorum.covers(requestedMs)) {
          // The lease is already extended, so it cannot expire while the response waits.
          await this.#quorum.confirmShared()
          continue
        }
        this.renewed++
        return renewed.renewed
      }
      await new Promise<void>((resolve) => {
        const waiting = this.#awaitingRevoke.get(id)
        if (waiting === undefined) this.#awaitingRevoke.set(id, [resolve])
        else waiting.push(resolve)
      })
    }
  }

  /** True if renewing this lease, unlike renewing others, waits until this member has applied an entry. */
  waitsForApply(id: bigint): boolean {
    const { leases, source, mayBeRevoked } = this.#options
    if (source?.() !== undefined) return false
    const lease = leases.get(id)
    return lease === undefined || lease.remainingTtlSeconds > 0 || this.#checkpointing.has(id) || mayBeRevoked(id)
  }

  /** True if the lease has expired and awaits its revoke, in which case a renewal would block. */
  isExpired(id: bigint): boolean {
    return (this.remainingMs(id) ?? 1) <= 0
  }

  /** Returns undefined if this member is not the primary or the lease is unknown. */
  remainingMs(id: bigint): number | undefined {
    return this.#expiry.remainingMs(id, this.#time.nowMs())
  }

  /** See `LeaseExpiryTracker.remainingTimes`. */
  remainingTimes(batchSize: number): Generator<RemainingTime[]> | undefined {
    return this.#expiry.remainingTimes(this.#time.nowMs(), batchSize)
  }

  /** See `LeaseExpiryTracker.shorten`. */
  shorten(times: readonly RemainingTime[]): void {
    const nowMs = this.#time.nowMs()
    for (const time of times) this.#expiry.shorten(time, nowMs)
  }

  listByExpiry(): readonly bigint[] {
    if (this.#expiry.primary) return this.#expiry.listByExpiry()
    return [...this.#options.leases.list()].map(({ id }) => id)
  }

  #scan(): void {
    if (!this.#expiry.primary) return
    this.#queueExpired()
    this.#revokeNext()
    this.#checkpointNext()
  }

  #queueExpired(): void {
    for (const id of this.#expiry.expired(this.#time.nowMs(), dueMax - this.#due.size)) this.#due.add(id)
    if (this.#due.size > 0) {
      this.#expiring ??= { span: this.#options.tracer?.start('lease.expire', { always: true }), leases: 0 }
    }
  }

  #revokeNext(): void {
    while (this.#revoking < limits.leaseRevokes.bound && this.#revokingKeys < revokingKeysMax) {
      const [id] = this.#due
      if (id === undefined) {
        this.#endExpirySpan()
        return
      }
      this.#due.delete(id)
      if (!this.#options.leases.exists(id)) continue
      const keys = this.#options.leases.keyCount(id)
      this.#revoking++
      this.#revokingKeys += keys
      // A failed revoke can be ignored, because a later scan finds the lease again.
      this.#options.propose({ case: 'leaseRevoke', value: { id } }, (error) => {
        this.#revoking--
        this.#revokingKeys -= keys
        assertQueue('lease revokes', this.#revoking, this.#revokingKeys)
        if (error === undefined) this.#onExpired()
        this.#revokeNext()
      })
    }
  }

  #onExpired(): void {
    if (this.#expiring !== undefined) this.#expiring.leases++
    this.#options.onExpired()
    if (this.#due.size === 0) this.#queueExpired()
  }

  #endExpirySpan(): void {
    if (this.#expiring === undefined || this.#revoking > 0) return
    const { span, leases } = this.#expiring
    this.#expiring = undefined
    span?.set('keelson.leases', leases)
    span?.end()
  }

  #findCheckpoints(): void {
    for (const id of this.#checkpointing.keys()) if (!this.#options.leases.exists(id)) this.#checkpointing.delete(id)
    if (!this.#expiry.primary || this.#toCheckpoint.length > 0) return
    this.#toCheckpoint = this.#expiry.findCheckpointCandidates(this.#time.nowMs())
  }

  #checkpointNext(): void {
    const nowMs = this.#time.nowMs()
    const checkpoints = this.#toCheckpoint.splice(0, checkpointsPerScanMax).flatMap((id) => {
      const remainingTtl = Math.ceil((this.#expiry.remainingMs(id, nowMs) ?? 0) / 1000)
      return remainingTtl > 0 ? [{ id, remainingTtl }] : []
    })
    if (checkpoints.length === 0) return
    for (const checkpoint of checkpoints) this.#checkpointing.set(checkpoint.id, checkpoint)
    // A lost checkpoint only makes the lease last longer after a leader change.
    this.#options.propose({ case: 'leaseCheckpoint', value: { checkpoints } }, (error) => {
      if (error === undefined) for (const checkpoint of checkpoints) this.#forgetCheckpoint(checkpoint)
    })
  }

  /** Forgets a checkpoint that is no longer pending. A later checkpoint for the same lease is kept. */
  #forgetCheckpoint(checkpoint: Checkpoint): void {
    if (this.#checkpointing.get(checkpoint.id) === checkpoint) this.#checkpointing.delete(checkpoint.id)
  }

  /**
   * Resolves once the checkpoint is cleared through the log, which restores the lease's full TTL. Calls made while an
   * entry is in flight share the next entry.
   */
  #clearCheckpoint(id: bigint): Promise<void> {
    return toPromise((finish) => {
      this.#toClear.push({ id, finish })
      this.#clearNext()
    })
  }

  #clearNext(): void {
    if (this.#clearing || this.#toClear.length === 0) return
    this.#clearing = true
    const clears = this.#toClear.splice(0, clearsMax)
    const checkpoints = clears.map(({ id }) => ({ id, remainingTtl: 0 }))
    this.#options.propose({ case: 'leaseCheckpoint', value: { checkpoints } }, (error) => {
      this.#clearing = false
      const failure = error?.reason === 'NotLeader' ? new RequestError('NoLeader') : error
      for (const { finish } of clears) finish(failure)
      this.#clearNext()
    })
  }

  #releaseAll(): void {
    const waiting = [...this.#awaitingRevoke.values()]
    this.#awaitingRevoke.clear()
    for (const resumes of waiting) for (const resume of resumes) resume()
  }
}
