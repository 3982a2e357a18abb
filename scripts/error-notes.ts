/** What the manual says about each request error. A row of `errorTable` without a note here does not compile. */
import { Code, type Reason } from '../src/rules/errors.ts'

/** Whether the request that got the error has changed anything. */
export type Effect = 'No' | 'Maybe' | 'Yes'

/** Links are relative to docs/reference. */
export type Note = readonly [effect: Effect, causes: string, remedy: string]

const runbook = (title: string): string => `[${title}](../runbooks.md#${title.toLowerCase().replaceAll(' ', '-')})`
const retrySafely = '[Retry safely](../guarantees.md#a-write-that-times-out)'
const atSource = 'Make the change at the source'
const replicaStatus = 'Run `keelsonctl replica status`'
const raiseRequestLimit =
  'Split the value. Or raise `--max-request-bytes` on all members, and the limit of the client: etcdctl and keelsonctl have the same flag'
const downgrade = 'A [rollback](../guides/upgrade.md#roll-back) needs no downgrade'

// biome-ignore format: one row for each error
const availability = {
  Overloaded: ['No', 'The member is stalled, cut off or halted, or has restarted without a quorum. Or the client has too many requests in flight', `Retry, at another member if possible. ${runbook('No connection available')} tells the causes apart`],
  Timeout: ['Maybe', 'No quorum stored the write in time, or this member applies too slowly', `${retrySafely}. ${runbook('No leader')}, ${runbook('Slow requests')}`],
  TimeoutDueToLeaderFail: ['Maybe', 'The leader changed while the request waited', `${retrySafely}. ${runbook('Frequent leader changes')}`],
  TimeoutDueToConnectionLost: ['Maybe', 'The member lost its connection to the leader or to a quorum while the request waited', `${retrySafely}. ${runbook('Member down')}`],
  DeadlineExceeded: ['Maybe', "The client's deadline passed, or the member had no leader for a whole request timeout", `${retrySafely}. ${runbook('No leader')}, ${runbook('Slow requests')}`],
  Canceled: ['Maybe', 'The client canceled the call, or closed its connection', retrySafely],
  Stopped: ['Maybe', 'The member is stopping or replacing its state. A call of `Lock` or `Campaign` also gets it after a minute at a sick member', `${retrySafely}, at another member`],
  NoLeader: ['Maybe', 'The call requires a leader, and the member has none or cannot reach it. A write to keys, users or roles has had no effect. A membership change or a `replica` command may have reached the leader', `Try another member. Before you repeat a membership change, list the members. ${runbook('No leader')}`],
  LeaderChanged: ['Maybe', 'The leader changed during the request', retrySafely],
  ProposalDropped: ['No', 'The member had no leader that accepted proposals, as during a leadership transfer', 'Retry'],
  TooManyRequests: ['No', 'Too many writes wait to be committed or applied', `Retry after a pause. ${runbook('Slow disk')}`],
  NoQuorum: ['No', 'The member has started, but has not reached a majority', `Start the other members. ${runbook('No leader')}`],
  CutOff: ['No', 'A read reached a member that has lost its links to the leader', `Try another member. ${runbook('Sick member')}`],
  DiskStalled: ['Maybe', "The member's disk operations neither finish nor fail", `Try another member. ${runbook('Stalled disk')}`],
  DiskFailed: ['Maybe', "The member's disk is full, or has reported an error", runbook('Full or failing disk')],
  StateDamaged: ['Maybe', 'The member has found damage in its files, and repairs them from the leader', `Try another member. ${runbook('Damaged files')}`],
  HistoryUnconfirmed: ['No', "The member has not yet compared its data with a majority's", `Start the other members. ${runbook('Members have different data')}`],
  HistoryDiffers: ['Maybe', 'The members were restored from different backups or disk copies', runbook('Members have different data')],
  Corrupt: ['No', 'A CORRUPT alarm is raised, or a promoted replica has fenced this cluster', runbook('CORRUPT alarm')],
  NotSupportedForLearner: ['No', 'The member is a learner', 'Send the request to a voter'],
  NotCapable: ['No', 'The cluster has not agreed on its version yet, which takes a response from every member', 'Start all members'],
  AuditUnavailable: ['No', 'The audit log cannot be written, and its policy rejects requests', runbook('Audit log failing')],
  ClientBlocked: ['No', 'An administrator has blocked the client', runbook('One client overloads the cluster')],
} as const

