import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PermissionType } from '../../generated/authpb/auth.ts'
import { PutRequest, TxnRequest, type TxnRequestInit } from '../../generated/etcdserverpb/kv.ts'
import type { Command } from '../../generated/keelson/raft.ts'
import { checkCommandPermission } from '../../server/member/state/command-table.ts'
import { RowCounter } from '../../storage/engine/applied.ts'
import { Leases } from '../lease/leases.ts'
import { AuthStore } from './auth-store.ts'
import type { Grants } from './grants.ts'
import { checkLeasePermission, type PermissionContext } from './permission-checks.ts'

type Request = NonNullable<Command['request']>

/**
 * Ann may read `r*`, write `w*`, and do both on `b*`. Lease 1 has keys that she may write, and lease 2 has one that she
 * may not.
 */
function scene() {
  const auth = new AuthStore(new RowCounter())
  const noPassword = { password: '', hashedPassword: '', options: { noPassword: true } }
  for (const name of ['root', 'ann']) auth.addUser({ name, ...noPassword })
  auth.grantRole('root', 'root')
  auth.addRole('role')
  auth.grantRole('ann', 'role')
  auth.grantPermission('role', { permType: PermissionType.READ, key: 'r', rangeEnd: 's' })
  auth.grantPermission('role', { permType: PermissionType.WRITE, key: 'w', rangeEnd: 'x' })
  auth.grantPermission('role', { permType: PermissionType.READWRITE, key: 'b', rangeEnd: 'c' })
  auth.enable()
  const leases = new Leases(new RowCounter())
  for (const [id, keys] of [
    [1n, ['b1', 'w1']],
    [2n, ['b1', 'z']],
  ] as const) {
    leases.grant({ id, ttlSeconds: 60 })
    for (const key of keys) leases.attach(id, key)
  }
  const rules: PermissionContext = { auth, leases }
  const as = (username: string) => ({ username, revision: auth.revision })
  return { rules, leases, as, ann: (request: Request) => checkCommandPermission(rules, as('ann'), request) }
}

const put = (fields: Parameters<typeof PutRequest.create>[0]): Request => ({
  case: 'put',
  value: PutRequest.create(fields),
})
const txn = (fields: TxnRequestInit): Request => ({ case: 'txn', value: TxnRequest.create(fields) })

test('a put needs write permission, and with prev_kv also read permission', () => {
  const { ann } = scene()
  assert.equal(ann(put({ key: 'w1' })), undefined)
  assert.equal(ann(put({ key: 'r1' })), 'PermissionDenied')
  assert.equal(ann(put({ key: 'w1', prevKv: true })), 'PermissionDenied')
  assert.equal(ann(put({ key: 'b1', prevKv: true })), undefined)
})

test("attaching a key to a lease needs write permission on the lease's other keys", () => {
  const { ann, rules, as } = scene()
  assert.equal(ann(put({ key: 'w1', lease: 1n })), undefined)
  assert.equal(ann(put({ key: 'w1', lease: 2n })), 'PermissionDenied')
  assert.equal(ann(put({ key: 'w1', lease: 3n })), undefined, 'whether the lease is there is not the question here')
  assert.equal(checkCommandPermission(rules, as('root'), put({ key: 'w1', lease: 2n })), undefined)
})

test('a delete needs write permission on the whole range, and with prev_kv also read permission', () => {
  const { ann } = scene()
  const remove = (key: string, rangeEnd: string, prevKv = false) =>
    ann({ case: 'deleteRange', value: { key, rangeEnd, prevKv } })
  assert.equal(remove('w', 'x'), undefined)
  assert.equal(remove('w', 'y'), 'PermissionDenied')
  assert.equal(remove('w', 'x', true), 'PermissionDenied')
  assert.equal(remove('b', 'c', true), undefined)
})

const allowed = { request: { case: 'requestPut', value: { key: 'w1' } } } as const
const denied = { request: { case: 'requestPut', value: { key: 'r1' } } } as const
const deniedRange = { request: { case: 'requestRange', value: { key: 'w1' } } } as const
const deniedDelete = { request: { case: 'requestDeleteRange', value: { key: 'b1', rangeEnd: 'z' } } } as const

