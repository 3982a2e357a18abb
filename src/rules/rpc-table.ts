/**
 * The properties of every RPC. A method without a row is a compile error.
 *
 * The client shares this table with the server, so the file imports only types.
 */
import type { AuthService } from '../generated/etcdserverpb/auth.ts'
import type { ClusterService } from '../generated/etcdserverpb/cluster.ts'
import type { KvService } from '../generated/etcdserverpb/kv.ts'
import type { LeaseService } from '../generated/etcdserverpb/lease.ts'
import type { MaintenanceService } from '../generated/etcdserverpb/maintenance.ts'
import type { WatchService } from '../generated/etcdserverpb/watch.ts'
import type { HealthService } from '../generated/grpc/health/v1/health.ts'
import type { ServerReflectionService } from '../generated/grpc/reflection/v1/reflection.ts'
import type { ClientsService } from '../generated/keelson/clients.ts'
import type { DiagnosticsService } from '../generated/keelson/diagnostics.ts'
import type { ExplorerService } from '../generated/keelson/explorer.ts'
import type { QuotasService } from '../generated/keelson/quota.ts'
import type { RegionsService } from '../generated/keelson/region_admin.ts'
import type { ReplicaService } from '../generated/keelson/replica.ts'
import type { ScrubberService } from '../generated/keelson/scrub.ts'
import type { ElectionService } from '../generated/v3electionpb/v3election.ts'
import type { LockService } from '../generated/v3lockpb/v3lock.ts'

/**
 * - `admin`: logs in, changes users or the cluster, or exports all data.
 * - `write`: changes keys or leases.
 * - `read`: changes nothing, or only renews a lease.
 * - `probe`: a health check or reflection, which is never audited or blocked.
 */
export type CallKind = 'admin' | 'write' | 'read' | 'probe'

/** What the client does with a call in flight when its link is left or the leader changes. */
export type MethodRecovery =
  /** Safe to send again, even if the first attempt was executed. */
  | 'repeat'
  /** A stream that the member serves without the leader, and that its owner can continue on another link. */
  | 'resume'
  /** A write that is not safe to repeat, and that finishes quickly unless it was lost. */
  | 'write'
  /** A call that is not safe to repeat, and that may take long. */
  | 'wait'
  /** A finite stream that has delivered its first message. The member needs no leader to complete it. */
  | 'download'

export interface RpcProperties {
  /** For client statistics and audit levels. */
  readonly kind: CallKind
  /** True if no request changes anything, so a read-only console may call the method. See also `isReadVariant`. */
  readonly isReadOnly: boolean
  readonly recovery: MethodRecovery
  /** When a learner serves the method. By default, a learner rejects it. */
  readonly onLearner?: 'always' | 'ifSerializable'
  /** A member that restarted without a quorum serves the method, unless the request is linearizable. */
  readonly withoutQuorum?: true
  /** The call is meant for the member that receives it, so a sick member does not send it to another. */
  readonly isLocal?: true
  /** The member passes the change to the leader, and reports a lost response as `NoLeader` although it may have taken effect. */
  readonly changesAtLeader?: true
  /** The member responds from its own state, so the call works without a quorum. */
  readonly isAlwaysSerializable?: true
  /** A stream that a stopping member lets finish. Other streams are closed. */
  readonly isFinite?: true
  /**
   * How a unary call differs from the others when memory is short.
   * - `exempt`: is never rejected, because an overloaded member is still alive.
   * - `refusable`: is reset with REFUSED_STREAM even after its handler has run, so that its client retries.
   * - `blocking`: may wait indefinitely for other calls, and must leave memory for the calls that end its wait.
   */
  readonly underOverload?: 'exempt' | 'refusable' | 'blocking'
}

