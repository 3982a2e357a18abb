/** Quotas by key prefix. Only Keelson has them: etcd responds with `Unimplemented`. */
import { keyToBytes } from '../base/bytes.ts'
import { QuotasService, Quota as WireQuota } from '../generated/keelson/quota.ts'
import { checkOptions, must, type OptionRules, type Rule } from './arguments.ts'
import { type Header, headerOrDefault } from './header.ts'
import { type Bytes, wireKey } from './keys.ts'
import { type CallOptions, callRules } from './options.ts'
import type { Transport } from './transport.ts'

/** A limit that is undefined does not apply. */
export interface QuotaLimits {
  /** The total size of the current keys and values. */
  readonly bytes?: number | undefined
  readonly keys?: number | undefined
  /** The size of the keys and values that are put each second, through all members together. */
  readonly writeBytesPerSecond?: number | undefined
}

export interface Quota {
  readonly prefix: Buffer
  readonly limits: QuotaLimits
  readonly usage: { readonly bytes: number; readonly keys: number }
}

export interface QuotaListOptions extends CallOptions {
  /** Lists only the quotas whose prefix starts with these bytes. */
  readonly prefix?: Bytes | undefined
  /** Reads one member's local state, which needs no quorum. */
  readonly serializable?: boolean | undefined
}

const limit: Rule = {
  expected: 'an integer above 0',
  accepts: (value) => Number.isSafeInteger(value) && (value as number) > 0,
}
const limitRules: OptionRules<QuotaLimits> = { bytes: limit, keys: limit, writeBytesPerSecond: limit }
const listRules: OptionRules<QuotaListOptions> = { ...callRules, prefix: must.bytes, serializable: must.boolean }

/**
 * Limits the keys under a prefix. A write that a quota rejects has the reason `QuotaExceeded` or `QuotaRateExceeded`.
 * etcd does not have this API.
 */
export class Quotas {
  readonly #transport: Transport

  constructor(transport: Transport) {
    this.#transport = transport
  }

  /**
   * Creates the quota of a prefix, or replaces all its limits. A limit may be below the usage that the result reports.
   * @throws RequestError InvalidQuota, TooManyQuotas, QuotasNotSupported
   */
  async set(prefix: Bytes, limits: QuotaLimits, options: CallOptions = {}): Promise<Quota> {
    checkOptions('a quota', limits, limitRules)
    checkOptions('quotas.set', options, callRules)
    const request = { prefix: wireKey(prefix), limits }
    const { quota } = await this.#transport.call(QuotasService.methods.quotaSet, request, options)
    return toQuota(quota ?? WireQuota.create(request))
  }

  /** Returns the quotas of the prefixes that the user may read, in order, with their usage at the header's revision. */
  async list(options: QuotaListOptions = {}): Promise<{ readonly header: Header; readonly quotas: readonly Quota[] }> {
    checkOptions('quotas.list', options, listRules)
    const request = { prefix: wireKey(options.prefix ?? ''), serializable: options.serializable }
    const { header, quotas } = await this.#transport.call(QuotasService.methods.quotaList, request, options)
    return { header: headerOrDefault(header), quotas: quotas.map(toQuota) }
  }

  /** @throws RequestError QuotaNotFound */
  async remove(prefix: Bytes, options: CallOptions = {}): Promise<void> {
    checkOptions('quotas.remove', options, callRules)
    await this.#transport.call(QuotasService.methods.quotaRemove, { prefix: wireKey(prefix) }, options)
  }
}

function toQuota({ prefix, limits, usedBytes, usedKeys }: WireQuota): Quota {
  return {
    prefix: keyToBytes(prefix),
    limits: Object.fromEntries(Object.entries(limits ?? {}).filter(([, value]) => value > 0)),
    usage: { bytes: usedBytes, keys: usedKeys },
  }
}
