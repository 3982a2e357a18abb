/** `keelson grpc-proxy start`: serves the etcd API to clients and forwards their requests to a cluster. */

import { X509Certificate } from 'node:crypto'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { everyInterface, formatHostPort, localhost } from '../../base/address.ts'
import { keyFromBytes } from '../../base/bytes.ts'
import { redactValue } from '../../base/redact.ts'
import { Client } from '../../client/client.ts'
import type { TlsOptions } from '../../client/endpoint.ts'
import { Transport } from '../../client/transport.ts'
import { scrapeAnyMember } from '../../operations/metrics/scrape.ts'
import { endpointOf } from '../../platform/command-line/discovery.ts'
import { realClock } from '../../platform/io/clock.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import type { ClientPems } from '../../platform/tls/client-files.ts'
import type { Timer } from '../../protocols/api/calls/service.ts'
import { ProfileHandler } from '../../protocols/http/profiles.ts'
import { ClientPort } from '../../protocols/rpc/client-port.ts'
import { createHeaderPrinter } from '../../protocols/rpc/http2-debug.ts'
import { NativeHost } from '../../protocols/rpc/native-host.ts'
import type { SharedTlsSettings } from '../../server/config/tls.ts'
import { type ClientTls, openPortTls } from '../../server/tls-policy/client-tls.ts'
import { readTlsFiles } from '../keelsonctl/shared/global-flags.ts'
import { checkClusterHealth, checkWatchHealth, hasRootRole } from '../proxy/checks.ts'
import { createProxyHttpHandler } from '../proxy/http.ts'
import { ProxyRegistry } from '../proxy/registry.ts'
import { createProxyServices } from '../proxy/services.ts'
import { checkFlags, type GrpcProxyFlags, grpcProxyFlags } from './grpc-proxy-flags.ts'
import { membersFromDns } from './members.ts'
import { parseHostPort, proxyCommand, startupFailure, timers } from './proxy-command.ts'
import { createProxyMetrics } from './proxy-metrics.ts'

/** How long shutdown waits for calls in flight. */
const drainMs = 3_000
/** The longest timer delay. Used as the ping interval when pings are disabled. */
const neverMs = 2 ** 31 - 1

export const grpcProxy = proxyCommand({
  summary: 'start the grpc proxy',
  flags: grpcProxyFlags,
  async start(flags, logger) {
    const limits = checkFlags(flags)
    const listenAddress = flags['listen-addr']
    const problem = `invalid listen-addr ${JSON.stringify(redactValue(listenAddress))}`
    const { scheme, ...listen } = parseHostPort(listenAddress, everyInterface, problem)
    const tls = await portTls(flags, limits, listen.host, logger)
    if (scheme === 'https' && tls === undefined)
      throw startupFailure(`${listenAddress} needs --cert-file and --key-file`)
    const memberTls = readMemberTls(flags, logger)
    const discovered = await membersFromDns(flags, memberTls?.ca, logger)
    const endpoints = discovered?.map(endpointOf) ?? flags.endpoints
    if (endpoints.length === 0) throw startupFailure('no available endpoints')
    const transport = new Transport({
      endpoints,
      tls: memberTls,
      requestBytesMax: flags['max-send-bytes'],
      responseBytesMax: flags['max-recv-bytes'],
      keepAliveMs: flags['dial-keepalive-time'] || neverMs,
      keepAliveTimeoutMs: flags['dial-keepalive-timeout'],
      keepAliveIdle: flags['permit-without-stream'],
    })
    const client = new Client(transport)
    // Connect eagerly, so that the first client does not have to wait.
    transport.connect().catch((error: unknown) => logger.warn('no member is reachable yet', { error }))
    const registry = register(flags, client, logger)
    const self = { name: hostname(), address: advertisedAddress(flags) }
    const log = logger.child('tools/proxy/services.ts')
    const metrics = createProxyMetrics(flags['experimental-enable-grpc-logging'] ? log : undefined, tls)
    const { observer } = metrics
    const { hosted, watchedRanges } = createProxyServices({
      transport,
      timers,
      observer,
      namespace: keyFromBytes(Buffer.from(flags.namespace)),
      orderedReads: flags['experimental-serializable-ordering'],
      proxies: self.address === '' ? undefined : () => (registry?.proxies.length ? registry.proxies : [self]),
    })
    const grpc = new NativeHost({
      services: hosted,
      timers,
      observer,
      log,
      maxRequestBytes: flags['max-send-bytes'],
      maxConcurrentStreams: flags['max-concurrent-streams'],
      keepaliveTimeMs: flags['grpc-keepalive-interval'],
      keepaliveTimeoutMs: flags['grpc-keepalive-timeout'],
      keepaliveMinTimeMs: flags['grpc-keepalive-min-time'],
      onHeaderFields: createHeaderPrinter(process.env['GODEBUG']),
    })
    const http = createProxyHttpHandler({
      clusterProblem: () => checkClusterHealth(client, flags.namespace),
      proxyProblem: async () =>
        (await checkClusterHealth(client, flags.namespace)) ?? (await checkWatchHealth(client, flags.namespace)),
      memberMetrics: () => scrapeAnyMember(transport.endpoints, memberTls),
      proxyMetrics: () => metrics.render(watchedRanges),
      log: logger.child('tools/proxy/http.ts'),
      profiles: flags['enable-pprof'] ? new ProfileHandler(timers, (token) => hasRootRole(client, token)) : undefined,
    })
    const port = new ClientPort({ grpc, http, log })
    const bound = await port.listen(listen, tls)
    const metricsPort = new ClientPort({ grpc: undefined, http, log })
    if (flags['metrics-addr'] !== '') await listenForMetrics(metricsPort, flags['metrics-addr'], tls, logger)
    const sync = syncEndpoints(client, flags['endpoints-auto-sync-interval'], logger)
    const address = 'path' in bound ? bound.path : formatHostPort(bound)
    logger.info('started gRPC proxy', { address, endpoints })
    return async () => {
      sync?.cancel()
      await registry?.close()
      const drained = Promise.all([port.drain(drainMs), metricsPort.drain(0)])
      watchedRanges.close()
      await drained
      transport.close()
    }
  },
})

