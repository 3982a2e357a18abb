/**
 * The controller's HTTP endpoints: health checks, metrics, and `POST /v1/intent`, with which a terminating pod asks why
 * it is being stopped. Any client that may scrape the metrics can also call that route, so it must stay harmless: see
 * `Controller.shutdownIntent`.
 */
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { errorMessage } from '../../base/error-message.ts'
import { Router } from '../../base/router.ts'
import { toDualStack } from '../../platform/io/dual-stack.ts'
import { httpServerOptions } from '../../platform/io/http-server-options.ts'
import { createServer } from '../../platform/io/node-http.ts'
import { readBody } from '../../platform/io/read-body.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { metricsContentType } from '../../platform/telemetry/metrics.ts'
import type { ShutdownIntent } from './intent.ts'

export interface HttpServiceOptions {
  readonly shutdownIntent: (podName: string) => Promise<ShutdownIntent>
  /** True if Kubernetes is terminating the named pod. */
  readonly isTerminating: (podName: string) => boolean
  readonly metricsText: () => Promise<string>
  readonly logger: Logger
}

const bodyBytesMax = 4096
const tooLarge = (): Error => new Error(`the body is larger than ${bodyBytesMax} bytes`)

export class HttpService {
  readonly #options: HttpServiceOptions
  readonly #server: Server

  constructor(options: HttpServiceOptions) {
    this.#options = options
    this.#server = createServer(httpServerOptions, (request, response) => {
      this.#handleRequest(request, response).catch((error: unknown) => {
        options.logger.warn('a request failed', { path: request.url, error })
        if (response.headersSent) response.destroy()
        else sendJson(response, 503, { error: errorMessage(error) })
      })
    })
  }

  /** @throws Error if the address cannot be bound */
  async listen(host: string, port: number): Promise<number> {
    await new Promise<void>((resolve, reject) => {
      this.#server.once('error', reject)
      this.#server.listen(toDualStack({ host, port }), resolve)
    })
    return (this.#server.address() as AddressInfo).port
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections()
    await new Promise<void>((resolve) => this.#server.close(() => resolve()))
  }

  async #handleRequest(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const [path] = (request.url ?? '/').split('?', 1)
    const route = router.find(`${request.method} ${path}`)
    if (route === undefined) sendJson(response, 404, { error: `no route for ${request.method} ${path}` })
    else await route(response, this.#options)
  }
}

const router = new Router<(response: ServerResponse, options: HttpServiceOptions) => unknown>({
  'POST /v1/intent': async (response, { shutdownIntent, isTerminating }) => {
    const podName = parseIntentRequest(String(await readBody(response.req, bodyBytesMax, { tooLarge })))
    if (podName === undefined) sendJson(response, 400, { error: 'expected a body like {"slot":"keelson-2"}' })
    else {
      const { intent, mustLeave } = await shutdownIntent(podName)
      sendJson(response, 200, {
        intent,
        ending: isTerminating(podName),
        ...(mustLeave && { mustLeave: true }),
      })
    }
  },
  'GET /metrics': async (response, options) =>
    response.writeHead(200, { 'content-type': metricsContentType }).end(await options.metricsText()),
  'GET /livez': sendOk,
  'GET /readyz': sendOk,
})

function sendOk(response: ServerResponse): void {
  response.writeHead(200, { 'content-type': 'text/plain; charset=utf-8' }).end('ok\n')
}

function parseIntentRequest(text: string): string | undefined {
  try {
    const { slot: podName } = JSON.parse(text) as { readonly slot?: unknown }
    return typeof podName === 'string' && podName !== '' ? podName : undefined
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof TypeError) return undefined
    throw error
  }
}

function sendJson(response: ServerResponse, status: number, value: unknown): void {
  response.writeHead(status, { 'content-type': 'application/json' }).end(`${JSON.stringify(value)}\n`)
}
