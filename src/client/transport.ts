/**
 * Sends calls to a cluster, with timeouts, retries and tokens. `Balancer` decides on which link.
 *
 * A call that is safe to repeat is retried after an outage. Any other call is retried only if the server certainly never
 * processed it. Every call is bounded by the request timeout, which starts once a connection is established.
 */

import { Duplex } from 'node:stream'
import { setTimeout as pause } from 'node:timers/promises'
import * as grpc from '@grpc/grpc-js'
import { AuthService } from '../generated/etcdserverpb/auth.ts'
import type { MethodDefinition, RequestInitOf, ResponseOf } from '../generated/runtime/service.ts'
import { Code, hasReason, RequestError } from '../rules/errors.ts'
import { abortable, withDeadline } from './background.ts'
import { Balancer } from './balancer.ts'
import { copyForCaller } from './call-errors.ts'
import { CallLimiter } from './call-limiter.ts'
import {
  callError,
  interruptionPrefix,
  isInterruption,
  isOutOfStreamIds,
  isUnavailable,
  wasNeverProcessed,
  wasOutOfStreamIds,
} from './errors.ts'
import type { Link } from './link.ts'
import { Login, rejectedTokensMax } from './login.ts'
import { createMetadata, toWallClockMs } from './metadata.ts'
import { type CallOptions, type ClientOptions, checkClientOptions, defaultDialTimeoutMs } from './options.ts'
import { type MonitorOptions, OutageDetector, OutageMonitor } from './outages.ts'
import { type Recovery, recoveryOf, retryDelayMs, wasRejectedWithoutLeader } from './retry.ts'
import { CallSpan } from './tracing.ts'
import { sendUnary } from './unary-call.ts'
import { UsedAddresses } from './used-addresses.ts'

/** A stream fails with `Unavailable` when its link is left. */
export interface OpenStream<Stream> {
  readonly link: Link
  readonly stream: Stream
  /** The token with which the stream was opened, for `forgetToken`. */
  readonly token: string | undefined
}

const defaultTimeoutMs = 5000
const noDeadline = Number.POSITIVE_INFINITY

export class Transport {
  /**
   * True for an application, whose errors name their call and cause. False for the programs that pass errors on, or print
   * them as etcdctl does.
   */
  readonly explainsErrors: boolean
  readonly #options: ClientOptions
  readonly #closed = new AbortController()
  readonly #balancer: Balancer
  readonly #outages: OutageDetector
  readonly #limiter = new CallLimiter()
  /** Undefined unless the client logs in by itself. */
  readonly #login: Login | undefined
  readonly #timeoutMs: number
  readonly #failsOver: boolean
  #hasSucceeded = false

  /** @param failsOver false for an owner that monitors its one connection, and replaces the transport by itself */
  constructor(
    options: ClientOptions,
    { failsOver = true, explainsErrors = false, usedAddresses = new UsedAddresses() } = {},
  ) {
    checkClientOptions(options)
    this.explainsErrors = explainsErrors
    this.#options = options
    this.#timeoutMs = options.requestTimeoutMs ?? defaultTimeoutMs
    this.#login = options.credentials === undefined || options.token !== undefined ? undefined : new Login()
    this.#failsOver = failsOver
    this.#balancer = new Balancer(options, this.closed, () => this.token, { failsOver, usedAddresses })
    this.#outages = new OutageDetector(this.#balancer)
  }

  /** Aborts when the transport is closed. The reason is the error that later calls fail with. */
  get closed(): AbortSignal {
    return this.#closed.signal
  }

  /** The token that calls currently carry. Reading it never logs in. */
  get token(): string | undefined {
    return this.#options.token ?? this.#login?.token
  }