test('a transaction needs permission for its compares, both branches, and nested transactions', () => {
  const { ann } = scene()
  assert.equal(ann(txn({ compare: [{ key: 'r1' }], success: [allowed], failure: [allowed] })), undefined)
  assert.equal(ann(txn({ compare: [{ key: 'r', rangeEnd: 't' }], success: [allowed] })), 'PermissionDenied')
  for (const op of [denied, deniedRange, deniedDelete]) {
    assert.equal(ann(txn({ success: [allowed, op] })), 'PermissionDenied')
    assert.equal(ann(txn({ failure: [op] })), 'PermissionDenied')
    const nested = { request: { case: 'requestTxn', value: { failure: [op] } } } as const
    assert.equal(ann(txn({ success: [nested] })), 'PermissionDenied')
  }
  assert.equal(ann(txn({ success: [{}] })), undefined)
})

test('revoking a lease needs write permission on its keys', () => {
  const { ann, rules, as } = scene()
  assert.equal(ann({ case: 'leaseRevoke', value: { id: 1n } }), undefined)
  assert.equal(ann({ case: 'leaseRevoke', value: { id: 2n } }), 'PermissionDenied')
  assert.equal(checkLeasePermission(rules, as('ann'), 1n, 'read'), 'PermissionDenied')
  assert.equal(checkLeasePermission(rules, as('root'), 2n, 'read'), undefined)
  // Root is allowed even with an old auth revision.
  assert.equal(checkLeasePermission(rules, { username: 'root', revision: 1 }, 2n, 'write'), undefined)
  assert.equal(checkLeasePermission(rules, { username: 'ann', revision: 1 }, 1n, 'write'), 'AuthOldRevision')
  assert.equal(checkLeasePermission(rules, undefined, 1n, 'write'), 'UserEmpty')
})

test('only root may change users and roles, and internal commands need no permission', () => {
  const { ann, rules, as } = scene()
  const add: Request = { case: 'authRoleAdd', value: { name: 'x' } }
  assert.equal(ann(add), 'PermissionDenied')
  assert.equal(checkCommandPermission(rules, undefined, add), 'UserEmpty')
  assert.equal(checkCommandPermission(rules, as('root'), add), undefined)
  assert.equal(
    checkCommandPermission(rules, undefined, { case: 'clusterVersionSet', value: { ver: '3.7.0' } }),
    undefined,
  )
})

test('the keys of a large lease are checked once, however many puts and transactions name it', () => {
  const { ann, rules, leases, as } = scene()
  for (let i = 0; i < 1_000; i++) leases.attach(1n, `${i % 2 === 0 ? 'w' : 'b'}/${i}`)
  const { allowsKey } = rules.auth.grantsFor(as('ann')) as Grants
  const { write } = allowsKey
  let checks = 0
  Object.assign(allowsKey, { write: (key: string) => ++checks > 0 && write(key) })
  const on = (lease: bigint) => ({ request: { case: 'requestPut', value: { key: 'w1', lease } } }) as const
  const nested = { request: { case: 'requestTxn', value: { success: [on(1n)] } } } as const
  assert.equal(ann(txn({ success: [on(1n), on(1n), nested], failure: [on(1n)] })), undefined)
  for (let i = 0; i < 10; i++) assert.equal(ann(put({ key: 'w1', lease: 1n })), undefined)
  assert.equal(checks, 1_002)
  assert.equal(ann(txn({ success: [on(1n), on(2n)] })), 'PermissionDenied')

  leases.attach(1n, 'z')
  assert.equal(ann(put({ key: 'w1', lease: 1n })), 'PermissionDenied')
  leases.detach(1n, 'z')
  assert.equal(ann(put({ key: 'w1', lease: 1n })), undefined)
  rules.auth.revokePermission('role', { key: 'b', rangeEnd: 'c' })
  assert.equal(ann(put({ key: 'w1', lease: 1n })), 'PermissionDenied')
})
