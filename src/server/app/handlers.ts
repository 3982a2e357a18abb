/** Builds the client request handlers: the services, with gRPC and HTTP on top. `Listeners` binds them to ports. */

import type { RequestListener } from 'node:http'
import { ClientsService } from '../../generated/keelson/clients.ts'
import { DiagnosticsService } from '../../generated/keelson/diagnostics.ts'
import { ReplicaService } from '../../generated/keelson/replica.ts'
import { ScrubberService } from '../../generated/keelson/scrub.ts'
import { realClock } from '../../platform/io/clock.ts'
import { realEntropy } from '../../platform/io/entropy.ts'
import { clientsHandlers } from '../../protocols/activity/clients-service.ts'
import { authorizeCurrentAdmin } from '../../protocols/api/calls/authorization.ts'
import { createProbe } from '../../protocols/api/calls/probe.ts'
import { hostService, type Timers } from '../../protocols/api/calls/service.ts'
import { RevisionTimes } from '../../protocols/api/explorer/revision-times.ts'
import { createServices, type Services } from '../../protocols/api/services.ts'
import { createGateway, type GatewayOptions } from '../../protocols/http/gateway.ts'
import {
  createHttpHandler,
  createPlainApiHandler,
  createUpgradeHandler,
  type HttpHandlerOptions,
  type PlainApi,
} from '../../protocols/http/handler.ts'
import { ProfileHandler } from '../../protocols/http/profiles.ts'
import { type GrpcHostOptions, receiveOverheadBytes } from '../../protocols/rpc/host-options.ts'
import { createHeaderPrinter } from '../../protocols/rpc/http2-debug.ts'
import { NativeHost } from '../../protocols/rpc/native-host.ts'
import type { ServicePorts } from '../../protocols/stores/http/request-context.ts'
import type { Config } from '../config/config.ts'
import { serverVersion } from '../config/version.ts'
import type { Host } from '../member/host.ts'
import { replicaHandlers } from '../replica/service.ts'
import type { Activity } from './activity.ts'
import { AnonymousGate } from './anonymous-gate.ts'
import { ConsoleMount } from './console-mount.ts'
import { debugVars } from './debug-vars.ts'
import { diagnosticsHandlers } from './diagnostics-service.ts'
import { refreshActivityMetrics } from './metrics/activity-metrics.ts'
import { grpcObserver, refreshLabeledMetrics } from './metrics/connect-metrics.ts'
import { withProbeMetrics } from './metrics/member-metrics.ts'
import { refreshMemoryMetrics } from './metrics/memory-metrics.ts'
import { refreshQueueMetrics } from './metrics/queue-metrics.ts'
import { refreshQuotaMetrics } from './metrics/quota-metrics.ts'
import type { ProcessContext } from './process-context.ts'
import { scrubHandlers } from './scrub-service.ts'

const timers: Timers = {
  nowMs: () => realClock.monotonicMs(),
  after: (delayMs, callback) => realClock.setTimer(delayMs, callback),
  random: () => realEntropy.below(2 ** 32) / 2 ** 32,
}

export interface Handlers {
  readonly services: Services
  readonly grpc: Awaited<ReturnType<typeof openGrpc>>
  readonly console: ConsoleMount
  readonly metrics: RequestListener
  readonly client: { readonly http: RequestListener; readonly upgrade: ReturnType<typeof createUpgradeHandler> }
  /** For `--listen-http-urls`. */
  readonly plain: RequestListener
}

/** The services, timers and observer that every transport shares. */
type TransportPorts = Omit<ServicePorts, 'log' | 'member'>

export async function openHandlers(
  context: ProcessContext,
  host: Host,
  activity: Activity,
  servesClients: () => boolean,
): Promise<Handlers> {
  const { config, logger, metrics, tracer, regions } = context
  const observer = grpcObserver(metrics)
  const times = new RevisionTimes(realClock.wallMs)
  const services = createServices(host, {
    times,
    timers,
    observer,
    extraServices: (interceptor) => [
      hostService(ClientsService, clientsHandlers(host, activity.memberClients), interceptor),
      hostService(
        DiagnosticsService,
        diagnosticsHandlers(host, () => webConsole.reportMembers()),
        interceptor,
      ),
      hostService(ScrubberService, scrubHandlers(host), interceptor),
      hostService(ReplicaService, replicaHandlers(host, regions !== undefined), interceptor),
      ...(regions === undefined ? [] : [regions.service(host, interceptor)]),
    ],
    startSpan: tracer && ((name, options) => tracer.start(name, options)),
  })
  const gate = new AnonymousGate(host, config.remoteAccess)
  const hosted = { services: gate.guardServices(services.hosted), timers, observer }
  const grpc = await openGrpc(context, { ...hosted, resources: host.resources, recorder: activity.recorder })
  const monitoring = (showsNames: () => boolean) =>
    monitoringRoutes(context, host, { services, activity, servesClients, showsNames })
  const maxMessageBytes = config.maxRequestBytes + receiveOverheadBytes
  const recording = activity.recording('http')
  const gateway = { ...hosted, log: logger.child('protocols/http/gateway.ts'), maxMessageBytes, recording }
  const consoleGateway = { ...gateway, recording: activity.recording('console') }
  const webConsole: ConsoleMount = new ConsoleMount({
    config,
    logger,
    metrics,
    host,
    gateway: consoleGateway,
    times,
    regions,
  })
  const routes: HttpHandlerOptions = {
    // A scrape needs no login, so it shows names only if any client could list them.
    ...monitoring(() => host.running?.auth.enabled === false && !gate.isClosed),
    ...clientRoutes(context, host, gateway),
    console: webConsole.route('client'),
    mount: 'client',
  }
  const plain = await openPlainApi(config, { ...hosted, recording, member: host, log: logger.child('http/plain') })
  const withPlain = plain === undefined ? routes : { ...routes, plain }
  const plainAlone = config.listenHttpUrls.length > 0
  return {
    services,
    grpc,
    console: webConsole,
    metrics: createHttpHandler({ ...monitoring(() => true), console: webConsole.route('metrics'), mount: 'metrics' }),
    client: {
      http: gate.guardHttp(createHttpHandler(plainAlone ? routes : withPlain)),
      upgrade: createUpgradeHandler(routes),
    },
    plain: gate.guardHttp(createPlainApiHandler(withPlain)),
  }
}

