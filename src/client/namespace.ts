/** The calls that operate on keys. A `Client` is the namespace that contains all keys. */
import { checkArgument, checkOptions, must, type OptionRules } from './arguments.ts'
import { Cache, type CacheOptions, cacheRules } from './cache.ts'
import { Election } from './election.ts'
import {
  type ElectOptions,
  type ExclusiveWork,
  electRules,
  type LockOptions,
  lockRules,
  runElected,
  runLocked,
} from './exclusive.ts'
import { type WaitOptions, waitRules, waitUntilReady } from './first-contact.ts'
import type { KeyPrefix } from './key-prefix.ts'
import { type Bytes, wireKey, wireValue } from './keys.ts'
import { Kv } from './kv.ts'
import type { GetOptions, PutOptions, PutResult } from './kv-messages.ts'
import { Leases } from './leases.ts'
import { type CallOptions, callRules } from './options.ts'
import { type MonitorOptions, monitorRules, type OutageMonitor } from './outages.ts'
import { type RegisterOptions, Registration, registerRules } from './registration.ts'
import { Session, type SessionOptions } from './session.ts'
import { type TransactionWork, transact } from './transaction.ts'
import type { Transport } from './transport.ts'
import { type Updater, update } from './update.ts'
import { decodeJson, decodeString, encodeJson } from './values.ts'
import { Watch, type WatchOptions } from './watch.ts'

/** The options for reading one key. */
export type ReadOptions = Pick<GetOptions, 'revision' | 'serializable'> & CallOptions

const readRules: OptionRules<ReadOptions> = { revision: must.integer, serializable: must.boolean, ...callRules }

/** The calls that operate on keys, either on all keys or on those under a prefix. */
export class Namespace {
  readonly kv: Kv
  readonly leases: Leases
  readonly #transport: Transport
  readonly #prefix: KeyPrefix

  constructor(transport: Transport, prefix: KeyPrefix) {
    this.#transport = transport
    this.#prefix = prefix
    this.kv = new Kv(transport, prefix)
    this.leases = new Leases(transport, prefix)
  }

  /**
   * Returns the value of a key, or undefined if the key does not exist.
   * @throws TypeError if the value is not UTF-8
   */
  async get(key: Bytes, options: ReadOptions = {}): Promise<string | undefined> {
    const [kv] = (await this.kv.get(key, checkOptions('get', options, readRules))).kvs
    return kv && decodeString(kv)
  }

  /**
   * Like `get`, but parses the value. The result is not checked against `T`.
   * @throws SyntaxError if the value is not JSON
   */
  async getJson<T = unknown>(key: Bytes, options: ReadOptions = {}): Promise<T | undefined> {
    return decodeJson(key, await this.get(key, options))
  }

  /** The same as `kv.put`. */
  put(key: Bytes, value: Bytes, options: PutOptions & CallOptions = {}): Promise<PutResult> {
    return this.kv.put(key, value, options)
  }

  /** @throws TypeError if JSON cannot represent the value, as with NaN or a Map */
  async putJson(key: Bytes, value: unknown, options: PutOptions & CallOptions = {}): Promise<PutResult> {
    return this.kv.put(key, encodeJson(value), options)
  }

  /** Deletes one key. Returns true if the key existed. */
  async delete(key: Bytes, options: CallOptions = {}): Promise<boolean> {
    return (await this.kv.delete(key, checkOptions('delete', options, callRules))).deleted > 0
  }

  /**
   * Replaces a value atomically, keeps the key's lease, and returns the new value. If another write intervenes,
   * `updater` is called again, so it must have no side effects. `timeoutMs` applies to each request, and `signal` to
   * the whole update. After an error for which `isTransient` is true, the write may have been applied.
   */
  async update(key: Bytes, updater: Updater, options: CallOptions = {}): Promise<string> {
    checkArgument('the update function', updater, must.function)
    return update(this.kv, key, updater, checkOptions('update', options, callRules))
  }

