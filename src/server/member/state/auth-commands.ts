import type { Reason } from '../../../rules/errors.ts'
import type { AuthStore } from '../../../state/auth/auth-store.ts'
import { ProtocolLevel } from '../../../state/cluster/protocol-level.ts'
import type { UserChange } from './command-table.ts'

/** Applies a change to users or roles. Returns the failure reason, if any. */
export function applyAuthCommand(auth: AuthStore, request: UserChange, level: number): Reason | undefined {
  switch (request.case) {
    case 'authEnable':
      return auth.enable()
    case 'authDisable':
      auth.disable()
      return undefined
    case 'authUserAdd':
      return auth.addUser(request.value)
    case 'authUserDelete':
      return auth.deleteUser(request.value.name)
    case 'authUserChangePassword':
      return auth.changePassword(request.value)
    case 'authUserGrantRole':
      return auth.grantRole(request.value.user, request.value.role)
    case 'authUserRevokeRole':
      return auth.revokeRole(request.value.name, request.value.role)
    case 'authRoleAdd':
      return auth.addRole(request.value.name)
    case 'authRoleDelete':
      return auth.deleteRole(request.value.role)
    case 'authRoleGrantPermission':
      return auth.grantPermission(request.value.name, request.value.perm, level >= ProtocolLevel.RepeatedPermissions)
    case 'authRoleRevokePermission':
      return auth.revokePermission(request.value.role, request.value)
  }
}
