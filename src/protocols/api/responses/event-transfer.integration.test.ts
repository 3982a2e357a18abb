/** Large watch messages, from a real store and hub to a fake host. */
import assert from 'node:assert/strict'
import test from 'node:test'
import { FakeStream, FakeTimers, fakeMemberPort } from '../../../../test/support/fakes/api.ts'
import { putOf, TestStore, yieldToLoop } from '../../../../test/support/fixtures/store.ts'
import {
  type WatchCreateRequestInit,
  WatchRequest,
  WatchResponse,
  type WatchResponseInit,
} from '../../../generated/etcdserverpb/watch.ts'
import { errorTable } from '../../../rules/errors.ts'
import { WatchHub } from '../../../state/mvcc/watch/watch-hub.ts'
import { revisionKey } from '../../../storage/engine/keyspace.ts'
import { type PartWriter, stallTimeoutsMs, type TransferStatus } from '../calls/service.ts'
import { watchHandlers } from '../services/watch.ts'

const MiB = 1024 * 1024
const fragmentBytes = 500_000

class WholeStream extends FakeStream<WatchRequest, WatchResponseInit> {
  /** Each event as its key and the start of its previous value. */
  get events(): string[] {
    return this.written
      .flatMap(({ events = [] }) => events)
      .map(({ kv, prevKv }) => `${kv?.key}=${prevKv?.value?.toString().trim()}`)
  }
}

class PartStream extends WholeStream {
  readonly parts: Buffer[] = []
  status: TransferStatus | undefined
  isStalled = false

  writeInParts(bytes: number, status: TransferStatus): PartWriter {
    const first = this.parts.length
    let left = bytes
    this.status = status
    return (part) => {
      this.parts.push(part)
      left -= part.length
      if (left === 0) this.write(WatchResponse.decode(Buffer.concat(this.parts.slice(first))))
      return !this.isStalled || this.parts.length === 1
    }
  }

  continue(): void {
    this.isStalled = false
    this.drain()
  }
}

const stalled = (): PartStream => Object.assign(new PartStream(), { isStalled: true })

async function settle(turns = 60): Promise<void> {
  for (let i = 0; i < turns; i++) await yieldToLoop()
}

async function until(isDone: () => boolean): Promise<void> {
  for (let turns = 0; !isDone(); turns++) {
    assert.ok(turns < 20_000, `never true: ${isDone}`)
    await yieldToLoop()
  }
}

async function scene({
  count = 300,
  valueBytes = 10_000,
  valueCacheBytes = 0,
  onFailure = (error: Error): void => assert.ifError(error),
} = {}) {
  const fixture = await TestStore.open({ valueCacheBytes })
  const { store } = fixture
  const keys = Array.from({ length: count }, (_, i) => `k${10_000 + i}`)
  for (const key of keys) store.applyPut(putOf(key, key.padEnd(valueBytes)))
  await fixture.flush()
  const hub = new WatchHub(store, { fragmentBytes, onFailure })
  const backend = fakeMemberPort({ openWatch: (sink) => hub.open(sink) })
  const { memory, scheduler } = backend.resources
  memory.limitBytes = 64 * MiB
  const timers = new FakeTimers()
  const watch = <S extends WholeStream>(stream: S, create: WatchCreateRequestInit = {}): S => {
    if (stream.listener === undefined) watchHandlers(backend, timers).watch(stream)
    const value = { key: 'k', rangeEnd: 'l', prevKv: true, ...create }
    stream.send(WatchRequest.create({ requestUnion: { case: 'createRequest', value } }))
    return stream
  }
  const deleteAll = async (): Promise<void> => {
    await fixture.apply(store.applyDeleteRange({ key: 'k', rangeEnd: 'l', prevKv: false }))
    hub.flush()
  }
  const compactAll = (): void => {
    store.applyPut(putOf('other', ''))
    store.applyCompaction(store.revision)
  }
  const isCompacted = (): boolean => store.finishedCompactRevision === store.compactRevision
  const all = keys.map((key) => `${key}=${key}`)
  return { fixture, store, hub, memory, scheduler, timers, keys, all, watch, deleteAll, compactAll, isCompacted }
}

