import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeStream, FakeTimers, fakeMemberPort } from '../../../../test/support/fakes/api.ts'
import { putOf, TestStore, yieldToLoop } from '../../../../test/support/fixtures/store.ts'
import { WatchRequest, type WatchResponseInit } from '../../../generated/etcdserverpb/watch.ts'
import { WatchHub } from '../../../state/mvcc/watch/watch-hub.ts'
import { reportedWatchersMax } from '../../../state/mvcc/watch/watch-stream.ts'
import { watchHandlers } from '../services/watch.ts'
import { earlyProgressMs, notificationsAtOnce, notificationsPerSecond, slowdownMax } from './early-progress.ts'

async function start(metadata: Record<string, string> = {}) {
  const testStore = await TestStore.open()
  const hub = new WatchHub(testStore.store, { fragmentBytes: 1_000_000, onFailure: assert.ifError })
  const timers = new FakeTimers()
  const handlers = watchHandlers(fakeMemberPort({ openWatch: (sink) => hub.open(sink) }), timers)
  const put = (key: string) => {
    testStore.store.applyPut(putOf(key, 'value'))
    hub.flush()
  }
  const open = (...watches: { key: string; progressNotify?: boolean; startRevision?: number }[]) => {
    const stream = new FakeStream<WatchRequest, WatchResponseInit>(metadata)
    handlers.watch(stream)
    for (const value of watches) stream.send(WatchRequest.create({ requestUnion: { case: 'createRequest', value } }))
    /** The responses since the last call, apart from those to requests. */
    const take = () =>
      stream.written
        .splice(0)
        .filter(({ created, watchId }) => !created && watchId !== -1)
        .map(
          ({ watchId, header, events }) => `${watchId}: ${events?.length ? 'event' : 'progress'} ${header?.revision}`,
        )
    const requestProgress = () =>
      stream.send(WatchRequest.create({ requestUnion: { case: 'progressRequest', value: {} } }))
    return { take, requestProgress }
  }
  return { timers, put, open }
}

async function settle() {
  for (let turn = 0; turn < 60; turn++) await yieldToLoop()
}

const pods = { key: 'pods', progressNotify: true }

test('after a progress request, a watcher hears of each revision until its client can ask again', async () => {
  const { timers, put, open } = await start()
  const client = open(pods)
  put('nodes')
  assert.deepEqual(client.take(), [])
  client.requestProgress()
  put('nodes')
  timers.pass(100)
  put('nodes')
  assert.deepEqual(client.take(), ['0: progress 3', '0: progress 4'])
  timers.pass(earlyProgressMs - 99)
  put('nodes')
  assert.deepEqual(client.take(), [])
  client.requestProgress()
  put('nodes')
  assert.deepEqual(client.take(), ['0: progress 6'])
})

test("the periodic requests of Keelson's client cause no notifications, but those that its proxy relays do", async () => {
  const { timers, put, open } = await start({ 'user-agent': 'grpc-node-js/1.14.0', 'client-api-version': '3.7' })
  const client = open(pods)
  const requestAfter = (ms: number) => {
    timers.pass(ms)
    client.requestProgress()
    put('nodes')
    return client.take()
  }
  assert.deepEqual([0, 5000, 100, 5000].map(requestAfter), [[], [], ['0: progress 4'], []])
})

test('only the watchers that were created with progress_notify on the requesting stream are notified', async () => {
  const { put, open } = await start()
  const client = open({ key: 'pods' }, pods)
  const other = open(pods)
  client.requestProgress()
  put('nodes')
  assert.deepEqual([client.take(), other.take()], [['1: progress 2'], []])
})

test("no notification has the revision of a watcher's event, at which an older Go client would resume", async () => {
  const { put, open } = await start()
  const client = open(pods)
  client.requestProgress()
  put('pods')
  put('nodes')
  client.requestProgress()
  assert.deepEqual(client.take(), ['0: event 2', '0: progress 3'])
})

test('no notification overtakes the events of a watcher that catches up, or precedes its start revision', async () => {
  const { put, open } = await start()
  put('pods')
  const client = open({ ...pods, startRevision: 2 }, { ...pods, startRevision: 5 })
  client.requestProgress()
  put('nodes')
  assert.deepEqual(client.take(), [])
  await settle()
  put('nodes')
  put('nodes')
  const responses = client.take()
  assert.match(responses.shift() ?? '', /^0: event/)
  assert.deepEqual(responses, ['0: progress 4', '0: progress 5', '1: progress 5'])
})

test('a watcher whose events wait for a round is notified after them', async () => {
  const { put, open } = await start()
  const client = open(pods)
  open(...Array.from({ length: 20 }, () => ({ key: 'pods' })))
  client.requestProgress()
  put('pods')
  put('nodes')
  assert.deepEqual(client.take(), [])
  await settle()
  assert.deepEqual(client.take(), ['0: event 2', '0: progress 3'])
})

test('a stream with many watchers gets only what it requests', async () => {
  const { put, open } = await start()
  const client = open(...Array.from({ length: reportedWatchersMax + 1 }, () => pods))
  client.requestProgress()
  put('nodes')
  assert.deepEqual(client.take(), [])
})

test('under a heavy write load, the streams share one lowered rate limit evenly', async () => {
  const { timers, put, open } = await start()
  const clients = Array.from({ length: 10 }, () => open(pods))
  for (let ms = 0; ms < 1000; ms++) {
    if (ms % 100 === 0) for (const client of clients) client.requestProgress()
    put('nodes')
    timers.pass(1)
  }
  const counts = clients.map((client) => client.take().length)
  const total = counts.reduce((sum, count) => sum + count)
  const perSecond = notificationsPerSecond / slowdownMax
  assert.ok(Math.abs(total - perSecond - notificationsAtOnce) <= 3, `${total} notifications`)
  assert.ok(Math.min(...counts) >= perSecond / clients.length, `${counts}`)
})

test('a stream that has waited for its turn gets the newest revision without a further write', async () => {
  const { timers, put, open } = await start()
  const client = open(pods)
  client.requestProgress()
  for (let i = 0; i < 100; i++) put('nodes')
  assert.equal(client.take().length, notificationsAtOnce + 1)
  timers.pass(1000 / notificationsPerSecond)
  assert.deepEqual(client.take(), ['0: progress 101'])
})
