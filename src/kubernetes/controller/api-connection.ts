/**
 * Sends requests to the API server. Each kind of request is defined in the table in `kube-calls.ts`.
 *
 * The generated clients of `@kubernetes/client-node` are not used, for three reasons. They open a TLS connection for
 * each call, which is too expensive under a small CPU limit. They drop unknown fields from an object that is written
 * back. And they cannot cancel a watch that is still waiting for its response headers.
 *
 * A 429 or 5xx response with `Retry-After` is retried after that delay, up to ten times as in client-go, within the
 * call's timeout. The delay also applies to later calls of the same kind, so that a caller's own retry loop cannot
 * bypass the delay.
 */
import { type IncomingMessage, request as plainRequest } from 'node:http'
import { Agent, type RequestOptions, request as secureRequest } from 'node:https'
import { text } from 'node:stream/consumers'
import { type Clock, sleep } from '../../platform/io/clock.ts'
import { type KubeCall, type KubeCallName, kubeCalls } from './kube-calls.ts'
import { KubeCredentials } from './kube-credentials.ts'

export interface ApiConnectionOptions {
  /** '' selects the pod's service account. */
  readonly kubeconfig: string
  readonly namespace: string
  readonly clock: Clock
  /** `code` is the HTTP status, or 0 if there was no response. */
  readonly onError: (call: KubeCall, code: number) => void
}

export interface ApiRequest {
  readonly name?: string
  readonly query?: Readonly<Record<string, string>>
  /** For a patch, an array is a JSON patch and an object is a merge patch. */
  readonly body?: object
  readonly signal?: AbortSignal
}

/** An error response from the API server. */
export class ApiError extends Error {
  readonly code: number
  /** Set if the response asks the client to retry later. */
  readonly retryAfterMs: number | undefined

  constructor(code: number, message: string, retryAfterMs?: number) {
    super(`the API server responded with ${code}: ${message}`)
    this.code = code
    this.retryAfterMs = retryAfterMs
  }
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
/** Shorter than the idle timeout of common load balancers. */
const idleMs = 30_000
const retriesMax = 10
/** A misconfigured proxy must not be able to stop the controller for hours. */
const retryAfterMaxMs = 300_000
const methods = {
  get: 'GET',
  list: 'GET',
  watch: 'GET',
  create: 'POST',
  update: 'PUT',
  patch: 'PATCH',
  delete: 'DELETE',
}

export class ApiConnection {
  readonly #options: ApiConnectionOptions
  readonly #credentials: KubeCredentials
  /** The keep-alive agent for direct HTTPS connections. If undefined, requests use the kubeconfig's agent. */
  readonly #agent: Agent | undefined
  readonly #running = new Set<AbortController>()
  /** The latest response with `Retry-After` for each kind of call, and when its delay ends. */
  readonly #throttled = new Map<KubeCallName, { readonly error: ApiError; readonly untilMs: number }>()

  /** @throws Error if the kubeconfig cannot be read */
  constructor(options: ApiConnectionOptions) {
    this.#options = options
    this.#credentials = new KubeCredentials(options.kubeconfig, options.clock)
    const direct = this.#credentials.server.startsWith('https:') && !this.#credentials.usesProxy
    this.#agent = direct ? new Agent({ keepAlive: true, timeout: idleMs }) : undefined
  }

  /** @throws ApiError, or another Error if no response arrives in time */
  call<T>(name: KubeCallName, request: ApiRequest): Promise<T> {
    const timeoutMs = kubeCalls[name].verb === 'list' ? listTimeoutMs : callTimeoutMs
    return this.#exchange(name, request, timeoutMs, async (response) => JSON.parse(await text(response)) as T)
  }

  /** Resolves when the API server closes the watch. @throws the errors of `call` and of `onEvent` */
  watch<T>(name: KubeCallName, request: ApiRequest, onEvent: (event: T) => void): Promise<void> {
    const query = { ...request.query, watch: 'true', allowWatchBookmarks: 'true', timeoutSeconds: String(watchSeconds) }
    return this.#exchange(name, { ...request, query }, watchTimeoutMs, async (response) => {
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
    this.#credentials.close()
    this.#agent?.destroy()
  }