  /**
   * Runs `work`, applies its writes atomically, and returns its result. If another write changes one of its keys first,
   * `work` is called again, so it must have no side effects. If `work` throws, nothing is written. `timeoutMs` applies to
   * each request, and `signal` to the whole transaction. A transaction that writes can use as many keys as the server's
   * `--max-txn-ops`, which is 128 by default.
   * After an error for which `isTransient` is true, an abort or the client's `close`, the writes may have been applied.
   */
  async transact<T>(work: TransactionWork<T>, options: CallOptions = {}): Promise<T> {
    checkArgument('the function of a transaction', work, must.function)
    return transact(this.kv, work, checkOptions('transact', options, callRules))
  }

  /**
   * Waits for a lock, runs `work`, releases the lock, and returns the result of `work`. The lock is fair, is not
   * reentrant, and excludes etcd's Go client too. Do not store other keys under `NAME/`, because waiters queue behind them.
   * @throws SessionExpired if the lock was lost before `work` finished
   */
  async lock<T>(name: string, work: ExclusiveWork<T>, options: LockOptions = {}): Promise<T> {
    checkArgument('a lock name', name, must.string)
    checkArgument('the function to run under the lock', work, must.function)
    return runLocked(this, name, work, checkOptions('lock', options, lockRules))
  }

  /**
   * Campaigns until elected, runs `work`, resigns, and returns the result of `work`. The campaign continues through
   * outages. If the leadership is lost, waits for `work` to finish, discards its outcome, and campaigns again.
   */
  async elect<T>(name: string, work: ExclusiveWork<T>, options: ElectOptions = {}): Promise<T> {
    checkArgument('an election name', name, must.string)
    checkArgument('the function to run as the leader', work, must.function)
    const value = wireValue(checkOptions('elect', options, electRules).value ?? '')
    return runElected(this, this.#transport, name, work, { ...options, value })
  }

  /**
   * Writes a key that expires when this process dies or the client is closed, and is written again after an outage. A wrong
   * endpoint or a missing permission fails this call, and not only the work in the background.
   */
  async register(key: Bytes, value: Bytes, options: RegisterOptions = {}): Promise<Registration> {
    // Validate before a lease is granted, and copy because the caller may reuse its buffers.
    const keyCopy = Buffer.from(wireKey(key), 'latin1')
    const valueCopy = Buffer.from(wireValue(value))
    checkOptions('register', options, registerRules)
    return Registration.open(this, keyCopy, valueCopy, options, this.#transport.closed)
  }

  /** Loads all keys under a prefix into memory and keeps them up to date. */
  async cache(prefix: string, options: CacheOptions = {}): Promise<Cache> {
    checkArgument('a cache prefix', prefix, must.string)
    return Cache.open(this, prefix, checkOptions('cache', options, cacheRules), this.#transport.closed)
  }

  /**
   * Waits until the cluster has a quorum and the client has logged in, as a service may at its start.
   * @throws RequestError `DeadlineExceeded` after `timeoutMs`, or an error that waiting cannot fix, such as `AuthFailed`
   */
  async waitUntilReady(options: WaitOptions = {}): Promise<void> {
    return waitUntilReady(this.#transport, checkOptions('waitUntilReady', options, waitRules))
  }

  /** Reports the outages of the cluster, for a program that has no cache, registration, election or watch to do so. */
  monitorOutages(options: MonitorOptions): OutageMonitor {
    return this.#transport.monitorOutages(checkOptions('monitorOutages', options, monitorRules))
  }

  /**
   * Returns a view that adds `prefix` to every key, lock name and election name, and removes it from results. The view
   * shares the client's connections, and needs no closing.
   */
  namespace(prefix: Bytes): Namespace {
    checkArgument('a namespace prefix', prefix, must.bytes)
    return new Namespace(this.#transport, this.#prefix.extend(wireKey(prefix)))
  }

  /** Watches a key or a range. Nothing is sent until `ready` is called, or the watch is iterated. */
  watch(key: Bytes, options: WatchOptions = {}): Watch {
    return new Watch(this.#transport, key, options, this.#prefix)
  }

  /** Opens a session: a lease that is kept alive, for use with locks and elections. */
  session(options: SessionOptions & CallOptions = {}): Promise<Session<this>> {
    return Session.open(this, options)
  }

  /** Returns an election for observing only. To campaign, use `elect` or `Session.election`. */
  election(name: string): Election {
    return new Election(this, name)
  }
}
