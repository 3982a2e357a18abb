/** The `access` commands: `diff`, `apply` and `export`. They load the planner and the parsers only when they run. */

import { formatName } from '../../../base/format-key.ts'
import { type Change, describeChange } from '../../../operations/access/change.ts'
import { describeFields } from '../../../operations/access/field-table.ts'
import type { AccessPlan } from '../../../operations/access/plan.ts'
import { needsPasswordOf } from '../../../operations/access/state.ts'
import { badArguments, ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { bool, type FlagValues, text } from '../../../platform/command-line/flags.ts'
import { findPasswordProblem, findPasswordWarning } from '../../../platform/io/password-text.ts'
import { RequestError } from '../../../rules/errors.ts'
import { singleArgument } from '../shared/arguments.ts'
import { command, type Group } from '../shared/command.ts'
import type { Session } from '../shared/session.ts'

const flags = {
  prune: bool(
    'remove the users, roles and quotas that an earlier version of the declaration created, and revoke the roles that it gave other users',
  ),
  'password-dir': text('a directory with one password file for each user, named as the user', '', { isFile: true }),
}

const format = `The file is YAML or JSON, or - for stdin:

  auth:
    enabled: true
    users:
      root: { passwordFile: root.txt }
      shop:
        passwordEnv: SHOP_PASSWORD
        permissions: [{ prefix: /shop/, access: readwrite }]
  quotas:
    /shop/: { bytes: 1Gi }`

const diff = command({
  name: 'diff',
  usage: 'access diff [options] <file>',
  summary: 'Shows what access apply would change',
  description: `Compares a declaration of users, roles and quotas with the cluster. Exits with 1 if they differ, and with 2 or more if it
cannot compare them. ${format}`,
  errorExitCode: ExitCode.BadConnection,
  takesFile: true,
  flags,
  async run({ session, flags, args }) {
    const { plan } = await prepare(session, flags, args)
    await printChanges(session, plan.changes)
    if (plan.changes.length > 0) throw new Failure(ExitCode.Error, '')
  },
})

const apply = command({
  name: 'apply',
  usage: 'access apply [options] <file>',
  summary: 'Makes the users, roles and quotas as a file declares them',
  description: `Writes only what differs, changes only what is declared, and never disables authentication. ${format}

${describeFields()}

A user, role or quota that is null, or has nothing after its colon, is not declared. To declare a user or role without fields, write {}.`,
  takesFile: true,
  flags,
  async run({ session, flags, args }) {
    const { plan, passwords } = await prepare(session, flags, args)
    const { applyPlan } = await import('../../../operations/access/apply.ts')
    const { execute } = await import('./cluster.ts')
    const client = await session.client()
    const { applied, failures } = await applyPlan(plan, (each) => execute(client, each, passwords))
    if (plan.setup.length > 0 && plan.changes.length === 0)
      session.printStderr('Recorded which existing users, roles and quotas the file declares')
    if (applied.length > 0 || failures.length === 0) await printChanges(session, applied)
    if (failures.length > 0)
      throw new Failure(ExitCode.Error, `${failures.join('\n')}\nRun the command again to apply the rest.`)
  },
})

const exportAccess = command({
  name: 'export',
  usage: 'access export',
  summary: 'Prints the users, roles and quotas as a declaration, without passwords',
  async run({ session, args }) {
    session.rejectFormats('fields', 'protobuf', 'table')
    if (args.length > 0) throw badArguments('access export accepts no arguments: redirect its output to a file')
    const { exportDeclaration, formatDeclaration } = await import('../../../operations/access/export.ts')
    const { readAccessState } = await import('./cluster.ts')
    const declaration = exportDeclaration(await readAccessState(await session.client(), false))
    await session.outVerbatim(formatDeclaration(declaration, session.format === 'json' ? 'json' : 'yaml'))
  },
})

export const access: Group = {
  name: 'access',
  summary: 'Declares users, roles and quotas in a file',
  commands: [apply, diff, exportAccess],
}

/** @throws Failure unless the whole declaration can be applied */
async function prepare(
  session: Session,
  values: FlagValues<typeof flags>,
  args: readonly string[],
): Promise<{ readonly plan: AccessPlan; readonly passwords: ReadonlyMap<string, string> }> {
  session.rejectFormats('fields', 'protobuf', 'table')
  const path = singleArgument(args, 'the command needs one argument: a file, or - for stdin')
  const { readDeclarationFile } = await import('./declaration-file.ts')
  const { declaration, passwords, reject } = await readDeclarationFile(session, path, values['password-dir'])
  const { planAccess } = await import('../../../operations/access/plan.ts')
  const { checkLogins, readAccessState } = await import('./cluster.ts')
  const client = await session.client()
  const found = await readAccessState(client, declaration.quotas.size > 0).catch((error: unknown) => {
    const needsLogin = error instanceof RequestError && error.reason === 'UserEmpty'
    throw needsLogin ? badArguments('authentication is on: pass --user root and --password-file') : error
  })
  const { state, checks } = await checkLogins(client, declaration, found, passwords)
  const plan = planAccess({ declaration, state, passwords: checks, leftovers: values.prune ? 'remove' : 'keep' })
  const withNewPassword = new Set(plan.changes.flatMap(({ commands }) => commands.map(needsPasswordOf)))
  for (const [user, password] of passwords) {
    const problem = findPasswordProblem(password)
    const warning = findPasswordWarning(password)
    if (problem !== undefined && withNewPassword.has(user)) throw reject(user, `the password ${problem}`)
    if (warning !== undefined) session.printStderr(`Warning: the password of user ${formatName(user)} ${warning}`)
  }
  const [problem] = plan.problems
  if (problem !== undefined) {
    const remedy =
      state.users.has(problem.user) || passwords.has(problem.user)
        ? ''
        : '. Give it a passwordFile or a passwordEnv, or pass --password-dir'
    throw reject(problem.user, `${problem.text}${remedy}`)
  }
  for (const note of plan.kept)
    session.printStderr(`Warning: ${note}${values.prune ? '' : '. Pass --prune to remove it'}`)
  const unchecked = [...checks.keys()].filter((user) => state.users.has(user))
  if (!state.enabled && !declaration.enablesAuth && unchecked.length > 0) {
    session.printStderr(
      `Warning: authentication is off, so these users' passwords are not checked or changed: ${unchecked.map(formatName).join(', ')}`,
    )
  }
  return { plan, passwords }
}

async function printChanges(session: Session, changes: readonly Change[]): Promise<void> {
  await session.print({
    simple: () =>
      changes.length === 0 ? ['Nothing differs\n'] : changes.map((change) => `${describeChange(change)}\n`),
    json: () => ({ changes: changes.map(({ action, kind, name, details }) => ({ action, kind, name, details })) }),
  })
}
