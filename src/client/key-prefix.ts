/** Adds a namespace's prefix to the keys of requests, and removes it from the keys of responses. */
import { openEnd, prefixEnd } from '../base/bytes.ts'
import type {
  DeleteRangeResponse,
  PutResponse,
  RangeResponse,
  RequestOpInit,
  ResponseOp,
  TxnRequestInit,
  TxnResponse,
} from '../generated/etcdserverpb/kv.ts'
import type { Event, KeyValue } from '../generated/mvccpb/kv.ts'

interface Keyed {
  readonly key?: string | undefined
  readonly rangeEnd?: string | undefined
}

/** All keys are wire keys, with one character per byte. Without a prefix, every method returns its argument. */
export class KeyPrefix {
  static readonly none = new KeyPrefix('')
  readonly #prefix: string

  private constructor(prefix: string) {
    this.#prefix = prefix
  }

  /** Returns the prefix of a nested namespace. */
  extend(prefix: string): KeyPrefix {
    return new KeyPrefix(this.#prefix + prefix)
  }

  /** Prefixes a key or a range. An empty single key stays empty, so that the server rejects it. */
  request<R extends Keyed>(request: R): R {
    const { key = '', rangeEnd = '' } = request
    if (this.#prefix === '' || (key === '' && rangeEnd === '')) return request
    if (rangeEnd === '') return { ...request, key: this.#prefix + key }
    const end = rangeEnd === openEnd ? prefixEnd(this.#prefix) : this.#prefix + rangeEnd
    return { ...request, key: this.#prefix + key, rangeEnd: end }
  }

  txnRequest(txn: TxnRequestInit): TxnRequestInit {
    if (this.#prefix === '') return txn
    return {
      compare: txn.compare?.map((comparison) => this.request(comparison)),
      success: txn.success?.map((op) => this.#requestOp(op)),
      failure: txn.failure?.map((op) => this.#requestOp(op)),
    }
  }

  rangeResponse(response: RangeResponse): RangeResponse {
    if (this.#prefix === '') return response
    return { ...response, kvs: response.kvs.map((kv) => this.#strip(kv)) }
  }

  putResponse(response: PutResponse): PutResponse {
    if (this.#prefix === '' || response.prevKv === undefined) return response
    return { ...response, prevKv: this.#strip(response.prevKv) }
  }

  deleteResponse(response: DeleteRangeResponse): DeleteRangeResponse {
    if (this.#prefix === '') return response
    return { ...response, prevKvs: response.prevKvs.map((kv) => this.#strip(kv)) }
  }

  txnResponse(response: TxnResponse): TxnResponse {
    if (this.#prefix === '') return response
    return { ...response, responses: response.responses.map((op) => this.#responseOp(op)) }
  }

  events(events: readonly Event[]): readonly Event[] {
    if (this.#prefix === '') return events
    return events.map(({ type, kv, prevKv }) => ({
      type,
      kv: kv && this.#strip(kv),
      prevKv: prevKv && this.#strip(prevKv),
    }))
  }

  /** Omits the keys outside the namespace, because one lease can hold keys of several namespaces. */
  leaseKeys(keys: readonly string[]): readonly string[] {
    if (this.#prefix === '') return keys
    return keys.filter((key) => key.startsWith(this.#prefix)).map((key) => key.slice(this.#prefix.length))
  }

  #strip(kv: KeyValue): KeyValue {
    return { ...kv, key: kv.key.slice(this.#prefix.length) }
  }

  #requestOp({ request }: RequestOpInit): RequestOpInit {
    if (request === undefined) return {}
    if (request.case === 'requestTxn') return { request: { ...request, value: this.txnRequest(request.value) } }
    return { request: { ...request, value: this.request(request.value) } }
  }

  #responseOp({ response }: ResponseOp): ResponseOp {
    switch (response?.case) {
      case 'responseRange':
        return { response: { ...response, value: this.rangeResponse(response.value) } }
      case 'responsePut':
        return { response: { ...response, value: this.putResponse(response.value) } }
      case 'responseDeleteRange':
        return { response: { ...response, value: this.deleteResponse(response.value) } }
      case 'responseTxn':
        return { response: { ...response, value: this.txnResponse(response.value) } }
      default:
        return { response }
    }
  }
}