for (const [name, options] of Object.entries({
  'values on disk': {},
  'cached values': { valueCacheBytes: 16 * MiB },
  'many small keys': { count: 5000, valueBytes: 1 },
})) {
  test(`a large deletion is one message, whose chunks the watchers share: ${name}`, async () => {
    const { store, memory, all, watch, deleteAll } = await scene(options)
    const first = watch(new PartStream())
    const second = watch(new PartStream())
    const whole = watch(new WholeStream())
    await deleteAll()
    for (const stream of [first, second, whole]) {
      await until(() => stream.written.length === 2)
      assert.deepEqual(stream.events, all)
    }
    assert.ok(first.parts.length > 5 && first.parts.slice(1).every((part) => second.parts.includes(part)))
    assert.ok(Buffer.concat(first.parts).equals(WatchResponse.encode(whole.written[1] ?? {})))
    assert.deepEqual([store.state.pins.size, memory.usedBytes], [0, 0])
  })
}

// A deletion drops values from the cache until it is large.
for (const [valueCacheBytes, rows] of [
  [0, 5000],
  [16 * MiB, 2049],
]) {
  test(`deleting a range reads no tombstone and no cached value, with a cache of ${valueCacheBytes} bytes`, async (t) => {
    const { fixture, store, hub, all, watch } = await scene({ count: 5000, valueBytes: 1, valueCacheBytes })
    const stream = watch(new PartStream())
    await fixture.apply(store.applyDeleteRange({ key: 'k', rangeEnd: 'l', prevKv: false }))
    await fixture.flush()
    const getMany = t.mock.method(fixture.engine, 'getMany')
    const scan = t.mock.method(fixture.engine, 'scan')
    hub.flush()
    await until(() => stream.written.length === 2)
    assert.deepEqual(stream.events, all)
    assert.deepEqual([getMany.mock.calls.flatMap((call) => call.arguments[0]).length, scan.mock.callCount()], [rows, 0])
  })
}

test('a large revocation has the keys of its lease, however far apart they are', async () => {
  const { fixture, store, hub, keys, watch } = await scene({ count: 9000, valueBytes: 1 })
  const revoked = keys.filter((_, i) => (i < 4000 ? i % 2 === 0 : i % 20 === 0))
  const stream = watch(new PartStream())
  await fixture.apply(store.applyRevoke(revoked))
  await fixture.flush()
  hub.flush()
  await until(() => stream.written.length === 2)
  assert.deepEqual(
    stream.events,
    revoked.map((key) => `${key}=${key}`),
  )
})

test('a stalled stream gets one chunk, and its later events and responses follow the message', async () => {
  const { store, hub, memory, all, watch, deleteAll } = await scene()
  const stream = watch(stalled())
  await deleteAll()
  await settle()
  assert.deepEqual([stream.parts.length, memory.usedBytes], [2, 0])
  assert.ok(store.stats.cacheMisses < all.length / 2)
  store.applyPut(putOf('k', ''))
  hub.flush()
  watch(stream, { key: 'a', rangeEnd: '' })
  stream.continue()
  await until(() => stream.written.length === 4)
  assert.deepEqual(
    stream.written.map(({ events }) => events?.length),
    [0, all.length, 0, 1],
  )
})

test('a progress request during a large message gets its response after the message', async () => {
  const { store, watch, deleteAll } = await scene()
  const stream = watch(stalled())
  await deleteAll()
  await settle()
  stream.send(WatchRequest.create({ requestUnion: { case: 'progressRequest', value: {} } }))
  stream.continue()
  await until(() => stream.written.length === 3)
  assert.deepEqual([stream.written[2]?.watchId, stream.written[2]?.header?.revision], [-1, store.revision])
})

test('a watcher that starts in the past gets puts and deletes from disk, in fragments if it allows them', async () => {
  const { fixture, store, keys, all, watch, deleteAll } = await scene()
  const startRevision = store.revision
  await deleteAll()
  await fixture.flush()
  const stream = watch(new PartStream(), { startRevision, fragment: true })
  await until(() => stream.written.length > 1 && stream.written.at(-1)?.fragment === false)
  assert.deepEqual(stream.events, [`${keys.at(-1)}=undefined`, ...all])
  assert.equal(stream.written.length, 1 + 7)
  assert.ok(stream.written.every((message) => WatchResponse.size(message) < fragmentBytes))
})

test('a watcher that starts at the compact revision gets its deletes without previous values', async () => {
  const { store, keys, watch, deleteAll, isCompacted } = await scene({ count: 2100, valueBytes: 1 })
  await deleteAll()
  store.applyCompaction(store.revision)
  await until(isCompacted)
  const stream = watch(new PartStream(), { startRevision: store.revision })
  await until(() => stream.written.length === 2)
  assert.deepEqual(
    stream.events,
    keys.map((key) => `${key}=undefined`),
  )
})

