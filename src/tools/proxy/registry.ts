import type { Client } from '../../client/client.ts'
import { realClock, sleep, whenAborted } from '../../platform/io/clock.ts'
import type { Log } from '../../protocols/api/calls/service.ts'

export interface ProxyRegistryOptions {
  readonly client: Client
  /** Includes the namespace, if any. */
  readonly prefix: string
  /** The address that clients should dial. */
  readonly address: string
  /** Human-readable name of this proxy. */
  readonly name: string
  readonly ttlSeconds: number
  readonly log: Log
}

export interface RegisteredProxy {
  readonly name: string
  readonly address: string
}

const retryMs = 1_000

/** Registers this proxy under `--resolver-prefix` with a lease, and tracks the other proxies registered there. */
export class ProxyRegistry {
  readonly #options: ProxyRegistryOptions
  readonly #closed = new AbortController()
  readonly #known = new Map<string, RegisteredProxy>()
  readonly #done: Promise<unknown>

  constructor(options: ProxyRegistryOptions) {
    this.#options = options
    this.#done = Promise.all([
      this.#retryUntilClosed('register this proxy', () => this.#register()),
      this.#retryUntilClosed('watch the other proxies', () => this.#watch()),
    ])
  }

  /** All registered proxies, including this one. Empty until the cluster has responded. */
  get proxies(): readonly RegisteredProxy[] {
    return [...this.#known.values()]
  }

  /** Deregisters this proxy. */
  async close(): Promise<void> {
    this.#closed.abort()
    await this.#done
  }

  /** Runs `task` until the registry is closed, restarting it whenever it returns or fails. */
  async #retryUntilClosed(what: string, task: () => Promise<void>): Promise<void> {
    const { signal } = this.#closed
    while (!signal.aborted) {
      try {
        await task()
      } catch (error) {
        if (!signal.aborted) this.#options.log.warn(`cannot ${what}; retrying`, { error })
      }
      await sleep(realClock, retryMs, signal)
    }
  }

  async #register(): Promise<void> {
    const { client, prefix, address, name, ttlSeconds, log } = this.#options
    const { signal } = this.#closed
    await using session = await client.session({ ttlSeconds, signal })
    const value = JSON.stringify({ Op: 0, Addr: address, Metadata: JSON.stringify({ name }) })
    await client.kv.put(`${prefix}/${address}`, value, { leaseId: session.leaseId, signal })
    log.info('registered session with lease', { addr: address, 'lease-ttl': ttlSeconds })
    await whenAborted(AbortSignal.any([session.lost, signal]))
    if (!signal.aborted) log.warn('session expired; possible network partition or server restart')
  }

  async #watch(): Promise<void> {
    const { client, prefix } = this.#options
    const { signal } = this.#closed
    const { header, kvs } = await client.kv.get(`${prefix}/`, { prefix: true, signal })
    this.#known.clear()
    for (const { key, value } of kvs) this.#put(String(key), value)
    const startRevision = header.revision + 1
    for await (const { events } of client.watch(`${prefix}/`, { prefix: true, startRevision, signal })) {
      for (const { kind, kv } of events) {
        if (kind === 'put') this.#put(String(kv.key), kv.value)
        else this.#known.delete(String(kv.key))
      }
    }
  }

  /** Ignores values under the prefix that are not in the registration format. */
  #put(key: string, value: Buffer): void {
    try {
      const { Addr: address, Metadata: metadata } = JSON.parse(String(value)) as { Addr?: unknown; Metadata?: unknown }
      const { name = '' } = JSON.parse(String(metadata)) as { name?: string }
      if (typeof address === 'string') this.#known.set(key, { name: String(name), address })
    } catch (error) {
      this.#options.log.warn('unmarshal endpoint update failed', { key, error })
    }
  }
}
