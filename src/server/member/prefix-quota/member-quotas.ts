/** Serves the quota RPCs on this member. */

import { prefixEnd } from '../../../base/bytes.ts'
import { formatKey } from '../../../base/format-key.ts'
import type { Quota, QuotaSetRequest } from '../../../generated/keelson/quota.ts'
import {
  type Call,
  type CommandRequest,
  type MemberPort,
  type QuotasPort,
  toPromise,
} from '../../../protocols/api/calls/member-port.ts'
import { RequestError } from '../../../rules/errors.ts'
import { checkQuota } from '../../../state/prefix-quota/quota-check.ts'
import type { QuotaChange } from '../../../state/prefix-quota/quotas.ts'
import type { Access } from '../access/access.ts'
import type { MemberParts } from '../member-parts.ts'
import type { VersionMonitor } from '../members/version-monitor.ts'
import type { ReplicaPort } from '../replica-port.ts'
import { rulesOf } from '../state/command-table.ts'
import type { RecentRejection, Rejections } from './quota-enforcer.ts'
import type { WriteRateLimiter } from './write-rate-limiter.ts'

/** A prefix with more index keys is counted in the background first. Counting this many takes a few milliseconds. */
const inlineCountKeysMax = 32_768

export interface MemberQuotasOptions {
  readonly auth: Access
  readonly versions: VersionMonitor
  /** Returns undefined while this cluster accepts writes itself. */
  readonly source: () => ReplicaPort | undefined
  readonly propose: MemberPort['propose']
}

type QuotaParts = Pick<MemberParts, 'machine' | 'consensus' | 'quotaEnforcer'>

export class MemberQuotas implements QuotasPort {
  readonly rates: WriteRateLimiter
  readonly #parts: QuotaParts
  readonly #options: MemberQuotasOptions

  constructor(parts: QuotaParts, options: MemberQuotasOptions) {
    this.#parts = parts
    this.#options = options
    this.rates = parts.quotaEnforcer.rates
  }

  async set(value: QuotaSetRequest, call: Call): Promise<QuotaChange> {
    const { quotas, store } = this.#parts.machine
    const { auth, propose } = this.#options
    const { prefix } = value
    await auth.require(call, 'admin', 'current')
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
    return toPromise<QuotaChange>((done) => propose(request, call, done))
  }

  async remove(prefix: string, call: Call): Promise<{ readonly revision: number }> {
    await this.#options.auth.require(call, 'admin', 'current')
    await this.#catchUp()
    await this.#options.source()?.checkQuotaChange(prefix, undefined)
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
    return this.#parts.quotaEnforcer.rejectionsOf(prefix)
  }

  recentRejections(): RecentRejection[] {
    return this.#parts.quotaEnforcer.recentRejections()
  }

  #catchUp(): Promise<void> {
    return toPromise((done) => this.#parts.consensus.linearize(done))
  }

  /** A member stops at a command that it does not know, so none is proposed below its protocol level. */
  async #raiseLevelFor(request: CommandRequest): Promise<void> {
    if (this.#parts.machine.membership.downgrade.enabled) throw new RequestError('DowngradeInProcess')
    if (!(await this.#options.versions.raiseLevel(rulesOf(request).minLevel)))
      throw new RequestError('QuotasNotSupported')
  }
}
