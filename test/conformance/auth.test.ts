/** Users, roles, tokens and permissions. */
import assert from 'node:assert/strict'
import { PermissionType } from '../../src/generated/authpb/auth.ts'
import type { WatchResponse } from '../../src/generated/etcdserverpb/watch.ts'
import type { MethodDefinition } from '../../src/generated/runtime/service.ts'
import { Code } from '../../src/rules/errors.ts'
import { StreamReader, type TestClient } from '../support/client.ts'
import { assertRpcError, methods, prefixRangeEnd, section } from './harness.ts'

const userNotFound = 'etcdserver: user name not found'
const roleNotFound = 'etcdserver: role name not found'
const denied = 'etcdserver: permission denied'

/** Uses the lowest bcrypt cost, since hashing cost is not under test. */
const ownServer = { ownServer: true, args: ['--bcrypt-cost=4'] }

/** Makes calls as an authenticated user. */
class Session {
  readonly client: TestClient
  readonly token: string

  constructor(client: TestClient, token: string) {
    this.client = client
    this.token = token
  }

  static async open(client: TestClient, name: string, password: string): Promise<Session> {
    const { token } = await client.call(methods.authenticate, { name, password })
    return new Session(client, token)
  }

  call<M extends MethodDefinition>(
    method: M,
    request: Parameters<typeof this.client.call<M>>[1],
  ): ReturnType<typeof this.client.call<M>> {
    return this.client.call(method, request, { metadata: { token: this.token } })
  }
}

/** Runs with auth enabled and `root` logged in, then disables auth and deletes the user. */
async function withAuth(client: TestClient, run: (root: Session) => Promise<void>): Promise<void> {
  await client.call(methods.userAdd, { name: 'root', password: 'secret' })
  await client.call(methods.userGrantRole, { user: 'root', role: 'root' })
  await client.call(methods.authEnable, {})
  const root = await Session.open(client, 'root', 'secret')
  try {
    await run(root)
  } finally {
    await root.call(methods.authDisable, {})
    await client.call(methods.userDelete, { name: 'root' })
  }
}

/** Creates and logs in a user with one permission. The user and role names end in `id`. */
async function reader(
  root: Session,
  id: string,
  perm: { permType: PermissionType; key: string; rangeEnd?: string },
): Promise<Session> {
  await root.call(methods.userAdd, { name: `user ${id}`, password: 'x' })
  await root.call(methods.roleAdd, { name: `role ${id}` })
  await root.call(methods.roleGrantPermission, { name: `role ${id}`, perm })
  await root.call(methods.userGrantRole, { user: `user ${id}`, role: `role ${id}` })
  return Session.open(root.client, `user ${id}`, 'x')
}

