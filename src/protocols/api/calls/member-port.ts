/**
 * What the services in this directory need from a member. `src/server/member` implements it.
 *
 * A service validates a request and then calls one of these methods. It never deals with Raft, the disk or the peer
 * network. Writes complete through callbacks instead of promises, because one apply batch can complete thousands of
 * them. Infrequent operations return promises.
 */

import type { Permission } from '../../../generated/authpb/auth.ts'
import { AlarmType } from '../../../generated/etcdserverpb/maintenance.ts'
import type { EditGrowth } from '../../../generated/keelson/explorer.ts'
import type { Origin } from '../../../generated/keelson/origin.ts'
import type { Quota, QuotaSetRequest } from '../../../generated/keelson/quota.ts'
import type { Command } from '../../../generated/keelson/raft.ts'
import type { Span } from '../../../platform/telemetry/tracing.ts'
import type { CallOrigin } from '../../../resources/clients.ts'
import type { RequestError } from '../../../rules/errors.ts'
import type { KeyspaceReader } from '../../../state/mvcc/explore/keyspace-reader.ts'
import type {
  DeleteRangeResult,
  PutResult,
  RangeRequest,
  RangeResult,
  ReadControl,
  TxnRequest,
  TxnResult,
} from '../../../state/mvcc/types/requests.ts'
import type { WatchSink, WatchStream } from '../../../state/mvcc/watch/watch-stream.ts'
import type { QuotaChange } from '../../../state/prefix-quota/quotas.ts'
import type { MemberResources } from './member-resources.ts'

/** A command as stored in the log, with one case for each kind of change. */
export type CommandRequest = NonNullable<Command['request']>

/** The context of one client request. */
export interface Call extends CallOrigin {
  /** The caller's deadline in milliseconds on the monotonic clock, if any. */
  readonly deadlineMs: number | undefined
  /** True once the caller has gone away and will not read the response. */
  readonly canceled: boolean
  /** Set on the member's own calls and the controller's, which have root's permissions. No transport sets it. */
  readonly isTrusted?: true
  /** Set on one step of a call, whose earlier steps may have taken effect. */
  readonly isInner?: true
  /** Set on a later step of a call, and on a console session's calls. It replaces the token, which may have expired since. */
  readonly identity?: Identity | undefined
  /** Set on a write that undoes a failed call. It needs no permission, and a stalled member forwards it too. */
  readonly isCleanup?: true
  /** Set on a write whose result a cleanup would need. Once it is sent, its timeout is extended while the disk stalls. */
  readonly awaitsOutcome?: true
  /** Undefined if the response must be in memory whole. See `UnaryCall`. */
  readonly replyInChunks?: unknown
  /** Set before the call is handled, if the call is traced. */
  span?: Span | undefined
}

/** A member's disk or network keeps it from serving the requests that need a quorum. */
export interface Outage {
  readonly reason: 'DiskStalled' | 'CutOff'
  /** True if another member is known to serve. */
  readonly hasServingPeer: boolean
  readonly stage: OutageStage
}

/**
 * How long an outage has gone on. Each stage permits reactions that would do harm in the one before.
 * - `brief`: clients that retry get an error for their calls, and everything else waits.
 * - `lasting`: connections close gracefully, and the watches that resume move.
 * - `prolonged`: waits for a lock fail, and so do the watches that require a leader.
 */
export type OutageStage = 'brief' | 'lasting' | 'prolonged'

/** What a member tells a peer that can reach only its client port. */
export interface ServingStatus {
  /** True if the member has just confirmed its quorum, and accepts requests. */
  readonly serves: boolean
  readonly isReady: boolean
  /** The lowest revision at which a watch can start. */
  readonly oldestRevision?: number | undefined
}

/** Receives a request's error or result. Called exactly once, and never synchronously. */
export type Done<T> = (error: RequestError | undefined, result: T | undefined) => void

/** Starts an operation that completes through a callback, and returns a promise for its result. */
export function toPromise<T = void>(
  start: (finish: (error: RequestError | undefined, result?: unknown) => void) => void,
): Promise<T> {
  return new Promise((resolve, reject) => start((error, result) => (error ? reject(error) : resolve(result as T))))
}

/**
 * What a read covers. On a replica, `keys` and `history` also wait to catch up with the source, and `cluster` does not. A cluster
 * that a promoted standby has superseded rejects `keys`, which are the current ones.
 */
export type ReadScope = 'keys' | 'history' | 'cluster'

