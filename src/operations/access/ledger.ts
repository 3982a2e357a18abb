/**
 * Records which users, roles and quotas a declaration has created, so that it removes only those.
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

export class Ledger {
  readonly #role: string
  readonly #keys: ReadonlySet<string>
  readonly exists: boolean

  constructor({ roles }: AccessState, owner: string) {
    this.#role = `${ledgerRolePrefix}${owner}`
    this.#keys = new Set(roles.get(this.#role)?.map(({ key }) => key))
    this.exists = roles.has(this.#role)
  }

  names(kind: ObjectKind): string[] {
    const start = keyOf(kind, '')
    const names = [...this.#keys].filter((key) => key.startsWith(start)).map((key) => key.slice(start.length))
    return kind === 'quota' ? names : names.map((name) => keyToBytes(name).toString())
  }

  create(): AccessCommand {
    return { case: 'authRoleAdd', value: { name: this.#role } }
  }

  /** Returns no command if the object is recorded already. */
  add(kind: ObjectKind, name: string): AccessCommand[] {
    const perm = { permType: PermissionType.READ, key: keyOf(kind, name), rangeEnd: '' }
    return this.#keys.has(perm.key) ? [] : [{ case: 'authRoleGrantPermission', value: { name: this.#role, perm } }]
  }

  isEntry(command: AccessCommand): boolean {
    return command.case === 'authRoleGrantPermission' && command.value.name === this.#role
  }

  remove(kind: ObjectKind, name: string): AccessCommand {
    return { case: 'authRoleRevokePermission', value: { role: this.#role, key: keyOf(kind, name), rangeEnd: '' } }
  }
}

function keyOf(kind: ObjectKind, name: string): string {
  return `keelson-declared/${kind}/${kind === 'quota' ? name : keyFromBytes(Buffer.from(name))}`
}
