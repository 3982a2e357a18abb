/**
 * Compares a declaration with a cluster, for the controller and `keelsonctl access`. It performs no I/O.
 *
 * Invariants:
 *  1. If nothing differs, the plan is empty. Any change to users or roles invalidates all JWTs.
 *  2. Only declared objects are changed, and only those in the ledger are removed. No command touches a key.
 *  3. A user with a problem, such as a missing password, stays exactly as it is.
 *  4. Authentication is never disabled. It is enabled last, and only if every declared user can log in.
 *  5. The user root is never deleted, never loses a role, and never loses a password that could not be checked.
 *  6. After any prefix of the commands, planning again leads to the same result.
 */
import { formatKey, formatName } from '../../base/format-key.ts'
import { formatBinarySize } from '../../base/format-size.ts'
import type { Permission } from '../../generated/authpb/auth.ts'
import type { QuotaLimits } from '../../generated/keelson/quota.ts'
import { type Declaration, type DeclaredUser, ownRolePrefix, rootName } from './declaration.ts'
import { Ledger, type ObjectKind } from './ledger.ts'
import { diffPermissions, type Edit } from './permissions.ts'
import type { AccessCommand, AccessState } from './state.ts'

/** How a declared password compares with the user's. A client cannot check a password while authentication is off. */
export type PasswordCheck = 'matches' | 'differs' | 'unchecked' | { readonly problem: string }

export interface PlanInput {
  readonly declaration: Declaration
  readonly state: AccessState
  /** A user without an entry keeps its password. */
  readonly passwords: ReadonlyMap<string, PasswordCheck>
  /** What happens to an object that the declaration has created and no longer names. `release` makes it an undeclared one. */
  readonly leftovers: 'remove' | 'keep' | 'release'
}

export interface Change {
  readonly action: 'add' | 'change' | 'remove' | 'release' | 'enable'
  readonly kind: ObjectKind | 'authentication'
  /** A quota's prefix is quoted. */
  readonly name: string
  readonly details: readonly string[]
  readonly commands: readonly AccessCommand[]
}

export interface AccessPlan {
  /** Creates the ledger and the root role, if the changes need them. */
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
  const commands = changes.flatMap((change) => change.commands)
  const needsLedger = !ledger.exists && commands.some((command) => ledger.isEntry(command))
  const grantsRoot = commands.some((command) => command.case === 'authUserGrantRole' && command.value.role === rootName)
  const setup: AccessCommand[] = needsLedger ? [ledger.create()] : []
  if (grantsRoot && !state.roles.has(rootName)) setup.push({ case: 'authRoleAdd', value: { name: rootName } })
  return { setup, changes, problems, kept: leftovers.kept }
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
  if (name === rootName && replacesPassword && !ledger.names('user').includes(rootName)) {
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
  return [...(held === undefined ? [create] : []), ...diffPermissions(name, held ?? [], permissions)]
}

function rolesOf(name: string, { roles, permissions }: DeclaredUser): string[] {
  const implied = [
    ...(name === rootName ? [rootName] : []),
    ...(permissions.length > 0 ? [`${ownRolePrefix}${name}`] : []),
  ]
  return [...new Set([...roles, ...implied])]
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
      commands: [{ case: 'authUserRevokeRole', value: { name, role } }],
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

function showName(kind: ObjectKind, name: string): string {
  return kind === 'quota' ? formatKey(name) : name
}

/** @param applied the declared users that have no problem */
function planLeftovers(
  { declaration, state, leftovers }: PlanInput,
  ledger: Ledger,
  applied: ReadonlyMap<string, DeclaredUser>,
): { changes: Change[]; kept: string[] } {
  const goneUsers = ledger.names('user').filter((name) => !declaration.users.has(name) && name !== rootName)
  const isDeclaredRole = (role: string): boolean => {
    const name = role.startsWith(ownRolePrefix) ? role.slice(ownRolePrefix.length) : undefined
    if (name === undefined) return declaration.roles.has(role)
    return declaration.users.has(name) && applied.get(name)?.permissions.length !== 0
  }
  // Deleting a role would also change the users who still hold it.
  const findHolder = (role: string): string | undefined =>
    [...new Set([...state.users.keys(), ...applied.keys()])].find((name) => {
      const declared = applied.get(name)
      const held = declared === undefined || name === rootName ? (state.users.get(name)?.roles ?? []) : []
      const roles = [...held, ...(declared?.roles ?? [])]
      return roles.includes(role) && !goneUsers.includes(name) && role !== `${ownRolePrefix}${name}`
    })
  const found: {
    kind: ObjectKind
    name: string
    exists: boolean
    remove: AccessCommand
    holder?: string | undefined
  }[] = [
    ...goneUsers.map(
      (name) =>
        ({
          kind: 'user',
          name,
          exists: state.users.has(name),
          remove: { case: 'authUserDelete', value: { name } },
        }) as const,
    ),
    ...ledger
      .names('role')
      .filter((role) => !isDeclaredRole(role))
      .map((role) => {
        const remove = { case: 'authRoleDelete', value: { role } } as const
        return { kind: 'role', name: role, exists: state.roles.has(role), remove, holder: findHolder(role) } as const
      }),
    ...ledger
      .names('quota')
      .filter((prefix) => !declaration.quotas.has(prefix))
      .map((prefix) => {
        return {
          kind: 'quota',
          name: prefix,
          exists: state.quotas.has(prefix),
          remove: { case: 'quotaRemove', value: { prefix } },
        } as const
      }),
  ]
  const changes: Change[] = []
  const kept: string[] = []
  for (const { kind, name, exists, remove, holder } of found) {
    const subject = { kind, name: showName(kind, name), details: [] }
    if (!exists || leftovers === 'release')
      changes.push({ ...subject, action: 'release', commands: [ledger.remove(kind, name)] })
    else if (leftovers === 'keep') kept.push(`${describeObject(subject)} is no longer declared`)
    else if (holder !== undefined)
      kept.push(`${describeObject(subject)} is no longer declared, but user ${formatName(holder)} holds it`)
    else changes.push({ ...subject, action: 'remove', commands: [remove, ledger.remove(kind, name)] })
  }
  return { changes, kept }
}

export function describeObject({ kind, name }: Pick<Change, 'kind' | 'name'>): string {
  if (kind === 'authentication') return kind
  return `${kind} ${kind === 'quota' ? name : formatName(name)}`
}

export function describeChange({ action, kind, name, details }: Change): string {
  return `${action} ${describeObject({ kind, name })}${details.length > 0 ? `: ${details.join('; ')}` : ''}`
}
