import assert from 'node:assert/strict'
import { test } from 'node:test'
import { putOf, TestStore, yieldToLoop } from '../../../../test/support/fixtures/store.ts'
import { damageError } from '../../../storage/engine/damage.ts'
import type { RequestOp } from '../types/requests.ts'
import { Client, hubOf, settle, watchOf } from './watch.fixture.ts'
import type { WatchMessage } from './watch-stream.ts'

const large = 'v'.repeat(100_000)
const eventCounts = (messages: readonly WatchMessage[]): number[] => messages.map(({ events }) => events.length)

/** Creates a store with flushed 100 kB values, starting at revision 2. */
async function largePuts(keys: readonly string[]): Promise<TestStore> {
  const test = await TestStore.open({ valueCacheBytes: 0 })
  for (const key of keys) test.store.applyPut(putOf(key, large))
  await test.flush()
  return test
}

test('past events are sent in messages of a few hundred kilobytes', async () => {
  const test = await largePuts(['a', 'b', 'c', 'd', 'e', 'f', 'g'])
  const client = new Client(hubOf(test))
  client.stream.create(watchOf({ startRevision: 2 }))
  await settle()
  assert.deepEqual(eventCounts(client.take()), [0, 3, 3, 1])
})

test('a watch from the compact revision gets every change of a key that a transaction changed twice, also after a restart', async () => {
  const test = await largePuts(['a', 'b'])
  const remove = (key: string, rangeEnd = ''): RequestOp => ({
    request: { case: 'requestDeleteRange', value: { key, rangeEnd, prevKv: false } },
  })
  const put = (key: string): RequestOp => ({ request: { case: 'requestPut', value: putOf(key, 'new') } })
  test.store.applyTxn({ compare: [], success: [remove('a', '\0'), put('b'), put('c'), remove('c')], failure: [] })
  await (test.store.applyCompaction(4).ok ?? assert.fail()).finished
  await test.store.close()
  const reopened = await test.reopen()
  const client = new Client(hubOf(reopened))
  client.stream.create(watchOf({ startRevision: 4 }))
  await settle()
  assert.deepEqual(
    client.take().flatMap(({ events }) => events.map(({ kv }) => `${kv.version === 0 ? 'delete' : 'put'} ${kv.key}`)),
    ['delete a', 'delete b', 'put b', 'put c', 'delete c'],
  )
  assert.equal(reopened.store.state.pins.size, 0, 'a pin would hold the next compaction forever')
  reopened.store.applyPut(putOf('d', 'new'))
  await reopened.store.applyCompaction(5).ok?.finished
  assert.equal(reopened.counts.of('revisions'), 2)
})

test('previous values count towards the message size, however small the changes are', async () => {
  const keys = Array.from({ length: 100 }, (_, i) => `key ${i}`)
  const test = await largePuts(keys)
  for (const key of keys) test.store.applyDeleteRange({ key, rangeEnd: '', prevKv: false })
  await test.flush()
  const client = new Client(hubOf(test))
  client.stream.create(watchOf({ startRevision: 102, prevKv: true }))
  await settle(300)
  const messages = client.take()
  assert.deepEqual(
    messages.flatMap(({ events }) => events.map(({ prevKv }) => prevKv?.key)),
    keys,
  )
  assert.ok(Math.max(...eventCounts(messages)) <= 3)
})

test('watchers that catch up at different speeds share the rows read and the events built', async () => {
  const test = await largePuts(Array.from({ length: 12 }, (_, i) => `${i}`))
  const hub = hubOf(test)
  const clients = [new Client(hub, 2), new Client(hub, 1), new Client(hub, 1)]
  const heard = clients.map((client) => {
    client.stream.create(watchOf({ startRevision: 2, prevKv: true }))
    return client.take()
  })
  // Let each client catch up completely, one after the other.
  for (const [i, client] of clients.entries()) {
    for (let turn = 0; turn < 6; turn++) {
      client.drain()
      await settle(10)
      heard[i]?.push(...client.take())
    }
  }
  const [first = [], ...others] = heard.map((messages) => messages.flatMap(({ events }) => events))
  assert.equal(first.length, 12)
  for (const events of others) for (const [i, event] of events.entries()) assert.equal(event, first[i])
})