// biome-ignore format: one row for each error
const space = {
  NoSpace: ['Maybe', 'The store has reached its quota or its memory budget. As in etcd, the write that crosses the quota is applied', '[Clear the alarm](../guides/capacity.md#clear-a-nospace-alarm)'],
  QuotaExceeded: ['No', 'The write would exceed the size or key limit of a prefix', runbook('Prefix quota nearly full')],
  QuotaRateExceeded: ['No', 'The prefix has used up its [write rate](../guides/access.md#write-rate)', 'Retry after a pause, or raise the rate'],
  RequestTooLarge: ['No', 'The request exceeds `--max-request-bytes`', raiseRequestLimit],
  RangeTooLargeForMemory: ['No', "The range's keys do not fit the member's [memory](../guides/capacity.md#memory). The message continues if history holds the missing memory", 'Read in pages, delete in smaller ranges, or compact that history. A limit does not help with a filter, or a sort by another field than the key: narrow the range instead'],
  ResponseTooLargeForMemory: ['Yes', 'The data grew after the write was checked', 'Do not repeat the write. Read the keys in pages'],
  EventsTooLargeForMemory: ['No', "One revision's events do not fit the member's memory", 'Watch with fragments, or without previous values'],
  CompactBeforeDeleting: ['No', 'The history of deleted keys would exceed the memory budget', runbook('Memory nearly full')],
} as const

// biome-ignore format: one row for each error
const keys = {
  Compacted: ['No', 'The revision is older than the last compaction', 'List the keys again, and continue from the revision of that list'],
  FutureRevision: ['No', 'The member has not reached the revision. It is behind, or the cluster was restored', 'Retry as a linearizable read. After a restore, list the keys again'],
  EmptyKey: ['No', 'The key is empty', 'Give a key. A range over all keys starts at the byte 0'],
  KeyNotFound: ['No', 'A put with `ignore_value` or `ignore_lease` names a missing key', 'Put the key without those options'],
  ValueProvided: ['No', 'A put has both a value and `ignore_value`', 'Leave one out'],
  LeaseProvided: ['No', 'A put has both a lease and `ignore_lease`', 'Leave one out'],
  TooManyOps: ['No', 'A transaction exceeds `--max-txn-ops`', 'Split it, or raise the limit on all members'],
  DuplicateKey: ['No', 'A transaction could put a key twice, or both put and delete it', 'Write each key once'],
  InvalidSortOption: ['No', 'A range has an unknown sort order or target', 'Use a value that the API defines'],
  RangeStreamSort: ['No', '`RangeStream` returns keys only in ascending order', 'Use `Range`'],
  RangeStreamFilter: ['No', '`RangeStream` has no revision filters', 'Use `Range`'],
  LeaseNotFound: ['No', 'The lease has expired or was revoked', 'Grant a new lease, and put its keys again'],
  LeaseExist: ['No', 'The requested lease ID is in use', 'Let the server choose the ID'],
  LeaseTtlTooLarge: ['No', 'The TTL exceeds nine billion seconds', 'Use a shorter TTL'],
  WatchCanceled: ['No', 'The client has closed its watch stream', 'Watch again from the revision after the last event'],
  InvalidClientApiVersion: ['No', 'The metadata `client-api-version` is not UTF-8', 'Correct the client'],
} as const

// biome-ignore format: one row for each error
const access = {
  AuthFailed: ['No', 'The user does not exist, or the password is wrong', runbook('Authentication fails')],
  NoPasswordUser: ['No', 'The user was created with `--no-password`', 'Use its client certificate'],
  InvalidAuthToken: ['No', "The token has expired, or the user's password has changed", 'Log in again. Most clients do that by themselves'],
  AuthOldRevision: ['No', 'Users or roles have changed since the login, or during the request', 'Retry. With a password, log in again first'],
  UserEmpty: ['No', 'Authentication is enabled, and the request has no token or client certificate. Or a new user has no name', 'Log in, or give a name'],
  PermissionDenied: ['No', "No role of the user covers the keys, or the call needs the root role", 'See [who may call each method](access-by-endpoint.md)'],
  AccessChanged: ['No', 'Authentication was enabled, or the user of a stream has a new password or has lost a permission', 'Log in, and open the stream again'],
  AuthNotEnabled: ['No', 'A client logs in although authentication is disabled', 'Continue without a login'],
  VerifyOnly: ['No', 'This member has only the public key for JWTs', 'Log in at a member that has the private key'],
  RootUserNotExist: ['No', '`auth enable` needs the user `root`', 'Add that user'],
  RootRoleNotExist: ['No', '`auth enable` needs `root` to have the role `root`', 'Grant that role'],
  InvalidAuthManagement: ['No', 'The change would take the root user or role away while authentication is enabled, or a permission has an invalid range', 'Disable authentication first, or correct the range'],
  UserAlreadyExist: ['No', 'The name is taken', 'Change the existing user'],
  UserNotFound: ['No', 'No user has that name', 'See `keelsonctl user list`'],
  RoleAlreadyExist: ['No', 'The name is taken', 'Change the existing role'],
  RoleNotFound: ['No', 'No role has that name', 'See `keelsonctl role list`'],
  RoleEmpty: ['No', 'A new role has no name', 'Give a name'],
  RoleNotGranted: ['No', 'The user does not have the role', 'See `keelsonctl user get`'],
  PermissionNotGiven: ['No', 'A grant has no permission', 'Give a key range and a type'],
  PermissionNotGranted: ['No', 'The role has no permission with exactly that range', 'See `keelsonctl role get`'],
  PasswordTooLong: ['No', 'bcrypt accepts at most 72 bytes', 'Use a shorter password'],
  NameTooLong: ['No', 'etcd could not store such a name', 'Use a shorter name'],
  UserTakesNoPassword: ['No', 'A password was set for a user that was created with `--no-password`', 'Create the user again, with a password'],
  HoldsTooMuch: ['No', 'One role or user has too many entries', 'Split it into several'],
} as const

