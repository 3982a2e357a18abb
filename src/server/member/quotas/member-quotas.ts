/** Serves the quota RPCs on this member, applies the write rates, and builds and counts the errors of rejected writes. */

import { prefixEnd } from '../../../base/bytes.ts'
import { RequestError } from '../../../base/errors.ts'
import { formatKey } from '../../../base/format-key.ts'
import { formatRetryAdvice } from '../../../base/write-rate.ts'
import type { Quota, QuotaSetRequest } from '../../../generated/keelson/quota.ts'
import { sleep } from '../../../platform/io/clock.ts'
import {
  type Call,
  type CommandRequest,
  type MemberPort,
  type QuotasPort,
  toPromise,
} from '../../../protocols/api/member-port.ts'
import { ProtocolLevel } from '../../../state/cluster/protocol-level.ts'
import type { Excess } from '../../../state/mvcc/usage-tracker.ts'
import { checkQuota } from '../../../state/quota/quota-check.ts'
import type { QuotaChange } from '../../../state/quota/quotas.ts'
import type { Access } from '../access/access.ts'
import type { Finish } from '../loop/proposals.ts'
import type { MemberParts } from '../member-parts.ts'
import type { VersionMonitor } from '../members/version-monitor.ts'
import type { ReplicaPort } from '../replica-port.ts'
import { rulesOf } from '../state/command-table.ts'
import { WriteRateLimiter } from './write-rate-limiter.ts'

/** A prefix with more index keys is counted in the background first. Counting this many takes a few milliseconds. */
const inlineCountKeysMax = 32_768
/** Below the clients' default timeout, so that a limit can be changed while a member does not respond. */
const allowanceWaitMs = 2_000

/** The writes that this member has rejected under one quota, by the limit that they exceeded. */
export type Rejections = Record<Excess['resource'] | 'rate', number>

export interface MemberQuotasOptions {
  readonly auth: Access
  readonly versions: VersionMonitor
  /** Returns undefined while this cluster accepts writes itself. */
  readonly source: () => ReplicaPort | undefined
  readonly propose: MemberPort['propose']
}

type QuotaParts = Pick<MemberParts, 'clock' | 'machine' | 'consensus'>

export class MemberQuotas implements QuotasPort {
  readonly rates: WriteRateLimiter
  readonly #parts: QuotaParts
  readonly #options: MemberQuotasOptions
  readonly #rejections = new Map<string, Rejections>()

  constructor(parts: QuotaParts, options: MemberQuotasOptions) {
    const { machine, clock } = parts
    this.#parts = parts
    this.#options = options
    this.rates = new WriteRateLimiter({
      usage: machine.store.state.usage,
      nowMs: () => clock.monotonicMs(),
      memberCount: () => machine.membership.members().length,
    })
    for (const { prefix } of machine.quotas.list()) this.onChanged(prefix)
  }

  async set(value: QuotaSetRequest, call: Call): Promise<QuotaChange> {
    const { quotas, store } = this.#parts.machine
    const { auth, propose } = this.#options
    const { prefix } = value
    await auth.require(call, 'admin')
    const problem = checkQuota(value)
    if (problem !== undefined) throw new RequestError('InvalidQuota', { detail: problem })
    const request = { case: 'quotaSet', value } as const
    await this.#catchUp()
    await this.#options.source()?.checkQuotaChange(prefix, value.limits)
    await this.#raiseLevelFor(request)
    if (quotas.limitsOf(prefix) === undefined && store.state.usage.countIndexKeys(prefix) > inlineCountKeysMax) {
      await toPromise((done) => propose({ case: 'quotaPrepare', value: { prefix } }, call, done))
      await quotas.waitUntilPrepared(prefix)
    }
    const change = await toPromise<QuotaChange>((done) => propose(request, call, done))
    if ((value.limits?.bytes ?? 0) > 0 && !value.skipAllowanceUpgrade) await this.#tryEnableAllowance()
    return change
  }

