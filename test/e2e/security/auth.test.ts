/** Authentication on one real member: behaviour that the command-line tools do not show. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as grpc from '@grpc/grpc-js'
import { Client, RequestError } from '../../../src/client/index.ts'
import { AuthService } from '../../../src/generated/etcdserverpb/auth.ts'
import type { WatchRequestInit, WatchResponse } from '../../../src/generated/etcdserverpb/watch.ts'
import { methods, StreamReader, TestClient } from '../../support/client.ts'
import { eventually } from '../../support/eventually.ts'
import { freePorts } from '../../support/free-port.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { annLogin, enableTestAuth, fetchAuthToken, rootLogin } from './auth-setup.ts'

const cheap = '--bcrypt-cost=4'

function refusedWith(reason: string) {
  return (error: unknown) => {
    assert.ok(error instanceof RequestError, String(error))
    assert.equal(error.reason, reason)
    return true
  }
}

/** Opens a raw watch stream with a token. */
function watch(client: TestClient, token: string | undefined, request: WatchRequestInit) {
  const metadata = new grpc.Metadata()
  if (token !== undefined) metadata.set('token', token)
  const { path, request: out, response } = methods.watch
  const stream = client.grpc.makeBidiStreamRequest(
    path,
    (message: WatchRequestInit) => out.encode(message),
    (bytes: Buffer) => response.decode(bytes),
    metadata,
  )
  stream.write(request)
  return { stream, reader: new StreamReader<WatchResponse>(stream) }
}

const create = (key: string): WatchRequestInit => ({ requestUnion: { case: 'createRequest', value: { key } } })

test('a denied watch is canceled with a reason, while the stream and its other watches continue', {
  skip: fullFormOnly,
}, async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path, args: [cheap] })
  await enableTestAuth(server.endpoint)
  using client = new TestClient(server.endpoint)
  const token = await fetchAuthToken(client, 'ann', 'annpw')
  const { stream, reader } = watch(client, token, create('other'))
  const refused = await reader.next()
  assert.deepEqual([refused.watchId, refused.created, refused.canceled], [-1, true, true])
  assert.equal(refused.cancelReason, 'rpc error: code = PermissionDenied desc = etcdserver: permission denied')
  stream.write(create('ann/1'))
  assert.equal((await reader.next()).created, true)

  stream.write(create('other'))
  assert.match((await reader.next()).cancelReason, /permission denied$/)
  await using root = new Client({ endpoints: [server.endpoint], credentials: rootLogin })
  await root.kv.put('ann/1', 'x')
  assert.equal((await reader.next()).events[0]?.kv?.value.toString(), 'x')
  stream.cancel()
  await reader.next().catch(() => undefined)

  for (const [shown, reason] of [
    [undefined, 'rpc error: code = InvalidArgument desc = etcdserver: user name is empty'],
    ['nonsense', 'rpc error: code = Unauthenticated desc = etcdserver: invalid auth token'],
  ] as const) {
    const other = watch(client, shown, create('ann/1'))
    assert.equal((await other.reader.next()).cancelReason, reason)
    other.stream.cancel()
    await other.reader.next().catch(() => undefined)
  }
})

test('revoking, renewing or inspecting a lease needs permission on all its keys, but expiry does not', {
  skip: fullFormOnly,
}, async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path, args: [cheap] })
  await enableTestAuth(server.endpoint)
  await using root = new Client({ endpoints: [server.endpoint], credentials: rootLogin })
  await using ann = new Client({ endpoints: [server.endpoint], credentials: annLogin })
  const { id } = await ann.leases.grant(100)
  await ann.kv.put('ann/1', 'x', { leaseId: id })
  assert.equal((await ann.leases.keepAliveOnce(id)).ttlSeconds, 100)
  assert.deepEqual((await ann.leases.timeToLive(id, { keys: true }))?.keys.map(String), ['ann/1'])
  await root.kv.put('other', 'x', { leaseId: id })
  for (const refused of [
    () => ann.leases.revoke(id),
    () => ann.leases.timeToLive(id, { keys: true }),
    () => ann.leases.list(),
    () => ann.kv.put('ann/2', 'x', { leaseId: id }),
    () => ann.leases.keepAliveOnce(id),
  ]) {
    await assert.rejects(refused, refusedWith('PermissionDenied'))
  }
  assert.ok((await ann.leases.timeToLive(id)) !== undefined)
  await root.leases.revoke(id)
  assert.equal((await ann.kv.get('ann/1')).kvs.length, 0)

  const short = await ann.leases.grant(2)
  await ann.kv.put('ann/3', 'x', { leaseId: short.id })
  await eventually('the lease expires', async () => ((await ann.kv.get('ann/3')).count === 0 ? true : undefined))
})

