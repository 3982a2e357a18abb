/**
 * Records which users, roles and quotas a declaration has created, so that it removes only those. It also records the objects that
 * the declaration has adopted, which existed before it named them, and the roles that it has declared for adopted users.
 *
 * The record is a role that no user holds, with one permission for each object. As part of the cluster's state it is in every
 * backup, so a restored user who is no longer declared is removed again. It needs neither a key nor a new command, so it also works
 * on etcd and on earlier releases.
 *
 *   role keelson-declared:OWNER     read keelson-declared/user/shop, read keelson-declared/quota//shop/, …
 *
 * An object is recorded before it is created, and until it is deleted. An interruption therefore leaves nothing unrecorded.
 */
import { keyFromBytes, keyToBytes } from '../../base/bytes.ts'
import { PermissionType } from '../../generated/authpb/auth.ts'
import { ledgerRolePrefix } from './declaration.ts'
import type { AccessCommand, AccessState } from './state.ts'

export type ObjectKind = 'user' | 'role' | 'quota'
/** A grant's name is `USER/ROLE`, both percent-encoded. */
type EntryKind = ObjectKind | `adopted-${ObjectKind}` | 'grant'

export class Ledger {
  readonly #role: string
  readonly #keys: ReadonlySet<string>
  readonly #grantsByUser = new Map<string, readonly string[]>()
  readonly owner: string
  readonly exists: boolean

  constructor({ roles }: AccessState, owner: string) {
    this.#role = `${ledgerRolePrefix}${owner}`
    this.#keys = new Set(roles.get(this.#role)?.map(({ key }) => key))
    this.exists = roles.has(this.#role)
    this.owner = owner
    for (const name of this.names('grant')) {
      const [user = '', role = ''] = name.split('/').map(decodeURIComponent)
      this.#grantsByUser.set(user, [...this.grantsOf(user), role])
    }
  }

  static listAll(state: AccessState): Ledger[] {
    const roles = [...state.roles.keys()].filter((role) => role.startsWith(ledgerRolePrefix))
    return roles.map((role) => new Ledger(state, role.slice(ledgerRolePrefix.length)))
  }

  has(kind: EntryKind, name: string): boolean {
    return this.#keys.has(keyOf(kind, name))
  }

  /** The roles that were declared for an adopted user. */
  grantsOf(user: string): readonly string[] {
    return this.#grantsByUser.get(user) ?? []
  }

  names(kind: EntryKind): string[] {
    const start = keyOf(kind, '')
    const names = [...this.#keys].filter((key) => key.startsWith(start)).map((key) => key.slice(start.length))
    return kind.endsWith('quota') ? names : names.map((name) => keyToBytes(name).toString())
  }

  create(): AccessCommand {
    return { case: 'authRoleAdd', value: { name: this.#role } }
  }

  /** Returns no command if the object is recorded already. */
  add(kind: EntryKind, name: string): AccessCommand[] {
    const perm = { permType: PermissionType.READ, key: keyOf(kind, name), rangeEnd: '' }
    return this.#keys.has(perm.key) ? [] : [{ case: 'authRoleGrantPermission', value: { name: this.#role, perm } }]
  }

  isEntry(command: AccessCommand): boolean {
    return command.case === 'authRoleGrantPermission' && command.value.name === this.#role
  }

  /** Returns no command if the object is not recorded. */
  remove(kind: EntryKind, name: string): AccessCommand[] {
    const value = { role: this.#role, key: keyOf(kind, name), rangeEnd: '' }
    return this.has(kind, name) ? [{ case: 'authRoleRevokePermission', value }] : []
  }

  /** Removes all entries of an object. */
  forget(kind: ObjectKind, name: string): AccessCommand[] {
    const grants = kind === 'user' ? this.grantsOf(name) : []
    return [
      ...grants.flatMap((role) => this.remove('grant', grantName(name, role))),
      ...this.remove(`adopted-${kind}`, name),
      ...this.remove(kind, name),
    ]
  }
}

export function grantName(user: string, role: string): string {
  return `${encodeURIComponent(user)}/${encodeURIComponent(role)}`
}

function keyOf(kind: EntryKind, name: string): string {
  return `keelson-declared/${kind}/${kind.endsWith('quota') ? name : keyFromBytes(Buffer.from(name))}`
}
