import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { type Permission, PermissionType } from '../../generated/authpb/auth.ts'
import { RowCounter } from '../../storage/engine/applied.ts'
import type { Engine, Row } from '../../storage/engine/engine.ts'
import { spaceKey } from '../../storage/engine/keyspace.ts'
import { maxKeyBytes, RowSealer } from '../../storage/engine/row-envelope.ts'
import { AuthStore, type Caller } from './auth-store.ts'

const hash = Buffer.from('$2a$10$hash').toString('base64')
const readwrite = (key: string, rangeEnd = ''): Permission => ({
  permType: PermissionType.READWRITE,
  key,
  rangeEnd,
})

function newStore(): AuthStore {
  return new AuthStore(new RowCounter())
}

function addUser(store: AuthStore, name: string, noPassword = false) {
  return store.addUser({ name, password: '', hashedPassword: noPassword ? '' : hash, options: { noPassword } })
}

/** Creates an enabled store with root and a user ann, whose role r may access `[a, c)`. */
function guarded(): AuthStore {
  const store = newStore()
  const done = [
    addUser(store, 'root'),
    store.grantRole('root', 'root'),
    addUser(store, 'ann'),
    store.addRole('r'),
    store.grantPermission('r', readwrite('a', 'c')),
    store.grantRole('ann', 'r'),
    store.enable(),
  ]
  assert.deepEqual(
    done.filter((failed) => failed !== undefined),
    [],
  )
  return store
}

function as(store: AuthStore, username: string): Caller {
  return { username, revision: store.revision }
}

test('a new store is disabled, at revision 1, and allows everything', () => {
  const store = newStore()
  assert.equal(store.enabled, false)
  assert.equal(store.revision, 1)
  assert.equal(store.checkRangeAccess(undefined, 'write', 'a'), undefined)
  assert.equal(store.checkAdmin(undefined), undefined)
})

test('enabling requires a root user with the root role, which need not exist as a role', () => {
  const store = newStore()
  assert.equal(store.enable(), 'RootUserNotExist')
  addUser(store, 'root', true)
  assert.equal(store.enable(), 'RootRoleNotExist')
  assert.equal(store.grantRole('root', 'root'), undefined)
  const { revision } = store
  assert.equal(store.enable(), undefined)
  assert.equal(store.enable(), undefined)
  assert.equal(store.revision, revision, 'enabling is no change of users')
  assert.equal(store.permissionsOf('root'), undefined)
  store.disable()
  assert.equal(store.revision, revision + 1)
  store.disable()
  assert.equal(store.revision, revision + 1)
})

test('the root user and role cannot be removed while authentication is enabled', () => {
  const store = guarded()
  assert.equal(store.deleteUser('root'), 'InvalidAuthManagement')
  assert.equal(store.deleteRole('root'), 'InvalidAuthManagement')
  assert.equal(store.revokeRole('root', 'root'), 'InvalidAuthManagement')
  store.disable()
  assert.equal(store.revokeRole('root', 'root'), undefined)
  assert.equal(store.deleteUser('root'), undefined)
})

test('users', () => {
  const store = newStore()
  assert.equal(addUser(store, ''), 'UserEmpty')
  assert.equal(addUser(store, 'a:b'), undefined)
  assert.equal(addUser(store, 'a:b'), 'UserAlreadyExist')
  assert.equal(store.user('a:b')?.password.toString(), '$2a$10$hash')
  assert.equal(store.addUser({ name: 'x', password: '', hashedPassword: '~', options: undefined }), 'NoPasswordUser')
  assert.equal(store.changePassword({ name: 'x', password: '', hashedPassword: hash }), 'UserNotFound')
  assert.equal(store.changePassword({ name: 'a:b', password: '', hashedPassword: '' }), undefined)
  assert.equal(store.user('a:b')?.password.length, 0)
  addUser(store, 'cert', true)
  assert.equal(store.changePassword({ name: 'cert', password: '', hashedPassword: hash }), undefined)
  assert.equal(store.user('cert')?.password.length, 0, 'who has no password gets none')
  assert.equal(store.deleteUser('x'), 'UserNotFound')
  addUser(store, '\u{1f600}')
  addUser(store, '\ufb00')
  assert.deepEqual(store.userNames(), ['a:b', 'cert', '\ufb00', '\u{1f600}'], 'in the order of their bytes')
})