section('8.1 Users and roles, while auth is off', ownServer, (behaviour) => {
  behaviour('a user is added, shown, changed and removed', async ({ client, prefix }) => {
    const name = prefix()
    await client.call(methods.userAdd, { name, password: 'a' })
    await assertRpcError(
      client.call(methods.userAdd, { name, password: 'b' }),
      Code.FailedPrecondition,
      'etcdserver: user name already exists',
    )
    assert.deepEqual((await client.call(methods.userGet, { name })).roles, [])
    await client.call(methods.userChangePassword, { name, password: 'c' })
    assert.ok((await client.call(methods.userList, {})).users.includes(name))
    await client.call(methods.userDelete, { name })
    for (const call of [
      () => client.call(methods.userGet, { name }),
      () => client.call(methods.userDelete, { name }),
      () => client.call(methods.userChangePassword, { name, password: 'x' }),
      () => client.call(methods.userGrantRole, { user: name, role: 'root' }),
      () => client.call(methods.userRevokeRole, { name, role: 'root' }),
    ]) {
      await assertRpcError(call(), Code.FailedPrecondition, userNotFound)
    }
  })

  behaviour('a user needs a name, and a password is at most 72 bytes', async ({ client, prefix }) => {
    const empty = client.call(methods.userAdd, { name: '', password: 'x' })
    await assertRpcError(empty, Code.InvalidArgument, 'etcdserver: user name is empty')
    const long = client.call(methods.userAdd, { name: prefix(), password: 'x'.repeat(73) })
    await assertRpcError(long, Code.Unknown, 'bcrypt: password length exceeds 72 bytes')
  })

  behaviour('a role is added, shown, granted and removed', async ({ client, prefix }) => {
    const name = prefix()
    await client.call(methods.roleAdd, { name })
    const again = client.call(methods.roleAdd, { name })
    await assertRpcError(again, Code.FailedPrecondition, 'etcdserver: role name already exists')
    const empty = client.call(methods.roleAdd, { name: '' })
    await assertRpcError(empty, Code.InvalidArgument, 'etcdserver: role name is empty')
    const user = prefix()
    await client.call(methods.userAdd, { name: user, password: 'x' })
    await client.call(methods.userGrantRole, { user, role: name })
    await client.call(methods.userGrantRole, { user, role: name })
    assert.deepEqual((await client.call(methods.userGet, { name: user })).roles, [name])
    assert.ok((await client.call(methods.roleList, {})).roles.includes(name))
    await client.call(methods.roleDelete, { role: name })
    assert.deepEqual((await client.call(methods.userGet, { name: user })).roles, [], 'it is taken from its users')
    for (const call of [
      () => client.call(methods.roleGet, { role: name }),
      () => client.call(methods.roleDelete, { role: name }),
      () => client.call(methods.userGrantRole, { user, role: name }),
      () => client.call(methods.roleGrantPermission, { name, perm: { key: 'a' } }),
      () => client.call(methods.roleRevokePermission, { role: name, key: 'a' }),
    ]) {
      await assertRpcError(call(), Code.FailedPrecondition, roleNotFound)
    }
    const notGranted = client.call(methods.userRevokeRole, { name: user, role: name })
    await assertRpcError(notGranted, Code.FailedPrecondition, 'etcdserver: role is not granted to the user')
  })

  behaviour('permissions are sorted, replaced and revoked by their exact range', async ({ client, prefix }) => {
    const name = prefix()
    await client.call(methods.roleAdd, { name })
    const grant = (key: string, rangeEnd: string, permType: PermissionType): Promise<unknown> =>
      client.call(methods.roleGrantPermission, { name, perm: { key, rangeEnd, permType } })
    await grant('b', 'c', PermissionType.READ)
    await grant('a', '', PermissionType.WRITE)
    await grant('b', 'c', PermissionType.READWRITE)
    const { perm } = await client.call(methods.roleGet, { role: name })
    assert.deepEqual(
      perm.map(({ key, rangeEnd, permType }) => [key, rangeEnd, permType]),
      [
        ['a', '', PermissionType.WRITE],
        ['b', 'c', PermissionType.READWRITE],
      ],
    )
    const other = client.call(methods.roleRevokePermission, { role: name, key: 'b' })
    await assertRpcError(other, Code.FailedPrecondition, 'etcdserver: permission is not granted to the role')
    await client.call(methods.roleRevokePermission, { role: name, key: 'b', rangeEnd: 'c' })
    const none = client.call(methods.roleGrantPermission, { name })
    await assertRpcError(none, Code.InvalidArgument, 'etcdserver: permission not given')
    const invalid = 'etcdserver: invalid auth management'
    await assertRpcError(grant('', '', PermissionType.READ), Code.InvalidArgument, invalid)
    await assertRpcError(grant('b', 'a', PermissionType.READ), Code.InvalidArgument, invalid)
  })

  behaviour(
    'a second grant for a range replaces the first, but not on etcd if another permission starts at the same key',
    async (subject) => {
      const { client, prefix } = subject
      const name = prefix()
      await client.call(methods.roleAdd, { name })
      const { READ, WRITE } = PermissionType
      for (const [permType, rangeEnd] of [
        [READ, ''],
        [READ, 'c'],
        [WRITE, 'c'],
      ] as const) {
        await client.call(methods.roleGrantPermission, { name, perm: { key: 'a', rangeEnd, permType } })
      }
      const { perm } = await client.call(methods.roleGet, { role: name })
      const keepsFirst = subject.kind === 'given' ? perm.length > 2 : subject.kind === 'etcd'
      assert.deepEqual(
        perm.map(({ rangeEnd, permType }) => [permType, rangeEnd]),
        [[READ, ''], ...(keepsFirst ? [[READ, 'c']] : []), [WRITE, 'c']],
      )
    },
  )

  behaviour('auth cannot be enabled without a root user that has the root role', async ({ client }) => {
    const enable = (): Promise<unknown> => client.call(methods.authEnable, {})
    await assertRpcError(enable(), Code.FailedPrecondition, 'etcdserver: root user does not exist')
    await client.call(methods.userAdd, { name: 'root', password: 'secret' })
    await assertRpcError(enable(), Code.FailedPrecondition, 'etcdserver: root user does not have root role')
    await client.call(methods.userDelete, { name: 'root' })
    const login = client.call(methods.authenticate, { name: 'root', password: 'x' })
    await assertRpcError(login, Code.FailedPrecondition, 'etcdserver: authentication is not enabled')
    assert.equal((await client.call(methods.authStatus, {})).enabled, false)
  })

  behaviour('the auth revision counts changes', async ({ client, prefix }) => {
    const before = (await client.call(methods.authStatus, {})).authRevision
    const name = prefix()
    await client.call(methods.userAdd, { name, password: 'x' })
    await client.call(methods.userGet, { name })
    await client.call(methods.userDelete, { name })
    assert.equal((await client.call(methods.authStatus, {})).authRevision, before + 2)
  })
})

