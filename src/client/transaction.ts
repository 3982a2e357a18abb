/**
 * Runs a function as one optimistic transaction over several keys, like the default mode of etcd's STM.
 *
 * Invariants:
 *  1. All reads of an attempt see the revision of its first read, so the function never sees a state that did not exist.
 *  2. The writes are sent in one `Txn`, which succeeds only if no key that was read or written has changed since then.
 *  3. The function runs again only if the attempt certainly wrote nothing. A repeated `Txn` whose first response was lost
 *     would conflict with its own write, and the function would then take effect twice.
 */
import { keyToBytes } from '../base/bytes.ts'
import type { CompareInit, RequestOpInit } from '../generated/etcdserverpb/kv.ts'
import { realClock, sleep } from '../platform/io/clock.ts'
import { hasReason } from '../rules/errors.ts'
import { checkOptions, type OptionRules } from './arguments.ts'
import { recaptureCallers } from './call-errors.ts'
import { type Bytes, type KeyValue, wireKey, wireValue } from './keys.ts'
import type { Kv } from './kv.ts'
import { type GetResult, type PutOptions, putRules } from './kv-messages.ts'
import type { CallOptions } from './options.ts'
import { retryDelayMs } from './retry.ts'
import { compare, op } from './txn.ts'
import { decodeJson, decodeString, encodeJson, quoteKey } from './values.ts'

export type TransactionPutOptions = Pick<PutOptions, 'leaseId' | 'ignoreLease'>

/** The argument of a function that runs under `transact`. Reads see the transaction's own writes. */
export interface Transaction {
  /**
   * Returns the value of a key, or undefined if the key does not exist.
   * @throws TypeError if the value is not UTF-8
   */
  get(key: Bytes): Promise<string | undefined>
  /** Like `get`, but parses the value. The result is not checked against `T`. */
  getJson<T = unknown>(key: Bytes): Promise<T | undefined>
  getBytes(key: Bytes): Promise<Buffer | undefined>
  /** Writes the key when the function has returned. Like any put, it removes the key's lease unless an option is given. */
  put(key: Bytes, value: Bytes, options?: TransactionPutOptions): void
  putJson(key: Bytes, value: unknown, options?: TransactionPutOptions): void
  /** Deletes the key when the function has returned. */
  delete(key: Bytes): void
}

export type TransactionWork<T> = (transaction: Transaction) => T | Promise<T>

const writeRules: OptionRules<TransactionPutOptions> = { leaseId: putRules.leaseId, ignoreLease: putRules.ignoreLease }

export async function transact<T>(kv: Kv, work: TransactionWork<T>, options: CallOptions): Promise<T> {
  for (let attempts = 1; ; attempts++) {
    options.signal?.throwIfAborted()
    const attempt = new Attempt(kv, options)
    const outcome = await attempt.run(work)
    if (outcome !== undefined) return outcome.result
    await sleep(realClock, retryDelayMs(attempts), options.signal)
  }
}

interface Write {
  readonly operation: RequestOpInit
  /** Undefined for a deletion. */
  readonly value: Buffer | undefined
}

/** One run of the function. Its maps have wire keys, so that a string and its bytes are the same key. */
class Attempt implements Transaction {
  readonly #kv: Kv
  readonly #options: CallOptions
  readonly #reads = new Map<string, Promise<KeyValue | undefined>>()
  /** The mod revision of each key whose read has completed, or 0 if the key did not exist. */
  readonly #modRevisions = new Map<string, number>()
  readonly #writes = new Map<string, Write>()
  #firstRead: Promise<GetResult> | undefined
  /** The revision of all reads, or 0 until the first has completed. */
  #revision = 0
  #wasCompacted = false
  #hasReturned = false

  constructor(kv: Kv, options: CallOptions) {
    this.#kv = kv
    this.#options = options
  }

  /** Returns undefined if nothing was written, and the function must run again. */
  async run<T>(work: TransactionWork<T>): Promise<{ readonly result: T } | undefined> {
    let result: T
    try {
      result = await work(this)
    } catch (error) {
      if (this.#wasCompacted) return undefined
      throw error
    } finally {
      this.#hasReturned = true
    }
    return !this.#wasCompacted && (await this.#commit()) ? { result } : undefined
  }

  async get(key: Bytes): Promise<string | undefined> {
    const value = await this.getBytes(key)
    return value && decodeString({ key, value })
  }

  async getJson<T = unknown>(key: Bytes): Promise<T | undefined> {
    return decodeJson(key, await this.get(key))
  }

  async getBytes(key: Bytes): Promise<Buffer | undefined> {
    const name = this.#use(key)
    try {
      const found = this.#writes.get(name) ?? (await this.#reads.getOrInsertComputed(name, () => this.#read(name)))
      return found?.value && Buffer.from(found.value)
    } catch (error) {
      this.#wasCompacted ||= hasReason(error, 'Compacted')
      throw recaptureCallers(error)
    }
  }

  put(key: Bytes, value: Bytes, options: TransactionPutOptions = {}): void {
    checkOptions('the put of a transaction', options, writeRules)
    // Copy the value, because the caller may reuse its buffer before the commit.
    const copy = Buffer.from(wireValue(value))
    this.#writes.set(this.#use(key), { operation: op.put(key, copy, options), value: copy })
  }

  putJson(key: Bytes, value: unknown, options?: TransactionPutOptions): void {
    this.put(key, encodeJson(value), options)
  }

  delete(key: Bytes): void {
    this.#writes.set(this.#use(key), { operation: op.delete(key), value: undefined })
  }

  /** Returns the wire key. Without this check, a write after a forgotten `await` would be lost silently. */
  #use(key: Bytes): string {
    const name = wireKey(key)
    if (!this.#hasReturned) return name
    throw new TypeError(`cannot use ${quoteKey(key)} after the transaction's function has returned: await all its work`)
  }

  async #read(name: string): Promise<KeyValue | undefined> {
    const isFirst = this.#firstRead === undefined
    this.#firstRead ??= this.#kv.get(keyToBytes(name), this.#options)
    const first = await this.#firstRead
    const { revision } = first.header
    this.#revision = revision
    const [kv] = (isFirst ? first : await this.#kv.get(keyToBytes(name), { ...this.#options, revision })).kvs
    this.#modRevisions.set(name, kv?.modRevision ?? 0)
    return kv
  }

  /** Returns false after a conflict. Without writes there is nothing to check, because the reads saw one revision. */
  async #commit(): Promise<boolean> {
    if (this.#writes.size === 0) return true
    const txn = { compare: this.#listComparisons(), success: [...this.#writes.values()].map((each) => each.operation) }
    return (await this.#kv.txn(txn, { ...this.#options, idempotent: false })).succeeded
  }

  #listComparisons(): CompareInit[] {
    if (this.#revision === 0) return []
    const unread = [...this.#writes.keys()].filter((name) => !this.#modRevisions.has(name))
    return [
      ...[...this.#modRevisions].map(([name, modRevision]) => compare.modRevision(keyToBytes(name), '=', modRevision)),
      ...unread.map((name) => compare.modRevision(keyToBytes(name), '<', this.#revision + 1)),
    ]
  }
}
