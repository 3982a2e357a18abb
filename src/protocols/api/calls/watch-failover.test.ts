import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeStream, FakeTimers, fakeMemberPort, noopObserver } from '../../../../test/support/fakes/api.ts'
import { putOf, TestStore } from '../../../../test/support/fixtures/store.ts'
import { LeaseService } from '../../../generated/etcdserverpb/lease.ts'
import {
  type WatchCreateRequestInit as Create,
  WatchRequest,
  type WatchResponseInit,
  WatchService,
} from '../../../generated/etcdserverpb/watch.ts'
import { ElectionService } from '../../../generated/v3electionpb/v3election.ts'
import { errorTable } from '../../../rules/errors.ts'
import { WatchHub } from '../../../state/mvcc/watch/watch-hub.ts'
import { watchHandlers } from '../services/watch.ts'
import { CallAdmission } from './call-admission.ts'
import type { Outage } from './member-port.ts'

const go = { 'user-agent': 'grpc-go/1.75.0', 'client-api-version': '3.7' }
const own = { ...go, 'user-agent': 'grpc-node-js/1.14.0' }
const withLeader = { hasleader: 'true' }
const stalled: Outage = { reason: 'DiskStalled', hasServingPeer: true, stage: 'lasting' }

const withProgress = { progressNotify: true }

type Stream = FakeStream<WatchRequest, WatchResponseInit>

function create(stream: Stream, options: Create): void {
  stream.send(WatchRequest.create({ requestUnion: { case: 'createRequest', value: { key: 'k', ...options } } }))
}

async function setUp() {
  const store = await TestStore.open()
  const hub = new WatchHub(store.store, {
    fragmentBytes: 2 ** 20,
    roundBytesMax: () => 2 ** 20,
    onFailure: assert.ifError,
  })
  const timers = new FakeTimers()
  const backend = fakeMemberPort({ revision: 1, oldestPeerRevision: 1, openWatch: (sink) => hub.open(sink) })
  const admission = new CallAdmission(backend, timers, noopObserver)
  const watch = (metadata: Record<string, string>, options: Create = {}) => {
    const stream = new FakeStream<WatchRequest, WatchResponseInit>(metadata)
    assert.equal(admission.stream(WatchService.methods.watch, stream), undefined)
    watchHandlers(backend, timers, {}, admission.watchFailover).watch(stream)
    create(stream, options)
    return stream
  }
  const put = (...keys: string[]): void => {
    for (const key of keys) {
      store.store.applyPut(putOf(key, 'v'))
      hub.flush()
    }
    Object.assign(backend, { revision: store.store.revision })
  }
  const reportPeers = (oldestPeerRevision: number | undefined): void => {
    Object.assign(backend, { oldestPeerRevision })
  }
  const setOutage = (outage: Outage | undefined, hasLeader = true): void => {
    Object.assign(backend, { outage, hasLeader: () => hasLeader })
    admission.onOutage()
  }
  return { admission, timers, watch, put, reportPeers, setOutage, store: store.store }
}

const revisionsOf = ({ written }: { written: WatchResponseInit[] }) => written.map(({ header }) => header?.revision)

test('only the watch of a Go client ends, once the outage has lasted and a peer serves, and after its progress', async () => {
  const { timers, watch, put, setOutage } = await setUp()
  const moved = watch(go, withProgress)
  const kept = [watch({}), watch(own), watch({ 'user-agent': go['user-agent'] }), watch(withLeader)]
  put('other')
  for (const outage of [{ ...stalled, stage: 'brief' } as const, { ...stalled, hasServingPeer: false }]) {
    setOutage(outage)
    timers.pass(10_000)
    assert.equal(moved.ended, false)
  }
  setOutage(stalled)
  assert.deepEqual([revisionsOf(moved), moved.failure?.message], [[1, 2], errorTable.DiskStalled.text])
  timers.pass(10_000)
  for (const stream of kept) assert.deepEqual([revisionsOf(stream), stream.ended], [[1], false])
})

test('the last progress notification skips no event that is unsent, and does not precede the start of a watch', async () => {
  const { watch, put, setOutage } = await setUp()
  const slow = watch(go, withProgress)
  const future = watch(go, { ...withProgress, startRevision: 100 })
  slow.roomFor = 2
  put('k', 'other', 'other', 'k', 'other')
  setOutage(stalled)
  assert.deepEqual([revisionsOf(slow), revisionsOf(future)], [[1, 2, 4], [1]])
})