section('8.3 Unauthenticated calls', ownServer, (behaviour) => {
  behaviour('a missing token, an invalid token and a wrong password are rejected', async ({ client }) => {
    await withAuth(client, async (root) => {
      const empty = 'etcdserver: user name is empty'
      await assertRpcError(client.call(methods.range, { key: 'a' }), Code.InvalidArgument, empty)
      await assertRpcError(client.put('a', 'x'), Code.InvalidArgument, empty)
      await assertRpcError(client.call(methods.userList, {}), Code.InvalidArgument, empty)
      await assertRpcError(client.call(methods.userGet, { name: 'root' }), Code.InvalidArgument, empty)
      await assertRpcError(client.call(methods.userGet, {}), Code.FailedPrecondition, 'etcdserver: user name not found')
      await assertRpcError(client.call(methods.leaseGrant, { ttl: 60 }), Code.InvalidArgument, empty)
      await assertRpcError(client.call(methods.memberList, {}), Code.InvalidArgument, empty)
      await assertRpcError(client.call(methods.compact, { revision: 1 }), Code.InvalidArgument, empty)
      const stranger = new Session(client, 'junk.1')
      const invalid = 'etcdserver: invalid auth token'
      await assertRpcError(stranger.call(methods.range, { key: 'a' }), Code.Unauthenticated, invalid)
      const failed = 'etcdserver: authentication failed, invalid user ID or password'
      for (const [name, password] of [
        ['root', 'wrong'],
        ['nobody', 'secret'],
        ['', ''],
      ] as const) {
        await assertRpcError(client.call(methods.authenticate, { name, password }), Code.InvalidArgument, failed)
      }
      assert.equal((await client.call(methods.authStatus, {})).enabled, true)
      await root.call(methods.range, { key: 'a' })
      await client.call(methods.range, { key: 'a' }, { metadata: { authorization: `Bearer ${root.token}` } })
      assert.match(root.token, /^[a-zA-Z]{16}\.\d+$/)
    })
  })

  behaviour('root keeps the root role while auth is enabled', async ({ client }) => {
    await withAuth(client, async (root) => {
      const invalid = 'etcdserver: invalid auth management'
      await assertRpcError(root.call(methods.userDelete, { name: 'root' }), Code.InvalidArgument, invalid)
      await assertRpcError(root.call(methods.roleDelete, { role: 'root' }), Code.InvalidArgument, invalid)
      const revoke = root.call(methods.userRevokeRole, { name: 'root', role: 'root' })
      await assertRpcError(revoke, Code.InvalidArgument, invalid)
      await root.call(methods.authEnable, {})
    })
  })
})