test('roles are granted to and revoked from users', () => {
  const store = newStore()
  addUser(store, 'ann')
  for (const role of ['c', 'a', 'b']) store.addRole(role)
  assert.equal(store.addRole('a'), 'RoleAlreadyExist')
  assert.equal(store.addRole(''), 'RoleEmpty')
  assert.equal(store.grantRole('bob', 'a'), 'UserNotFound')
  assert.equal(store.grantRole('ann', 'x'), 'RoleNotFound')
  for (const role of ['c', 'a', 'b']) assert.equal(store.grantRole('ann', role), undefined)
  const { revision } = store
  assert.equal(store.grantRole('ann', 'a'), undefined)
  assert.equal(store.revision, revision, 'granted already')
  assert.deepEqual(store.user('ann')?.roles, ['a', 'b', 'c'])
  assert.equal(store.revokeRole('ann', 'x'), 'RoleNotGranted')
  assert.equal(store.revokeRole('ann', 'b'), undefined)
  assert.equal(store.deleteRole('a'), undefined)
  assert.equal(store.deleteRole('a'), 'RoleNotFound')
  assert.deepEqual(store.user('ann')?.roles, ['c'])
  assert.ok(store.hasRole('ann', 'c') && !store.hasRole('ann', 'a') && !store.hasRole('bob', 'c'))
  assert.deepEqual(store.roleNames(), ['b', 'c'])
  for (const role of ['\u{1f600}', 'd', '\ufb00']) {
    store.addRole(role)
    store.grantRole('ann', role)
  }
  assert.deepEqual(store.user('ann')?.roles, ['c', 'd', '\ufb00', '\u{1f600}'], 'in the order of their bytes')
})

test('permissions are sorted by key', () => {
  const store = newStore()
  store.addRole('r')
  assert.equal(store.grantPermission('r', undefined), 'PermissionNotGiven')
  assert.equal(store.grantPermission('x', readwrite('b', 'a')), 'InvalidAuthManagement')
  assert.equal(store.grantPermission('x', readwrite('a')), 'RoleNotFound')
  for (const [key, rangeEnd] of [
    ['b', 'd'],
    ['a', ''],
    ['b', 'c'],
    ['b', 'd'],
  ] as const) {
    assert.equal(store.grantPermission('r', { permType: PermissionType.READ, key, rangeEnd }), undefined)
  }
  store.grantPermission('r', readwrite('b', 'd'))
  const held = store.permissionsOf('r')?.map(({ permType, key, rangeEnd }) => [permType, key, rangeEnd])
  assert.deepEqual(held, [
    [0, 'a', ''],
    [2, 'b', 'd'],
    [0, 'b', 'c'],
  ])
  assert.equal(store.revokePermission('r', { key: 'b', rangeEnd: '' }), 'PermissionNotGranted')
  assert.equal(store.revokePermission('x', { key: 'b', rangeEnd: 'c' }), 'RoleNotFound')
  assert.equal(store.revokePermission('r', { key: 'b', rangeEnd: 'c' }), undefined)
  assert.equal(store.permissionsOf('r')?.length, 2)
  store.addRole('root')
  assert.deepEqual(store.permissionsOf('root'), [readwrite('', '\0')])
})

