/** Rejects anonymous clients beyond loopback while a replica would lend them its certificate. See `replica/lent-certificate.ts`. */
import type { RequestListener } from 'node:http'
import type { Socket } from 'node:net'
import { isLoopback } from '../../base/address.ts'
import { ClusterService } from '../../generated/etcdserverpb/cluster.ts'
import { MaintenanceService } from '../../generated/etcdserverpb/maintenance.ts'
import { ReplicaService } from '../../generated/keelson/replica.ts'
import type { MethodDefinition } from '../../generated/runtime/service.ts'
import { getUnderlyingConnection } from '../../platform/io/underlying-connection.ts'
import { getVerifiedCommonName } from '../../platform/tls/accept.ts'
import { type CallContext, type HostedService, hostMethod } from '../../protocols/api/calls/service.ts'
import { sendText } from '../../protocols/http/reply.ts'
import { errorTable, RequestError } from '../../rules/errors.ts'
import { rpcTable } from '../../rules/rpc-table.ts'
import type { Host } from '../member/host.ts'
import type { CertificatePolicy } from '../replica/lent-certificate.ts'

/**
 * - `known`: has a verified certificate, or uses loopback or a Unix socket.
 * - `sameMachine`: connects from the address that it connects to.
 */
type Origin = 'known' | 'sameMachine' | 'anonymous'

/** A member that does not listen on loopback can still be promoted from its own machine. These calls return no keys. */
const operatorPaths: ReadonlySet<string> = new Set([
  ReplicaService.methods.status.path,
  ReplicaService.methods.promote.path,
  MaintenanceService.methods.status.path,
  ClusterService.methods.memberList.path,
])

/** The paths that need no login under authentication either, and the gateway, whose calls are checked as RPCs. */
const publicPathPattern =
  /^\/(?:v3\/|(?:healthz?|(?:live|ready)z(?:\/\w+)?|metrics|version|debug\/(?:vars|serving))(?:\?|$))/

export class AnonymousGate {
  readonly #host: Pick<Host, 'running'>
  /** False on nearly all members, whose calls then bypass the gate. */
  readonly #canClose: boolean
  #wasClosed = false

  constructor(host: Pick<Host, 'running'>, { protectsCertificate, anonymousUrls }: CertificatePolicy) {
    this.#host = host
    this.#canClose = protectsCertificate && anonymousUrls.length > 0
  }

  /** While a snapshot replaces the member, the last result stays in effect. */
  get isClosed(): boolean {
    if (!this.#canClose) return false
    this.#wasClosed = this.#host.running?.replica?.lendsCertificate ?? this.#wasClosed
    return this.#wasClosed
  }

  guardServices(services: readonly HostedService[]): readonly HostedService[] {
    if (!this.#canClose) return services
    const check = (definition: MethodDefinition, call: CallContext): RequestError | undefined =>
      this.isClosed && !mayCall(definition, call) ? new RequestError('AnonymousOnReplica') : undefined
    return services.map(({ name, methods }) => ({
      name,
      methods: methods.map(({ definition, handle }) =>
        hostMethod(definition, handle, { unary: (method, _request, call) => check(method, call), stream: check }),
      ),
    }))
  }

  guardHttp(listener: RequestListener): RequestListener {
    if (!this.#canClose) return listener
    return (request, response) => {
      const isGuarded = this.isClosed && !publicPathPattern.test(request.url ?? '')
      if (isGuarded && originOf(getUnderlyingConnection(request.socket) as Socket) !== 'known')
        sendText(response, 403, `${errorTable.AnonymousOnReplica.text}\n`)
      else listener(request, response)
    }
  }
}

function mayCall({ path }: MethodDefinition, call: CallContext): boolean {
  if (call.commonName !== undefined || rpcTable.get(path)?.kind === 'probe') return true
  // The connection of a call through grpc-js is an HTTP/2 session, which has the socket.
  const connection = (call.socket ?? call.connection) as Socket | { readonly socket: Socket | undefined } | undefined
  const origin = originOf(connection !== undefined && 'socket' in connection ? connection.socket : connection)
  return origin === 'known' || (origin === 'sameMachine' && operatorPaths.has(path))
}

/** Both ends must be on loopback, because a service mesh passes remote clients to the pod's address from a loopback address. */
function originOf(socket: Socket | undefined): Origin {
  // A closed socket has no addresses, and must not pass for a Unix socket.
  if (socket === undefined || socket.destroyed) return 'anonymous'
  const { localAddress, remoteAddress = '' } = socket
  if (localAddress === undefined || getVerifiedCommonName(socket) !== undefined) return 'known'
  if (isLoopback(localAddress) && isLoopback(remoteAddress)) return 'known'
  return localAddress === remoteAddress ? 'sameMachine' : 'anonymous'
}