section('8.3 Permissions', ownServer, (behaviour) => {
  behaviour('a user with read permission can only read that range', async ({ client, prefix }) => {
    const at = prefix()
    await withAuth(client, async (root) => {
      const user = await reader(root, at, { permType: PermissionType.READ, key: at, rangeEnd: prefixRangeEnd(at) })
      await user.call(methods.range, { key: `${at}a` })
      await user.call(methods.range, { key: at, rangeEnd: prefixRangeEnd(at) })
      for (const call of [
        () => user.call(methods.range, { key: 'elsewhere' }),
        () => user.call(methods.range, { key: at, rangeEnd: `${prefixRangeEnd(at)}x` }),
        () => user.call(methods.range, { key: at, rangeEnd: '\0' }),
        () => user.call(methods.put, { key: `${at}a` }),
        () => user.call(methods.deleteRange, { key: `${at}a` }),
        () => user.call(methods.txn, { compare: [{ key: 'elsewhere' }] }),
        () => user.call(methods.compact, { revision: 1 }),
        () => user.call(methods.userAdd, { name: 'y', password: 'x' }),
        () => user.call(methods.userGet, { name: 'root' }),
        () => user.call(methods.userList, {}),
        () => user.call(methods.roleGet, { role: 'root' }),
        () => user.call(methods.authDisable, {}),
        () => user.call(methods.defragment, {}),
        () => user.call(methods.hash, {}),
        () => user.call(methods.hashKv, {}),
        () => user.call(methods.moveLeader, { targetId: 1n }),
        () => user.call(methods.memberAdd, { peerUrls: ['http://127.0.0.1:1'] }),
        () => user.call(methods.memberRemove, { id: 1n }),
        () => user.call(methods.alarm, { action: 1, alarm: 1 }),
      ]) {
        await assertRpcError(call(), Code.PermissionDenied, denied)
      }
      await user.call(methods.userGet, { name: `user ${at}` })
      await user.call(methods.roleGet, { role: `role ${at}` })
      await user.call(methods.memberList, {})
      await user.call(methods.status, {})
      await user.call(methods.alarm, {})
      await user.call(methods.leaseGrant, { ttl: 60 })
    })
  })

  behaviour('a user with write permission cannot read, even through prevKv', async ({ client, prefix }) => {
    const at = prefix()
    await withAuth(client, async (root) => {
      const user = await reader(root, at, { permType: PermissionType.WRITE, key: at, rangeEnd: prefixRangeEnd(at) })
      await user.call(methods.put, { key: `${at}a` })
      await user.call(methods.deleteRange, { key: at, rangeEnd: prefixRangeEnd(at) })
      const put = { request: { case: 'requestPut' as const, value: { key: `${at}b` } } }
      await user.call(methods.txn, { success: [put] })
      const get = { request: { case: 'requestRange' as const, value: { key: `${at}b` } } }
      for (const call of [
        () => user.call(methods.range, { key: `${at}a` }),
        () => user.call(methods.put, { key: `${at}a`, prevKv: true }),
        () => user.call(methods.deleteRange, { key: `${at}a`, prevKv: true }),
        () => user.call(methods.txn, { success: [put], failure: [get] }),
        () => user.call(methods.txn, { compare: [{ key: `${at}b` }], success: [put] }),
      ]) {
        await assertRpcError(call(), Code.PermissionDenied, denied)
      }
    })
  })

  behaviour('adjacent ranges are merged, and a single key does not cover a range', async ({ client, prefix }) => {
    const at = prefix()
    await withAuth(client, async (root) => {
      const permType = PermissionType.READ
      const user = await reader(root, at, { permType, key: `${at}a`, rangeEnd: `${at}c` })
      const grant = (key: string, rangeEnd = ''): Promise<unknown> =>
        root.call(methods.roleGrantPermission, { name: `role ${at}`, perm: { permType, key, rangeEnd } })
      await grant(`${at}c`, `${at}e`)
      await grant(`${at}x`)
      await user.call(methods.range, { key: `${at}a`, rangeEnd: `${at}e` })
      await user.call(methods.range, { key: `${at}x` })
      const beyond = user.call(methods.range, { key: `${at}x`, rangeEnd: `${at}y` })
      await assertRpcError(beyond, Code.PermissionDenied, denied)
    })
  })

  behaviour('using a lease requires write permission for its keys', async ({ client, prefix }) => {
    const at = prefix()
    await withAuth(client, async (root) => {
      const user = await reader(root, at, { permType: PermissionType.READWRITE, key: at, rangeEnd: prefixRangeEnd(at) })
      const { id } = await root.call(methods.leaseGrant, { ttl: 60 })
      await root.call(methods.put, { key: `other ${at}`, lease: id })
      for (const call of [
        () => user.call(methods.put, { key: `${at}a`, lease: id }),
        () => user.call(methods.leaseRevoke, { id }),
        () => user.call(methods.leaseTimeToLive, { id, keys: true }),
        () => user.call(methods.leaseLeases, {}),
      ]) {
        await assertRpcError(call(), Code.PermissionDenied, denied)
      }
      await user.call(methods.leaseTimeToLive, { id })
      await root.call(methods.leaseRevoke, { id })
    })
  })

  behaviour(
    'watch permissions are checked at creation, and the full error text is returned',
    async ({ client, prefix }) => {
      const at = prefix()
      await withAuth(client, async (root) => {
        const user = await reader(root, at, { permType: PermissionType.READ, key: at, rangeEnd: prefixRangeEnd(at) })
        const created = async (session: Session, key: string): Promise<WatchResponse> => {
          const stream = session.client.stream(methods.watch, { token: session.token })
          const answers = new StreamReader<WatchResponse>(stream)
          stream.write({ requestUnion: { case: 'createRequest', value: { key } } })
          const first = await answers.next()
          stream.cancel()
          return first
        }
        assert.equal((await created(user, `${at}a`)).canceled, false)
        const refusedOne = await created(user, 'elsewhere')
        assert.deepEqual(
          [refusedOne.watchId, refusedOne.created, refusedOne.canceled, refusedOne.cancelReason],
          [-1, true, true, `rpc error: code = PermissionDenied desc = ${denied}`],
        )
        const nobody = await created(new Session(client, 'junk.1'), 'a')
        assert.match(nobody.cancelReason, /^rpc error: code = Unauthenticated desc = etcdserver: invalid auth token$/)
      })
    },
  )
})