test('a permission for the same range is added, not replaced, if another permission starts at its key', () => {
  const { READ, WRITE } = PermissionType
  const grantAll = (several?: boolean): unknown => {
    const store = newStore()
    store.addRole('r')
    for (const [permType, rangeEnd] of [
      [READ, ''],
      [READ, 'c'],
      [WRITE, 'c'],
      [WRITE, ''],
    ] as const) {
      store.grantPermission('r', { permType, key: 'a', rangeEnd }, several)
    }
    return store.permissionsOf('r')?.map(({ permType, rangeEnd }) => [permType, rangeEnd])
  }
  assert.deepEqual(grantAll(), [
    [WRITE, ''],
    [READ, 'c'],
    [WRITE, 'c'],
  ])
  assert.deepEqual(grantAll(false), [
    [WRITE, ''],
    [WRITE, 'c'],
  ])
})

test('while a member is at protocol level 0, a permission replaces all imported permissions for its range', () => {
  const { READ, WRITE, READWRITE } = PermissionType
  const store = newStore()
  store.addRole('r')
  const grant = (permType: PermissionType, rangeEnd: string, several: boolean): unknown =>
    store.grantPermission('r', { permType, key: 'a', rangeEnd }, several)
  grant(READ, '', true)
  grant(READ, 'c', true)
  grant(WRITE, 'c', true)
  grant(READWRITE, 'c', false)
  assert.deepEqual(
    store.permissionsOf('r')?.map(({ permType, rangeEnd }) => [permType, rangeEnd]),
    [
      [READ, ''],
      [READWRITE, 'c'],
      [READWRITE, 'c'],
    ],
  )
})

test('key access for anonymous, known, unknown and root callers', () => {
  const store = guarded()
  assert.equal(store.checkRangeAccess(undefined, 'read', 'a'), 'UserEmpty')
  assert.equal(store.checkRangeAccess(as(store, 'ann'), 'read', 'a'), undefined)
  assert.equal(store.checkRangeAccess(as(store, 'ann'), 'write', 'a', 'c'), undefined)
  assert.equal(store.checkRangeAccess(as(store, 'ann'), 'write', 'a', 'd'), 'PermissionDenied')
  assert.equal(store.checkRangeAccess(as(store, 'bob'), 'read', 'a'), 'PermissionDenied')
  assert.equal(store.checkRangeAccess(as(store, ''), 'read', 'a'), 'PermissionDenied')
  assert.equal(store.checkRangeAccess(as(store, 'root'), 'write', 'z', '\0'), undefined)
})

test('an identity from before a change is stale for key access, but not for admin checks', () => {
  const store = guarded()
  const ann = as(store, 'ann')
  const root = as(store, 'root')
  store.addRole('another')
  assert.equal(store.checkRangeAccess(ann, 'read', 'a'), 'AuthOldRevision')
  assert.equal(store.checkRangeAccess(root, 'read', 'a'), 'AuthOldRevision')
  assert.equal(store.checkAdmin(root), undefined)
  assert.equal(store.checkRangeAccess({ username: 'ann', revision: 0 }, 'read', 'a'), 'UserEmpty')
})

test('who rules', () => {
  const store = guarded()
  assert.equal(store.checkAdmin(undefined), 'UserEmpty')
  assert.equal(store.checkAdmin(as(store, '')), 'UserEmpty')
  assert.equal(store.checkAdmin(as(store, 'bob')), 'UserNotFound')
  assert.equal(store.checkAdmin(as(store, 'ann')), 'PermissionDenied')
  store.grantRole('ann', 'root')
  assert.equal(store.checkAdmin(as(store, 'ann')), undefined)
})

test('grants and revocations take effect immediately', () => {
  const store = guarded()
  const may = (key: string) => store.checkRangeAccess(as(store, 'ann'), 'write', key) === undefined
  assert.ok(may('a') && !may('x'))
  store.grantPermission('r', readwrite('x'))
  assert.ok(may('x'))
  store.revokePermission('r', { key: 'a', rangeEnd: 'c' })
  assert.ok(!may('a') && may('x'))
  store.deleteRole('r')
  assert.ok(!may('x'))
})

