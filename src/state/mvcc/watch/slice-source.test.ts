import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { openStore, putOf, TestCheckpoint, TestEngine, TestStore } from '../../../../test/support/fixtures/store.ts'
import { isFullForm } from '../../../../test/support/full-form.ts'
import { SeededEntropy } from '../../../../test/support/simulated/entropy.ts'
import { inRange, keyRange } from '../../../base/bytes.ts'
import { RowCounter } from '../../../storage/engine/applied.ts'
import type { RequestOp } from '../types/requests.ts'
import { Client, hubOf, settle, watchOf } from './watch.fixture.ts'
import { WatchHub } from './watch-hub.ts'
import type { WatchRequest } from './watcher.ts'

const keyOf = (prefix: string, i: number): string => prefix + String(i).padStart(5, '0')
const putOp = (key: string, value = 'v'): RequestOp => ({ request: { case: 'requestPut', value: putOf(key, value) } })

async function putAll(fixture: TestStore, keys: readonly string[], value?: string): Promise<void> {
  const success = keys.map((key) => putOp(key, value))
  await fixture.apply(fixture.store.applyTxn({ compare: [], success, failure: [] }))
}

async function untilSynced(hub: WatchHub, clients: readonly Client[] = []): Promise<void> {
  for (let turns = 0; hub.stats.slowWatchers > 0; turns++) {
    assert.ok(turns < 20_000, 'the watchers catch up')
    for (const client of clients) client.drain()
    await settle(1)
  }
}

/** Returns the number of events of a watcher, and the rows and index keys that it has cost. */
async function resume(t: TestContext, fixture: TestStore, request: Partial<WatchRequest>) {
  const { engine, store } = fixture
  let rows = 0
  const getMany = engine.getMany.bind(engine)
  const scan = engine.scan.bind(engine)
  t.mock.method(engine, 'getMany', (keys: readonly Buffer[]) => {
    rows += keys.length
    return getMany(keys)
  })
  t.mock.method(engine, 'scan', async function* (options: Parameters<typeof scan>[0]) {
    for await (const chunk of scan({ ...options, chunkEntries: 1 })) {
      rows++
      yield chunk
    }
  })
  const hub = hubOf(fixture)
  const client = new Client(hub)
  const scannedBefore = store.state.index.keysScanned
  client.stream.create(watchOf(request))
  await untilSynced(hub)
  t.mock.restoreAll()
  const events = client.take().flatMap(({ events }) => events).length
  return { events, rows, keys: store.state.index.keysScanned - scannedBefore }
}

test('a resumed watcher reads only the rows of its range', async (t) => {
  const fixture = await TestStore.open({ valueCacheBytes: 0 })
  await putAll(
    fixture,
    Array.from({ length: 6000 }, (_, i) => keyOf('quiet/', i)),
  )
  const startRevision = fixture.store.revision + 1
  for (let n = 0; n < 150; n++) {
    const busy = Array.from({ length: 50 }, (_, i) => keyOf('busy/', 50 * n + i))
    await putAll(fixture, [...busy, ...Array.from({ length: 10 }, (_, i) => keyOf('some/', 10 * n + i))])
    if (n % 50 === 0) await putAll(fixture, ['one', keyOf('quiet/', 3000)])
  }
  await fixture.apply(fixture.store.applyDeleteRange({ key: 'one', rangeEnd: '', prevKv: false }))
  await fixture.flush()
  for (const [key, rangeEnd, events] of [
    ['one', '', 4],
    ['absent', '', 0],
    ['quiet/', 'quiet0', 3],
    ['some/', '\0', 1500],
    [keyOf('busy/', 20), keyOf('busy/', 220), 200],
  ] as const) {
    const cost = await resume(t, fixture, { key, rangeEnd, startRevision })
    assert.deepEqual([cost.events, cost.rows], [events, key === 'one' ? events - 1 : events], key)
    assert.ok(cost.keys < 5000, `${cost.keys} keys were visited for ${key}`)
  }
})

test('a range that has most of the history is scanned, from its first change', async (t) => {
  const fixture = await TestStore.open({ valueCacheBytes: 0 })
  for (const prefix of ['before/', 'dense/'])
    for (let i = 0; i < 10_000; i++) fixture.store.applyPut(putOf(keyOf(prefix, i), 'v'))
  await fixture.flush()
  const scan = t.mock.method(fixture.engine, 'scan')
  const hub = hubOf(fixture)
  new Client(hub).stream.create(watchOf({ key: 'dense/', rangeEnd: 'dense0', startRevision: 1 }))
  await untilSynced(hub)
  assert.equal(scan.mock.callCount(), 10)
  assert.equal(hub.stats.events, 10_000)
})

