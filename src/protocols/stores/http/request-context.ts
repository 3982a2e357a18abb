/**
 * Lets an HTTP request call the same services that gRPC uses, so the same permissions, quotas, limits and metrics
 * apply.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { AuthService } from '../../../generated/etcdserverpb/auth.ts'
import type { MethodDefinition, RequestInitOf, ResponseInitOf } from '../../../generated/runtime/service.ts'
import { findBacklog, type ResponseBacklog } from '../../../platform/io/response-backlog.ts'
import { Code, RequestError } from '../../../rules/errors.ts'
import { authorizeCurrentAdmin } from '../../api/calls/authorization.ts'
import type { MemberPort } from '../../api/calls/member-port.ts'
import { type Recording, recordDenial } from '../../api/calls/recorded.ts'
import {
  type Failure,
  type HostedMethod,
  type HostedService,
  type Log,
  type Observer,
  runOrFail,
  type Timers,
  toFailure,
  type UnaryCall,
} from '../../api/calls/service.ts'
import { httpStatus } from '../../http/gateway-call.ts'
import { HttpCallContext } from '../../http/http-call-context.ts'
import { HttpError } from './http-error.ts'
import { type LoginCache, parseBasicAuth } from './login-cache.ts'

export interface ServicePorts {
  readonly member: MemberPort
  readonly services: readonly HostedService[]
  readonly timers: Timers
  readonly observer: Observer
  readonly log: Log
  readonly recording?: Recording | undefined
}

class PlainCall extends HttpCallContext implements UnaryCall<unknown> {
  readonly backlog: ResponseBacklog | undefined
  readonly reply: (response: unknown) => void
  readonly fail: (error: unknown) => void

  constructor({ request, response }: RequestContext, token: string | undefined, on: Pick<PlainCall, 'reply' | 'fail'>) {
    super(request, response, token)
    this.reply = on.reply
    this.fail = on.fail
    this.backlog = findBacklog(request.socket)
  }

  get isBehind(): boolean {
    return this.backlog?.isBehind ?? false
  }

  whenDrained(next: () => void): void {
    this.backlog?.whenDrained(next)
  }
}

export interface RequestContextOptions extends ServicePorts {
  /** The methods of all services, keyed by path. */
  readonly methods: ReadonlyMap<string, HostedMethod>
  readonly logins: LoginCache
}

export class RequestContext {
  readonly request: IncomingMessage
  readonly response: ServerResponse
  readonly options: RequestContextOptions

  constructor(request: IncomingMessage, response: ServerResponse, options: RequestContextOptions) {
    this.request = request
    this.response = response
    this.options = options
  }

  findMethod<K extends HostedMethod['kind']>({ path }: MethodDefinition, kind: K): Extract<HostedMethod, { kind: K }> {
    const method = this.options.methods.get(path)
    if (method?.kind !== kind) throw new HttpError(501, `this member does not serve ${path}`)
    return method as Extract<HostedMethod, { kind: K }>
  }

  /** @throws HttpError if the service rejects the request */
  invoke<M extends MethodDefinition>(method: M, init: RequestInitOf<M>): Promise<ResponseInitOf<M>> {
    return this.withToken((token) => this.#call(method, init, token))
  }

  /**
   * Runs `use` with the requesting user's token. `use` may be called twice, and must throw `RpcError` or `RequestError`
   * if the token is rejected.
   */
  async withToken<T>(use: (token: string | undefined) => Promise<T>): Promise<T> {
    const attempt = (): Promise<T> => this.#logIn().then(use).catch(throwAsRpcError)
    try {
      return await attempt()
    } catch (error) {
      // A token cached from an earlier request may have expired. Log in again with this request's name and password.
      const isOutdated = error instanceof RpcError && error.isTokenOutdated
      if (!isOutdated || !this.options.logins.forget(this.request.headers.authorization)) throw error
      return await attempt()
    }
  }

  /** @throws HttpError unless the request has the current credentials of a user with the root role */
  requireAdmin(): Promise<void> {
    return this.withToken(async (token) => {
      const call = new HttpCallContext(this.request, this.response, token)
      const denial = await authorizeCurrentAdmin(this.options.member, call)
      if (denial !== undefined) this.#deny('/join', call, denial)
    })
  }

  /**
   * Without a quorum, checks the password against this member's local state, because no token can be issued.
   * @throws HttpError unless the request comes from an authenticated user
   */
  async requireUser(hasQuorum: boolean): Promise<void> {
    const { member } = this.options
    const credentials = parseBasicAuth(this.request.headers.authorization)
    if (!hasQuorum && credentials !== undefined && member.auth.enabled) {
      const call = new HttpCallContext(this.request, this.response, undefined)
      return member.auth
        .verifyPassword(credentials.user, credentials.password, call)
        .catch((error: unknown) => {
          if (!(error instanceof RequestError)) throw error
          this.#deny('/status', call, error)
        })
        .catch(throwAsRpcError)
    }
    if (!member.auth.enabled) return
    await this.withToken(async (token) => {
      const call = new HttpCallContext(this.request, this.response, token)
      const denial = await member.auth.authorize(call, 'authenticated', 'local')
      if (denial !== undefined) this.#deny('/status', call, denial)
    })
  }

  /** @param path stands for the route in the audit log */
  #deny(path: string, call: HttpCallContext, denial: RequestError): never {
    recordDenial(this.options.recording, { path, call }, denial)
    throw denial
  }

