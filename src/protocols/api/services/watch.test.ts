import assert from 'node:assert/strict'
import test from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { FakeStream, FakeTimers, fakeMemberPort } from '../../../../test/support/fakes/api.ts'
import { WatchRequest, type WatchResponseInit } from '../../../generated/etcdserverpb/watch.ts'
import { RequestError } from '../../../rules/errors.ts'
import type { WatchMessage, WatchSink } from '../../../state/mvcc/watch/watch-stream.ts'
import { burstBytesMax, watchHandlers } from './watch.ts'

const blank: WatchMessage = {
  watchId: 0,
  revision: 0,
  created: false,
  canceled: false,
  compactRevision: 0,
  cancelReason: '',
  fragment: false,
  events: [],
}

/** Opens a watch RPC over a fake hub stream that records its requests. */
function open() {
  const asked: unknown[] = []
  let sink: WatchSink = { send: () => true, fail: assert.ifError }
  const timers = new FakeTimers()
  const backend = fakeMemberPort({
    openWatch: (opened) => {
      sink = opened
      return {
        create: (request) => asked.push(request),
        cancel: (watchId) => asked.push(`cancel ${watchId}`),
        revoke: () => undefined,
        ranges: () => [],
        requestProgress: () => asked.push('progress'),
        tickProgress: () => asked.push('tick'),
        drained: () => asked.push('drained'),
        close: () => asked.push('close'),
      }
    },
  })
  const stream = new FakeStream<WatchRequest, WatchResponseInit>()
  watchHandlers(backend, timers).watch(stream)
  const send = (init: Parameters<typeof WatchRequest.create>[0]): void => stream.send(WatchRequest.create(init))
  return {
    backend,
    asked,
    stream,
    timers,
    send,
    deliver: (message: Partial<WatchMessage>, isLive = false) => sink.send({ ...blank, ...message }, isLive),
  }
}

test('requests are forwarded to the hub, and an empty one is ignored', () => {
  const { asked, send } = open()
  send({ requestUnion: { case: 'createRequest', value: { key: 'a', rangeEnd: 'b', startRevision: 5, watchId: 9 } } })
  send({})
  send({ requestUnion: { case: 'cancelRequest', value: { watchId: 9 } } })
  send({ requestUnion: { case: 'progressRequest', value: {} } })
  const create = {
    key: 'a',
    rangeEnd: 'b',
    startRevision: 5,
    watchId: 9,
    prevKv: false,
    fragment: false,
    progressNotify: false,
    noPut: false,
    noDelete: false,
  }
  assert.deepEqual(asked, [create, 'cancel 9', 'progress'])
})

test('an empty key means the first key, and filters exclude event types', () => {
  const { asked, send } = open()
  const value = { filters: [0, 1, 7] as never, prevKv: true, fragment: true }
  send({ requestUnion: { case: 'createRequest', value } })
  assert.deepEqual(asked, [
    {
      key: '\0',
      rangeEnd: '',
      startRevision: 0,
      watchId: 0,
      prevKv: true,
      fragment: true,
      progressNotify: false,
      noPut: true,
      noDelete: true,
    },
  ])
})

test('hub messages become responses whose header has their revision', () => {
  const { stream, deliver } = open()
  const kv = { key: 'a', createRevision: 2, modRevision: 9, version: 3, value: Buffer.from('v'), lease: 0n }
  deliver({ watchId: 4, revision: 9, events: [{ type: 'put', kv, prevKv: kv }] })
  deliver({ watchId: 4, revision: 9, fragment: true, events: [{ type: 'delete', kv, prevKv: undefined }] })
  deliver({ watchId: 4, canceled: true, compactRevision: 8 })
  deliver({ watchId: -1, revision: 9, created: true, canceled: true, cancelReason: 'mvcc: watcher range is empty' })
  const header = { clusterId: 12n, memberId: 10n, raftTerm: 3 }
  const same = { created: false, canceled: false, compactRevision: 0, cancelReason: '', fragment: false, events: [] }
  assert.deepEqual(stream.written, [
    { ...same, header: { ...header, revision: 9 }, watchId: 4, events: [{ type: 0, kv, prevKv: kv }] },
    {
      ...same,
      header: { ...header, revision: 9 },
      watchId: 4,
      fragment: true,
      events: [{ type: 1, kv, prevKv: undefined }],
    },
    { ...same, header: { ...header, revision: 0 }, watchId: 4, canceled: true, compactRevision: 8 },
    {
      ...same,
      header: { ...header, revision: 9 },
      watchId: -1,
      created: true,
      canceled: true,
      cancelReason: 'mvcc: watcher range is empty',
    },
  ])
})

