/** The `user` commands. */
import { errorMessage } from '../../../base/error-message.ts'
import { AuthService } from '../../../generated/etcdserverpb/auth.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { bool, text } from '../../../platform/command-line/flags.ts'
import { escapeForTerminal } from '../../../platform/command-line/go-text.ts'
import { hasReason } from '../../../rules/errors.ts'
import { singleArgument } from '../shared/arguments.ts'
import { command, type Group } from '../shared/command.ts'
import { callAndPrint, messageReport } from '../shared/message-report.ts'
import type { Session } from '../shared/session.ts'
import { formatPermissions, permissionJson } from './role.ts'

const { methods } = AuthService

const interactive = bool('prompt for the password twice; if false, read it once from stdin', true)

const add = command({
  name: 'add',
  usage: 'user add <user name or user:password> [options]',
  summary: 'Creates a user who has no roles yet',
  examples: ['user add shop', 'user add --no-password backup-job'],
  flags: {
    interactive,
    'new-user-password': text('the password'),
    'no-password': bool('create a user that authenticates only by certificate'),
  },
  async run({ session, flags, args }) {
    session.rejectFormats('table')
    const given = singleArgument(args, 'user add command requires user name as its argument')
    const noPassword = flags['no-password']
    const [name, givenPassword] = noPassword ? [given, ''] : splitUser(given, flags['new-user-password'])
    const password = givenPassword ?? (await readPassword(session, name, flags.interactive))
    await callAndPrint(session, methods.userAdd, { name, password, options: { noPassword } }, `User ${name} created`)
  },
})

const remove = command({
  name: 'delete',
  usage: 'user delete <user name>',
  summary: 'Removes a user from the cluster',
  async run({ session, args }) {
    session.rejectFormats('table')
    const name = singleArgument(args, 'user delete command requires user name as its argument')
    await callAndPrint(session, methods.userDelete, { name }, `User ${name} deleted`)
  },
})

const get = command({
  name: 'get',
  usage: 'user get <user name> [options]',
  summary: 'Shows the roles of a user',
  flags: { detail: bool("show the permissions of the user's roles") },
  async run({ session, flags, args }) {
    session.rejectFormats('fields', 'table')
    const name = singleArgument(args, 'user get command requires user name as its argument')
    const client = await session.client()
    const response = await client.call(methods.userGet, { name })
    const { roles } = response
    if (flags.detail && session.format === 'json') {
      const permissions = []
      for (const role of roles) {
        const { perm } = await client.call(methods.roleGet, { role }).catch((error: unknown) => {
          // The root role can be granted without having been added.
          if (!hasReason(error, 'RoleNotFound')) throw error
          return { perm: [] }
        })
        permissions.push({ role, perm: perm.map(permissionJson) })
      }
      return session.print(messageReport(methods.userGet, response, [], { roles, permissions }))
    }
    if (!flags.detail || session.format !== 'simple') {
      const sentence = [
        `User: ${escapeForTerminal(name)}\n`,
        `Roles:${roles.map((role) => ` ${escapeForTerminal(role)}`).join('')}\n`,
      ]
      return session.print(messageReport(methods.userGet, response, sentence, { roles }))
    }
    await session.out(`User: ${escapeForTerminal(name)}\n`)
    for (const role of roles) {
      const { perm } = await client.call(methods.roleGet, { role })
      await session.out('\n', ...formatPermissions(role, perm))
    }
  },
})

const list = command({
  name: 'list',
  usage: 'user list',
  summary: 'Shows the name of every user',
  async run({ session, args }) {
    session.rejectFormats('fields', 'table')
    if (args.length > 0) throw badArguments('user list command requires no arguments')
    const response = await session.call(methods.userList, {})
    const { users } = response
    const lines = users.map((name) => `${escapeForTerminal(name)}\n`)
    await session.print(messageReport(methods.userList, response, lines, { users }))
  },
})

