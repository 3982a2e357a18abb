/** The library's generated clients, on a transport that adds keep-alive connections, cancellation and one error type. */
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http'
import { request as secureRequest } from 'node:https'
import { buffer, text } from 'node:stream/consumers'
import {
  type ApiConstructor,
  type ApiType,
  createConfiguration,
  type RequestContext,
  ResponseContext,
  ServerConfiguration,
  wrapHttpLibrary,
} from '@kubernetes/client-node'
import type { Clock } from '../../platform/io/clock.ts'
import { type Agent, request as plainRequest } from '../../platform/io/node-http.ts'
import { toApiError } from './api-error.ts'

/** The connections and the credentials of one request. */
export interface ApiAccess {
  readonly agent: Agent
  readonly headers: OutgoingHttpHeaders
}

/** A way to the API server. */
export interface ApiRoute {
  /** Precedes the path of each request, and has no trailing slash. */
  readonly baseUrl: string
  access(): Promise<ApiAccess>
  /** Sees each error response. Returns an error if the route itself has sent the response, and not the API server. */
  inspectFailure(response: IncomingMessage, body: string): Error | undefined
  close(): void
}

export interface RawRequest {
  readonly method?: string | undefined
  readonly headers?: OutgoingHttpHeaders
  readonly body?: string | undefined
  readonly signal?: AbortSignal
}

const redirectCodes = [301, 302, 307, 308]
const redirectsMax = 5

export class ApiServer {
  readonly #route: ApiRoute
  readonly #clock: Clock
  readonly #userAgent: string

  constructor(route: ApiRoute, clock: Clock, userAgent: string) {
    this.#route = route
    this.#clock = clock
    this.#userAgent = userAgent
  }

  /** Returns a client whose calls throw `ApiError`. In its patches, an array is a JSON patch and an object is a merge patch. */
  client<T extends ApiType>(Client: ApiConstructor<T>, signal: AbortSignal): T {
    const { baseUrl } = this.#route
    const send = async (request: RequestContext): Promise<ResponseContext> => {
      const method = request.getHttpMethod()
      const headers = request.getHeaders()
      const body = request.getBody()?.toString()
      if (method === 'PATCH')
        headers['Content-Type'] = `application/${body?.startsWith('[') ? 'json-patch' : 'merge-patch'}+json`
      const response = await this.#accept(await this.#send(request.getUrl(), { method, headers, body, signal }))
      const bytes = await buffer(response)
      return new ResponseContext(
        response.statusCode ?? 0,
        { 'content-type': response.headers['content-type'] ?? '' },
        { text: async () => bytes.toString(), binary: async () => bytes, stream: () => ReadableStream.from([bytes]) },
      )
    }
    return new Client(
      createConfiguration({ baseServer: new ServerConfiguration(baseUrl, {}), httpApi: wrapHttpLibrary({ send }) }),
    )
  }

  /**
   * Sends a request whose response is a stream, which the generated clients would buffer. After a protocol upgrade, the
   * response's socket belongs to the caller.
   * @throws ApiError
   */
  async stream(path: string, request: RawRequest): Promise<IncomingMessage> {
    return this.#accept(await this.#send(this.url(path), request))
  }

  url(path: string): string {
    return `${this.#route.baseUrl}${path}`
  }

  /** For a caller that sends the request itself. */
  async access(): Promise<ApiAccess> {
    const { agent, headers } = await this.#route.access()
    return { agent, headers: { ...headers, 'user-agent': this.#userAgent } }
  }

  close(): void {
    this.#route.close()
  }

  /** Follows a gateway's redirects, but never to another server, which would get the credentials. */
  async #send(url: string, request: RawRequest, redirectsLeft = redirectsMax): Promise<IncomingMessage> {
    const response = await this.#sendOnce(url, request)
    const {
      statusCode = 0,
      headers: { location },
    } = response
    if (!redirectCodes.includes(statusCode) || location === undefined || redirectsLeft === 0) return response
    const next = URL.canParse(location, url) ? new URL(location, url) : undefined
    if (next?.origin !== new URL(url).origin) return response
    response.resume()
    return this.#send(next.href, request, redirectsLeft - 1)
  }

  async #sendOnce(url: string, { method, headers: given, body, signal }: RawRequest): Promise<IncomingMessage> {
    const { agent, headers: own } = await this.access()
    // Node.js does not add the length to a DELETE.
    const headers = { ...given, ...own, ...(body !== undefined && { 'content-length': Buffer.byteLength(body) }) }
    signal?.throwIfAborted()
    return new Promise((resolve, reject) => {
      // A request that still waits for its connection would report the cancellation only once it has one.
      const onAbort = (): void => reject(signal?.reason)
      signal?.addEventListener('abort', onAbort)
      const send = url.startsWith('https:') ? secureRequest : plainRequest
      send(url, { method, headers, agent, signal }, resolve)
        .on('upgrade', (upgraded, socket, head) => {
          socket.unshift(head)
          resolve(upgraded)
        })
        .on('error', reject)
        .on('close', () => signal?.removeEventListener('abort', onAbort))
        .end(body)
    })
  }

  async #accept(response: IncomingMessage): Promise<IncomingMessage> {
    const { statusCode: code = 0, headers } = response
    if (code < 300) return response
    const body = await text(response)
    throw (
      this.#route.inspectFailure(response, body) ??
      toApiError({ code, body, retryAfter: headers['retry-after'] }, this.#clock.wallMs())
    )
  }
}
