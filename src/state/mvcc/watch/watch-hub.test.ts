import assert from 'node:assert/strict'
import { test } from 'node:test'
import { putOf, TestStore } from '../../../../test/support/fixtures/store.ts'
import { Client, hubOf, settle, watchOf } from './watch.fixture.ts'
import type { WatchHub } from './watch-hub.ts'
import type { WatchMessage } from './watch-stream.ts'
import type { WatchRequest } from './watcher.ts'

async function open(): Promise<{ test: TestStore; hub: WatchHub; client: Client; put: (key: string) => void }> {
  const test = await TestStore.open()
  const hub = hubOf(test)
  const put = (key: string): void => {
    test.store.applyPut(putOf(key, `value of ${key}`))
    hub.flush()
  }
  return { test, hub, client: new Client(hub), put }
}

const shown = ({ watchId, revision, created, canceled, compactRevision, cancelReason, events }: WatchMessage) =>
  [
    `id ${watchId} revision ${revision}`,
    created ? 'created' : '',
    canceled ? 'canceled' : '',
    compactRevision === 0 ? '' : `compacted ${compactRevision}`,
    cancelReason,
    ...events.map(
      ({ type, kv, prevKv }) => `${type} ${kv.key}@${kv.modRevision}${prevKv ? ` was ${prevKv.modRevision}` : ''}`,
    ),
  ]
    .filter((part) => part !== '')
    .join(', ')

// One case per etcd behaviour. The store has put a@2 b@3 a@4, deleted b@5, and is compacted at 3.
const creates: { name: string; requests: Partial<WatchRequest>[]; want: string[] }[] = [
  {
    name: 'ids are assigned from 0, skipping those in use',
    requests: [{}, { watchId: 1 }, {}, { watchId: 7 }],
    want: [0, 1, 2, 7].map((id) => `id ${id} revision 5, created`),
  },
  {
    name: 'a duplicate id is rejected',
    requests: [{ watchId: 3 }, { watchId: 3 }],
    want: [
      'id 3 revision 5, created',
      'id -1 revision 5, created, canceled, mvcc: duplicate watch ID provided on the WatchStream',
    ],
  },
  {
    name: 'an empty range is rejected',
    requests: [
      { key: 'b', rangeEnd: 'a' },
      { key: 'b', rangeEnd: 'b' },
    ],
    want: new Array<string>(2).fill('id -1 revision 5, created, canceled, mvcc: watcher range is empty'),
  },
  {
    name: 'a negative start revision is rejected as compacted, ahead of other errors',
    requests: [{ startRevision: -1 }, { key: 'b', rangeEnd: 'a', startRevision: -1 }],
    want: new Array<string>(2).fill(
      'id -1 revision 5, created, canceled, etcdserver: mvcc: required revision has been compacted',
    ),
  },
  {
    name: 'a watch at a compacted revision is created, then canceled with revision 0',
    requests: [{ startRevision: 2 }],
    want: ['id 0 revision 5, created', 'id 0 revision 0, canceled, compacted 3'],
  },
  {
    name: 'the compact revision itself can be watched',
    requests: [{ startRevision: 3 }],
    want: ['id 0 revision 5, created', 'id 0 revision 5, put b@3, put a@4, delete b@5'],
  },
  {
    name: 'the history of one key includes previous values unless they are compacted',
    requests: [{ key: 'b', rangeEnd: '', startRevision: 3, prevKv: true }],
    want: ['id 0 revision 5, created', 'id 0 revision 5, put b@3, delete b@5 was 3'],
  },
  {
    name: 'filters omit puts or deletes',
    requests: [
      { startRevision: 3, noPut: true },
      { startRevision: 3, noDelete: true },
    ],
    want: [
      'id 0 revision 5, created',
      'id 1 revision 5, created',
      'id 0 revision 5, delete b@5',
      'id 1 revision 5, put b@3, put a@4',
    ],
  },
  {
    name: 'a watch at a future revision is created and sends no events',
    requests: [{ startRevision: 100 }],
    want: ['id 0 revision 5, created'],
  },
]
for (const { name, requests, want } of creates) {
  for (const flushed of [true, false]) {
    test(`create: ${name} (${flushed ? 'rows in the engine' : 'rows in memory'})`, async () => {
      const { test, client, put } = await open()
      for (const key of ['a', 'b', 'a']) put(key)
      test.store.applyDeleteRange({ key: 'b', rangeEnd: '', prevKv: false })
      if (flushed) await test.flush()
      test.store.applyCompaction(3)
      for (const request of requests) client.stream.create(watchOf(request))
      await settle()
      assert.deepEqual(client.messages.map(shown), want)
    })
  }
}

