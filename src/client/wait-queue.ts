/**
 * A queue of waiting sessions, which underlies both locks and elections.
 *
 * Each session has one key, `<name>/<lease id in hex>`, and the keys are ordered by create revision. The oldest key is
 * the head of the queue. Every other session watches only the key directly before its own, so a deletion wakes one
 * session instead of all. The key layout matches etcd's Go client, so sessions of both clients can share a queue.
 */
import { realClock, sleep } from '../platform/io/clock.ts'
import { AbortScope, outlastOutage } from './background.ts'
import { recaptureCallers } from './call-errors.ts'
import { isTransient, isUnavailable, SessionExpired } from './errors.ts'
import type { Header } from './header.ts'
import { waitForEvent } from './key-events.ts'
import type { Bytes, KeyValue } from './keys.ts'
import type { GetOptions } from './kv-messages.ts'
import type { Namespace } from './namespace.ts'
import { QueueKey } from './queue-key.ts'
import { retryDelayMs } from './retry.ts'
import type { Session } from './session.ts'
import { compare, op, type TxnResult } from './txn.ts'

/** Returns the prefix of all keys in a queue. */
export function queuePrefix(name: string): string {
  return `${name}/`
}

/** A key without a lease is data that is stored under the queue's name. No session would ever delete it. */
export function isQueued({ leaseId }: KeyValue): boolean {
  return leaseId !== 0n
}

const oldestFirst = { prefix: true, sortBy: 'createRevision', order: 'ascending' } as const
/** Enough attempts to outlast an election. */
const enqueueAttemptsMax = 8

export interface QueueRead {
  readonly header: Header
  /** Undefined if there is no such entry. */
  readonly kv: KeyValue | undefined
}

/**
 * Reads the head of a queue.
 * @param options can select another entry, by changing the order or by bounding the create revision
 */
export async function readQueue(
  client: Namespace,
  prefix: string,
  options: Pick<GetOptions, 'order' | 'maxCreateRevision'> & { readonly signal?: AbortSignal | undefined } = {},
): Promise<QueueRead> {
  for (let limit = 1; ; limit *= 16) {
    const { header, kvs, more } = await client.kv.get(prefix, { ...oldestFirst, ...options, limit })
    const kv = kvs.find(isQueued)
    if (kv !== undefined || !more) return { header, kv }
  }
}

const queueKeys = new WeakMap<Session<Namespace>, Map<string, QueueKey>>()

function getQueueKey(session: Session<Namespace>, key: string): QueueKey {
  const keys = queueKeys.get(session) ?? new Map<string, QueueKey>()
  queueKeys.set(session, keys)
  const queueKey: QueueKey =
    keys.get(key) ??
    new QueueKey(session.client, key, session.ended, () => keys.get(key) === queueKey && keys.delete(key))
  keys.set(key, queueKey)
  return queueKey
}

/** One call's place in a queue. Calls of the same session share a place. */
export class QueueEntry {
  readonly #session: Session<Namespace>
  readonly #prefix: string
  readonly key: string
  /** The create revision of the key, which determines the position in the queue. */
  revision = 0
  /** Set if this entry was at the head of the queue when it was enqueued. */
  headerIfFirst: Header | undefined
  /** The key's existing value, if the session was already in the queue. */
  earlierValue: Buffer | undefined

  private constructor(session: Session<Namespace>, name: string) {
    this.#session = session
    this.#prefix = queuePrefix(name)
    this.key = this.#prefix + session.leaseId.toString(16)
  }

  /** Adds the session to the end of the queue, unless it is already queued. A failure leaves no key behind. */
  static async enqueue(
    session: Session<Namespace>,
    name: string,
    value: Bytes,
    signal?: AbortSignal,
  ): Promise<QueueEntry> {
    signal?.throwIfAborted()
    const entry = new QueueEntry(session, name)
    try {
      await entry.#enqueue(value, signal)
      return entry
    } catch (error) {
      await entry.abandon()
      throw error
    }
  }

  get #queueKey(): QueueKey {
    return getQueueKey(this.#session, this.key)
  }

  async #enqueue(value: Bytes, signal: AbortSignal | undefined): Promise<void> {
    await this.#queueKey.claim(this, signal)
    const { header, succeeded, results } = await this.#writeKey(value, signal)
    const [own, oldest] = results.map((result) => (result.kind === 'get' ? result.kvs[0] : undefined))
    this.revision = succeeded ? header.revision : (own?.createRevision ?? 0)
    this.earlierValue = own?.value
    const isData = oldest !== undefined && !isQueued(oldest)
    const head = isData ? await readQueue(this.#session.client, this.#prefix, { signal }) : { header, kv: oldest }
    if (head.kv?.createRevision === this.revision) this.headerIfFirst = head.header
  }

  /** Retries here instead of in the transport, because the key must know about every attempt that may still be applied. */
  async #writeKey(value: Bytes, signal: AbortSignal | undefined): Promise<TxnResult> {
    const { client, leaseId } = this.#session
    const head = op.get(this.#prefix, { ...oldestFirst, limit: 1 })
    const txn = {
      compare: [compare.createRevision(this.key, '=', 0)],
      success: [op.put(this.key, value, { leaseId }), head],
      failure: [op.get(this.key), head],
    }
    for (let attempt = 1; ; attempt++) {
      try {
        return await client.kv.txn(txn, { signal, idempotent: true, triesMax: 1 })
      } catch (error) {
        if (signal?.aborted || isTransient(error)) this.#queueKey.noteUnknownWrite()
        if (!isUnavailable(error) || attempt === enqueueAttemptsMax) throw error
      }
      await sleep(realClock, retryDelayMs(attempt), signal)
    }
  }

  /**
   * Waits until this entry is at the head of the queue, also during outages.
   * @returns the header of a read that confirmed that the key still exists
   * @throws SessionExpired if the key has been deleted, or the signal's reason
   */
  async waitForTurn(signal: AbortSignal | undefined): Promise<Header> {
    if (this.headerIfFirst !== undefined) return this.headerIfFirst
    const { client, lost } = this.#session
    using scope = new AbortScope(signal, lost)
    const stopped = scope.signal
    const before = { order: 'descending', maxCreateRevision: this.revision - 1, signal: stopped } as const
    try {
      for (;;) {
        const { header, kv: ahead } = await outlastOutage(stopped, () => readQueue(client, this.#prefix, before))
        if (ahead === undefined) break
        await waitForEvent(client, ahead.key, 'delete', header.revision + 1, stopped)
      }
      const header = await outlastOutage(stopped, () => this.confirm(stopped))
      if (header === undefined) throw new SessionExpired()
      return header
    } catch (error) {
      throw lost.aborted && signal?.aborted !== true ? new SessionExpired({ cause: lost.reason }) : error
    }
  }

  /** Returns the header of a read that found this entry's key, or undefined if the key has been deleted. */
  async confirm(signal?: AbortSignal): Promise<Header | undefined> {
    const { header, kvs } = await this.#session.client.kv.get(this.key, { signal })
    return kvs[0]?.createRevision === this.revision ? header : undefined
  }

  /** Removes the session from the queue, at any position. */
  async leave(): Promise<Header> {
    try {
      return await this.#queueKey.release(this)
    } catch (error) {
      throw recaptureCallers(error)
    }
  }

  /** Removes the session from the queue after an error, unless another call still needs the place. Never rejects. */
  abandon(): Promise<void> {
    return this.#queueKey.withdraw(this)
  }

  /** A transaction comparison that is true as long as this entry's key exists with its original create revision. */
  stillExists() {
    return compare.createRevision(this.key, '=', this.revision)
  }
}
