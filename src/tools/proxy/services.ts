/** The gRPC services that the proxy offers, in the same hostable form as a member's. */

import type { Transport } from '../../client/transport.ts'
import { AuthService } from '../../generated/etcdserverpb/auth.ts'
import { ClusterService, Member } from '../../generated/etcdserverpb/cluster.ts'
import { KvService } from '../../generated/etcdserverpb/kv.ts'
import { LeaseService } from '../../generated/etcdserverpb/lease.ts'
import { MaintenanceService } from '../../generated/etcdserverpb/maintenance.ts'
import { WatchService } from '../../generated/etcdserverpb/watch.ts'
import { HealthService } from '../../generated/grpc/health/v1/health.ts'
import { ServerReflectionService } from '../../generated/grpc/reflection/v1/reflection.ts'
import { ClientsService } from '../../generated/keelson/clients.ts'
import { DiagnosticsService } from '../../generated/keelson/diagnostics.ts'
import { ExplorerService } from '../../generated/keelson/explorer.ts'
import { QuotasService } from '../../generated/keelson/quota.ts'
import type { ServiceDefinition } from '../../generated/runtime/service.ts'
import { ElectionService } from '../../generated/v3electionpb/v3election.ts'
import { LockService } from '../../generated/v3lockpb/v3lock.ts'
import {
  type CallInterceptor,
  type Handlers,
  type HostedService,
  hostService,
  type Observer,
  type Timers,
} from '../../protocols/api/calls/service.ts'
import { legacyReflectionService, reflectionHandlers } from '../../protocols/api/services/reflection.ts'
import { createForwardingHandlers, rewriteEntry } from './forward.ts'
import { leaseHandlers } from './keep-alive-proxy.ts'
import { Namespace } from './namespace.ts'
import { withOrderedReads } from './ordered-reads.ts'
import type { RegisteredProxy } from './registry.ts'
import { watchHandlers } from './watch/watch-call.ts'
import { WatchedRanges } from './watch/watched-ranges.ts'

export interface ProxyServicesOptions {
  readonly transport: Transport
  readonly timers: Timers
  readonly observer: Pick<Observer, 'onClientRequest'>
  /** Prefix for every key, one character per byte; '' for none. */
  readonly namespace: string
  /** Serializable reads never go back to an older revision. */
  readonly orderedReads?: boolean
  /** The proxies that `MemberList` returns. If undefined, it returns the real members. */
  readonly proxies: (() => readonly RegisteredProxy[]) | undefined
}

export interface ProxyServices {
  readonly hosted: readonly HostedService[]
  readonly watchedRanges: WatchedRanges
}

export function createProxyServices(options: ProxyServicesOptions): ProxyServices {
  const { transport, timers, observer, proxies } = options
  const namespace = new Namespace(options.namespace)
  const rewrites = namespace.rewrites()
  const toClientEvent = options.namespace === '' ? <T>(event: T): T => event : namespace.event.bind(namespace)
  const ranges = new WatchedRanges({ transport, timers, toClientEvent })
  const interceptor = countingInterceptor(observer)
  const kv = createForwardingHandlers(KvService, transport, rewrites)
  const reflection = reflectionHandlers(() =>
    hosted.map(({ name }) => name).filter((name) => !name.includes('.v1alpha.')),
  )
  const forward = (service: ServiceDefinition): HostedService =>
    hostService(service, createForwardingHandlers(service, transport, rewrites), interceptor)
  const hosted: readonly HostedService[] = [
    hostService(KvService, options.orderedReads === true ? withOrderedReads(kv) : kv, interceptor),
    hostService(WatchService, watchHandlers({ transport, ranges, namespace }), interceptor),
    hostService(LeaseService, leaseHandlers(transport, rewrites), interceptor),
    hostService(ClusterService, clusterHandlers(transport, proxies), interceptor),
    ...[MaintenanceService, AuthService, LockService, ElectionService, ExplorerService, HealthService].map(forward),
    // The list of clients would show prefixes outside the namespace.
    ...(options.namespace === '' ? [forward(ClientsService)] : []),
    forward(QuotasService),
    forward(DiagnosticsService),
    hostService(ServerReflectionService, reflection, interceptor),
    hostService(legacyReflectionService, reflection, interceptor),
  ]
  return { hosted, watchedRanges: ranges }
}

/**
 * `MemberList` returns the proxies, so that clients that sync their endpoints keep using them. A linearizable request that
 * requires a leader is a client's health check, so it succeeds only if a member responds to it.
 */
export function clusterHandlers(
  transport: Transport,
  proxies: ProxyServicesOptions['proxies'],
): Handlers<typeof ClusterService> {
  if (proxies === undefined) return createForwardingHandlers(ClusterService, transport, new Map())
  const list = () => proxies().map(({ name, address }) => Member.create({ name, clientUrls: [address] }))
  const rewrite = rewriteEntry(ClusterService.methods.memberList, {
    response: (response) => ({ ...response, members: list() }),
  })
  const handlers = createForwardingHandlers(ClusterService, transport, new Map([rewrite]))
  return {
    ...handlers,
    memberList: (request, call) => {
      if (request.linearizable && call.metadata('hasleader') === 'true') handlers.memberList(request, call)
      else call.reply({ members: list() })
    },
  }
}

/** Only counts requests. All admission checks are left to the members. */
function countingInterceptor({ onClientRequest }: Pick<Observer, 'onClientRequest'>): CallInterceptor {
  const count = (type: 'unary' | 'stream', version: string | undefined): undefined => {
    onClientRequest(type, version === undefined || version === '' ? 'unknown' : version)
  }
  return {
    unary: (_definition, _request, call) => count('unary', call.metadata('client-api-version')),
    stream: (_definition, stream) => count('stream', stream.metadata('client-api-version')),
  }
}