test('a live transaction is sent as one message, in order, with only the watched keys', async () => {
  const { test, hub, client, put } = await open()
  put('b')
  client.stream.create(watchOf({ key: 'a', rangeEnd: 'c' }))
  client.stream.create(watchOf({ key: 'b', rangeEnd: '', prevKv: true }))
  client.stream.create(watchOf({ key: 'x', rangeEnd: '' }))
  client.take()
  const puts = ['b', 'a', 'c'].map((key) => ({ request: { case: 'requestPut' as const, value: putOf(key, '') } }))
  test.store.applyTxn({ compare: [], success: puts, failure: [] })
  assert.deepEqual(client.take(), [])
  hub.flush()
  assert.deepEqual(client.take().map(shown).sort(), [
    'id 0 revision 3, put b@3, put a@3',
    'id 1 revision 3, put b@3 was 2',
  ])
})

test('watchers of the same change share one event object', async () => {
  const { client, put } = await open()
  client.stream.create(watchOf())
  client.stream.create(watchOf({ key: 'a', rangeEnd: '' }))
  client.take()
  put('a')
  const [first, second] = client.take()
  assert.equal(first?.events[0], second?.events[0])
})

test('a watch at a future revision receives no earlier events', async () => {
  const { client, put } = await open()
  client.stream.create(watchOf({ startRevision: 3 }))
  client.take()
  put('a')
  put('b')
  assert.deepEqual(client.take().map(shown), ['id 0 revision 3, put b@3'])
})

test('cancel responds only for known ids, and a compacted watcher keeps its id until canceled', async () => {
  const { test, client, put } = await open()
  put('a')
  put('a')
  test.store.applyCompaction(3)
  client.stream.create(watchOf({ startRevision: 2 }))
  client.stream.cancel(9)
  client.stream.create(watchOf({ watchId: 5 }))
  client.take()
  client.stream.create(watchOf({ watchId: 5 }))
  client.stream.requestProgress()
  client.stream.cancel(0)
  client.stream.cancel(0)
  client.stream.requestProgress()
  put('b')
  assert.deepEqual(client.take().map(shown), [
    'id -1 revision 3, created, canceled, mvcc: duplicate watch ID provided on the WatchStream',
    'id 0 revision 3, canceled',
    'id -1 revision 3',
    'id 5 revision 4, put b@4',
  ])
})

test('a progress request gets a response only if every watcher is synced and none starts in the future', async () => {
  const { client, put } = await open()
  client.stream.requestProgress()
  put('a')
  client.stream.create(watchOf({ startRevision: 2 }))
  client.stream.requestProgress()
  assert.deepEqual(client.take().map(shown), ['id 0 revision 2, created'])
  await settle()
  client.stream.create(watchOf({ startRevision: 3 }))
  client.take()
  client.stream.requestProgress()
  assert.deepEqual(client.take(), [])
  put('b')
  client.stream.requestProgress()
  assert.deepEqual(client.take().map(shown), [
    'id 0 revision 3, put b@3',
    'id 1 revision 3, put b@3',
    'id -1 revision 3',
  ])
})

