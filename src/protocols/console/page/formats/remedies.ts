/** The next step for each of the member's errors that names none. etcd's clients depend on the terse texts. */
import { errorTable, type Reason } from '../../../../rules/errors.ts'

const doctor = 'Run keelsonctl doctor to find the cause.'
const retry = 'Try again in a moment.'
const logIn = 'Your session has expired or changed. Log in if the page asks you to, and try again.'
const timedOut = `The request timed out. If it was a write, it may still take effect. ${doctor}`
/** A member of another release may lack a route, and `keelsonctl console` can switch to such a member while the page is open. */
const otherRelease = 'This page comes from another release than the member that now serves it. Reload the page.'
const staleList = 'It may have been changed by another user: check the current list.'

/** Each follows the error's own text. */
// biome-ignore format: a table
const remedies: Readonly<Partial<Record<Reason, string>>> = {
  EmptyKey: 'Enter a key.',
  KeyNotFound: 'It may have been deleted: check its History.',
  TooManyOps: 'Select fewer keys, or raise --max-txn-ops.',
  TooManyRequests: `The member is behind with its writes. ${retry}`,
  LeaseExist: 'An earlier attempt has granted it: check the list under Leases.',
  LeaseTtlTooLarge: 'Use at most 9,000,000,000 seconds.',
  WatchCanceled: 'Reload the page to watch again.',
  MemberNotEnoughStarted: 'Start the members that were added but have never started, or remove those first.',
  MemberNotFound: staleList,
  MemberNotLearner: 'This member is a voter already.',
  LearnerNotReady: 'Wait until its lag under Cluster is near 0, and try again.',
  RootUserNotExist: 'Add a user named root with a password, and grant it the role root.',
  RootRoleNotExist: 'Grant it that role first.',
  UserAlreadyExist: 'Choose another name, or change the existing user.',
  UserEmpty: 'Enter a name, or log in again.',
  UserNotFound: staleList,
  RoleAlreadyExist: 'Choose another name, or change the existing role.',
  RoleNotFound: staleList,
  RoleEmpty: 'Enter a name.',
  RoleNotGranted: staleList,
  PermissionNotGranted: staleList,
  AuthFailed: 'Check both, or ask an administrator for a new password.',
  AuthNotEnabled: 'No login is needed: reload the page.',
  NoPasswordUser: 'The console needs a user with a password. To add one, run keelsonctl user add NAME with the certificate of an administrator.',
  VerifyOnly: 'This member cannot issue tokens: log in at a member whose --auth-token has a private key.',
  PasswordTooLong: 'Choose a shorter password.',
  NameTooLong: 'Choose a shorter name.',
  NotLeader: `The leader has changed. ${retry}`,
  LeaderChanged: retry,
  NotCapable: 'Finish the upgrade of all members first.',
  Stopped: "Wait until the member has restarted, or open another member's console.",
  Corrupt: `A CORRUPT alarm is raised. ${doctor}`,
  NotSupportedForLearner: 'Open the console of a voting member.',
  BadLeaderTransferee: 'Only a voting member can lead: promote the learner first.',
  UnknownMethod: 'A member runs an older release: finish the upgrade first.',
  Canceled: retry,
  ProposalDropped: `Nothing was written. ${retry}`,
  DiskFailed: "Open another member's console, and check this member's disk.",
  QuorumAtRisk: 'Bring back the members that do not respond, and try again.',
}

/** Each replaces a text that would mislead in the console. */
// biome-ignore format: a table
const rewordings: Readonly<Partial<Record<Reason, string>>> = {
  PermissionDenied: 'Permission denied.',
  Compacted: 'A compaction has removed this revision. The Keys screen shows the revisions that remain, and older values are only in backups.',
  FutureRevision: 'This revision does not exist yet. Choose an earlier one.',
  LeaseNotFound: 'This lease does not exist. It may have expired or been revoked. The Leases screen lists the current ones.',
  RequestTooLarge: 'The request exceeds the size limit. Use a smaller value, or raise --max-request-bytes on the members.',
  NoSpace: 'The database is full. Delete unused keys, and compact under Operate. By default, the NOSPACE alarm then clears by itself.',
  NoLeader: 'This member has no leader. Check the members under Cluster.',
  NoQuorum: 'This member has had no quorum since its start. Until it has one, only the Cluster screen and the snapshot under Operate work.',
  Timeout: timedOut,
  TimeoutDueToLeaderFail: timedOut,
  TimeoutDueToConnectionLost: timedOut,
  TimeoutWaitAppliedIndex: timedOut,
  LeaderTransferTimeout: timedOut,
  DeadlineExceeded: timedOut,
  AuthOldRevision: 'Users or roles changed during the request. Try again.',
  InvalidAuthToken: logIn,
  InvalidAuthManagement: 'While authentication is on, the user root and the role root cannot be deleted, and root keeps that role. Disable authentication first.',
  Unhealthy: 'Too few members have been connected for the last few seconds, so this change could cost the quorum. Bring back or remove the members that do not respond, and try again.',
  Overloaded: `The member is overloaded or cannot serve requests now, and has rejected this one. ${retry}`,
}

const byText = new Map<string, Reason>(Object.entries(errorTable).map(([reason, { text }]) => [text, reason as Reason]))

/** The console's own errors for a request without a valid session. */
const sessionError = /^keelson: (log in first|\S+ must carry the pageToken)/

/** @param shown the message as it is shown without a remedy */
export function addRemedy(message: string, shown: string): string {
  if (sessionError.test(message)) return logIn
  if (message === 'Not Found') return otherRelease
  const reason = byText.get(message.replace(/^rpc error: code = \w+ desc = /, ''))
  if (reason === undefined) return shown
  const remedy = remedies[reason]
  return rewordings[reason] ?? (remedy === undefined ? shown : `${shown}. ${remedy}`)
}

/** A login writes no key, and the screens that other errors refer to are behind it. */
export function describeLoginError(message: string): string {
  const lacksQuorum =
    /^(etcdserver: (no leader|request timed out|leader changed)|keelson: this member cannot reach a leader|context deadline exceeded)/.test(
      message,
    )
  return lacksQuorum ? `Logging in needs a quorum, and this member has none now. ${doctor}` : message
}
