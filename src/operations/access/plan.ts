/**
 * Compares a declaration with a cluster, for the controller and `keelsonctl access`. It performs no I/O.
 *
 * Invariants:
 *  1. If nothing differs and the ledger has every declared object, the plan is empty. Any change to users or roles invalidates all JWTs.
 *  2. Only declared objects are changed, and only those that the declaration has created or marks as absent are removed. An
 *     adopted user that is no longer declared loses only its declared roles. No command touches a key.
 *  3. A user with a problem, such as a missing password, stays exactly as it is.
 *  4. Authentication is never disabled. It is enabled last, and only if every declared user can log in.
 *  5. The user root is never deleted, never loses a role, and never loses a password that could not be checked.
 *  6. After any prefix of the commands, planning again leads to the same result.
 */
import { formatName } from '../../base/format-key.ts'
import { formatBinarySize } from '../../base/format-size.ts'
import type { Permission } from '../../generated/authpb/auth.ts'
import type { QuotaLimits } from '../../generated/keelson/quota.ts'
import { type Change, showName } from './change.ts'
import { type DeclaredUser, ownRolePrefix, rolesOf, rootName } from './declaration.ts'
import { grantName, Ledger, type ObjectKind } from './ledger.ts'
import { type LeftoverInput, planLeftovers } from './leftovers.ts'
import { diffPermissions, type Edit } from './permissions.ts'
import { assertSafeCommands } from './safety.ts'
import type { AccessCommand, AccessState } from './state.ts'

/** How a declared password compares with the user's. A client cannot check a password while authentication is off. */
export type PasswordCheck = 'matches' | 'differs' | 'unchecked' | { readonly problem: string }

export interface PlanInput extends LeftoverInput {
  /** A user without an entry keeps its password. */
  readonly passwords: ReadonlyMap<string, PasswordCheck>
}

export interface AccessPlan {
  /** Changes nobody's access: creates the ledger and the root role if they are needed, and records what is adopted. */
  readonly setup: readonly AccessCommand[]
  readonly changes: readonly Change[]
  /** The users that cannot be made as declared. */
  readonly problems: readonly { readonly user: string; readonly text: string }[]
  /** The leftovers that stay, each with its reason. */
  readonly kept: readonly string[]
}

export function planAccess(input: PlanInput): AccessPlan {
  const { declaration, state } = input
  const ledger = new Ledger(state, declaration.owner)
  const problems = [...declaration.users].flatMap(([user, declared]) => {
    const text = findProblem(user, declared, input, ledger)
    return text === undefined ? [] : [{ user, text }]
  })
  const users = [...declaration.users].filter(([name]) => !problems.some(({ user }) => user === name))
  const enables = declaration.enablesAuth && !state.enabled && problems.length === 0
  const planUser = ([name, user]: [string, DeclaredUser]) => changeUser(name, user, input, { ledger, enables })
  const leftovers = planLeftovers(input, ledger, new Map(users))
  const changes = [
    ...[...declaration.roles].flatMap(([name, permissions]) =>
      toChange('role', name, state.roles, editRole(name, permissions, state, ledger)),
    ),
    ...users.filter(([name]) => name !== rootName).flatMap(planUser),
    ...leftovers.changes,
    ...[...declaration.quotas].flatMap(([prefix, limits]) => changeQuota(prefix, limits, state, ledger)),
    // These two end the session of a client that applies the plan.
    ...users.filter(([name]) => name === rootName).flatMap(planUser),
    ...(enables ? [enableAuth] : []),
  ]
  const adoptions = recordAdoptions(input, ledger, users)
  const commands = [...adoptions, ...changes.flatMap((change) => change.commands)]
  assertSafeCommands(commands, { ...input, ledger, blockedUsers: new Set(problems.map(({ user }) => user)) })
  const needsLedger = !ledger.exists && commands.some((command) => ledger.isEntry(command))
  const grantsRoot = commands.some((command) => command.case === 'authUserGrantRole' && command.value.role === rootName)
  const setup: AccessCommand[] = [...(needsLedger ? [ledger.create()] : []), ...adoptions]
  if (grantsRoot && !state.roles.has(rootName)) setup.push({ case: 'authRoleAdd', value: { name: rootName } })
  return { setup, changes, problems, kept: leftovers.kept }
}

function recordAdoptions(
  { declaration, state }: PlanInput,
  ledger: Ledger,
  users: readonly [string, DeclaredUser][],
): AccessCommand[] {
  const isAdopted = (kind: ObjectKind, name: string): boolean => state[`${kind}s`].has(name) && !ledger.has(kind, name)
  const ofUsers = users.flatMap(([name, user]) => {
    if (name === rootName || !isAdopted('user', name)) return []
    const wanted = rolesOf(name, user)
    const held = state.users.get(name)?.roles ?? []
    const revoked = ledger.grantsOf(name).filter((role) => !wanted.includes(role) && !held.includes(role))
    return [
      ...ledger.add('adopted-user', name),
      ...wanted.flatMap((role) => ledger.add('grant', grantName(name, role))),
      ...revoked.flatMap((role) => ledger.remove('grant', grantName(name, role))),
    ]
  })
  const ofOthers = (['role', 'quota'] as const).flatMap((kind) =>
    [...declaration[`${kind}s`].keys()].flatMap((name) =>
      isAdopted(kind, name) ? ledger.add(`adopted-${kind}`, name) : [],
    ),
  )
  return [...ofUsers, ...ofOthers]
}

