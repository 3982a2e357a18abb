import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeStream, FakeTimers, fakeMemberPort, noopObserver } from '../../../test/support/fakes/api.ts'
import { putOf, TestStore } from '../../../test/support/fixtures/store.ts'
import { errorTable } from '../../base/errors.ts'
import { LeaseService } from '../../generated/etcdserverpb/lease.ts'
import { WatchRequest, type WatchResponseInit, WatchService } from '../../generated/etcdserverpb/watch.ts'
import { ElectionService } from '../../generated/v3electionpb/v3election.ts'
import { WatchHub } from '../../state/mvcc/watch-hub.ts'
import { CallAdmission } from './call-admission.ts'
import type { Outage } from './member-port.ts'
import { watchHandlers } from './watch.ts'

const go = { 'user-agent': 'grpc-go/1.75.0', 'client-api-version': '3.7' }
const own = { ...go, 'user-agent': 'grpc-node-js/1.14.0' }
const withLeader = { hasleader: 'true' }
const stalled: Outage = { reason: 'DiskStalled', hasServingPeer: true, stage: 'lasting' }

async function setUp() {
  const store = await TestStore.open()
  const hub = new WatchHub(store.store, {
    fragmentBytes: 2 ** 20,
    roundBytesMax: () => 2 ** 20,
    onFailure: assert.ifError,
  })
  const timers = new FakeTimers()
  const backend = fakeMemberPort({ revision: 1, openWatch: (sink) => hub.open(sink) })
  const admission = new CallAdmission(backend, timers, noopObserver)
  const watch = (metadata: Record<string, string>, startRevision = 0) => {
    const stream = new FakeStream<WatchRequest, WatchResponseInit>(metadata)
    assert.equal(admission.stream(WatchService.methods.watch, stream), undefined)
    watchHandlers(backend, timers, {}, admission.watchFailover).watch(stream)
    stream.send(WatchRequest.create({ requestUnion: { case: 'createRequest', value: { key: 'k', startRevision } } }))
    return stream
  }
  const put = (key: string): void => {
    store.store.applyPut(putOf(key, 'v'))
    hub.flush()
    Object.assign(backend, { revision: store.store.revision })
  }
  const setOutage = (outage: Outage | undefined, hasLeader = true): void => {
    Object.assign(backend, { outage, hasLeader: () => hasLeader })
    admission.onOutage()
  }
  return { admission, timers, watch, put, setOutage }
}

const revisionsOf = ({ written }: { written: WatchResponseInit[] }) => written.map(({ header }) => header?.revision)

test('only the watch of a Go client ends, once the outage has lasted and a peer serves, and after its progress', async () => {
  const { timers, watch, put, setOutage } = await setUp()
  const moved = watch(go)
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
  const [slow, future] = [watch(go), watch(go, 100)]
  slow.roomFor = 2
  for (const key of ['k', 'other', 'k', 'other']) put(key)
  setOutage(stalled)
  assert.deepEqual([revisionsOf(slow), revisionsOf(future)], [[1, 2, 3], [1]])
})

test('a watch gets no notification for the revision of its last event, which an older client would request again', async () => {
  const { watch, put, setOutage } = await setUp()
  const stream = watch(go)
  put('k')
  setOutage(stalled)
  assert.deepEqual([revisionsOf(stream), stream.ended], [[1, 2], true])
})

test('a watch that comes back is served until the next round, and a newer one is sent on at once', async () => {
  const { timers, watch, setOutage } = await setUp()
  setOutage(stalled)
  const streams = [watch(go, 2), watch(go, 3), watch(go, 0)]
  assert.deepEqual(
    streams.map(({ ended }) => ended),
    [false, true, true],
  )
  timers.pass(2_000)
  assert.equal(streams[0]?.ended, true)
  const last = watch(go, 2)
  setOutage(undefined)
  assert.deepEqual([last.ended, timers.waiting], [false, 0])
})

test('without a leader, a watch that is about to move is spared the error that would end it for good', async () => {
  const { timers, watch, setOutage } = await setUp()
  const [moving, other] = [watch({ ...go, ...withLeader }), watch(withLeader)]
  setOutage({ reason: 'CutOff', hasServingPeer: true, stage: 'brief' }, false)
  timers.pass(3_000)
  assert.deepEqual([moving.ended, other.failure?.message], [false, errorTable.NoLeader.text])
  setOutage({ reason: 'CutOff', hasServingPeer: false, stage: 'brief' }, false)
  timers.pass(1_000)
  assert.equal(moving.failure?.message, errorTable.NoLeader.text)
})

test('a prolonged stall ends a watch that requires a leader, but only a partition ends renewals', async () => {
  const { admission, timers, watch, setOutage } = await setUp()
  const [renewals, otherRenewals, observer] = [
    new FakeStream({ ...go, ...withLeader }),
    new FakeStream(),
    new FakeStream(go),
  ]
  for (const stream of [renewals, otherRenewals])
    assert.equal(admission.stream(LeaseService.methods.leaseKeepAlive, stream), undefined)
  assert.equal(admission.stream(ElectionService.methods.observe, observer), undefined)
  const streams = [watch(withLeader), renewals, otherRenewals, observer]
  setOutage({ ...stalled, stage: 'prolonged' })
  timers.pass(3_000)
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
