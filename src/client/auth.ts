/** Manages users, roles and permissions. */

import { keyToBytes } from '../base/bytes.ts'
import { PermissionType } from '../generated/authpb/auth.ts'
import { AuthService } from '../generated/etcdserverpb/auth.ts'
import { checkArgument, checkOptions, checkPassword, must, oneOf } from './arguments.ts'
import { type Bytes, type RangeOptions, rangeRules, wireRange } from './keys.ts'
import { type CallOptions, callRules } from './options.ts'
import type { Transport } from './transport.ts'

export type Access = 'read' | 'write' | 'readwrite'

export interface Permission {
  readonly access: Access
  readonly key: Buffer
  /** Empty for the single key. A zero byte selects every key from `key` on. */
  readonly rangeEnd: Buffer
}

export const permissionTypes = {
  read: PermissionType.READ,
  write: PermissionType.WRITE,
  readwrite: PermissionType.READWRITE,
} as const

const accesses: readonly Access[] = ['read', 'write', 'readwrite']

/** Manages users, roles and permissions, and turns authentication on or off. */
export class Auth {
  readonly #transport: Transport

  constructor(transport: Transport) {
    this.#transport = transport
  }

  async status(options: CallOptions = {}): Promise<{ readonly enabled: boolean; readonly authRevision: number }> {
    checkOptions('auth.status', options, callRules)
    const { enabled, authRevision } = await this.#transport.call(AuthService.methods.authStatus, {}, options)
    return { enabled, authRevision }
  }

  async enable(options: CallOptions = {}): Promise<void> {
    checkOptions('auth.enable', options, callRules)
    await this.#transport.call(AuthService.methods.authEnable, {}, options)
  }

  async disable(options: CallOptions = {}): Promise<void> {
    checkOptions('auth.disable', options, callRules)
    await this.#transport.call(AuthService.methods.authDisable, {}, options)
  }

  /** @param password undefined for a user who authenticates only by certificate */
  async addUser(name: string, password: string | undefined, options: CallOptions = {}): Promise<void> {
    checkOptions('auth.addUser', options, callRules)
    checkArgument('name', name, must.string)
    if (password !== undefined) checkPassword(password)
    const request = { name, password, options: { noPassword: password === undefined } }
    await this.#transport.call(AuthService.methods.userAdd, request, options)
  }

  async deleteUser(name: string, options: CallOptions = {}): Promise<void> {
    checkOptions('auth.deleteUser', options, callRules)
    checkArgument('name', name, must.string)
    await this.#transport.call(AuthService.methods.userDelete, { name }, options)
  }

  /** Fails for a user who was added without a password. After a change to an empty password, no password is accepted. */
  async changePassword(name: string, password: string, options: CallOptions = {}): Promise<void> {
    checkOptions('auth.changePassword', options, callRules)
    checkArgument('name', name, must.string)
    checkPassword(password)
    await this.#transport.call(AuthService.methods.userChangePassword, { name, password }, options)
  }

  async users(options: CallOptions = {}): Promise<readonly string[]> {
    checkOptions('auth.users', options, callRules)
    return (await this.#transport.call(AuthService.methods.userList, {}, options)).users
  }

  async rolesOf(name: string, options: CallOptions = {}): Promise<readonly string[]> {
    checkOptions('auth.rolesOf', options, callRules)
    checkArgument('name', name, must.string)
    return (await this.#transport.call(AuthService.methods.userGet, { name }, options)).roles
  }

  async grantRole(user: string, role: string, options: CallOptions = {}): Promise<void> {
    checkOptions('auth.grantRole', options, callRules)
    checkArgument('user', user, must.string)
    checkArgument('role', role, must.string)
    await this.#transport.call(AuthService.methods.userGrantRole, { user, role }, options)
  }

  async revokeRole(user: string, role: string, options: CallOptions = {}): Promise<void> {
    checkOptions('auth.revokeRole', options, callRules)
    checkArgument('user', user, must.string)
    checkArgument('role', role, must.string)
    await this.#transport.call(AuthService.methods.userRevokeRole, { name: user, role }, options)
  }

  async addRole(name: string, options: CallOptions = {}): Promise<void> {
    checkOptions('auth.addRole', options, callRules)
    checkArgument('name', name, must.string)
    await this.#transport.call(AuthService.methods.roleAdd, { name }, options)
  }

  async deleteRole(role: string, options: CallOptions = {}): Promise<void> {
    checkOptions('auth.deleteRole', options, callRules)
    checkArgument('role', role, must.string)
    await this.#transport.call(AuthService.methods.roleDelete, { role }, options)
  }

  async roles(options: CallOptions = {}): Promise<readonly string[]> {
    checkOptions('auth.roles', options, callRules)
    return (await this.#transport.call(AuthService.methods.roleList, {}, options)).roles
  }

  async permissionsOf(role: string, options: CallOptions = {}): Promise<readonly Permission[]> {
    checkOptions('auth.permissionsOf', options, callRules)
    checkArgument('role', role, must.string)
    const { perm } = await this.#transport.call(AuthService.methods.roleGet, { role }, options)
    return perm.flatMap(({ permType, key, rangeEnd }) => {
      const access = accesses.find((name) => permissionTypes[name] === permType)
      return access === undefined ? [] : [{ access, key: keyToBytes(key), rangeEnd: keyToBytes(rangeEnd) }]
    })
  }

  async grantPermission(
    role: string,
    access: Access,
    key: Bytes,
    options: RangeOptions & CallOptions = {},
  ): Promise<void> {
    checkOptions('auth.grantPermission', options, { ...rangeRules, ...callRules })
    checkArgument('role', role, must.string)
    checkArgument('access', access, oneOf(...accesses))
    const perm = { permType: permissionTypes[access], ...wireRange(key, options) }
    await this.#transport.call(AuthService.methods.roleGrantPermission, { name: role, perm }, options)
  }

  /** The key and range must exactly match the granted permission. */
  async revokePermission(role: string, key: Bytes, options: RangeOptions & CallOptions = {}): Promise<void> {
    checkOptions('auth.revokePermission', options, { ...rangeRules, ...callRules })
    checkArgument('role', role, must.string)
    const request = { role, ...wireRange(key, options) }
    await this.#transport.call(AuthService.methods.roleRevokePermission, request, options)
  }
}