async function openGrpc(
  { config, logger }: ProcessContext,
  hosted: TransportPorts & Pick<GrpcHostOptions, 'resources' | 'recorder'>,
) {
  // Imported lazily, because it accounts for a fifth of the total module load time.
  const GrpcTransport =
    config.grpcHost === 'native' ? NativeHost : (await import('../../protocols/rpc/grpc-host.ts')).GrpcHost
  return new GrpcTransport({
    ...hosted,
    log: logger.child('protocols/rpc/grpc-host.ts'),
    maxRequestBytes: config.maxRequestBytes,
    maxConcurrentStreams: config.maxConcurrentStreams,
    keepaliveTimeMs: config.grpcKeepalive.intervalMs,
    keepaliveTimeoutMs: config.grpcKeepalive.timeoutMs,
    keepaliveMinTimeMs: config.grpcKeepalive.minTimeMs,
    onHeaderFields: createHeaderPrinter(process.env['GODEBUG']),
  })
}

interface Monitored {
  readonly services: Services
  readonly activity: Activity
  readonly servesClients: () => boolean
  /** Whether the metrics may name clients and the prefixes of quotas. */
  readonly showsNames: () => boolean
}

/** Health, metrics and version routes, served on both the client port and the metrics port. */
function monitoringRoutes(
  { config, logger, metrics, access, regions }: ProcessContext,
  host: Host,
  { services, activity, servesClients, showsNames }: Monitored,
): Omit<HttpHandlerOptions, 'mount'> {
  return {
    health: withProbeMetrics({ ...createProbe(host, timers), servesClients }, metrics),
    metricsText: (format: 'text' | 'openMetrics') => {
      refreshLabeledMetrics(metrics, host)
      refreshQueueMetrics(metrics, { config, host, services, passwords: access.passwords })
      refreshMemoryMetrics(metrics, host, config)
      // All ports share the cells. `render` reads them before it yields, so no other scrape can refill them in between.
      refreshActivityMetrics(metrics, activity, { showsNames: showsNames() })
      refreshQuotaMetrics(metrics, host, { showsNames: showsNames() })
      regions?.refreshMetrics()
      return metrics.render(format)
    },
    versions: () => ({
      etcdserver: serverVersion,
      etcdcluster: host.clusterVersion() ?? 'not_decided',
      storage: host.storageVersion() ?? 'unknown',
    }),
    debugVars: () => debugVars(host, config),
    revision: () => host.running?.machine.store.revision,
    log: logger.child('protocols/http/handler.ts'),
  }
}

function clientRoutes(
  { config, access }: ProcessContext,
  host: Host,
  gateway: GatewayOptions,
): Partial<HttpHandlerOptions> {
  return {
    member: host,
    cors: config.cors,
    originRules: {
      isAuthDisabled: () => host.running?.auth.enabled !== true,
      ownHosts: new Set(config.advertiseClientUrls.map((url) => url.host)),
    },
    hostWhitelist: config.hostWhitelist,
    usesCertificateAuth: () => access.clientCertAuth && config.enableGrpcGateway && host.running?.auth.enabled === true,
    ...(config.enableGrpcGateway ? { gateway: createGateway(gateway) } : {}),
    ...(config.enablePprof ? { profiles: new ProfileHandler(timers, (token) => isAdmin(host, token)) } : {}),
  }
}

/** Imports the plain HTTP API lazily, because most members do not enable it. */
async function openPlainApi(config: Config, ports: ServicePorts): Promise<PlainApi | undefined> {
  if (config.httpApi.length === 0) return undefined
  const { createPlainApi } = await import('../../protocols/stores/http/plain-api.ts')
  const { httpApi: dialects, httpApiPrefix, maxRequestBytes, maxTxnOps } = config
  const prefix = Buffer.from(httpApiPrefix).toString('latin1')
  return createPlainApi({ ...ports, dialects, prefix, maxRequestBytes, maxTxnOps })
}

/** True if the token belongs to a user with the root role, or if authentication is disabled. */
async function isAdmin(host: Host, token: string | undefined): Promise<boolean> {
  const call = {
    deadlineMs: undefined,
    canceled: false,
    commonName: undefined,
    metadata: (name: string) => (name === 'authorization' ? token : undefined),
  }
  return (await authorizeCurrentAdmin(host, call)) === undefined
}