test('watchers of single keys of a large deletion get ordinary messages with their previous values', async () => {
  const { keys, all, watch, deleteAll } = await scene()
  const stream = new PartStream()
  for (const key of keys) watch(stream, { key, rangeEnd: '' })
  await deleteAll()
  await until(() => stream.written.length === 2 * keys.length)
  assert.deepEqual([stream.events, stream.parts], [all, []])
})

for (const valueCacheBytes of [0, MiB]) {
  test(`synced watchers get a large deletion that is compacted before it is published, with a cache of ${valueCacheBytes} bytes`, async () => {
    const { all, watch, deleteAll, compactAll } = await scene({ count: 4200, valueBytes: 1, valueCacheBytes })
    const streams = [watch(new PartStream()), watch(new PartStream())]
    await deleteAll()
    compactAll()
    await until(() => streams.every(({ written }) => written.length === 2))
    for (const stream of streams) assert.deepEqual(stream.events, all)
  })
}

test('a compaction does not wait for a stalled stream while memory is plentiful', async () => {
  const { all, watch, deleteAll, compactAll, isCompacted } = await scene()
  const stream = watch(stalled())
  await deleteAll()
  await settle()
  compactAll()
  await until(isCompacted)
  assert.deepEqual([stream.events, stream.status?.blocks], [all, undefined])
})

test('without memory for its remaining events, a stalled stream blocks a compaction until its host resets it', async () => {
  const { memory, watch, deleteAll, compactAll, isCompacted } = await scene()
  memory.limitBytes = 4 * MiB
  const stream = watch(stalled())
  await deleteAll()
  await settle()
  compactAll()
  await settle(1000)
  assert.deepEqual([stream.status?.blocks, stream.parts.length, isCompacted()], ['compaction', 2, false])
  stream.cancel()
  await until(isCompacted)
})

test("a compaction at the event's own revision keeps the previous values for a stalled stream", async () => {
  const { store, memory, all, watch, deleteAll, isCompacted } = await scene()
  memory.limitBytes = 4 * MiB
  const stream = watch(stalled())
  await deleteAll()
  await settle()
  store.applyCompaction(store.revision)
  await settle(1000)
  assert.equal(isCompacted(), false)
  stream.continue()
  await until(() => isCompacted() && stream.written.length === 2)
  assert.deepEqual(stream.events, all)
})

test('closing the hub ends a stream in the middle of a message, so that its client resumes', async () => {
  const { store, hub, watch, deleteAll } = await scene()
  const stream = watch(stalled())
  await deleteAll()
  await settle()
  await hub.close()
  assert.equal(stream.failure?.message, errorTable.Stopped.text)
  await until(() => store.state.pins.size === 0)
})

test('a host that needs whole messages fails a stream whose message exceeds the memory, but sends fragments', async () => {
  const { memory, all, watch, deleteAll } = await scene()
  memory.readBytesMax = 4 * MiB
  const whole = watch(new WholeStream())
  const fragmented = watch(new WholeStream(), { fragment: true })
  await deleteAll()
  await until(() => fragmented.events.length === all.length)
  assert.equal(whole.failure?.message, errorTable.EventsTooLargeForMemory.text)
})

test('an unread whole message gives up its memory after a timeout if another one waits', async () => {
  const { memory, timers, all, watch, deleteAll } = await scene()
  memory.limitBytes = 8 * MiB
  const unread = watch(new WholeStream())
  const waiting = watch(new WholeStream())
  unread.roomFor = 2
  await deleteAll()
  await settle(200)
  assert.deepEqual([unread.written.length, waiting.written.length], [2, 1])
  timers.pass(stallTimeoutsMs.compaction)
  await until(() => waiting.events.length === all.length)
  assert.ok(unread.ended)
})

test('a lost row in a large message is reported as damage, and fails the stream without an incomplete message', async () => {
  const failures: Error[] = []
  const { fixture, store, memory, watch, deleteAll } = await scene({ onFailure: (error) => void failures.push(error) })
  await fixture.engine.write([{ key: revisionKey(250, 0), value: undefined }])
  const streams = [watch(new PartStream()), watch(new WholeStream())]
  await deleteAll()
  for (const stream of streams) {
    await until(() => stream.ended)
    assert.deepEqual([stream.failure?.message, stream.events], [errorTable.StateDamaged.text, []])
  }
  assert.equal(failures[0], fixture.engine.damage.first ?? assert.fail('no damage was reported'))
  await until(() => store.state.pins.size === 0 && memory.usedBytes === 0)
})

