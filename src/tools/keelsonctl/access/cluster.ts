/** Reads and changes a cluster's users, roles and quotas through the client API, which etcd also has apart from quotas. */

import { codeOf } from '../../../client/errors.ts'
import type { Client } from '../../../client/index.ts'
import type { Permission } from '../../../generated/authpb/auth.ts'
import { AuthService } from '../../../generated/etcdserverpb/auth.ts'
import { QuotaLimits, QuotasService } from '../../../generated/keelson/quota.ts'
import type { MethodDefinition } from '../../../generated/runtime/service.ts'
import type { Declaration } from '../../../operations/access/declaration.ts'
import type { PasswordCheck } from '../../../operations/access/plan.ts'
import {
  type AccessCommand,
  type AccessState,
  needsPasswordOf,
  type UserState,
} from '../../../operations/access/state.ts'
import { Code, hasReason } from '../../../rules/errors.ts'
import { rethrowExplorerError } from '../shared/explorer.ts'

const auth = AuthService.methods

const methods: Readonly<Record<AccessCommand['case'], MethodDefinition>> = {
  authEnable: auth.authEnable,
  authUserAdd: auth.userAdd,
  authUserDelete: auth.userDelete,
  authUserChangePassword: auth.userChangePassword,
  authUserGrantRole: auth.userGrantRole,
  authUserRevokeRole: auth.userRevokeRole,
  authRoleAdd: auth.roleAdd,
  authRoleDelete: auth.roleDelete,
  authRoleGrantPermission: auth.roleGrantPermission,
  authRoleRevokePermission: auth.roleRevokePermission,
  quotaSet: QuotasService.methods.quotaSet,
  quotaRemove: QuotasService.methods.quotaRemove,
}

/** @param needsQuotas fails on a server without quotas, instead of reporting none */
export async function readAccessState(client: Client, needsQuotas: boolean): Promise<AccessState> {
  const { enabled } = await client.call(auth.authStatus, {})
  const users = new Map<string, UserState>()
  for (const name of (await client.call(auth.userList, {})).users) {
    users.set(name, { roles: (await client.call(auth.userGet, { name })).roles, acceptsPassword: undefined })
  }
  const roles = new Map<string, readonly Permission[]>()
  for (const role of (await client.call(auth.roleList, {})).roles)
    roles.set(role, (await client.call(auth.roleGet, { role })).perm)
  const listed = await client.call(QuotasService.methods.quotaList, {}).catch((error: unknown) => {
    return codeOf(error) === Code.Unimplemented && !needsQuotas ? undefined : rethrowExplorerError(error)
  })
  return {
    enabled,
    // etcd has no quotas.
    replacesGrants: listed !== undefined,
    users,
    roles,
    quotas: new Map(listed?.quotas.map(({ prefix, limits }) => [prefix, limits ?? QuotaLimits.create({})])),
  }
}

/** The API reveals a password, and whether a user accepts one, only to a login. A login changes no user and no revision. */
export async function checkLogins(
  client: Client,
  { users: declared }: Declaration,
  state: AccessState,
  passwords: ReadonlyMap<string, string>,
): Promise<{ readonly state: AccessState; readonly checks: Map<string, PasswordCheck> }> {
  const users = new Map(state.users)
  const checks = new Map<string, PasswordCheck>()
  for (const [name, { login }] of declared) {
    const held = users.get(name)
    const password = passwords.get(name)
    if (password !== undefined) checks.set(name, 'unchecked')
    if (held === undefined || !state.enabled || (password === undefined && login !== 'certificate')) continue
    const outcome = await tryLogin(client, name, password ?? '')
    users.set(name, { ...held, acceptsPassword: outcome !== 'noPassword' })
    if (password !== undefined) checks.set(name, outcome === 'accepted' ? 'matches' : 'differs')
  }
  return { state: { ...state, users }, checks }
}

async function tryLogin(
  client: Client,
  name: string,
  password: string,
): Promise<'accepted' | 'rejected' | 'noPassword'> {
  try {
    await client.call(auth.authenticate, { name, password })
    return 'accepted'
  } catch (error) {
    if (hasReason(error, 'NoPasswordUser')) return 'noPassword'
    if (hasReason(error, 'AuthFailed')) return 'rejected'
    throw error
  }
}

export function execute(
  client: Client,
  command: AccessCommand,
  passwords: ReadonlyMap<string, string>,
): Promise<unknown> {
  const user = needsPasswordOf(command)
  return client.call(methods[command.case], {
    ...command.value,
    ...(user !== undefined && { password: passwords.get(user) }),
  } as never)
}