  async remove(prefix: string, call: Call): Promise<{ readonly revision: number }> {
    await this.#options.auth.require(call, 'admin')
    await this.#catchUp()
    await this.#options.source()?.checkQuotaChange(prefix, undefined)
    // A mistyped prefix must not raise the protocol level of a cluster without quotas.
    if (this.#parts.machine.quotas.limitsOf(prefix) === undefined)
      throw new RequestError('QuotaNotFound', { detail: `${formatKey(prefix)} is not in 'keelsonctl quota list'` })
    const request = { case: 'quotaRemove', value: { prefix } } as const
    await this.#raiseLevelFor(request)
    return toPromise((done) => this.#options.propose(request, call, done))
  }

  list(under: string, call: Call): readonly Quota[] {
    const { auth } = this.#options
    const identity = auth.identify(call)
    const isReadable = (prefix: string): boolean =>
      auth.recheck(identity, [{ read: prefix, rangeEnd: prefixEnd(prefix) }]) === undefined
    return this.#parts.machine.quotas.list().filter(({ prefix }) => prefix.startsWith(under) && isReadable(prefix))
  }

  rejectionsOf(prefix: string): Readonly<Rejections> | undefined {
    return this.#rejections.get(prefix)
  }

  /**
   * Applies the write rates to a command that is about to be proposed.
   * @returns the callback to propose the command with, or undefined if `finish` will receive a rejection instead
   */
  admit(request: CommandRequest, finish: Finish): Finish | undefined {
    const reservation = this.rates.plan(request)
    if (reservation === undefined) return finish
    const full = this.rates.reserve(reservation)
    if (full === undefined) {
      return (error, result) => {
        this.rates.release(reservation)
        finish(error, result)
      }
    }
    const { prefix, bytesPerSecond, usedBytes, waitMs } = full
    this.#countRejection(prefix, 'rate')
    const detail =
      `prefix ${formatKey(prefix)} is limited to ${bytesPerSecond} bytes per second and has just written ` +
      `${usedBytes}: ${formatRetryAdvice(waitMs)}`
    setImmediate(() => finish(new RequestError('QuotaRateExceeded', { detail }), undefined))
    return undefined
  }

  /** Returns the error for a write of this member's client that a size limit has rejected. */
  onExcess({ prefix, resource, limit, used, added, needsAllowance }: Excess): RequestError {
    this.#countRejection(prefix, resource)
    const detail =
      `prefix ${formatKey(prefix)} is limited to ${limit} ${resource} and uses ${used}, and the request adds ${added}: ` +
      'delete keys, or raise the limit' +
      (needsAllowance
        ? '. To allow small updates, set the quota again while all members are up and run 0.4 or later'
        : '')
    return new RequestError('QuotaExceeded', { detail })
  }

  /** Called after the quota of a prefix was set or removed. */
  onChanged(prefix: string): void {
    const limits = this.#parts.machine.quotas.limitsOf(prefix)
    this.rates.setRate(prefix, limits?.writeBytesPerSecond ?? 0)
    if (limits === undefined) this.#rejections.delete(prefix)
    else if (!this.#rejections.has(prefix)) this.#rejections.set(prefix, { bytes: 0, keys: 0, rate: 0 })
  }

  #countRejection(prefix: string, limit: keyof Rejections): void {
    const rejections = this.#rejections.get(prefix)
    if (rejections !== undefined) rejections[limit]++
  }

  #catchUp(): Promise<void> {
    return toPromise((done) => this.#parts.consensus.linearize(done))
  }

  /**
   * Raises the protocol level if all members support the allowance. Only an operator's request does so: if the leader
   * or a tenant's write did, an upgrade alone would prevent the return to release 0.3.
   */
  async #tryEnableAllowance(): Promise<void> {
    // A replica enforces no quota, and cannot downgrade, so it could never return to release 0.3.
    if (this.#options.source() !== undefined) return
    const finished = new AbortController()
    await Promise.race([
      this.#options.versions.raiseLevel(ProtocolLevel.QuotaAllowance),
      sleep(this.#parts.clock, allowanceWaitMs, finished.signal),
    ]).finally(() => finished.abort())
  }

  /** A member stops at a command that it does not know, so none is proposed below its protocol level. */
  async #raiseLevelFor(request: CommandRequest): Promise<void> {
    if (this.#parts.machine.membership.downgrade.enabled) throw new RequestError('DowngradeInProcess')
    if (!(await this.#options.versions.raiseLevel(rulesOf(request).minLevel)))
      throw new RequestError('QuotasNotSupported')
  }
}