const enableAuth: Change = {
  action: 'enable',
  kind: 'authentication',
  name: '',
  details: [],
  commands: [{ case: 'authEnable', value: {} }],
}

function findProblem(
  name: string,
  user: DeclaredUser,
  { declaration, state, passwords }: PlanInput,
  ledger: Ledger,
): string | undefined {
  const check = passwords.get(name)
  if (typeof check === 'object') return check.problem
  const held = state.users.get(name)
  if (held === undefined && check === undefined && user.login !== 'certificate')
    return 'it does not exist yet, and has no password'
  if (name === rootName && mustRecreate(name, user, state, check)) {
    return `it ${held?.acceptsPassword ? 'has a password' : 'accepts only a certificate'}, and root cannot be recreated to change that`
  }
  const replacesPassword = held !== undefined && check === 'unchecked' && declaration.enablesAuth
  if (name === rootName && replacesPassword && !ledger.has('user', rootName)) {
    return 'it exists with a password that cannot be checked while authentication is off: run `auth enable` to keep that password, or `user delete root` to replace it'
  }
  const unknown = user.roles.find((role) => role !== rootName && !declaration.roles.has(role) && !state.roles.has(role))
  return unknown === undefined ? undefined : `its role ${formatName(unknown)} is not declared, and does not exist`
}

/** Whether a user accepts a password is fixed when the user is created. */
function mustRecreate(
  name: string,
  { login }: DeclaredUser,
  state: AccessState,
  check: PasswordCheck | undefined,
): boolean {
  const accepts = state.users.get(name)?.acceptsPassword
  return login === 'certificate' ? accepts === true : check !== undefined && accepts === false
}

function editRole(name: string, permissions: readonly Permission[], state: AccessState, ledger: Ledger): Edit[] {
  const held = state.roles.get(name)
  const create: Edit = { text: '', commands: [...ledger.add('role', name), { case: 'authRoleAdd', value: { name } }] }
  return [
    ...(held === undefined ? [create] : []),
    ...diffPermissions(name, held ?? [], permissions, state.replacesGrants),
  ]
}

function changeUser(
  name: string,
  user: DeclaredUser,
  input: PlanInput,
  context: { ledger: Ledger; enables: boolean },
): Change[] {
  const { state, passwords } = input
  const { ledger, enables } = context
  const check = passwords.get(name)
  const noPassword = user.login === 'certificate'
  const ownRole = `${ownRolePrefix}${name}`
  const edits = user.permissions.length > 0 ? editRole(ownRole, user.permissions, state, ledger) : []
  const add: AccessCommand = { case: 'authUserAdd', value: { name, options: { noPassword } } }
  const exists = state.users.has(name)
  const recreates = mustRecreate(name, user, state, check)
  if (!exists) edits.push({ text: '', commands: [...ledger.add('user', name), add] })
  if (recreates) {
    const text = `switch to a ${noPassword ? 'certificate' : 'password'}`
    edits.push({ text, commands: [...ledger.add('user', name), { case: 'authUserDelete', value: { name } }, add] })
  }
  const held = recreates ? [] : (state.users.get(name)?.roles ?? [])
  const wanted = rolesOf(name, user)
  for (const role of wanted.filter((each) => !held.includes(each))) {
    edits.push({
      text: role === ownRole ? '' : `grant role ${formatName(role)}`,
      commands: [{ case: 'authUserGrantRole', value: { user: name, role } }],
    })
  }
  for (const role of name === rootName ? [] : held.filter((each) => !wanted.includes(each))) {
    edits.push({
      text: `revoke role ${formatName(role)}`,
      commands: [
        { case: 'authUserRevokeRole', value: { name, role } },
        ...ledger.remove('grant', grantName(name, role)),
      ],
    })
  }
  if (exists && !recreates && (check === 'differs' || (check === 'unchecked' && enables))) {
    edits.push({ text: 'set the password', commands: [{ case: 'authUserChangePassword', value: { name } }] })
  }
  return toChange('user', name, state.users, edits)
}

function changeQuota(prefix: string, limits: QuotaLimits, { quotas }: AccessState, ledger: Ledger): Change[] {
  const held = quotas.get(prefix)
  const fields = ['bytes', 'keys', 'writeBytesPerSecond'] as const
  if (fields.every((field) => held?.[field] === limits[field])) return []
  const text = fields
    .filter((field) => limits[field] > 0)
    .map((field) => `${field} ${field === 'keys' ? limits.keys : formatBinarySize(limits[field])}`)
  const commands: AccessCommand[] = [
    ...(held === undefined ? ledger.add('quota', prefix) : []),
    { case: 'quotaSet', value: { prefix, limits } },
  ]
  return toChange('quota', prefix, quotas, [{ text: text.join(', '), commands }])
}

function toChange(
  kind: ObjectKind,
  name: string,
  existing: ReadonlyMap<string, unknown>,
  edits: readonly Edit[],
): Change[] {
  if (edits.length === 0) return []
  const details = edits.map(({ text }) => text).filter((text) => text !== '')
  const commands = edits.flatMap((edit) => edit.commands)
  return [{ action: existing.has(name) ? 'change' : 'add', kind, name: showName(kind, name), details, commands }]
}
