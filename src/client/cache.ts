/** A local copy of all keys under a prefix, which a watch keeps up to date. */

import { hasReason } from '../rules/errors.ts'
import { checkArgument, must, type OptionRules } from './arguments.ts'
import { AbortScope, type BackgroundOptions, createReporter, repeatUntilAborted } from './background.ts'
import { type CacheChange, ChangeQueue } from './change-queue.ts'
import { WatchCanceled } from './errors.ts'
import type { KeyValue } from './keys.ts'
import type { Namespace } from './namespace.ts'
import { monitorRules, type OutageMonitor, type OutageOptions } from './outages.ts'
import { decodeJson, quoteKey } from './values.ts'
import { toWatchEvents } from './watch.ts'

export interface CacheOptions extends BackgroundOptions, OutageOptions {
  /**
   * Called for each value that changes after the initial load, once all changes of its revision are applied. If it returns
   * a promise, the next call waits for that promise, while the cache itself stays current. Once 1,000 changes are waiting,
   * further changes to one key are merged into one call.
   */
  readonly onChange?: ((change: CacheChange) => unknown) | undefined
}

export const cacheRules: OptionRules<CacheOptions> = {
  onChange: must.function,
  ...monitorRules,
}

/**
 * Always holds the keys as they were at one revision, which may lag behind the cluster. During an outage it keeps its
 * last contents. If the revisions that it has missed are compacted, or the cluster was restored, it reloads the prefix and
 * calls `onChange` for the differences. Keys include the prefix, and keys and values are decoded as UTF-8. Reading a closed
 * cache throws, because its contents would never change again.
 */
export class Cache implements Iterable<[string, string]>, AsyncDisposable {
  readonly #client: Namespace
  readonly #prefix: string
  readonly #scope: AbortScope
  readonly #changes: ChangeQueue | undefined
  readonly #report: (error: unknown) => void
  #values = new Map<string, string>()
  #revision = 0
  #lastWrite: Pick<KeyValue, 'key' | 'modRevision'> | undefined
  #done: Promise<void> | undefined

  private constructor(client: Namespace, prefix: string, options: CacheOptions, scope: AbortScope) {
    this.#client = client
    this.#prefix = prefix
    this.#scope = scope
    this.#report = createReporter(`cache ${quoteKey(prefix)}`, options)
    this.#changes = options.onChange && new ChangeQueue(options.onChange, this.#report, scope.signal)
  }

  /** @internal Resolves once the keys are loaded. */
  static async open(client: Namespace, prefix: string, options: CacheOptions, clientClosed: AbortSignal) {
    const cache = new Cache(client, prefix, options, new AbortScope(clientClosed, options.signal))
    try {
      await cache.#load()
    } catch (error) {
      await cache.close()
      throw error
    }
    cache.#done = cache.#maintain(options)
    return cache
  }

  /** The revision of the cluster that the contents reflect. */
  get revision(): number {
    return this.#revision
  }

  get size(): number {
    return this.#contents.size
  }

  /** @throws RangeError if the key is outside the prefix */
  get(key: string): string | undefined {
    if (!checkArgument('key', key, must.string).startsWith(this.#prefix)) {
      throw new RangeError(`the key ${quoteKey(key)} must start with the cache's prefix ${quoteKey(this.#prefix)}`)
    }
    return this.#contents.get(key)
  }

  getJson<T = unknown>(key: string): T | undefined {
    return decodeJson(key, this.get(key))
  }

  has(key: string): boolean {
    return this.get(key) !== undefined
  }

  keys(): IterableIterator<string> {
    return this.#contents.keys()
  }

  values(): IterableIterator<string> {
    return this.#contents.values()
  }

  entries(): IterableIterator<[string, string]> {
    return this.#contents.entries()
  }

  [Symbol.iterator](): IterableIterator<[string, string]> {
    return this.entries()
  }

  /** Stops the watch. */
  async close(): Promise<void> {
    this.#scope.abort()
    await this.#done
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  get #contents(): ReadonlyMap<string, string> {
    const { aborted, reason } = this.#scope.signal
    if (aborted) throw new Error(`the cache of ${quoteKey(this.#prefix)} is closed: open a new one`, { cause: reason })
    return this.#values
  }

  #maintain(options: CacheOptions): Promise<void> {
    const { signal } = this.#scope
    const { onOutage, onRecovery, onError } = options
    const outages = this.#client.monitorOutages({ onOutage, onRecovery, onError, signal })
    const report = (error: unknown): void => {
      outages.noteFailure(error)
      this.#report(error)
    }
    let loaded = true
    return repeatUntilAborted(signal, report, async (recovered) => {
      if (!loaded) await this.#reload()
      loaded = false
      try {
        await this.#follow(outages, recovered)
      } catch (error) {
        // A compaction is routine: the next step reloads the keys.
        if (!(error instanceof WatchCanceled) || error.compactRevision === 0) throw error
      }
    })
  }

