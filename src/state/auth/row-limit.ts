/**
 * Limits the size of a user or role. Each is stored in one row, which every grant rewrites.
 *
 * The limit is checked before a grant is proposed, never when it is applied, because log entries may predate the limit.
 */
import type { Command } from '../../generated/keelson/raft.ts'
import type { AuthStore } from './auth-store.ts'

/** The error text in `rules/errors.ts` repeats this value. */
export const maxAuthRowBytes = 16 << 20

/** True if the grant in `request` would make its user or role exceed the limit. */
export function exceedsAuthRowLimit(auth: AuthStore, request: NonNullable<Command['request']>): boolean {
  switch (request.case) {
    case 'authUserGrantRole': {
      const { user, role } = request.value
      let bytes = Buffer.byteLength(role)
      for (const held of auth.user(user)?.roles ?? []) bytes += Buffer.byteLength(held)
      return bytes > maxAuthRowBytes
    }
    case 'authRoleGrantPermission': {
      const { name, perm } = request.value
      let bytes = 0
      for (const { key, rangeEnd } of [...(auth.permissionsOf(name) ?? []), ...(perm === undefined ? [] : [perm])]) {
        bytes += key.length + rangeEnd.length
      }
      return bytes > maxAuthRowBytes
    }
    default:
      return false
  }
}
