/** A single delete of very many keys reaches each watcher complete and in order, while yielding to the event loop. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { putOf, TestStore, yieldToLoop } from '../../../test/support/fixtures/store.ts'
import type { Store } from './store.ts'
import { changesPerYield } from './types/change.ts'
import type { Outcome } from './types/requests.ts'
import { Client, hubOf, settle, watchOf } from './watch/watch.fixture.ts'

const keys = 2 * changesPerYield + 100
const keyAt = (i: number): string => `key ${100_000 + i}`

async function filled(): Promise<TestStore> {
  const test = await TestStore.open()
  for (let i = 0; i < keys; i++) test.store.applyPut(putOf(keyAt(i), 'v'))
  await test.flush()
  return test
}

test('a very large revision is delivered completely, before later revisions, without blocking the event loop', async () => {
  const test = await filled()
  const hub = hubOf(test)
  const [all, one, previous, leaves, past] = Array.from({ length: 5 }, () => new Client(hub)) as [
    Client,
    Client,
    Client,
    Client,
    Client,
  ]
  all.stream.create(watchOf())
  one.stream.create(watchOf({ key: keyAt(keys - 1), rangeEnd: '' }))
  previous.stream.create(watchOf({ prevKv: true }))
  leaves.stream.create(watchOf())
  await test.apply(test.store.applyDeleteRange({ key: 'key', rangeEnd: 'kez', prevKv: false }))
  const deleted = test.store.revision
  hub.flush()
  assert.equal(all.messages.length, 1, 'created; the rest takes its time')
  leaves.stream.close()
  past.stream.create(watchOf({ startRevision: deleted }))
  test.store.applyPut(putOf(keyAt(1), 'again'))
  hub.flush()
  for (let turn = 0; turn < 200; turn++) await yieldToLoop()
  for (const client of [all, previous, past]) {
    const [, whole, next] = client.take()
    assert.deepEqual([whole?.events.length, next?.events.length], [keys, 1])
    assert.deepEqual(
      whole?.events.map(({ kv }) => [kv.key, kv.modRevision]),
      Array.from({ length: keys }, (_, i) => [keyAt(i), deleted]),
    )
    assert.equal(whole?.events.at(-1)?.prevKv?.value.toString(), client === previous ? 'v' : undefined)
  }
  assert.deepEqual(
    one.take().map(({ events }) => events.length),
    [0, 1],
  )
  assert.deepEqual(
    leaves.take().map(({ events }) => events.length),
    [0],
  )
  assert.equal(hub.stats.pendingEvents, 0)
  await hub.close()
})

const putWithPrevious = { ...putOf('key', ''), ignoreValue: true }
const waitingWrites: Record<string, (store: Store) => Outcome<unknown>> = {
  put: (store) => store.applyPut(putWithPrevious),
  transaction: (store) =>
    store.applyTxn({
      compare: [],
      success: [{ request: { case: 'requestPut', value: putWithPrevious } }],
      failure: [],
    }),
}

for (const [name, write] of Object.entries(waitingWrites)) {
  test(`the first watcher receives a ${name} that was waiting for a disk read when the watch was created`, async () => {
    const test = await TestStore.open({ valueCacheBytes: 0 })
    test.store.applyPut(putOf('key', 'old'))
    await test.flush()
    const hub = hubOf(test)
    const paused = write(test.store)
    assert.ok(paused.pause !== undefined)
    const client = new Client(hub)
    client.stream.create(watchOf())
    await test.apply(paused)
    hub.flush()
    await settle()
    assert.deepEqual(
      client.take().flatMap(({ events }) => events.map(({ kv }) => kv.modRevision)),
      [3],
    )
    await hub.close()
  })
}