test('progress notifications go to watchers that requested them and were idle for the interval, including the first', async () => {
  const { client, put } = await open()
  client.stream.create(watchOf({ key: 'a', rangeEnd: '', progressNotify: true }))
  client.stream.create(watchOf({ key: 'b', rangeEnd: '', progressNotify: true }))
  client.stream.create(watchOf())
  client.take()
  client.stream.tickProgress()
  assert.deepEqual(client.take().map(shown), ['id 0 revision 1', 'id 1 revision 1'])
  put('a')
  client.take()
  client.stream.tickProgress()
  assert.deepEqual(client.take().map(shown), ['id 1 revision 2'])
  client.stream.tickProgress()
  assert.deepEqual(client.take().map(shown), ['id 0 revision 2', 'id 1 revision 2'])
})

test('a watcher with a future start revision gets no progress before it, whether requested or periodic', async () => {
  const { client, put } = await open()
  client.stream.create(watchOf({ key: 'a', rangeEnd: '', startRevision: 3, progressNotify: true }))
  client.take()
  for (const key of ['b', 'b']) {
    client.stream.tickProgress()
    client.stream.requestProgress()
    assert.deepEqual(client.take(), [])
    put(key)
  }
  client.stream.tickProgress()
  client.stream.requestProgress()
  assert.deepEqual(client.take().map(shown), ['id 0 revision 3', 'id -1 revision 3'])
})

test('large messages are fragmented only for watchers that allow it', async () => {
  const test = await TestStore.open()
  const hub = hubOf(test, 1000)
  const client = new Client(hub)
  client.stream.create(watchOf({ fragment: true }))
  client.stream.create(watchOf())
  client.take()
  const puts = ['a', 'b', 'c', 'd', 'e'].map((key) => ({
    request: { case: 'requestPut' as const, value: putOf(key, 'v'.repeat(400)) },
  }))
  test.store.applyTxn({ compare: [], success: puts, failure: [] })
  hub.flush()
  const got = client.take().map(({ watchId, fragment, events }) => ({ watchId, fragment, events: events.length }))
  assert.deepEqual(got, [
    { watchId: 0, fragment: true, events: 2 },
    { watchId: 0, fragment: true, events: 2 },
    { watchId: 0, fragment: false, events: 1 },
    { watchId: 1, fragment: false, events: 5 },
  ])
})

test('loading a previous value from disk delays only the watcher that needs it', async () => {
  const test = await TestStore.open({ valueCacheBytes: 0 })
  const hub = hubOf(test)
  const client = new Client(hub)
  for (const key of ['a', 'b']) test.store.applyPut(putOf(key, 'old'))
  await test.flush()
  client.stream.create(watchOf({ prevKv: true }))
  client.stream.create(watchOf())
  client.take()
  test.store.applyPut(putOf('a', 'new'))
  hub.flush()
  assert.deepEqual(client.take().map(shown), ['id 1 revision 4, put a@4'])
  test.store.applyPut(putOf('c', 'new'))
  hub.flush()
  await settle()
  assert.deepEqual(client.take().map(shown), ['id 1 revision 5, put c@5', 'id 0 revision 5, put a@4 was 2, put c@5'])
})

test('a full client catches up from the store once it has drained', async () => {
  const test = await TestStore.open()
  const hub = hubOf(test)
  const client = new Client(hub, 2)
  client.stream.create(watchOf())
  for (const key of ['a', 'b', 'c', 'd']) {
    test.store.applyPut(putOf(key, ''))
    hub.flush()
  }
  assert.deepEqual(client.take().map(shown), ['id 0 revision 1, created', 'id 0 revision 2, put a@2'])
  assert.equal(hub.stats.slowWatchers, 1)
  client.drain()
  await settle()
  assert.deepEqual(client.take().map(shown), ['id 0 revision 5, put b@3, put c@4, put d@5'])
  assert.equal(hub.stats.slowWatchers, 0)
})

