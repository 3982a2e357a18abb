/**
 * Handles lease renewals and TTL queries on any member. The primary (the leader's lessor) serves them, and other
 * members forward to it. A renewal carries its caller, so that the leader judges it by the current users and roles without
 * a further round trip.
 */

import { defined } from '../../../base/assert.ts'
import { assertCount } from '../../../base/bookkeeping.ts'
import type { Renewal } from '../../../consensus/peer/call-messages.ts'
import type { LeasesPort, LeaseTimeToLive } from '../../../protocols/api/calls/member-port.ts'
import { type Reason, RequestError, throwIfFailed } from '../../../rules/errors.ts'
import type { Access } from '../access/access.ts'
import { limits } from '../limits.ts'
import type { Leadership } from '../members/leadership.ts'
import { denialTtls, ForwardedRenewals, handleRenewalBatch, renewSeparatelyTtl } from './forwarded-renewals.ts'
import type { Lessor, LessorOptions } from './lessor.ts'

/** After these errors, the call is retried as soon as the leader changes, or after `retryMs`. */
const leaderChangeReasons: ReadonlySet<Reason> = new Set(['NoLeader', 'LeaderChanged', 'DiskStalled', 'Stopped'])
const retryMs = 50

export interface LeaseCallsOptions extends Pick<LessorOptions, 'clock' | 'leases' | 'confirmLeader' | 'source'> {
  /** Whether clients may know of writes that this leader has not applied, and that change the response to a TTL query. */
  readonly mayHaveUnappliedWrites: (id: bigint, withKeys: boolean) => boolean
  readonly auth: Pick<Access, 'checkRenewal'>
  /** Returns a promise if clients may know of a change of users or roles that this leader has not applied. */
  readonly catchUpWithUsers: () => Promise<unknown> | undefined
  readonly lessor: Lessor
  readonly leadership: Leadership
  readonly requestTimeoutMs: number
  /** Resolves once the keys attached to all leases match what reads see. */
  readonly waitForLeaseAttachments: () => Promise<void>
  readonly stopping: () => boolean
}

export class LeaseCalls {
  readonly #options: LeaseCallsOptions
  readonly #renewals: ForwardedRenewals
  #separateRenewals = 0

