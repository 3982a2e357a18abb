/** Generators for users, roles and permissions. */
import { hashSync } from 'bcryptjs'
import * as fc from 'fast-check'
import { AuthService } from '../../../../src/generated/etcdserverpb/auth.ts'
import type { Step } from '../step.ts'
import { anyKey, call, rangeEnd, steps, weighted } from './basics.ts'

const permission = fc.option(
  fc.record({ permType: weighted([9, fc.nat(2)], [1, fc.constant(7)]), key: anyKey, rangeEnd }),
  { nil: undefined, freq: 20 },
)
const permissionAtOneKey = fc.record({ permType: fc.nat(2), key: fc.constant('a'), rangeEnd: fc.constantFrom('', 'c') })
const user = weighted([9, fc.constantFrom('root', 'u1', 'u2')], [1, fc.constantFrom('', 'nobody')])
const role = weighted([9, fc.constantFrom('r1', 'r2')], [1, fc.constantFrom('', 'root', 'r3')])
const password = fc.constantFrom('pw', 'pw', 'pw', 'other', '')
/** The bcrypt hash of `pw` in base64, as clients send it. It counts only if the password is empty. */
const hashedPassword = weighted(
  [4, fc.constant('')],
  [1, fc.constant(btoa(hashSync('pw', '$2a$04$abcdefghijklmnopqrstuu')))],
)
const options = fc.option(fc.record({ noPassword: fc.boolean() }), { nil: undefined, freq: 3 })
const { methods: auth } = AuthService

export const authentication = weighted<readonly Step[]>(
  [
    2,
    steps(
      [auth.userAdd, { name: 'root', password: 'pw' }],
      [auth.userGrantRole, { user: 'root', role: 'root' }],
      [auth.authEnable, {}],
      [auth.authenticate, { name: 'root', password: 'pw' }],
    ),
  ],
  [
    3,
    fc
      .tuple(fc.constantFrom('u1', 'u2'), fc.constantFrom('r1', 'r2'), fc.array(permission, { maxLength: 3 }))
      .chain(([name, role, perms]) =>
        steps(
          [auth.userAdd, { name, password: 'pw' }],
          [auth.roleAdd, { name: role }],
          ...perms.map((perm) => [auth.roleGrantPermission, { name: role, perm }] as const),
          [auth.userGrantRole, { user: name, role }],
          [auth.authenticate, { name, password: 'pw' }],
        ),
      ),
  ],
  [
    1,
    fc
      .tuple(role, fc.array(permissionAtOneKey, { minLength: 3, maxLength: 6 }))
      .chain(([name, perms]) =>
        steps(...perms.map((perm) => [auth.roleGrantPermission, { name, perm }] as const), [
          auth.roleGet,
          { role: name },
        ]),
      ),
  ],
  [1, call(auth.authEnable)],
  [3, steps([auth.authDisable, {}])],
  [1, call(auth.authStatus)],
  [6, call(auth.authenticate, fc.record({ name: user, password }))],
  [2, call(auth.userAdd, fc.record({ name: user, password, options, hashedPassword }))],
  [2, call(auth.userGet, fc.record({ name: user }))],
  [1, call(auth.userList)],
  [1, call(auth.userDelete, fc.record({ name: user }))],
  [1, call(auth.userChangePassword, fc.record({ name: user, password, hashedPassword }))],
  [3, call(auth.userGrantRole, fc.record({ user, role }))],
  [1, call(auth.userRevokeRole, fc.record({ name: user, role }))],
  [2, call(auth.roleAdd, fc.record({ name: role }))],
  [4, call(auth.roleGet, fc.record({ role }))],
  [1, call(auth.roleList)],
  [1, call(auth.roleDelete, fc.record({ role }))],
  [6, call(auth.roleGrantPermission, fc.record({ name: role, perm: permission }))],
  [3, call(auth.roleRevokePermission, fc.record({ role, key: anyKey, rangeEnd }))],
)