  async #logIn(): Promise<string | undefined> {
    for (;;) {
      try {
        const { authorization } = this.request.headers
        return await this.options.logins.resolveToken(authorization, (user, password) =>
          this.#authenticate(user, password),
        )
      } catch (error) {
        // Requests with the same credentials share one login. Retry if the client that started it disconnected but this
        // one has not.
        if (!(error instanceof RpcError) || error.code !== Code.Canceled || this.response.closed) throw error
      }
    }
  }

  async #authenticate(name: string, password: string): Promise<string | undefined> {
    try {
      const { token } = await this.#call(AuthService.methods.authenticate, { name, password }, undefined)
      return token
    } catch (error) {
      // Authentication is off, so allow every caller, even one that sends a password.
      if (error instanceof RpcError && error.message.includes('authentication is not enabled')) return undefined
      throw error
    }
  }

  #call<M extends MethodDefinition>(
    definition: M,
    init: RequestInitOf<M>,
    token: string | undefined,
  ): Promise<ResponseInitOf<M>> {
    const { observer, timers, log } = this.options
    const method = this.findMethod(definition, 'unary')
    const { path, request, response } = definition
    const startMs = timers.nowMs()
    const message = request.create(init)
    observer.onStarted(path)
    observer.onMessage(path, 'received', request.size(message))
    return new Promise((resolve, reject) => {
      const end = (code: Code): void => observer.onHandled(path, code, (timers.nowMs() - startMs) / 1000, call.span)
      const call: PlainCall = new PlainCall(this, token, {
        reply(result) {
          const bytes = response.size(result)
          observer.onMessage(path, 'sent', bytes)
          call.backlog?.reserve(bytes)
          end(Code.OK)
          resolve(result as ResponseInitOf<M>)
        },
        fail(error) {
          const failure = toFailure(error, log, call.span)
          end(failure.code)
          reject(new RpcError(failure))
        },
      })
      runOrFail(call, () => method.handle(message, call))
    })
  }
}

function throwAsRpcError(error: unknown): never {
  throw error instanceof RequestError ? new RpcError(error) : error
}

/** A service error, mapped to an HTTP status. */
export class RpcError extends HttpError {
  readonly code: Code
  readonly isTokenOutdated: boolean

  constructor({ code, message }: Failure) {
    // Clients of these APIs set no deadline, so this means that the cluster timed out.
    const timedOut = code === Code.DeadlineExceeded
    const needsLogin =
      code === Code.Unauthenticated ||
      /user name is empty|authentication failed|revision of auth store is old/.test(message)
    super(
      needsLogin ? 401 : timedOut ? 503 : httpStatus(code),
      timedOut ? 'the cluster did not respond in time: it may have no leader' : message,
      needsLogin ? { 'www-authenticate': 'Basic realm="keelson", charset="UTF-8"' } : {},
    )
    this.code = code
    this.isTokenOutdated = code === Code.Unauthenticated || /revision of auth store is old/.test(message)
  }
}
