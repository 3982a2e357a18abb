/** A member's client and metrics listeners. */
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http'
import { isSecureScheme } from '../../base/address.ts'
import { defined } from '../../base/assert.ts'
import { hexId } from '../../base/bytes.ts'
import { realClock } from '../../platform/io/clock.ts'
import { connectionLimits } from '../../platform/io/connection-limit.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { metricsContentType } from '../../platform/telemetry/metrics.ts'
import { isWorthLeaving } from '../../protocols/api/calls/outage.ts'
import type { Services } from '../../protocols/api/services.ts'
import { formatHealth, isLivenessProbe } from '../../protocols/http/health.ts'
import { sendText } from '../../protocols/http/reply.ts'
import { ClientPort } from '../../protocols/rpc/client-port.ts'
import type { ListenAddress, Listener } from '../../protocols/rpc/listener.ts'
import { errorTable } from '../../rules/errors.ts'
import type { Url } from '../config/urls.ts'
import type { MemberCondition } from '../member/condition/member-condition.ts'
import { drainMs } from '../member/limits.ts'
import type { ClientTls } from '../tls-policy/client-tls.ts'
import { ClientDismissal } from './client-dismissal.ts'
import type { EarlyListeners } from './early-listeners.ts'
import type { Handlers } from './handlers.ts'
import { toListenAddress } from './listen-addresses.ts'
import type { ProcessContext } from './process-context.ts'

/** Scripts wait for this line of etcd's, after a start and after a recovery. */
const readyMessage = 'ready to serve client requests'

interface BoundUrl {
  readonly url: Url
  readonly address: ListenAddress
  readonly traffic: string
}

export class Listeners {
  readonly #context: ProcessContext
  readonly #early: EarlyListeners | undefined
  readonly #services: Services
  readonly #console: Handlers['console']
  readonly #logFields: { readonly 'local-member-id': string }
  readonly #metrics: ClientPort
  readonly #clients: readonly { readonly port: ClientPort; readonly urls: readonly Url[]; readonly traffic: string }[]
  /** A removal can stop a member that is still starting, and the next one needs the same ports. */
  #binding: Promise<BoundUrl[]> | undefined
  readonly #dismissal: ClientDismissal
  #servesReads = true
  #awaitsRecovery = false
  /** `binding`: the ports that are already open serve requests. */
  #phase: 'starting' | 'binding' | 'serving' = 'starting'
  #isStopped = false

  constructor(context: ProcessContext, handlers: Handlers, memberId: bigint, early: EarlyListeners | undefined) {
    const { services, grpc, metrics } = handlers
    // The calls of the gateway and the console pass the same admission as gRPC calls.
    const client = {
      ...handlers.client,
      http: this.#onceServing(handlers.client.http, /^\/(?:v3(?:\/[a-z]+)+$|ui(?:\/|$))/),
    }
    const plain = this.#onceServing(handlers.plain)
    const { config, logger } = context
    this.#context = context
    this.#early = early
    this.#services = services
    this.#dismissal = new ClientDismissal({
      clock: realClock,
      isStranded: services.isStranded,
      dismiss: (dismissal) => {
        for (const { port } of this.#clients) port.dismiss(dismissal)
      },
    })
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

  /** True from the moment when every client URL serves until the shutdown begins. */
  get servesClients(): boolean {
    return this.#phase === 'serving' && !this.#isStopped
  }

