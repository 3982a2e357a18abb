/**
 * A `@grpc/grpc-js` load generator that runs all kinds of calls concurrently on one connection. Takes host, port and
 * seconds as arguments. Any failed call fails the program.
 */
import assert from 'node:assert/strict'
import type { LeaseKeepAliveResponse } from '../../src/generated/etcdserverpb/lease.ts'
import type { WatchResponse } from '../../src/generated/etcdserverpb/watch.ts'
import { methods, StreamReader, TestClient } from '../support/client.ts'

const workers = 32
const listers = 3
const bigWriters = 8
const listKeys = 40

const [host, port, seconds] = process.argv.slice(2)
using client = new TestClient(`${host}:${port}`)
for (let i = 0; i < listKeys; i++) await client.put(`js/list/${i}`, Buffer.alloc(100_000, 'l'))
const { id } = await client.call(methods.leaseGrant, { ttl: 30 })
const renewals = client.stream(methods.leaseKeepAlive)
const renewed = new StreamReader<LeaseKeepAliveResponse>(renewals)
const watch = client.stream(methods.watch)
const watched = new StreamReader<WatchResponse>(watch)
watch.write({ requestUnion: { case: 'createRequest', value: { key: 'js/small/', rangeEnd: 'js/small0' } } })
await watched.next()

const endMs = performance.now() + Number(seconds) * 1000
let calls = 0

async function repeat(call: (i: number) => Promise<unknown>): Promise<void> {
  for (let i = 0; performance.now() < endMs; i++) {
    await call(i)
    calls++
  }
}

function small(key: string, i: number): Promise<unknown> {
  if (i % 4 === 0) return client.put(key, 'v'.repeat(i % 1_000))
  if (i % 4 < 3) return client.call(methods.range, { key, serializable: i % 4 === 1 })
  const put = { case: 'requestPut', value: { key, value: Buffer.from('txn') } } as const
  const get = { case: 'requestRange', value: { key } } as const
  return client.call(methods.txn, { success: [{ request: put }, { request: get }] })
}

async function list(): Promise<void> {
  const { kvs } = await client.call(methods.range, { key: 'js/list/', rangeEnd: 'js/list0' })
  assert.equal(kvs.length, listKeys)
}

async function renew(): Promise<void> {
  renewals.write({ id })
  assert.equal((await renewed.next()).ttl, 30)
}

// These large puts are all in flight at once, and each stays incomplete for a while.
const big = Array.from({ length: bigWriters }, (_, i) => client.put(`js/big/${i % 4}`, Buffer.alloc(1_000_000, 'b')))
await Promise.all([
  ...big,
  ...Array.from({ length: workers }, (_, worker) => repeat((i) => small(`js/small/${worker}`, i))),
  ...Array.from({ length: listers }, () => repeat(list)),
  repeat(renew),
])
const { header } = await client.put('js/small/last', '')
let events = 0
for (let revision = 0; revision < (header?.revision ?? 0);) {
  const message = await watched.next()
  assert.equal(message.canceled, false)
  events += message.events.length
  revision = message.header?.revision ?? 0
}
process.stdout.write(`${calls + bigWriters} calls, ${events} events, none failed\n`)
process.exit()
