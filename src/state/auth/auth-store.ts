/**
 * The replicated auth state: users, roles, permissions, and whether authentication is enabled.
 *
 *   space          key                  row
 *   users          name, UTF-8          authpb.User
 *   roles          name, UTF-8          authpb.Role
 *   authSettings   enabled | revision   empty while authentication is on, absent while it is off | u64be
 *
 * The revision counts changes, starting at 1. A caller that was authenticated at an older revision must be checked
 * again. An invalid change fails without effect, identically on every member.
 */

import { createHash } from 'node:crypto'
import { assert } from '../../base/assert.ts'
import { openEnd } from '../../base/bytes.ts'
import { goSort } from '../../base/go-sort.ts'
import { type Permission, PermissionType, Role, User } from '../../generated/authpb/auth.ts'
import type { AuthUserAddRequest, AuthUserChangePasswordRequest } from '../../generated/etcdserverpb/auth.ts'
import type { SourceAuth } from '../../generated/keelson/replica.ts'
import type { Reason } from '../../rules/errors.ts'
import type { RowCounter } from '../../storage/engine/applied.ts'
import type { Engine, Row, WriteOp } from '../../storage/engine/engine.ts'
import { keyWithoutPrefix, spaceKey, spaceRange } from '../../storage/engine/keyspace.ts'
import { maxKeyBytes } from '../../storage/engine/row-envelope.ts'
import { Grants, isGrantable, type Range } from './grants.ts'
import { MeasuredMap } from './measured-map.ts'

/** A request's caller, and the auth revision at which it was identified. */
export interface Caller {
  /** Not necessarily an existing user, because a certificate's common name can be anything, or empty. */
  readonly username: string
  /** The auth store's revision when the caller was identified. */
  readonly revision: number
}

/** The name of the user and the role that have all permissions. */
export const rootName = 'root'

/** Access to all keys, which `RoleGet` reports for the root role. */
const rootPermission: Permission = { permType: PermissionType.READWRITE, key: '', rangeEnd: '\0' }

const firstRevision = 1

export class AuthStore {
  readonly #counts: RowCounter
  readonly #users = new MeasuredMap<User>(({ roles }) => roles)
  readonly #roles = new MeasuredMap<Role>((role) => role.keyPermission.flatMap(({ key, rangeEnd }) => [key, rangeEnd]))
  /** A cache of merged permissions per user, cleared on every change. */
  readonly #grants = new Map<string, Grants>()
  #enabled = false
  #revision = firstRevision
  #revisionStored = false
  #ops: WriteOp[] = []

  /** @param counts updated for each row that is added or removed */
  constructor(counts: RowCounter) {
    this.#counts = counts
  }

  /** Stands for users and roles that cannot be read. Authentication may be on, so it admits no caller. */
  static denyingAll(counts: RowCounter): AuthStore {
    const store = new AuthStore(counts)
    store.#enabled = true
    return store
  }

  /** True if requests must be authenticated. */
  get enabled(): boolean {
    return this.#enabled
  }

  /** Increases with each change to users or roles. */
  get revision(): number {
    return this.#revision
  }

  // --- Permission checks ---

  /** Returns the reason to deny `access` to the range, or undefined to allow it. An undefined `caller` is anonymous. */
  checkRangeAccess(
    caller: Caller | undefined,
    access: 'read' | 'write',
    key: string,
    rangeEnd: string = '',
  ): Reason | undefined {
    const grants = this.grantsFor(caller)
    if (typeof grants !== 'object') return grants
    return grants.allow(access, key, rangeEnd) ? undefined : 'PermissionDenied'
  }

