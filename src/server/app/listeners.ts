/** A member's client and metrics listeners. */
import type { RequestListener } from 'node:http'
import { isSecureScheme } from '../../base/address.ts'
import { defined } from '../../base/assert.ts'
import { hexId } from '../../base/bytes.ts'
import { connectionLimits } from '../../platform/io/connection-limit.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import type { Services } from '../../protocols/api/services.ts'
import { ClientPort, canReusePort, type ListenAddress } from '../../protocols/rpc/client-port.ts'
import type { Url } from '../config/urls.ts'
import type { ClientTls } from '../tls-policy/client-tls.ts'
import type { Handlers } from './handlers.ts'
import type { ProcessContext } from './process-context.ts'

/** How long shutdown waits for in-flight requests. The whole shutdown should take less than five seconds. */
const drainMs = 3_000

export class Listeners {
  readonly #context: ProcessContext
  readonly #services: Services
  readonly #console: Handlers['console']
  readonly #logFields: { readonly 'local-member-id': string }
  readonly #metrics: ClientPort
  readonly #clients: readonly { readonly port: ClientPort; readonly urls: readonly Url[]; readonly traffic: string }[]

  constructor(context: ProcessContext, handlers: Handlers, memberId: bigint) {
    const { services, grpc, metrics, client, plain } = handlers
    const { config, logger } = context
    if (config.socketReusePort && !canReusePort()) {
      throw new Error(`--socket-reuse-port needs Node.js 22.12 or newer, this is ${process.versions.node}`)
    }
    this.#context = context
    this.#services = services
    this.#console = handlers.console
    this.#logFields = { 'local-member-id': hexId(memberId) }
    const portOptions = {
      grpc: undefined,
      log: logger.child('protocols/rpc/grpc-host.ts'),
      reusePort: config.socketReusePort,
    }
    this.#metrics = new ClientPort({ ...portOptions, http: metrics, limit: connectionLimits.metrics })
    // If HTTP has its own URLs (`--listen-client-http-urls`), the client URLs serve only gRPC.
    const split = config.listenClientHttpUrls.length > 0
    const clientPort = new ClientPort({ ...portOptions, grpc, ...(split ? { http: respondNotFound } : client) })
    this.#clients = [
      { port: clientPort, urls: config.listenClientUrls, traffic: split ? 'grpc' : 'grpc+http' },
      { port: new ClientPort({ ...portOptions, ...client }), urls: config.listenClientHttpUrls, traffic: 'http' },
      { port: new ClientPort({ ...portOptions, http: plain }), urls: config.listenHttpUrls, traffic: 'http' },
    ]
  }

  async serveMetrics(): Promise<void> {
    const { config, tls, logger } = this.#context
    for (const url of config.listenMetricsUrls) {
      await listen(this.#metrics, url, tls.metrics, 'metrics', logger, this.#logFields)
    }
  }

  /** @returns the bound addresses, those of `--listen-client-urls` first */
  async serveClients(): Promise<ListenAddress[]> {
    const { tls, logger } = this.#context
    const bound: ListenAddress[] = []
    this.#services.setServing(true)
    this.#console.start()
    for (const { port, urls, traffic } of this.#clients) {
      for (const url of urls) {
        bound.push(await listen(port, url, tls.client, 'client', logger, this.#logFields))
        logger.info('ready to serve client requests')
        const what = { traffic, address: url.path || `${url.host}:${url.port}` }
        if (isSecureScheme(url.scheme)) logger.info('serving client traffic securely', what)
        else logger.info('serving client traffic insecurely; this is strongly discouraged!', what)
      }
    }
    return bound
  }

  stopMetrics(): Promise<void> {
    return this.#metrics.drain(drainMs)
  }

  async stopClients(): Promise<void> {
    // Requests that arrive while the ports drain are still served, because a client cannot safely retry a rejected
    // write.
    const drained = Promise.all(this.#clients.map(({ port }) => port.drain(drainMs)))
    this.#services.setServing(false)
    this.#console.stop()
    this.#services.interrupt()
    await drained
    this.#services.stop()
  }
}

/** Serves health probes on the metrics URLs until the returned function is first called. */
export async function serveEarlyProbes({ config, tls, logger }: ProcessContext): Promise<() => Promise<void>> {
  const port = new ClientPort({ grpc: undefined, http: respondNotReady, log: logger.child('server/app/run-server.ts') })
  for (const url of config.listenMetricsUrls) await listen(port, url, tls.metrics, 'metrics', logger, {})
  let isOpen = true
  return async () => {
    if (!isOpen) return
    isOpen = false
    await port.drain(0)
  }
}

/** A process that is not a member yet is live, but not ready. */
const respondNotReady: RequestListener = (request, response) => {
  const [path = ''] = (request.url ?? '').split('?', 1)
  const live = path === '/livez' || path.startsWith('/livez/')
  const known = live || path === '/health' || path === '/readyz' || path.startsWith('/readyz/')
  const text = live ? 'ok\n' : known ? 'waiting to be admitted to the cluster\n' : '404 page not found\n'
  response.writeHead(live ? 200 : known ? 503 : 404, { 'content-type': 'text/plain; charset=utf-8' }).end(text)
}

const respondNotFound: RequestListener = (_request, response) => {
  response.writeHead(404, { 'content-type': 'text/plain; charset=utf-8' }).end('404 page not found\n')
}

async function listen(
  port: ClientPort,
  url: Url,
  tls: ClientTls | undefined,
  what: 'client' | 'metrics',
  logger: Logger,
  logFields: { readonly [key: string]: unknown },
): Promise<ListenAddress> {
  const bound = await port.listen(
    url.path === '' ? { host: url.host, port: url.port } : { path: url.path },
    isSecureScheme(url.scheme) ? defined(tls, 'a secure URL has a TLS configuration') : undefined,
  )
  const address = 'path' in bound ? bound.path : `${bound.host}:${bound.port}`
  logger.info(`now serving ${what}`, { ...logFields, address: url.text, bound: address })
  return bound
}
