/**
 * The rules of every replicated command. The table has one row for each case of `keelson.raft.Command`, and no column
 * has a default, so a new command does not compile until all of its rules are stated.
 *
 * The columns `permission`, `changes`, `growth` and `minLevel` decide whether a committed entry takes effect. Changing
 * them for a released command needs a new protocol level.
 */

import type { Attributes } from '../../../platform/telemetry/tracing.ts'
import type { CommandRequest } from '../../../protocols/api/calls/member-port.ts'
import type { Reason } from '../../../rules/errors.ts'
import type { Caller } from '../../../state/auth/auth-store.ts'
import {
  checkDeletePermission,
  checkLeasePermission,
  checkPutPermission,
  checkTxnPermission,
  type PermissionContext,
} from '../../../state/auth/permission-checks.ts'
import { ProtocolLevel } from '../../../state/cluster/protocol-level.ts'
import { leaseGrantCost, putCost, txnPutCost } from '../../../state/mvcc/types/backend-cost.ts'
import {
  compactionAttributes,
  type KeyFormatter,
  keyRangeAttributes,
  leaseAttributes,
  putAttributes,
  txnAttributes,
} from '../tracing/request-attributes.ts'

export type CommandKind = CommandRequest['case']

type PermissionCheck<Value> = (
  context: PermissionContext,
  caller: Caller | undefined,
  value: Value,
) => Reason | undefined

export interface CommandRules<Value> {
  /**
   * Who may propose the command while authentication is enabled. Only the proposing member checks this, as in etcd.
   * `member` is for commands that members propose on their own behalf, and that no client may propose.
   */
  readonly proposer: 'anyone' | 'user' | 'root' | 'member'
  /** Checked before the proposal, and again by every member at apply time. */
  readonly permission: PermissionCheck<Value>
  /**
   * `data` is keys, their history and leases: the CORRUPT alarm blocks the command, and a replica forwards it to its
   * source. `users` is users and roles, which a replica rejects. `control` is the cluster's own state, which must
   * remain changeable under an alarm and on a replica.
   */
  readonly changes: 'data' | 'users' | 'control' | 'nothing'
  /**
   * A function returns the bytes that count against the quota, and the NOSPACE alarm blocks the command if there are
   * any. `memory` is growth that etcd's quota does not count, which is rejected when the member's memory is full.
   */
  readonly growth: ((value: Value) => number) | 'memory' | 'none'
  /** Below this protocol level, the command fails with `NotCapable`. */
  readonly minLevel: number
  /** The span of a traced request. It has etcd's name and attributes, if etcd traces the command. */
  readonly span: { readonly name: string; readonly attributes?: (value: Value, formatKey: KeyFormatter) => Attributes }
}

const noFurtherCheck = (): undefined => undefined
const requireRoot: PermissionCheck<unknown> = ({ auth }, caller) => auth.checkAdmin(caller)

function userChange(name: string, growth: 'memory' | 'none') {
  const minLevel = ProtocolLevel.Initial
  return { proposer: 'anyone', permission: requireRoot, changes: 'users', growth, minLevel, span: { name } } as const
}

function memberCommand(name: string, changes: 'control' | 'nothing', minLevel: number) {
  return { proposer: 'member', permission: noFurtherCheck, changes, growth: 'none', minLevel, span: { name } } as const
}

function quotaCommand(name: string, changes: 'control' | 'nothing') {
  const minLevel = ProtocolLevel.Quotas
  return { proposer: 'root', permission: requireRoot, changes, growth: 'none', minLevel, span: { name } } as const
}