  constructor(options: LeaseCallsOptions) {
    this.#options = options
    this.#renewals = new ForwardedRenewals({
      callLeader: (renewals) => this.#forward(renewals),
      soon: setImmediate,
    })
  }

  /** @param caller undefined while authentication is off */
  renew(id: bigint, caller?: Renewal['caller']): ReturnType<LeasesPort['renew']> {
    const { auth, lessor, leadership, catchUpWithUsers } = this.#options
    return this.#retryOnLeaderChange(async () => {
      if (leadership.isLeader) {
        if (caller !== undefined) {
          await catchUpWithUsers()
          throwIfFailed(auth.checkRenewal(caller, id))
        }
        return { ttlSeconds: await lessor.renew(id) }
      }
      const ttlSeconds = await this.#renewals.renew(id, caller)
      if (ttlSeconds === denialTtls.PermissionDenied) throw new RequestError('PermissionDenied')
      if (ttlSeconds === denialTtls.InvalidAuthToken) throw new RequestError('InvalidAuthToken')
      return { ttlSeconds: ttlSeconds === renewSeparatelyTtl ? await this.#renewSeparately(id) : ttlSeconds }
    })
  }

  #forward(renewals: readonly Renewal[]): Promise<readonly bigint[]> {
    const { leadership } = this.#options
    if (renewals.some(({ caller }) => caller !== undefined)) return leadership.callLeader('leaseRenewAs', renewals)
    const ids = renewals.map(({ id }) => id)
    return leadership.callLeader('leaseRenewMany', ids)
  }

  /** These calls can block for long, so they leave half of the peer calls to the batches. The excess is retried. */
  async #renewSeparately(id: bigint): Promise<number> {
    if (this.#separateRenewals >= limits.peerCalls.bound / 2) throw new RequestError('NoLeader')
    this.#separateRenewals++
    try {
      return (await this.#options.leadership.callLeader('leaseRenew', { id })).ttl
    } finally {
      this.#separateRenewals--
      assertCount('separate renewals', this.#separateRenewals)
    }
  }

  /** Undefined if the lease does not exist. Its keys are listed only on request, since there may be millions. */
  timeToLive(id: bigint, withKeys: boolean): Promise<LeaseTimeToLive | undefined> {
    const { leadership } = this.#options
    return this.#retryOnLeaderChange(async () => {
      if (leadership.isLeader) return this.localTimeToLive(id, withKeys)
      const { ttl, grantedTtl, keys } = await leadership.callLeader('leaseTimeToLive', { id, keys: withKeys })
      return ttl < 0 ? undefined : { remainingSeconds: ttl, grantedSeconds: grantedTtl, keys }
    })
  }

  /** Retries across leader changes until the request timeout. */
  async #retryOnLeaderChange<T>(call: () => Promise<T>): Promise<T> {
    const { clock, leadership, requestTimeoutMs, stopping } = this.#options
    const untilMs = clock.monotonicMs() + requestTimeoutMs
    for (;;) {
      try {
        return await call()
      } catch (error) {
        // The next leader restarts the lease's countdown when it is elected, so retry as soon as there is a leader.
        if (!(error instanceof RequestError) || !leaderChangeReasons.has(error.reason)) throw error
        if (stopping() || clock.monotonicMs() >= untilMs) throw error
        await leadership.waitForChange(Math.min(retryMs, untilMs - clock.monotonicMs()))
      }
    }
  }

  /** Serves a batch of renewals that another member forwarded. */
  localRenewBatch(ids: readonly bigint[]): Promise<bigint[]> {
    return handleRenewalBatch(ids, this.#options.lessor, this.#options.clock)
  }

  /** Like `localRenewBatch`, for renewals that carry their callers. */
  async judgeAndRenewBatch(renewals: readonly Renewal[]): Promise<bigint[]> {
    const { auth, leadership, catchUpWithUsers } = this.#options
    if (!leadership.isLeader) throw new RequestError('NoLeader')
    await catchUpWithUsers()
    const denials = renewals.map(({ id, caller }) => caller && auth.checkRenewal(caller, id))
    const ttls = await this.localRenewBatch(renewals.filter((_, i) => denials[i] === undefined).map(({ id }) => id))
    let next = 0
    return denials.map((denial) =>
      denial === undefined ? defined(ttls[next++], 'each renewal has a result') : BigInt(denialTtls[denial]),
    )
  }

  /**
   * Serves a TTL query on the primary, including queries forwarded by other members.
   * @throws RequestError NoLeader if this member is not the primary
   */
  async localTimeToLive(id: bigint, withKeys: boolean): Promise<LeaseTimeToLive | undefined> {
    const { leases, lessor, waitForLeaseAttachments, confirmLeader, mayHaveUnappliedWrites } = this.#options
    // A new leader may not have applied the grant yet, and a deposed leader misses grants and renewals.
    if (!leases.exists(id) || lessor.isExpired(id) || mayHaveUnappliedWrites(id, withKeys)) await confirmLeader()
    const source = this.#options.source?.()
    if (source !== undefined) return source.timeToLive(id, withKeys)
    await waitForLeaseAttachments()
    const lease = leases.get(id)
    if (lease === undefined) return undefined
    const remainingMs = lessor.remainingMs(id)
    if (remainingMs === undefined) throw new RequestError('NoLeader')
    return {
      remainingSeconds: Math.trunc(remainingMs / 1000),
      grantedSeconds: lease.ttlSeconds,
      keys: withKeys ? [...leases.keysOf(id)] : [],
    }
  }
}
