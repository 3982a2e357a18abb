import assert from 'node:assert/strict'
import test from 'node:test'
import { FakeCall, FakeStream, FakeTimers, fakeMemberPort, type Overrides } from '../../../../test/support/fakes/api.ts'
import { KvService, RangeRequest } from '../../../generated/etcdserverpb/kv.ts'
import { LeaseService } from '../../../generated/etcdserverpb/lease.ts'
import { MaintenanceService } from '../../../generated/etcdserverpb/maintenance.ts'
import { WatchService } from '../../../generated/etcdserverpb/watch.ts'
import { QuotasService } from '../../../generated/keelson/quota.ts'
import type { MethodDefinition } from '../../../generated/runtime/service.ts'
import { RequestError } from '../../../rules/errors.ts'
import { CallAdmission } from './call-admission.ts'

function gate(overrides: Overrides = {}) {
  const timers = new FakeTimers()
  const seen: string[] = []
  const onClientRequest = (type: string, version: string): void => {
    seen.push(`${type} ${version}`)
  }
  return { admission: new CallAdmission(fakeMemberPort(overrides), timers, { onClientRequest }), timers, seen }
}

const put = KvService.methods.put
const range = KvService.methods.range
const status = MaintenanceService.methods.status
const snapshot = MaintenanceService.methods.snapshot
const watch = WatchService.methods.watch
const local = RangeRequest.create({ serializable: true })
const noLeader: Overrides = { hasLeader: () => false }

const unaryRows: readonly {
  name: string
  method: MethodDefinition
  request?: unknown
  backend?: Overrides
  metadata?: Record<string, string>
  want: string | undefined
}[] = [
  { name: 'an ordinary call', method: put, want: undefined },
  {
    name: 'a cluster that has not agreed on a version',
    method: put,
    backend: { clusterVersion: () => undefined },
    want: undefined,
  },
  {
    name: 'an incompatible cluster version',
    method: put,
    backend: { clusterVersion: () => '2.3.0' },
    want: 'NotCapable',
  },
  { name: 'a write on a learner', method: put, backend: { isLearner: true }, want: 'NotSupportedForLearner' },
  {
    name: 'a read on a learner',
    method: range,
    request: RangeRequest.create(),
    backend: { isLearner: true },
    want: 'NotSupportedForLearner',
  },
  {
    name: 'a serializable read on a learner',
    method: range,
    request: local,
    backend: { isLearner: true },
    want: undefined,
  },
  {
    name: 'a list of quotas on a learner',
    method: QuotasService.methods.quotaList,
    request: { prefix: '', serializable: false },
    backend: { isLearner: true },
    want: 'NotSupportedForLearner',
  },
  {
    name: 'a local list of quotas on a learner',
    method: QuotasService.methods.quotaList,
    request: { prefix: '', serializable: true },
    backend: { isLearner: true },
    want: undefined,
  },
  { name: 'the status of a learner', method: status, backend: { isLearner: true }, want: undefined },
  { name: 'no leader, and none required', method: put, backend: noLeader, want: undefined },
  {
    name: 'no leader, but one required',
    method: put,
    backend: noLeader,
    metadata: { hasleader: 'true' },
    want: 'NoLeader',
  },
  {
    name: 'a leader required while a stalled disk has kept this member behind for long',
    method: put,
    backend: { outage: { reason: 'DiskStalled', hasServingPeer: true, stage: 'prolonged' } },
    metadata: { hasleader: 'true' },
    want: 'NoLeader',
  },
  {
    name: 'a hasleader value other than true',
    method: put,
    backend: noLeader,
    metadata: { hasleader: '1' },
    want: undefined,
  },
  { name: 'a leader required and present', method: put, metadata: { hasleader: 'true' }, want: undefined },
  {
    name: 'a client version that is not UTF-8',
    method: put,
    metadata: { 'client-api-version': '\xff' },
    want: 'InvalidClientApiVersion',
  },
  {
    name: 'the learner check precedes the leader check',
    method: put,
    backend: { ...noLeader, isLearner: true },
    metadata: { hasleader: 'true' },
    want: 'NotSupportedForLearner',
  },
]
for (const { name, method, request, backend, metadata, want } of unaryRows) {
  test(`admission: ${name}: ${want ?? 'passes'}`, () => {
    const { admission } = gate(backend)
    assert.equal(reasonOf(admission.unary(method, request, new FakeCall(metadata))), want)
  })
}