test('a watch gets no notification for the revision of its last event, which an older client would request again', async () => {
  const { watch, put, setOutage } = await setUp()
  const stream = watch(go, withProgress)
  put('k')
  setOutage(stalled)
  assert.deepEqual([revisionsOf(stream), stream.ended], [[1, 2], true])
})

test('a watch that comes back is served until the next round, and a newer one is sent on at once', async () => {
  const { timers, watch, setOutage } = await setUp()
  setOutage(stalled)
  const streams = [2, 3, 0].map((startRevision) => watch(go, { startRevision }))
  assert.deepEqual(
    streams.map(({ ended }) => ended),
    [false, true, true],
  )
  timers.pass(2_000)
  assert.equal(streams[0]?.ended, true)
  const last = watch(go, { startRevision: 2 })
  setOutage(undefined)
  assert.deepEqual([last.ended, timers.waiting], [false, 0])
})

const prefix = { key: 'k', rangeEnd: 'l' }
const manyKeys = Array.from({ length: 65 }, (_, i) => `k${i}`)

// The store begins at revision 1, and each key is one put. The peers' history begins at `oldest`.
// biome-ignore format: a table
const moves: Record<string, { before?: string[]; options?: Create; after?: string[]; oldest: number | undefined; moves: boolean }> = {
  'whose next revision is the oldest':              { after: ['k', 'x', 'x'], oldest: 3, moves: true },
  'whose next revision is compacted at the peers':  { after: ['k', 'x', 'x'], oldest: 4, moves: false },
  'whose peers have reported nothing':              { after: ['k'], oldest: undefined, moves: false },
  'whose next previous value is compacted':         { options: { prevKv: true }, after: ['k'], oldest: 3, moves: false },
  'whose next previous value is the oldest':        { options: { prevKv: true }, after: ['k'], oldest: 2, moves: true },
  'whose events were filtered out':                 { options: { startRevision: 2, filters: [0] }, after: ['k', 'k'], oldest: 3, moves: false },
  'with a start revision, and no event':            { before: ['k'], options: { startRevision: 3 }, after: ['x'], oldest: 3, moves: true },
  'that was created at the oldest revision':        { before: ['k', 'x'], after: ['x'], oldest: 3, moves: true },
  'that was created at a compacted revision':       { before: ['k', 'x'], after: ['x'], oldest: 4, moves: false },
  'that would get the put before its creation':     { before: ['k'], after: ['x'], oldest: 1, moves: false },
  'of a prefix that would get such a put':          { before: ['k1', 'k2'], options: prefix, oldest: 1, moves: false },
  'of a prefix that would get no such put':         { before: ['k1', 'x'], options: prefix, oldest: 1, moves: true },
  'of a prefix that is too large to inspect':       { before: [...manyKeys, 'z'], options: prefix, oldest: 1, moves: false },
}
for (const [name, { before = [], options, after = [], oldest, moves: want }] of Object.entries(moves)) {
  test(`a plain watch ${name} ${want ? 'moves' : 'stays'}, and gets no notification`, async () => {
    const { timers, watch, put, reportPeers, setOutage } = await setUp()
    put(...before)
    const stream = watch(go, options)
    put(...after)
    const responses = stream.written.length
    reportPeers(oldest)
    setOutage(stalled)
    timers.pass(10_000)
    assert.deepEqual([stream.ended, stream.written.length], [want, responses])
  })
}

test('a watch stays if its own member has compacted its revision, because the client may come back', async () => {
  const { watch, put, setOutage, store } = await setUp()
  const stream = watch(go)
  put('k', 'x', 'x')
  store.applyCompaction(4)
  setOutage(stalled)
  assert.equal(stream.ended, false)
})

test('a watch with progress notifications moves unless the peers have compacted beyond its member', async () => {
  for (const oldest of [3, 4]) {
    const { watch, put, reportPeers, setOutage } = await setUp()
    const stream = watch(go, withProgress)
    put('x', 'x')
    reportPeers(oldest)
    setOutage(stalled)
    assert.deepEqual([stream.ended, revisionsOf(stream)], oldest === 3 ? [true, [1, 3]] : [false, [1]])
  }
})