export type LoginScope = 'cluster' | 'member' | 'rescue'

export interface MemberInfo {
  readonly id: bigint
  /** Empty until the member has started once. */
  readonly name: string
  readonly peerUrls: readonly string[]
  readonly clientUrls: readonly string[]
  readonly isLearner: boolean
}

export { AlarmType }
export interface Alarm {
  readonly memberId: bigint
  readonly alarm: number
}

/**
 * The permission that a call requires, if the request does not imply it: the root role, any authenticated user, or read
 * access to a range.
 */
export type RequiredPermission = 'admin' | 'authenticated' | { readonly read: string; readonly rangeEnd: string }

/**
 * Which users and roles decide on a call.
 * - `current`: those after every acknowledged change. The call fails if the member cannot catch up.
 * - `recent`: the same, for a call that needs no quorum. Without a leader, or after an election timeout, local state decides.
 * - `untilRevoked`: this member's if they permit the call, and otherwise as for `recent`. Only for a stream whose `StreamAccess`
 *   stops it when the member applies a revocation, and so before any later write.
 * - `local`: this member's, for a call that never waits or that has already caught up.
 */
export type Freshness = 'current' | 'recent' | 'untilRevoked' | 'local'

/** A user as of the moment when their credentials were accepted. Unlike a token, an identity does not expire. */
export interface Identity {
  readonly username: string
  /** Salted, so it differs after every change to another password. Undefined if a certificate has identified the user. */
  readonly passwordHash: Buffer | undefined
  readonly isAdmin: boolean
}

/** Authentication for the services. Methods named after an RPC read local state, so the caller must linearize first. */
export interface AuthPort {
  /** True if this member must catch up before it can validate the call's token. */
  isTokenAhead?(call: Call): boolean
  readonly enabled: boolean
  /**
   * Returns an error if the call is denied. Returns a promise if this member must first catch up, which a token that it
   * does not know yet requires even for `local`.
   * @param freshness `recent` by default
   */
  authorize(
    call: Call,
    need: RequiredPermission,
    freshness?: Freshness,
  ): RequestError | undefined | Promise<RequestError | undefined>
  /** Returns the name of the user whom the call authenticates. Unlike `identify`, it does not throw or log. */
  findUser(call: CallOrigin): string | undefined
  /**
   * Returns the caller's identity, or undefined if the call is anonymous or authentication is disabled. Call `authorize`
   * first.
   * @throws RequestError if the token is invalid or its user does not exist
   */
  identify(call: Call): Identity | undefined
  /** Returns the current identity of a user without checking credentials, or undefined if there is no such user. */
  findIdentity(username: string): Identity | undefined
  /** Returns an error if the user has since been deleted or got a new password, or now lacks one of the permissions. */
  recheck(identity: Identity | undefined, needs: readonly RequiredPermission[]): RequestError | undefined
  /** Checks a password against local state, so it needs no quorum. Rejects if the password is wrong, or if tokens are off. */
  verifyPassword(user: string, password: string, call: Call): Promise<void>
  /**
   * Checks the password and returns a token. A token for only this `member` needs no quorum. `rescue` is a login for the `cluster`
   * if one can be committed, and otherwise a login for this member, for root only.
   */
  authenticate(user: string, password: string, call: Call, scope?: LoginScope): Promise<string>
  /** Returns the hash in base64, as commands carry it. For the user's current password, that is the stored hash, so that no stream ends. */
  hashPassword(user: string, password: string, call: Call): Promise<string>
  /** Each of the following throws a RequestError if the caller lacks permission. */
  status(call: Call): { readonly enabled: boolean; readonly revision: number }
  users(call: Call): readonly string[]
  roles(call: Call): readonly string[]
  rolesOf(user: string, call: Call): readonly string[]
  permissionsOf(role: string, call: Call): readonly Permission[]
}

/** The commands that change users or roles. */
type UserCommand =
  | `auth${'Enable' | 'Disable'}`
  | `authUser${'Add' | 'Delete' | 'ChangePassword' | 'GrantRole' | 'RevokeRole'}`
  | `authRole${'Add' | 'Delete' | 'GrantPermission' | 'RevokePermission'}`

