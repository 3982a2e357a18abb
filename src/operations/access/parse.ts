/** Reads a declaration from YAML or JSON. `field-table.ts` lists its fields. */
import { keyFromBytes, openEnd, prefixEnd } from '../../base/bytes.ts'
import { errorMessage } from '../../base/error-message.ts'
import { formatKey, unescapeKey } from '../../base/format-key.ts'
import { parseByteLimit, parseCountLimit } from '../../base/parse-limit.ts'
import type { Permission } from '../../generated/authpb/auth.ts'
import { QuotaLimits, QuotaSetRequest } from '../../generated/keelson/quota.ts'
import { restoreHoldRole } from '../../rules/reserved-roles.ts'
import { isGrantable } from '../../state/auth/grants.ts'
import { checkQuota } from '../../state/prefix-quota/quota-check.ts'
import { type FileFormat, parseDocuments } from '../key-files/documents.ts'
import { type ParseOptions, PositionError } from '../key-files/syntax.ts'
import {
  accessTypes,
  type Declaration,
  type DeclaredUser,
  defaultOwner,
  ledgerRolePrefix,
  ownRolePrefix,
  rootName,
} from './declaration.ts'
import { Field } from './field.ts'
import { fieldTable } from './field-table.ts'

export const declarationLimits: ParseOptions = { bytesMax: 4 << 20, valuesMax: { json: 100_000, yaml: 100_000 } }

/** @throws PositionError that names the field */
export function parseDeclaration(text: string, format: FileFormat | undefined): Declaration {
  const [document, second] = parseDocuments(text, format, { ...declarationLimits, allowsMerge: true })
  // Applying an empty declaration can remove users, so an empty file must not be taken for one.
  if (document === undefined) throw new PositionError(0, 'the file is empty. Write {} to declare nothing.')
  if (second !== undefined)
    throw new PositionError(second.at, 'a second document starts here. Merge it into the first.')
  const top = new Field(document)
  const { owner, auth, quotas } = top.fields(fieldTable['the top level'])
  const { enabled, users, roles } = auth.fields(fieldTable.auth)
  const declaredUsers = new Map<string, DeclaredUser>()
  const absentUsers = new Set<string>()
  for (const [name, field] of users.declaredEntries()) {
    const user = readUser(name, field)
    if (user === 'absent') absentUsers.add(name)
    else declaredUsers.set(name, user)
  }
  const enablesAuth = enabled.boolean()
  if (enablesAuth && !declaredUsers.has(rootName)) {
    declaredUsers.set(rootName, { at: enabled.at, login: undefined, roles: [], permissions: [] })
  }
  return {
    owner: owner.text() ?? defaultOwner,
    enablesAuth,
    users: declaredUsers,
    absentUsers,
    roles: new Map(roles.declaredEntries().map(([name, role]) => [name, readRole(name, role)])),
    quotas: new Map(quotas.declaredEntries().map(([prefix, quota]) => readQuota(prefix, quota))),
    warnings: top.warnings,
  }
}

function readUser(name: string, user: Field): DeclaredUser | 'absent' {
  if (name === '') throw user.error('needs a name')
  const inline = user.entries().find(([key]) => key === 'password')?.[1]
  if (inline !== undefined)
    throw inline.error('must not be written into the declaration. Use passwordFile or passwordEnv')
  const fields = user.fields(fieldTable['a user'])
  // The other fields are ignored, because Helm merges new values into the earlier ones.
  if (fields.absent.boolean()) {
    if (name === rootName) throw fields.absent.error('cannot be true, because root is never deleted. Remove the field')
    return 'absent'
  }
  const file = fields.passwordFile.text()
  const variable = fields.passwordEnv.text()
  const logins: NonNullable<DeclaredUser['login']>[] = []
  if (file !== undefined) logins.push({ file })
  if (variable !== undefined) logins.push({ variable })
  if (fields.certificate.boolean()) logins.push('certificate')
  if (logins.length > 1) throw user.error('can have only one of passwordFile, passwordEnv and certificate')
  const roles = fields.roles.items().map((role) => {
    const roleName = role.text() ?? ''
    if (roleName === '' || roleName.startsWith(ledgerRolePrefix)) throw role.error('must be the name of a role')
    return roleName
  })
  return {
    at: user.at,
    login: logins[0],
    roles: [...new Set(roles)],
    permissions: fields.permissions.items().map(readPermission),
  }
}