  /** How long a call may take to connect and get a response. */
  get callMsMax(): number {
    return (this.#options.dialTimeoutMs ?? defaultDialTimeoutMs) + (this.#timeoutMs || defaultTimeoutMs)
  }

  /** True once any unary call has succeeded, which proves that the connection settings can work. */
  get hasSucceeded(): boolean {
    return this.#hasSucceeded
  }

  monitorOutages(options: MonitorOptions): OutageMonitor {
    return new OutageMonitor(this.#outages, options, this.closed)
  }

  get endpoints(): readonly string[] {
    return this.#balancer.endpoints
  }

  /** Replaces the endpoints. Streams leave the removed endpoints, whose connections close once their writes finish. */
  setEndpoints(endpoints: readonly string[] | string): void {
    this.#balancer.setEndpoints(endpoints)
  }

  /** @throws RequestError, RpcError, or the signal's reason */
  async call<M extends MethodDefinition>(
    method: M,
    request: RequestInitOf<M>,
    options: CallOptions = {},
  ): Promise<ResponseOf<M>> {
    const span = CallSpan.start(this.#options.trace, method)
    let release: (() => void) | undefined
    try {
      if (this.#balancer.pick(options) === undefined) await this.connect(options)
      const timeoutMs = options.timeoutMs ?? this.#timeoutMs
      // A call without a timeout, such as waiting for a lock, bypasses the limiter so that it cannot block other calls.
      if (timeoutMs !== 0 && options.atOnce !== true) release = await this.#limiter.acquire(options.signal)
      const response = await this.#send(method, request, options, timeoutMs, span)
      span?.end()
      return response
    } catch (cause) {
      const error = this.explain(cause, method, request, options)
      span?.fail(error, options.signal?.aborted ? Code.Canceled : Code.Unknown)
      throw error
    } finally {
      release?.()
    }
  }

  /** Returns the error to throw to the caller. The reason of the caller's own signal is never replaced. */
  explain(
    error: unknown,
    method: MethodDefinition,
    request: unknown,
    { signal }: Pick<CallOptions, 'signal'>,
  ): unknown {
    return this.explainsErrors && error !== signal?.reason ? copyForCaller(error, method, request) : error
  }

  async #send<M extends MethodDefinition>(
    method: M,
    request: RequestInitOf<M>,
    options: CallOptions,
    timeoutMs: number,
    span?: CallSpan,
  ): Promise<ResponseOf<M>> {
    const { signal, endpoint, requireLeader } = options
    const startMs = performance.now()
    const deadlineMs = timeoutMs === 0 ? noDeadline : startMs + timeoutMs
    const patientUntilMs = endOfPatience(startMs, timeoutMs)
    const recovery = options.idempotent === true ? 'repeat' : recoveryOf(method)
    let rejectedTokens = 0
    for (let attempt = 1; ; attempt++) {
      const link = this.#pick(method, options) ?? (await this.#prepare(method, options, deadlineMs))
      this.closed.throwIfAborted()
      // The signal may have aborted while the call waited, and its listener is not attached yet.
      signal?.throwIfAborted()
      const token = this.#tokenFor(method, options)
      span?.setServer(link.address)
      try {
        const response = await sendUnary(link, method, request, {
          metadata: createMetadata(requireLeader, token, options.traceContext ?? span?.context),
          deadlineMs,
          signal,
          recovery: endpoint === undefined ? recovery : 'none',
          patientUntilMs,
        })
        this.#hasSucceeded = true
        return response
      } catch (error) {
        signal?.throwIfAborted()
        if (options.token === undefined && this.forgetToken(error, { token }) && ++rejectedTokens < rejectedTokensMax)
          continue
        if (!isUnavailable(error)) throw error
        this.#reportFailure(link, error)
        if (attempt >= (options.triesMax ?? Number.POSITIVE_INFINITY)) throw error
        const isSafe =
          recovery === 'repeat' ||
          wasNeverProcessed(error) ||
          (wasRejectedWithoutLeader(method, error) && (await this.#findsLeaderElsewhere(options, deadlineMs)))
        if (!isSafe) throw error
        const waitMs = retryDelayMs(attempt)
        if (performance.now() + waitMs >= deadlineMs) throw new RequestError('DeadlineExceeded', { cause: error })
        await abortable(pause(waitMs), signal)
      }
    }
  }

  /** True if the call has `requireLeader`, may go to another member, and the next member has a leader. */
  async #findsLeaderElsewhere(options: CallOptions, deadlineMs: number): Promise<boolean> {
    if (options.requireLeader !== true || options.endpoint !== undefined || this.endpoints.length === 1) return false
    await this.connect(options, deadlineMs)
    return this.#balancer.isHealthy
  }

  /** Leaves the link, unless the error is no fault of its member. */
  #reportFailure(link: Link, error: unknown): void {
    if (!isInterruption(error) && !hasReason(error, 'LeaderChanged')) this.leave(link)
  }

  /** Starts a server-streaming call. Read its messages with `for await`. */
  async serverStream<M extends MethodDefinition>(
    method: M,
    request: RequestInitOf<M>,
    options: CallOptions = {},
  ): Promise<OpenStream<grpc.ClientReadableStream<ResponseOf<M>>>> {
    const { encode, decode } = getCodecs(method)
    return this.#openStream(method, options, (client, metadata, deadline) =>
      client.makeServerStreamRequest(method.path, encode, decode, request, metadata, { deadline }),
    )
  }

  /**
   * Starts a server-streaming call and yields its messages. Leaving the loop or aborting the signal cancels it. Until the
   * first message, the call is retried like a read.
   * @param halfClose if false, the request side of a bidirectional stream stays open after the request
   */
  async *readStream<M extends MethodDefinition>(
    method: M,
    request: RequestInitOf<M>,
    options: CallOptions = {},
    { halfClose = true } = {},
  ): AsyncGenerator<ResponseOf<M>> {
    try {
      yield* this.#readWithRetries(method, request, options, halfClose)
    } catch (error) {
      throw this.explain(error, method, request, options)
    }
  }

  async *#readWithRetries<M extends MethodDefinition>(
    method: M,
    request: RequestInitOf<M>,
    options: CallOptions,
    halfClose: boolean,
  ): AsyncGenerator<ResponseOf<M>> {
    const { signal, timeoutMs, triesMax = Number.POSITIVE_INFINITY } = options
    const retryUntilMs = performance.now() + (timeoutMs || this.#timeoutMs || defaultTimeoutMs)
    let rejectedTokens = 0
    for (let attempt = 1; ; attempt++) {
      const { link, stream, token } = halfClose
        ? await this.serverStream(method, request, options)
        : await this.duplexStream(method, options)
      if (stream instanceof Duplex) stream.write(request)
      const cancel = () => stream.cancel()
      signal?.addEventListener('abort', cancel, { once: true })
      let hasStarted = false
      try {
        for await (const response of stream as AsyncIterable<ResponseOf<M>>) {
          hasStarted = true
          yield response
        }
        return
      } catch (cause) {
        signal?.throwIfAborted()
        const error = callError(cause)
        const isStale = options.token === undefined && this.forgetToken(error, { token })
        const failsFast = options.requireLeader === true && hasReason(error, 'NoLeader') && this.endpoints.length === 1
        const mayFailOver = isUnavailable(error) && options.endpoint === undefined && this.#failsOver && !failsFast
        const wasRenewed = wasOutOfStreamIds(error) && !link.isClosed
        const mayRetry = isStale
          ? ++rejectedTokens < rejectedTokensMax
          : wasRenewed || (mayFailOver && attempt < triesMax)
        if (hasStarted || !mayRetry || performance.now() >= retryUntilMs) throw error
      } finally {
        signal?.removeEventListener('abort', cancel)
        stream.cancel()
      }
      await abortable(pause(retryDelayMs(attempt)), signal)
    }
  }

  /** Starts a bidirectional stream. It has no deadline unless `timeoutMs` is given. */
  async duplexStream<M extends MethodDefinition>(
    method: M,
    options: CallOptions = {},
  ): Promise<OpenStream<grpc.ClientDuplexStream<RequestInitOf<M>, ResponseOf<M>>>> {
    const { encode, decode } = getCodecs(method)
    return this.#openStream(method, options, (client, metadata, deadline) =>
      client.makeBidiStreamRequest(method.path, encode, decode, metadata, { deadline }),
    )
  }

  async #openStream<Stream extends grpc.ClientReadableStream<unknown>>(
    method: MethodDefinition,
    options: CallOptions,
    open: (client: grpc.Client, metadata: grpc.Metadata, deadline: number) => Stream,
  ): Promise<OpenStream<Stream>> {
    await this.connect(options)
    const deadlineMs = options.timeoutMs ? performance.now() + options.timeoutMs : noDeadline
    const link = this.#pick(method, options) ?? (await this.#prepare(method, options, deadlineMs))
    this.closed.throwIfAborted()
    options.signal?.throwIfAborted()
    const token = this.#tokenFor(method, options)
    const channel = link.grpc
    const span = CallSpan.start(this.#options.trace, method)
    const metadata = createMetadata(options.requireLeader, token, options.traceContext ?? span?.context)
    const stream = open(channel, metadata, toWallClockMs(deadlineMs))
    if (span !== undefined) traceStream(link, stream, span)
    const recovery = options.endpoint === undefined ? recoveryOf(method) : 'none'
    trackStream(link, stream, recovery, endOfPatience(performance.now(), this.#timeoutMs))
    stream.once('status', (status: grpc.StatusObject) => {
      if (isOutOfStreamIds(status.details) && link.renew(channel)) return
      if (status.code !== grpc.status.UNAVAILABLE && status.code !== grpc.status.INTERNAL) return
      this.#reportFailure(link, statusError(status))
    })
    return { link, stream, token }
  }

  /**
   * Returns a connection to the requested endpoint, or otherwise the one in use.
   * @param deadlineMs a deadline on the `performance.now` clock, which applies if it is earlier than the dial timeout
   * @throws RequestError DeadlineExceeded, whose cause names the endpoints
   */
  connect(options: CallOptions = {}, deadlineMs = noDeadline): Promise<Link> {
    return this.#balancer.connect(options, deadlineMs)
  }

  /** Reports that a call has failed on the link, so that further calls prefer another healthy endpoint. */
  leave(link: Link): void {
    this.#balancer.leave(link)
  }

  close(): void {
    const error = new RequestError('Canceled', { cause: new Error('this client is closed') })
    error.message += ': this client is closed'
    this.#closed.abort(error)
  }

  /**
   * Returns true if the error shows that the client's token is stale. The next call then logs in again. A certificate's
   * user has no token, but its call can also be overtaken by a change to users or roles, and is then worth repeating.
   * @param sent the token that was rejected, if known. A token that has been replaced already causes no further login.
   */
  forgetToken(error: unknown, sent?: Pick<OpenStream<unknown>, 'token'>): boolean {
    if (this.#login === undefined) return hasReason(error, 'AuthOldRevision')
    return this.#login.reject(error, (sent ?? this.#login).token)
  }

  /** Returns the link for a call, or undefined if the call must first wait for a link or for a login. */
  #pick(method: MethodDefinition, options: CallOptions): Link | undefined {
    return this.#needsLogin(method, options) ? undefined : this.#balancer.pick(options)
  }

  async #prepare(method: MethodDefinition, options: CallOptions, deadlineMs: number): Promise<Link> {
    const { credentials } = this.#options
    if (credentials !== undefined && this.#login !== undefined && this.#needsLogin(method, options)) {
      const { endpoint, signal } = options
      const request = { name: credentials.user, password: credentials.password }
      // Other calls share the login, so it must outlive this call's signal and timeout, and must fail over.
      const triesMax = this.endpoints.length === 1 ? options.triesMax : undefined
      const timeoutMs = this.#timeoutMs && Math.max(this.#timeoutMs, options.timeoutMs ?? 0)
      const login = this.#login.refresh(endpoint, () =>
        this.#send(AuthService.methods.authenticate, request, { endpoint, triesMax, signal: this.closed }, timeoutMs),
      )
      await withDeadline(abortable(login, signal), deadlineMs)
    }
    for (;;) {
      const link = await this.connect(options, deadlineMs)
      if (!link.isClosed) return link
    }
  }

  #needsLogin(method: MethodDefinition, { token }: CallOptions): boolean {
    return this.#login?.isCurrent === false && token === undefined && method !== AuthService.methods.authenticate
  }

