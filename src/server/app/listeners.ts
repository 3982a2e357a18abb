/** A member's client and metrics listeners. */
import type { RequestListener } from 'node:http'
import { defined } from '../../base/assert.ts'
import { hexId } from '../../base/bytes.ts'
import { connectionLimits } from '../../platform/io/connection-limit.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import type { Services } from '../../protocols/api/services.ts'
import { ClientPort, canReusePort, type ListenAddress } from '../../protocols/rpc/client-port.ts'
import type { Url } from '../config/urls.ts'
import type { ClientTls } from '../tls-policy/client-tls.ts'
import { serveEarlyProbe } from './early-probe.ts'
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
        const what = { traffic, address: addressOf(url) }
        if (url.scheme === 'https' || url.scheme === 'unixs') logger.info('serving client traffic securely', what)
        else logger.info('serving client traffic insecurely; this is strongly discouraged!', what)
      }
    }
    return bound
  }

  stopMetrics(): Promise<void> {
    return this.#metrics.drain(drainMs)
  }

  async stopClients(): Promise<void> {
    // Start draining first, and keep serving the requests that still arrive, because a client cannot safely retry a
    // rejected write.
    const drained = Promise.all(this.#clients.map(({ port }) => port.drain(drainMs)))
    this.#services.setServing(false)
    this.#console.stop()
    this.#services.interrupt()
    await drained
    this.#services.stop()
  }
}

/** Serves health probes on the metrics URLs before the member exists. */
export class EarlyProbes {
  readonly #port: ClientPort
  readonly #listen: () => Promise<void>
  #open = false

  constructor({ config, tls, logger }: ProcessContext) {
    this.#port = new ClientPort({
      grpc: undefined,
      http: serveEarlyProbe,
      log: logger.child('server/app/run-server.ts'),
    })
    this.#listen = async () => {
      for (const url of config.listenMetricsUrls) await listen(this.#port, url, tls.metrics, 'metrics', logger, {})
    }
  }

  async listen(): Promise<void> {
    this.#open = true
    await this.#listen()
  }

  async close(): Promise<void> {
    if (!this.#open) return
    this.#open = false
    await this.#port.drain(0)
  }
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
  const secure = url.scheme === 'https' || url.scheme === 'unixs'
  const bound = await port.listen(
    url.path === '' ? { host: url.host, port: url.port } : { path: url.path },
    secure ? defined(tls, 'a secure URL has a TLS configuration') : undefined,
  )
  const address = 'path' in bound ? bound.path : `${bound.host}:${bound.port}`
  logger.info(`now serving ${what}`, { ...logFields, address: url.text, bound: address })
  return bound
}

function addressOf(url: Url): string {
  return url.path === '' ? `${url.host}:${url.port}` : url.path
}
