import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Etcd3 } from 'etcd3'
import { eventually } from '../../test/support/eventually.ts'
import type { Client } from '../client/client.ts'
import { TestServer } from './test-server.ts'

async function keysOf(client: Client, serializable = false): Promise<string[]> {
  const { kvs } = await client.kv.get('', { prefix: true, serializable })
  return kvs.map(({ key }) => key.toString())
}

test('any etcd client connects, and finds the endpoint in the member list', async () => {
  await using server = await TestServer.start()
  const other = new Etcd3({ hosts: server.endpoint })
  await other.put('greeting').value('hello')
  other.close()
  assert.deepEqual(await keysOf(server.client()), ['greeting'])
  const list = await fetch(`${server.endpoint}/v3/cluster/member/list`, { method: 'POST', body: '{}' })
  assert.match(await list.text(), new RegExp(`"clientURLs":\\["${server.endpoint}"\\]`))
})

test('advancing the clock revokes exactly the leases that are due', async () => {
  await using server = await TestServer.start()
  const client = server.client({ requestTimeoutMs: 120_000 })
  const grant = async (key: string, ttl: number) =>
    client.kv.put(key, '', { leaseId: (await client.leases.grant(ttl)).id })
  await Promise.all(Array.from({ length: 600 }, (_, i) => grant(`short/${i}`, 3600)))
  await grant('long', 7200)
  await server.clock.advance('30m')
  assert.equal((await keysOf(client)).length, 601)
  await server.clock.advance('30m')
  assert.deepEqual(await keysOf(client), ['long'])
  await server.clock.advance(3_600_000)
  assert.deepEqual(await keysOf(client), [])
})

test('reset removes keys, leases, users, roles and quotas, even with authentication enabled', async () => {
  await using server = await TestServer.start()
  const client = server.client()
  await client.kv.put('leased', '', { leaseId: (await client.leases.grant(3600)).id })
  await client.kv.put('plain', '')
  await client.quotas.set('tenant/', { keys: 1 })
  await client.auth.addRole('reader')
  await client.auth.addUser('root', 'secret')
  await client.auth.grantRole('root', 'root')
  await client.auth.enable()
  await server.reset()
  const left = [
    await keysOf(client),
    (await client.leases.list()).ids,
    await client.auth.users(),
    await client.auth.roles(),
    (await client.quotas.list()).quotas,
  ]
  assert.deepEqual(left, [[], [], [], [], []])
})

test("reset lifts a block, even of the test's own address", async () => {
  await using server = await TestServer.start()
  const client = server.client()
  await client.put('key', '')
  for (const { id } of (await client.clients.list()).clients) await client.clients.disconnect(id, { blockSeconds: 600 })
  await assert.rejects(client.get('key'), { reason: 'ClientBlocked' })
  await server.reset()
  assert.deepEqual(await keysOf(client), [])
})

test('a cluster survives a paused or partitioned leader, and converges after heal', async () => {
  await using server = await TestServer.start({ members: 3 })
  const clients = server.endpoints.map((endpoint) => server.client({ endpoints: endpoint, requestTimeoutMs: 30_000 }))
  const at = (index: number) => clients[index] as Client

  const isolated = await server.leader()
  server.partition([isolated])
  const successor = await server.leader()
  assert.notEqual(successor, isolated)
  await at(successor).kv.put('during partition', '')
  assert.deepEqual(await keysOf(at(isolated), true), [], 'the isolated member responds, but has missed the write')
  server.heal()
  await eventually(
    'the isolated member has the write',
    async () => (await keysOf(at(isolated), true)).length === 1 || undefined,
  )

  const paused = await server.leader()
  server.pause(paused)
  await assert.rejects(at(paused).kv.get('k', { serializable: true, timeoutMs: 200 }))
  await at(await server.leader()).kv.put('during pause', '')
  await server.reset()
  for (const client of clients) assert.deepEqual(await keysOf(client, true), [])
})

test('a member whose traffic is dropped still replicates, and a killed member is replaced as the leader', async () => {
  await using server = await TestServer.start({ members: 3 })
  const client = server.client({ dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 })
  const killed = await server.leader()
  server.kill(killed)
  const dropped = await server.leader()
  assert.notEqual(dropped, killed)
  server.dropTraffic(dropped)
  await client.put('needs both survivors', '', { idempotent: true })
  const direct = server.client({ endpoints: server.endpoints[dropped] ?? '', dialTimeoutMs: 200 })
  await assert.rejects(direct.get('key'), { reason: 'DeadlineExceeded' })
  server.heal()
  await eventually('the member is reachable again', () => direct.get('needs both survivors'))
})

test('killed members restart one by one, with their data and their endpoints', async () => {
  await using server = await TestServer.start({ members: 3 })
  const { endpoints } = server
  const client = server.client({ dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 })
  await client.put('kept', '')
  await client.put('leased', '', { leaseId: (await client.leases.grant(3600)).id })
  for (const index of [0, 1, 2]) server.kill(index)
  for (const index of [0, 1]) await server.restart(index)
  await client.put('missed', '', { idempotent: true })
  await server.restart(2)
  assert.deepEqual(server.endpoints, endpoints)
  const third = server.client({ endpoints: endpoints[2] ?? '', dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 })
  assert.deepEqual(await keysOf(third), ['kept', 'leased', 'missed'])
  await server.clock.advance('2h')
  assert.deepEqual(await keysOf(third), ['kept', 'missed'])
})

test('a running member restarts, also twice at once, and a stop during a restart frees its port', async () => {
  await using server = await TestServer.start()
  const client = server.client({ dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 })
  await client.put('kept', '')
  await Promise.all([server.restart(0), server.restart(0)])
  assert.deepEqual(await keysOf(client), ['kept'])
  const interrupted = assert.rejects(server.restart(0), /is stopped/)
  await server.stop()
  await interrupted
  await assert.rejects(fetch(server.endpoint))
})

test('invalid arguments are rejected with their value', async () => {
  const start = (options: unknown) => TestServer.start(options as never)
  await assert.rejects(start(3), /options must be an object .* but is 3/)
  await assert.rejects(start({ members: '3' }), /members must be a whole number from 1 to 9, but is '3'/)
  await assert.rejects(start({ nodes: 3 }), /unknown option 'nodes'/)
  await assert.rejects(start({ logLevel: 'loud' }), /logLevel .* but is 'loud'/)
  await assert.rejects(start({ flags: ['--data-dir=x'] }), /remove '--data-dir=x'/)
  await assert.rejects(start({ flags: ['--max-txn-ops=many'] }), /invalid value "many"/)
  await assert.rejects(start({ flags: ['--election-timeout=1'] }), /election-timeout\[1ms\]/)
  const server = await TestServer.start()
  assert.throws(() => server.pause(1), /member index must be from 0 to 0, but is 1/)
  await assert.rejects(server.clock.advance('10'), /missing unit/)
  await assert.rejects(server.clock.advance(-1), /not negative, but is -1/)
  await server.stop()
  await server.stop()
  assert.throws(() => server.client(), /is stopped/)
})
