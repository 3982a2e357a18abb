/**
 * What a member that is stalled or cut off does with a call. docs/guides/sick-member.md has the rules as a table.
 *
 * By default the call waits, as it does on etcd, and so outlasts a brief fault. An early error is only for a client that
 * is known to retry it. Patroni 4.0, for example, leaves a member after a timeout, but not after `Unavailable`.
 *
 * etcd's Go client uses all its endpoints in turn, and never gives one up. It tries a unary call up to 100 times, 25 ms
 * apart: a read after any `Unavailable`, and a write only after the text of `Overloaded`. It reopens its renewal stream
 * after any error, and its watch stream after any `Unavailable` except `NoLeader`. It retries no other stream.
 */

import { type AuthenticateRequest, AuthService } from '../../../generated/etcdserverpb/auth.ts'
import { ClusterService } from '../../../generated/etcdserverpb/cluster.ts'
import { KvService, type TxnRequest } from '../../../generated/etcdserverpb/kv.ts'
import { LeaseService } from '../../../generated/etcdserverpb/lease.ts'
import { WatchService } from '../../../generated/etcdserverpb/watch.ts'
import type { MethodDefinition } from '../../../generated/runtime/service.ts'
import { RequestError } from '../../../rules/errors.ts'
import { rpcTable } from '../../../rules/rpc-table.ts'
import type { Call, MemberPort, Outage } from './member-port.ts'
import { routeTxn, TxnRoute } from './txn-route.ts'

export const goClientAttempts = 100
export const watchPath = WatchService.methods.watch.path
export const renewalPath = LeaseService.methods.leaseKeepAlive.path

export function isGoClient(call: Call): boolean {
  return retries(call) && call.metadata('user-agent')?.includes('grpc-go/') === true
}

export function isKeelsonClient(call: Call): boolean {
  return retries(call) && !isGoClient(call)
}

/** True for etcd's Go client and for Keelson's client, but not for generated stubs, which send no API version. */
export function retries(call: Call): boolean {
  if (call.metadata('client-api-version') === undefined) return false
  return /grpc-(?:go|node-js)\//.test(call.metadata('user-agent') ?? '')
}

export function requiresLeader(call: Call): boolean {
  return call.metadata('hasleader') === 'true'
}

/**
 * True if the member may serve a call that requires a leader. `NoLeader` ends a watch for good, so a member that knows
 * its leader reports it only late. A renewal needs the leader, but not this member's disk.
 * @param path the call's method, if the question is about one call
 */
export function followsLeader(backend: Pick<MemberPort, 'hasLeader' | 'outage'>, path?: string): boolean {
  const { outage } = backend
  if (!backend.hasLeader()) return false
  if (outage === undefined) return true
  return outage.reason === 'CutOff' ? outage.stage === 'brief' : outage.stage !== 'prolonged' || path === renewalPath
}

/** True once clients should give up their connections and streams at this member, because another one is better. */
export function isWorthLeaving(outage: Outage | undefined): boolean {
  return outage?.hasServingPeer === true && outage.stage !== 'brief'
}

/** Only for a call that has had no effect. The Go client treats `AuthStatus` as a write. */
export function toRetryable({ path }: MethodDefinition, error: RequestError): RequestError {
  const isRead = rpcTable.get(path)?.isReadOnly && path !== AuthService.methods.authStatus.path
  return isRead ? error : new RequestError('Overloaded')
}

/**
 * True if the member should serve the request by itself. A read whose client has not asked for possibly outdated data is
 * better off at a member that still gets events. So is a watch, which `WatchFailover` moves there.
 */
export function staysLocal(outage: Outage, { path }: MethodDefinition, request: unknown): boolean {
  const { kind, recovery, isLocal, isAlwaysSerializable = false } = rpcTable.get(path) ?? {}
  if (kind === 'probe' || isLocal || path === watchPath) return true
  if (path === renewalPath) return outage.reason === 'DiskStalled'
  if (path === AuthService.methods.authenticate.path) return (request as AuthenticateRequest).forRescue
  if (path === KvService.methods.txn.path) return routeTxn(request as TxnRequest) === TxnRoute.Local
  const { serializable, linearizable } = request as { readonly serializable?: boolean; readonly linearizable?: boolean }
  if (path === ClusterService.methods.memberList.path) return linearizable !== true
  return serializable === true || ((isAlwaysSerializable || recovery === 'resume') && !outage.hasServingPeer)
}

/** True if a call that the member cannot serve gets a retryable error. Otherwise it waits, or fails with `NoLeader`. */
export function isSentAway(outage: Outage, call: Call, isServerStream: boolean): boolean {
  if (!retries(call)) return false
  // Keelson's client finds a better member by itself. Without one, its back-off would outlast a brief fault.
  if (!isGoClient(call) && outage.stage === 'brief') return false
  // The application gets this error, and can at best try again by itself.
  if (isServerStream && isGoClient(call)) return isWorthLeaving(outage)
  return !requiresLeader(call) || outage.reason === 'DiskStalled' || (outage.hasServingPeer && isGoClient(call))
}

/**
 * Returns the error for a waiting read, or for a waiting write that was never proposed. The read may be a transaction,
 * which the Go client retries like a write.
 */
export function findWaitingError(outage: Outage, call: Call): RequestError | undefined {
  // The client may since have written a newer value at another member.
  if (call.canceled) return new RequestError('Canceled')
  const isServerStream = 'write' in call
  return call.isInner || !isSentAway(outage, call, isServerStream) ? undefined : new RequestError('Overloaded')
}