const passwd = command({
  name: 'passwd',
  usage: 'user passwd <user name> [options]',
  summary: 'Sets a new password for a user',
  flags: { interactive },
  async run({ session, flags, args }) {
    session.rejectFormats('table')
    const name = singleArgument(args, 'user passwd command requires user name as its argument')
    const password = await readPassword(session, name, flags.interactive)
    // The cluster would store no hash, and then accept no password at all.
    if (password === '') throw badArguments('empty password')
    await callAndPrint(session, methods.userChangePassword, { name, password }, 'Password updated')
    await warnIfPasswordIsUnused(session, name, password)
  },
})

/** On etcd, the change succeeds for a user who has `--no-password`, and sets nothing. Only a login reveals that. */
async function warnIfPasswordIsUnused(session: Session, name: string, password: string): Promise<void> {
  try {
    await session.call(methods.authenticate, { name, password })
  } catch (error) {
    if (hasReason(error, 'NoPasswordUser')) {
      session.printStderr(
        `Warning: user ${name} was created with --no-password, and still cannot log in with a password. ` +
          'Delete the user, add it with a password, and grant its roles again. ' +
          "For root, run 'auth disable' before that and 'auth enable' after it.",
      )
    } else if (hasReason(error, 'AuthNotEnabled')) {
      session.printStderr(
        'Warning: cannot check the new password, because authentication is disabled. ' +
          `If user ${name} was created with --no-password, it still has none: delete it and add it with a password before 'auth enable'.`,
      )
    } else if (!hasReason(error, 'VerifyOnly')) {
      session.printStderr(`Warning: cannot check the new password with a login: ${errorMessage(error)}`)
    }
  }
}

const grantRole = command({
  name: 'grant-role',
  usage: 'user grant-role <user name> <role name>',
  summary: 'Gives a user the permissions of a role',
  examples: ['user grant-role shop shop-writer'],
  async run({ session, args }) {
    session.rejectFormats('table')
    const [user, role] = args
    if (user === undefined || role === undefined || args.length > 2) {
      throw badArguments('user grant command requires user name and role name as its argument')
    }
    await callAndPrint(session, methods.userGrantRole, { user, role }, `Role ${role} is granted to user ${user}`)
  },
})

const revokeRole = command({
  name: 'revoke-role',
  usage: 'user revoke-role <user name> <role name>',
  summary: 'Takes a role away from a user',
  async run({ session, args }) {
    session.rejectFormats('table')
    const [name, role] = args
    if (name === undefined || role === undefined || args.length > 2) {
      throw badArguments('user revoke-role requires user name and role name as its argument')
    }
    await callAndPrint(session, methods.userRevokeRole, { name, role }, `Role ${role} is revoked from user ${name}`)
  },
})

export const user: Group = {
  name: 'user',
  summary: 'Manages users and their roles',
  commands: [add, remove, get, grantRole, list, passwd, revokeRole],
}

/** Splits `user` or `user:password`. The name may contain a colon if the password is given by its own flag. */
function splitUser(given: string, flag: string): [name: string, password: string | undefined] {
  if (flag !== '') return [given, flag]
  const colon = given.indexOf(':')
  if (colon < 0) return [given, undefined]
  if (colon === 0) throw badArguments('empty user name is not allowed')
  return [given.slice(0, colon), given.slice(colon + 1)]
}

/** Reads a password from stdin. In interactive mode, it must not be empty and must be entered twice. */
async function readPassword(session: Session, name: string, isInteractive: boolean): Promise<string> {
  if (!isInteractive) return session.promptSecret('')
  const first = await session.promptSecret(`Password of ${escapeForTerminal(name)}: `)
  if (first === '') throw badArguments('empty password')
  const second = await session.promptSecret(`Type password of ${escapeForTerminal(name)} again for confirmation: `)
  if (first !== second) throw badArguments('given passwords are different')
  return first
}
