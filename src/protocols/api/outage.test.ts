import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeCall, FakeTimers, fakeMemberPort } from '../../../test/support/fakes/api.ts'
import { AuthService } from '../../generated/etcdserverpb/auth.ts'
import { ClusterService } from '../../generated/etcdserverpb/cluster.ts'
import { KvService, TxnRequest } from '../../generated/etcdserverpb/kv.ts'
import { LeaseService } from '../../generated/etcdserverpb/lease.ts'
import { MaintenanceService } from '../../generated/etcdserverpb/maintenance.ts'
import { WatchService } from '../../generated/etcdserverpb/watch.ts'
import { ExplorerService } from '../../generated/keelson/explorer.ts'
import type { MethodDefinition } from '../../generated/runtime/service.ts'
import { callHandler } from './inner-call.ts'
import { findWaitingError } from './outage.ts'
import { OutageAdmission } from './outage-admission.ts'

const cutOff = { reason: 'CutOff', hasServingPeer: true } as const
const isolated = { ...cutOff, hasServingPeer: false }
const go = { 'user-agent': 'grpc-go/1.75.0', 'client-api-version': '3.7' }
const { put, range, txn } = KvService.methods
const { watch } = WatchService.methods
const readTxn = (serializable: boolean) =>
  TxnRequest.create({ success: [{ request: { case: 'requestRange', value: { key: 'k', serializable } } }] })
const callWith = (metadata: Record<string, string>) => Object.assign(new FakeCall(metadata), { connection: {} })

function setUp() {
  const timers = new FakeTimers()
  const backend = fakeMemberPort({
    auth: { ...fakeMemberPort().auth, isTokenAhead: (call) => call.metadata('token') === 'new' },
  })
  return { timers, admission: new OutageAdmission(backend, timers) }
}

/** The errors of a Go client and of another client at a member that is cut off, then at one that is isolated. */
// biome-ignore format: a table
const rows: Record<string, readonly [MethodDefinition, request: object, metadata: Record<string, string>, errors: string]> = {
  'a put':                        [put, {}, {}, 'Overloaded Overloaded Overloaded -'],
  'a put that requires a leader': [put, {}, { hasleader: 'true' }, 'Overloaded - - -'],
  'a get':                        [range, {}, {}, 'CutOff CutOff CutOff -'],
  'a serializable get':           [range, { serializable: true }, {}, '- - - -'],
  'a read-only txn':              [txn, readTxn(false), {}, 'Overloaded Overloaded Overloaded -'],
  'a serializable txn':           [txn, readTxn(true), {}, '- - - -'],
  'a watch':                      [watch, {}, {}, 'CutOff CutOff - -'],
  'a watch with a newer token':   [watch, {}, { token: 'new' }, 'CutOff CutOff CutOff -'],
  'a watch with a leader':        [watch, {}, { hasleader: 'true' }, 'CutOff - - -'],
  'a renewal':                    [LeaseService.methods.leaseKeepAlive, {}, {}, 'Overloaded Overloaded Overloaded -'],
  'the list of leases':           [LeaseService.methods.leaseLeases, {}, {}, 'CutOff CutOff - -'],
  'the tree of keys':             [ExplorerService.methods.tree, {}, {}, 'CutOff CutOff - -'],
  'a login':                      [AuthService.methods.authenticate, {}, {}, 'Overloaded Overloaded Overloaded -'],
  'the auth status':              [AuthService.methods.authStatus, {}, {}, 'Overloaded Overloaded Overloaded -'],
  'the local member list':        [ClusterService.methods.memberList, {}, {}, '- - - -'],
  'the status':                   [MaintenanceService.methods.status, {}, {}, '- - - -'],
}
for (const [name, [method, request, metadata, errors]] of Object.entries(rows)) {
  test(`during an outage, ${name} gets: ${errors}`, () => {
    const { admission } = setUp()
    const calls = [callWith({ ...go, ...metadata }), callWith(metadata)]
    const found = [cutOff, isolated].flatMap((outage) =>
      calls.map((call) => admission.check(outage, method, request, call)),
    )
    assert.equal(found.map((error) => error?.reason ?? '-').join(' '), errors)
  })
}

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
})

test('one step of a call never gets the retryable error, because an earlier step may have taken effect', async () => {
  const call = callWith(go)
  assert.equal(findWaitingError(cutOff, call, 'write')?.reason, 'Overloaded')
  assert.equal(
    await callHandler((_, inner) => inner.reply(findWaitingError(cutOff, inner, 'write')), {}, call),
    undefined,
  )
})