test('a full stream signals the hub and stops reading until it drains', () => {
  const { asked, stream, deliver } = open()
  stream.roomFor = 2
  assert.equal(deliver({ watchId: 1 }), true)
  assert.equal(deliver({ watchId: 1 }), false)
  assert.equal(stream.paused, true)
  stream.drain()
  assert.equal(stream.paused, false)
  assert.deepEqual(asked, ['drained'])
})

const burstCases = [
  { name: 'takes more large live events', hasRoom: true },
  { name: 'takes no more than a burst', waitingBytes: burstBytesMax },
  { name: 'takes no more past events', isLive: false },
  { name: 'takes no more small events', valueBytes: 100 },
  { name: 'takes no more events unless memory is plentiful', poolBytes: 2 * burstBytesMax },
]
for (const { name, hasRoom = false, waitingBytes = 1e6, isLive = true, valueBytes = 30_000, poolBytes } of burstCases) {
  test(`a stream above its high-water mark ${name}`, () => {
    const { backend, stream, deliver } = open()
    Object.assign(stream, { roomFor: 0, waitingBytes })
    if (poolBytes !== undefined) backend.resources.memory.limitBytes = poolBytes
    const kv = { key: 'a', createRevision: 2, modRevision: 2, version: 1, value: Buffer.alloc(valueBytes), lease: 0n }
    assert.equal(deliver({ events: [{ type: 'put', kv, prevKv: undefined, sent: undefined }] }, isLive), hasRoom)
    assert.equal(stream.paused, !hasRoom)
  })
}

test('progress notifications are timed per stream from its opening, with at most 10 % jitter', () => {
  const { asked, stream, timers, send } = open()
  send({ requestUnion: { case: 'createRequest', value: { key: 'a' } } })
  assert.equal(timers.waiting, 0)
  timers.pass(630_000 + 100_000)
  send({ requestUnion: { case: 'createRequest', value: { key: 'a', progressNotify: true } } })
  send({ requestUnion: { case: 'createRequest', value: { key: 'b', progressNotify: true } } })
  asked.length = 0
  timers.pass(529_999)
  assert.deepEqual(asked, [])
  timers.pass(1)
  assert.deepEqual(asked, ['tick'])
  timers.pass(630_000)
  assert.deepEqual(asked, ['tick', 'tick'])
  stream.cancel()
  assert.equal(timers.waiting, 0)
})

test('watchers survive a half-close and are closed with the stream, from either side', () => {
  const canceled = open()
  canceled.stream.listener?.onHalfClose()
  assert.deepEqual(canceled.asked, [])
  canceled.stream.cancel()
  assert.deepEqual(canceled.asked, ['close'])

  const killed = open()
  killed.stream.end(new RequestError('NoLeader'))
  assert.deepEqual(killed.asked, ['close'])
})

test('no request overtakes a create that is waiting for authorization, even after the stream drains', async () => {
  const { backend, asked, stream, send, deliver } = open()
  const verdict = Promise.resolve(undefined)
  backend.auth.authorize = (_call, _need, freshness) => (freshness === 'local' ? undefined : verdict)
  send({ requestUnion: { case: 'createRequest', value: { key: 'a', watchId: 9 } } })
  send({ requestUnion: { case: 'cancelRequest', value: { watchId: 9 } } })
  stream.roomFor = 0
  deliver({})
  stream.drain()
  assert.deepEqual([...asked], ['drained'])
  await nextTurn()
  assert.deepEqual(asked.slice(2), ['cancel 9'])
})

test('a creation whose authorization is interrupted by a snapshot is authorized on the new state', async () => {
  const { backend, asked, stream, send } = open()
  backend.auth.authorize = () => Promise.resolve(new RequestError('Stopped'))
  send({ requestUnion: { case: 'createRequest', value: { key: 'a', watchId: 9 } } })
  const installing = nextTurn().then(() => {
    Object.assign(backend, { installing: undefined })
    backend.auth.authorize = () => undefined
  })
  Object.assign(backend, { installing })
  await installing
  await nextTurn()
  assert.deepEqual(stream.written, [])
  assert.equal(asked.length, 1)
})
