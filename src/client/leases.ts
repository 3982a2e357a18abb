/** The lease API. A lease expires unless it is renewed, and its attached keys are then deleted. */

import { keyToBytes } from '../base/bytes.ts'
import { LeaseService } from '../generated/etcdserverpb/lease.ts'
import { RequestError } from '../rules/errors.ts'
import { checkArgument, checkOptions, must } from './arguments.ts'
import { type Header, headerOrDefault } from './header.ts'
import { KeepAlive, type KeepAliveOptions, type Renewal, renewOnce } from './keep-alive.ts'
import { KeyPrefix } from './key-prefix.ts'
import { wireId, wireLease } from './keys.ts'
import { type CallOptions, callRules } from './options.ts'
import { revokeAfterOutage } from './revocations.ts'
import type { Transport } from './transport.ts'

export interface Lease {
  readonly header: Header
  readonly id: bigint
  /** The TTL that the server granted, which may exceed the requested TTL. */
  readonly ttlSeconds: number
}

export interface LeaseTimes {
  readonly header: Header
  readonly id: bigint
  /** The remaining TTL, or -1 if the lease does not exist. */
  readonly ttlSeconds: number
  /** 0 for a lease that does not exist. */
  readonly grantedTtlSeconds: number
  /** The attached keys, if requested. */
  readonly keys: readonly Buffer[]
}

const rememberedGrantsMax = 1024

/** Grants, renews and revokes leases. When a lease expires, its keys are deleted. */
export class Leases {
  /** The TTLs of the latest grants, so that a keep-alive knows its TTL before the first renewal. */
  readonly #grantedTtls = new Map<bigint, number>()
  readonly #transport: Transport
  readonly #prefix: KeyPrefix

  constructor(transport: Transport, prefix = KeyPrefix.none) {
    this.#prefix = prefix
    this.#transport = transport
  }

  /** @param options `id`: the lease id to use instead of one chosen by the server */
  async grant(ttlSeconds: number, options: { readonly id?: bigint | undefined } & CallOptions = {}): Promise<Lease> {
    checkOptions('leases.grant', options, { id: must.unchecked, ...callRules })
    const request = { ttl: checkArgument('ttlSeconds', ttlSeconds, must.integer), id: wireLease(options.id) }
    const { header, id, ttl, error } = await this.#transport.call(LeaseService.methods.leaseGrant, request, options)
    if (error !== '') throw new Error(error)
    this.#grantedTtls.set(id, ttl)
    for (const oldest of this.#grantedTtls.keys()) {
      if (this.#grantedTtls.size <= rememberedGrantsMax) break
      this.#grantedTtls.delete(oldest)
    }
    return { header: headerOrDefault(header), id, ttlSeconds: ttl }
  }

  /**
   * Revokes a lease and deletes its keys.
   * @throws RequestError LeaseNotFound
   */
  async revoke(id: bigint, options: CallOptions = {}): Promise<Header> {
    checkOptions('leases.revoke', options, callRules)
    return headerOrDefault(
      (await this.#transport.call(LeaseService.methods.leaseRevoke, { id: wireId('lease', id) }, options)).header,
    )
  }

  /** @internal For `Session`: repeats a revocation that an outage has prevented, until the cluster returns or the client is closed. */
  revokeAfterOutage(id: bigint): void {
    revokeAfterOutage(this.#transport, wireId('lease', id))
  }

  async timeToLive(
    id: bigint,
    options: { readonly keys?: boolean | undefined } & CallOptions = {},
  ): Promise<LeaseTimes> {
    checkOptions('leases.timeToLive', options, { keys: must.boolean, ...callRules })
    const request = { id: wireId('lease', id), keys: options.keys }
    const response = await this.#transport.call(LeaseService.methods.leaseTimeToLive, request, options)
    return {
      header: headerOrDefault(response.header),
      id: response.id,
      ttlSeconds: response.ttl,
      grantedTtlSeconds: response.grantedTtl,
      keys: this.#prefix.leaseKeys(response.keys).map(keyToBytes),
    }
  }

  async list(options: CallOptions = {}): Promise<{ readonly header: Header; readonly ids: readonly bigint[] }> {
    checkOptions('leases.list', options, callRules)
    const { header, leases } = await this.#transport.call(LeaseService.methods.leaseLeases, {}, options)
    return { header: headerOrDefault(header), ids: leases.map(({ id }) => id) }
  }

  /** Renews once. @throws RequestError LeaseNotFound */
  async keepAliveOnce(id: bigint, options: CallOptions = {}): Promise<Renewal> {
    checkOptions('leases.keepAliveOnce', options, callRules)
    const renewal = await renewOnce(this.#transport, wireId('lease', id), options)
    if (renewal.ttlSeconds <= 0) throw new RequestError('LeaseNotFound')
    return renewal
  }

  /** Renews the lease until the result is disposed of or the lease is lost. */
  keepAlive(id: bigint, options: KeepAliveOptions = {}): KeepAlive {
    const leaseId = wireId('lease', id)
    return new KeepAlive(this.#transport, leaseId, options, this.#grantedTtls.get(leaseId))
  }
}
