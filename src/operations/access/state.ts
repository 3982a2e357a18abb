/** A cluster's users, roles and quotas, and the commands that change them. */
import type { Permission } from '../../generated/authpb/auth.ts'
import type { QuotaLimits } from '../../generated/keelson/quota.ts'

export interface AccessState {
  readonly enabled: boolean
  /** True for Keelson, whose grant replaces every permission for its range. etcd replaces only the first with its key. */
  readonly replacesGrants?: boolean
  readonly users: ReadonlyMap<string, UserState>
  readonly roles: ReadonlyMap<string, readonly Permission[]>
  readonly quotas: ReadonlyMap<string, QuotaLimits>
}

export interface UserState {
  readonly roles: readonly string[]
  /** False for a user who can authenticate only by certificate. Undefined if that is not known. */
  readonly acceptsPassword: boolean | undefined
}

/** Named as in `keelson.raft.Command`. The executor adds the password to `authUserAdd` and `authUserChangePassword`. */
export type AccessCommand =
  | { readonly case: 'authEnable'; readonly value: Record<string, never> }
  | {
      readonly case: 'authUserAdd'
      readonly value: { readonly name: string; readonly options: { readonly noPassword: boolean } }
    }
  | {
      readonly case: 'authUserChangePassword' | 'authUserDelete' | 'authRoleAdd'
      readonly value: { readonly name: string }
    }
  | { readonly case: 'authUserGrantRole'; readonly value: { readonly user: string; readonly role: string } }
  | { readonly case: 'authUserRevokeRole'; readonly value: { readonly name: string; readonly role: string } }
  | { readonly case: 'authRoleDelete'; readonly value: { readonly role: string } }
  | { readonly case: 'authRoleGrantPermission'; readonly value: { readonly name: string; readonly perm: Permission } }
  | {
      readonly case: 'authRoleRevokePermission'
      readonly value: { readonly role: string; readonly key: string; readonly rangeEnd: string }
    }
  | { readonly case: 'quotaSet'; readonly value: { readonly prefix: string; readonly limits: QuotaLimits } }
  | { readonly case: 'quotaRemove'; readonly value: { readonly prefix: string } }

/** Returns the user whose password the command needs, if any. */
export function needsPasswordOf(command: AccessCommand): string | undefined {
  if (command.case === 'authUserAdd') return command.value.options.noPassword ? undefined : command.value.name
  return command.case === 'authUserChangePassword' ? command.value.name : undefined
}