  async #exchange<T>(
    name: KubeCallName,
    request: ApiRequest,
    timeoutMs: number,
    read: (response: IncomingMessage) => Promise<T>,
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
          return await this.#attempt(kubeCalls[name], request, timeoutMs, running, read)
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
    read: (response: IncomingMessage) => Promise<T>,
  ): Promise<T> {
    const { clock, onError } = this.#options
    const timer = clock.setTimer(timeoutMs, () =>
      running.abort(new Error(`the API server did not respond within ${timeoutMs} ms`)),
    )
    try {
      const response = await this.#send(call, request, running.signal)
      const { statusCode = 0 } = response
      if (statusCode < 300) return await read(response)
      throw new ApiError(statusCode, await readErrorMessage(response), retryAfterMs(response, clock.wallMs()))
    } catch (error) {
      const code = error instanceof ApiError ? error.code : 0
      // A missing object, a conflict, an expired resource version and a cancellation are normal outcomes.
      if (code !== 404 && code !== 409 && code !== 410 && !request.signal?.aborted) onError(call, code)
      throw running.signal.aborted ? running.signal.reason : error
    } finally {
      timer.cancel()
    }
  }

  async #send(call: KubeCall, { name, query, body }: ApiRequest, signal: AbortSignal): Promise<IncomingMessage> {
    const [resource, subresource] = call.resource.split('/')
    const root = call.group === '' ? 'api' : `apis/${call.group}`
    const path = [root, 'v1/namespaces', this.#options.namespace, resource, name, subresource].filter(Boolean).join('/')
    const url = new URL(`${this.#credentials.server}/${path}?${new URLSearchParams(query)}`)
    const bytes = Buffer.from(body === undefined ? '' : JSON.stringify(body))
    const patch = Array.isArray(body) ? 'json-patch+json' : 'merge-patch+json'
    const headers = {
      'user-agent': 'keelson-controller',
      'content-type': `application/${call.verb === 'patch' ? patch : 'json'}`,
      'content-length': bytes.length,
    }
    const options: RequestOptions = { method: methods[call.verb], headers, signal }
    const onUnauthorized = await abortable(this.#credentials.authorize(options), signal)
    const send = url.protocol === 'https:' ? secureRequest : plainRequest
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      send(url, { ...options, agent: this.#agent ?? options.agent }, resolve)
        .on('error', reject)
        .end(bytes)
    })
    if (response.statusCode === 401) onUnauthorized()
    return response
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

/** The API server sends seconds; a proxy may send an HTTP date. */
function retryAfterMs({ statusCode = 0, headers }: IncomingMessage, wallMs: number): number | undefined {
  const value = headers['retry-after']
  if (value === undefined || (statusCode !== 429 && statusCode < 500)) return undefined
  const delayMs = /^\d+$/.test(value) ? Number(value) * 1000 : value.endsWith('GMT') ? Date.parse(value) - wallMs : NaN
  return Number.isNaN(delayMs) ? undefined : Math.min(Math.max(delayMs, 0), retryAfterMaxMs)
}

/** The API server responds with a Status object, but a proxy in front of it may respond with anything. */
async function readErrorMessage(response: IncomingMessage): Promise<string> {
  const body = await text(response)
  const excerpt = body.slice(0, 200)
  try {
    return (JSON.parse(body) as { message?: string } | null)?.message ?? excerpt
  } catch {
    return excerpt
  }
}

/** Awaits `call`. Returns undefined instead of throwing if the API server responds with one of `codes`. */
export async function ignoreStatus<T>(codes: readonly number[], call: Promise<T>): Promise<T | undefined> {
  try {
    return await call
  } catch (error) {
    if (error instanceof ApiError && codes.includes(error.code)) return undefined
    throw error
  }
}

/** Returns true if the write succeeds, and false on a conflict: another client updated or created the object first. */
export async function succeedsUnlessConflict(call: Promise<unknown>): Promise<boolean> {
  return (await ignoreStatus([409], call)) !== undefined
}
