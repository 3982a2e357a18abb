/**
 * The Auth service: users, roles, permissions and password authentication. Changes go through the Raft log. Queries are
 * linearizable reads of local state.
 */

import type {
  AuthService,
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  AuthUserChangePasswordResponseInit,
} from '../../../generated/etcdserverpb/auth.ts'
import type { ResponseHeaderInit } from '../../../generated/etcdserverpb/header.ts'
import { RequestError } from '../../../rules/errors.ts'
import { header } from '../calls/header.ts'
import type { CommandRequest, CommandResults, MemberPort } from '../calls/member-port.ts'
import { type Handlers, runOrFail, type UnaryCall } from '../calls/service.ts'

/** The maximum length of a new user or role name. etcd has the same limit, so a backup can be restored into etcd. */
const nameBytesMax = 32_768

/** A call for an auth change, whose response has only a header. */
type AuthChangeCall = UnaryCall<{ readonly header: ResponseHeaderInit }>

export function authHandlers(
  backend: MemberPort,
  admission?: { readonly awaitsQuorum: boolean },
): Handlers<typeof AuthService> {
  const change = (request: Extract<CommandRequest, { case: AuthChange }>, call: AuthChangeCall): void => {
    backend.propose(request, call, (error, result) => {
      if (result === undefined) call.fail(error)
      else call.reply({ header: header(backend, result.revision) })
    })
  }
  return {
    authEnable: (value, call) => change({ case: 'authEnable', value }, call),
    authDisable: (value, call) => change({ case: 'authDisable', value }, call),

    authStatus(_request, call) {
      afterLinearize(backend, call, () => {
        const { enabled, revision } = backend.auth.status(call)
        call.reply({ header: header(backend), enabled, authRevision: revision })
      })
    },

    authenticate({ name, password, forRescue }, call) {
      const scope = admission?.awaitsQuorum ? 'member' : forRescue ? 'rescue' : 'cluster'
      backend.auth.authenticate(name, password, call, scope).then(
        (token) => call.reply({ header: header(backend), token }),
        (error: unknown) => call.fail(error),
      )
    },

    userAdd(request, call) {
      if (isTooLong(request.name)) return call.fail(new RequestError('NameTooLong'))
      if (request.options?.noPassword) {
        change({ case: 'authUserAdd', value: { ...request, password: '', hashedPassword: '' } }, call)
        return
      }
      withHash(backend, request, call, (value) => change({ case: 'authUserAdd', value }, call))
    },

    userChangePassword(request, call) {
      // An empty password is stored without a hash, so it cannot be used to log in.
      if (request.password === '') change({ case: 'authUserChangePassword', value: request }, call)
      else withHash(backend, request, call, (value) => change({ case: 'authUserChangePassword', value }, call))
    },

    userDelete: (value, call) => change({ case: 'authUserDelete', value }, call),
    userGrantRole: (value, call) => change({ case: 'authUserGrantRole', value }, call),
    userRevokeRole: (value, call) => change({ case: 'authUserRevokeRole', value }, call),
    roleAdd(value, call) {
      if (isTooLong(value.name)) call.fail(new RequestError('NameTooLong'))
      else change({ case: 'authRoleAdd', value }, call)
    },
    roleDelete: (value, call) => change({ case: 'authRoleDelete', value }, call),
    roleGrantPermission: (value, call) => change({ case: 'authRoleGrantPermission', value }, call),
    roleRevokePermission: (value, call) => change({ case: 'authRoleRevokePermission', value }, call),

    userGet({ name }, call) {
      afterLinearize(backend, call, () => {
        call.reply({ header: header(backend), roles: backend.auth.rolesOf(name, call) })
      })
    },

    userList(_request, call) {
      afterLinearize(backend, call, () => call.reply({ header: header(backend), users: backend.auth.users(call) }))
    },

    roleGet({ role }, call) {
      afterLinearize(backend, call, () => {
        call.reply({ header: header(backend), perm: backend.auth.permissionsOf(role, call) })
      })
    },

    roleList(_request, call) {
      afterLinearize(backend, call, () => call.reply({ header: header(backend), roles: backend.auth.roles(call) }))
    },
  }
}

function isTooLong(name: string): boolean {
  return Buffer.byteLength(name) > nameBytesMax
}

type AuthChange = Extract<keyof CommandResults, `auth${string}`>

function afterLinearize<T>(backend: MemberPort, call: UnaryCall<T>, read: () => void): void {
  backend.linearizeWithWriteErrors(call, (error) => (error === undefined ? runOrFail(call, read) : call.fail(error)))
}

/** Replaces the password with its hash before the request reaches the Raft log or another member. */
function withHash<R extends AuthUserAddRequest | AuthUserChangePasswordRequest>(
  backend: MemberPort,
  request: R,
  call: UnaryCall<AuthUserChangePasswordResponseInit>,
  next: (request: R) => void,
): void {
  backend.auth.hashPassword(request.name, request.password, call).then(
    (hashedPassword) => runOrFail(call, () => next({ ...request, password: '', hashedPassword })),
    (error: unknown) => call.fail(error),
  )
}
