/** etcd's log lines for changes to users and roles. Each member logs them when it applies the change. */
import type { CommandRequest } from '../../../protocols/api/calls/member-port.ts'

export interface LogLine {
  readonly msg: string
  readonly fields: Readonly<Record<string, string>>
}

/** Returns undefined for commands that are not logged. */
export function authLogLine(request: CommandRequest): LogLine | undefined {
  switch (request.case) {
    case 'authEnable':
      return { msg: 'enabled authentication', fields: {} }
    case 'authDisable':
      return { msg: 'disabled authentication', fields: {} }
    case 'authUserAdd':
      return { msg: 'added a user', fields: { 'user-name': request.value.name } }
    case 'authUserDelete':
      return { msg: 'deleted a user', fields: { 'user-name': request.value.name } }
    case 'authUserChangePassword':
      return { msg: 'changed a password of a user', fields: { 'user-name': request.value.name } }
    case 'authUserGrantRole': {
      const { user, role } = request.value
      return { msg: 'granted a role to a user', fields: { 'user-name': user, 'added-role-name': role } }
    }
    case 'authUserRevokeRole': {
      const { name, role } = request.value
      return { msg: 'revoked a role from a user', fields: { 'user-name': name, 'revoked-role-name': role } }
    }
    case 'authRoleAdd':
      return { msg: 'created a role', fields: { 'role-name': request.value.name } }
    case 'authRoleDelete':
      return { msg: 'deleted a role', fields: { 'role-name': request.value.role } }
    case 'authRoleGrantPermission':
      return { msg: 'granted/updated a permission to a user', fields: { 'user-name': request.value.name } }
    case 'authRoleRevokePermission':
      return { msg: 'revoked a permission on range', fields: { 'role-name': request.value.role } }
    default:
      return undefined
  }
}
