/**
 * Makes the calls of `kube-calls.ts` with the library's clients, and adds the timeouts and retries that the library lacks.
 *
 * A 429 or 5xx response with `Retry-After` is retried after that delay, up to ten times as in client-go, within the
 * call's timeout. The delay also applies to later calls of the same kind, so that a caller's own retry loop cannot
 * bypass the delay.
 */
import { type Clock, sleep } from '../../../platform/io/clock.ts'
import { ApiError } from '../../api/api-error.ts'
import { ApiServer } from '../../api/api-server.ts'
import { KubeCredentials } from '../../api/credentials.ts'
import { DirectRoute } from '../../api/direct-route.ts'
import { loadContext } from '../../api/kubeconfig.ts'
import { type Parameters, type RequestName, type Selectors, sendRequest, type WatchName } from './api-requests.ts'
import { type KubeCall, type KubeCallName, kubeCalls } from './kube-calls.ts'

export interface ApiConnectionOptions {
  /** '' selects the pod's service account. */
  readonly kubeconfig: string
  readonly namespace: string
  readonly clock: Clock
  /** `code` is the HTTP status, or 0 if there was no response. */
  readonly onError: (call: KubeCall, code: number) => void
}

/** For a patch, an array is a JSON patch and an object is a merge patch. */
export interface ApiRequest extends Partial<Omit<Parameters, 'namespace'>> {
  readonly signal?: AbortSignal
}

/** A write that the API server applies after this timeout is harmless, because every write is conditional. */
const callTimeoutMs = 5_000
const listTimeoutMs = 60_000
/**
 * The API server is asked to close a watch after this time. If the watch is still open after `watchTimeoutMs`, its
 * connection is assumed to be lost.
 */
const watchSeconds = 30
export const watchTimeoutMs = 1.5 * watchSeconds * 1000
const retriesMax = 10

export class ApiConnection {
  readonly #options: ApiConnectionOptions
  readonly #server: ApiServer
  readonly #running = new Set<AbortController>()
  /** The latest response with `Retry-After` for each kind of call, and when its delay ends. */
  readonly #throttled = new Map<KubeCallName, { readonly error: ApiError; readonly untilMs: number }>()

  /** @throws Error if the kubeconfig cannot be read */
  constructor(options: ApiConnectionOptions) {
    const { kubeconfig, clock } = options
    this.#options = options
    const context = loadContext(kubeconfig === '' ? [] : [kubeconfig])
    const route = new DirectRoute(context, new KubeCredentials(context, clock))
    this.#server = new ApiServer(route, clock, 'keelson-controller')
  }

  /** @throws ApiError, or another Error if no response arrives in time */
  call<T>(name: RequestName, request: ApiRequest): Promise<T> {
    const timeoutMs = kubeCalls[name].verb === 'list' ? listTimeoutMs : callTimeoutMs
    const parameters = { name: '', body: {}, ...request, namespace: this.#options.namespace }
    return this.#exchange(
      name,
      request,
      timeoutMs,
      (signal) => sendRequest(this.#server, name, parameters, signal) as Promise<T>,
    )
  }

  /**
   * Resolves when the API server closes the watch. The library's `Watch` is not used, because it hides `Retry-After`, skips
   * events that it cannot parse, and cannot be canceled before the response arrives.
   * @throws the errors of `call` and of `onEvent`
   */
  watch<T>(
    name: WatchName,
    from: Selectors & { readonly resourceVersion: string },
    signal: AbortSignal,
    onEvent: (event: T) => void,
  ): Promise<void> {
    const { group, resource } = kubeCalls[name]
    const query = new URLSearchParams({
      ...from,
      watch: 'true',
      allowWatchBookmarks: 'true',
      timeoutSeconds: String(watchSeconds),
    })
    const path = `/${group === '' ? 'api' : `apis/${group}`}/v1/namespaces/${this.#options.namespace}/${resource}?${query}`
    return this.#exchange(name, { signal }, watchTimeoutMs, async (running) => {
      const response = await this.#server.stream(path, { signal: running })
      let partialLine = ''
      for await (const chunk of response.setEncoding('utf8')) {
        const lines = `${partialLine}${chunk}`.split('\n')
        partialLine = lines.pop() ?? ''
        for (const line of lines) onEvent(JSON.parse(line) as T)
      }
    })
  }

  close(): void {
    for (const running of this.#running) running.abort(new Error('the controller is stopping'))
    this.#server.close()
  }

  async #exchange<T>(
    name: KubeCallName,
    request: ApiRequest,
    timeoutMs: number,
    send: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const { clock } = this.#options
    const deadlineMs = clock.monotonicMs() + timeoutMs
    const running = new AbortController()
    const cancel = (): void => running.abort(request.signal?.reason)
    request.signal?.throwIfAborted()
    request.signal?.addEventListener('abort', cancel)
    this.#running.add(running)
    try {
      for (let retries = 0; ; retries++) {
        await this.#waitWhileThrottled(name, deadlineMs, running.signal)
        try {
          return await this.#attempt(kubeCalls[name], request, timeoutMs, running, send)
        } catch (error) {
          if (!(error instanceof ApiError) || error.retryAfterMs === undefined) throw error
          this.#throttled.set(name, { error, untilMs: clock.monotonicMs() + error.retryAfterMs })
          if (retries === retriesMax) throw error
        }
      }
    } finally {
      request.signal?.removeEventListener('abort', cancel)
      this.#running.delete(running)
    }
  }

  /** @throws the ApiError that requested the delay, if the delay ends after the deadline */
  async #waitWhileThrottled(name: KubeCallName, deadlineMs: number, signal: AbortSignal): Promise<void> {
    const { clock } = this.#options
    const throttled = this.#throttled.get(name)
    if (throttled === undefined) return
    if (throttled.untilMs > deadlineMs) throw throttled.error
    const delayMs = throttled.untilMs - clock.monotonicMs()
    if (delayMs > 0) await abortable(sleep(clock, delayMs, signal), signal)
  }

  async #attempt<T>(
    call: KubeCall,
    request: ApiRequest,
    timeoutMs: number,
    running: AbortController,
    send: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const { clock, onError } = this.#options
    const timer = clock.setTimer(timeoutMs, () =>
      running.abort(new Error(`the API server did not respond within ${timeoutMs} ms`)),
    )
    try {
      return await abortable(send(running.signal), running.signal)
    } catch (error) {
      const code = error instanceof ApiError ? error.code : 0
      // A missing object, a conflict, an expired resource version and a cancellation are normal outcomes.
      if (code !== 404 && code !== 409 && code !== 410 && !request.signal?.aborted) onError(call, code)
      throw running.signal.aborted ? running.signal.reason : error
    } finally {
      timer.cancel()
    }
  }
}

/** Rejects when the signal aborts, without canceling `work`. */
function abortable<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const onAbort = (): void => reject(signal.reason)
    if (signal.aborted) onAbort()
    signal.addEventListener('abort', onAbort)
    work.finally(() => signal.removeEventListener('abort', onAbort)).then(resolve, reject)
  })
}
