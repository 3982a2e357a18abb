/** Waiters for a lock or an election whose tokens expire, or whose users change, while they wait. */
import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { test } from 'node:test'
import { PermissionType } from '../../../src/generated/authpb/auth.ts'
import { AuthService } from '../../../src/generated/etcdserverpb/auth.ts'
import { LeaseService } from '../../../src/generated/etcdserverpb/lease.ts'
import { ElectionService } from '../../../src/generated/v3electionpb/v3election.ts'
import { methods, TestClient } from '../../support/client.ts'
import { eventually } from '../../support/eventually.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const auth = AuthService.methods
const { campaign } = ElectionService.methods

test('a waiter outlives its token, but not its permissions or its password, and a rejected one leaves no key', async () => {
  await using data = await temporaryDirectory()
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  await writeFile(`${data.path}/jwt.pem`, privateKey.export({ type: 'pkcs8', format: 'pem' }))
  // Using a JWT does not extend it, so the test can wait for its expiry.
  const args = ['--bcrypt-cost=4', `--auth-token=jwt,priv-key=${data.path}/jwt.pem,sign-method=ES256,ttl=5s`]
  await using server = await KeelsonProcess.start({ dataDir: `${data.path}/member`, args })
  using client = new TestClient(server.endpoint)
  const as = async (name: string) => ({
    metadata: { token: (await client.call(auth.authenticate, { name, password: 'secret' })).token },
    deadlineMs: 120_000,
  })
  const range = { key: 'e/', rangeEnd: 'e0' }
  const queue = async () => (await client.call(methods.range, range, await as('root'))).kvs.map(({ key }) => key)
  const users = ['root', 'revoked', 'rotated', 'patient']
  for (const [i, name] of users.entries()) {
    await client.call(LeaseService.methods.leaseGrant, { id: BigInt(i + 1), ttl: 600 })
    await client.call(auth.userAdd, { name, password: 'secret' })
    await client.call(auth.roleAdd, { name })
    await client.call(auth.roleGrantPermission, { name, perm: { permType: PermissionType.READWRITE, ...range } })
    await client.call(auth.userGrantRole, { user: name, role: name })
  }
  await client.call(auth.authEnable, {})

  const outcomes: Promise<unknown>[] = []
  for (const [i, name] of users.entries()) {
    const call = client.call(campaign, { name: 'e', lease: BigInt(i + 1) }, await as(name))
    outcomes.push(
      call.then(
        ({ leader }) => leader?.key,
        ({ details }) => details,
      ),
    )
    await eventually(`${name} is in the queue`, async () => (await queue()).length > i || undefined)
  }
  const newest = await as('root')
  await eventually('the tokens have expired', () =>
    client.call(methods.range, range, newest).then(
      () => undefined,
      ({ details }) => /invalid auth token/.test(details) || undefined,
    ),
  )
  await client.call(auth.userRevokeRole, { name: 'revoked', role: 'revoked' }, await as('root'))
  await client.call(auth.userChangePassword, { name: 'rotated', password: 'other' }, await as('root'))
  await client.call(LeaseService.methods.leaseRevoke, { id: 1n }, await as('root'))
  assert.deepEqual(await Promise.all(outcomes), [
    'e/1',
    'etcdserver: permission denied',
    'etcdserver: invalid auth token',
    'e/4',
  ])
  assert.deepEqual(await queue(), ['e/4'])
})
