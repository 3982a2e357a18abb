import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { ManualLoop } from '../../../../test/support/fakes/event-loop.ts'
import { putOf, TestStore, yieldToLoop } from '../../../../test/support/fixtures/store.ts'
import { WorkScheduler } from '../../../resources/work-scheduler.ts'
import { Client, hubOf, watchOf } from './watch.fixture.ts'

/** A hub with a thousand watchers of one client, whose rounds run only when the test says so. */
async function scene(roundBytesMax?: number) {
  const loop = new ManualLoop()
  const fixture = await TestStore.open({ scheduler: new WorkScheduler(loop.soon) })
  const hub = hubOf(fixture, undefined, roundBytesMax)
  const open = (id: string, watchers: number, key = 'k'): Client => {
    const client = Object.assign(new Client(hub), { client: { id, connection: {} } })
    for (let i = 0; i < watchers; i++) client.stream.create(watchOf({ key, rangeEnd: '' }))
    client.take()
    return client
  }
  const put = (key = 'k', value = 'v'): void => {
    fixture.store.applyPut(putOf(key, value))
    hub.flush()
  }
  const settle = async (): Promise<void> => {
    do {
      loop.settle()
      await yieldToLoop()
    } while (hub.stats.slowWatchers > 0)
  }
  return { loop, hub, store: fixture.store, open, put, settle, noisy: open('noisy', 1000) }
}

function revisionsOf(client: Client, watchId: number): number[][] {
  return client.messages
    .filter((each) => each.watchId === watchId)
    .map(({ events }) => events.map(({ kv }) => kv.modRevision))
}

test('many watchers get nothing during the flush, and then all pending revisions in one shared list', async () => {
  const { hub, noisy, put, settle } = await scene()
  for (let i = 0; i < 5; i++) put()
  assert.equal(noisy.messages.length, 0)
  await settle()
  assert.deepEqual([noisy.messages.length, revisionsOf(noisy, 999)], [1000, [[2, 3, 4, 5, 6]]])
  assert.deepEqual([new Set(noisy.messages.map(({ events }) => events)).size, noisy.messages[0]?.revision], [1, 6])
  assert.equal(hub.roundBytes, 0)
})

test("a few watchers of another key are served directly, and another client's watcher of the same key goes first", async () => {
  const { loop, noisy, open, put } = await scene()
  const sameKey = open('quiet', 1)
  const otherKey = open('quiet', 1, 'other')
  put()
  put('other')
  assert.deepEqual(revisionsOf(otherKey, 0), [[3]])
  loop.iterate()
  assert.deepEqual(revisionsOf(sameKey, 0), [[2]])
  assert.ok(noisy.messages.length < 200)
})

test('a flush of many revisions sends a few watchers one message each, from the revision that each needs', async () => {
  const { hub, store, open } = await scene()
  const busy = open('quiet', 1, 'busy')
  const calm = open('quiet', 1, 'calm')
  const later = open('quiet', 0)
  later.stream.create(watchOf({ key: 'busy', rangeEnd: '', startRevision: 4 }))
  later.take()
  for (const keys of [
    ['busy', 'busy', 'busy', 'busy', 'calm'],
    ['busy', 'busy'],
  ]) {
    for (const key of keys) store.applyPut(putOf(key, 'v'))
    hub.flush()
  }
  assert.deepEqual(revisionsOf(busy, 0), [[2, 3, 4, 5], [7], [8]])
  assert.deepEqual(revisionsOf(later, 0), [[4, 5], [7], [8]])
  assert.deepEqual(revisionsOf(calm, 0), [[6]])
})

test('a large revision is not merged with its neighbors, so its message is no larger than in etcd', async () => {
  const { hub, store, open, settle } = await scene()
  const quiet = open('quiet', 1, 'own')
  for (const kib of [100, 100, 1000, 100, 100, 100]) store.applyPut(putOf('own', 'v'.repeat(kib * 1024)))
  hub.flush()
  await settle()
  assert.deepEqual(revisionsOf(quiet, 0), [[2, 3], [4], [5, 6], [7]])
})

