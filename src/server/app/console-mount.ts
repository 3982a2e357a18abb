/**
 * Mounts the web console on a member's ports. Its code is loaded on first use, but metrics are sampled from the start.
 */

import { isLoopback, isSecureScheme } from '../../base/address.ts'
import type { ConsoleReport, ConsoleRequest } from '../../consensus/peer/call-messages.ts'
import { type CallOf, type CallRoutes, serveCalls } from '../../consensus/peer/calls.ts'
import type { MemberReportInit } from '../../generated/keelson/diagnostics.ts'
import { realClock, type Timer } from '../../platform/io/clock.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import type { Metrics } from '../../platform/telemetry/metrics.ts'
import type { RevisionTimes } from '../../protocols/api/explorer/revision-times.ts'
import type { ConsoleOptions, WebConsole } from '../../protocols/console/console.ts'
import { EventLog } from '../../protocols/console/event-log.ts'
import type { ConsolePort, Exposure } from '../../protocols/console/exposure.ts'
import { sampleMs } from '../../protocols/console/messages.ts'
import { readRoundTrips, SampleRing, sumHistograms } from '../../protocols/console/sample-ring.ts'
import type { GatewayOptions } from '../../protocols/http/gateway.ts'
import type { ConsoleRoute } from '../../protocols/http/handler.ts'
import { sendText } from '../../protocols/http/reply.ts'
import { RequestError } from '../../rules/errors.ts'
import type { Config } from '../config/config.ts'
import { requiresClientCertificate } from '../config/tls.ts'
import type { Url } from '../config/urls.ts'
import type { Host } from '../member/host.ts'
import { holdLastReading } from './last-reading.ts'
import { inspectMember, observeFollowers, observeMember } from './observe-member.ts'

interface MountOptions {
  readonly config: Config
  readonly logger: Logger
  readonly metrics: Metrics
  readonly host: Host
  readonly gateway: GatewayOptions
  readonly times: RevisionTimes
  readonly regions: ConsoleOptions['regions']
}

/** A member with this many committed entries left to apply is catching up. */
const inSyncEntries = 5000

export class ConsoleMount {
  readonly #options: MountOptions
  readonly #readResidentBytes: () => number
  readonly #ring = new SampleRing(realClock)
  readonly #eventLog = new EventLog(() => realClock.wallMs())
  readonly #stopping = new AbortController()
  /** Set once the client ports are open. */
  #sampling: Timer | undefined
  #awaitsQuorum = false
  #loaded: Promise<WebConsole> | undefined

  constructor(options: MountOptions) {
    this.#options = options
    this.#readResidentBytes = holdLastReading('the resident memory', process.memoryUsage.rss, options.logger)
  }

