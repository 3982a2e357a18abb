import assert from 'node:assert/strict'
import test from 'node:test'
import {
  FakeCall,
  type FakeMemberPort,
  FakeStream,
  fakeMemberPort,
  type Overrides,
} from '../../../../test/support/fakes/api.ts'
import { ManualLoop } from '../../../../test/support/fakes/event-loop.ts'
import {
  PutRequest,
  RangeRequest,
  type RangeStreamResponseInit,
  TxnRequest,
} from '../../../generated/etcdserverpb/kv.ts'
import { RequestError } from '../../../rules/errors.ts'
import type { KeyValue } from '../../../state/mvcc/types/key-value.ts'
import type { RangeResult, TxnResult } from '../../../state/mvcc/types/requests.ts'
import type { MemberPort } from '../calls/member-port.ts'
import { MemberResources } from '../calls/member-resources.ts'
import { kvHandlers } from './kv.ts'

const header = (revision: number) => ({ clusterId: 12n, memberId: 10n, revision, raftTerm: 3 })
const kv = (key: string): KeyValue => ({
  key,
  createRevision: 2,
  modRevision: 3,
  version: 2,
  value: Buffer.from('v'),
  lease: 0n,
})
const full: Overrides = { checkQuota: () => Promise.reject(new RequestError('NoSpace')) }

type Method = 'range' | 'put' | 'deleteRange' | 'txn' | 'compact'

async function ask(method: Method, request: unknown, overrides: Overrides = {}) {
  const backend: FakeMemberPort = fakeMemberPort(overrides)
  const call = new FakeCall()
  const handler = kvHandlers(backend)[method] as (request: unknown, call: FakeCall) => void
  try {
    handler(request, call)
  } catch (error) {
    // The real host does the same.
    call.fail(error)
  }
  await call.answered
  return { response: call.response, failure: call.failure, backend }
}

const local = { key: 'a', serializable: true }
const range = (init: Parameters<typeof RangeRequest.create>[0]) => RangeRequest.create(init)

test('a serializable range reads immediately, and a linearizable one waits for earlier commits', async () => {
  const result: RangeResult = { revision: 9, kvs: [kv('a')], more: true, count: 5 }
  const atOnce = await ask('range', range(local), { range: () => result })
  assert.deepEqual(atOnce.response, { header: header(9), kvs: [kv('a')], more: true, count: 5 })
  assert.equal(atOnce.backend.linearized, 0)
  const later = await ask('range', range({ key: 'a' }), { range: () => Promise.resolve(result) })
  assert.deepEqual(later.response, atOnce.response)
  assert.equal(later.backend.linearized, 1)
})

test('ranges after a large response wait for the next event loop iteration, and are dropped if cancelled', () => {
  let reads = 0
  const value = Buffer.alloc(1024 * 1024)
  const result: RangeResult = { revision: 9, kvs: [{ ...kv('a'), value }], more: false, count: 1 }
  const loop = new ManualLoop()
  const backend = fakeMemberPort({
    resources: new MemberResources(loop.soon),
    range: () => {
      reads++
      return result
    },
    linearize: (_call, done) => done(undefined, undefined),
  })
  const handlers = kvHandlers(backend)
  const calls = Array.from({ length: 20 }, () => new FakeCall())
  for (const call of calls) handlers.range(range({ key: 'a', rangeEnd: 'b' }), call)
  assert.equal(reads, 1)
  Object.assign(calls[1] ?? {}, { canceled: true })
  loop.iterate()
  assert.ok(reads > 1 && reads < 10)
  loop.settle()
  assert.deepEqual([reads, calls[1]?.response], [19, undefined])
})