test('a watcher that takes whole fragments never waits for memory that its own read-ahead holds', async () => {
  for (const poolMiB of [4, 6, 8, 10, 12]) {
    const { fixture, store, memory, watch, deleteAll } = await scene({ count: 2, valueBytes: 100_000 })
    for (const key of ['kx', 'ky']) store.applyPut(putOf(key, key.padEnd(2 * MiB)))
    await fixture.flush()
    memory.limitBytes = poolMiB * MiB
    const stream = watch(new WholeStream(), { fragment: true })
    await deleteAll()
    await until(() => stream.written.flatMap(({ events = [] }) => events).length === 4)
  }
})

test('stalled watchers of different ranges share one limit for their read-ahead', async () => {
  const { memory, watch, deleteAll } = await scene({ count: 1000, valueBytes: 20_000 })
  const streams = Array.from({ length: 10 }, (_, i) => watch(stalled(), { key: `k10${i}`, rangeEnd: `k10${i}a` }))
  // A transfer reads ahead from its second chunk on.
  await deleteAll()
  await until(() => streams.every(({ parts }) => parts.length > 1))
  for (const stream of streams) stream.drain()
  await until(() => streams.every(({ parts }) => parts.length > 2))
  assert.ok(memory.usedBytes < 2 * MiB, `${memory.usedBytes}`)
})

test('a watcher pays for one turn per chunk, also if it reads the chunk from disk', async (t) => {
  const { scheduler, watch, deleteAll } = await scene()
  const turn = t.mock.method(scheduler, 'turn')
  const stream = watch(new PartStream())
  await deleteAll()
  await until(() => stream.events.length > 0)
  const weights = turn.mock.calls.map((call) => call.arguments[2])
  assert.deepEqual(weights, Array(stream.parts.length - 1).fill(1))
})

/** Each event as its key, its revision and the length of its previous value. */
function summarize({ written }: WholeStream): string[] {
  return written
    .flatMap(({ events = [] }) => events)
    .map(({ kv, prevKv }) => `${kv?.key}@${kv?.modRevision} ${prevKv?.value?.length}`)
}

// With one event per chunk, the chunks of different watchers have equal boundaries. With many, they have equal starts.
for (const [name, count, valueBytes] of [
  ['one event', 6, 200_000],
  ['many events', 230, 5_000],
] as const) {
  test(`watchers share no chunk that differs in prev_kv, keys or revision, with ${name} per chunk`, async () => {
    const {
      fixture,
      store,
      hub,
      keys: oldKeys,
      watch,
    } = await scene({ count, valueBytes: 7, valueCacheBytes: 16 * MiB })
    // The new key has no previous value, unlike its neighbors.
    const keys = [...oldKeys, 'k10001 new'].sort()
    // A stalled transfer keeps all chunks available to the others.
    const holder = watch(stalled())
    const requests: WatchCreateRequestInit[] = [
      { prevKv: true },
      { prevKv: false },
      { prevKv: false, key: 'k10001' },
      { prevKv: false, rangeEnd: keys.at(-1) },
    ]
    const watchers = requests.map((request) => ({ ...request, stream: watch(new PartStream(), request) }))
    for (const round of [1, 2]) {
      const success = keys.map((key) => ({
        request: { case: 'requestPut' as const, value: putOf(key, 'v'.repeat(valueBytes)) },
      }))
      await fixture.apply(store.applyTxn({ compare: [], success, failure: [] }))
      hub.flush()
      const previousBytes = (key: string) => (round === 2 ? valueBytes : oldKeys.includes(key) ? 7 : undefined)
      for (const { stream, prevKv, key: from = 'k', rangeEnd = 'l' } of watchers) {
        await until(() => stream.written.length === round + 1)
        const expected = keys
          .filter((key) => from <= key && key < rangeEnd)
          .map((key) => `${key}@${store.revision} ${prevKv ? previousBytes(key) : undefined}`)
        assert.deepEqual(summarize(stream).slice((round - 1) * expected.length), expected)
        assert.ok(stream.parts.length > 2, 'the message is sent in chunks')
      }
    }
    holder.continue()
  })
}