test('a requested progress notification advances the revision at which a plain watch resumes', async () => {
  const { watch, put, reportPeers, setOutage } = await setUp()
  const asked = watch(go)
  const quiet = watch(go)
  put('x', 'x')
  asked.send(WatchRequest.create({ requestUnion: { case: 'progressRequest', value: {} } }))
  reportPeers(3)
  setOutage(stalled)
  assert.deepEqual([asked.ended, revisionsOf(asked), quiet.ended], [true, [1, 3], false])
})

test('a stream moves only as a whole, and only its watchers with progress notifications get one', async () => {
  const { timers, watch, put, reportPeers, setOutage } = await setUp()
  const stream = watch(go, { watchId: 1 })
  create(stream, { ...withProgress, watchId: 2 })
  put('x', 'x')
  const notified = () => stream.written.filter(({ created }) => !created).map(({ watchId }) => watchId)
  reportPeers(2)
  setOutage(stalled)
  create(stream, { ...withProgress, watchId: 3 })
  assert.deepEqual([stream.ended, stream.written.length, notified()], [false, 3, []])
  reportPeers(1)
  timers.pass(2_000)
  assert.deepEqual([stream.ended, notified()], [true, [2, 3]])
})

test('a new watch stays if the peers have compacted its start revision', async () => {
  const { watch, reportPeers, setOutage } = await setUp()
  reportPeers(6)
  setOutage(stalled)
  assert.deepEqual(
    [5, 6].map((startRevision) => watch(go, { startRevision }).ended),
    [false, true],
  )
})

test('without a leader, a watch that cannot move gets the error that it has asked for', async () => {
  const { timers, watch, put, reportPeers, setOutage } = await setUp()
  const stream = watch({ ...go, ...withLeader })
  put('x', 'x')
  reportPeers(3)
  setOutage({ reason: 'CutOff', hasServingPeer: true, stage: 'brief' }, false)
  timers.pass(4_000)
  assert.equal(stream.failure?.message, errorTable.NoLeader.text)
})

test('without a leader, a watch that is about to move is spared the error that would end it for good', async () => {
  const { timers, watch, setOutage } = await setUp()
  const moving = watch({ ...go, ...withLeader })
  const other = watch(withLeader)
  setOutage({ reason: 'CutOff', hasServingPeer: true, stage: 'brief' }, false)
  timers.pass(4_000)
  assert.deepEqual([moving.ended, other.failure?.message], [false, errorTable.NoLeader.text])
  setOutage({ reason: 'CutOff', hasServingPeer: false, stage: 'brief' }, false)
  timers.pass(1_000)
  assert.equal(moving.failure?.message, errorTable.NoLeader.text)
})

test('a prolonged stall ends a watch that requires a leader, but only a partition ends renewals', async () => {
  const { admission, timers, watch, setOutage } = await setUp()
  const renewals = new FakeStream({ ...go, ...withLeader })
  const otherRenewals = new FakeStream()
  const observer = new FakeStream(go)
  for (const stream of [renewals, otherRenewals])
    assert.equal(admission.stream(LeaseService.methods.leaseKeepAlive, stream), undefined)
  assert.equal(admission.stream(ElectionService.methods.observe, observer), undefined)
  const streams = [watch(withLeader), renewals, otherRenewals, observer]
  setOutage({ ...stalled, stage: 'prolonged' })
  timers.pass(4_000)
  assert.deepEqual(
    streams.map(({ ended }) => ended),
    [true, false, false, false],
  )
  setOutage({ reason: 'CutOff', hasServingPeer: true, stage: 'brief' })
  assert.deepEqual(
    streams.map(({ ended }) => ended),
    [true, true, false, false],
  )
})

for (const [outage, hasLeader, isEnded] of [
  [{ ...stalled, stage: 'prolonged' }, true, false],
  [{ ...stalled, stage: 'prolonged' }, false, false],
  [{ ...stalled, stage: 'prolonged', hasServingPeer: false }, false, true],
  [{ reason: 'CutOff', hasServingPeer: true, stage: 'lasting' }, false, true],
] as const) {
  const situation = `${JSON.stringify(outage)} ${hasLeader ? 'with' : 'without'} a leader`
  test(`a Go watch that requires a leader and cannot move ${isEnded ? 'ends' : 'waits'} in ${situation}`, async () => {
    const { timers, watch, setOutage, reportPeers } = await setUp()
    const stream = watch({ ...go, ...withLeader })
    reportPeers(100)
    setOutage(outage, hasLeader)
    timers.pass(120_000)
    assert.equal(stream.ended, isEnded)
  })
}