test('a progress request gets its response after the queued events', async () => {
  const { noisy, open, put, settle } = await scene()
  const quiet = open('quiet', 1)
  put()
  quiet.stream.requestProgress()
  assert.deepEqual(
    quiet.messages.map(({ watchId, revision }) => [watchId, revision]),
    [
      [0, 2],
      [-1, 2],
    ],
  )
  noisy.stream.requestProgress()
  await settle()
  assert.equal(
    noisy.messages.findIndex(({ watchId }) => watchId === -1),
    1000,
  )
})

test('a round does not merge revisions into a message that a client could not receive', async () => {
  const { noisy, put, settle } = await scene()
  for (let i = 0; i < 4; i++) put('k', 'v'.repeat(100_000))
  await settle()
  assert.deepEqual(revisionsOf(noisy, 0), [
    [2, 3],
    [4, 5],
  ])
})

test('when the queued events exceed their memory, the watchers catch up from the store and miss nothing', async () => {
  const { hub, noisy, put, settle } = await scene(100_000)
  for (let i = 0; i < 20; i++) {
    put()
    assert.ok(hub.roundBytes < 120_000)
  }
  assert.equal(hub.stats.slowWatchers, 1000)
  await settle()
  for (const id of [0, 999])
    assert.deepEqual(
      revisionsOf(noisy, id).flat(),
      Array.from({ length: 20 }, (_, i) => i + 2),
    )
})

test('a canceled watcher gets none of its queued events, and they are freed', async () => {
  const { hub, noisy, put, settle } = await scene()
  put()
  noisy.stream.close()
  assert.equal(hub.roundBytes, 0)
  await settle()
  assert.equal(noisy.messages.length, 0)
})

test('a watcher that falls behind after a merged message resumes with the next revision', async () => {
  const { hub, put, settle } = await scene()
  const slow = new Client(hub, 1)
  slow.stream.create(watchOf({ key: 'k', rangeEnd: '' }))
  slow.take()
  slow.drain()
  for (let i = 0; i < 3; i++) put('k', 'v'.repeat(100_000))
  const settled = settle()
  const beforeDrain = revisionsOf(slow, 0)
  slow.drain()
  await settled
  assert.deepEqual([beforeDrain, revisionsOf(slow, 0)], [[[2, 3]], [[2, 3], [4]]])
})

test('every watcher gets each revision once, for any order of writes, rounds and full streams', async () => {
  const steps = fc.array(fc.constantFrom('small', 'large', 'large', 'round', 'drain', 'progress'), { minLength: 20 })
  const property = fc.property(steps, fc.constantFrom(500_000, undefined), async (drawn, roundBytesMax) => {
    const { loop, hub, store, noisy, put } = await scene(roundBytesMax)
    noisy.stream.close()
    const clients = [1, 1, 2, 2, 3, ...Array<number>(9).fill(1000)].map((room) => new Client(hub, room))
    for (const { stream } of clients) stream.create(watchOf())
    const drain = (): void => {
      for (const client of clients) client.drain()
    }
    const actions = {
      small: () => put(),
      large: () => put('k', 'v'.repeat(100_000)),
      round: () => loop.iterate(),
      progress: () => clients.at(-1)?.stream.requestProgress(),
      drain,
    }
    drain()
    for (const step of drawn) actions[step]()
    do {
      drain()
      loop.settle()
      await yieldToLoop()
    } while (hub.stats.slowWatchers > 0)
    const expected = Array.from({ length: store.revision - 1 }, (_, i) => i + 2)
    for (const client of clients) assert.deepEqual(revisionsOf(client, 0).flat(), expected)
    assert.equal(hub.roundBytes, 0)
  })
  await fc.assert(property, { numRuns: 30, endOnFailure: true })
})
