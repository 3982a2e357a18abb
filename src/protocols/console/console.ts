/** A member's web console, which serves everything under `/ui`. It is loaded on the first request. */
import { setMaxListeners } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { MemberReportInit } from '../../generated/keelson/diagnostics.ts'
import { Code, RequestError } from '../../rules/errors.ts'
import { failure, toFailure } from '../api/calls/service.ts'
import { httpStatus } from '../http/gateway-call.ts'
import { sendJson, sendText } from '../http/reply.ts'
import { type ApiOptions, ConsoleApi } from './console-api.ts'
import { type ConsolePort, checkConsoleAccess, type Exposure, getRequestInfo, isCrossOrigin } from './exposure.ts'
import { MemberCalls } from './member-calls.ts'
import { reportMember } from './member-reports.ts'
import { PageFiles } from './page-files.ts'

export interface ConsoleOptions extends ApiOptions {
  readonly exposure: Exposure
}

const securityHeaders = {
  'content-security-policy': [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self'",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join('; '),
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'same-origin',
  'x-content-type-options': 'nosniff',
  'cache-control': 'no-store',
}

export class WebConsole {
  readonly calls: MemberCalls
  readonly #options: ConsoleOptions
  readonly #api: ConsoleApi
  readonly #files = new PageFiles()

  constructor(options: ConsoleOptions) {
    this.#options = options
    this.calls = new MemberCalls(options)
    this.#api = new ConsoleApi(options, this.calls)
    // Each open page adds a listener.
    setMaxListeners(0, options.stopping)
  }

  reportMembers(): Promise<MemberReportInit[]> {
    return Promise.all(this.#options.host.cluster.members().map((member) => reportMember(this.calls, member)))
  }

  async serve(mount: ConsolePort, path: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    for (const [name, value] of Object.entries(securityHeaders)) response.setHeader(name, value)
    try {
      await this.#route(mount, path, request, response)
    } catch (error) {
      // The user cancelled a download.
      if ((error as NodeJS.ErrnoException).code === 'ERR_STREAM_PREMATURE_CLOSE') return
      const { code, message } = toFailure(error, this.#options.gateway.log)
      if (response.destroyed) return
      if (response.headersSent) response.end(`${JSON.stringify({ error: { code, message } })}\n`)
      else if (path.startsWith('/ui/api/')) sendJson(response, httpStatus(code), JSON.stringify({ code, message }))
      else sendText(response, httpStatus(code), `${message}\n`)
    }
  }

  async #route(mount: ConsolePort, path: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { exposure, host, stopping } = this.#options
    if (stopping.aborted) throw new RequestError('Stopped')
    const denial = checkConsoleAccess(exposure, getRequestInfo(request, mount, host.auth.enabled))
    if (denial !== undefined) throw failure(Code.PermissionDenied, `keelson: ${denial}`)
    const route = path.slice('/ui/'.length)
    if (path === '/ui' && request.method === 'GET') response.writeHead(302, { location: 'ui/' }).end()
    else if (!route.startsWith('api/')) await this.#files.serve(route || 'index.html', request, response)
    else if (isCrossOrigin(request))
      throw failure(Code.PermissionDenied, 'keelson: the console does not accept cross-origin requests')
    else await this.#api.serve(route, request, response)
  }
}
