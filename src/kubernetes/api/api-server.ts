/** The library's generated clients, with a middleware that adds keep-alive connections, cancellation and one error type. */
import type { IncomingMessage } from 'node:http'
import { Agent, type RequestOptions, request as secureRequest } from 'node:https'
import { text } from 'node:stream/consumers'
import {
  type ApiConstructor,
  type ApiType,
  createConfiguration,
  type Middleware,
  ServerConfiguration,
} from '@kubernetes/client-node'
import type { Clock } from '../../platform/io/clock.ts'
import { request as plainRequest } from '../../platform/io/node-http.ts'
import { type ApiError, type ErrorResponse, toApiError } from './api-error.ts'
import type { KubeCredentials } from './credentials.ts'

/** Shorter than the idle timeout of common load balancers. */
const idleMs = 30_000

export class ApiServer {
  readonly credentials: KubeCredentials
  readonly #clock: Clock
  readonly #userAgent: string
  #kept: { readonly name: string; readonly agent: Agent } | undefined

  constructor(credentials: KubeCredentials, clock: Clock, userAgent: string) {
    this.credentials = credentials
    this.#clock = clock
    this.#userAgent = userAgent
  }

  /** Returns a client whose calls throw `ApiError`. In its patches, an array is a JSON patch and an object is a merge patch. */
  client<T extends ApiType>(Client: ApiConstructor<T>, signal: AbortSignal): T {
    const middleware: Middleware = {
      pre: async (request) => {
        request.setSignal(signal)
        request.setHeaderParam('User-Agent', this.#userAgent)
        // Decompression is too expensive under a small CPU limit.
        request.setHeaderParam('Accept-Encoding', 'identity')
        if (request.getHttpMethod() === 'PATCH') {
          const patch = String(request.getBody()).startsWith('[') ? 'json-patch' : 'merge-patch'
          request.setHeaderParam('Content-Type', `application/${patch}+json`)
        }
        const agent = request.getAgent()
        if (agent instanceof Agent) request.setAgent(this.#keepAlive(agent))
        return request
      },
      post: async (response) => {
        const { httpStatusCode: code, body, headers } = response
        if (code < 300) return response
        throw this.#failure({ code, body: await body.text(), retryAfter: headers['retry-after'] })
      },
    }
    const { server, config } = this.credentials
    const baseServer = new ServerConfiguration(server, {})
    return new Client(
      createConfiguration({ baseServer, authMethods: { default: config }, promiseMiddleware: [middleware] }),
    )
  }

  /**
   * Sends a request whose response is a stream, which the generated clients would buffer. After a protocol upgrade, the
   * response's socket belongs to the caller.
   * @throws ApiError
   */
  async stream(path: string, given: RequestOptions): Promise<IncomingMessage> {
    const url = new URL(`${this.credentials.server}${path}`)
    const options = { ...given, headers: { ...given.headers, 'user-agent': this.#userAgent } }
    await this.credentials.config.applyToHTTPSOptions(options)
    const agent = options.agent instanceof Agent ? this.#keepAlive(options.agent) : options.agent
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const send = url.protocol === 'https:' ? secureRequest : plainRequest
      send(url, { ...options, agent }, resolve)
        .on('upgrade', (upgraded, socket, head) => {
          socket.unshift(head)
          resolve(upgraded)
        })
        .on('error', reject)
        .end()
    })
    const { statusCode: code = 0, headers } = response
    if (code < 300) return response
    throw this.#failure({ code, body: await text(response), retryAfter: headers['retry-after'] })
  }

  close(): void {
    this.credentials.close()
    this.#kept?.agent.destroy()
  }

  #failure(response: ErrorResponse): ApiError {
    if (response.code === 401) this.credentials.discard()
    return toApiError(response, this.#clock.wallMs())
  }

  /** The library creates an agent, and so a TLS connection, for each call. One agent serves until the certificates change. */
  #keepAlive(fresh: Agent): Agent {
    if (this.credentials.usesProxy) return fresh
    const { ca, cert } = fresh.options
    const name = `${ca} ${cert}`
    if (this.#kept?.name !== name) {
      this.#kept = { name, agent: new Agent({ ...fresh.options, keepAlive: true, timeout: idleMs }) }
    }
    return this.#kept.agent
  }
}