section('8.4 Tokens', ownServer, (behaviour) => {
  behaviour(
    'a token survives role changes, and is invalidated by a password change or user deletion',
    async ({ client, prefix }) => {
      const at = prefix()
      await withAuth(client, async (root) => {
        const user = await reader(root, at, { permType: PermissionType.READ, key: at })
        await root.call(methods.roleAdd, { name: `more ${at}` })
        await user.call(methods.range, { key: at })
        await root.call(methods.userChangePassword, { name: `user ${at}`, password: 'y' })
        const invalid = 'etcdserver: invalid auth token'
        await assertRpcError(user.call(methods.range, { key: at }), Code.Unauthenticated, invalid)
        const again = await Session.open(client, `user ${at}`, 'y')
        await again.call(methods.range, { key: at })
        await root.call(methods.userDelete, { name: `user ${at}` })
        await assertRpcError(again.call(methods.range, { key: at }), Code.Unauthenticated, invalid)
      })
    },
  )

  behaviour('a user without a password cannot authenticate with one', async ({ client, prefix }) => {
    const name = prefix()
    await withAuth(client, async (root) => {
      await root.call(methods.userAdd, { name, options: { noPassword: true } })
      const text = 'auth: authentication failed, password was given for no password user'
      await assertRpcError(client.call(methods.authenticate, { name, password: 'x' }), Code.Unknown, text)
    })
  })

  behaviour('no credentials are needed after auth is disabled', async ({ client, prefix }) => {
    const key = prefix()
    await withAuth(client, async (root) => {
      await root.call(methods.put, { key })
    })
    await client.call(methods.range, { key })
  })
})