test('catching up many watchers yields to the event loop', async () => {
  const test = await largePuts(['a'])
  let told = 0
  let unbroken = 0
  let most = 0
  const hub = hubOf(test)
  const streams = Array.from({ length: 1000 }, () =>
    hub.open({
      fail: assert.ifError,
      send: ({ events }) => {
        if (events.length === 0) return true
        told++
        unbroken++
        most = Math.max(most, unbroken)
        return true
      },
    }),
  )
  for (const stream of streams) stream.create(watchOf({ startRevision: 2 }))
  const untilTold = async (count: number): Promise<void> => {
    while (told < count) {
      await yieldToLoop()
      unbroken = 0
    }
  }
  await untilTold(1000)
  assert.ok(most <= 4, `${most} messages in one turn`)
  assert.equal(hub.stats.slowWatchers, 0)
})

/** A store with 600 revisions of 10 kB, each of its own key. */
async function longHistory(): Promise<TestStore> {
  const test = await TestStore.open({ valueCacheBytes: 0 })
  for (let i = 0; i < 600; i++) test.store.applyPut(putOf(`key ${i}`, 'v'.repeat(10_000)))
  await test.flush()
  return test
}

test('watchers of many clients that resume at scattered revisions share a pass over the history', async () => {
  const test = await longHistory()
  for (let i = 0; i < 600; i++) test.store.applyPut(putOf(`key ${i}`, 'v'.repeat(30_000)))
  await test.flush()
  let scans = 0
  const scan = test.engine.scan.bind(test.engine)
  test.engine.scan = (options) => {
    scans++
    return scan(options)
  }
  const hub = hubOf(test)
  const clients = Array.from({ length: 600 }, (_, n) => {
    const i = (n * 7919) % 600
    const client = Object.assign(new Client(hub), { client: { id: `agent ${n}`, connection: {} } })
    client.stream.create(watchOf({ key: `key ${i}`, rangeEnd: '', startRevision: i + 3 }))
    return client
  })
  while (hub.stats.slowWatchers > 0) await yieldToLoop()
  assert.ok(clients.every((client) => eventCounts(client.take()).join() === '0,1'))
  // The history is about 90 slices.
  assert.ok(scans < 200, `${scans} slices were read`)
})

test("a watcher that is slightly behind does not wait for another client's replay", async () => {
  const test = await longHistory()
  const hub = hubOf(test)
  const [noisy, quiet] = ['noisy', 'quiet'].map((id) =>
    Object.assign(new Client(hub), { client: { id, connection: {} } }),
  )
  assert.ok(noisy !== undefined && quiet !== undefined)
  for (let i = 0; i < 16; i++) noisy.stream.create(watchOf({ startRevision: 2 + 30 * i }))
  quiet.stream.create(watchOf({ startRevision: 600 }))
  while (quiet.messages.length < 2) await yieldToLoop()
  assert.ok(hub.stats.slowWatchers >= 15, `${hub.stats.slowWatchers} replays are unfinished`)
  await hub.close()
})

test('a compaction cancels only the waiting watchers below its revision, and catching up leaves no pin', async () => {
  const test = await largePuts(['a', 'b', 'c'])
  const client = new Client(hubOf(test))
  for (const startRevision of [2, 3]) client.stream.create(watchOf({ startRevision }))
  client.take()
  test.store.applyCompaction(3)
  await settle()
  assert.deepEqual(
    client.take().map(({ watchId, compactRevision, events }) => [watchId, compactRevision, events.length]),
    [
      [0, 3, 0],
      [1, 0, 2],
    ],
  )
  assert.equal(test.store.state.pins.size, 0)
})

test('damage fails the stream that needs the damaged revisions, and other watchers catch up', async (t) => {
  const test = await largePuts(['a', 'b'])
  const damage = damageError('test', 'a block fails its checksum')
  t.mock.method(
    test.engine,
    'scan',
    () => {
      throw damage
    },
    { times: 1 },
  )
  const hub = hubOf(test)
  const failures: Error[] = []
  hub.open({ send: () => true, fail: (error) => failures.push(error) }).create(watchOf({ startRevision: 2 }))
  const other = new Client(hub)
  other.stream.create(watchOf({ startRevision: 3 }))
  await settle()
  assert.deepEqual(failures, [damage])
  assert.deepEqual(eventCounts(other.take()), [0, 1])
})