  /** Returns the caller's permissions, undefined if it may access every key, or a reason if it is denied. */
  grantsFor(caller: Caller | undefined): Grants | Reason | undefined {
    if (!this.#enabled) return undefined
    if (caller === undefined || caller.revision === 0) return 'UserEmpty'
    if (caller.revision < this.#revision) return 'AuthOldRevision'
    const user = this.#users.get(caller.username)
    if (user === undefined) return 'PermissionDenied'
    return user.roles.includes(rootName) ? undefined : this.#cachedGrants(user, caller.username)
  }

  /** Returns the sorted ranges that `caller` may read, or the reason why the request is denied. */
  readable(caller: Caller | undefined): readonly Range[] | Reason {
    const rejection = this.checkRangeAccess(caller, 'read', openEnd, openEnd)
    if (rejection === undefined) return [{ from: openEnd, to: undefined }]
    if (rejection !== 'PermissionDenied' || caller === undefined) return rejection
    const user = this.#users.get(caller.username)
    return user === undefined ? rejection : this.#cachedGrants(user, caller.username).readable
  }

  /** Returns the reason if `caller` is not an admin. As in etcd, an old auth revision is accepted. */
  checkAdmin(caller: Caller | undefined): Reason | undefined {
    if (!this.#enabled) return undefined
    if (caller === undefined || caller.username === '') return 'UserEmpty'
    const user = this.#users.get(caller.username)
    if (user === undefined) return 'UserNotFound'
    return user.roles.includes(rootName) ? undefined : 'PermissionDenied'
  }

  #cachedGrants(user: User, name: string): Grants {
    let grants = this.#grants.get(name)
    if (grants === undefined) {
      grants = new Grants(user.roles.flatMap((role) => this.#roles.get(role)?.keyPermission ?? []))
      this.#grants.set(name, grants)
    }
    return grants
  }

  // --- Queries ---

  user(name: string): User | undefined {
    return this.#users.get(name)
  }

  /** Returns the names in byte order. */
  userNames(): string[] {
    return sortByBytes(this.#users.keys())
  }

  roleNames(): string[] {
    return sortByBytes(this.#roles.keys())
  }

  /** Returns a role's permissions sorted by key, or undefined if the role does not exist. */
  permissionsOf(role: string): readonly Permission[] | undefined {
    const found = this.#roles.get(role)
    return found !== undefined && role === rootName ? [rootPermission] : found?.keyPermission
  }

  hasRole(user: string, role: string): boolean {
    return this.#users.get(user)?.roles.includes(role) ?? false
  }

  // --- Changes: each returns its failure reason, if any ---

  /** Requires a root user with the root role. Does nothing if authentication is already enabled. */
  enable(): Reason | undefined {
    if (this.#enabled) return undefined
    const root = this.#users.get(rootName)
    if (root === undefined) return 'RootUserNotExist'
    if (!root.roles.includes(rootName)) return 'RootRoleNotExist'
    this.#setEnabled(true)
    return undefined
  }

  disable(): void {
    if (!this.#enabled) return
    this.#setEnabled(false)
    this.#bumpRevision()
  }

  /** The request carries only a hash, never the password itself. */
  addUser({ name, options, hashedPassword }: AuthUserAddRequest): Reason | undefined {
    if (name === '') return 'UserEmpty'
    if (this.#users.has(name)) return 'UserAlreadyExist'
    const noPassword = options?.noPassword ?? false
    const password = noPassword ? Buffer.alloc(0) : parseHash(hashedPassword)
    if (password === undefined) return 'NoPasswordUser'
    this.#counts.add('users', 1)
    this.#putUser(name, { name: Buffer.from(name), password, roles: [], options: { noPassword } })
    this.#bumpRevision()
    return undefined
  }

  deleteUser(name: string): Reason | undefined {
    if (this.#enabled && name === rootName) return 'InvalidAuthManagement'
    if (!this.#users.delete(name)) return 'UserNotFound'
    this.#counts.add('users', -1)
    this.#ops.push({ key: nameKey('users', name), value: undefined })
    this.#bumpRevision()
    return undefined
  }

  changePassword({ name, hashedPassword }: AuthUserChangePasswordRequest): Reason | undefined {
    const user = this.#users.get(name)
    if (user === undefined) return 'UserNotFound'
    const password = user.options?.noPassword ? Buffer.alloc(0) : parseHash(hashedPassword)
    if (password === undefined) return 'NoPasswordUser'
    this.#putUser(name, { ...user, password })
    this.#bumpRevision()
    return undefined
  }

  /** The root role can be granted even if it does not exist. */
  grantRole(name: string, role: string): Reason | undefined {
    const user = this.#users.get(name)
    if (user === undefined) return 'UserNotFound'
    if (role !== rootName && !this.#roles.has(role)) return 'RoleNotFound'
    if (user.roles.includes(role)) return undefined
    this.#putUser(name, { ...user, roles: withRole(user.roles, role) })
    this.#bumpRevision()
    return undefined
  }

  revokeRole(name: string, role: string): Reason | undefined {
    if (this.#enabled && name === rootName && role === rootName) return 'InvalidAuthManagement'
    const user = this.#users.get(name)
    if (user === undefined) return 'UserNotFound'
    if (!user.roles.includes(role)) return 'RoleNotGranted'
    this.#putUser(name, { ...user, roles: user.roles.filter((held) => held !== role) })
    this.#bumpRevision()
    return undefined
  }

  addRole(name: string): Reason | undefined {
    if (name === '') return 'RoleEmpty'
    if (this.#roles.has(name)) return 'RoleAlreadyExist'
    this.#counts.add('roles', 1)
    this.#putRole(name, [])
    this.#bumpRevision()
    return undefined
  }

  /** Also revokes the role from all users. */
  deleteRole(name: string): Reason | undefined {
    if (this.#enabled && name === rootName) return 'InvalidAuthManagement'
    if (!this.#roles.delete(name)) return 'RoleNotFound'
    this.#counts.add('roles', -1)
    this.#ops.push({ key: nameKey('roles', name), value: undefined })
    for (const [holder, user] of this.#users) {
      if (!user.roles.includes(name)) continue
      this.#putUser(holder, { ...user, roles: user.roles.filter((held) => held !== name) })
    }
    this.#bumpRevision()
    return undefined
  }

  /**
   * @param allowSameRange whether a role may have several permissions for the same range. False below
   * `ProtocolLevel.RepeatedPermissions`.
   */
  grantPermission(name: string, permission: Permission | undefined, allowSameRange = true): Reason | undefined {
    if (permission === undefined) return 'PermissionNotGiven'
    if (!isGrantable(permission)) return 'InvalidAuthManagement'
    const role = this.#roles.get(name)
    if (role === undefined) return 'RoleNotFound'
    this.#putRole(name, (allowSameRange ? withPermission : withOnlyPermission)(role.keyPermission, permission))
    this.#bumpRevision()
    return undefined
  }

  /** The key and range must match the granted ones exactly. */
  revokePermission(name: string, range: Pick<Permission, 'key' | 'rangeEnd'>): Reason | undefined {
    const role = this.#roles.get(name)
    if (role === undefined) return 'RoleNotFound'
    const isSame = sameRange(range)
    if (!role.keyPermission.some(isSame)) return 'PermissionNotGranted'
    this.#putRole(
      name,
      role.keyPermission.filter((each) => !isSame(each)),
    )
    this.#bumpRevision()
    return undefined
  }

  /**
   * Replaces everything with another cluster's users, roles and settings.
   * @returns the users who were deleted or whose password changed
   */
  replace({ enabled, revision, users, roles }: SourceAuth): string[] {
    const newUsers = new Map(users.map((user) => [user.name.toString(), user]))
    const outdated = [...this.#users].filter(([name, { password }]) => !newUsers.get(name)?.password.equals(password))
    for (const [space, rows] of [['users', this.#users] as const, ['roles', this.#roles] as const]) {
      for (const name of [...rows.keys()]) {
        rows.delete(name)
        this.#counts.add(space, -1)
        this.#ops.push({ key: nameKey(space, name), value: undefined })
      }
    }
    for (const [name, user] of newUsers) this.#putUser(name, user)
    for (const { name, keyPermission } of roles) this.#putRole(name.toString(), keyPermission)
    this.#counts.add('users', newUsers.size)
    this.#counts.add('roles', roles.length)
    if (enabled !== this.#enabled) this.#setEnabled(enabled)
    this.#setRevision(revision)
    return outdated.map(([name]) => name)
  }

  // --- Persistence ---

  /** Returns the writes since the last call, to be stored in the same batch as the applied index. */
  takeOps(): WriteOp[] {
    const ops = this.#ops
    this.#ops = []
    return ops
  }

  /** Loads all rows into an empty store. */
  async restore(engine: Pick<Engine, 'scan'>): Promise<void> {
    assert(this.#users.size === 0 && this.#roles.size === 0, 'users and roles are restored once', this.#users.size)
    for await (const rows of engine.scan(spaceRange('users'))) {
      for (const row of rows) {
        const user = User.decode(row.value)
        this.#users.set(user.name.toString(), user)
        this.#moveIfTooLong(row, nameKey('users', user.name))
      }
      this.#counts.add('users', rows.length)
    }
    for await (const rows of engine.scan(spaceRange('roles'))) {
      for (const row of rows) {
        const role = Role.decode(row.value)
        this.#roles.set(role.name.toString(), role)
        this.#moveIfTooLong(row, nameKey('roles', role.name))
      }
      this.#counts.add('roles', rows.length)
    }
    for await (const rows of engine.scan(spaceRange('authSettings'))) {
      for (const { key, value } of rows) this.#restoreSetting(keyWithoutPrefix('authSettings', key), value)
      this.#counts.add('authSettings', rows.length)
    }
  }

  /**
   * Moves a row with an oversized key to `to`. Earlier builds of the memory engine stored such keys, but RocksDB
   * cannot.
   */
  #moveIfTooLong({ key, value }: Row, to: Buffer): void {
    if (key.length > maxKeyBytes) this.#ops.push({ key, value: undefined }, { key: to, value })
  }

  #restoreSetting(name: string, value: Buffer): void {
    if (name === 'enabled') this.#enabled = true
    else if (name === 'revision') {
      this.#revision = Number(value.readBigUInt64BE(0))
      this.#revisionStored = true
    } else assert(false, 'the auth setting is known to this version', name)
  }

  /** The estimated heap size of all users and roles. */
  get heapBytes(): number {
    return this.#users.heapBytes + this.#roles.heapBytes
  }

  #setEnabled(enabled: boolean): void {
    this.#enabled = enabled
    this.#counts.add('authSettings', enabled ? 1 : -1)
    this.#ops.push({ key: enabledKey, value: enabled ? Buffer.alloc(0) : undefined })
  }

  #bumpRevision(): void {
    this.#setRevision(this.#revision + 1)
  }

  #setRevision(revision: number): void {
    this.#revision = revision
    this.#grants.clear()
    const value = Buffer.allocUnsafe(8)
    value.writeBigUInt64BE(BigInt(this.#revision))
    if (!this.#revisionStored) this.#counts.add('authSettings', 1)
    this.#revisionStored = true
    this.#ops.push({ key: revisionKey, value })
  }

  #putUser(name: string, user: User): void {
    this.#users.set(name, user)
    this.#ops.push({ key: nameKey('users', name), value: User.encode(user) })
  }

  #putRole(name: string, keyPermission: readonly Permission[]): void {
    const role = { name: Buffer.from(name), keyPermission }
    this.#roles.set(name, role)
    this.#ops.push({ key: nameKey('roles', name), value: Role.encode(role) })
  }
}

const enabledKey = spaceKey('authSettings', 'enabled')
const revisionKey = spaceKey('authSettings', 'revision')

/**
 * Returns the row key for a name, which normally contains the name itself. Logs from earlier builds contain names that
 * are too long for a key. Their key is the byte 0xff, which never occurs in UTF-8, followed by the name's SHA-256.
 */
function nameKey(space: 'users' | 'roles', name: string | Buffer): Buffer {
  const bytes = Buffer.from(name)
  if (bytes.length < maxKeyBytes) return spaceKey(space, bytes)
  return spaceKey(space, Buffer.concat([Buffer.of(0xff), createHash('sha256').update(bytes).digest()]))
}

/** Sorts by UTF-8 bytes, as Go sorts strings. */
function sortByBytes(names: Iterable<string>): string[] {
  const bytes = Array.from(names, (name) => Buffer.from(name).toString('latin1'))
  return bytes.sort().map((name) => Buffer.from(name, 'latin1').toString())
}

/** Inserts a role, keeping the byte order. */
function withRole(roles: readonly string[], role: string): string[] {
  const bytes = Buffer.from(role)
  let low = 0
  let high = roles.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (Buffer.compare(Buffer.from(roles[middle] as string), bytes) < 0) low = middle + 1
    else high = middle
  }
  return roles.toSpliced(low, 0, role)
}

/** Decodes a hash from padded base64, or returns undefined if it is invalid. An empty hash matches no password. */
function parseHash(base64: string): Buffer | undefined {
  const isBase64 = /^(?:[A-Za-z\d+/]{4})*(?:[A-Za-z\d+/]{2}==|[A-Za-z\d+/]{3}=)?$/.test(base64)
  return isBase64 ? Buffer.from(base64, 'base64') : undefined
}

/**
 * Adds a permission as etcd does, including the resulting order. Only the first existing permission with the same key
 * is examined, and it is replaced if its range is the same. Otherwise the new permission is added, and both apply.
 * The member that serves a grant then removes the surplus access: see `permission-grants.ts`.
 */
function withPermission(held: readonly Permission[], permission: Permission): Permission[] {
  const at = held.findIndex(({ key }) => key === permission.key)
  const first = held[at]
  if (first !== undefined && sameRange(permission)(first)) return held.with(at, permission)
  const all = [...held, permission]
  goSort(all, (a, b) => a.key < b.key)
  return all
}

/** Replaces every permission for the same range. Data imported from etcd may contain several. */
function withOnlyPermission(held: readonly Permission[], permission: Permission): Permission[] {
  const isSame = sameRange(permission)
  if (held.some(isSame)) return held.map((each) => (isSame(each) ? permission : each))
  const next = held.findIndex(({ key }) => key > permission.key)
  return held.toSpliced(next < 0 ? held.length : next, 0, permission)
}

function sameRange(range: Pick<Permission, 'key' | 'rangeEnd'>): (each: Permission) => boolean {
  return ({ key, rangeEnd }) => key === range.key && rangeEnd === range.rangeEnd
}
