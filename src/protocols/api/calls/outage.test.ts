import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeCall, FakeStream, FakeTimers, fakeMemberPort } from '../../../../test/support/fakes/api.ts'
import { AuthService } from '../../../generated/etcdserverpb/auth.ts'
import { ClusterService } from '../../../generated/etcdserverpb/cluster.ts'
import { KvService, TxnRequest } from '../../../generated/etcdserverpb/kv.ts'
import { LeaseService } from '../../../generated/etcdserverpb/lease.ts'
import { MaintenanceService } from '../../../generated/etcdserverpb/maintenance.ts'
import { WatchService } from '../../../generated/etcdserverpb/watch.ts'
import { ExplorerService } from '../../../generated/keelson/explorer.ts'
import type { MethodDefinition } from '../../../generated/runtime/service.ts'
import { RequestError } from '../../../rules/errors.ts'
import { callHandler } from './inner-call.ts'
import type { Outage } from './member-port.ts'
import { findWaitingError, followsLeader } from './outage.ts'
import { OutageAdmission } from './outage-admission.ts'

const cutOff: Outage = { reason: 'CutOff', hasServingPeer: true, stage: 'brief' }
const stalled: Outage = { ...cutOff, reason: 'DiskStalled' }
const isolated: Outage = { ...cutOff, hasServingPeer: false }
const go = { 'user-agent': 'grpc-go/1.75.0', 'client-api-version': '3.7' }
const own = { ...go, 'user-agent': 'grpc-node-js/1.14.0' }
const otherClients = [
  {},
  { 'user-agent': go['user-agent'] },
  { 'user-agent': own['user-agent'] },
  { ...go, 'user-agent': 'grpc-java-netty/1.70.0' },
]
const { put, range, rangeStream, txn } = KvService.methods
const { watch } = WatchService.methods
const readTxn = (serializable: boolean) =>
  TxnRequest.create({ success: [{ request: { case: 'requestRange', value: { key: 'k', serializable } } }] })
const callWith = (metadata: Record<string, string>) => Object.assign(new FakeCall(metadata), { connection: {} })

/** Only a stalled member has a leader. */
function setUp(outage = cutOff) {
  const timers = new FakeTimers()
  const backend = fakeMemberPort({
    outage,
    hasLeader: () => outage.reason === 'DiskStalled',
    auth: { ...fakeMemberPort().auth, isTokenAhead: (call) => call.metadata('token') === 'new' },
  })
  return { timers, admission: new OutageAdmission(backend, timers) }
}

/** The errors of the Go client at a member that is stalled, cut off and isolated, and those of Keelson's client in a lasting outage if they differ. */
// biome-ignore format: a table
const rows: Record<string, readonly [MethodDefinition, request: object, metadata: Record<string, string>, go: string, own?: string]> = {
  'a put':                        [put, {}, {}, 'Overloaded Overloaded Overloaded'],
  'a put that requires a leader': [put, {}, { hasleader: 'true' }, 'Overloaded Overloaded -', 'Overloaded - -'],
  'a get':                        [range, {}, {}, 'DiskStalled CutOff CutOff'],
  'a streamed get':               [rangeStream, {}, {}, '- - -', 'DiskStalled CutOff CutOff'],
  'a serializable get':           [range, { serializable: true }, {}, '- - -'],
  'a read-only txn':              [txn, readTxn(false), {}, 'Overloaded Overloaded Overloaded'],
  'a txn that only compares':     [txn, TxnRequest.create({ compare: [{ key: 'k' }] }), {}, 'Overloaded Overloaded Overloaded'],
  'a serializable txn':           [txn, readTxn(true), {}, '- - -'],
  'a watch':                      [watch, {}, {}, '- - -'],
  'a watch with a newer token':   [watch, {}, { token: 'new' }, 'DiskStalled CutOff CutOff'],
  'a watch with a leader':        [watch, {}, { hasleader: 'true' }, '- CutOff -', '- - -'],
  'a renewal':                    [LeaseService.methods.leaseKeepAlive, {}, {}, '- Overloaded Overloaded'],
  'the list of leases':           [LeaseService.methods.leaseLeases, {}, {}, 'DiskStalled CutOff -'],
  'the tree of keys':             [ExplorerService.methods.tree, {}, {}, 'DiskStalled CutOff -'],
  'a login':                      [AuthService.methods.authenticate, {}, {}, 'Overloaded Overloaded Overloaded'],
  'a login for a rescue':         [AuthService.methods.authenticate, { forRescue: true }, {}, '- - -'],
  'the auth status':              [AuthService.methods.authStatus, {}, {}, 'Overloaded Overloaded Overloaded'],
  'the local member list':        [ClusterService.methods.memberList, {}, {}, '- - -'],
  'the current member list':      [ClusterService.methods.memberList, { linearizable: true }, {}, 'DiskStalled CutOff CutOff'],
  'the status':                   [MaintenanceService.methods.status, {}, {}, '- - -'],
}
for (const [name, [method, request, metadata, goErrors, ownErrors = goErrors]] of Object.entries(rows)) {
  test(`during an outage, ${name} gets "${goErrors}" if its client retries, and otherwise waits`, () => {
    const errorsOf = (client: object, stage: Outage['stage']): string =>
      [stalled, cutOff, isolated]
        .map((outage) => ({ ...outage, stage }))
        .map((outage) => setUp(outage).admission.check(outage, method, request, callWith({ ...client, ...metadata })))
        .map((error) => error?.reason ?? '-')
        .join(' ')
    assert.deepEqual(
      [errorsOf(go, 'brief'), errorsOf(own, 'brief'), errorsOf(own, 'lasting')],
      [goErrors, '- - -', ownErrors],
    )
    for (const client of otherClients)
      assert.deepEqual([errorsOf(client, 'brief'), errorsOf(client, 'prolonged')], ['- - -', '- - -'])
  })
}