type Service =
  | typeof AuthService
  | typeof ClusterService
  | typeof KvService
  | typeof LeaseService
  | typeof MaintenanceService
  | typeof WatchService
  | typeof HealthService
  | typeof ServerReflectionService
  | typeof ClientsService
  | typeof DiagnosticsService
  | typeof ExplorerService
  | typeof QuotasService
  | typeof RegionsService
  | typeof ReplicaService
  | typeof ScrubberService
  | typeof ElectionService
  | typeof LockService

type PathOf<S> = S extends { readonly methods: Readonly<Record<string, { readonly path: infer Path }>> } ? Path : never
type RpcPath = PathOf<Service> | '/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo'

// biome-ignore format: a table
const rows: Readonly<Record<RpcPath, RpcProperties>> = {
  '/etcdserverpb.Auth/AuthEnable':           { kind: 'admin', isReadOnly: false, recovery: 'wait' },
  '/etcdserverpb.Auth/AuthDisable':          { kind: 'admin', isReadOnly: false, recovery: 'wait' },
  '/etcdserverpb.Auth/AuthStatus':           { kind: 'read',  isReadOnly: true,  recovery: 'repeat' },
  '/etcdserverpb.Auth/Authenticate':         { kind: 'admin', isReadOnly: false, recovery: 'repeat', withoutQuorum: true },
  '/etcdserverpb.Auth/UserAdd':              { kind: 'admin', isReadOnly: false, recovery: 'wait' },
  '/etcdserverpb.Auth/UserGet':              { kind: 'read',  isReadOnly: true,  recovery: 'repeat' },
  '/etcdserverpb.Auth/UserList':             { kind: 'read',  isReadOnly: true,  recovery: 'repeat' },
  '/etcdserverpb.Auth/UserDelete':           { kind: 'admin', isReadOnly: false, recovery: 'wait' },
  '/etcdserverpb.Auth/UserChangePassword':   { kind: 'admin', isReadOnly: false, recovery: 'wait' },
  '/etcdserverpb.Auth/UserGrantRole':        { kind: 'admin', isReadOnly: false, recovery: 'wait' },
  '/etcdserverpb.Auth/UserRevokeRole':       { kind: 'admin', isReadOnly: false, recovery: 'wait' },
  '/etcdserverpb.Auth/RoleAdd':              { kind: 'admin', isReadOnly: false, recovery: 'wait' },
  '/etcdserverpb.Auth/RoleGet':              { kind: 'read',  isReadOnly: true,  recovery: 'repeat' },
  '/etcdserverpb.Auth/RoleList':             { kind: 'read',  isReadOnly: true,  recovery: 'repeat' },
  '/etcdserverpb.Auth/RoleDelete':           { kind: 'admin', isReadOnly: false, recovery: 'wait' },
  '/etcdserverpb.Auth/RoleGrantPermission':  { kind: 'admin', isReadOnly: false, recovery: 'wait' },
  '/etcdserverpb.Auth/RoleRevokePermission': { kind: 'admin', isReadOnly: false, recovery: 'wait' },

  '/etcdserverpb.Cluster/MemberAdd':     { kind: 'admin', isReadOnly: false, recovery: 'wait', changesAtLeader: true },
  '/etcdserverpb.Cluster/MemberRemove':  { kind: 'admin', isReadOnly: false, recovery: 'wait', changesAtLeader: true },
  '/etcdserverpb.Cluster/MemberUpdate':  { kind: 'admin', isReadOnly: false, recovery: 'wait', changesAtLeader: true },
  '/etcdserverpb.Cluster/MemberList':    { kind: 'read',  isReadOnly: true,  recovery: 'repeat', withoutQuorum: true },
  '/etcdserverpb.Cluster/MemberPromote': { kind: 'admin', isReadOnly: false, recovery: 'wait', changesAtLeader: true },

  '/etcdserverpb.KV/Range':       { kind: 'read',  isReadOnly: true,  recovery: 'repeat', onLearner: 'ifSerializable', underOverload: 'refusable' },
  '/etcdserverpb.KV/RangeStream': { kind: 'read',  isReadOnly: true,  recovery: 'download', isFinite: true },
  '/etcdserverpb.KV/Put':         { kind: 'write', isReadOnly: false, recovery: 'write' },
  '/etcdserverpb.KV/DeleteRange': { kind: 'write', isReadOnly: false, recovery: 'write' },
  '/etcdserverpb.KV/Txn':         { kind: 'write', isReadOnly: false, recovery: 'write' },
  '/etcdserverpb.KV/Compact':     { kind: 'admin', isReadOnly: false, recovery: 'wait' },

  '/etcdserverpb.Lease/LeaseGrant':      { kind: 'write', isReadOnly: false, recovery: 'repeat' },
  '/etcdserverpb.Lease/LeaseRevoke':     { kind: 'write', isReadOnly: false, recovery: 'repeat' },
  '/etcdserverpb.Lease/LeaseKeepAlive':  { kind: 'read',  isReadOnly: false, recovery: 'repeat' },
  '/etcdserverpb.Lease/LeaseTimeToLive': { kind: 'read',  isReadOnly: true,  recovery: 'repeat' },
  '/etcdserverpb.Lease/LeaseLeases':     { kind: 'read',  isReadOnly: true,  recovery: 'repeat', isAlwaysSerializable: true },

  '/etcdserverpb.Maintenance/Alarm':      { kind: 'admin', isReadOnly: false, recovery: 'repeat' },
  '/etcdserverpb.Maintenance/Status':     { kind: 'read',  isReadOnly: true,  recovery: 'repeat', onLearner: 'always', withoutQuorum: true, isLocal: true },
  '/etcdserverpb.Maintenance/Defragment': { kind: 'admin', isReadOnly: false, recovery: 'wait', isLocal: true },
  '/etcdserverpb.Maintenance/Hash':       { kind: 'read',  isReadOnly: true,  recovery: 'repeat', isLocal: true },
  '/etcdserverpb.Maintenance/HashKV':     { kind: 'read',  isReadOnly: true,  recovery: 'repeat', isLocal: true },
  '/etcdserverpb.Maintenance/Snapshot':   { kind: 'admin', isReadOnly: true,  recovery: 'download', onLearner: 'always', isFinite: true, withoutQuorum: true, isLocal: true },
  '/etcdserverpb.Maintenance/MoveLeader': { kind: 'admin', isReadOnly: false, recovery: 'repeat', isLocal: true },
  '/etcdserverpb.Maintenance/Downgrade':  { kind: 'admin', isReadOnly: false, recovery: 'wait' },

  '/etcdserverpb.Watch/Watch': { kind: 'read',  isReadOnly: true,  recovery: 'resume' },

  '/grpc.health.v1.Health/Check': { kind: 'probe', isReadOnly: true,  recovery: 'wait', underOverload: 'exempt' },
  '/grpc.health.v1.Health/Watch': { kind: 'probe', isReadOnly: true,  recovery: 'resume' },
  '/grpc.health.v1.Health/List':  { kind: 'probe', isReadOnly: true,  recovery: 'wait' },

  '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo':      { kind: 'probe', isReadOnly: true,  recovery: 'resume', onLearner: 'always' },
  '/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo': { kind: 'probe', isReadOnly: true,  recovery: 'resume', onLearner: 'always' },

  '/keelson.clients.Clients/ClientList':       { kind: 'read',  isReadOnly: true,  recovery: 'repeat', isLocal: true },
  '/keelson.clients.Clients/ClientDisconnect': { kind: 'admin', isReadOnly: false, recovery: 'wait', isLocal: true },
  '/keelson.clients.Clients/Authors':          { kind: 'read',  isReadOnly: true,  recovery: 'repeat', isLocal: true },

  '/keelson.diagnostics.Diagnostics/MemberReports': { kind: 'read', isReadOnly: true, recovery: 'repeat', onLearner: 'always', withoutQuorum: true, isLocal: true },

  '/keelson.explorer.Explorer/Tree':    { kind: 'read',  isReadOnly: true,  recovery: 'wait', isAlwaysSerializable: true },
  '/keelson.explorer.Explorer/Search':  { kind: 'read',  isReadOnly: true,  recovery: 'resume' },
  '/keelson.explorer.Explorer/Weigh':   { kind: 'read',  isReadOnly: true,  recovery: 'wait', isAlwaysSerializable: true },
  '/keelson.explorer.Explorer/History': { kind: 'read',  isReadOnly: true,  recovery: 'wait' },
  '/keelson.explorer.Explorer/Changes': { kind: 'read',  isReadOnly: true,  recovery: 'wait', isAlwaysSerializable: true },
  '/keelson.explorer.Explorer/Locks':   { kind: 'read',  isReadOnly: true,  recovery: 'wait', isAlwaysSerializable: true },
  '/keelson.explorer.Explorer/Preview': { kind: 'read',  isReadOnly: true,  recovery: 'wait' },
  '/keelson.explorer.Explorer/Apply':   { kind: 'write', isReadOnly: false, recovery: 'wait' },

  '/keelson.quota.Quotas/QuotaSet':    { kind: 'admin', isReadOnly: false, recovery: 'wait' },
  '/keelson.quota.Quotas/QuotaList':   { kind: 'read',  isReadOnly: true,  recovery: 'repeat', onLearner: 'ifSerializable' },
  '/keelson.quota.Quotas/QuotaRemove': { kind: 'admin', isReadOnly: false, recovery: 'wait' },

  '/keelson.admin.Regions/RegionList':    { kind: 'read',  isReadOnly: true,  recovery: 'wait', onLearner: 'always', withoutQuorum: true, isLocal: true },
  '/keelson.admin.Regions/RegionAdd':     { kind: 'admin', isReadOnly: false, recovery: 'wait' },
  '/keelson.admin.Regions/RegionPromote': { kind: 'admin', isReadOnly: false, recovery: 'wait' },
  '/keelson.admin.Regions/RegionRemove':  { kind: 'admin', isReadOnly: false, recovery: 'wait' },

  '/keelson.scrub.Scrubber/Scrub': { kind: 'admin', isReadOnly: false, recovery: 'wait', onLearner: 'always', isLocal: true },

  '/keelson.replica.Replica/Status':  { kind: 'read',  isReadOnly: true,  recovery: 'wait', isLocal: true },
  '/keelson.replica.Replica/Promote': { kind: 'admin', isReadOnly: false, recovery: 'wait', changesAtLeader: true },
  '/keelson.replica.Replica/Feed':    { kind: 'admin', isReadOnly: false, recovery: 'wait', changesAtLeader: true },
  '/keelson.replica.Replica/Demote':  { kind: 'admin', isReadOnly: false, recovery: 'wait', changesAtLeader: true },
  '/keelson.replica.Replica/Forget':  { kind: 'admin', isReadOnly: false, recovery: 'wait', changesAtLeader: true },

  '/v3electionpb.Election/Campaign': { kind: 'write', isReadOnly: false, recovery: 'wait', underOverload: 'blocking' },
  '/v3electionpb.Election/Proclaim': { kind: 'write', isReadOnly: false, recovery: 'wait' },
  '/v3electionpb.Election/Leader':   { kind: 'read',  isReadOnly: true,  recovery: 'wait' },
  '/v3electionpb.Election/Observe':  { kind: 'read',  isReadOnly: true,  recovery: 'resume' },
  '/v3electionpb.Election/Resign':   { kind: 'write', isReadOnly: false, recovery: 'wait' },

  '/v3lockpb.Lock/Lock':   { kind: 'write', isReadOnly: false, recovery: 'wait', underOverload: 'blocking' },
  '/v3lockpb.Lock/Unlock': { kind: 'write', isReadOnly: false, recovery: 'wait' },
}

/** By HTTP/2 path. */
export const rpcTable: ReadonlyMap<string, RpcProperties> = new Map(Object.entries(rows))
