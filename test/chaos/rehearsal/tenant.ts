/** An application of the TypeScript client. It holds a lease, contends for a lock and watches a prefix. */
import assert from 'node:assert/strict'
import { type Client, type Lock, op, type Session, WatchCanceled } from '../../../src/client/index.ts'
import { watchedPrefix } from '../watcher.ts'
import { tenantLogin } from './credentials.ts'
import { advance, type WatchPosition } from './history.ts'
import type { Site } from './site.ts'

export const lockName = `${watchedPrefix}lock`
/** Only the lock's holder writes this key. */
export const guardedKey = `${watchedPrefix}guarded`
export const watchersPerTenant = 5
const holdMs = 50
const lockPauseMs = 1_500

export interface TenantStatus {
  /** The number of writes under the lock. */
  readonly locks: number
  readonly watchers: readonly WatchPosition[]
}

export interface Tenant {
  readonly name: string
  status(): Promise<TenantStatus>
  stopWatchers(): Promise<void>
  /** Resumes every watcher at its position, on a new connection. */
  startWatchers(): Promise<void>
}

export interface TenantOptions {
  readonly start: WatchPosition
  readonly ttlSeconds: number
}

/** Every operation leaves a quorum that all clients can reach, so nothing excuses a lost lease. */
export function lostLeaseError(tenant: string, ttlSeconds: number): Error {
  return new Error(`${tenant} lost a lease of ${ttlSeconds} s while it could reach a quorum`)
}

export class TypeScriptTenant implements Tenant {
  readonly name: string
  readonly #site: Site
  readonly #endpoints: readonly string[]
  readonly #positions: WatchPosition[]
  #locks = 0
  #stopWatchers = async (): Promise<void> => undefined

  /** @param turn selects the first endpoint, so that every member has a tenant */
  constructor(site: Site, turn: number, options: TenantOptions) {
    const { scope, urls } = site
    this.name = `TypeScript tenant ${turn + 1}`
    this.#site = site
    this.#endpoints = [...urls.slice(turn), ...urls.slice(0, turn)]
    this.#positions = Array<WatchPosition>(watchersPerTenant).fill(options.start)
    const client = scope.use(this.#connect())
    scope.defer(() => this.stopWatchers())
    scope.repeat(0, () => this.#holdSession(client, options.ttlSeconds))
  }

  async status(): Promise<TenantStatus> {
    return { locks: this.#locks, watchers: [...this.#positions] }
  }

  stopWatchers(): Promise<void> {
    return this.#stopWatchers()
  }

  async startWatchers(): Promise<void> {
    const client = this.#connect()
    const stopped = new AbortController()
    const watching = Promise.all(this.#positions.map((_, i) => this.#watch(client, i, stopped.signal))).catch(
      (cause: unknown) => {
        const what = cause instanceof WatchCanceled ? 'was canceled' : 'failed'
        this.#site.scope.fail(new Error(`a watch of ${this.name} ${what}`, { cause }))
      },
    )
    this.#stopWatchers = async () => {
      stopped.abort()
      await watching
      client.close()
    }
  }

  #connect(): Client {
    return this.#site.credentials.connect('tenant', { endpoints: this.#endpoints, credentials: tenantLogin })
  }

  async #watch(client: Client, i: number, signal: AbortSignal): Promise<void> {
    let position = this.#positions[i] as WatchPosition
    const watch = client.watch(watchedPrefix, { prefix: true, startRevision: position.revision + 1, signal })
    for await (const { events } of watch) {
      for (const { kind, kv } of events) {
        position = advance(position, `${kv.modRevision} ${kind} ${kv.key}${kind === 'put' ? `=${kv.value}` : ''}`)
      }
      this.#positions[i] = position
    }
  }

  /** Takes the lock again and again, until the session's lease is lost. */
  async #holdSession(client: Client, ttlSeconds: number): Promise<void> {
    const { scope } = this.#site
    const session: Session = await scope.until(`${this.name} has a session`, () => client.session({ ttlSeconds }))
    session.lost.addEventListener('abort', () => scope.fail(lostLeaseError(this.name, ttlSeconds)))
    for (; !session.lost.aborted; await scope.pause(lockPauseMs)) {
      // A failed call is no violation. The rehearsal checks that the count of successful writes keeps rising.
      const lock = await session
        .mutex(lockName)
        .lock()
        .catch(() => undefined)
      if (lock === undefined) continue
      await this.#writeUnderLock(client, lock)
      // Keeping the key would let a delayed write of this turn take effect in the next one.
      await scope.until(`${this.name} unlocks`, () => session.lost.aborted || lock.unlock().then(() => true))
    }
  }

  /** Reads the guarded key and then writes it. No other client may have written the key in between. */
  async #writeUnderLock(client: Client, lock: Lock): Promise<void> {
    const before = await client.kv.get(guardedKey).catch(() => undefined)
    if (before === undefined) return
    await this.#site.scope.pause(holdMs)
    const txn = { compare: [lock.heldComparison()], success: [op.put(guardedKey, 'typescript', { prevKv: true })] }
    const [put] = (await client.kv.txn(txn).catch(() => undefined))?.results ?? []
    if (put?.kind !== 'put') return
    const read = before.kvs[0]?.modRevision
    const replaced = put.prevKv?.modRevision
    assert.ok(read === replaced, `${this.name} held the lock and read revision ${read}, but replaced ${replaced}`)
    this.#locks++
  }
}