test('calls are counted by client API version', () => {
  const { admission, seen } = gate()
  void admission.unary(put, undefined, new FakeCall({ 'client-api-version': '3.7' }))
  void admission.unary(put, undefined, new FakeCall())
  void admission.stream(watch, new FakeStream({ 'client-api-version': '3.6' }))
  assert.deepEqual(seen, ['unary 3.7', 'unary unknown', 'stream 3.6'])
})

test('a learner serves snapshot streams but not watch streams', () => {
  const { admission } = gate({ isLearner: true })
  assert.equal(reasonOf(admission.stream(watch, new FakeStream())), 'NotSupportedForLearner')
  assert.equal(reasonOf(admission.stream(snapshot, new FakeStream())), undefined)
})

test('a stream that requires a leader is closed after four consecutive election timeouts without one', () => {
  let leader = true
  const { admission, timers } = gate({ hasLeader: () => leader })
  const asking = new FakeStream({ hasleader: 'true' })
  const other = new FakeStream()
  assert.equal(admission.stream(watch, asking), undefined)
  assert.equal(admission.stream(watch, other), undefined)
  timers.pass(1_500)
  leader = false
  timers.pass(3_000)
  leader = true
  timers.pass(1_000)
  leader = false
  timers.pass(3_499)
  assert.equal(asking.ended, false)
  timers.pass(1)
  assert.equal(asking.failure?.message, 'etcdserver: no leader')
  assert.equal(other.ended, false)
  assert.equal(timers.waiting, 0, 'nobody looks for a leader when nobody asked')
})

test('a long-lived stream that requires a leader is accepted during an election, and closed if nobody wins', () => {
  const open = (method: MethodDefinition, backend: Overrides) => {
    const { admission, timers } = gate({ ...noLeader, leaderlessMs: () => 2_999, ...backend })
    const stream = new FakeStream({ hasleader: 'true' })
    return { reason: reasonOf(admission.stream(method, stream)), stream, timers }
  }
  for (const method of [watch, LeaseService.methods.leaseKeepAlive]) {
    const { reason, stream, timers } = open(method, {})
    assert.equal(reason, undefined)
    timers.pass(4_000)
    assert.equal(stream.failure?.message, 'etcdserver: no leader')
  }
  assert.equal(open(watch, { leaderlessMs: () => 3_000 }).reason, 'NoLeader')
  assert.equal(open(snapshot, {}).reason, 'NoLeader')
  assert.equal(open(watch, { outage: { reason: 'CutOff', hasServingPeer: true, stage: 'brief' } }).reason, 'NoLeader')
  const { admission } = gate({ ...noLeader, leaderlessMs: () => 0 })
  assert.equal(reasonOf(admission.unary(put, undefined, new FakeCall({ hasleader: 'true' }))), 'NoLeader')
})

test('a closed stream is no longer tracked', () => {
  const { admission, timers } = gate()
  const stream = new FakeStream({ hasleader: 'true' })
  void admission.stream(watch, stream)
  stream.cancel()
  timers.pass(1_000)
  assert.equal(timers.waiting, 0)
})

test('stop closes long-lived streams, lets a snapshot finish, and rejects new calls', () => {
  const { admission } = gate()
  const endless = new FakeStream()
  const finite = new FakeStream()
  void admission.stream(watch, endless)
  void admission.stream(snapshot, finite)
  admission.stop()
  assert.equal(endless.failure?.message, 'etcdserver: server stopped')
  assert.equal(finite.ended, false)
  assert.equal(reasonOf(admission.unary(put, undefined, new FakeCall())), 'Stopped')
  assert.equal(reasonOf(admission.stream(watch, new FakeStream())), 'Stopped')
})

function reasonOf(rejection: unknown): unknown {
  return rejection instanceof RequestError ? rejection.reason : rejection
}