test('a member that knows its leader denies it only in a lasting partition, or in a prolonged stall', () => {
  const byStage = (outage: Outage): boolean[] =>
    (['brief', 'lasting', 'prolonged'] as const).map((stage) =>
      followsLeader({ hasLeader: () => true, outage: { ...outage, stage } }),
    )
  assert.deepEqual(byStage(cutOff), [true, false, false])
  assert.deepEqual(byStage(stalled), [true, true, false])
})

test("the Go client's attempts last as long as a request, until a load balancer has had time to drop the member", async () => {
  const { admission, timers } = setUp()
  const error = new RequestError('Overloaded')
  const delayed = admission.delay(cutOff, callWith(go), error)
  timers.pass(69)
  assert.equal(timers.waiting, 1)
  timers.pass(1)
  assert.equal(await delayed, error)
  const isDelayed = (outage: Outage, client = go): boolean => admission.delay(outage, callWith(client), error) !== error
  timers.pass(20_000)
  assert.deepEqual([isDelayed(cutOff), isDelayed(cutOff, own)], [true, false])
  timers.pass(1_000)
  assert.deepEqual([isDelayed(cutOff), isDelayed(isolated)], [false, true])
})

test('a waiting call is withdrawn if its client has gone, and a stream of the Go client once the outage has lasted', () => {
  assert.equal(findWaitingError(cutOff, callWith({})), undefined)
  assert.equal(findWaitingError(cutOff, Object.assign(callWith({}), { canceled: true }))?.reason, 'Canceled')
  assert.equal(findWaitingError(cutOff, new FakeStream(go)), undefined)
  assert.equal(findWaitingError({ ...cutOff, stage: 'lasting' }, new FakeStream(go))?.reason, 'Overloaded')
})

test('a connection is stranded by a call that needs a quorum, but not by a probe', () => {
  const { admission } = setUp()
  const call = callWith({})
  admission.check(isolated, watch, {}, call)
  admission.check(isolated, ClusterService.methods.memberList, { linearizable: true }, call)
  assert.equal(admission.stranded.has(call.connection), false)
  admission.check(isolated, put, {}, call)
  assert.equal(admission.stranded.has(call.connection), true)
})

test('a watch that requires a leader and finds no other member is left to the leader check in the end', () => {
  const { admission, timers } = setUp()
  const call = callWith({ ...go, hasleader: 'true' })
  const countRetries = (): number =>
    Array.from({ length: 20 }, () => admission.check(cutOff, watch, {}, call)).filter(Boolean).length
  assert.equal(countRetries(), 20)
  timers.pass(60_000)
  assert.equal(countRetries(), 6)
  const prolonged = { ...stalled, stage: 'prolonged' } as const
  assert.equal(
    setUp(prolonged).admission.check(prolonged, watch, {}, callWith({ ...own, hasleader: 'true' })),
    undefined,
  )
})

test('one step of a call never gets the retryable error, because an earlier step may have taken effect', async () => {
  const call = callWith(go)
  assert.equal(findWaitingError(cutOff, call)?.reason, 'Overloaded')
  assert.equal(await callHandler((_, inner) => inner.reply(findWaitingError(cutOff, inner)), {}, call), undefined)
})

test("a cut-off member that still hears its leader sends the writes of Keelson's client away at once", () => {
  const admission = new OutageAdmission(fakeMemberPort({ outage: cutOff, hasLeader: () => true }), new FakeTimers())
  assert.equal(admission.check(cutOff, put, {}, callWith(own))?.reason, 'Overloaded')
  assert.equal(admission.check(cutOff, range, {}, callWith(own)), undefined)
  for (const client of otherClients) assert.equal(admission.check(cutOff, put, {}, callWith(client)), undefined)
})