  async serveMetrics(): Promise<void> {
    const { config, tls, logger } = this.#context
    for (const url of config.listenMetricsUrls) {
      logServing(logger, 'metrics', url, await listen(this.#metrics, url, tls.metrics), this.#logFields)
    }
  }

  /** @returns the bound addresses, those of `--listen-client-urls` first */
  async serveClients(): Promise<ListenAddress[]> {
    if (this.#isStopped) return []
    const { logger } = this.#context
    this.#phase = 'binding'
    this.#services.setServing(true)
    this.#console.start({ awaitsQuorum: false })
    this.#binding ??= this.#bindClients()
    const bound = await this.#binding
    this.#phase = 'serving'
    for (const { url, address, traffic } of bound) {
      logServing(logger, 'client', url, address, this.#logFields)
      logger.info(readyMessage)
      const what = { traffic, address: url.path || `${url.host}:${url.port}` }
      if (isSecureScheme(url.scheme)) logger.info('serving client traffic securely', what)
      else logger.info('serving client traffic insecurely; this is strongly discouraged!', what)
    }
    return bound.map(({ address }) => address)
  }

  /** Opens the client ports before `serveClients`, for the calls that need no quorum. */
  async serveWithoutQuorum(): Promise<void> {
    if (this.#isStopped) return
    this.#services.awaitQuorum()
    this.#console.start({ awaitsQuorum: true })
    this.#binding ??= this.#bindClients()
    await this.#binding
    this.#context.logger.warn('no quorum: serving only endpoint status, member list and snapshot save', {
      advice:
        'start the other members, or repair the network to them: they may still have a quorum. ' +
        'Only if they are permanently lost, follow docs/runbooks.md#quorum-lost-permanently',
    })
  }

  /** Sends the clients elsewhere if the member's condition calls for it. */
  onCondition(condition: MemberCondition): void {
    if (!this.servesClients) return
    if (condition.needsRepair || condition.is('diskFailed')) this.#awaitsRecovery = true
    else if (this.#awaitsRecovery && condition.ofData === 'healthy') {
      this.#awaitsRecovery = false
      this.#context.logger.info(readyMessage)
    }
    this.#services.setWritable(condition.isWritable && !isWorthLeaving(condition.outage))
    this.#services.onOutage()
    if (this.#servesReads && !condition.permits.reads) this.#services.interrupt()
    this.#servesReads = condition.permits.reads
    this.#dismissal.onCondition(condition)
  }

  async #bindClients(): Promise<BoundUrl[]> {
    const bound: BoundUrl[] = []
    for (const { port, urls, traffic } of this.#clients) {
      for (const url of urls) {
        const address = await listen(port, url, this.#context.tls.client, this.#early?.take(url))
        bound.push({ url, traffic, address })
      }
    }
    return bound
  }

  /** Until the member serves, a readiness probe must fail as it does on a closed port. */
  #onceServing(listener: RequestListener, exceptPaths?: RegExp): RequestListener {
    return (request, response) => {
      if (this.#phase !== 'starting' || isLivenessProbe(request) || exceptPaths?.test(request.url ?? ''))
        listener(request, response)
      else sendText(response, 503, `${errorTable.NoQuorum.text}\n`)
    }
  }

  stopMetrics(): Promise<void> {
    return this.#metrics.drain(drainMs)
  }

  async stopClients(): Promise<void> {
    this.#isStopped = true
    this.#dismissal.stop()
    await Promise.allSettled([this.#binding])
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

/** Serves health probes and metrics on the metrics URLs while no member runs. */
export class EarlyProbes {
  readonly #context: ProcessContext
  readonly #port: ClientPort
  #opening: Promise<void> | undefined
  #closing: Promise<void> | undefined

  /** @param reason why the process is not ready */
  constructor(context: ProcessContext, reason: () => string) {
    const log = context.logger.child('server/app/run-server.ts')
    const http: RequestListener = (request, response) => {
      const [path = ''] = (request.url ?? '').split('?', 1)
      if (path !== '/metrics' || context.metrics.stateDamaged.value === 0)
        return respondNotReady(request, path, response, reason())
      // The other metrics are zero without a member, which would raise the alerts for no leader and no free memory.
      context.metrics
        .renderOnly(['stateDamaged', 'repairInProgress', 'repairs'])
        .then((text) => response.writeHead(200, { 'content-type': metricsContentType }).end(text))
        .catch((error: unknown) => {
          log.warn('failed to serve the metrics', { error })
          response.destroy()
        })
    }
    this.#context = context
    this.#port = new ClientPort({ grpc: undefined, http, log })
  }

  /** Does nothing if the probes have already been opened or closed. */
  open(): Promise<void> {
    this.#opening ??= this.#closing ?? this.#listen()
    return this.#opening
  }

  close(): Promise<void> {
    this.#closing ??= Promise.allSettled([this.#opening]).then(() => this.#port.drain(0))
    return this.#closing
  }

  async #listen(): Promise<void> {
    const { config, tls, logger } = this.#context
    for (const url of config.listenMetricsUrls)
      logServing(logger, 'metrics', url, await listen(this.#port, url, tls.metrics), {})
  }
}

/** A process without a member is live, but not ready. */
function respondNotReady(request: IncomingMessage, path: string, response: ServerResponse, reason: string): void {
  const live = isLivenessProbe(request)
  const known = live || path === '/health' || path === '/readyz' || path.startsWith('/readyz/')
  const liveText = path === '/health' ? formatHealth('') : 'ok\n'
  const text = live ? liveText : known ? `${reason}\n` : '404 page not found\n'
  response.writeHead(live ? 200 : known ? 503 : 404, { 'content-type': 'text/plain; charset=utf-8' }).end(text)
}

const respondNotFound: RequestListener = (_request, response) => {
  response.writeHead(404, { 'content-type': 'text/plain; charset=utf-8' }).end('404 page not found\n')
}

/** @param opened the URL's listener, if it is open already */
async function listen(
  port: ClientPort,
  url: Url,
  tls: ClientTls | undefined,
  opened?: Listener,
): Promise<ListenAddress> {
  const urlTls = isSecureScheme(url.scheme) ? defined(tls, 'a secure URL has a TLS configuration') : undefined
  return opened === undefined ? port.listen(toListenAddress(url), urlTls) : port.adopt(opened, urlTls)
}

function logServing(
  logger: Logger,
  what: 'client' | 'metrics',
  url: Url,
  bound: ListenAddress,
  logFields: { readonly [key: string]: unknown },
): void {
  const address = 'path' in bound ? bound.path : `${bound.host}:${bound.port}`
  logger.info(`now serving ${what}`, { ...logFields, address: url.text, bound: address })
}