// biome-ignore format: one row for each error
const administration = {
  Unhealthy: ['No', 'The membership change would leave too few connected voters', `If a member has just started, repeat the request after five seconds. Otherwise first start or remove the member that is down. ${runbook('Member down')}`],
  MemberNotEnoughStarted: ['No', 'The change would leave too few voters that have ever started', 'Start or remove the member that was added last'],
  QuorumAtRisk: ['No', "The controller's guard finds too few healthy voters", runbook('Quorum at risk')],
  MembersChanged: ['No', 'Another membership change came first', 'List the members, and decide again'],
  MemberExist: ['No', 'The new ID is in use', 'Retry'],
  PeerUrlExist: ['No', 'Another member has the peer URL', `Remove that member first. ${runbook('Replace a member')}`],
  MemberBadUrls: ['No', 'A peer URL cannot be parsed', 'Use the form `https://HOST:PORT`'],
  MemberNotFound: ['No', 'No member has the ID', 'See `keelsonctl member list`'],
  MemberNotLearner: ['No', 'The member is a voter already', 'None'],
  LearnerNotReady: ['No', 'The learner has not caught up', `Retry later. ${runbook('Member behind')}`],
  TooManyLearners: ['No', 'The cluster has `--max-learners` learners', 'Promote or remove one'],
  RegionChangeRefused: ['No', 'The rest of the message gives the reason', 'See [Changing regions and members](../guides/experimental.md#changing-regions-and-members)'],
  NotLeader: ['No', 'Only the leader serves the call', 'Send it to the leader'],
  BadLeaderTransferee: ['No', 'The target is a learner, or not a member', 'Choose a voter'],
  LeaderTransferTimeout: ['Maybe', 'The target did not catch up or win in time', 'See who leads with `keelsonctl endpoint status`, and retry'],
  UnknownMethod: ['No', 'The request has an action that this member does not know', 'Correct the request, or upgrade the member'],
  TooManyBlockedClients: ['No', 'The list of blocks is full', 'Lift a block'],
  InvalidQuota: ['No', 'The rest of the message names the value', 'See [Set a quota](../guides/access.md#quotas-by-prefix)'],
  QuotaNotFound: ['No', 'The prefix has no quota', 'See `keelsonctl quota list`'],
  TooManyQuotas: ['No', 'The list of quotas is full', 'Remove one'],
  QuotasNotSupported: ['No', 'A member has been down since the cluster was created or upgraded', 'Start it'],
  WrongDowngradeVersionFormat: ['No', 'The target is not a version', 'Give an etcd API version, such as `3.6`'],
  InvalidDowngradeTargetVersion: ['No', 'The target is not one minor version below the cluster version', downgrade],
  ClusterVersionUnavailable: ['No', 'The members have not agreed on a version yet', 'Start all members'],
  DowngradeInProcess: ['No', 'A downgrade is enabled already', downgrade],
  DowngradeWithQuotas: ['No', 'The cluster has quotas', downgrade],
  DowngradeWithRemote: ['No', 'The cluster follows, feeds or fences another', downgrade],
} as const