  #tokenFor(method: MethodDefinition, { token }: CallOptions): string | undefined {
    return (
      token ?? this.#options.token ?? (method === AuthService.methods.authenticate ? undefined : this.#login?.token)
    )
  }
}

/** A call that cannot be repeated waits for at least half of its timeout, in case its member recovers. */
function endOfPatience(startMs: number, timeoutMs: number): number {
  return startMs + (timeoutMs || defaultTimeoutMs) / 2
}

/** Registers the stream with its link until the stream finishes. */
function trackStream(
  link: Link,
  stream: grpc.ClientReadableStream<unknown>,
  recovery: Recovery,
  patientUntilMs: number,
): void {
  const call = {
    // A download can start again elsewhere until the member has responded.
    recovery: (recovery === 'download' ? 'resume' : recovery) as Recovery,
    patientUntilMs,
    interrupt: (why: string) => stream.call?.cancelWithStatus(grpc.status.UNAVAILABLE, interruptionPrefix + why),
  }
  link.calls.add(call)
  stream.once('metadata', () => {
    call.recovery = recovery
  })
  stream.once('status', () => link.calls.delete(call))
}

function traceStream(link: Link, stream: grpc.ClientReadableStream<unknown>, span: CallSpan): void {
  span.setServer(link.address)
  stream.once('status', (status: grpc.StatusObject) => {
    // Canceling is the normal way to close a watch or a keep-alive.
    if (status.code === grpc.status.OK || status.code === grpc.status.CANCELLED) span.end()
    else span.fail(statusError(status))
  })
}

function statusError(status: grpc.StatusObject): Error {
  return callError(Object.assign(new Error(status.details), status))
}

function getCodecs<M extends MethodDefinition>(method: M) {
  return {
    encode: (message: RequestInitOf<M>): Buffer => method.request.encode(message),
    decode: (bytes: Buffer): ResponseOf<M> => method.response.decode(bytes) as ResponseOf<M>,
  }
}