test('a full client is notified when its next revision is compacted', async () => {
  const test = await TestStore.open()
  const hub = hubOf(test)
  const client = new Client(hub, 1)
  client.stream.create(watchOf())
  for (const key of ['a', 'a', 'a']) test.store.applyPut(putOf(key, ''))
  hub.flush()
  test.store.applyCompaction(4)
  client.drain()
  await settle()
  assert.deepEqual(client.take().map(shown), ['id 0 revision 1, created', 'id 0 revision 0, canceled, compacted 4'])
})

test('a previous value below the compact revision is omitted', async () => {
  const { test, client, put } = await open()
  for (const key of ['a', 'a', 'a']) put(key)
  test.store.applyCompaction(3)
  client.stream.create(watchOf({ startRevision: 3, prevKv: true }))
  await settle()
  assert.deepEqual(client.messages.map(shown), ['id 0 revision 4, created', 'id 0 revision 4, put a@3, put a@4 was 3'])
})

test('compaction waits while rows are read for a watcher', async () => {
  const test = await TestStore.open({ valueCacheBytes: 0 })
  const client = new Client(hubOf(test))
  for (const key of ['a', 'a', 'a']) test.store.applyPut(putOf(key, 'value'))
  await test.flush()
  test.engine.delay = () => settle(5)
  client.stream.create(watchOf({ startRevision: 3, prevKv: true }))
  await settle(2)
  const { finished } = test.store.applyCompaction(4).ok ?? assert.fail()
  await finished
  assert.deepEqual(client.messages.map(shown), [
    'id 0 revision 4, created',
    'id 0 revision 4, put a@3 was 2, put a@4 was 3',
  ])
})

test('a message holds at most 1000 past revisions', async () => {
  const { test, client } = await open()
  for (let i = 0; i < 2500; i++) test.store.applyPut(putOf(`${i % 7}`, ''))
  await test.flush()
  client.stream.create(watchOf({ startRevision: 2 }))
  await settle()
  assert.deepEqual(
    client.take().map(({ events }) => events.length),
    [0, 1000, 1000, 500],
  )
})

test('10,000 watchers on one prefix and 100,000 on individual keys each receive only their own events', async () => {
  const { hub, put } = await open()
  const clients: Client[] = []
  for (let i = 0; i < 1000; i++) {
    const client = new Client(hub)
    clients.push(client)
    for (let j = 0; j < 100; j++) client.stream.create(watchOf({ key: `key/${i}/${j}`, rangeEnd: '' }))
    for (let j = 0; j < 10; j++) client.stream.create(watchOf({ key: 'key/', rangeEnd: 'key0' }))
    client.take()
  }
  put('key/7/8')
  put('elsewhere')
  while (hub.roundBytes > 0) await settle(1)
  for (const [i, client] of clients.entries()) {
    const ids = client.take().map(({ watchId }) => watchId)
    assert.equal(ids.length, i === 7 ? 11 : 10)
    assert.equal(ids.includes(8), i === 7)
  }
})

test('a compaction at the sparing revision leaves a blocked watcher every event with its previous value', async () => {
  const { test, hub, put } = await open()
  assert.equal(hub.sparingRevision, Number.POSITIVE_INFINITY)
  const client = new Client(hub, 2)
  client.stream.create(watchOf({ prevKv: true }))
  for (let i = 0; i < 4; i++) put('a')
  assert.deepEqual(client.take().map(shown), ['id 0 revision 1, created', 'id 0 revision 2, put a@2'])
  assert.equal(hub.sparingRevision, 2)
  test.store.applyCompaction(hub.sparingRevision)
  client.drain()
  await settle()
  assert.deepEqual(client.take().map(shown), ['id 0 revision 5, put a@3 was 2, put a@4 was 3, put a@5 was 4'])
  assert.equal(hub.sparingRevision, 5)
})
