/** The client's public API. */

export { AuthService } from '../generated/etcdserverpb/auth.ts'
export { ClusterService } from '../generated/etcdserverpb/cluster.ts'
export { KvService } from '../generated/etcdserverpb/kv.ts'
export { LeaseService } from '../generated/etcdserverpb/lease.ts'
export { MaintenanceService } from '../generated/etcdserverpb/maintenance.ts'
export { WatchService } from '../generated/etcdserverpb/watch.ts'
export { QuotasService } from '../generated/keelson/quota.ts'
export type { MethodDefinition, RequestInitOf, ResponseOf } from '../generated/runtime/service.ts'
export { ElectionService } from '../generated/v3electionpb/v3election.ts'
export { LockService } from '../generated/v3lockpb/v3lock.ts'
export { Code, type Reason, RequestError } from '../rules/errors.ts'
export { type Access, Auth, type Permission } from './auth.ts'
export type { BackgroundOptions } from './background.ts'
export type { Cache, CacheOptions } from './cache.ts'
export type { CacheChange } from './change-queue.ts'
export { Client } from './client.ts'
export {
  type Author,
  AuthorKind,
  type AuthorsResponse,
  type ClientDisconnectResponse,
  type ClientInfo,
  type ClientListResponse,
  Clients,
  type MissingMember,
} from './clients.ts'
export { Cluster, type Member, type Members } from './cluster.ts'
export { Election, type ElectionOptions, type Leader, type Leadership } from './election.ts'
export { readTlsFiles, type TlsOptions } from './endpoint.ts'
export { isTransient, NotLeading, RpcError, SessionExpired, SnapshotDamaged, WatchCanceled } from './errors.ts'
export type { ElectOptions, ExclusiveWork, LockOptions, Ownership } from './exclusive.ts'
export type { WaitOptions } from './first-contact.ts'
export type { Header } from './header.ts'
export { KeepAlive, type KeepAliveOptions, type Renewal } from './keep-alive.ts'
export type { Bytes, KeyValue, RangeOptions } from './keys.ts'
export { Kv, type PageOptions } from './kv.ts'
export type { DeleteOptions, DeleteResult, GetOptions, GetResult, PutOptions, PutResult } from './kv-messages.ts'
export { type Lease, Leases, type LeaseTimes } from './leases.ts'
export {
  type AlarmMember,
  type Alarms,
  AlarmType,
  type HashKVResponse,
  Maintenance,
  type StatusResponse,
} from './maintenance.ts'
export { type MirrorOptions, mirror } from './mirror.ts'
export type { Lock, Mutex } from './mutex.ts'
export type { Namespace, ReadOptions } from './namespace.ts'
export type { CallOptions, ClientOptions } from './options.ts'
export type { MonitorOptions, OutageMonitor, OutageOptions } from './outages.ts'
export { type Quota, type QuotaLimits, type QuotaListOptions, Quotas } from './quotas.ts'
export type { RegisterOptions, Registration } from './registration.ts'
export { Session, type SessionOptions } from './session.ts'
export { Snapshot } from './snapshot.ts'
export type { TraceApi, TraceContext } from './tracing.ts'
export type { Transaction, TransactionPutOptions, TransactionWork } from './transaction.ts'
export { type Comparison, compare, type OpResult, op, type Txn, type TxnResult } from './txn.ts'
export type { Updater } from './update.ts'
export { Watch, type WatchBatch, type WatchEvent, type WatchOptions } from './watch.ts'
