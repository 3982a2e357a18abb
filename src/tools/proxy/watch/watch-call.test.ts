import assert from 'node:assert/strict'
import test from 'node:test'
import { FakeStream, FakeTimers } from '../../../../test/support/fakes/api.ts'
import { Transport } from '../../../client/transport.ts'
import type { WatchCreateRequestInit, WatchResponseInit } from '../../../generated/etcdserverpb/watch.ts'
import { WatchRequest } from '../../../generated/etcdserverpb/watch.ts'
import { Code } from '../../../rules/errors.ts'
import { FakeMember } from '../fake-member.fixture.ts'
import { Namespace } from '../namespace.ts'
import { watchHandlers } from './watch-call.ts'
import { WatchedRanges } from './watched-ranges.ts'

/** A client stream that lets the test wait for responses. */
class Client extends FakeStream<WatchRequest, WatchResponseInit> {
  #read = 0
  #wake: () => void = () => undefined

  override write(response: WatchResponseInit): boolean {
    const hasRoom = super.write(response)
    this.#wake()
    return hasRoom
  }

  create(request: WatchCreateRequestInit): void {
    this.send(WatchRequest.create({ requestUnion: { case: 'createRequest', value: request } }))
  }

  async next(): Promise<WatchResponseInit> {
    for (;;) {
      const response = this.written[this.#read]
      if (response !== undefined) {
        this.#read++
        return response
      }
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
    }
  }

  /** Returns the revisions of the events in the next response. */
  async events(): Promise<(number | undefined)[]> {
    return ((await this.next()).events ?? []).map(({ kv }) => kv?.modRevision)
  }
}

function proxyOf(member: FakeMember, prefix = '') {
  const transport = new Transport({ endpoints: [member.endpoint] })
  const namespace = new Namespace(prefix)
  const timers = new FakeTimers()
  const ranges = new WatchedRanges({ transport, timers, toClientEvent: (event) => namespace.event(event) })
  const { watch } = watchHandlers({ transport, ranges, namespace })
  return {
    ranges,
    timers,
    open: (metadata: Record<string, string> = {}): Client => {
      const client = new Client(metadata)
      watch(client)
      return client
    },
    [Symbol.dispose]: () => {
      ranges.close()
      transport.close()
    },
  }
}

test('watchers of the same range share one upstream watch, and each keeps its own options and id', async () => {
  await using member = await FakeMember.start()
  using proxy = proxyOf(member)
  const a = proxy.open()
  const b = proxy.open()
  a.create({ key: 'k' })
  assert.deepEqual([(await a.next()).created, member.revision], [true, 1])
  member.put('k')
  assert.deepEqual(await a.events(), [2])
  b.create({ key: 'k', watchId: 7 })
  assert.deepEqual((await b.next()).watchId, 7)
  b.create({ key: 'k', filters: [0] })
  assert.deepEqual((await b.next()).watchId, 0)
  member.put('other')
  member.put('k')
  assert.deepEqual([await a.events(), await b.events()], [[4], [4]])
  assert.deepEqual([member.watches.size, proxy.ranges.counts], [1, { watches: 1, watchers: 3 }])
  a.cancel()
  member.put('k')
  assert.deepEqual(await b.events(), [5])
  assert.equal(b.written.length, 4, 'the one that wants no puts hears nothing')
  b.cancel()
  await member.until(() => member.watches.size === 0)
})

test('a watcher from an old revision catches up separately, then joins the shared watch', async () => {
  await using member = await FakeMember.start()
  using proxy = proxyOf(member)
  for (let i = 0; i < 3; i++) member.put('k')
  const now = proxy.open()
  const past = proxy.open()
  now.create({ key: 'k' })
  await now.next()
  await member.until(() => member.watches.size === 1)
  past.create({ key: 'k', startRevision: 3 })
  await past.next()
  assert.deepEqual(await past.events(), [3, 4])
  await member.until(() => member.watches.size === 1 && member.starts.length === 2)
  member.put('k')
  assert.deepEqual([await now.events(), await past.events()], [[5], [5]])
  assert.deepEqual(member.starts.toSorted(), [3, 5])
})

test('a watch resumes without losing events when its member goes away', async () => {
  await using member = await FakeMember.start()
  using proxy = proxyOf(member)
  const client = proxy.open()
  client.create({ key: 'k' })
  await client.next()
  await member.until(() => member.watches.size === 1)
  member.put('k')
  assert.deepEqual(await client.events(), [2])
  member.breakWatches()
  member.put('k')
  assert.deepEqual(await client.events(), [3])
})

test('a compaction that overtakes a shared watch cancels only the watchers that need a compacted revision', async () => {
  await using member = await FakeMember.start()
  using proxy = proxyOf(member)
  const old = proxy.open()
  const atCompaction = proxy.open()
  const recent = proxy.open()
  old.create({ key: 'k' })
  await old.next()
  old.send(WatchRequest.create({ requestUnion: { case: 'progressRequest', value: {} } }))
  await member.until(() => member.watches.size === 1)
  await old.next()
  for (let i = 0; i < 4; i++) member.put('other')
  member.compactRevision = 4
  atCompaction.create({ key: 'k', startRevision: 4 })
  recent.create({ key: 'k' })
  await Promise.all([atCompaction.next(), recent.next()])
  assert.deepEqual(proxy.ranges.counts, { watches: 1, watchers: 3 })
  member.breakWatches()
  member.put('k')
  const { canceled, compactRevision } = await old.next()
  assert.deepEqual([canceled, compactRevision], [true, 4])
  assert.deepEqual([await atCompaction.events(), await recent.events()], [[6], [6]])
})

test('only clients with the same token share a watch, so a rejected token affects no other', async () => {
  await using member = await FakeMember.start()
  using proxy = proxyOf(member)
  const first = proxy.open({ token: 'one' })
  const second = proxy.open({ token: 'two' })
  for (const client of [first, second]) {
    client.create({ key: 'k' })
    await client.next()
  }
  await member.until(() => member.watches.size === 2)
  member.invalidTokens.add('one')
  member.breakWatches()
  await first.over
  assert.deepEqual([first.failure?.code, first.failure?.message], [Code.Unavailable, 'etcdserver: invalid auth token'])
  member.put('k')
  assert.deepEqual(await second.events(), [2])
  assert.deepEqual(
    [...member.watches].map(({ token }) => token),
    ['two'],
  )
})

test('a client with a rejected token cannot join a shared watch', async () => {
  await using member = await FakeMember.start()
  using proxy = proxyOf(member)
  const first = proxy.open({ token: 'one' })
  const second = proxy.open({ token: 'two' })
  first.create({ key: 'k' })
  await first.next()
  member.invalidTokens.add('two')
  second.create({ key: 'k' })
  await second.over
  assert.equal(second.failure?.message, 'etcdserver: invalid auth token')
})

test('a client that stops reading blocks no other client and misses no events', async () => {
  await using member = await FakeMember.start()
  using proxy = proxyOf(member)
  const slow = proxy.open()
  const quick = proxy.open()
  for (const client of [slow, quick]) {
    client.create({ key: 'k' })
    await client.next()
  }
  await member.until(() => member.watches.size === 1)
  slow.roomFor = 1
  const total = 1_200
  for (let i = 0; i < total; i++) member.put('k')
  const seen: (number | undefined)[] = []
  while (seen.length < total) seen.push(...(await quick.events()))
  assert.equal(slow.written.length, 2, 'it was written to until it was full')
  assert.deepEqual(proxy.ranges.counts, { watches: 1, watchers: 1 })
  slow.drain()
  const late: (number | undefined)[] = []
  while (late.length < total) late.push(...(await slow.events()))
  assert.ok(
    late.every((revision, i) => revision === i + 2),
    'each once, in order',
  )
  await member.until(() => member.watches.size === 1)
})

test('a progress request gets one response for all watchers, after all earlier events', async () => {
  await using member = await FakeMember.start()
  using proxy = proxyOf(member)
  const client = proxy.open()
  for (const key of ['a', 'b']) {
    client.create({ key })
    await client.next()
  }
  await member.until(() => member.watches.size === 2)
  for (const key of ['a', 'b', 'c']) member.put(key)
  client.send(WatchRequest.create({ requestUnion: { case: 'progressRequest', value: {} } }))
  const seen = new Set([...(await client.events()), ...(await client.events())])
  assert.deepEqual(seen, new Set([2, 3]))
  const { watchId, header, events } = await client.next()
  assert.deepEqual([watchId, header?.revision, events], [-1, 4, undefined])
})

test('a watcher keeps its future start revision when its watch reconnects and merges with another', async () => {
  await using member = await FakeMember.start()
  using proxy = proxyOf(member)
  for (let i = 0; i < 3; i++) member.put('k')
  const now = proxy.open()
  const future = proxy.open()
  const past = proxy.open()
  now.create({ key: 'k' })
  await now.next()
  await member.until(() => member.watches.size === 1)
  future.create({ key: 'k', startRevision: 9 })
  await future.next()
  // The watch has reconnected but has not received the missed events. Meanwhile another watch reaches the revision that
  // it will catch up to.
  const held: (() => void)[] = []
  member.silent = true
  member.held = held
  member.breakWatches()
  for (let i = 0; i < 3; i++) member.put('k')
  await member.until(() => held.length === 1)
  member.held = undefined
  past.create({ key: 'k', startRevision: 3 })
  await past.next()
  assert.deepEqual(await past.events(), [3, 4, 5, 6, 7])
  for (const send of held) send()
  assert.deepEqual(await now.events(), [5, 6, 7])
  for (const revision of [8, 9]) {
    member.put('k')
    assert.deepEqual([await now.events(), await past.events()], [[revision], [revision]])
  }
  assert.deepEqual(await future.events(), [9])
})

test('a progress request gets no response while a watcher waits for a future revision', async () => {
  await using member = await FakeMember.start()
  using proxy = proxyOf(member)
  const waiting = proxy.open()
  const other = proxy.open()
  for (const client of [waiting, other]) {
    client.create({ key: 'k' })
    await client.next()
  }
  waiting.create({ key: 'k', startRevision: 2 })
  await waiting.next()
  await member.until(() => member.watches.size === 1)
  const ask = { requestUnion: { case: 'progressRequest', value: {} } } as const
  for (const client of [waiting, other]) client.send(WatchRequest.create(ask))
  assert.equal((await other.next()).header?.revision, 1)
  member.put('k')
  assert.deepEqual([await waiting.events(), await waiting.events()], [[2], [2]], 'nothing was said before')
  waiting.send(WatchRequest.create(ask))
  assert.equal((await waiting.next()).header?.revision, 2)
})

test('a notification that the member has sent by itself is no response to a progress request', async () => {
  await using member = await FakeMember.start()
  using proxy = proxyOf(member)
  const client = proxy.open()
  client.create({ key: 'k' })
  await client.next()
  await member.until(() => member.watches.size === 1)
  member.put('other')
  for (const { call } of member.watches) call.write({ header: { revision: 1 } })
  client.send(WatchRequest.create({ requestUnion: { case: 'progressRequest', value: {} } }))
  assert.equal((await client.next()).header?.revision, 2)
})

test('progress requests to a lagging member get a single response once it catches up', async () => {
  await using member = await FakeMember.start()
  using proxy = proxyOf(member)
  const client = proxy.open()
  client.create({ key: 'k' })
  await client.next()
  await member.until(() => member.watches.size === 1)
  member.silent = true
  for (let i = 0; i < 20; i++) {
    client.send(WatchRequest.create({ requestUnion: { case: 'progressRequest', value: {} } }))
  }
  member.put('k')
  assert.deepEqual(await client.events(), [2], 'the member has read the requests before it')
  member.silent = false
  proxy.timers.pass(1_000)
  assert.deepEqual((await client.next()).header?.revision, 2)
  member.put('k')
  assert.deepEqual(await client.events(), [3])
})

test('a late response to a progress request does not overtake the events of a newer watcher', async () => {
  await using member = await FakeMember.start()
  using proxy = proxyOf(member)
  member.put('b')
  const client = proxy.open()
  const other = proxy.open()
  for (const each of [client, other]) {
    each.create({ key: 'a' })
    await each.next()
  }
  await member.until(() => member.watches.size === 1)
  member.silent = true
  for (const each of [client, other])
    each.send(WatchRequest.create({ requestUnion: { case: 'progressRequest', value: {} } }))
  // The newer watcher's own upstream watch never opens.
  proxy.ranges.add = () => undefined
  client.create({ key: 'b', startRevision: 2 })
  await client.next()
  member.silent = false
  proxy.timers.pass(1_000)
  assert.equal((await other.next()).watchId, -1)
  assert.deepEqual(
    client.written.map(({ created }) => created),
    [true, true],
  )
})

test('the namespace is added to keys in requests and stripped from keys in responses', async () => {
  await using member = await FakeMember.start()
  using proxy = proxyOf(member, 'team/')
  const client = proxy.open()
  client.create({ key: 'k' })
  await client.next()
  await member.until(() => member.watches.size === 1)
  member.put('k')
  member.put('team/k')
  const { events = [] } = await client.next()
  assert.deepEqual(
    events.map(({ kv }) => [kv?.key, kv?.modRevision]),
    [['k', 3]],
  )
})

const refusedRows = [
  { request: { key: 'b', rangeEnd: 'a' }, want: 'mvcc: watcher range is empty' },
  { request: { key: 'b', startRevision: -1 }, want: 'etcdserver: mvcc: required revision has been compacted' },
]
for (const { request, want } of refusedRows) {
  test(`rejected without contacting a member: ${want}`, async () => {
    await using member = await FakeMember.start()
    using proxy = proxyOf(member)
    const client = proxy.open()
    client.create(request)
    const { watchId, created, canceled, cancelReason } = await client.next()
    assert.deepEqual([watchId, created, canceled, cancelReason], [-1, true, true, want])
  })
}