/** The result of each command once it is applied on this member. */
export interface CommandResults extends Record<UserCommand, { readonly revision: number }> {
  put: PutResult
  deleteRange: DeleteRangeResult
  txn: TxnResult
  /** `finished` resolves once the rows are deleted from this member's store. A `physical` compaction waits for it. */
  compaction: { readonly revision: number; readonly finished: Promise<void> }
  leaseGrant: { readonly id: bigint; readonly ttlSeconds: number; readonly revision: number }
  /** `deleted` counts the lease's keys. It is unknown if a replica's source applied the command. */
  leaseRevoke: { readonly revision: number; readonly deleted?: number }
  alarm: { readonly alarms: readonly Alarm[]; readonly revision: number }
  quotaPrepare: undefined
  quotaSet: QuotaChange
  quotaRemove: { readonly revision: number }
}

export interface StatusInfo {
  readonly version: string
  readonly storageVersion: string
  readonly dbSize: number
  readonly dbSizeInUse: number
  readonly dbSizeQuota: number
  readonly leader: bigint
  readonly raftIndex: number
  readonly raftTerm: number
  readonly raftAppliedIndex: number
  readonly isLearner: boolean
  readonly errors: readonly string[]
  readonly earlyCommit: boolean
  /** Undefined without `--enable-fast-path`. `reason` says why it is closed. */
  readonly fastPath?: { readonly open: boolean; readonly reason: string } | undefined
  readonly origin?: Origin | undefined
  /** `targetVersion` is empty if no downgrade is in progress. */
  readonly downgrade: { readonly enabled: boolean; readonly targetVersion: string }
}

export interface HashKv {
  readonly hash: number
  /** -1 if the store was never compacted. */
  readonly compactRevision: number
  readonly hashRevision: number
  readonly revision: number
}

export interface KeysPort {
  /**
   * Reads local state. Throws `Compacted`, `FutureRevision` or a permission error. Returns a promise if values must be
   * read from disk. `call` is undefined for this member's internal reads.
   * @param control limits the read's CPU time and memory
   */
  range(request: RangeRequest, call: Call | undefined, control?: ReadControl): RangeResult | Promise<RangeResult>
  readTxn(request: TxnRequest, call: Call, control?: ReadControl): TxnResult | Promise<TxnResult>
  /** All chunks but the last have revision 0. As for a watch, the caller checks permissions, with `StreamAccess`. */
  rangeStream(request: RangeRequest, control?: ReadControl): AsyncIterable<RangeResult>
  /**
   * Starts a long scan of everything that the caller may read. `throwIfCancelled` is called between slices and throws to
   * cancel the scan.
   */
  openKeyspaceReader(call: Call, throwIfCancelled: () => void): KeyspaceReader
  openWatch(sink: WatchSink): WatchStream
}

export interface LeaseTimeToLive {
  /** Rounded down. */
  readonly remainingSeconds: number
  readonly grantedSeconds: number
  readonly keys: readonly string[]
}

export interface LeasesPort {
  /** Returns a new lease id that is positive and unique in the cluster. */
  newId(): bigint
  /** Renews a lease on the primary. `ttlSeconds` is 0 if the lease does not exist. */
  renew(id: bigint, call: Call): Promise<{ readonly ttlSeconds: number }>
  /** Undefined if the lease does not exist. `withKeys` also returns its keys, and needs permission to read them. */
  timeToLive(id: bigint, withKeys: boolean, call: Call): Promise<LeaseTimeToLive | undefined>
  /** Returns all lease ids, sorted by remaining TTL. */
  ids(call: Call): Promise<readonly bigint[]>
}

export interface ClusterPort {
  members(): readonly MemberInfo[]
  /**
   * Membership changes. Each resolves once it is applied on this member, or rejects with etcd's error. `call` is
   * undefined if a member made the request.
   */
  addMember(
    peerUrls: readonly string[],
    isLearner: boolean,
    call: Call | undefined,
  ): Promise<{ readonly member: MemberInfo; readonly members: readonly MemberInfo[] }>
  removeMember(id: bigint, call: Call): Promise<readonly MemberInfo[]>
  updateMember(id: bigint, peerUrls: readonly string[], call: Call): Promise<readonly MemberInfo[]>
  promoteMember(id: bigint, call: Call | undefined): Promise<readonly MemberInfo[]>
}

