/**
 * Plans what happens to the objects in the ledger that the declaration no longer names, and to the users that it marks as absent.
 *
 *   the declaration has   user                                  role                             quota
 *   created it            deleted                               deleted once nobody holds it     removed
 *   adopted it            loses its declared roles, and stays   stays                            stays
 *
 * For example, `anna` exists, is declared with the role `orders`, and gets the role `audit` by hand. Once she is no longer declared,
 * she loses `orders`, and keeps her password and `audit`.
 */
import { formatName } from '../../base/format-key.ts'
import { type Change, describeObject, showName } from './change.ts'
import { type Declaration, type DeclaredUser, ownRolePrefix, rootName } from './declaration.ts'
import { Ledger, type ObjectKind } from './ledger.ts'
import type { AccessCommand, AccessState } from './state.ts'

export interface LeftoverInput {
  readonly declaration: Declaration
  readonly state: AccessState
  /**
   * What happens to an object that the declaration no longer names. `keepLogins` keeps users and roles, and removes quotas.
   * `release` makes the object an undeclared one, and leaves it as it is.
   */
  readonly leftovers: 'remove' | 'keep' | 'keepLogins' | 'release'
}

interface Context extends LeftoverInput {
  readonly ledger: Ledger
  readonly otherLedgers: readonly Ledger[]
  /** The declared users that have no problem. */
  readonly applied: ReadonlyMap<string, DeclaredUser>
}

/** A change, or the reason that the object stays in the ledger. */
type Fate = Change | string

export function planLeftovers(
  input: LeftoverInput,
  ledger: Ledger,
  applied: Context['applied'],
): { changes: Change[]; kept: string[] } {
  const { declaration, state } = input
  const otherLedgers = Ledger.listAll(state).filter(({ owner }) => owner !== ledger.owner)
  const context = { ...input, ledger, otherLedgers, applied }
  const listRecorded = (kind: ObjectKind): string[] => [
    ...new Set([...ledger.names(kind), ...ledger.names(`adopted-${kind}`)]),
  ]
  const absent = [...declaration.absentUsers].filter((name) => state.users.has(name))
  const ofUsers = [...new Set([...listRecorded('user'), ...absent])]
    .filter((name) => !declaration.users.has(name) && name !== rootName)
    .map((name) => planObject('user', name, context))
  const holders = findHolders(
    context,
    ofUsers.flatMap((fate) => (typeof fate === 'string' ? [] : fate.commands)),
  )
  const fates = [
    ...ofUsers,
    ...listRecorded('role')
      .filter((role) => !isDeclaredRole(role, context))
      .map((role) => planObject('role', role, context, holders.get(role))),
    ...listRecorded('quota')
      .filter((prefix) => !declaration.quotas.has(prefix))
      .map((prefix) => planObject('quota', prefix, context)),
  ]
  return {
    changes: fates.filter((fate) => typeof fate !== 'string'),
    kept: fates.filter((fate) => typeof fate === 'string'),
  }
}

function keepsLeftover(leftovers: LeftoverInput['leftovers'], kind: ObjectKind): boolean {
  return leftovers === 'keep' || (leftovers === 'keepLogins' && kind !== 'quota')
}

const removals: Readonly<Record<ObjectKind, (name: string) => AccessCommand>> = {
  user: (name) => ({ case: 'authUserDelete', value: { name } }),
  role: (role) => ({ case: 'authRoleDelete', value: { role } }),
  quota: (prefix) => ({ case: 'quotaRemove', value: { prefix } }),
}

/** @param holder a user who would be changed by the deletion of this role */
function planObject(kind: ObjectKind, name: string, context: Context, holder?: string): Fate {
  const { declaration, state, leftovers, ledger } = context
  const release: Change = {
    action: 'release',
    kind,
    name: showName(kind, name),
    details: [],
    commands: ledger.forget(kind, name),
  }
  const remove: Change = { ...release, action: 'remove', commands: [removals[kind](name), ...release.commands] }
  if (!state[`${kind}s`].has(name)) return release
  if (kind === 'user' && declaration.absentUsers.has(name)) return remove
  if (leftovers === 'release') return release
  if (!ledger.has(kind, name)) {
    if (kind === 'user') return planAdoptedUser(release, context)
    return { ...release, details: ['it stays as it is, because the declaration did not create it'] }
  }
  if (keepsLeftover(leftovers, kind)) return `${describeObject(release)} is no longer declared`
  if (holder !== undefined)
    return `${describeObject(release)} is no longer declared, but user ${formatName(holder)} holds it`
  return remove
}

function planAdoptedUser(release: Change, { state, leftovers, ledger, otherLedgers }: Context): Fate {
  const { name } = release
  const other = findOtherOwner(name, otherLedgers)
  const remedy = 'Declare it with `absent: true` to delete it'
  if (other !== undefined)
    return {
      ...release,
      details: [`it keeps its roles, because the owner ${formatName(other)} declares it too. ${remedy}`],
    }
  if (keepsLeftover(leftovers, 'user'))
    return `${describeObject(release)} is no longer declared, but still has its declared access`
  const held = state.users.get(name)?.roles ?? []
  const revoked = held.filter((role) => ledger.grantsOf(name).includes(role))
  const remaining = held.filter((role) => !revoked.includes(role)).map((role) => `role ${formatName(role)}`)
  return {
    ...release,
    details: [
      ...revoked.map((role) => `revoke role ${formatName(role)}`),
      `it stays with its login and ${remaining.join(', ') || 'no role'}, because the declaration did not create it. ${remedy}`,
    ],
    commands: [
      ...revoked.map((role) => ({ case: 'authUserRevokeRole', value: { name, role } }) as const),
      ...release.commands,
    ],
  }
}

function findOtherOwner(user: string, ledgers: readonly Ledger[]): string | undefined {
  return ledgers.find((each) => each.has('user', user) || each.has('adopted-user', user))?.owner
}

function isDeclaredRole(role: string, { declaration, applied }: Context): boolean {
  if (!role.startsWith(ownRolePrefix)) return declaration.roles.has(role)
  const name = role.slice(ownRolePrefix.length)
  return declaration.users.has(name) && applied.get(name)?.permissions.length !== 0
}

/** Maps each role to a user who holds it once the declaration and `commands` have been applied. */
function findHolders(
  { state, applied, otherLedgers }: Context,
  commands: readonly AccessCommand[],
): Map<string, string> {
  const rolesByUser = new Map([...state.users].map(([name, { roles }]) => [name, new Set(roles)]))
  for (const [name, { roles }] of applied)
    rolesByUser.set(name, new Set([...roles, ...(name === rootName ? (rolesByUser.get(name) ?? []) : [])]))
  for (const command of commands) {
    if (command.case === 'authUserDelete') rolesByUser.delete(command.value.name)
    if (command.case === 'authUserRevokeRole') rolesByUser.get(command.value.name)?.delete(command.value.role)
  }
  const holders = new Map<string, string>()
  for (const [name, roles] of rolesByUser) {
    // A user's own role holds only what was declared for the user.
    if (applied.has(name) || findOtherOwner(name, otherLedgers) === undefined) roles.delete(`${ownRolePrefix}${name}`)
    for (const role of roles) if (!holders.has(role)) holders.set(role, name)
  }
  return holders
}
