/**
 * What a member that is stalled or cut off does with a call. docs/guides/sick-member.md has the rules as a table.
 *
 * etcd's Go client uses all its endpoints in turn, and never gives one up. It tries a call up to 100 times, 25 ms apart:
 * a read after any `Unavailable`, and a write only after the text of `Overloaded`. It resumes a watch after any
 * `Unavailable` except `NoLeader`. Unknown clients may not retry at all, so their calls keep waiting for a quorum unless
 * another member is known to serve.
 */
import { RequestError } from '../../base/errors.ts'
import { rpcTable } from '../../base/rpc-table.ts'
import { AuthService } from '../../generated/etcdserverpb/auth.ts'
import { ClusterService } from '../../generated/etcdserverpb/cluster.ts'
import { KvService, type TxnRequest } from '../../generated/etcdserverpb/kv.ts'
import type { MethodDefinition } from '../../generated/runtime/service.ts'
import { isReadOnly, isSerializable } from './kv-check.ts'
import type { Call, Outage } from './member-port.ts'

export const goClientAttempts = 100

export function isGoClient(call: Call): boolean {
  return retries(call) && call.metadata('user-agent')?.includes('grpc-go/') === true
}

/** True for etcd's Go client and for Keelson's client, but not for generated stubs, which send no API version. */
function retries(call: Call): boolean {
  if (call.metadata('client-api-version') === undefined) return false
  return /grpc-(?:go|node-js)\//.test(call.metadata('user-agent') ?? '')
}

export function requiresLeader(call: Call): boolean {
  return call.metadata('hasleader') === 'true'
}

/** Only for a call that has had no effect. The Go client treats `AuthStatus` as a write. */
export function toRetryable({ path }: MethodDefinition, error: RequestError): RequestError {
  const isRead = rpcTable.get(path)?.isReadOnly && path !== AuthService.methods.authStatus.path
  return isRead ? error : new RequestError('Overloaded')
}

/**
 * True if the member should serve the request by itself. A watch, and a read whose client has not asked for possibly
 * outdated data, are better off at a member that still gets events.
 */
export function staysLocal(outage: Outage, { path }: MethodDefinition, request: unknown): boolean {
  const { kind, recovery, isLocal, isAlwaysSerializable = false } = rpcTable.get(path) ?? {}
  if (kind === 'probe' || isLocal) return true
  if (path === KvService.methods.txn.path) return [isReadOnly, isSerializable].every((is) => is(request as TxnRequest))
  const { serializable, linearizable } = request as { readonly serializable?: boolean; readonly linearizable?: boolean }
  if (path === ClusterService.methods.memberList.path) return linearizable !== true
  return serializable === true || ((isAlwaysSerializable || recovery === 'resume') && !outage.hasServingPeer)
}

/** True if a call that the member cannot serve gets a retryable error. Otherwise it waits, or fails with `NoLeader`. */
export function isSentAway({ hasServingPeer }: Outage, call: Call): boolean {
  return requiresLeader(call) ? hasServingPeer && isGoClient(call) : hasServingPeer || retries(call)
}

/**
 * Returns the error for a read, or for a write that was never proposed, that was already waiting when the outage began.
 * The read may be a transaction, which the Go client retries like a write.
 */
export function findWaitingError(outage: Outage, call: Call, kind: 'read' | 'write'): RequestError | undefined {
  if (call.isInner || !isSentAway(outage, call)) return undefined
  return new RequestError(kind === 'write' || retries(call) ? 'Overloaded' : outage.reason)
}
