/** The KV API: put, get, delete, transactions and compaction. */

import { keyToBytes } from '../base/bytes.ts'
import { KvService } from '../generated/etcdserverpb/kv.ts'
import { checkArgument, checkOptions, must, type OptionRules } from './arguments.ts'
import { type Header, headerOrDefault } from './header.ts'
import { KeyPrefix } from './key-prefix.ts'
import { type Bytes, wireRange } from './keys.ts'
import {
  type DeleteOptions,
  type DeleteResult,
  deleteRequest,
  deleteResult,
  deleteRules,
  type GetOptions,
  type GetResult,
  getRequest,
  getResult,
  getRules,
  type PutOptions,
  type PutResult,
  putRequest,
  putResult,
  putRules,
} from './kv-messages.ts'
import { type CallOptions, callRules } from './options.ts'
import type { Transport } from './transport.ts'
import { type Txn, type TxnResult, txnRequest, txnResult } from './txn.ts'

export interface PageOptions extends Pick<GetOptions, 'revision' | 'keysOnly' | 'serializable'> {
  /** Maximum number of keys in a page. Default 1000. */
  readonly pageSize?: number | undefined
}

const putCallRules = { ...putRules, ...callRules }
const getCallRules = { ...getRules, ...callRules }
const deleteCallRules = { ...deleteRules, ...callRules }
const compactRules = { physical: must.boolean, ...callRules }
const pageRules: OptionRules<PageOptions & CallOptions> = {
  pageSize: { expected: 'a positive integer', accepts: (value) => Number.isSafeInteger(value) && Number(value) > 0 },
  revision: must.integer,
  keysOnly: must.boolean,
  serializable: must.boolean,
  ...callRules,
}

/** The full KV API, with ranges, revisions and binary values. */
export class Kv {
  readonly #transport: Transport
  readonly #prefix: KeyPrefix

  constructor(transport: Transport, prefix = KeyPrefix.none) {
    this.#prefix = prefix
    this.#transport = transport
  }

  /**
   * Writes one key. The client retries the write only if it certainly had no effect, so after `Unavailable` or a timeout it
   * may have been applied.
   */
  async put(key: Bytes, value: Bytes, options: PutOptions & CallOptions = {}): Promise<PutResult> {
    const request = this.#prefix.request(putRequest(key, value, checkOptions('put', options, putCallRules)))
    return putResult(this.#prefix.putResponse(await this.#transport.call(KvService.methods.put, request, options)))
  }

  /** Reads a key or a range. */
  async get(key: Bytes, options: GetOptions & CallOptions = {}): Promise<GetResult> {
    const request = this.#prefix.request(getRequest(key, checkOptions('kv.get', options, getCallRules)))
    return getResult(this.#prefix.rangeResponse(await this.#transport.call(KvService.methods.range, request, options)))
  }

  /**
   * Reads all keys under a prefix in key order, with one request per page. All pages are read at the same revision.
   * @throws RequestError Compacted if that revision is compacted before the last page
   */
  async *pages(prefix: Bytes, options: PageOptions & CallOptions = {}): AsyncGenerator<GetResult> {
    const { pageSize = 1000, ...getOptions } = checkOptions('kv.pages', options, pageRules)
    const range = wireRange(prefix, { prefix: true })
    const rangeEnd = keyToBytes(range.rangeEnd)
    let from = keyToBytes(range.key)
    let { revision } = options
    for (;;) {
      const page = await this.get(from, { ...getOptions, rangeEnd, revision, limit: pageSize })
      const last = page.kvs.at(-1)
      yield page
      if (!page.more || last === undefined) return
      revision ||= page.header.revision
      from = Buffer.concat([last.key, Buffer.of(0)])
    }
  }

  /**
   * Streams a range that may exceed one message, in chunks that are all read at the same revision. Sorting and revision
   * filters are not supported. A server without RangeStream returns `Unimplemented`.
   */
  async *getStream(key: Bytes, options: GetOptions & CallOptions = {}): AsyncGenerator<GetResult> {
    const request = this.#prefix.request(getRequest(key, checkOptions('kv.getStream', options, getCallRules)))
    for await (const { rangeResponse } of this.#transport.readStream(KvService.methods.rangeStream, request, options)) {
      if (rangeResponse !== undefined) yield getResult(this.#prefix.rangeResponse(rangeResponse))
    }
  }

  /** Deletes a key or a range. */
  async delete(key: Bytes, options: DeleteOptions & CallOptions = {}): Promise<DeleteResult> {
    const request = this.#prefix.request(deleteRequest(key, checkOptions('kv.delete', options, deleteCallRules)))
    const response = await this.#transport.call(KvService.methods.deleteRange, request, options)
    return deleteResult(this.#prefix.deleteResponse(response))
  }

  /**
   * Evaluates all of `compare`, then applies `success` or `failure` atomically, in one revision. By default, the server
   * accepts up to 128 operations and 1.5 MiB.
   */
  async txn(txn: Txn, options: CallOptions = {}): Promise<TxnResult> {
    checkOptions('kv.txn', options, callRules)
    const request = this.#prefix.txnRequest(txnRequest(txn))
    return txnResult(this.#prefix.txnResponse(await this.#transport.call(KvService.methods.txn, request, options)))
  }

  /**
   * Discards the history before `revision`.
   * @param options `physical`: wait until the contacted member has freed the space
   */
  async compact(
    revision: number,
    options: { readonly physical?: boolean | undefined } & CallOptions = {},
  ): Promise<Header> {
    const { physical } = checkOptions('kv.compact', options, compactRules)
    const request = { revision: checkArgument('revision', revision, must.integer), physical }
    return headerOrDefault((await this.#transport.call(KvService.methods.compact, request, options)).header)
  }
}
