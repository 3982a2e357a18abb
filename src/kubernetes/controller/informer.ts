/**
 * Caches objects of one kind, as client-go's reflector does: a paged list, then consecutive watches, each starting at
 * the resource version where the previous one stopped. After a failure, the informer backs off exponentially and lists
 * again. If the API server only throttled the watch or refused the connection, the informer resumes the watch instead,
 * because a list is far more expensive for the API server.
 */
import type { KubernetesListObject, KubernetesObject, V1ListMeta, V1Status } from '@kubernetes/client-node'
import { backOffMs } from '../../base/back-off.ts'
import type { Clock, Timer } from '../../platform/io/clock.ts'
import type { Entropy } from '../../platform/io/entropy.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { type ApiConnection, ApiError, type ApiRequest } from './api-connection.ts'
import type { KubeCallName } from './kube-calls.ts'

export interface InformerOptions<T, Cached> {
  readonly api: Pick<ApiConnection, 'call' | 'watch'>
  readonly list: KubeCallName
  readonly watch: KubeCallName
  readonly query?: ApiRequest['query']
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

/** A watch that closes sooner counts as failed, even without an error. */
const shortWatchMs = 1_000
const maxBackoffMs = 30_000
/** client-go's page size. Only one page of full objects is in memory at a time. */
const pageSize = 500

export class Informer<T extends KubernetesObject, Cached> {
  readonly #options: InformerOptions<T, Cached>
  #query: ApiRequest['query']
  #cache = new Map<string | undefined, Cached>()
  #listed = false
  #version = ''
  #failures = 0
  #retryTimer: Timer | undefined
  /** Undefined while the informer is stopped. */
  #running: AbortController | undefined

  constructor(options: InformerOptions<T, Cached>) {
    this.#options = options
    this.#query = options.query
  }

  /** True once a complete list has been loaded into the cache. */
  get listed(): boolean {
    return this.#listed
  }

  get all(): Cached[] {
    return [...this.#cache.values()]
  }

  start(): void {
    this.#running = new AbortController()
    this.#run(this.#running.signal, 'list')
  }

  stop(): void {
    this.#running?.abort(new Error('the informer was stopped'))
    this.#running = undefined
    this.#retryTimer?.cancel()
  }

  /** Switches a running informer to another label selector. `listed` is false until the new list is complete. */
  select(labelSelector: string): void {
    if (this.#running === undefined || labelSelector === this.#query?.['labelSelector']) return
    this.stop()
    this.#query = { ...this.#query, labelSelector }
    this.#listed = false
    this.start()
  }

  #run(signal: AbortSignal, from: 'list' | 'watch'): void {
    const { clock, entropy, logger, watch } = this.#options
    let canResume = false
    const listAndWatch = async (): Promise<void> => {
      if (from === 'list') await this.#list(signal)
      canResume = true
      await this.#watch(signal)
    }
    listAndWatch().catch((error: unknown) => {
      if (signal.aborted) return
      this.#failures++
      const delayMs = backOffMs(this.#failures - 1, 1000, maxBackoffMs, entropy.below(1000) / 1000)
      const next = canResume && isOverload(error) ? 'watch' : 'list'
      logger.warn('a list or watch failed; retrying', { watch, error, next, 'next-in-ms': Math.round(delayMs) })
      this.#retryTimer = clock.setTimer(delayMs, () => this.#run(signal, next))
    })
  }

  /** The cache is replaced only after the last page, so readers never see a partial list. */
  async #list(signal: AbortSignal): Promise<void> {
    const { api, list, toCached, onChange } = this.#options
    const cache = new Map<string | undefined, Cached>()
    let metadata: V1ListMeta & { readonly continue?: string } = {}
    do {
      const query = {
        ...this.#query,
        limit: String(pageSize),
        ...(metadata.continue && { continue: metadata.continue }),
      }
      const page = await api.call<KubernetesListObject<T>>(list, { query, signal })
      signal.throwIfAborted()
      for (const object of page.items ?? []) {
        const cached = toCached(object)
        if (cached !== undefined) cache.set(object.metadata?.name, cached)
      }
      metadata = page.metadata ?? {}
    } while (metadata.continue)
    this.#cache = cache
    this.#version = metadata.resourceVersion ?? ''
    this.#listed = true
    onChange()
  }

  async #watch(signal: AbortSignal): Promise<void> {
    const { api, watch, clock } = this.#options
    while (!signal.aborted) {
      const startMs = clock.monotonicMs()
      const query = { ...this.#query, resourceVersion: this.#version }
      await api.watch<WatchEvent<T>>(watch, { query, signal }, (event) => {
        if (!signal.aborted) this.#onEvent(event)
      })
      if (clock.monotonicMs() - startMs < shortWatchMs) throw new Error('the API server closed the watch at once')
      this.#failures = 0
    }
  }

  #onEvent({ type, object }: WatchEvent<T>): void {
    if (type === 'ERROR') throw new ApiError(object.code ?? 0, object.message ?? '')
    const { toCached, onChange } = this.#options
    this.#version = object.metadata?.resourceVersion ?? this.#version
    if (type !== 'BOOKMARK' && this.#put(object, type === 'DELETED' ? undefined : toCached(object))) onChange()
  }

  /** Returns true if the cache changed. */
  #put({ metadata }: T, cached: Cached | undefined): boolean {
    if (cached === undefined) return this.#cache.delete(metadata?.name)
    this.#cache.set(metadata?.name, cached)
    return true
  }
}

/** True if the API server is throttling or restarting. The resource version is then still valid. */
function isOverload(error: unknown): boolean {
  if (error instanceof ApiError) return error.code === 429 || error.retryAfterMs !== undefined
  return error instanceof Error && 'code' in error && error.code === 'ECONNREFUSED'
}
