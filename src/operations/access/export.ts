/** Describes a cluster's users, roles and quotas as a declaration. The API reveals neither a password nor whether a user has one. */

import { Document, visit } from 'yaml'
import { keyToBytes } from '../../base/bytes.ts'
import { escapeKey } from '../../base/format-key.ts'
import type { Permission } from '../../generated/authpb/auth.ts'
import type { QuotaLimits } from '../../generated/keelson/quota.ts'
import type { FileFormat } from '../key-files/documents.ts'
import { ledgerRolePrefix, ownRolePrefix, rootName } from './declaration.ts'
import { accessOf, mergeByRange, prefixOf } from './permissions.ts'
import type { AccessState, UserState } from './state.ts'

export function exportDeclaration({ enabled, users, roles, quotas }: AccessState): object {
  const isShared = (role: string): boolean =>
    role !== rootName && !role.startsWith(ownRolePrefix) && !role.startsWith(ledgerRolePrefix)
  const exportUser = (name: string, user: UserState): object => {
    const ownRole = `${ownRolePrefix}${name}`
    const own = user.roles.includes(ownRole) ? (roles.get(ownRole) ?? []) : []
    const others = user.roles.filter((role) => role !== ownRole || own.length === 0)
    return {
      ...(others.length > 0 && { roles: others }),
      ...(own.length > 0 && exportPermissions(own)),
    }
  }
  return {
    auth: {
      enabled,
      users: Object.fromEntries([...users].map(([name, user]) => [name, exportUser(name, user)])),
      roles: Object.fromEntries(
        [...roles].filter(([name]) => isShared(name)).map(([name, held]) => [name, exportPermissions(held)]),
      ),
    },
    quotas: Object.fromEntries([...quotas].map(([prefix, limits]) => exportQuota(prefix, limits))),
  }
}

/** Every name is written so that Helm and `parseDeclaration` read it back unchanged, and a terminal shows it as text. */
export function formatDeclaration(declaration: object, format: FileFormat): string {
  const text = format === 'json' ? `${JSON.stringify(declaration, null, 2)}\n` : formatYaml(declaration)
  // Both writers leave these characters as they are, within double quotes.
  return text.replace(
    /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff\p{Bidi_Control}]/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}

function formatYaml(declaration: object): string {
  // Helm reads YAML 1.1, in which words such as `no` need quotes.
  const document = new Document(declaration, { compat: 'yaml-1.1' })
  visit(document, {
    Scalar(_, node) {
      if (typeof node.value === 'string' && /[\p{C}\p{Z}<]/u.test(node.value)) node.type = 'QUOTE_DOUBLE'
    },
  })
  return document.toString({ doubleQuotedAsJSON: true })
}

function exportPermissions(held: readonly Permission[]): object {
  const permissions = [...mergeByRange(held).values()].map((permission) => {
    const { key, rangeEnd } = permission
    const prefix = prefixOf(permission)
    const range = prefix !== undefined ? { prefix } : rangeEnd === '' ? { key } : { key, rangeEnd }
    const escaped = !Object.values(range).every(isPlainText)
    const texts = Object.entries(range).map(([field, bytes]) => [field, escapeKey(bytes)])
    return { ...Object.fromEntries(texts), access: accessOf(permission), ...(escaped && { escaped }) }
  })
  return { permissions }
}

function exportQuota(prefix: string, { bytes, keys, writeBytesPerSecond }: QuotaLimits): [string, object] {
  const limits = {
    ...(bytes > 0 && { bytes: exactSize(bytes) }),
    ...(keys > 0 && { keys }),
    ...(writeBytesPerSecond > 0 && { writeBytesPerSecond: exactSize(writeBytesPerSecond) }),
  }
  return [escapeKey(prefix), isPlainText(prefix) ? limits : { ...limits, escaped: true }]
}

function isPlainText(bytes: string): boolean {
  return escapeKey(bytes) === keyToBytes(bytes).toString()
}

function exactSize(bytes: number): string | number {
  const units = ['Ki', 'Mi', 'Gi', 'Ti']
  const power = units.findLastIndex((_, index) => bytes % 1024 ** (index + 1) === 0) + 1
  return power === 0 ? bytes : `${bytes / 1024 ** power}${units[power - 1]}`
}