/** Returns all observable state of a store. */
function picture(store: AuthStore): unknown {
  return {
    enabled: store.enabled,
    revision: store.revision,
    users: store.userNames().map((name) => store.user(name)),
    roles: store.roleNames().map((name) => [name, store.permissionsOf(name)]),
  }
}

/** Longer than the engine's key limit. Logs from earlier builds contain such names. */
const tooLong = 'n'.repeat(maxKeyBytes)
const names = fc.constantFrom('root', 'ann', 'bob', 'ünïcode', 'r', tooLong, `${tooLong}n`)
const permissions = fc
  .tuple(fc.constantFrom(0, 1, 2), fc.constantFrom('a', 'b', '\xff'), fc.constantFrom('', 'c', '\0', 'a'))
  .map(([permType, key, rangeEnd]): Permission => ({ permType, key, rangeEnd }))
const changes: fc.Arbitrary<(store: AuthStore) => unknown> = fc.oneof(
  fc.tuple(names, fc.boolean()).map(
    ([name, none]) =>
      (store: AuthStore) =>
        addUser(store, name, none),
  ),
  names.map((name) => (store: AuthStore) => store.deleteUser(name)),
  names.map((name) => (store: AuthStore) => store.addRole(name)),
  names.map((name) => (store: AuthStore) => store.deleteRole(name)),
  fc.tuple(names, names).map(
    ([name, role]) =>
      (store: AuthStore) =>
        store.grantRole(name, role),
  ),
  fc.tuple(names, names).map(
    ([name, role]) =>
      (store: AuthStore) =>
        store.revokeRole(name, role),
  ),
  fc.tuple(names, permissions).map(
    ([role, one]) =>
      (store: AuthStore) =>
        store.grantPermission(role, one),
  ),
  fc.tuple(names, permissions).map(
    ([role, one]) =>
      (store: AuthStore) =>
        store.revokePermission(role, one),
  ),
  fc.constant((store: AuthStore) => store.enable()),
  fc.constant((store: AuthStore) => store.disable()),
)

function scannable(rows: readonly Row[]): Pick<Engine, 'scan'> {
  return {
    async *scan({ from, to }) {
      yield rows.filter(({ key }) => from.compare(key) <= 0 && key.compare(to) < 0)
    },
  }
}

test('the written rows restore the whole store, with exact row counts', async () => {
  await fc.assert(
    fc.property(fc.array(changes, { maxLength: 40 }), async (steps) => {
      const rows = new Map<string, Row>()
      const counts = new RowCounter()
      const store = new AuthStore(counts)
      const sealer = new RowSealer()
      for (const step of steps) {
        step(store)
        for (const { key, value } of store.takeOps()) {
          assert.doesNotThrow(() => sealer.seal(key, value ?? Buffer.alloc(0)))
          if (value === undefined) rows.delete(key.toString('latin1'))
          else rows.set(key.toString('latin1'), { key, value })
        }
      }
      const recounted = new RowCounter()
      const restored = new AuthStore(recounted)
      await restored.restore(scannable([...rows.values()]))
      assert.deepEqual(picture(restored), picture(store))
      assert.deepEqual(recounted.toRowCounts(), counts.toRowCounts())
    }),
    { numRuns: 200 },
  )
})

test('a row key that only the memory engine accepts is migrated to one that every engine accepts', async () => {
  const store = newStore()
  store.addRole(tooLong)
  const [written] = store.takeOps()
  const key = spaceKey('roles', Buffer.from(tooLong))
  const restored = new AuthStore(new RowCounter())
  await restored.restore(scannable([{ key, value: written?.value ?? assert.fail('a role has a row') }]))
  assert.deepEqual(restored.takeOps(), [{ key, value: undefined }, written])
  assert.deepEqual(restored.roleNames(), [tooLong])
})
