/** The responses of writes whose values are read after the apply, through the KV service on a real store. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { FakeCall, fakeMemberPort } from '../../../../test/support/fakes/api.ts'
import { putOf, rangeOf, TestStore, yieldToLoop } from '../../../../test/support/fixtures/store.ts'
import { isFullForm } from '../../../../test/support/full-form.ts'
import { defined } from '../../../base/assert.ts'
import { KvService } from '../../../generated/etcdserverpb/kv.ts'
import { type Codec, eagerLists } from '../../../generated/runtime/codec.ts'
import type { CommandRequest, MemberPort } from '../../../protocols/api/calls/member-port.ts'
import type { ChunkedResponse } from '../../../protocols/api/calls/service.ts'
import { kvHandlers } from '../../../protocols/api/services/kv.ts'
import { RequestError } from '../../../rules/errors.ts'
import { Model } from '../model.fixture.ts'
import { deleteRequest, putRequest, rangeRequest, txnRequest } from '../requests.fixture.ts'
import { type Outcome, type RequestOp, SortTarget, type TxnRequest } from '../types/requests.ts'

type Method = 'put' | 'deleteRange' | 'txn'

const puts = ['a', 'aa', 'b', 'c', 'd', 'e', 'a'].map((key, i) =>
  putOf(key, String(9 - i).repeat(i === 1 ? 10 : 300_000), { lease: BigInt(i % 3) }),
)
const deleteAll = { key: 'a', rangeEnd: '\0', prevKv: true }
const txnOf = (...requests: RequestOp['request'][]): TxnRequest => ({
  compare: [],
  success: requests.map((request) => ({ request })),
  failure: [],
})

class ChunkedCall extends FakeCall {
  chunks: ChunkedResponse<unknown> | undefined

  replyInChunks(chunks: ChunkedResponse<unknown>): void {
    this.chunks = chunks
    this.reply(undefined)
  }
}

/** The entries after the write delete all keys and compact, before the write is completed. */
async function scene(method: Method, valueCacheBytes = 0) {
  const fixture = await TestStore.open({ valueCacheBytes })
  const { store } = fixture
  for (const put of puts) store.applyPut(put)
  await fixture.flush()
  const apply = ({ put: 'applyPut', deleteRange: 'applyDeleteRange', txn: 'applyTxn' } as const)[method]
  const backend = fakeMemberPort({
    propose: async ({ value }: CommandRequest, _call, done) => {
      const { ok, failed } = await fixture.apply(store[apply](value as never) as Outcome<never>)
      store.applyDeleteRange({ ...deleteAll, prevKv: false })
      store.applyCompaction(store.revision)
      done(failed && new RequestError(failed), ok)
    },
  })
  backend.resources.memory.limitBytes = 1024 * 1024
  return { fixture, store, backend, memory: backend.resources.memory }
}

async function send<Call extends FakeCall>(backend: MemberPort, method: Method, request: unknown, call: Call) {
  kvHandlers(backend)[method](request as never, call)
  await call.answered
  return call
}

function modelBackend(method: Method): MemberPort {
  const model = new Model()
  for (const put of puts) model.put(put)
  return fakeMemberPort({
    propose: ({ value }: CommandRequest, _call, done) => {
      const result = model[method](value as never)
      if ('failed' in result) done(new RequestError(result.failed), undefined)
      else done(undefined, result as never)
    },
  })
}

async function receive(chunks: ChunkedResponse<unknown>, next: 'nextEncoded' | 'nextJson'): Promise<Buffer> {
  const parts: Buffer[] = []
  for (;;) {
    // Lets the compaction delete whatever is not pinned.
    for (let i = 0; i < 5; i++) await yieldToLoop()
    await chunks.prepare?.()
    const part = chunks[next]?.()
    if (part === undefined) break
    parts.push(Buffer.from(part))
  }
  chunks.close()
  return Buffer.concat(parts)
}

const wideRange = rangeRequest.map((range) => ({ ...range, key: 'a', rangeEnd: 'z', revision: range.revision % 9 }))
const writes = {
  put: putRequest,
  deleteRange: deleteRequest,
  txn: fc
    .tuple(wideRange, txnRequest, wideRange)
    .map(([before, nested, after]) =>
      txnOf(
        { case: 'requestPut', value: putOf('x', 'only visible inside') },
        { case: 'requestRange', value: before },
        { case: 'requestTxn', value: nested },
        { case: 'requestRange', value: after },
        { case: 'requestDeleteRange', value: deleteAll },
      ),
    ),
}

