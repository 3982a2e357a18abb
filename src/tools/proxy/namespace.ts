/**
 * Implements `--namespace`: a prefix added to every key. Clients of the proxy cannot see the prefix or reach keys
 * outside it.
 *
 * Lock and election names are keys, so they are namespaced too. etcd's proxy does not namespace them.
 */
import { KeyPrefix } from '../../client/key-prefix.ts'
import { KvService, type RequestOp, type TxnRequest } from '../../generated/etcdserverpb/kv.ts'
import { LeaseService } from '../../generated/etcdserverpb/lease.ts'
import type { Event, KeyValue } from '../../generated/mvccpb/kv.ts'
import { ElectionService, type LeaderKey } from '../../generated/v3electionpb/v3election.ts'
import { LockService } from '../../generated/v3lockpb/v3lock.ts'
import { explorerRewrites } from './explorer-namespace.ts'
import { type Rewrites, rewriteEntry } from './forward.ts'
import { quotaRewrites } from './quota-namespace.ts'

interface Keyed {
  readonly key: string
  readonly rangeEnd?: string
}

export class Namespace {
  readonly #prefix: string
  readonly #keys: KeyPrefix

  /** @param prefix one character per byte; '' disables the namespace */
  constructor(prefix: string) {
    this.#prefix = prefix
    this.#keys = KeyPrefix.none.extend(prefix)
  }

  /** Adds the prefix to a client's key or range. An empty key stays empty, so that the member rejects it. */
  prefixRange<R extends Keyed>(range: R): R {
    return range.key === '' ? range : this.#keys.request(range)
  }

  event(event: Event): Event {
    const { kv, prevKv } = event
    return { ...event, kv: kv && this.#stripPair(kv), prevKv: prevKv && this.#stripPair(prevKv) }
  }

  /** The rewrites for each method. Empty if there is no prefix. */
  rewrites(): Rewrites {
    if (this.#prefix === '') return new Map()
    const { range, rangeStream, put, deleteRange, txn } = KvService.methods
    const { campaign, proclaim, leader, observe, resign } = ElectionService.methods
    const { lock, unlock } = LockService.methods
    const prefixName = <R extends { readonly name: string }>(request: R): R => ({
      ...request,
      name: this.#prefixKey(request.name),
    })
    const prefixLeader = <R extends { readonly leader: LeaderKey | undefined }>(request: R): R => ({
      ...request,
      leader: request.leader && { ...prefixName(request.leader), key: this.#prefixKey(request.leader.key) },
    })
    const stripKv = <R extends { readonly kv: KeyValue | undefined }>(response: R): R => ({
      ...response,
      kv: response.kv && this.#stripPair(response.kv),
    })
    const keys = this.#keys
    const request = <R extends Keyed>(message: R): R => this.prefixRange(message)
    return new Map([
      rewriteEntry(range, { request, response: (response) => keys.rangeResponse(response) }),
      rewriteEntry(rangeStream, {
        request,
        response: ({ rangeResponse }) => ({ rangeResponse: rangeResponse && keys.rangeResponse(rangeResponse) }),
      }),
      rewriteEntry(put, { request, response: (response) => keys.putResponse(response) }),
      rewriteEntry(deleteRange, { request, response: (response) => keys.deleteResponse(response) }),
      rewriteEntry(txn, {
        request: (request) => this.#prefixTxn(request),
        response: (response) => keys.txnResponse(response),
      }),
      rewriteEntry(LeaseService.methods.leaseTimeToLive, {
        response: (response) => ({ ...response, keys: keys.leaseKeys(response.keys) }),
      }),
      rewriteEntry(lock, {
        request: prefixName,
        response: (response) => ({ ...response, key: this.#stripKey(response.key) }),
      }),
      rewriteEntry(unlock, { request: (request) => ({ ...request, key: this.#prefixKey(request.key) }) }),
      rewriteEntry(campaign, {
        request: prefixName,
        response: ({ header, leader: leaderKey }) => ({
          header,
          leader: leaderKey && {
            ...leaderKey,
            name: this.#stripKey(leaderKey.name),
            key: this.#stripKey(leaderKey.key),
          },
        }),
      }),
      rewriteEntry(proclaim, { request: prefixLeader }),
      rewriteEntry(leader, { request: prefixName, response: stripKv }),
      rewriteEntry(observe, { request: prefixName, response: stripKv }),
      rewriteEntry(resign, { request: prefixLeader }),
      ...explorerRewrites(this.#prefix),
      ...quotaRewrites(this.#prefix),
    ])
  }

  #prefixKey(key: string): string {
    return this.#prefix + key
  }

  #stripKey(key: string): string {
    return key.slice(this.#prefix.length)
  }

  #stripPair(pair: KeyValue): KeyValue {
    return { ...pair, key: this.#stripKey(pair.key) }
  }

  #prefixTxn({ compare, success, failure }: TxnRequest): TxnRequest {
    return {
      compare: compare.map((condition) => this.prefixRange(condition)),
      success: success.map((op) => this.#prefixOperation(op)),
      failure: failure.map((op) => this.#prefixOperation(op)),
    }
  }

  #prefixOperation({ request }: RequestOp): RequestOp {
    if (request === undefined) return { request }
    if (request.case === 'requestTxn') return { request: { ...request, value: this.#prefixTxn(request.value) } }
    // The cast is safe because `prefixRange` returns the type of its argument.
    return { request: { ...request, value: this.prefixRange(request.value) } as typeof request }
  }
}