test('users survive a restart but tokens do not, so clients log in again', async () => {
  await using data = await temporaryDirectory()
  const [port = 0] = await freePorts(1)
  await using first = await KeelsonProcess.start({ dataDir: data.path, port, args: [cheap] })
  await enableTestAuth(first.endpoint)
  using client = new TestClient(first.endpoint)
  const token = await fetchAuthToken(client, 'ann', 'annpw')
  const put = () => client.call(methods.put, { key: 'ann/1', value: Buffer.from('x') }, { metadata: { token } })
  await put()
  // A watch and a lease keep-alive must resume on their own.
  await using lasting = new Client({ endpoints: [first.endpoint], credentials: annLogin })
  const { id } = await lasting.leases.grant(60)
  await using events = lasting.watch('ann/watched', { startRevision: 1 })
  const seen = events[Symbol.asyncIterator]()
  const next = seen.next()
  await lasting.kv.put('ann/watched', 'before')
  assert.equal((await next).value?.events[0]?.kv.value.toString(), 'before')
  await first.stop()
  await using again = await KeelsonProcess.start({ dataDir: data.path, port, args: [cheap] })
  await assert.rejects(put, { code: 16, details: 'etcdserver: invalid auth token' })
  await using ann = new Client({ endpoints: [again.endpoint], credentials: annLogin })
  assert.equal((await ann.kv.get('ann/1')).kvs[0]?.value.toString(), 'x')
  await assert.rejects(ann.kv.get('other'), refusedWith('PermissionDenied'))
  const { enabled, authRevision } = await ann.auth.status()
  assert.deepEqual([enabled, authRevision], [true, 7])
  await ann.kv.put('ann/watched', 'after')
  assert.equal((await seen.next()).value?.events[0]?.kv.value.toString(), 'after')
  assert.equal((await lasting.leases.keepAliveOnce(id)).ttlSeconds, 60)
  const metrics = await (await fetch(`http://${again.endpoint}/metrics`)).text()
  assert.match(metrics, /^etcd_debugging_auth_revision 7$/m)
})

test('an unused token expires, and a client with the password logs in again transparently', {
  skip: fullFormOnly,
}, async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path, args: [cheap, '--auth-token-ttl=1'] })
  await enableTestAuth(server.endpoint)
  using client = new TestClient(server.endpoint)
  await using ann = new Client({ endpoints: [server.endpoint], credentials: annLogin })
  await ann.kv.put('ann/1', 'x')
  const token = await fetchAuthToken(client, 'ann', 'annpw')
  // Wait without using the token, because each use extends its TTL.
  const untilMs = performance.now() + 1_500
  await eventually('a second passes', () => (performance.now() > untilMs ? true : undefined))
  await assert.rejects(client.call(methods.range, { key: 'ann/1' }, { metadata: { token } }), { code: 16 })
  assert.equal((await ann.kv.get('ann/1')).count, 1)
})

test('changing a password or deleting a user invalidates tokens, but other changes do not', {
  skip: fullFormOnly,
}, async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path, args: [cheap] })
  await enableTestAuth(server.endpoint)
  await using root = new Client({ endpoints: [server.endpoint], credentials: rootLogin })
  using client = new TestClient(server.endpoint)
  let token = await fetchAuthToken(client, 'ann', 'annpw')
  const read = () => client.call(methods.range, { key: 'ann/1' }, { metadata: { authorization: `Bearer ${token}` } })
  await root.auth.addRole('another')
  await read()
  await root.auth.changePassword('ann', 'new')
  await assert.rejects(read, { code: 16 })
  token = await fetchAuthToken(client, 'ann', 'new')
  await root.auth.deleteUser('ann')
  await assert.rejects(read, { code: 16 })
})

test('HTTP accepts a token in the header, and health checks need none', { skip: fullFormOnly }, async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path, args: [cheap] })
  await enableTestAuth(server.endpoint)
  const post = async (path: string, body: unknown, headers: Record<string, string> = {}) => {
    const answer = await fetch(`http://${server.endpoint}${path}`, {
      method: 'POST',
      body: JSON.stringify(body),
      headers,
    })
    return { status: answer.status, body: (await answer.json()) as Record<string, unknown> }
  }
  const { body } = await post('/v3/auth/authenticate', { name: 'ann', password: 'annpw' })
  const authorization = String(body['token'])
  const key = Buffer.from('ann/1').toString('base64')
  assert.equal((await post('/v3/kv/put', { key }, { authorization })).status, 200)
  const denied = await post('/v3/kv/put', { key })
  assert.deepEqual(denied, { status: 400, body: { code: 3, message: 'etcdserver: user name is empty' } })
  assert.equal((await post('/v3/kv/put', { key: 'eg==' }, { authorization })).status, 403)
  assert.equal((await post('/v3/kv/put', { key }, { authorization: 'nonsense' })).status, 401)
  for (const path of ['/health', '/readyz', '/livez']) {
    assert.equal((await fetch(`http://${server.endpoint}${path}`)).status, 200, path)
  }
})

test('password guessing does not delay other clients', { skip: fullFormOnly }, async () => {
  await using data = await temporaryDirectory()
  // At this cost, each guess takes a large fraction of a second.
  await using server = await KeelsonProcess.start({ dataDir: data.path, args: ['--bcrypt-cost=12'] })
  using client = new TestClient(server.endpoint)
  await client.call(AuthService.methods.userAdd, { name: 'root', password: 'rootpw' })
  await client.call(AuthService.methods.userGrantRole, { user: 'root', role: 'root' })
  await client.call(AuthService.methods.authEnable, {})
  const token = await fetchAuthToken(client, 'root', 'rootpw')
  let guesses = 0
  const guessing = Array.from({ length: 2 }, () =>
    fetchAuthToken(client, 'root', 'guess').catch(() => {
      guesses++
    }),
  )
  let puts = 0
  while (guesses === 0) {
    await client.call(methods.put, { key: 'a', value: Buffer.from('x') }, { metadata: { token } })
    puts++
  }
  await Promise.all(guessing)
  assert.ok(puts > 5, `${puts} puts while one password was compared`)
})
