/** With one of three members left: which requests it still serves, and how the others fail. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as grpc from '@grpc/grpc-js'
import { AuthService } from '../../../src/generated/etcdserverpb/auth.ts'
import type { LeaseKeepAliveResponse } from '../../../src/generated/etcdserverpb/lease.ts'
import type { WatchResponse } from '../../../src/generated/etcdserverpb/watch.ts'
import { methods, StreamReader, type TestClient } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'

const hasLeader = { metadata: { hasleader: 'true' } }

function failure(code: grpc.status, text: string) {
  return (error: grpc.ServiceError) => {
    assert.deepEqual([error.code, error.details], [code, text])
    return true
  }
}

function watch(client: TestClient, hasleader: string) {
  const metadata = new grpc.Metadata()
  metadata.set('hasleader', hasleader)
  const { path, request, response } = methods.watch
  const stream = client.grpc.makeBidiStreamRequest(
    path,
    (message: Parameters<typeof request.encode>[0]) => request.encode(message),
    (bytes: Buffer): WatchResponse => response.decode(bytes),
    metadata,
  )
  stream.write({ requestUnion: { case: 'createRequest', value: { key: 'k' } } })
  return new StreamReader<WatchResponse>(stream)
}

test('a watch that requires a leader can be opened during an election', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster({ args: ['--election-timeout=5000'] })
  const [survivor, other] = await cluster.followers()
  assert.ok(survivor !== undefined && other !== undefined)
  const leader = await cluster.leader()
  await other.kill()
  await leader.kill()
  await eventually('nobody leads', async () => (await survivor.status()).leader === 0n || undefined)
  const events = watch(survivor.client, 'true')
  assert.equal((await events.next()).created, true)

  await cluster.startAll()
  await eventually('somebody leads', async () => survivor.client.put('k', 'v'))
  assert.equal((await events.next()).events[0]?.kv?.value.toString(), 'v')
})

test('a login that requires a leader waits for an election', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster({ args: ['--election-timeout=5000'] })
  const [survivor, other] = await cluster.followers()
  assert.ok(survivor && other)
  const leader = await cluster.leader()
  const { userAdd, userGrantRole, authEnable, authenticate } = AuthService.methods
  const root = { name: 'root', password: 'sesame' }
  await leader.client.call(userAdd, root)
  await leader.client.call(userGrantRole, { user: 'root', role: 'root' })
  await leader.client.call(authEnable, {})
  const { token } = await survivor.client.call(authenticate, root)
  await other.kill()
  await leader.kill()
  await eventually('nobody leads', async () => (await survivor.status(5_000, { token })).leader === 0n || undefined)
  const [login] = await Promise.all([
    survivor.client.call(authenticate, root, { metadata: { hasleader: 'true' }, deadlineMs: 30_000 }),
    cluster.startAll(),
  ])
  assert.notEqual(login.token, '')
})

test('without a leader, requests that need one fail immediately with hasleader and time out otherwise', async () => {
  await using cluster = await startCluster({ args: ['--election-timeout=500'] })
  const [survivor, other] = await cluster.followers()
  assert.ok(survivor !== undefined && other !== undefined)
  const leader = await cluster.leader()
  const { client } = survivor
  await client.put('k', 'v')
  await client.call(methods.leaseGrant, { id: 7n, ttl: 600 })

  const patient = watch(client, 'false')
  const impatient = watch(client, 'true')
  for (const answers of [patient, impatient]) assert.equal((await answers.next()).created, true)
  const keepAlive = client.stream(methods.leaseKeepAlive)
  const renewals = new StreamReader<LeaseKeepAliveResponse>(keepAlive)
  keepAlive.write({ id: 7n })
  assert.equal((await renewals.next()).ttl, 600)
  assert.equal((await client.call(methods.leaseTimeToLive, { id: 7n })).grantedTtl, 600)

  await Promise.all([leader.kill(), other.kill()])
  await eventually('nobody leads', async () => {
    const { errors } = await survivor.status()
    return errors.includes('etcdserver: no leader') || undefined
  })
  const noLeader = failure(grpc.status.UNAVAILABLE, 'etcdserver: no leader')
  for (const call of [
    client.call(methods.put, { key: 'k' }, hasLeader),
    client.call(methods.range, { key: 'k', serializable: true }, hasLeader),
    client.call(methods.leaseGrant, { ttl: 60 }, hasLeader),
  ]) {
    await assert.rejects(call, noLeader)
  }
  await assert.rejects(impatient.next(), noLeader)
  const { kvs } = await client.call(methods.range, { key: 'k', serializable: true })
  assert.equal(kvs[0]?.value.toString(), 'v')
  assert.deepEqual(
    (await client.call(methods.leaseLeases, {})).leases.map(({ id }) => id),
    [7n],
  )

  keepAlive.write({ id: 7n })
  await Promise.all([
    assert.rejects(client.put('k', 'w'), failure(grpc.status.DEADLINE_EXCEEDED, 'context deadline exceeded')),
    assert.rejects(
      client.call(methods.range, { key: 'k' }),
      failure(grpc.status.UNAVAILABLE, 'etcdserver: request timed out'),
    ),
    assert.rejects(renewals.next(), noLeader),
    assert.rejects(client.call(methods.leaseTimeToLive, { id: 7n }), noLeader),
    assert.rejects(client.call(methods.memberPromote, { id: survivor.id }), noLeader),
    // Queries that etcd sends through its Raft log.
    ...[
      client.call(AuthService.methods.authStatus, {}),
      client.call(AuthService.methods.userList, {}),
      client.call(methods.alarm, {}),
      client.call(methods.memberUpdate, { id: survivor.id, peerUrls: [survivor.peerUrl] }),
    ].map((call) => assert.rejects(call, failure(grpc.status.DEADLINE_EXCEEDED, 'context deadline exceeded'))),
  ])
  await assert.rejects(watch(client, 'true').next(), noLeader)

  await cluster.startAll()
  await eventually('somebody leads', async () => client.put('k', 'again'))
  // A watch that did not require a leader stayed open throughout.
  for (;;) {
    const { events } = await patient.next()
    if (events.some(({ kv }) => kv?.value.toString() === 'again')) break
  }
  assert.ok((await client.call(methods.leaseTimeToLive, { id: 7n })).ttl > 0, 'a lease outlives the loss of its quorum')
})