function readRole(name: string, role: Field): readonly Permission[] {
  if (
    name === '' ||
    name === rootName ||
    name === restoreHoldRole ||
    name.startsWith(ownRolePrefix) ||
    name.startsWith(ledgerRolePrefix)
  ) {
    throw role.error(
      `has a reserved name. Use one that is not ${rootName} or ${restoreHoldRole}, and starts with neither ${ownRolePrefix} nor ${ledgerRolePrefix}`,
    )
  }
  return role.fields(fieldTable['a role']).permissions.items().map(readPermission)
}

function readPermission(permission: Field): Permission {
  const fields = permission.fields(fieldTable['a permission'])
  const [prefix, key, end] = [fields.prefix, fields.key, fields.rangeEnd].map((field) => {
    const text = field.text()
    return text === undefined ? undefined : toBytes(text, field, fields.escaped.boolean())
  })
  const access = fields.access.text()?.toLowerCase() ?? ''
  const permType = Object.entries(accessTypes).find(([name]) => name === access)?.[1]
  if (permType === undefined)
    throw fields.access.error(`must be read, write or readwrite, got ${JSON.stringify(access)}`)
  warnAboutWildcard(prefix ?? key ?? '', permission)
  if (prefix !== undefined && key === undefined && end === undefined) {
    return { permType, key: prefix || openEnd, rangeEnd: prefixEnd(prefix) }
  }
  if (prefix !== undefined || key === undefined)
    throw permission.error('needs either a prefix, or a key with an optional rangeEnd')
  const range = { key, rangeEnd: end ?? '' }
  if (!isGrantable(range))
    throw permission.error('covers no key: its key must not be empty, and must sort before its rangeEnd')
  return { permType, ...range }
}

function readQuota(name: string, quota: Field): [string, QuotaLimits] {
  const fields = quota.fields(fieldTable['a quota'])
  // Kubernetes writes decimal units without the B.
  const parseSize = (text: string): number => parseByteLimit(text.replace(/[kKMGT]$/, '$&B'))
  const limits = QuotaLimits.create({
    bytes: readLimit(fields.bytes, parseSize),
    keys: readLimit(fields.keys, parseCountLimit),
    writeBytesPerSecond: readLimit(fields.writeBytesPerSecond, parseSize),
  })
  if (Object.values(limits).every((limit) => limit === 0))
    throw quota.error('needs one of bytes, keys and writeBytesPerSecond')
  const prefix = toBytes(name, quota, fields.escaped.boolean())
  warnAboutWildcard(prefix, quota)
  const problem = checkQuota(QuotaSetRequest.create({ prefix, limits }))
  if (problem !== undefined) throw quota.error(`is invalid: ${problem}`)
  return [prefix, limits]
}

function warnAboutWildcard(key: string, field: Field): void {
  if (key.endsWith('*'))
    field.warn(
      `ends in *, which is not a wildcard. Write the prefix ${formatKey(key.replace(/\*+$/, ''))} to cover the keys that start with it`,
    )
}

/** Rewrites the other spellings of a number that Helm reads, such as `1e6`, `10_000` and `0x10`. */
function toDecimal(text: string): string {
  return /^\+?(\d[\d_]*(\.\d*)?(e\+?\d+)?|0x[\da-f]+)$/i.test(text) ? String(Number(text.replaceAll('_', ''))) : text
}

function readLimit(field: Field, parse: (text: string) => number): number {
  const text = field.text()
  if (text === undefined) return 0
  if (/^0\d+$/.test(text)) field.warn('is read as decimal, but Helm reads it as octal. Remove the leading 0')
  try {
    return parse(toDecimal(text))
  } catch (error) {
    throw field.error(`is ${JSON.stringify(text)}: ${errorMessage(error)}`)
  }
}

function toBytes(text: string, field: Field, isEscaped: boolean): string {
  const bytes = isEscaped ? unescapeKey(text) : keyFromBytes(Buffer.from(text))
  if (bytes === undefined) throw field.error('has an invalid escape. Write a byte as \\xNN, and a backslash as \\x5c')
  return bytes
}
