/**
 * Caches objects of one kind in the library's `ListWatch`, and adds what client-go's reflector has and `ListWatch` lacks: paged
 * lists, and a backoff that only failures increase. After a failure the informer lists again. If the API server only throttled the watch
 * or refused the connection, the informer resumes the watch instead, because a list is far more expensive for the API server.
 */
import {
  type KubernetesListObject,
  type KubernetesObject,
  ListWatch,
  type V1Status,
  type Watch,
} from '@kubernetes/client-node'
import { backOffMs } from '../../../base/back-off.ts'
import type { Clock, Timer } from '../../../platform/io/clock.ts'
import type { Entropy } from '../../../platform/io/entropy.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { ApiError } from '../../api/api-error.ts'
import type { ApiConnection } from './api-connection.ts'
import type { RequestName, Selectors, WatchName } from './api-requests.ts'

export interface InformerOptions<T, Cached> {
  readonly api: Pick<ApiConnection, 'call' | 'watch'>
  readonly list: RequestName
  readonly watch: WatchName
  readonly selectors?: Selectors
  /** Converts an object for the cache. Returns undefined for an object of another workload, whose changes are ignored. */
  readonly toCached: (object: T) => Cached | undefined
  readonly onChange: () => void
  readonly clock: Clock
  readonly entropy: Entropy
  readonly logger: Logger
}

type WatchEvent<T> =
  | { readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK'; readonly object: T }
  | { readonly type: 'ERROR'; readonly object: V1Status }

/** The metadata that `ListWatch` needs, and the converted object. */
type Entry<Cached> = KubernetesObject & { readonly value: Cached | undefined }

/** A watch that closes sooner counts as failed, even without an error. */
const shortWatchMs = 1_000
const maxBackoffMs = 30_000
/** client-go's page size. Only one page of full objects is in memory at a time. */
const pageSize = 500
/** The result of a watch after which `ListWatch` lists again. */
const gone = { code: 410 }
/** `ListWatch` would wait for up to 30 seconds after each watch without events, and the controller would see no change meanwhile. */
const withoutDelay = { delayFn: (): Promise<void> => Promise.resolve() }

export class Informer<T extends KubernetesObject, Cached> {
  readonly #options: InformerOptions<T, Cached>
  #selectors: Selectors | undefined
  /** The latest cache that holds a complete list. */
  #cache: ListWatch<Entry<Cached>> | undefined
  #listed = false
  #failures = 0
  #retryTimer: Timer | undefined
  /** Undefined while the informer is stopped. */
  #running: AbortController | undefined

  constructor(options: InformerOptions<T, Cached>) {
    this.#options = options
    this.#selectors = options.selectors
  }

  /** True once a complete list has been loaded into the cache. */
  get listed(): boolean {
    return this.#listed
  }

  get all(): Cached[] {
    return this.#cache?.list().flatMap(({ value }) => (value === undefined ? [] : [value])) ?? []
  }

  start(): void {
    const running = new AbortController()
    const { signal } = running
    const { onChange } = this.#options
    this.#running = running
    // `ListWatch` starts a watch as soon as it has applied a list.
    const watch: Watch['watch'] = async (_path, { resourceVersion }, deliver, done) => {
      if (signal.aborted) return running
      this.#cache = cache
      if (!this.#listed) {
        this.#listed = true
        onChange()
      }
      this.#watch(String(resourceVersion), deliver, signal).then(
        () => done(null),
        (error: unknown) => {
          if (isOverload(error)) this.#retry(error, 'watch', signal, () => done(null))
          else this.#retry(error, 'list', signal, () => done(gone))
        },
      )
      // `ListWatch` aborts this controller after each watch, so it cannot be the informer's own.
      return new AbortController()
    }
    const load = (): Promise<KubernetesListObject<Entry<Cached>>> => this.#list(signal)
    const cache = new ListWatch('', { watch } as Watch, load, false, undefined, undefined, withoutDelay)
    const list = (): void => void cache.start() // never rejects: a failed list is an `error` event
    cache.on('change', onChange)
    cache.on('error', (error: unknown) => this.#retry(error, 'list', signal, list))
    list()
  }

  stop(): void {
    this.#running?.abort(new Error('the informer was stopped'))
    this.#running = undefined
    this.#retryTimer?.cancel()
  }

  /** Switches a running informer to another label selector. `listed` is false until the new list is complete. */
  select(labelSelector: string): void {
    if (this.#running === undefined || labelSelector === this.#selectors?.labelSelector) return
    this.stop()
    this.#selectors = { ...this.#selectors, labelSelector }
    this.#listed = false
    this.start()
  }

  #retry(error: unknown, next: 'list' | 'watch', signal: AbortSignal, run: () => void): void {
    if (signal.aborted) return
    const { clock, entropy, logger, watch } = this.#options
    const delayMs = backOffMs(this.#failures++, 1000, maxBackoffMs, entropy.below(1000) / 1000)
    logger.warn('a list or watch failed; retrying', { watch, error, next, 'next-in-ms': Math.round(delayMs) })
    this.#retryTimer = clock.setTimer(delayMs, run)
  }

  async #list(signal: AbortSignal): Promise<KubernetesListObject<Entry<Cached>>> {
    const { api, list } = this.#options
    const items: Entry<Cached>[] = []
    for (let token: string | undefined; ;) {
      const request = { ...this.#selectors, limit: pageSize, ...(token && { _continue: token }), signal }
      const page = await api.call<KubernetesListObject<T>>(list, request)
      signal.throwIfAborted()
      items.push(
        ...(page.items ?? []).map((object) => this.#toEntry(object)).filter(({ value }) => value !== undefined),
      )
      // StatefulSets come from the untyped client, but they are selected by name and so have one page.
      token = page.metadata?._continue
      if (!token) return { ...page, items }
    }
  }

  async #watch(
    resourceVersion: string,
    deliver: (type: string, entry: Entry<Cached>) => void,
    signal: AbortSignal,
  ): Promise<void> {
    const { api, watch, clock } = this.#options
    const startMs = clock.monotonicMs()
    await api.watch<WatchEvent<T>>(watch, { ...this.#selectors, resourceVersion }, signal, ({ type, object }) => {
      if (type === 'ERROR') throw new ApiError(object.code ?? 0, object.message ?? '')
      if (signal.aborted) return
      const entry = this.#toEntry(object, type === 'ADDED' || type === 'MODIFIED')
      // Deleting an object that is not cached only advances the resource version.
      deliver(entry.value === undefined && type !== 'BOOKMARK' ? 'DELETED' : type, entry)
    })
    if (clock.monotonicMs() - startMs < shortWatchMs) throw new Error('the API server closed the watch at once')
    this.#failures = 0
  }

  #toEntry(object: T, exists = true): Entry<Cached> {
    const { name = '', resourceVersion = '' } = object.metadata ?? {}
    return { metadata: { name, resourceVersion }, value: exists ? this.#options.toCached(object) : undefined }
  }
}

/** True if the API server is throttling or restarting. The resource version is then still valid. */
function isOverload(error: unknown): boolean {
  if (error instanceof ApiError) return error.code === 429 || error.retryAfterMs !== undefined
  return error instanceof Error && 'code' in error && error.code === 'ECONNREFUSED'
}
