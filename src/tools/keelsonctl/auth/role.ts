/** The `role` commands. Each makes a single RPC. */
import { keyToBytes, openEnd, prefixEnd } from '../../../base/bytes.ts'
import { permissionTypes } from '../../../client/auth.ts'
import { wireRange } from '../../../client/keys.ts'
import { type Permission, PermissionType, PermissionTypeName } from '../../../generated/authpb/auth.ts'
import { AuthService } from '../../../generated/etcdserverpb/auth.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { bool } from '../../../platform/command-line/flags.ts'
import { escapeForTerminal, quote } from '../../../platform/command-line/go-text.ts'
import { parseRangeFlags } from '../keys/get.ts'
import { singleArgument } from '../shared/arguments.ts'
import { command, type Group } from '../shared/command.ts'
import { field, headerFields } from '../shared/fields.ts'
import { type Json, omitZeroValues } from '../shared/json.ts'
import { callAndPrint, messageReport } from '../shared/message-report.ts'
import type { OutputChunk } from '../shared/session.ts'

const { methods } = AuthService

const rangeFlags = {
  prefix: bool('all keys with the prefix <key>'),
  'from-key': bool('all keys greater than or equal to <key>, in byte order'),
}

const add = command({
  name: 'add',
  usage: 'role add <role name>',
  summary: 'Creates a role that has no permissions yet',
  examples: ['role add shop-writer'],
  async run({ session, args }) {
    session.rejectFormats('table')
    const name = singleArgument(args, 'role add command requires role name as its argument')
    await callAndPrint(session, methods.roleAdd, { name }, `Role ${name} created`)
  },
})

const remove = command({
  name: 'delete',
  usage: 'role delete <role name>',
  summary: 'Removes a role, and takes it away from its users',
  async run({ session, args }) {
    session.rejectFormats('table')
    const role = singleArgument(args, 'role delete command requires role name as its argument')
    await callAndPrint(session, methods.roleDelete, { role }, `Role ${role} deleted`)
  },
})

const get = command({
  name: 'get',
  usage: 'role get <role name>',
  summary: 'Shows the permissions of a role',
  async run({ session, args }) {
    session.rejectFormats('table')
    const role = singleArgument(args, 'role get command requires role name as its argument')
    const response = await session.call(methods.roleGet, { role })
    const { perm } = response
    const report = messageReport(methods.roleGet, response, formatPermissions(role, perm), {
      perm: perm.map(permissionJson),
    })
    await session.print({
      ...report,
      fields: (hex) => headerFields(response.header, hex) + perm.map(permissionFields).join(''),
    })
  },
})

const list = command({
  name: 'list',
  usage: 'role list',
  summary: 'Shows the name of every role',
  async run({ session, args }) {
    session.rejectFormats('table')
    if (args.length > 0) throw badArguments('role list command requires no arguments')
    const response = await session.call(methods.roleList, {})
    const { roles } = response
    const lines = roles.map((name) => `${escapeForTerminal(name)}\n`)
    await session.print({
      ...messageReport(methods.roleList, response, lines, { roles }),
      fields: (hex) =>
        `${headerFields(response.header, hex)}"Roles" :${roles.map((each) => ` ${quote(each)}`).join('')}\n`,
    })
  },
})

const grantPermission = command({
  name: 'grant-permission',
  usage: 'role grant-permission [options] <role name> <permission type> <key> [endkey]',
  summary: 'Lets a role read or write a key, prefix or range',
  examples: ['role grant-permission --prefix shop-writer readwrite /shop/'],
  description: 'Grants a key or a range to a role. <permission type> is read, write or readwrite.',
  flags: rangeFlags,
  async run({ session, flags, args }) {
    session.rejectFormats('table')
    const [name, type, key, rangeEnd] = args
    if (name === undefined || type === undefined || key === undefined || args.length > 4) {
      throw badArguments('role grant command requires role name, permission type, and key [endkey] as its argument')
    }
    const perm = { permType: parsePermissionType(type), ...wireRange(key, parseRangeFlags(flags, rangeEnd)) }
    await callAndPrint(session, methods.roleGrantPermission, { name, perm }, `Role ${name} updated`)
  },
})

const revokePermission = command({
  name: 'revoke-permission',
  usage: 'role revoke-permission [options] <role name> <key> [endkey]',
  summary: 'Takes a permission away from a role',
  description: 'Revokes a permission. The key and range must match the grant exactly.',
  flags: rangeFlags,
  async run({ session, flags, args }) {
    session.rejectFormats('table')
    const [role, key, rangeEnd] = args
    if (role === undefined || key === undefined || args.length > 3) {
      throw badArguments('role revoke-permission command requires role name and key [endkey] as its argument')
    }
    const range = wireRange(key, parseRangeFlags(flags, rangeEnd))
    const end = range.rangeEnd === openEnd ? '<open ended>' : `${keyToBytes(range.rangeEnd)})`
    const what = range.rangeEnd === '' ? `key ${key}` : `range [${key}, ${end}`
    await callAndPrint(
      session,
      methods.roleRevokePermission,
      { role, ...range },
      `Permission of ${what} is revoked from role ${role}`,
    )
  },
})

export const role: Group = {
  name: 'role',
  summary: 'Manages roles and their permissions',
  commands: [add, remove, get, grantPermission, list, revokePermission],
}

function parsePermissionType(given: string): PermissionType {
  const name = given.toLowerCase()
  if (Object.hasOwn(permissionTypes, name)) return permissionTypes[name as keyof typeof permissionTypes]
  throw badArguments(`invalid permission type: ${given}\nUse one of: read, write, readwrite.`)
}

export function permissionJson({ permType, key, rangeEnd }: Permission): Json {
  return omitZeroValues({ permType, key: keyToBytes(key), range_end: keyToBytes(rangeEnd) })
}

function permissionFields({ permType, key, rangeEnd }: Permission): string {
  return [
    // The two spaces match etcdctl's output, which scripts depend on.
    `"PermType" :  ${PermissionTypeName[permType] ?? permType}\n`,
    field('Key', { bare: quote(keyToBytes(key)) }),
    field('RangeEnd', { bare: quote(keyToBytes(rangeEnd)) }),
  ].join('')
}

/** Formats a role and its read and write permissions. */
export function formatPermissions(role: string, permissions: readonly Permission[]): OutputChunk[] {
  const section = (type: PermissionType) =>
    permissions
      .filter(({ permType }) => permType === type || permType === PermissionType.READWRITE)
      .flatMap(({ key, rangeEnd }) => ['\t', ...formatRange(key, rangeEnd), '\n'])
  return [
    `Role ${escapeForTerminal(role)}\nKV Read:\n`,
    ...section(PermissionType.READ),
    'KV Write:\n',
    ...section(PermissionType.WRITE),
  ]
}

function formatRange(key: string, rangeEnd: string): OutputChunk[] {
  if (rangeEnd === '') return [keyToBytes(key)]
  if (rangeEnd === openEnd) return ['[', keyToBytes(key), ', <open ended>']
  const range = ['[', keyToBytes(key), ', ', keyToBytes(rangeEnd), ')']
  return prefixEnd(key) === rangeEnd ? [...range, ' (prefix ', keyToBytes(key), ')'] : range
}
