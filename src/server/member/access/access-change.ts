import { unreachable } from '../../../base/assert.ts'
import { PermissionType } from '../../../generated/authpb/auth.ts'
import { type AccessChange, changeOfAllUsers } from '../../../protocols/api/calls/access-changes.ts'
import type { AuthStore } from '../../../state/auth/auth-store.ts'
import type { UserChange } from '../state/command-table.ts'

/**
 * Describes an applied command for the open streams, or returns undefined if it cannot affect any. A declaration applies
 * thousands of commands, so most streams must be able to skip most of them.
 */
export function describeAccessChange(auth: Pick<AuthStore, 'hasRole'>, request: UserChange): AccessChange | undefined {
  switch (request.case) {
    case 'authDisable':
    case 'authUserAdd':
    case 'authRoleAdd':
      return undefined
    // The holders of a deleted role are no longer known.
    case 'authRoleDelete':
    case 'authEnable':
      return changeOfAllUsers
    case 'authUserDelete':
    case 'authUserChangePassword':
    case 'authUserRevokeRole':
      return { mayRevoke: true, concerns: (user) => user === request.value.name }
    case 'authUserGrantRole':
      return { mayRevoke: false, concerns: (user) => user === request.value.user }
    case 'authRoleRevokePermission':
      return { mayRevoke: true, concerns: (user) => auth.hasRole(user, request.value.role) }
    case 'authRoleGrantPermission': {
      // A grant can replace a permission that allowed reading.
      const { name, perm } = request.value
      const allowsReading = perm?.permType === PermissionType.READ || perm?.permType === PermissionType.READWRITE
      return { mayRevoke: !allowsReading, concerns: (user) => auth.hasRole(user, name) }
    }
    default:
      return unreachable(request)
  }
}
