/** The declared users, roles and quotas. Keys and prefixes are strings of bytes, and names are text. */
import { type Permission, PermissionType } from '../../generated/authpb/auth.ts'
import type { QuotaLimits } from '../../generated/keelson/quota.ts'
import { rootName } from '../../state/auth/auth-store.ts'

export interface Declaration {
  /** Tells apart several declarations for one cluster. A declaration removes only what it has created. */
  readonly owner: string
  /** False leaves authentication as it is. */
  readonly enablesAuth: boolean
  readonly users: ReadonlyMap<string, DeclaredUser>
  /** The users that must not exist, whoever has created them. They are not in `users`. */
  readonly absentUsers: ReadonlySet<string>
  readonly roles: ReadonlyMap<string, readonly Permission[]>
  readonly quotas: ReadonlyMap<string, QuotaLimits>
  /** What is valid, but probably not what its author meant. */
  readonly warnings: readonly string[]
}

export interface DeclaredUser {
  /** The user's position in the declaration's text. */
  readonly at: number
  /** Undefined if the declaration does not say how the user authenticates. */
  readonly login: 'certificate' | { readonly file: string } | { readonly variable: string } | undefined
  readonly roles: readonly string[]
  readonly permissions: readonly Permission[]
}

export { ledgerRolePrefix } from '../../rules/reserved-roles.ts'
export { rootName }
export const defaultOwner = 'default'

export const accessTypes = {
  read: PermissionType.READ,
  write: PermissionType.WRITE,
  readwrite: PermissionType.READWRITE,
} as const

/** A user's own permissions are held by the role with this prefix and the user's name. */
export const ownRolePrefix = 'user:'

export function isEmpty({ enablesAuth, users, absentUsers, roles, quotas }: Declaration): boolean {
  return !enablesAuth && users.size + absentUsers.size + roles.size + quotas.size === 0
}

/** A user's declared roles, and those that its name and its own permissions imply. */
export function rolesOf(name: string, { roles, permissions }: DeclaredUser): string[] {
  const implied = [
    ...(name === rootName ? [rootName] : []),
    ...(permissions.length > 0 ? [`${ownRolePrefix}${name}`] : []),
  ]
  return [...new Set([...roles, ...implied])]
}