  /** Applies watch events. Without `requireLeader`, a partitioned member would send no events and no error. */
  async #follow(outages: OutageMonitor, onProgress: () => void): Promise<void> {
    const watch = this.#client.watch(this.#prefix, {
      prefix: true,
      startRevision: this.#revision + 1,
      progressNotify: true,
      fragment: true,
      requireLeader: true,
      signal: this.#scope.signal,
    })
    let connections = 0
    for await (const { created, events } of watch.wire((error) => outages.noteFailure(error))) {
      if (created) {
        // A quiet watch advances without delivering batches.
        this.#revision = watch.nextRevision - 1
        if (++connections > 1 && !(await this.#checkHistory())) return
        outages.noteSuccess()
        continue
      }
      onProgress()
      const changes = events.flatMap(toWatchEvents).map(({ kind, kv }) => {
        if (kind === 'put') this.#noteWrite(kv)
        const key = kv.key.toString()
        const change = { key, value: kind === 'put' ? kv.value.toString() : undefined, previous: this.#values.get(key) }
        if (change.value === undefined) this.#values.delete(key)
        else this.#values.set(key, change.value)
        return change
      })
      this.#revision = watch.nextRevision - 1
      for (const change of changes) this.#changes?.add(change)
    }
  }

  /**
   * Checks after a reconnect that the cluster still has the history that the cache was built from. A cluster that was
   * restored or recreated may have passed the cache's revision already, so the revision alone proves nothing.
   * @returns false if that history has been compacted
   * @throws Error if the history differs
   */
  async #checkHistory(): Promise<boolean> {
    const { kv } = this.#client
    const options = { revision: this.#revision, signal: this.#scope.signal }
    const { key, modRevision } = this.#lastWrite ?? {}
    try {
      const { count } = await kv.get(this.#prefix, { ...options, prefix: true, countOnly: true })
      const expected = key && this.#values.get(key.toString())
      const [found] = key === undefined || expected === undefined ? [] : (await kv.get(key, options)).kvs
      const hasLastWrite =
        expected === undefined || (found?.modRevision === modRevision && found?.value.toString() === expected)
      if (count === this.#values.size && hasLastWrite) return true
    } catch (error) {
      if (hasReason(error, 'Compacted')) return false
      if (!hasReason(error, 'FutureRevision')) throw error
    }
    throw new Error(`the cluster no longer has the data of revision ${this.#revision}: reloading the cache`)
  }

  #noteWrite({ key, modRevision }: KeyValue): void {
    // Copy the key, because it shares memory with the response.
    if (modRevision > (this.#lastWrite?.modRevision ?? 0)) this.#lastWrite = { key: Buffer.from(key), modRevision }
  }

  async #reload(): Promise<void> {
    const before = this.#values
    await this.#load()
    for (const [key, previous] of before) {
      if (!this.#values.has(key)) this.#changes?.add({ key, value: undefined, previous })
    }
    for (const [key, value] of this.#values) this.#changes?.add({ key, value, previous: before.get(key) })
  }

  /** Replaces the contents in one step, so that readers never see a partial load. */
  async #load(): Promise<void> {
    const values = new Map<string, string>()
    let revision = 0
    this.#lastWrite = undefined
    try {
      const options = { requireLeader: true, signal: this.#scope.signal }
      for await (const { header, kvs } of this.#client.kv.pages(this.#prefix, options)) {
        revision ||= header.revision
        for (const kv of kvs) {
          values.set(kv.key.toString(), kv.value.toString())
          this.#noteWrite(kv)
        }
      }
    } catch (error) {
      if (hasReason(error, 'Compacted')) return this.#load()
      throw error
    }
    this.#values = values
    this.#revision = revision
  }
}