const rangeFailures: readonly { name: string; backend: Overrides; want: string }[] = [
  {
    name: 'at a compacted revision',
    backend: {
      range: () => {
        throw new RequestError('Compacted')
      },
    },
    want: 'etcdserver: mvcc: required revision has been compacted',
  },
  {
    name: 'at a future revision, reported asynchronously',
    backend: { range: () => Promise.reject(new RequestError('FutureRevision')) },
    want: 'etcdserver: mvcc: required revision is a future revision',
  },
  {
    name: 'across a leader change',
    backend: { linearize: (_call, done) => queueMicrotask(() => done(new RequestError('LeaderChanged'), undefined)) },
    want: 'etcdserver: leader changed',
  },
]
for (const { name, backend, want } of rangeFailures) {
  test(`a range fails: ${name}`, async () => {
    assert.equal((await ask('range', range({ key: 'a' }), backend)).failure?.message, want)
  })
}

test('an invalid request is rejected without a linearizable read', async () => {
  const { failure, backend } = await ask('range', range({}))
  assert.equal(failure?.message, 'etcdserver: key is not provided')
  assert.equal(backend.linearized, 0)
})

test('a put returns its revision and the previous value', async () => {
  const request = PutRequest.create({ key: 'a', prevKv: true })
  const { response, backend } = await ask('put', request, {
    propose: (_request, _call, done) =>
      queueMicrotask(() => done(undefined, { revision: 8, prevKv: kv('a') } as never)),
  })
  assert.deepEqual(response, { header: header(8), prevKv: kv('a') })
  assert.equal(backend.linearized, 0)
})

test('a failed proposal fails the call', async () => {
  const { failure } = await ask('put', PutRequest.create({ key: 'a' }), {
    propose: (_request, _call, done) => queueMicrotask(() => done(new RequestError('TooManyRequests'), undefined)),
  })
  assert.equal(failure?.message, 'etcdserver: too many requests')
  assert.equal(failure.code, 2)
})

test('a full store is reported before a put is validated', async () => {
  const { failure, backend } = await ask('put', PutRequest.create({}), full)
  assert.equal(failure?.message, 'etcdserver: mvcc: database space exceeded')
  assert.deepEqual(backend.proposed, [])
})

test('a full store accepts deletes and transactions without puts', async () => {
  const remove = { request: { case: 'requestDeleteRange' as const, value: { key: 'a' } } }
  const put = { request: { case: 'requestPut' as const, value: { key: 'a' } } }
  assert.equal((await ask('txn', TxnRequest.create({ success: [remove] }), full)).failure, undefined)
  assert.equal((await ask('deleteRange', { key: 'a', rangeEnd: '', prevKv: false }, full)).failure, undefined)
  const { failure } = await ask('txn', TxnRequest.create({ success: [remove], failure: [put] }), full)
  assert.equal(failure?.message, 'etcdserver: mvcc: database space exceeded')
})

test('a read-only transaction is not proposed, and is linearizable unless every read is serializable', async () => {
  const get = (serializable: boolean) => ({
    request: { case: 'requestRange' as const, value: { key: 'a', serializable } },
  })
  const rows = [
    { request: {}, linearized: 0 },
    { request: { compare: [{ key: 'a' }] }, linearized: 1 },
    { request: { success: [get(true)] }, linearized: 0 },
    { request: { success: [get(true)], failure: [get(false)] }, linearized: 1 },
  ]
  for (const { request, linearized } of rows) {
    const { backend, response } = await ask('txn', TxnRequest.create(request))
    assert.deepEqual(response, { header: header(7), succeeded: true, responses: [] })
    assert.equal(backend.linearized, linearized)
    assert.deepEqual(backend.proposed, [])
  }
})

