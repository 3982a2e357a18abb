/**
 * The table of errors that a request can fail with, shared by the server, the client, the CLI and the docs.
 *
 * The messages match etcd's exactly. Clients map the message back to a typed error, so the message matters more than
 * the code. Messages that start with `keelson:` are for errors that etcd does not have.
 */

/** gRPC status codes (https://grpc.io/docs/guides/status-codes). */
export const Code = {
  OK: 0,
  Canceled: 1,
  Unknown: 2,
  InvalidArgument: 3,
  DeadlineExceeded: 4,
  NotFound: 5,
  AlreadyExists: 6,
  PermissionDenied: 7,
  ResourceExhausted: 8,
  FailedPrecondition: 9,
  Aborted: 10,
  OutOfRange: 11,
  Unimplemented: 12,
  Internal: 13,
  Unavailable: 14,
  DataLoss: 15,
  Unauthenticated: 16,
} as const
export type Code = (typeof Code)[keyof typeof Code]

/** The name of each code, indexed by number, as used in `grpc_code` labels and in logs. */
export const codeNames: readonly string[] = Object.keys(Code)

/** The same names as OpenTelemetry spells them, such as `DEADLINE_EXCEEDED`. */
export const statusNames: readonly string[] = codeNames.map((name) =>
  name.replaceAll(/([a-z])([A-Z])/g, '$1_$2').toUpperCase(),
)

