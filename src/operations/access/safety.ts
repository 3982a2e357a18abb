/** Asserts the invariants of `plan.ts` that a plan's commands show, before any command is executed. */
import { assert } from '../../base/assert.ts'
import { rootName } from './declaration.ts'
import { grantName, type Ledger } from './ledger.ts'
import type { LeftoverInput } from './leftovers.ts'
import type { AccessCommand } from './state.ts'

interface Context extends LeftoverInput {
  readonly ledger: Ledger
  /** The declared users that have a problem. */
  readonly blockedUsers: ReadonlySet<string>
}

export function assertSafeCommands(commands: readonly AccessCommand[], context: Context): void {
  for (const [index, command] of commands.entries()) assertSafeCommand(command, commands[index + 1], context)
}

function assertSafeCommand(command: AccessCommand, next: AccessCommand | undefined, context: Context): void {
  const { declaration, ledger, leftovers, blockedUsers } = context
  const mayChange = (user: string): boolean => declaration.users.has(user) && !blockedUsers.has(user)
  const mayRemove: Ledger['has'] = (kind, name) =>
    (leftovers === 'remove' || (leftovers === 'keepLogins' && kind === 'quota')) && ledger.has(kind, name)
  switch (command.case) {
    case 'authUserDelete': {
      const { name } = command.value
      const isRecreated = next?.case === 'authUserAdd' && next.value.name === name
      const isLeftover = !declaration.users.has(name) && mayRemove('user', name)
      assert(name !== rootName, 'root is never deleted')
      assert(
        isRecreated || isLeftover || declaration.absentUsers.has(name),
        'only a leftover or absent user is deleted',
        name,
      )
      break
    }
    case 'authUserRevokeRole': {
      const { name, role } = command.value
      assert(name !== rootName, 'root never loses a role', role)
      assert(
        mayChange(name) || mayRemove('grant', grantName(name, role)),
        'an undeclared user loses only declared roles',
        name,
      )
      break
    }
    case 'authRoleDelete': {
      const { role } = command.value
      assert(mayRemove('role', role) && !declaration.roles.has(role), 'only a leftover role is deleted', role)
      break
    }
    case 'quotaRemove': {
      const { prefix } = command.value
      assert(mayRemove('quota', prefix) && !declaration.quotas.has(prefix), 'only a leftover quota is removed', prefix)
      break
    }
    case 'authUserAdd':
    case 'authUserChangePassword':
      assert(mayChange(command.value.name), 'only a declared user without a problem gets a login', command.value.name)
      break
    case 'authUserGrantRole':
      assert(mayChange(command.value.user), 'only a declared user without a problem gets a role', command.value.user)
      break
    case 'authEnable':
      assert(
        next === undefined && blockedUsers.size === 0,
        'authentication is enabled last, when every user can log in',
      )
      break
    default:
      break
  }
}
