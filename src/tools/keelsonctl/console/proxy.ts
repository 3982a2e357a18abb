/**
 * A reverse proxy on loopback for a member's web console. It holds the user's certificate and password, and other users and web
 * pages can reach loopback too, so it serves only paths below a random key:
 *
 *   /KEY/       logs in, and redirects to the console
 *   /KEY/ui/…   the member's /ui/…
 *
 * A console session belongs to one member, so the proxy stays with a member until that member fails.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto'
import { once } from 'node:events'
import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json, text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { errorMessage } from '../../../base/error-message.ts'
import type { ClientOptions } from '../../../client/index.ts'
import { ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { createServer } from '../../../platform/io/node-http.ts'
import { pageTokenHeader, routes, type Session } from '../../../protocols/console/messages.ts'
import { requestMember } from '../shared/member-http.ts'

const ownRequestTimeoutMs = 30_000
const hopHeaders = ['connection', 'keep-alive', 'upgrade', 'te']

export class ConsoleProxy implements Disposable {
  readonly #options: ClientOptions
  readonly #prefix = `/${randomBytes(16).toString('hex')}/`
  readonly #server = createServer((request, response) => {
    this.#serve(request, response).catch((error: unknown) => {
      if (response.headersSent) response.destroy()
      else response.writeHead(502, { 'content-type': 'text/plain; charset=utf-8' }).end(`${errorMessage(error)}\n`)
    })
  })
  #member: Promise<string> | undefined

  private constructor(options: ClientOptions) {
    this.#options = options
  }

  /** @throws Failure if no member serves the console, or the port is in use */
  static async start(options: ClientOptions, port: number): Promise<ConsoleProxy> {
    const proxy = new ConsoleProxy(options)
    await proxy.#withMember(async () => undefined)
    await once(proxy.#server.listen(port, '127.0.0.1'), 'listening').catch((cause: unknown) => {
      throw new Failure(ExitCode.Error, `cannot listen on port ${port}: ${errorMessage(cause)}. Set another --port`, {
        cause,
      })
    })
    return proxy
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}${this.#prefix}`
  }

  [Symbol.dispose](): void {
    this.#server.close().closeAllConnections()
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { pathname, search } = new URL(request.url ?? '', 'http://localhost')
    const given = Buffer.from(pathname.slice(0, this.#prefix.length))
    const wanted = Buffer.from(this.#prefix)
    const path =
      given.length === wanted.length && timingSafeEqual(given, wanted) ? pathname.slice(wanted.length - 1) : ''
    if (path === '/') {
      const cookies = await this.#withMember((member) => this.#logIn(member))
      response
        .writeHead(302, { location: 'ui/', 'set-cookie': this.#localCookies(cookies), 'cache-control': 'no-store' })
        .end()
    } else if (path.startsWith('/ui/')) await this.#forward(`${path}${search}`, request, response)
    else response.writeHead(404).end('Use the URL that the command printed.\n')
  }

  async #forward(path: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const closed = new AbortController()
    response.once('close', () => closed.abort())
    const options = { path, method: request.method, headers: withoutHopHeaders(request), signal: closed.signal }
    const reply = await this.#withMember(
      (member) => requestMember(member, this.#options, options, request),
      closed.signal,
    )
    const cookies = this.#localCookies(reply.headers['set-cookie'])
    response.writeHead(reply.statusCode ?? 502, { ...withoutHopHeaders(reply), 'set-cookie': cookies }).flushHeaders()
    await pipeline(reply, response)
  }

  /** Returns the session's cookies. If the member rejects the login, there are none, and the page asks for a password. */
  async #logIn(member: string): Promise<string[] | undefined> {
    const { credentials } = this.#options
    if (credentials === undefined) return undefined
    const { authEnabled, pageToken } = (await json(await this.#ask(member, routes.session))) as Session
    if (!authEnabled) return undefined
    const body = JSON.stringify({ name: credentials.user, password: credentials.password })
    const headers = { 'content-type': 'application/json', [pageTokenHeader]: pageToken }
    return (await this.#ask(member, routes.login, headers, body)).resume().headers['set-cookie']
  }

  /** The browser's connection has no TLS. The path keeps the cookie from other programs on this machine, as ports do not. */
  #localCookies(cookies: readonly string[] = []): string[] {
    return cookies.map((cookie) => `${cookie.replace(/; Secure/i, '')}; Path=${this.#prefix}ui/api`)
  }

  /** After a failure that the browser did not cause, the next request looks for a member again. */
  async #withMember<T>(run: (member: string) => Promise<T>, canceled?: AbortSignal): Promise<T> {
    this.#member ??= this.#findMember()
    const member = this.#member
    try {
      return await run(await member)
    } catch (error) {
      if (this.#member === member && canceled?.aborted !== true) this.#member = undefined
      throw error
    }
  }

  async #findMember(): Promise<string> {
    const problems: string[] = []
    for (const endpoint of [this.#options.endpoints].flat()) {
      const problem = await this.#ask(endpoint, routes.session).then(describeRejection, errorMessage)
      if (problem === undefined) return endpoint
      problems.push(problem)
    }
    throw new Failure(ExitCode.Error, `no member serves the console: ${[...new Set(problems)].join('; ')}`)
  }

  #ask(member: string, route: string, headers: OutgoingHttpHeaders = {}, body?: string): Promise<IncomingMessage> {
    const method = body === undefined ? 'GET' : 'POST'
    const options = { path: `/ui/${route}`, method, headers: { ...headers, host: '127.0.0.1' } }
    return requestMember(member, this.#options, { ...options, signal: AbortSignal.timeout(ownRequestTimeoutMs) }, body)
  }
}

async function describeRejection(response: IncomingMessage): Promise<string | undefined> {
  const body = await text(response)
  if (response.statusCode === 200) return undefined
  if (response.statusCode !== 404) return `HTTP status ${response.statusCode}: ${body.trim().slice(0, 200)}`
  return "it is off. Set the chart's value console.enabled=true, or start the members with --console=on"
}

function withoutHopHeaders({ headers }: IncomingMessage): OutgoingHttpHeaders {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !hopHeaders.includes(name)))
}