for (const [method, requests] of Object.entries(writes) as [Method, fc.Arbitrary<unknown>][]) {
  for (const next of ['nextEncoded', 'nextJson'] as const) {
    test(`${next} of a ${method} gives the model's response, despite a compaction`, async () => {
      const codec = KvService.methods[method].response as Codec<unknown, unknown>
      const encode = (response: unknown): Buffer =>
        next === 'nextJson' ? Buffer.from(JSON.stringify(codec.toJson(response, eagerLists))) : codec.encode(response)
      let chunked = 0
      const property = fc.property(requests, fc.constantFrom(0, 10_000_000), async (request, cacheBytes) => {
        const { fixture, backend, memory } = await scene(method, cacheBytes)
        const want = await send(modelBackend(method), method, request, new FakeCall())
        const { chunks, response, failure } = await send(backend, method, request, new ChunkedCall())
        assert.equal(failure?.message, want.failure?.message)
        if (failure !== undefined) return
        if (chunks !== undefined) {
          chunked++
          assert.equal(chunks.bytes, codec.size(want.response))
        }
        assert.ok(encode(want.response).equals(chunks === undefined ? encode(response) : await receive(chunks, next)))
        await fixture.settle()
        assert.equal(memory.usedBytes, 0)
      })
      await fc.assert(property, { numRuns: method === 'txn' && isFullForm ? 100 : 30, seed: 7, endOnFailure: true })
      assert.ok(chunked > 0)
    })
  }
}

test('a member without a waiting client reads no value, and its pin expires', async () => {
  const { store } = await scene('txn')
  const { ok } = store.applyTxn(
    txnOf(
      { case: 'requestPut', value: putOf('a', '', { prevKv: true }) },
      { case: 'requestRange', value: rangeOf({ sortTarget: 4 }) },
      { case: 'requestDeleteRange', value: deleteAll },
    ),
  )
  assert.deepEqual([ok?.succeeded, store.keyCount, store.state.pins.size], [true, 0, 1])
  await yieldToLoop()
  assert.deepEqual([store.stats.cacheMisses, store.state.pins.size], [0, 0])
})

test('an apply scans one step of a sorted range with a limit, which release 0.7 has admitted as two keys', async () => {
  const { store } = await TestStore.open()
  const { index, steps } = store.state
  const keyOf = (i: number): string => `k/${String(i).padStart(6, '0')}`
  for (let i = 4 * steps.keys; i > 0; i--) store.applyPut(putOf(keyOf(i), ''))
  const oldest = rangeOf({ key: 'k/', rangeEnd: 'k0', sortTarget: SortTarget.Create, limit: 1 })
  const scannedBefore = index.keysScanned
  const { ok } = store.applyTxn(
    txnOf({ case: 'requestPut', value: putOf('a', '') }, { case: 'requestRange', value: oldest }),
  )
  assert.deepEqual([ok?.succeeded, store.keyCount], [true, 4 * steps.keys + 1])
  assert.ok(index.keysScanned - scannedBefore <= steps.keys)
  const range = (await ok?.readValues?.())?.responses[1]
  assert.deepEqual(range?.case === 'responseRange' && range.value.kvs.map(({ key }) => key), [keyOf(4 * steps.keys)])
})

test('a caller without chunks gets the whole result of its write, even if its client has gone', async () => {
  const { backend, memory } = await scene('deleteRange')
  const call = Object.assign(new FakeCall(), { canceled: true })
  const { response } = await send(backend, 'deleteRange', { ...deleteAll, key: 'd' }, call)
  const { prevKvs } = defined(response, 'it responds') as { prevKvs: { value: Buffer }[] }
  assert.deepEqual([prevKvs.map(({ value }) => value.length), memory.usedBytes], [[300_000, 300_000], 0])
})

test('a response that no longer fits reports that its write was applied', async () => {
  const { fixture, backend, memory } = await scene('deleteRange')
  memory.readBytesMax = 500_000
  const { failure } = await send(backend, 'deleteRange', deleteAll, new FakeCall())
  assert.match(failure?.message ?? '', /the write was applied/)
  await fixture.settle()
})
