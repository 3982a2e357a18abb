/** Classifies calls for client statistics and audit levels. */
import { Code, errorTable } from '../../base/errors.ts'
import type { TxnRequest } from '../../generated/etcdserverpb/kv.ts'
import { AlarmAction, type AlarmRequest } from '../../generated/etcdserverpb/maintenance.ts'
import { isReadOnly } from '../api/kv-check.ts'

/**
 * - `admin`: logs in, changes users or the cluster, or exports all data.
 * - `write`: changes keys or leases.
 * - `read`: changes nothing, or only renews a lease.
 * - `probe`: a health check or reflection, which is never audited or rejected.
 */
export type CallKind = 'admin' | 'write' | 'read' | 'probe'

const txnPath = '/etcdserverpb.KV/Txn'
const alarmPath = '/etcdserverpb.Maintenance/Alarm'

/** Method names by service. A method that is not listed is `admin`, which every audit level records. */
const methods: Readonly<Record<string, Partial<Record<CallKind, readonly string[]>>>> = {
  'etcdserverpb.KV': { read: ['Range', 'RangeStream'], write: ['Put', 'DeleteRange', 'Txn'] },
  'etcdserverpb.Watch': { read: ['Watch'] },
  'etcdserverpb.Lease': {
    read: ['LeaseKeepAlive', 'LeaseTimeToLive', 'LeaseLeases'],
    write: ['LeaseGrant', 'LeaseRevoke'],
  },
  'etcdserverpb.Cluster': { read: ['MemberList'] },
  'etcdserverpb.Maintenance': { read: ['Status', 'Hash', 'HashKV'] },
  'etcdserverpb.Auth': { read: ['AuthStatus', 'UserGet', 'UserList', 'RoleGet', 'RoleList'] },
  'v3lockpb.Lock': { write: ['Lock', 'Unlock'] },
  'v3electionpb.Election': { read: ['Leader', 'Observe'], write: ['Campaign', 'Proclaim', 'Resign'] },
  'keelson.explorer.Explorer': {
    read: ['Tree', 'Search', 'Weigh', 'History', 'Changes', 'Locks', 'Preview'],
    write: ['Apply'],
  },
  'keelson.clients.Clients': { read: ['ClientList', 'Authors'] },
  'keelson.quota.Quotas': { read: ['QuotaList'] },
  'keelson.replica.Replica': { read: ['Status'] },
  'keelson.admin.Regions': { read: ['RegionList'] },
  'grpc.health.v1.Health': { probe: ['Check', 'Watch', 'List'] },
  'grpc.reflection.v1.ServerReflection': { probe: ['ServerReflectionInfo'] },
  'grpc.reflection.v1alpha.ServerReflection': { probe: ['ServerReflectionInfo'] },
}

const kindByPath: ReadonlyMap<string, CallKind> = new Map(
  Object.entries(methods).flatMap(([service, kinds]) =>
    Object.entries(kinds).flatMap(([kind, names]) => names.map((name) => [`/${service}/${name}`, kind as CallKind])),
  ),
)

/** @param request undefined if it has not arrived */
export function kindOf(path: string, request: unknown): CallKind {
  if (request !== undefined) {
    if (path === txnPath) return isReadOnly(request as TxnRequest) ? 'read' : 'write'
    if (path === alarmPath && (request as AlarmRequest).action === AlarmAction.GET) return 'read'
  }
  return kindByPath.get(path) ?? 'admin'
}

/** etcd reports these denials as `InvalidArgument`. */
const denialTexts: ReadonlySet<string> = new Set([
  errorTable.UserEmpty.text,
  errorTable.AuthFailed.text,
  errorTable.AuthOldRevision.text,
])

/** True if a call failed because its caller lacks valid credentials or a permission. */
export function isDenial(code: Code, statusText: string): boolean {
  if (code === Code.OK) return false
  return code === Code.PermissionDenied || code === Code.Unauthenticated || denialTexts.has(statusText)
}