// biome-ignore format: one row for each error
const replicas = {
  SourceUnavailable: ['Maybe', 'The replica cannot reach its source, to which it forwards writes and linearizable reads', runbook('Replica behind')],
  NotPrimary: ['No', 'The cluster was demoted while the write was in flight', 'Retry'],
  Superseded: ['No', "A standby of this cluster, or of this replica's source, was promoted, so the data may be outdated", `Use the new primary. ${runbook('CORRUPT alarm')}`],
  ReplicaDiverged: ['No', 'The replica no longer copies its source', runbook('Replica diverged')],
  SourceUsersChanged: ['No', "The replica has diverged, and cannot check logins against its source's users", runbook('Replica diverged')],
  AnonymousOnReplica: ['No', 'The replica would forward the request with its own certificate, to a source without authentication', '[Require certificates](../guides/standby.md#who-may-use-a-standby)'],
  ReplicaStateChanged: ['Maybe', 'A promotion, demotion or other change of the replica happened during the request', replicaStatus],
  CompactionHeld: ['No', 'The cluster that this one feeds still needs the revisions', `Retry later. ${replicaStatus}`],
  AuthChangeOnReplica: ['No', 'A replica copies its users and roles', atSource],
  QuotaChangeOnReplica: ['No', 'A replica copies its quotas', atSource],
  AuthChangeWhileFeeding: ['No', 'The feed to another cluster does not carry users and roles', 'End the feed first'],
} as const

/** Errors that a client library words, or whose text varies. Each text is a part of the message that stays the same. */
// biome-ignore format: one row for each error
export const otherErrors: readonly (readonly [texts: readonly string[], code: Code, note: Note])[] = [
  [['Connection dropped', 'error reading from server'], Code.Unavailable, ['Maybe', 'The connection broke during the call, as when a member crashes', `${retrySafely}. ${runbook('Member down')}`]],
  [['call interrupted'], Code.Unavailable, ['Maybe', 'The TypeScript client or keelsonctl has stopped waiting for a member that failed, or whose leader changed', retrySafely]],
  [['cannot connect to'], Code.DeadlineExceeded, ['Maybe', 'The TypeScript client or keelsonctl reached no endpoint, because of a wrong address, a stopped member or a rejected certificate. The text follows `context deadline exceeded`. A write can have been applied only if an earlier connection existed', `${runbook('TLS connection rejected')}, ${runbook('Member down')}`]],
  [['watch is canceled by the server'], Code.Canceled, ['No', 'etcdctl and keelsonctl end with this text after a watch has failed', 'Look up the reason in the preceding line `watch was canceled`, if there is one, and start the watch again']],
  [['keelson: log in first'], Code.Unauthenticated, ['No', 'The console has no session. A client certificate does not log a user in there', 'Log in, or pass `--user` to `keelsonctl console`. The user needs a password']],
  [['trying to send message larger than max', 'Attempted to send message with a size larger than'], Code.ResourceExhausted, ['No', "The request exceeds the client's own limit, which is 2 MiB in etcd's Go client and the TypeScript client. If the message names a limit of 2 GiB, the response was too large instead, and the write was applied", raiseRequestLimit]],
  [['received message larger than max'], Code.ResourceExhausted, ['Maybe', "The request far exceeds `--max-request-bytes`, and has had no effect. Or the response exceeds the client's own limit, and the write was applied", 'The message has the size and the limit. Raise that limit, split the value, or read in pages']],
  [['an object is longer than'], Code.ResourceExhausted, ['No', 'A request to the JSON gateway far exceeds `--max-request-bytes`', 'Split the value, or raise the limit on all members']],
  [['want base64'], Code.InvalidArgument, ['No', 'A request to the JSON gateway has a key or value in plain text', "Encode it, as [in this example](http-api.md#etcds-json-gateway)"]],
  [['because this cluster is'], Code.FailedPrecondition, ['No', 'The `replica` command does not apply in the current phase. The rest of the message gives the reason', replicaStatus]],
]

/** Errors between members, or from etcd, which a client of Keelson never gets. */
type Unlisted =
  'ClusterIdMismatch' | 'TimeoutWaitAppliedIndex' | 'JoinNotAdded' | 'NotAuthorized' | 'SnapshotBusy' | 'SnapshotStale'

export const errorNotes: Readonly<Record<Exclude<Reason, Unlisted>, Note>> = {
  ...availability,
  ...space,
  ...keys,
  ...access,
  ...administration,
  ...replicas,
}

export const sections: Readonly<Record<string, Partial<Record<Reason, Note>>>> = {
  Availability: availability,
  'Space and size': space,
  'Keys, leases and watches': keys,
  'Users and roles': access,
  Administration: administration,
  Replicas: replicas,
}