const commands = {
  put: {
    proposer: 'anyone',
    permission: checkPutPermission,
    changes: 'data',
    growth: putCost,
    minLevel: ProtocolLevel.Initial,
    span: { name: 'put', attributes: putAttributes },
  },
  deleteRange: {
    proposer: 'anyone',
    permission: checkDeletePermission,
    changes: 'data',
    growth: 'none',
    minLevel: ProtocolLevel.Initial,
    span: { name: 'delete_range', attributes: keyRangeAttributes },
  },
  txn: {
    proposer: 'anyone',
    permission: checkTxnPermission,
    changes: 'data',
    growth: txnPutCost,
    minLevel: ProtocolLevel.Initial,
    span: { name: 'txn', attributes: (value, formatKey) => txnAttributes(value, false, formatKey) },
  },
  compaction: {
    proposer: 'root',
    permission: noFurtherCheck,
    changes: 'data',
    growth: 'none',
    minLevel: ProtocolLevel.Initial,
    span: { name: 'compact', attributes: compactionAttributes },
  },
  leaseGrant: {
    proposer: 'user',
    permission: noFurtherCheck,
    changes: 'data',
    growth: () => leaseGrantCost,
    minLevel: ProtocolLevel.Initial,
    span: { name: 'lease_grant', attributes: (value) => ({ ...leaseAttributes(value), ttl: value.ttl }) },
  },
  leaseRevoke: {
    proposer: 'user',
    permission: (context, caller, { id }) => checkLeasePermission(context, caller, id, 'write'),
    changes: 'data',
    growth: 'none',
    minLevel: ProtocolLevel.Initial,
    span: { name: 'lease_revoke', attributes: leaseAttributes },
  },
  alarm: {
    proposer: 'root',
    permission: noFurtherCheck,
    changes: 'control',
    growth: 'none',
    minLevel: ProtocolLevel.Initial,
    span: { name: 'alarm' },
  },

  quotaPrepare: quotaCommand('quotaPrepare', 'nothing'),
  quotaSet: quotaCommand('quotaSet', 'control'),
  quotaRemove: quotaCommand('quotaRemove', 'control'),

  authEnable: userChange('authEnable', 'none'),
  authDisable: userChange('authDisable', 'none'),
  authUserAdd: userChange('authUserAdd', 'memory'),
  authUserDelete: userChange('authUserDelete', 'none'),
  authUserChangePassword: userChange('authUserChangePassword', 'none'),
  authUserGrantRole: userChange('authUserGrantRole', 'memory'),
  authUserRevokeRole: userChange('authUserRevokeRole', 'none'),
  authRoleAdd: userChange('authRoleAdd', 'memory'),
  authRoleDelete: userChange('authRoleDelete', 'none'),
  authRoleGrantPermission: userChange('authRoleGrantPermission', 'memory'),
  authRoleRevokePermission: userChange('authRoleRevokePermission', 'none'),

  authenticate: memberCommand('authenticate', 'control', ProtocolLevel.Initial),
  leaseCheckpoint: memberCommand('leaseCheckpoint', 'control', ProtocolLevel.Initial),
  protocolLevelRaise: memberCommand('protocolLevelRaise', 'control', ProtocolLevel.Initial),
  clusterVersionSet: memberCommand('clusterVersionSet', 'control', ProtocolLevel.Initial),
  clusterMemberAttrSet: memberCommand('clusterMemberAttrSet', 'control', ProtocolLevel.Initial),
  downgradeInfoSet: memberCommand('downgradeInfoSet', 'control', ProtocolLevel.Initial),
  downgradeVersionTest: memberCommand('downgradeVersionTest', 'nothing', ProtocolLevel.Initial),
  replicaStateChange: memberCommand('replicaStateChange', 'control', ProtocolLevel.Replica),
  // The replica phase guards this command. A new replica has its phase before its members agree on a protocol level.
  sourceChanges: memberCommand('sourceChanges', 'control', ProtocolLevel.Initial),
  largeRevision: memberCommand('largeRevision', 'control', ProtocolLevel.LargeRevisions),

  // etcd sends these reads through its log. Keelson serves them after a ReadIndex, and never proposes them.
  range: memberCommand('range', 'nothing', ProtocolLevel.Initial),
  authStatus: memberCommand('authStatus', 'nothing', ProtocolLevel.Initial),
  authUserGet: memberCommand('authUserGet', 'nothing', ProtocolLevel.Initial),
  authUserList: memberCommand('authUserList', 'nothing', ProtocolLevel.Initial),
  authRoleGet: memberCommand('authRoleGet', 'nothing', ProtocolLevel.Initial),
  authRoleList: memberCommand('authRoleList', 'nothing', ProtocolLevel.Initial),
} satisfies { readonly [R in CommandRequest as R['case']]: CommandRules<R['value']> }

type CommandChanging<What> = Extract<
  CommandRequest,
  { readonly case: { [K in CommandKind]: (typeof commands)[K]['changes'] extends What ? K : never }[CommandKind] }
>

/** A command that changes keys, their history or leases. */
export type DataWrite = CommandChanging<'data'>

/** A command that changes users or roles. */
export type UserChange = CommandChanging<'users'>

/** Returns the row of a command. The row's functions must be called with the value of the same request. */
export function rulesOf(request: CommandRequest): CommandRules<CommandRequest['value']> {
  return commands[request.case] as CommandRules<CommandRequest['value']>
}

export function isDataWrite(request: CommandRequest): request is DataWrite {
  return rulesOf(request).changes === 'data'
}

export function isUserChange(request: CommandRequest): request is UserChange {
  return rulesOf(request).changes === 'users'
}

/**
 * True if applying the command rejects a caller who was identified before the latest change of users. The other commands
 * check nothing then, or accept an old auth revision, so their proposer must know the current users.
 */
export function rejectsOutdatedCaller(request: CommandRequest): boolean {
  const { proposer, changes } = rulesOf(request)
  return proposer === 'anyone' && changes === 'data'
}

/** Returns the bytes that a command counts against the quota. */
export function quotaCost(request: CommandRequest): number {
  const { growth } = rulesOf(request)
  return typeof growth === 'function' ? growth(request.value) : 0
}

/** Returns the reason if a client may not propose `request`. Call only while authentication is enabled. */
export function checkProposer(
  { auth }: Pick<PermissionContext, 'auth'>,
  caller: Caller | undefined,
  request: CommandRequest,
): Reason | undefined {
  switch (rulesOf(request).proposer) {
    case 'anyone':
      return undefined
    case 'user':
      return caller === undefined ? 'UserEmpty' : undefined
    case 'root':
      return auth.checkAdmin(caller)
    case 'member':
      return 'PermissionDenied'
  }
}

/** Returns the reason if `request` may not take effect on behalf of the caller. */
export function checkCommandPermission(
  context: PermissionContext,
  caller: Caller | undefined,
  request: CommandRequest,
): Reason | undefined {
  return rulesOf(request).permission(context, caller, request.value)
}
