/**
 * Implements `--namespace`: a prefix added to every key. Clients of the proxy cannot see the prefix or reach keys
 * outside it.
 *
 * Lock and election names are keys, so they are namespaced too. etcd's proxy does not namespace them.
 */
import { openEnd, prefixEnd } from '../../base/bytes.ts'
import {
  type Compare,
  KvService,
  type RangeResponse,
  type RequestOp,
  type ResponseOp,
  type TxnRequest,
  type TxnResponse,
} from '../../generated/etcdserverpb/kv.ts'
import { LeaseService } from '../../generated/etcdserverpb/lease.ts'
import type { Event, KeyValue } from '../../generated/mvccpb/kv.ts'
import { ElectionService, type LeaderKey } from '../../generated/v3electionpb/v3election.ts'
import { LockService } from '../../generated/v3lockpb/v3lock.ts'
import { explorerRewrites } from './explorer-namespace.ts'
import { type Rewrites, rewriteEntry } from './forward.ts'

interface Ranged {
  readonly key: string
  readonly rangeEnd: string
}

export class Namespace {
  readonly #prefix: string

  /** @param prefix one character per byte; '' disables the namespace */
  constructor(prefix: string) {
    this.#prefix = prefix
  }

  /**
   * Translates a client's `(key, rangeEnd)` to the cluster's key space. An empty key stays empty, so that the member
   * rejects it.
   */
  prefixRange<R extends Ranged>(range: R): R {
    if (range.key === '') return range
    return { ...range, key: this.#prefix + range.key, rangeEnd: this.#end(range.rangeEnd) }
  }

  event(event: Event): Event {
    const { kv, prevKv } = event
    return { ...event, kv: kv && this.#pair(kv), prevKv: prevKv && this.#pair(prevKv) }
  }

  /** The rewrites for each method. Empty if there is no prefix. */
  rewrites(): Rewrites {
    if (this.#prefix === '') return new Map()
    const { range, rangeStream, put, deleteRange, txn } = KvService.methods
    const { campaign, proclaim, leader, observe, resign } = ElectionService.methods
    const { lock, unlock } = LockService.methods
    const prefixName = <R extends { readonly name: string }>(request: R): R => ({
      ...request,
      name: this.#key(request.name),
    })
    const prefixLeader = <R extends { readonly leader: LeaderKey | undefined }>(request: R): R => ({
      ...request,
      leader: request.leader && { ...prefixName(request.leader), key: this.#key(request.leader.key) },
    })
    const stripKv = <R extends { readonly kv: KeyValue | undefined }>(response: R): R => ({
      ...response,
      kv: response.kv && this.#pair(response.kv),
    })
    const stripPrevKv = <R extends { readonly prevKv: KeyValue | undefined }>(response: R): R => ({
      ...response,
      prevKv: response.prevKv && this.#pair(response.prevKv),
    })
    return new Map([
      rewriteEntry(range, {
        request: (request) => this.prefixRange(request),
        response: (response) => this.#range(response),
      }),
      rewriteEntry(rangeStream, {
        request: (request) => this.prefixRange(request),
        response: ({ rangeResponse }) => ({ rangeResponse: rangeResponse && this.#range(rangeResponse) }),
      }),
      rewriteEntry(put, {
        request: (request) => ({ ...request, key: request.key === '' ? '' : this.#key(request.key) }),
        response: stripPrevKv,
      }),
      rewriteEntry(deleteRange, {
        request: (request) => this.prefixRange(request),
        response: (response) => ({ ...response, prevKvs: this.#pairs(response.prevKvs) }),
      }),
      rewriteEntry(txn, {
        request: (request) => this.#txn(request),
        response: (response) => this.#txnResponse(response),
      }),
      rewriteEntry(LeaseService.methods.leaseTimeToLive, {
        response: (response) => ({ ...response, keys: response.keys.map((key) => this.#strip(key)) }),
      }),
      rewriteEntry(lock, {
        request: prefixName,
        response: (response) => ({ ...response, key: this.#strip(response.key) }),
      }),
      rewriteEntry(unlock, { request: (request) => ({ ...request, key: this.#key(request.key) }) }),
      rewriteEntry(campaign, {
        request: prefixName,
        response: ({ header, leader: leaderKey }) => ({
          header,
          leader: leaderKey && { ...leaderKey, name: this.#strip(leaderKey.name), key: this.#strip(leaderKey.key) },
        }),
      }),
      rewriteEntry(proclaim, { request: prefixLeader }),
      rewriteEntry(leader, { request: prefixName, response: stripKv }),
      rewriteEntry(observe, { request: prefixName, response: stripKv }),
      rewriteEntry(resign, { request: prefixLeader }),
      ...explorerRewrites(this.#prefix),
    ])
  }

  #key(key: string): string {
    return this.#prefix + key
  }

  #strip(key: string): string {
    return key.slice(this.#prefix.length)
  }

  #end(rangeEnd: string): string {
    if (rangeEnd === '') return ''
    return rangeEnd === openEnd ? prefixEnd(this.#prefix) : this.#prefix + rangeEnd
  }

  #pair(pair: KeyValue): KeyValue {
    return { ...pair, key: this.#strip(pair.key) }
  }

  #pairs(pairs: readonly KeyValue[]): KeyValue[] {
    return pairs.map((pair) => this.#pair(pair))
  }

  #range(response: RangeResponse): RangeResponse {
    return { ...response, kvs: this.#pairs(response.kvs) }
  }

  #txn({ compare, success, failure }: TxnRequest): TxnRequest {
    return {
      compare: compare.map((condition): Compare => this.prefixRange(condition)),
      success: success.map((op) => this.#request(op)),
      failure: failure.map((op) => this.#request(op)),
    }
  }

  #request({ request }: RequestOp): RequestOp {
    switch (request?.case) {
      case 'requestRange':
        return { request: { case: request.case, value: this.prefixRange(request.value) } }
      case 'requestPut': {
        const { key } = request.value
        return { request: { case: request.case, value: { ...request.value, key: key === '' ? '' : this.#key(key) } } }
      }
      case 'requestDeleteRange':
        return { request: { case: request.case, value: this.prefixRange(request.value) } }
      case 'requestTxn':
        return { request: { case: request.case, value: this.#txn(request.value) } }
      case undefined:
        return { request }
    }
  }

  #txnResponse(response: TxnResponse): TxnResponse {
    return { ...response, responses: response.responses.map((op) => this.#response(op)) }
  }

  #response({ response }: ResponseOp): ResponseOp {
    switch (response?.case) {
      case 'responseRange':
        return { response: { case: response.case, value: this.#range(response.value) } }
      case 'responsePut': {
        const { prevKv } = response.value
        const value = { ...response.value, prevKv: prevKv && this.#pair(prevKv) }
        return { response: { case: response.case, value } }
      }
      case 'responseDeleteRange': {
        const value = { ...response.value, prevKvs: this.#pairs(response.value.prevKvs) }
        return { response: { case: response.case, value } }
      }
      case 'responseTxn':
        return { response: { case: response.case, value: this.#txnResponse(response.value) } }
      case undefined:
        return { response }
    }
  }
}
