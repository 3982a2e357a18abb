/**
 * The proxy's HTTP endpoints: `/metrics` and `/health` for the cluster, `/proxy/metrics` and `/proxy/health` for the
 * proxy itself.
 */
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http'
import type { Log } from '../../protocols/api/calls/service.ts'
import { type ProfileHandler, profilesPath } from '../../protocols/http/profiles.ts'
import { sendMethodNotAllowed, sendNotFound, sendText } from '../../protocols/http/reply.ts'

export interface ProxyHttpOptions {
  /** Returns why the cluster is unhealthy, or undefined if it is healthy. */
  readonly clusterProblem: () => Promise<string | undefined>
  /** Returns why this proxy is unhealthy, or undefined if it is healthy. */
  readonly proxyProblem: () => Promise<string | undefined>
  /** Fetches the metrics of any one member. */
  readonly memberMetrics: () => Promise<string>
  readonly proxyMetrics: () => Promise<string>
  readonly log: Log
  readonly profiles?: ProfileHandler | undefined
}

const metricsContentType = 'text/plain; version=0.0.4; charset=utf-8'

export function createProxyHttpHandler(options: ProxyHttpOptions): RequestListener {
  const metrics = (text: () => Promise<string>) => async (response: ServerResponse) => {
    const body = await text()
    response.writeHead(200, { 'content-type': metricsContentType }).end(body)
  }
  const health = (problem: () => Promise<string | undefined>) => async (response: ServerResponse) => {
    const reason = await problem()
    const body = JSON.stringify({ health: String(reason === undefined), reason: reason ?? '' })
    sendText(response, reason === undefined ? 200 : 503, reason === undefined ? body : `${body}\n`)
  }
  const routes = new Map<string, (response: ServerResponse) => Promise<void>>([
    ['/metrics', metrics(options.memberMetrics)],
    ['/proxy/metrics', metrics(options.proxyMetrics)],
    ['/health', health(options.clusterProblem)],
    ['/proxy/health', health(options.proxyProblem)],
  ])
  const respond = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const [path = ''] = (request.url ?? '/').split('?', 1)
    const route = routes.get(path)
    if (route !== undefined) {
      if (request.method === 'GET') await route(response)
      else sendMethodNotAllowed(response, 'GET')
    } else if (options.profiles !== undefined && path.startsWith(profilesPath)) {
      await options.profiles.serve(path, request, response)
    } else sendNotFound(response)
  }
  return (request, response) => {
    respond(request, response).catch((error: unknown) => {
      options.log.error('an HTTP request failed', { path: request.url, error })
      if (response.headersSent) response.destroy()
      else sendText(response, 500, 'Internal server error\n')
    })
  }
}
