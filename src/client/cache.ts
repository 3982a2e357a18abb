/** A local copy of all keys under a prefix, which a watch keeps up to date. */
import { RequestError } from '../base/errors.ts'
import { checkArgument, must, type OptionRules } from './arguments.ts'
import { AbortScope, type BackgroundOptions, createReporter, invokeCallback, repeatUntilAborted } from './background.ts'
import { WatchCanceled } from './errors.ts'
import type { Namespace } from './namespace.ts'
import { decodeJson, quoteKey } from './values.ts'

export interface CacheChange {
  readonly key: string
  /** Undefined if the key was deleted. */
  readonly value: string | undefined
  /** Undefined if the key was created. */
  readonly previous: string | undefined
}

export interface CacheOptions extends BackgroundOptions {
  /** Called for each value that changes after the initial load, once all changes of its revision are applied. */
  readonly onChange?: ((change: CacheChange) => void) | undefined
}

export const cacheRules: OptionRules<CacheOptions> = {
  onChange: must.function,
  onError: must.function,
  signal: must.signal,
}

/**
 * Always holds the keys as they were at one revision, which may lag behind the cluster. During an outage it keeps its
 * last contents. Keys include the prefix, and keys and values are decoded as UTF-8. Reading a closed cache throws,
 * because its contents would never change again.
 */
export class Cache implements Iterable<[string, string]>, AsyncDisposable {
  readonly #client: Namespace
  readonly #prefix: string
  readonly #scope: AbortScope
  readonly #onChange: CacheOptions['onChange']
  readonly #report: (error: unknown) => void
  #values = new Map<string, string>()
  #revision = 0
  #done: Promise<void> | undefined

  private constructor(client: Namespace, prefix: string, options: CacheOptions, scope: AbortScope) {
    this.#client = client
    this.#prefix = prefix
    this.#scope = scope
    this.#onChange = options.onChange
    this.#report = createReporter(`cache ${quoteKey(prefix)}`, options)
  }

  /** Resolves once the keys are loaded. */
  static async open(client: Namespace, prefix: string, options: CacheOptions, clientClosed: AbortSignal) {
    const cache = new Cache(client, prefix, options, new AbortScope(clientClosed, options.signal))
    try {
      await cache.#load()
    } catch (error) {
      await cache.close()
      throw error
    }
    cache.#done = cache.#maintain()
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

  #maintain(): Promise<void> {
    let loaded = true
    return repeatUntilAborted(this.#scope.signal, this.#report, async (recovered) => {
      if (!loaded) await this.#reload()
      loaded = false
      try {
        await this.#follow(recovered)
      } catch (error) {
        // A compaction is routine: the next step reloads the keys.
        if (!(error instanceof WatchCanceled) || error.compactRevision === 0) throw error
      }
    })
  }

  /** Applies watch events. Without `requireLeader`, a partitioned member would send no events and no error. */
  async #follow(onProgress: () => void): Promise<void> {
    const watch = this.#client.watch(this.#prefix, {
      prefix: true,
      startRevision: this.#revision + 1,
      progressNotify: true,
      fragment: true,
      requireLeader: true,
      signal: this.#scope.signal,
    })
    for await (const { events } of watch) {
      onProgress()
      const changes = events.map(({ kind, kv }) => {
        const key = kv.key.toString()
        const change = { key, value: kind === 'put' ? kv.value.toString() : undefined, previous: this.#values.get(key) }
        if (change.value === undefined) this.#values.delete(key)
        else this.#values.set(key, change.value)
        return change
      })
      this.#revision = watch.nextRevision - 1
      for (const change of changes) this.#notify(change)
    }
  }

  async #reload(): Promise<void> {
    const before = this.#values
    await this.#load()
    for (const [key, previous] of before) if (!this.#values.has(key)) this.#notify({ key, value: undefined, previous })
    for (const [key, value] of this.#values) this.#notify({ key, value, previous: before.get(key) })
  }

  /** Replaces the contents in one step, so that readers never see a partial load. */
  async #load(): Promise<void> {
    const values = new Map<string, string>()
    let revision = 0
    try {
      const options = { requireLeader: true, signal: this.#scope.signal }
      for await (const { header, kvs } of this.#client.kv.pages(this.#prefix, options)) {
        revision ||= header.revision
        for (const { key, value } of kvs) values.set(key.toString(), value.toString())
      }
    } catch (error) {
      if (error instanceof RequestError && error.reason === 'Compacted') return this.#load()
      throw error
    }
    this.#values = values
    this.#revision = revision
  }

  #notify(change: CacheChange): void {
    if (change.value === change.previous || this.#scope.signal.aborted) return
    invokeCallback(() => this.#onChange?.(change), this.#report)
  }
}