test('headers inside a transaction have only the revision, and those of nested transactions are empty', async () => {
  const put = { revision: 8, prevKv: undefined }
  const nested: TxnResult = { revision: 8, succeeded: false, responses: [{ case: 'responsePut', value: put }] }
  const result: TxnResult = {
    revision: 8,
    succeeded: true,
    responses: [
      { case: 'responseRange', value: { revision: 7, kvs: [kv('a')], more: false, count: 1 } },
      { case: 'responseDeleteRange', value: { revision: 8, deleted: 1, prevKvs: [kv('a')] } },
      { case: 'responseTxn', value: nested },
    ],
  }
  const request = TxnRequest.create({ success: [{ request: { case: 'requestPut', value: { key: 'a' } } }] })
  const { response } = await ask('txn', request, {
    propose: (_request, _call, done) => queueMicrotask(() => done(undefined, result as never)),
  })
  const innerPut = { response: { case: 'responsePut', value: { header: { revision: 8 }, prevKv: undefined } } }
  assert.deepEqual(response, {
    header: header(8),
    succeeded: true,
    responses: [
      {
        response: { case: 'responseRange', value: { header: { revision: 7 }, kvs: [kv('a')], more: false, count: 1 } },
      },
      { response: { case: 'responseDeleteRange', value: { header: { revision: 8 }, deleted: 1, prevKvs: [kv('a')] } } },
      { response: { case: 'responseTxn', value: { header: {}, succeeded: false, responses: [innerPut] } } },
    ],
  })
})

test('a physical compaction responds after the rows are deleted, and any other responds immediately', async () => {
  const { promise: finished, resolve: finish } = Promise.withResolvers<void>()
  const propose: MemberPort['propose'] = (_request, _call, done) => {
    queueMicrotask(() => done(undefined, { revision: 5, finished } as never))
  }
  assert.deepEqual((await ask('compact', { revision: 5, physical: false }, { propose })).response, {
    header: header(7),
  })

  let answered = false
  const physical = ask('compact', { revision: 5, physical: true }, { propose }).then((result) => {
    answered = true
    return result
  })
  await new Promise((resolve) => setImmediate(resolve))
  assert.equal(answered, false)
  finish()
  assert.deepEqual((await physical).response, { header: header(7) })
})

async function stream(results: readonly (RangeResult | RequestError)[], request = range(local)) {
  const backend = fakeMemberPort({
    rangeStream: async function* () {
      for (const result of results) {
        if (result instanceof RequestError) throw result
        yield result
      }
    },
  })
  const to = new FakeStream<never, RangeStreamResponseInit>()
  to.roomFor = 1
  kvHandlers(backend).rangeStream(request, to)
  while (!to.ended) {
    await new Promise((resolve) => setImmediate(resolve))
    to.drain(to.written.length + 1)
  }
  return { written: to.written, failure: to.failure, backend }
}

test('only the last chunk of a streamed range has header, more and count, and chunks respect backpressure', async () => {
  const piece = (key: string, revision = 0): RangeResult => ({ revision, kvs: [kv(key)], more: true, count: 3 })
  const { written, failure } = await stream([piece('a'), piece('b'), piece('c', 9)])
  assert.deepEqual(written, [
    { rangeResponse: { kvs: [kv('a')] } },
    { rangeResponse: { kvs: [kv('b')] } },
    { rangeResponse: { header: header(9), kvs: [kv('c')], more: true, count: 3 } },
  ])
  assert.equal(failure, undefined)
})

test('a streamed range closes with the error that interrupts it', async () => {
  const piece: RangeResult = { revision: 9, kvs: [kv('a')], more: true, count: 3 }
  const { written, failure } = await stream([{ ...piece, revision: 0 }, new RequestError('Compacted')])
  assert.equal(written.length, 1)
  assert.equal(failure?.message, 'etcdserver: mvcc: required revision has been compacted')
  const refused = await stream([], range({ key: 'a', sortOrder: 2 }))
  assert.equal(refused.failure?.message, 'RangeStream does not support custom sort orders')
})

test('a streamed range is linearizable by default', async () => {
  const { backend } = await stream([{ revision: 9, kvs: [], more: false, count: 0 }], range({ key: 'a' }))
  assert.equal(backend.linearized, 1)
})