export interface MaintenancePort {
  /** True once a promoted standby has told this cluster that it is the primary now. */
  readonly isSuperseded?: boolean
  alarms(): readonly Alarm[]
  status(): StatusInfo
  /** A CRC of this member's whole engine, for tests. */
  hash(): Promise<number>
  hashKv(revision: number): Promise<HashKv>
  defragment(): Promise<void>
  /** Streams the state at one applied index in chunks. `bytes` is their total size, a multiple of 512. */
  snapshot(): Promise<{ readonly bytes: number; readonly version: string; readonly chunks: AsyncIterable<Buffer> }>
  moveLeader(target: bigint, call: Call): Promise<void>
  /** Validates the request by etcd's rules, and resolves with the current cluster version as `X.Y`. */
  downgrade(action: 'validate' | 'enable' | 'cancel', version: string): Promise<string>
}

export interface QuotasPort {
  /** `set` and `remove` require the root role, and raise the cluster's protocol level if necessary. */
  set(request: QuotaSetRequest, call: Call): Promise<QuotaChange>
  remove(prefix: string, call: Call): Promise<{ readonly revision: number }>
  /** Reads local state: the quotas under a prefix whose keys the caller may read. Call `authorize` first. */
  list(under: string, call: Call): readonly Quota[]
}

/** The writes that restore the keys of `revision`. */
export interface RevertForecast {
  readonly revision: number
  readonly growth: EditGrowth
  readonly isOneTransaction: boolean
}

export interface MemberPort {
  readonly clusterId: bigint
  readonly memberId: bigint
  /** The current term and store revision, for response headers. */
  readonly raftTerm: number
  readonly revision: number
  readonly isLearner: boolean
  readonly resources: MemberResources
  readonly limits: {
    readonly maxRequestBytes: number
    readonly maxTxnOps: number
    /** Shorter lease TTLs are silently raised to this minimum. */
    readonly minLeaseTtlSeconds: number
    readonly requestTimeoutMs: number
    readonly electionTimeoutMs: number
    readonly watchProgressNotifyMs: number
  }
  /** Set while a snapshot replaces the member's state; settles when the new state is served. */
  readonly installing?: Promise<void> | undefined
  /** True if damage keeps this member from serving, or if it has damage and a peer is known that has none. */
  readonly isUnfit?: boolean
  readonly outage?: Outage | undefined
  readonly servingStatus?: ServingStatus | undefined
  /** During an outage, the lowest revision at which a watch can start at the peers that serve, if one has reported it. */
  readonly oldestPeerRevision?: number | undefined
  /** Set while a member that serves should get no new clients. */
  readonly unreadyReason?: string | undefined
  /** Returns an error while this member serves nothing but its status. */
  checkAvailable?(): RequestError | undefined
  /** True after a failed disk write: every write is rejected. */
  isReadOnly(): boolean
  hasLeader(): boolean
  /** The time since this member lost its leader: 0 if it has one, and infinite if it has had none since its start. */
  leaderlessMs(): number
  /** If the request would grow a store that is over its quota, raises this member's alarm and then rejects with `NoSpace`. */
  checkQuota(costBytes: number): Promise<never> | undefined
  /** Returns an error if an active alarm blocks this command. */
  checkAlarms(request: CommandRequest): RequestError | undefined

  /** Replicates and applies a command, then passes its result to `done`. */
  propose<K extends keyof CommandResults>(
    request: Extract<CommandRequest, { readonly case: K }>,
    call: Call,
    done: Done<CommandResults[K]>,
  ): void
  /** Calls `done` once local state includes everything committed at the time of the call (Raft thesis 6.4). */
  linearize(call: Call, done: Done<void>, scope?: ReadScope): void
  /**
   * Like `linearize`, for reads that etcd implements as Raft proposals. Without a quorum, they fail with the same
   * errors as writes.
   */
  linearizeWithWriteErrors(call: Call, done: Done<void>): void

  /**
   * Returns the cause if the writes could make `--compact-to-fit` remove the revision.
   * @param pause awaited between the slices of a pass over the index, which it can end by rejecting
   */
  findRevertHazard(forecast: RevertForecast, pause: () => Promise<void>): Promise<string | undefined>

  /** See `QueueCleanup`. Undefined while the member is being replaced. */
  mayRetryQueueCleanup(): boolean | undefined

  /** `X.Y.0`, or undefined before it is decided. */
  clusterVersion(): string | undefined

  // Do not cache these. Each getter throws `Stopped` while a snapshot replaces the member.
  readonly keys: KeysPort
  /** Always reads this member's own store, whereas a diverged replica proxies `keys` to its source. */
  readonly localKeys?: KeysPort
  readonly leases: LeasesPort
  readonly auth: AuthPort
  readonly cluster: ClusterPort
  readonly maintenance: MaintenancePort
  readonly quotas: QuotasPort
}
