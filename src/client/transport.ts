/**
 * Sends calls to a cluster: endpoint selection, timeouts and retries.
 *
 * All endpoints are dialed at once, and the first to connect is used until it fails. A failed endpoint moves to the end
 * of the list, and the next endpoint is tried. A call that is safe to repeat is retried there. Any other call is
 * retried only if the server certainly never processed it. Every call is bounded by the request timeout, which starts
 * once a connection is established.
 */

import { setImmediate as immediate, setTimeout as pause } from 'node:timers/promises'
import * as grpc from '@grpc/grpc-js'
import { type Reason, RequestError } from '../base/errors.ts'
import { AuthService } from '../generated/etcdserverpb/auth.ts'
import type { MethodDefinition, RequestInitOf, ResponseOf } from '../generated/runtime/service.ts'
import { grpcTarget, waitForLookup } from '../platform/io/dns/grpc-resolver.ts'
import { checkArgument, checkOptions, checkPassword, describeArgument, must, type OptionRules } from './arguments.ts'
import { abortable } from './background.ts'
import { CallLimiter } from './call-limiter.ts'
import { diagnoseConnection } from './diagnose-connection.ts'
import { credentialsFor, parseEndpoint, type TlsOptions } from './endpoint.ts'
import { callError, isUnavailable, WatchCanceled, wasNeverProcessed } from './errors.ts'
import { isRepeatable, retryDelayMs } from './retry.ts'
import { sendUnary } from './unary-call.ts'

export interface ClientOptions {
  /**
   * At least one of `host:port`, `http://…`, `https://…` or `unix://…`. A single string may list several, separated by
   * commas.
   */
  readonly endpoints: readonly string[] | string
  readonly tls?: TlsOptions | undefined
  /** A user and password, exchanged for a token that is renewed when it expires. */
  readonly credentials?: { readonly user: string; readonly password: string } | undefined
  /** A pre-issued token to send with each call, such as a signed JWT. */
  readonly token?: string | undefined
  /** How long a call waits for a connection to any endpoint. Default 2000. */
  readonly dialTimeoutMs?: number | undefined
  /** The timeout of a call once it is sent, including all retries. Default 5000. 0 disables it. */
  readonly requestTimeoutMs?: number | undefined
  /**
   * Idle time after which a connection with open streams is pinged. `keepAliveTimeoutMs` is how long to wait for the
   * response.
   */
  readonly keepAliveMs?: number | undefined
  readonly keepAliveTimeoutMs?: number | undefined
  /** Also pings connections without open streams. */
  readonly keepAliveIdle?: boolean | undefined
  /** Maximum request size. The default is 2 MiB, above the server's default limit of 1.5 MiB. */
  readonly requestBytesMax?: number | undefined
  /** Maximum response size. Unlimited by default. */
  readonly responseBytesMax?: number | undefined
}

export interface CallOptions {
  /** Overrides the client's `requestTimeoutMs`. */
  readonly timeoutMs?: number | undefined
  /** Aborts the call with the signal's reason. */
  readonly signal?: AbortSignal | undefined
  /** Maximum number of attempts. By default only the timeout limits them. */
  readonly triesMax?: number | undefined
  /** Sends the call only to this endpoint. */
  readonly endpoint?: string | undefined
  /** Overrides the client's token, for callers that act on behalf of other users. */
  readonly token?: string | undefined
  /** Bypasses the limit on in-flight calls. Used by proxies, whose callers must not wait for each other. */
  readonly atOnce?: boolean | undefined
  /** Fails immediately with `NoLeader` if the contacted member has no leader, instead of waiting for one. */
  readonly requireLeader?: boolean | undefined
}

const clientRules: OptionRules<ClientOptions> = {
  endpoints: must.unchecked,
  tls: must.object,
  credentials: must.unchecked,
  token: must.string,
  dialTimeoutMs: must.number,
  requestTimeoutMs: must.number,
  keepAliveMs: must.number,
  keepAliveTimeoutMs: must.number,
  keepAliveIdle: must.boolean,
  requestBytesMax: must.number,
  responseBytesMax: must.number,
}

const tlsRules: OptionRules<TlsOptions> = {
  ca: must.bytes,
  cert: must.bytes,
  key: must.bytes,
  insecureSkipVerify: must.boolean,
}

