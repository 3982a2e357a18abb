/**
 * A queue of waiting sessions, which underlies both locks and elections.
 *
 * Each session has one key, `<name>/<lease id in hex>`, and the keys are ordered by create revision. The oldest key is
 * the head of the queue. Every other session watches only the key directly before its own, so a deletion wakes one
 * session instead of all. The key layout matches etcd's Go client, so sessions of both clients can share a queue.
 */
import { realClock, sleep } from '../platform/io/clock.ts'
import { AbortScope } from './background.ts'
import { codeOf, isTransient, SessionExpired, WatchCanceled } from './errors.ts'
import type { Header } from './header.ts'
import type { Bytes } from './keys.ts'
import type { Namespace } from './namespace.ts'
import { retryDelayMs } from './retry.ts'
import type { Session } from './session.ts'
import { compare, op } from './txn.ts'

/** Returns the prefix of all keys in a queue. */
export function queuePrefix(name: string): string {
  return `${name}/`
}

/** Read options that select the head of a queue, given the queue's prefix. */
export const oldestKeyOnly = { prefix: true, sortBy: 'createRevision', order: 'ascending', limit: 1 } as const

export class QueueEntry {
  readonly #session: Session<Namespace>
  readonly #prefix: string
  readonly key: string
  /** The create revision of the key, which determines the position in the queue. */
  readonly revision: number
  /** True if this entry was at the head of the queue when it was enqueued. */
  readonly first: boolean
  /** The key's existing value, if the session was already in the queue. */
  readonly earlierValue: Buffer | undefined
  readonly header: Header

  private constructor(
    session: Session<Namespace>,
    prefix: string,
    fields: Pick<QueueEntry, 'key' | 'revision' | 'first' | 'earlierValue' | 'header'>,
  ) {
    this.#session = session
    this.#prefix = prefix
    this.key = fields.key
    this.revision = fields.revision
    this.first = fields.first
    this.earlierValue = fields.earlierValue
    this.header = fields.header
  }

  /** Adds the session to the end of the queue, unless it is already queued. */
  static async enqueue(
    session: Session<Namespace>,
    name: string,
    value: Bytes,
    signal?: AbortSignal,
  ): Promise<QueueEntry> {
    const prefix = queuePrefix(name)
    const key = prefix + session.leaseId.toString(16)
    const head = op.get(prefix, oldestKeyOnly)
    const { header, succeeded, results } = await session.client.kv.txn(
      {
        compare: [compare.createRevision(key, '=', 0)],
        success: [op.put(key, value, { leaseId: session.leaseId }), head],
        failure: [op.get(key), head],
      },
      { signal },
    )
    const [own, oldest] = results.map((result) => (result.kind === 'get' ? result.kvs[0] : undefined))
    const revision = succeeded ? header.revision : (own?.createRevision ?? 0)
    const first = oldest === undefined || oldest.createRevision === revision
    return new QueueEntry(session, prefix, { key, revision, first, earlierValue: own?.value, header })
  }

  /**
   * Waits until this entry is at the head of the queue.
   * @returns the header of a read that confirmed that the key still exists
   * @throws SessionExpired if the key has been deleted, or the signal's reason
   */
  async waitForTurn(signal: AbortSignal | undefined): Promise<Header> {
    const { client, lost } = this.#session
    using scope = new AbortScope(signal, lost)
    const stopped = scope.signal
    try {
      for (;;) {
        const { header, kvs } = await client.kv.get(this.#prefix, {
          prefix: true,
          sortBy: 'createRevision',
          order: 'descending',
          limit: 1,
          maxCreateRevision: this.revision - 1,
          signal: stopped,
        })
        const [ahead] = kvs
        if (ahead === undefined) break
        await waitForDeletion(client, ahead.key, header.revision + 1, stopped)
      }
      const { header, kvs } = await client.kv.get(this.key, { signal: stopped })
      if (kvs[0]?.createRevision !== this.revision) throw new SessionExpired()
      return header
    } catch (error) {
      throw lost.aborted && signal?.aborted !== true ? new SessionExpired({ cause: lost.reason }) : error
    }
  }

  /** Removes this entry from the queue, at any position. */
  async leave(): Promise<Header> {
    const { header } = await this.#session.client.kv.txn({
      compare: [this.stillExists()],
      success: [op.delete(this.key)],
    })
    return header
  }

  /** Best-effort removal after another error. If it fails, the key is deleted with the session's lease. */
  async abandon(): Promise<void> {
    if (this.#session.lost.aborted) return
    try {
      await this.leave()
    } catch (error) {
      if (codeOf(error) === undefined) throw error
    }
  }

  /** A transaction comparison that is true as long as this entry's key exists with its original create revision. */
  stillExists() {
    return compare.createRevision(this.key, '=', this.revision)
  }
}

/**
 * Resolves when the key has been deleted, even across outages and compactions.
 * @param from the first revision at which the deletion may have happened
 * @throws the signal's reason
 */
export async function waitUntilDeleted(
  client: Namespace,
  key: Bytes,
  from: number,
  signal: AbortSignal,
): Promise<void> {
  let revision = from
  for (let attempt = 1; !(await waitForDeletion(client, key, revision, signal)); attempt++) {
    try {
      const { header, count } = await client.kv.get(key, { countOnly: true, signal })
      if (count === 0) return
      revision = header.revision + 1
    } catch (error) {
      if (!isTransient(error)) throw error
      await sleep(realClock, retryDelayMs(attempt), signal)
    }
  }
}

/** Returns true once the key is deleted, or false if `from` is compacted and the caller must read the key again. */
async function waitForDeletion(client: Namespace, key: Bytes, from: number, signal: AbortSignal): Promise<boolean> {
  try {
    for await (const { events } of client.watch(key, { startRevision: from, without: 'puts', signal })) {
      if (events.length > 0) return true
    }
  } catch (error) {
    if (!(error instanceof WatchCanceled) || error.compactRevision === 0) throw error
  }
  signal.throwIfAborted()
  return false
}
