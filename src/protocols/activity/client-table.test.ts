import assert from 'node:assert/strict'
import { once } from 'node:events'
import { PassThrough } from 'node:stream'
import { test } from 'node:test'
import type { CallRecord } from '../api/calls/call-record.ts'
import { ClientTable, trackedClientsMax } from './client-table.ts'

function recordOf(id: string, socket?: PassThrough): CallRecord {
  const origin = { commonName: undefined, peer: '10.0.0.7:5000', metadata: () => undefined }
  return {
    ...origin,
    client: { id, connection: {} },
    socket,
    protocol: 'grpc',
    path: '',
    request: undefined,
    requestBytes: 0,
  }
}

function createTable(heldBytes: Readonly<Record<string, number>> = {}) {
  const clock = { nowMs: 0 }
  const table = new ClientTable(() => clock.nowMs, { heldBy: ({ id }) => heldBytes[id] ?? 0 })
  const write = (id: string): void => table.addRequest(recordOf(id), true, { key: '/a/k' }, 100, 2)
  return { clock, table, write }
}

test('traffic counts for ten seconds, and then fades out within one', () => {
  const { clock, table, write } = createTable()
  for (let i = 0; i < 10; i++) write('user:ann')
  const writesAt = (nowMs: number) => {
    clock.nowMs = nowMs
    return table.list(1).clients[0]?.writes
  }
  assert.deepEqual(writesAt(10_000), {
    requests: 10,
    bytes: 1000,
    waitMs: 20,
    keysScanned: 0,
    prefixes: [{ prefix: '/a/', requests: 10, bytes: 1000, keysScanned: 0 }],
    hotKey: { key: '/a/k', requests: 10, bytes: 1000, truncated: false },
  })
  assert.equal(writesAt(10_500)?.requests, 5)
  assert.equal(writesAt(11_000), undefined)
})

test('a flood of new clients keeps the table bounded, and does not push out a heavy client', () => {
  const { table, write } = createTable()
  for (let i = 0; i < 5; i++) write('user:heavy')
  for (let i = 0; i < 10 * trackedClientsMax; i++) write(`address:${i}`)
  const { clients } = table.list(Number.POSITIVE_INFINITY)
  assert.ok(clients.length <= trackedClientsMax)
  assert.deepEqual([clients[0]?.id, clients[0]?.writes?.requests], ['user:heavy', 5])
})

test('a connection belongs to the users who use it, and not to the address that they logged in from', async () => {
  const { table } = createTable()
  const shared = new PassThrough()
  const anonymous = new PassThrough()
  for (const id of ['address:a', 'user:ann', 'address:a', 'user:bob']) table.addConnection(recordOf(id, shared))
  table.addConnection(recordOf('address:a', anonymous))
  const connections = () => table.list(9).clients.map(({ id, connections }) => `${id}=${connections}`)
  assert.deepEqual(connections(), ['address:a=1', 'user:ann=1', 'user:bob=1'])
  assert.equal(table.disconnect('user:ann', shared), 0)
  assert.equal(table.disconnect('user:ann', undefined), 1)
  assert.deepEqual([shared.destroyed, anonymous.destroyed], [true, false])
  await once(anonymous.destroy(), 'close')
  assert.deepEqual(connections(), [])
})

test('an unfinished scan and held memory each outweigh many small requests', () => {
  const { table, write } = createTable({ 'user:stalled': 5_000_000 })
  for (let i = 0; i < 500; i++) write('user:busy')
  table.addScan(recordOf('user:scanning').client, false, undefined, 100_000)
  table.addConnection(recordOf('user:stalled', new PassThrough()))
  assert.deepEqual(
    table.list(3).clients.map(({ id, reads, memoryBytes }) => [id, reads?.keysScanned, memoryBytes]),
    [
      ['user:scanning', 100_000, 0],
      ['user:stalled', 0, 5_000_000],
      ['user:busy', 0, 0],
    ],
  )
})

test('a block expires', () => {
  const { clock, table } = createTable()
  table.block('user:ann', 5)
  clock.nowMs = 4_999
  table.tick()
  assert.deepEqual([table.isBlocked('user:ann'), table.isBlocked('user:bob')], [true, false])
  clock.nowMs = 5_000
  table.tick()
  assert.equal(table.isBlocked('user:ann'), false)
})

test('a blocked client that has stopped is listed beyond the limit', () => {
  const { table, write } = createTable()
  for (let i = 0; i < 150; i++) write(`address:${i}`)
  table.block('user:stopped', 60)
  const { clients, more, omittedLoad, omittedWriteLoad } = table.list(100)
  assert.deepEqual([clients.length, clients.at(-1)?.id, more], [101, 'user:stopped', true])
  const load = 50 * (clients[0]?.load ?? 0)
  assert.deepEqual([omittedLoad, omittedWriteLoad], [load, load])
})

test('a reused connection shows its later user agents too', () => {
  const { clock, table, write } = createTable()
  const record = recordOf('address:a', new PassThrough())
  for (const agent of ['first/1', 'second/2']) {
    table.addConnection({ ...record, metadata: () => agent })
    write('address:a')
    clock.nowMs += 1000
    table.tick()
  }
  const [client] = table.list(1).clients
  assert.deepEqual([client?.connections, client?.userAgents[0]], [1, 'second/2'])
})