export const errorTable = {
  EmptyKey: { code: Code.InvalidArgument, text: 'etcdserver: key is not provided' },
  KeyNotFound: { code: Code.InvalidArgument, text: 'etcdserver: key not found' },
  ValueProvided: { code: Code.InvalidArgument, text: 'etcdserver: value is provided' },
  LeaseProvided: { code: Code.InvalidArgument, text: 'etcdserver: lease is provided' },
  TooManyOps: { code: Code.InvalidArgument, text: 'etcdserver: too many operations in txn request' },
  DuplicateKey: { code: Code.InvalidArgument, text: 'etcdserver: duplicate key given in txn request' },
  InvalidClientApiVersion: { code: Code.InvalidArgument, text: 'etcdserver: invalid client api version' },
  InvalidSortOption: { code: Code.InvalidArgument, text: 'etcdserver: invalid sort option' },
  Compacted: { code: Code.OutOfRange, text: 'etcdserver: mvcc: required revision has been compacted' },
  FutureRevision: { code: Code.OutOfRange, text: 'etcdserver: mvcc: required revision is a future revision' },
  NoSpace: { code: Code.ResourceExhausted, text: 'etcdserver: mvcc: database space exceeded' },

  LeaseNotFound: { code: Code.NotFound, text: 'etcdserver: requested lease not found' },
  LeaseExist: { code: Code.FailedPrecondition, text: 'etcdserver: lease already exists' },
  LeaseTtlTooLarge: { code: Code.OutOfRange, text: 'etcdserver: too large lease TTL' },

  WatchCanceled: { code: Code.Canceled, text: 'etcdserver: watch canceled' },

  MemberExist: { code: Code.FailedPrecondition, text: 'etcdserver: member ID already exist' },
  PeerUrlExist: { code: Code.FailedPrecondition, text: 'etcdserver: Peer URLs already exists' },
  // etcd returns this error and TooManyRequests through a type without a gRPC status, so clients receive Unknown.
  MemberNotEnoughStarted: {
    code: Code.Unknown,
    text: 'etcdserver: re-configuration failed due to not enough started members',
  },
  MemberBadUrls: { code: Code.InvalidArgument, text: 'etcdserver: given member URLs are invalid' },
  MemberNotFound: { code: Code.NotFound, text: 'etcdserver: member not found' },
  MemberNotLearner: { code: Code.FailedPrecondition, text: 'etcdserver: can only promote a learner member' },
  LearnerNotReady: {
    code: Code.FailedPrecondition,
    text: 'etcdserver: can only promote a learner member which is in sync with leader',
  },
  TooManyLearners: { code: Code.FailedPrecondition, text: 'etcdserver: too many learner members in cluster' },
  ClusterIdMismatch: { code: Code.FailedPrecondition, text: 'etcdserver: cluster ID mismatch' },

  RequestTooLarge: { code: Code.InvalidArgument, text: 'etcdserver: request is too large' },
  TooManyRequests: { code: Code.Unknown, text: 'etcdserver: too many requests' },

  RootUserNotExist: { code: Code.FailedPrecondition, text: 'etcdserver: root user does not exist' },
  RootRoleNotExist: { code: Code.FailedPrecondition, text: 'etcdserver: root user does not have root role' },
  UserAlreadyExist: { code: Code.FailedPrecondition, text: 'etcdserver: user name already exists' },
  UserEmpty: { code: Code.InvalidArgument, text: 'etcdserver: user name is empty' },
  UserNotFound: { code: Code.FailedPrecondition, text: 'etcdserver: user name not found' },
  RoleAlreadyExist: { code: Code.FailedPrecondition, text: 'etcdserver: role name already exists' },
  RoleNotFound: { code: Code.FailedPrecondition, text: 'etcdserver: role name not found' },
  RoleEmpty: { code: Code.InvalidArgument, text: 'etcdserver: role name is empty' },
  AuthFailed: {
    code: Code.InvalidArgument,
    text: 'etcdserver: authentication failed, invalid user ID or password',
  },
  PermissionNotGiven: { code: Code.InvalidArgument, text: 'etcdserver: permission not given' },
  PermissionDenied: { code: Code.PermissionDenied, text: 'etcdserver: permission denied' },
  RoleNotGranted: { code: Code.FailedPrecondition, text: 'etcdserver: role is not granted to the user' },
  PermissionNotGranted: { code: Code.FailedPrecondition, text: 'etcdserver: permission is not granted to the role' },
  AuthNotEnabled: { code: Code.FailedPrecondition, text: 'etcdserver: authentication is not enabled' },
  InvalidAuthToken: { code: Code.Unauthenticated, text: 'etcdserver: invalid auth token' },
  InvalidAuthManagement: { code: Code.InvalidArgument, text: 'etcdserver: invalid auth management' },
  AuthOldRevision: { code: Code.InvalidArgument, text: 'etcdserver: revision of auth store is old' },
  // etcd does not map these errors, so its clients receive Unknown with the message of the originating library.
  NoPasswordUser: {
    code: Code.Unknown,
    text: 'auth: authentication failed, password was given for no password user',
  },
  VerifyOnly: { code: Code.Unknown, text: 'auth: token signing attempted with verify-only key' },
  PasswordTooLong: { code: Code.Unknown, text: 'bcrypt: password length exceeds 72 bytes' },

  NoLeader: { code: Code.Unavailable, text: 'etcdserver: no leader' },
  NotLeader: { code: Code.FailedPrecondition, text: 'etcdserver: not leader' },
  LeaderChanged: { code: Code.Unavailable, text: 'etcdserver: leader changed' },
  NotCapable: { code: Code.FailedPrecondition, text: 'etcdserver: not capable' },
  Stopped: { code: Code.Unavailable, text: 'etcdserver: server stopped' },
  Timeout: { code: Code.Unavailable, text: 'etcdserver: request timed out' },
  TimeoutDueToLeaderFail: {
    code: Code.Unavailable,
    text: 'etcdserver: request timed out, possibly due to previous leader failure',
  },
  TimeoutDueToConnectionLost: {
    code: Code.Unavailable,
    text: 'etcdserver: request timed out, possibly due to connection lost',
  },
  TimeoutWaitAppliedIndex: {
    code: Code.Unavailable,
    text: 'etcdserver: request timed out, waiting for the applied index took too long',
  },
  LeaderTransferTimeout: {
    code: Code.Unknown,
    text: 'etcdserver: request timed out, leader transfer took too long',
  },
  Unhealthy: { code: Code.Unavailable, text: 'etcdserver: unhealthy cluster' },
  Corrupt: { code: Code.DataLoss, text: 'etcdserver: corrupt cluster' },
  NotSupportedForLearner: { code: Code.FailedPrecondition, text: 'etcdserver: rpc not supported for learner' },
  BadLeaderTransferee: { code: Code.FailedPrecondition, text: 'etcdserver: bad leader transferee' },

  WrongDowngradeVersionFormat: {
    code: Code.InvalidArgument,
    text: 'etcdserver: wrong downgrade target version format',
  },
  InvalidDowngradeTargetVersion: {
    code: Code.InvalidArgument,
    text: 'etcdserver: invalid downgrade target version',
  },
  ClusterVersionUnavailable: {
    code: Code.FailedPrecondition,
    text: 'etcdserver: cluster version not found during downgrade',
  },
  DowngradeInProcess: { code: Code.FailedPrecondition, text: 'etcdserver: cluster has a downgrade job in progress' },
  UnknownMethod: { code: Code.Unknown, text: 'etcdserver: unknown method' },

  Canceled: { code: Code.Canceled, text: 'context canceled' },
  /** etcd returns this raw message, without its usual prefix, when a write times out while there is no leader. */
  DeadlineExceeded: { code: Code.DeadlineExceeded, text: 'context deadline exceeded' },
  /**
   * The request was rejected before it had any effect, because the client has too many in flight or this member cannot
   * serve it. etcd's Go client retries a write only if the error has exactly this code and text.
   */
  Overloaded: { code: Code.Unavailable, text: 'there is no connection available' },
  ProposalDropped: { code: Code.Unknown, text: 'raft proposal dropped' },
  RangeStreamSort: { code: Code.Unimplemented, text: 'RangeStream does not support custom sort orders' },
  RangeStreamFilter: { code: Code.Unimplemented, text: 'RangeStream does not support revision filters' },

  /** etcd's backend does not accept longer keys, and etcd crashes on such a name. */
  NameTooLong: {
    code: Code.InvalidArgument,
    text: 'keelson: the name of a user or role is longer than 32768 bytes',
  },
  HoldsTooMuch: {
    code: Code.FailedPrecondition,
    text: 'keelson: the permissions of a role, or the roles of a user, are longer than 16 MiB: split them across several roles or users',
  },
  /** etcd reports success, and stores no password. */
  UserTakesNoPassword: {
    code: Code.FailedPrecondition,
    text: 'keelson: the user was created without a password, and cannot get one: delete the user, add it with a password, and grant its roles again (for root, while authentication is disabled)',
  },
  RangeTooLargeForMemory: {
    code: Code.FailedPrecondition,
    text: 'keelson: the range has too many keys for the memory of this member: read it in pages with a limit, or delete it in smaller ranges and compact in between',
    hasDetail: true,
  },
  /** The data grew, or the memory shrank, after the write was checked and proposed. */
  ResponseTooLargeForMemory: {
    code: Code.FailedPrecondition,
    text: 'keelson: the write was applied, but its response is too large for the memory of this member',
  },
  EventsTooLargeForMemory: {
    code: Code.FailedPrecondition,
    text: 'keelson: the events of one revision are too large for the memory of this member: watch with fragments, or without previous values',
  },
  CompactBeforeDeleting: {
    code: Code.FailedPrecondition,
    text: 'keelson: deleted keys stay in memory until they are compacted: compact, then delete more',
  },
  /** A disk write failed on this member. Reads continue, but writes fail until the operator repairs the disk. */
  DiskFailed: { code: Code.Unavailable, text: 'keelson: this member cannot write to its disk' },
  /** This member's disk is not responding, and the other members continue without it. */
  DiskStalled: {
    code: Code.Unavailable,
    text: 'keelson: the disk of this member is not responding: try another member',
  },
  CutOff: { code: Code.Unavailable, text: 'keelson: this member cannot reach a leader: try another member' },
  NoQuorum: {
    code: Code.Unavailable,
    text: 'keelson: this member has had no quorum since its start: it serves only endpoint status, member list --consistency=s and snapshot save',
  },
  /** The request needs data that is damaged on this member. */
  StateDamaged: { code: Code.Unavailable, text: 'keelson: the state of this member is damaged: try another member' },
  HistoryUnconfirmed: {
    code: Code.Unavailable,
    text: 'keelson: no majority has confirmed the data of this member: try another member',
  },
  HistoryDiffers: {
    code: Code.Unavailable,
    text: "keelson: the data of this member differs from its peers': run 'keelsonctl doctor'",
  },
  MembersChanged: {
    code: Code.FailedPrecondition,
    text: 'keelson: the membership has changed since this change was planned: list the members again',
  },
  QuorumAtRisk: {
    code: Code.FailedPrecondition,
    text: 'keelson: the membership change is blocked: it would currently put the quorum at risk',
  },
  DowngradeWithRemote: {
    code: Code.FailedPrecondition,
    text: 'keelson: a cluster that follows, feeds or fences another cannot lower the etcd API version that it reports. A rollback of Keelson needs no downgrade',
  },
  /** A write was applied after the cluster had stopped being the primary. It had no effect. */
  NotPrimary: { code: Code.Unavailable, text: 'keelson: this cluster is no longer the primary: retry the request' },
  SourceUnavailable: {
    code: Code.Unavailable,
    text: "keelson: the cluster that this replica follows is unavailable: see 'keelsonctl replica status' and this member's log",
  },
  Superseded: {
    code: Code.FailedPrecondition,
    text: 'keelson: a promoted standby has replaced this cluster: use the new primary, or a serializable read for the old data',
  },
  ReplicaDiverged: {
    code: Code.FailedPrecondition,
    text: "keelson: this replica has diverged, so its own copy is outdated: use the source, and see 'keelsonctl replica status'",
  },
  CompactionHeld: {
    code: Code.FailedPrecondition,
    text: "keelson: compaction is held back until the target of the feed has caught up: see 'keelsonctl replica status'",
  },
  SourceUsersChanged: {
    code: Code.FailedPrecondition,
    text: "keelson: this replica has diverged, and its source's users have changed since: use the source, and rebuild this replica",
  },
  AnonymousOnReplica: {
    code: Code.PermissionDenied,
    text: 'keelson: this replica uses a certificate at its source, so it admits no anonymous client beyond loopback: start its members with TLS and --client-cert-auth and present a certificate, or start them with --follow-allow-anonymous',
  },
  QuotaChangeOnReplica: {
    code: Code.FailedPrecondition,
    text: 'keelson: this cluster is a replica: change quotas at its source, from which they are copied',
  },
  AuthChangeOnReplica: {
    code: Code.FailedPrecondition,
    text: 'keelson: this cluster is a replica: change users and roles at its source, from which they are copied',
  },
  AuthChangeWhileFeeding: {
    code: Code.FailedPrecondition,
    text: "keelson: users and roles cannot change while this cluster feeds another: run 'keelsonctl replica demote' or 'keelsonctl replica forget' first",
  },
  ReplicaStateChanged: {
    code: Code.FailedPrecondition,
    text: "keelson: the replica's state changed during the request: see 'keelsonctl replica status'",
  },
  ClientBlocked: {
    code: Code.PermissionDenied,
    text: "keelson: an administrator has blocked this client for a limited time: see 'keelsonctl clients'",
  },
  TooManyBlockedClients: {
    code: Code.FailedPrecondition,
    text: 'keelson: 1024 clients are blocked already: lift a block, or wait until one expires',
  },
  AuditUnavailable: {
    code: Code.Unavailable,
    text: 'keelson: this member cannot write its audit log, and rejects the requests that it must record: try another member',
  },
  QuotaExceeded: { code: Code.ResourceExhausted, text: 'keelson: quota exceeded', hasDetail: true },
  QuotaRateExceeded: { code: Code.ResourceExhausted, text: 'keelson: write rate quota exceeded', hasDetail: true },
  InvalidQuota: { code: Code.InvalidArgument, text: 'keelson: invalid quota', hasDetail: true },
  QuotaNotFound: { code: Code.NotFound, text: 'keelson: quota not found', hasDetail: true },
  TooManyQuotas: {
    code: Code.FailedPrecondition,
    text: 'keelson: the cluster has 10000 quotas, which is the maximum: remove one first',
  },
  QuotasNotSupported: {
    code: Code.FailedPrecondition,
    text: 'keelson: a member is down or runs a release without quotas: start or upgrade all members, then try again',
  },
  DowngradeWithQuotas: {
    code: Code.FailedPrecondition,
    text: 'keelson: a cluster with quotas cannot lower the etcd API version that it reports. A rollback of Keelson needs no downgrade, and keeps the quotas',
  },
  /** The reason is appended to the message. */
  RegionChangeRefused: { code: Code.FailedPrecondition, text: 'keelson: the region change was rejected' },
  /** The detail is the command that adds the member. */
  JoinNotAdded: {
    code: Code.PermissionDenied,
    text: 'keelson: without a peer certificate or a shared secret, only a member that was added may join this cluster',
  },
  NotAuthorized: {
    code: Code.PermissionDenied,
    text: 'keelson: this call is not signed with the secret of the cluster',
  },
  AccessChanged: {
    code: Code.Unavailable,
    text: "keelson: the user's permissions have changed: open the stream again",
  },
  /** The member is already receiving a snapshot. The sender retries later. */
  SnapshotBusy: { code: Code.Unavailable, text: 'keelson: a snapshot is already being received by this member' },
  SnapshotStale: { code: Code.FailedPrecondition, text: 'keelson: this member does not need that snapshot' },
} as const satisfies Record<string, { code: Code; text: string; hasDetail?: true }>

/** A key of the error table. */
export type Reason = keyof typeof errorTable

/** An expected failure of one request. `reason` selects the message and the code from the error table. */
export class RequestError extends Error {
  override readonly name = 'RequestError'
  readonly reason: Reason
  readonly code: Code

  /** @param options `detail` follows the message after a colon. Clients recognize it only in rows with `hasDetail`. */
  constructor(reason: Reason, options?: ErrorOptions & { readonly detail?: string }) {
    const { text } = errorTable[reason]
    super(options?.detail === undefined ? text : `${text}: ${options.detail}`, options)
    this.reason = reason
    this.code = errorTable[reason].code
  }
}

/** True if the error is a `RequestError` for one of these rows. */
export function hasReason(error: unknown, ...reasons: readonly Reason[]): boolean {
  return error instanceof RequestError && reasons.includes(error.reason)
}

/** Throws the `RequestError` for the result of a check that returns undefined on success. */
export function throwIfFailed(reason: Reason | undefined): void {
  if (reason !== undefined) throw new RequestError(reason)
}
