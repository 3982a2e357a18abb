import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PermissionType } from '../../generated/authpb/auth.ts'
import { AuthRoleGrantPermissionRequest, AuthUserGrantRoleRequest } from '../../generated/etcdserverpb/auth.ts'
import { RowCounter } from '../../storage/engine/applied.ts'
import { AuthStore } from './auth-store.ts'
import { exceedsAuthRowLimit, maxAuthRowBytes } from './row-limit.ts'

const half = 'k'.repeat(maxAuthRowBytes / 2)

test("the size of a role's permissions is limited", () => {
  const auth = new AuthStore(new RowCounter())
  auth.addRole('r')
  const grant = (key: string, rangeEnd = '') => {
    const perm = { permType: PermissionType.READ, key, rangeEnd }
    const value = AuthRoleGrantPermissionRequest.create({ name: 'r', perm })
    const refused = exceedsAuthRowLimit(auth, { case: 'authRoleGrantPermission', value })
    if (!refused) auth.grantPermission('r', perm)
    return refused
  }
  assert.equal(grant(half), false)
  assert.equal(grant('a', half), true)
  assert.equal(grant('a', half.slice(1)), false)
  assert.equal(grant('b'), true)
})

test("the size of a user's role list is limited", () => {
  const auth = new AuthStore(new RowCounter())
  auth.addUser({ name: 'ann', password: '', hashedPassword: '', options: { noPassword: true } })
  const grant = (role: string) => {
    auth.addRole(role)
    const value = AuthUserGrantRoleRequest.create({ user: 'ann', role })
    const refused = exceedsAuthRowLimit(auth, { case: 'authUserGrantRole', value })
    if (!refused) auth.grantRole('ann', role)
    return refused
  }
  assert.deepEqual([half, `x${half}`, `x${half.slice(1)}`, 'r'].map(grant), [false, true, false, true])
})