test('a replay takes cached values from memory, and searches the index once for several messages', async (t) => {
  const fixture = await TestStore.open()
  for (let i = 0; i < 12_000; i++) fixture.store.applyPut(putOf(keyOf('a/', i % 11_000), 'v'))
  await fixture.flush()
  const { events, rows, keys } = await resume(t, fixture, { key: 'a/', rangeEnd: 'a0', startRevision: 1 })
  assert.deepEqual([events, rows], [12_000, 1000])
  assert.ok(keys < 3 * 11_000, `${keys} keys were visited`)
})

test('a replay of keys that were written in descending order does not search them again and again', async (t) => {
  const fixture = await TestStore.open({ valueCacheBytes: 10_000_000 })
  const count = 150_000
  for (let i = 0; i < count; i++) fixture.store.applyPut(putOf(`a/${999_999 - i}`, 'v'))
  const { events, keys } = await resume(t, fixture, { key: 'a/', rangeEnd: 'a0', startRevision: 1 })
  assert.equal(events, count)
  assert.ok(keys < 8 * count, `${keys} keys were visited`)
})

test('a revision with more changes than a search can hold arrives whole, between the others', async () => {
  const fixture = await TestStore.open()
  const keys = Array.from({ length: 9000 }, (_, i) => keyOf('a/', i))
  for (const some of [['a/z'], keys, ['b'], ['a/']]) await putAll(fixture, some)
  const hub = hubOf(fixture)
  const client = new Client(hub)
  client.stream.create(watchOf({ key: 'a/', rangeEnd: 'a0', startRevision: 1 }))
  await untilSynced(hub)
  assert.deepEqual(
    client.take().flatMap(({ events }) => events.map(({ kv }) => kv.key)),
    ['a/z', ...keys, 'a/'],
  )
})

test('a blocked watcher is canceled if a compaction has erased its changes from the index', async () => {
  const fixture = await TestStore.open()
  const { store } = fixture
  const hub = hubOf(fixture)
  const client = new Client(hub, 1)
  client.stream.create(watchOf({ key: 'key', rangeEnd: '' }))
  store.applyPut(putOf('key', 'v'))
  store.applyDeleteRange({ key: 'key', rangeEnd: '', prevKv: false })
  store.applyPut(putOf('other', 'v'))
  hub.flush()
  await store.applyCompaction(4).ok?.finished
  await untilSynced(hub, [client])
  assert.equal(client.take().at(-1)?.compactRevision, 4)
})

test('a store that could not be loaded does not take its empty index for an empty history', async () => {
  const fixture = await TestStore.open()
  fixture.store.applyPut(putOf('key', 'v'))
  await fixture.flush()
  const loadFailure = new Error('damaged')
  const store = await openStore({ engine: fixture.engine, counts: new RowCounter(), flush: assert.fail, loadFailure })
  const hub = new WatchHub(store, { fragmentBytes: 1_000_000, onFailure: assert.ifError })
  new Client(hub).stream.create(watchOf({ key: 'key', rangeEnd: '', startRevision: 1 }))
  await untilSynced(hub)
  assert.equal(hub.stats.events, 1)
})

interface ModelChange {
  readonly key: string
  readonly revision: number
  readonly text: string
}

/** Several leaves of keys under each prefix, so that ranges begin and end inside leaves that split and merge. */
class Scene {
  readonly #entropy: SeededEntropy
  readonly #changes: ModelChange[] = []
  readonly #values = new Map<string, string>()
  #watchers: { client: Client; request: WatchRequest; from: number }[] = []
  #fixture: TestStore
  #hub: WatchHub

  constructor(fixture: TestStore, seed: number) {
    this.#entropy = new SeededEntropy(seed)
    this.#fixture = fixture
    this.#hub = hubOf(fixture)
  }