  /**
   * Starts sampling, even with `--console=off`, because other members' consoles and `doctor` use the samples.
   * @param awaitsQuorum true if the ports are open only for inspection. The member calls this again once it serves.
   */
  start({ awaitsQuorum }: { readonly awaitsQuorum: boolean }): void {
    this.#awaitsQuorum = awaitsQuorum
    if (this.#stopping.signal.aborted || this.#sampling !== undefined) return
    const ring = this.#ring
    this.#options.metrics.connect({
      recentEventLoop: () => (ring.recent?.eventLoopPercent ?? 0) / 100,
      recentFsyncs: () => ring.recent?.diskSyncs ?? 0,
      recentFsyncP99: () => (ring.recent?.diskP99Ms ?? 0) / 1000,
    })
    this.#sample()
    this.#sampling = realClock.every(sampleMs, () => this.#sample())
  }

  stop(): void {
    this.#sampling?.cancel()
    this.#stopping.abort()
  }

  route(port: ConsolePort): ConsoleRoute {
    const { config } = this.#options
    const off = `The console is off on this port (--console=${config.console}). --console=on or --console=read-only serves it.\n`
    return async (path, request, response) => {
      if (!isConsoleEnabled(config, port)) sendText(response, 404, off)
      // The metrics port listens before the log is replayed, when the member may not yet know that authentication is
      // enabled.
      else if (this.#sampling === undefined) sendText(response, 503, 'This member does not serve clients yet.\n')
      else await (await this.#load()).serve(port, path, request, response)
    }
  }

  async handlePeerCall(request: ConsoleRequest): Promise<ConsoleReport | null> {
    return (await this.#load()).calls.handle(request)
  }

  async reportMembers(): Promise<MemberReportInit[]> {
    return (await this.#load()).reportMembers()
  }

  #load(): Promise<WebConsole> {
    const { config, host } = this.#options
    this.#loaded ??= import('../../protocols/console/console.ts').then(
      (loaded) =>
        new loaded.WebConsole({
          ...this.#options,
          inspect: () => inspectMember(host),
          ring: this.#ring,
          eventLog: this.#eventLog,
          clock: realClock,
          readOnly: config.console === 'read-only',
          memberName: config.name,
          acceptsCertificates: config.clientTls.clientCertAuth && hasClientTls(config),
          isRemoved: () => host.running?.cluster.isRemoved === true,
          awaitsQuorum: () => this.#awaitsQuorum,
          authRevision: () => host.running?.machine.auth.revision,
          exposure: describeExposure(config),
          stopping: this.#stopping.signal,
        }),
    )
    return this.#loaded
  }

  #sample(): void {
    const { host, metrics, times } = this.#options
    if (host.running === undefined) return
    const { machine, consensus } = host.running
    times.record(
      machine.store.revision,
      host.running.hasLeader() && !host.receiving && consensus.applyBacklog < inSyncEntries,
    )
    this.#eventLog.record(observeMember(host.running, host.peers))
    const cpu = process.cpuUsage()
    this.#ring.add({
      puts: machine.store.stats.puts,
      reads: machine.store.stats.ranges,
      watchEvents: machine.hub.stats.events,
      requests: sumHistograms([...metrics.requestDuration.entries()].map(({ cell }) => cell)),
      disk: sumHistograms([metrics.walFsync]),
      peers: readRoundTrips(metrics),
      cpuMs: (cpu.user + cpu.system) / 1000,
      eventLoopActiveMs: performance.eventLoopUtilization().active,
      residentBytes: this.#readResidentBytes(),
      lag: consensus.applyBacklog,
      commit: consensus.status().commit,
      followers: observeFollowers(host.running, host.peers),
    })
  }
}

/** The console's peer RPCs. The mount is looked up lazily because the peer port is set up before the console. */
export function consoleCalls(mount: () => ConsoleMount | undefined): CallRoutes<CallOf<'console'>> {
  return serveCalls({
    console: (request) => mount()?.handlePeerCall(request) ?? Promise.reject(new RequestError('Stopped')),
  })
}

function clientUrls(config: Config): Url[] {
  return [...config.listenClientUrls, ...config.listenClientHttpUrls]
}

/**
 * With `--console=auto`, the console is enabled only if the listeners are on loopback. A Unix socket does not count as
 * loopback: its file mode can keep local users out, and a console on a TCP port would let those users in.
 */
export function isConsoleEnabled(config: Config, port: ConsolePort): boolean {
  if (config.console !== 'auto') return config.console !== 'off'
  return [...clientUrls(config), ...(port === 'metrics' ? config.listenMetricsUrls : [])].every(({ host }) =>
    isLoopback(host),
  )
}

function hasClientTls(config: Config): boolean {
  return clientUrls(config).some(({ scheme }) => isSecureScheme(scheme))
}

function describeExposure(config: Config): Exposure {
  const withTls = requiresClientCertificate(config.clientTls) ? 'certificate' : 'tls'
  return {
    clients: hasClientTls(config) ? withTls : 'nothing',
    ownHosts: new Set(config.advertiseClientUrls.map(({ host }) => host)),
    hostWhitelist: new Set(config.hostWhitelist),
  }
}