export const callRules: OptionRules<CallOptions> = {
  timeoutMs: must.number,
  signal: must.signal,
  triesMax: must.number,
  endpoint: must.string,
  token: must.string,
  atOnce: must.boolean,
  requireLeader: must.boolean,
}

/** The connection to one endpoint. */
export interface Link {
  readonly endpoint: string
  readonly grpc: grpc.Client
}

/** The etcd API version that this client implements. Servers count their clients by it. */
const apiVersion = '3.7'
/** gRPC servers close connections that ping more often than this. */
const keepAliveMsMin = 10_000

export class Transport {
  readonly #options: ClientOptions
  readonly #links = new Map<string, Link>()
  /** Endpoints in the order in which they are to be tried. */
  #order: string[]
  #current: Link | undefined
  /** The connection attempt in progress, shared by all calls that start during it. */
  #connecting: Promise<Link> | undefined
  readonly #limiter = new CallLimiter()
  #token: Promise<string | undefined> | undefined
  readonly #closed = new AbortController()

  constructor(options: ClientOptions) {
    checkClientOptions(options)
    this.#options = options
    this.#order = parseEndpointList(options.endpoints)
    for (const endpoint of this.#order) parseEndpoint(endpoint, options.tls)
  }

  /** Aborts when the transport is closed. The reason is the error that later calls fail with. */
  get closed(): AbortSignal {
    return this.#closed.signal
  }

  get endpoints(): readonly string[] {
    return this.#order
  }

  /** Replaces the endpoints. Connections to removed endpoints close once their calls have finished. */
  setEndpoints(endpoints: readonly string[] | string): void {
    this.#order = parseEndpointList(endpoints)
    if (this.#current !== undefined && !this.#order.includes(this.#current.endpoint)) this.#current = undefined
    for (const [endpoint, link] of this.#links) {
      if (this.#order.includes(endpoint)) continue
      this.#links.delete(endpoint)
      link.grpc.close()
    }
  }

  /** @throws RequestError, RpcError, or the signal's reason */
  async call<M extends MethodDefinition>(
    method: M,
    request: RequestInitOf<M>,
    options: CallOptions = {},
  ): Promise<ResponseOf<M>> {
    const link = await this.connect(options)
    const timeoutMs = options.timeoutMs ?? this.#options.requestTimeoutMs ?? 5000
    const deadlineMs = timeoutMs === 0 ? Number.POSITIVE_INFINITY : performance.now() + timeoutMs
    // A call without a timeout, such as waiting for a lock, bypasses the limiter so that it cannot block other calls.
    if (timeoutMs === 0 || options.atOnce === true) return this.#callUntil(method, request, options, link, deadlineMs)
    const release = await this.#limiter.acquire(options.signal)
    try {
      return await this.#callUntil(method, request, options, link, performance.now() + timeoutMs)
    } finally {
      release()
    }
  }

  async #callUntil<M extends MethodDefinition>(
    method: M,
    request: RequestInitOf<M>,
    options: CallOptions,
    first: Link,
    deadlineMs: number,
  ): Promise<ResponseOf<M>> {
    let link = first
    let tokenRefreshed = false
    for (let attempt = 1; ; attempt++) {
      this.closed.throwIfAborted()
      const token = options.token ?? (await this.#tokenFor(method, link, deadlineMs))
      this.closed.throwIfAborted()
      // The signal may have aborted while the call waited, and its listener is not attached yet.
      options.signal?.throwIfAborted()
      try {
        return await sendUnary(link.grpc.getChannel(), method, request, {
          metadata: createMetadata(options, token),
          deadline: toWallClockMs(deadlineMs),
          signal: options.signal,
        })
      } catch (error) {
        options.signal?.throwIfAborted()
        if (!tokenRefreshed && this.forgetToken(error)) {
          tokenRefreshed = true
          continue
        }
        if (!(isUnavailable(error) && (isRepeatable(method) || wasNeverProcessed(error)))) throw error
        this.leave(link)
        if (attempt >= (options.triesMax ?? Number.POSITIVE_INFINITY)) throw error
        const waitMs = retryDelayMs(attempt)
        if (performance.now() + waitMs >= deadlineMs) throw new RequestError('DeadlineExceeded', { cause: error })
        await abortable(pause(waitMs), options.signal)
        link = await this.connect(options, deadlineMs)
      }
    }
  }

  /** Starts a server-streaming call. Read its messages with `for await`. */
  async serverStream<M extends MethodDefinition>(
    method: M,
    request: RequestInitOf<M>,
    options: CallOptions = {},
  ): Promise<{ link: Link; stream: grpc.ClientReadableStream<ResponseOf<M>> }> {
    const { link, metadata, deadline } = await this.#openStream(method, options)
    const { encode, decode } = getCodecs(method)
    return { link, stream: link.grpc.makeServerStreamRequest(method.path, encode, decode, request, metadata, deadline) }
  }

  /** Starts a server-streaming call and yields its messages. Leaving the loop or aborting the signal cancels it. */
  async *readStream<M extends MethodDefinition>(
    method: M,
    request: RequestInitOf<M>,
    options: CallOptions = {},
  ): AsyncGenerator<ResponseOf<M>> {
    const { stream } = await this.serverStream(method, request, options)
    const cancel = () => stream.cancel()
    options.signal?.addEventListener('abort', cancel, { once: true })
    try {
      yield* stream as AsyncIterable<ResponseOf<M>>
    } catch (error) {
      options.signal?.throwIfAborted()
      throw callError(error)
    } finally {
      options.signal?.removeEventListener('abort', cancel)
      stream.cancel()
    }
  }

  /** Starts a bidirectional stream. It has no deadline unless `timeoutMs` is given. */
  async duplexStream<M extends MethodDefinition>(
    method: M,
    options: CallOptions = {},
  ): Promise<{ link: Link; stream: grpc.ClientDuplexStream<RequestInitOf<M>, ResponseOf<M>> }> {
    const { link, metadata, deadline } = await this.#openStream(method, options)
    const { encode, decode } = getCodecs(method)
    return { link, stream: link.grpc.makeBidiStreamRequest(method.path, encode, decode, metadata, deadline) }
  }

  async #openStream(method: MethodDefinition, options: CallOptions) {
    const link = await this.connect(options)
    const deadlineMs = options.timeoutMs ? performance.now() + options.timeoutMs : Number.POSITIVE_INFINITY
    const token = options.token ?? (await this.#tokenFor(method, link, deadlineMs))
    this.closed.throwIfAborted()
    options.signal?.throwIfAborted()
    return { link, metadata: createMetadata(options, token), deadline: { deadline: toWallClockMs(deadlineMs) } }
  }

  /**
   * Returns a ready connection to the requested endpoint, or otherwise to the current one.
   * @param deadlineMs a deadline on the `performance.now` clock, which applies if it is earlier than the dial timeout
   * @throws RequestError DeadlineExceeded, whose cause names the endpoints
   */
  async connect(options: CallOptions = {}, deadlineMs = Number.POSITIVE_INFINITY): Promise<Link> {
    options.signal?.throwIfAborted()
    this.closed.throwIfAborted()
    if (options.endpoint !== undefined) return this.#dial([this.#linkTo(options.endpoint)], options, deadlineMs)
    if (this.#current !== undefined && isReady(this.#current)) return this.#current
    if (deadlineMs !== Number.POSITIVE_INFINITY) return this.#dialAny(options, deadlineMs)
    // Start the dial timeout only after the caller has synchronously started all its calls.
    this.#connecting ??= immediate()
      .then(() => this.#dialAny({}, deadlineMs))
      .finally(() => {
        this.#connecting = undefined
      })
    return abortable(this.#connecting, options.signal)
  }

  async #dialAny(options: CallOptions, deadlineMs: number): Promise<Link> {
    const links = this.#order.map((endpoint) => this.#linkTo(endpoint))
    this.#current = await this.#dial(links, options, deadlineMs)
    return this.#current
  }

  async #dial(links: readonly Link[], { signal }: CallOptions, deadlineMs: number): Promise<Link> {
    const connected = links.find(isReady)
    if (connected !== undefined) return connected
    const dialMs = this.#options.dialTimeoutMs ?? 2000
    const waitMs = Math.max(0, Math.min(dialMs, deadlineMs - performance.now()))
    // The dial timeout starts after the DNS lookup, which is limited by `lookupMsMax`.
    const connect = async (link: Link): Promise<Link> => {
      const { target } = parseEndpoint(link.endpoint, this.#options.tls)
      await waitForLookup(target, Math.max(0, Math.min(lookupMsMax, deadlineMs - performance.now())))
      return waitUntilReady(link, Date.now() + Math.max(0, Math.min(dialMs, deadlineMs - performance.now())))
    }
    try {
      return await abortable(Promise.any(links.map(connect)), signal)
    } catch (error) {
      signal?.throwIfAborted()
      this.closed.throwIfAborted()
      const names = links.map(({ endpoint }) => endpoint).join(', ')
      const why = await this.#describeFailures(links)
      const cause = new Error(`cannot connect to ${names} within ${Math.round(waitMs)} ms${why}`, { cause: error })
      throw new RequestError('DeadlineExceeded', { cause })
    }
  }

  /** Returns the reasons why the endpoints are unreachable, as a suffix for the error message. */
  async #describeFailures(links: readonly Link[]): Promise<string> {
    const found = await Promise.all(
      links.map(async ({ endpoint, grpc }) => {
        const reason = await diagnoseConnection(grpc, parseEndpoint(endpoint, this.#options.tls).secure)
        return reason === undefined ? [] : [{ endpoint, reason }]
      }),
    )
    const reasons = found.flat()
    const [first] = reasons
    if (first === undefined) return ''
    const allSame = reasons.length === links.length && reasons.every(({ reason }) => reason === first.reason)
    return `: ${allSame ? first.reason : reasons.map(({ endpoint, reason }) => `${endpoint}: ${reason}`).join('; ')}`
  }

  /** Marks the link's endpoint as unavailable by moving it to the end of the list. */
  leave(link: Link): void {
    if (this.#current === link) this.#current = undefined
    if (!this.#order.includes(link.endpoint)) return
    this.#order = [...this.#order.filter((endpoint) => endpoint !== link.endpoint), link.endpoint]
  }

  close(): void {
    const error = new RequestError('Canceled', { cause: new Error('this client is closed') })
    error.message += ': this client is closed'
    this.#closed.abort(error)
    for (const link of this.#links.values()) link.grpc.close()
    this.#links.clear()
  }

  #linkTo(endpoint: string): Link {
    // A dial that was scheduled before `close` must not open a new connection.
    this.closed.throwIfAborted()
    const known = this.#links.get(endpoint)
    if (known !== undefined) return known
    const { tls, keepAliveMs, keepAliveTimeoutMs, keepAliveIdle, requestBytesMax, responseBytesMax } = this.#options
    const parsed = parseEndpoint(endpoint, tls)
    const link = {
      endpoint,
      grpc: new grpc.Client(grpcTarget(parsed.target), credentialsFor(parsed, tls), {
        'grpc.max_send_message_length': requestBytesMax ?? 2 * 1024 * 1024,
        'grpc.max_receive_message_length': responseBytesMax ?? -1,
        'grpc.keepalive_time_ms': Math.max(keepAliveMsMin, keepAliveMs ?? 0),
        'grpc.keepalive_timeout_ms': keepAliveTimeoutMs ?? 6000,
        'grpc.keepalive_permit_without_calls': keepAliveIdle === true ? 1 : 0,
        'grpc.initial_reconnect_backoff_ms': 100,
        'grpc.max_reconnect_backoff_ms': 2000,
        // This class handles retries, because it knows which calls are safe to repeat.
        'grpc.enable_retries': 0,
        'grpc.service_config_disable_resolution': 1,
        // Connect to members directly and ignore HTTP proxies configured in the environment.
        'grpc.enable_http_proxy': 0,
        // Channelz records statistics for every call, and nothing reads them.
        'grpc.enable_channelz': 0,
        'grpc.use_local_subchannel_pool': 1,
      }),
    }
    this.#links.set(endpoint, link)
    return link
  }

  async #tokenFor(method: MethodDefinition, link: Link, deadlineMs: number): Promise<string | undefined> {
    const { token, credentials } = this.#options
    if (token !== undefined || credentials === undefined || method === AuthService.methods.authenticate) return token
    this.#token ??= authenticate(link, credentials, deadlineMs)
    try {
      return await this.#token
    } catch (error) {
      this.#token = undefined
      throw error
    }
  }

  /** If the error shows that the token is stale, discards the token and returns true. The next call logs in again. */
  forgetToken(error: unknown): boolean {
    if (this.#options.credentials === undefined) return false
    const reason = error instanceof RequestError || error instanceof WatchCanceled ? error.reason : undefined
    if (reason === undefined || !staleTokenReasons.has(reason)) return false
    this.#token = undefined
    return true
  }
}

function checkClientOptions(options: ClientOptions): void {
  const { tls, credentials } = checkOptions('Client', options, clientRules)
  if (tls !== undefined) checkOptions('tls', tls, tlsRules)
  if (credentials === undefined) return
  // These messages omit the value, which may contain the password.
  if (!must.object.accepts(credentials)) {
    throw new TypeError(`credentials must be { user, password }, got ${typeof credentials}`)
  }
  checkOptions('credentials', credentials, { user: must.string, password: must.unchecked })
  checkArgument('credentials.user', credentials.user, must.string)
  checkPassword(credentials.password)
}

/** @throws TypeError unless `given` is a string or a non-empty list of strings */
function parseEndpointList(given: unknown): string[] {
  const endpoints: unknown = typeof given === 'string' ? given.split(',').map((each) => each.trim()) : given
  if (!Array.isArray(endpoints))
    throw new TypeError(`endpoints must be a list of strings, got ${describeArgument(given)}`)
  for (const endpoint of endpoints) checkArgument('an endpoint', endpoint, must.string)
  const list = [...new Set(endpoints as string[])]
  if (list.length === 0) throw new TypeError('a client needs at least one endpoint')
  return list
}

/** The time limit of a DNS lookup. It equals the default timeout of one query in resolv.conf(5). */
const lookupMsMax = 5_000

const staleTokenReasons: ReadonlySet<Reason> = new Set(['InvalidAuthToken', 'AuthOldRevision', 'UserEmpty'])

/** Fetches a token for the user. Returns undefined if authentication is disabled. */
async function authenticate(
  link: Link,
  { user, password }: { user: string; password: string },
  deadlineMs: number,
): Promise<string | undefined> {
  const method = AuthService.methods.authenticate
  try {
    const request = { name: user, password }
    const { token } = await sendUnary(link.grpc.getChannel(), method, request, {
      metadata: createMetadata({}, undefined),
      deadline: toWallClockMs(deadlineMs),
    })
    return token
  } catch (error) {
    if (error instanceof RequestError && error.reason === 'AuthNotEnabled') return undefined
    throw error
  }
}

function getCodecs<M extends MethodDefinition>(method: M) {
  return {
    encode: (message: RequestInitOf<M>): Buffer => method.request.encode(message),
    decode: (bytes: Buffer): ResponseOf<M> => method.response.decode(bytes) as ResponseOf<M>,
  }
}

function createMetadata({ requireLeader }: CallOptions, token: string | undefined): grpc.Metadata {
  const metadata = new grpc.Metadata()
  metadata.set('client-api-version', apiVersion)
  if (requireLeader === true) metadata.set('hasleader', 'true')
  if (token !== undefined) metadata.set('token', token)
  return metadata
}

/** Converts a time on the `performance.now` clock to milliseconds since the epoch. */
function toWallClockMs(deadlineMs: number): number {
  return Date.now() + (deadlineMs - performance.now())
}

export function isReady(link: Link): boolean {
  return link.grpc.getChannel().getConnectivityState(false) === grpc.connectivityState.READY
}

/**
 * Replaces grpc-js's `waitForReady`, which reconnects a channel that is closed during the wait and so keeps the process
 * alive.
 */
async function waitUntilReady(link: Link, deadline: number): Promise<Link> {
  const channel = link.grpc.getChannel()
  for (;;) {
    const state = channel.getConnectivityState(false)
    if (state === grpc.connectivityState.READY) return link
    if (state === grpc.connectivityState.SHUTDOWN) throw new Error('the connection was closed')
    // Starts connecting, which may change the state immediately.
    channel.getConnectivityState(true)
    if (channel.getConnectivityState(false) !== state) continue
    await new Promise<void>((resolve, reject) => {
      channel.watchConnectivityState(state, deadline, (error) => (error === undefined ? resolve() : reject(error)))
    })
  }
}
