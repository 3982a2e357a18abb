/** Compares and prints the permissions of a role. A role may hold several for one range, and all of them apply. */
import { openEnd, prefixEnd } from '../../base/bytes.ts'
import { formatKey } from '../../base/format-key.ts'
import { type Permission, PermissionType } from '../../generated/authpb/auth.ts'
import { accessTypes } from './declaration.ts'
import type { AccessCommand } from './state.ts'

/** One step of a change, as a phrase and as commands. */
export interface Edit {
  readonly text: string
  readonly commands: readonly AccessCommand[]
}

/** Grants come before revocations, so that a key that stays permitted is never denied in between. */
export function diffPermissions(
  role: string,
  held: readonly Permission[],
  wanted: readonly Permission[],
  replacesGrants = false,
): Edit[] {
  const heldByRange = mergeByRange(held)
  const wantedByRange = mergeByRange(wanted)
  const revoke = ({ key, rangeEnd }: Permission): AccessCommand => ({
    case: 'authRoleRevokePermission',
    value: { role, key, rangeEnd },
  })
  const countByKey = new Map<string, number>()
  for (const { key } of [...held, ...wantedByRange.values()]) countByKey.set(key, (countByKey.get(key) ?? 0) + 1)
  const grants = [...wantedByRange].flatMap(([range, perm]): Edit[] => {
    const before = heldByRange.get(range)
    if (before?.permType === perm.permType) return []
    const grant: AccessCommand = { case: 'authRoleGrantPermission', value: { name: role, perm } }
    // On etcd, a grant replaces only the first permission with its key. Any other must be revoked in order to narrow it.
    const sharesKey = (countByKey.get(perm.key) ?? 0) > 2
    const mustRevoke =
      !replacesGrants && before !== undefined && perm.permType !== PermissionType.READWRITE && sharesKey
    return [{ text: `grant ${describePermission(perm)}`, commands: mustRevoke ? [revoke(perm), grant] : [grant] }]
  })
  const surplus = [...heldByRange].filter(([range]) => !wantedByRange.has(range))
  return [
    ...grants,
    ...surplus.map(([, perm]) => ({ text: `revoke ${describePermission(perm)}`, commands: [revoke(perm)] })),
  ]
}

export function mergeByRange(permissions: readonly Permission[]): Map<string, Permission> {
  const merged = new Map<string, Permission>()
  for (const permission of permissions) {
    const range = JSON.stringify([permission.key, permission.rangeEnd])
    const agrees = (merged.get(range) ?? permission).permType === permission.permType
    merged.set(range, agrees ? permission : { ...permission, permType: PermissionType.READWRITE })
  }
  return merged
}

/** Returns the prefix whose keys the permission covers exactly, if there is one. */
export function prefixOf({ key, rangeEnd }: Permission): string | undefined {
  if (key === openEnd && rangeEnd === openEnd) return ''
  return rangeEnd === prefixEnd(key) ? key : undefined
}

export function accessOf({ permType }: Permission): string {
  return Object.entries(accessTypes).find(([, type]) => type === permType)?.[0] ?? String(permType)
}

function describePermission(permission: Permission): string {
  const { key, rangeEnd } = permission
  const prefix = prefixOf(permission)
  if (prefix !== undefined) return `${accessOf(permission)} on prefix ${formatKey(prefix)}`
  return `${accessOf(permission)} on ${rangeEnd === '' ? `key ${formatKey(key)}` : `range [${formatKey(key)}, ${formatKey(rangeEnd)})`}`
}