/** Returns `--advertise-client-url` as given, like etcd, but adds `localhost` if the host is missing (`:23790`). */
function advertisedAddress(flags: GrpcProxyFlags): string {
  const text = flags['advertise-client-url']
  return text.startsWith(':') ? localhost + text : text
}

function register(flags: GrpcProxyFlags, client: Client, logger: Logger): ProxyRegistry | undefined {
  if (flags['resolver-prefix'] === '') return undefined
  return new ProxyRegistry({
    client,
    prefix: flags.namespace + flags['resolver-prefix'],
    address: advertisedAddress(flags),
    name: hostname(),
    ttlSeconds: flags['resolver-ttl'],
    log: logger.child('tools/proxy/registry.ts'),
  })
}

/** Returns the TLS settings for the client port, if a certificate flag or `--auto-tls` enables TLS. */
async function portTls(
  flags: GrpcProxyFlags,
  limits: SharedTlsSettings,
  host: string,
  logger: Logger,
): Promise<ClientTls | undefined> {
  const files = {
    certFile: flags['cert-file'],
    keyFile: flags['key-file'],
    clientCertFile: '',
    clientKeyFile: '',
    trustedCaFile: flags['trusted-ca-file'],
    crlFile: flags['client-crl-file'],
    clientCertAuth: false,
    autoTls: flags['auto-tls'],
    allowedHostnames: [],
    allowedCns: [],
    skipClientSanVerification: false,
  }
  const isWanted = files.autoTls || [files.certFile, files.keyFile, files.trustedCaFile].some((path) => path !== '')
  if (!isWanted) return undefined
  const selfSigned = { directory: join(flags['data-dir'], 'fixtures', 'proxy'), hosts: [host] }
  const log = logger.child('server/tls-policy/client-tls.ts')
  return openPortTls({ files, limits, selfSigned }, { clock: realClock, log })
}

/**
 * Returns the TLS settings for connections to members. Rejects a certificate with a common name: with client
 * certificate authentication, members would treat all clients of the proxy as that user.
 */
function readMemberTls(flags: GrpcProxyFlags, log: Logger): TlsOptions | undefined {
  const { cacert, cert, key } = flags
  const check = (pems: ClientPems): void => {
    const name = pems.cert && /^CN=(.*)$/m.exec(new X509Certificate(pems.cert).subject ?? '')?.[1]
    if (name !== undefined) throw startupFailure(`cert has non empty Common Name (${name}): ${cert}`)
  }
  const skipVerify = flags['insecure-skip-tls-verify']
  return readTlsFiles({ cacert, cert, key, insecureTransport: true, skipVerify }, { log, check })
}

async function listenForMetrics(
  port: ClientPort,
  text: string,
  tls: ClientTls | undefined,
  logger: Logger,
): Promise<void> {
  const { scheme, ...address } = parseHostPort(
    text,
    everyInterface,
    `cannot parse ${JSON.stringify(redactValue(text))}`,
  )
  if (scheme === 'https' && tls === undefined) throw startupFailure(`${text} needs --cert-file and --key-file`)
  await port.listen(address, scheme === 'https' ? tls : undefined)
  logger.info('gRPC proxy listening for metrics', { address: text })
}

/** Periodically updates the endpoints from the member list. */
function syncEndpoints(client: Client, intervalMs: number, logger: Logger): Timer | undefined {
  if (intervalMs <= 0) return undefined
  return realClock.every(intervalMs, () => {
    const before = [...client.endpoints].sort().join()
    client.cluster.syncEndpoints({ timeoutMs: intervalMs }).then(
      (endpoints) => {
        if ([...endpoints].sort().join() !== before) logger.info('the member endpoints have changed', { endpoints })
      },
      (error: unknown) => logger.warn('cannot fetch the member list', { error }),
    )
  })
}