  async step(): Promise<void> {
    const { store } = this.#fixture
    const kind = this.#entropy.below(20)
    if (kind < 7) await this.put(this.#drawKeys(this.#pick([1, 1, 5, 300, 1200])))
    else if (kind < 9) await this.#delete(...this.#drawRange())
    else if (kind < 14) this.#watch()
    else if (kind < 15) store.applyCompaction(store.revision - this.#entropy.below(25))
    else if (kind < 17) await this.#fixture.flush()
    else for (const { client } of this.#watchers) client.drain()
    if (this.#entropy.below(3) > 0) this.#hub.flush()
    for (const { client } of this.#watchers) {
      client.stream.requestProgress()
      client.stream.tickProgress()
    }
    await settle(this.#entropy.below(4))
  }

  async put(keys: readonly string[]): Promise<void> {
    const value = `v${this.#changes.length}`
    await putAll(this.#fixture, keys, value)
    for (const key of keys) this.#record(key, value)
  }

  /** Compares every watcher with the model, and restarts the store. */
  async finish(): Promise<void> {
    await settle(20)
    this.#hub.flush()
    await settle(20)
    await untilSynced(
      this.#hub,
      this.#watchers.map(({ client }) => client),
    )
    for (const { client, request, from } of this.#watchers) this.#compare(client, request, from)
    this.#watchers = []
    await this.#hub.close()
    await this.#fixture.settle()
    await this.#fixture.flush()
    await this.#fixture.store.close()
    await this.#fixture.store.writeFinalCheckpoint()
    this.#fixture = await this.#fixture.reopen()
    this.#hub = hubOf(this.#fixture)
  }

  #compare(client: Client, { key, rangeEnd, startRevision }: WatchRequest, from: number): void {
    const range = keyRange(key, rangeEnd)
    const expected = this.#changes.filter((change) => change.revision >= from && inRange(range, change.key))
    const name = `the watcher of [${key}, ${rangeEnd}) from ${startRevision}`
    let received = 0
    for (const { created, canceled, compactRevision, revision, events } of client.take()) {
      for (const { type, kv } of events)
        assert.equal(`${type} ${kv.key}@${kv.modRevision} ${kv.value}`, expected[received++]?.text, name)
      const nextRevision = expected[received]?.revision ?? Number.POSITIVE_INFINITY
      if (canceled) {
        assert.ok((expected[received - 1]?.revision ?? from) < compactRevision, `${name} is canceled`)
        return
      }
      if (!created && events.length === 0) assert.ok(revision < nextRevision, `progress overtakes an event of ${name}`)
    }
    assert.equal(received, expected.length, name)
  }

  #watch(): void {
    const { revision, compactRevision } = this.#fixture.store
    const oldest = Math.max(1, compactRevision)
    const from = this.#pick([oldest, Math.max(1, oldest - 1), oldest + this.#entropy.below(revision - oldest + 3)])
    const last = this.#watchers.at(-1)?.request
    const [key, rangeEnd] = last && this.#entropy.below(4) === 0 ? [last.key, last.rangeEnd] : this.#drawRange()
    const request = watchOf({ key, rangeEnd, startRevision: from, progressNotify: true })
    const client = new Client(this.#hub, this.#pick([2, 1e9]))
    client.stream.create(request)
    this.#watchers.push({ client, request, from })
  }

  async #delete(key: string, rangeEnd: string): Promise<void> {
    await this.#fixture.apply(this.#fixture.store.applyDeleteRange({ key, rangeEnd, prevKv: false }))
    const range = keyRange(key, rangeEnd)
    for (const each of [...this.#values.keys()].filter((each) => inRange(range, each)).sort()) this.#record(each)
  }

  #record(key: string, value?: string): void {
    const { revision } = this.#fixture.store
    if (value === undefined) this.#values.delete(key)
    else this.#values.set(key, value)
    const text = `${value === undefined ? 'delete' : 'put'} ${key}@${revision} ${value ?? ''}`
    this.#changes.push({ key, revision, text })
  }

  #drawKeys(count: number): string[] {
    const prefix = this.#pick(['a/', 'b/', 'c/'])
    const first = this.#entropy.below(2000)
    return Array.from({ length: count }, (_, i) => keyOf(prefix, (first + 7 * i) % 2000))
  }

  #drawRange(): [key: string, rangeEnd: string] {
    const prefix = this.#pick(['a', 'b', 'c'])
    const first = this.#entropy.below(2000)
    const key = keyOf(`${prefix}/`, first)
    return this.#pick([
      [this.#changes.at(-1)?.key ?? key, ''],
      [`${prefix}/`, `${prefix}0`],
      [key, keyOf(`${prefix}/`, first + this.#pick([20, 700]))],
      [key, '\0'],
    ])
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#entropy.below(choices.length)] as T
  }
}

for (const hasCheckpoint of [false, true]) {
  const seed = Number(process.env['SEED'] ?? 1) + Number(hasCheckpoint)
  test(`resumed watchers get the model's events, through compactions and restarts (seed ${seed})`, async () => {
    const engine = Object.assign(new TestEngine(), hasCheckpoint ? { checkpointStorage: new TestCheckpoint() } : {})
    const steps = { keys: 700, writes: 512, values: 512 }
    const scene = new Scene(await TestStore.open({ engine, steps, valueCacheBytes: 50_000 }), seed)
    await scene.put(['a/', 'b/', 'c/'].flatMap((prefix) => Array.from({ length: 2000 }, (_, i) => keyOf(prefix, i))))
    for (let restarts = 0; restarts < (isFullForm ? 3 : 2); restarts++) {
      for (let i = 0; i < 50; i++) await scene.step()
      await scene.finish()
    }
  })
}
