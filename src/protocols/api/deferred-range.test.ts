/** Large ranges whose values are read from the storage engine while the response is sent. */
import assert from 'node:assert/strict'
import test from 'node:test'
import { FakeCall, fakeMemberPort } from '../../../test/support/fakes/api.ts'
import { putOf, TestStore, yieldToLoop } from '../../../test/support/fixtures/store.ts'
import { defined } from '../../base/assert.ts'
import { RangeRequest, type RangeRequestInit, RangeResponse } from '../../generated/etcdserverpb/kv.ts'
import { LargeResponseSender } from './large-responses.ts'
import type { ChunkedResponse } from './service.ts'

const keys = 300
/** Includes an empty value, and the sizes at which a length prefix grows. */
const valueSizes = [0, 1, 100, 127, 128, 16_360, 16_384, 50_000, 90_000]

async function openFilled(valueCacheBytes: number): Promise<TestStore> {
  const test = await TestStore.open({ valueCacheBytes })
  overwriteAll(test, 'first')
  await test.flush()
  return test
}

function overwriteAll({ store }: TestStore, text: string): void {
  for (let i = 0; i < keys; i++) {
    const value = Buffer.alloc(valueSizes[i % valueSizes.length] as number, text)
    assert.ok(store.applyPut({ ...putOf(`key ${1000 + i}`, ''), value, lease: BigInt(i % 2) }).ok)
  }
}

class ChunkedCall extends FakeCall {
  chunks: ChunkedResponse<unknown> | undefined

  replyInChunks(chunks: ChunkedResponse<unknown>): void {
    this.chunks = chunks
  }
}

/** Starts a response with deferred values, and returns it with the bytes that a plain response would have. */
async function startResponse({ store }: TestStore, asked: RangeRequestInit = {}, reservedBytesMax = 2 ** 30) {
  const request = RangeRequest.create({ key: '\0', rangeEnd: '\0', ...asked })
  const { kvs, more, count } = await store.range(request)
  const read = await store.range(request, true)
  assert.ok(read.deferred !== undefined)
  const rangeStream = (request: RangeRequest) => store.rangeStream(request, { targetBytes: 200_000 })
  const responses = new LargeResponseSender(fakeMemberPort({ rangeStream }), reservedBytesMax)
  const call = new ChunkedCall()
  responses.sendRange(call, request, read, { kvs: read.kvs, more: read.more, count: read.count })
  return { chunks: defined(call.chunks, 'it is sent in chunks'), want: RangeResponse.encode({ kvs, more, count }) }
}

async function receive(chunks: ChunkedResponse<unknown>, received: unknown[] = []): Promise<RangeResponse> {
  for (let chunk = await chunks.next(); chunk !== undefined; chunk = await chunks.next()) received.push(chunk)
  chunks.close()
  const bytes = Buffer.concat(received.map((chunk) => RangeResponse.encode(chunk as RangeResponse)))
  assert.equal(bytes.length, chunks.bytes)
  return RangeResponse.decode(bytes)
}

for (const [name, asked] of Object.entries({
  'all keys': {},
  'a page': { limit: 200 },
  'the past': { revision: 250 },
})) {
  for (const [cached, valueCacheBytes] of Object.entries({ no: 0, some: 2_000_000 })) {
    for (const [how, reservedBytesMax] of Object.entries({ kept: 2 ** 30, evicted: 0 })) {
      test(`a range over ${name}, with ${cached} values cached, ${how}, equals the plain response`, async () => {
        const store = await openFilled(valueCacheBytes)
        const { chunks, want } = await startResponse(store, asked, reservedBytesMax)
        const first = await chunks.next()
        overwriteAll(store, 'second')
        assert.deepEqual(await receive(chunks, [first]), RangeResponse.decode(want))
      })
    }
  }
}

test('a client that does not read causes only a few values to be read', async () => {
  const store = await openFilled(0)
  const { chunks } = await startResponse(store)
  const missesBefore = store.store.stats.cacheMisses
  await chunks.next()
  await yieldToLoop()
  assert.ok(store.store.stats.cacheMisses - missesBefore < keys / 2)
  chunks.close()
})

for (const sentChunks of [0, 1]) {
  test(`a compaction after ${sentChunks} chunks neither waits for the client nor breaks its response`, async () => {
    const store = await openFilled(0)
    const { chunks, want } = await startResponse(store)
    const received = sentChunks === 0 ? [] : [await chunks.next()]
    overwriteAll(store, 'second')
    await defined(store.store.applyCompaction(store.store.revision).ok, 'it compacts').finished
    assert.deepEqual(await receive(chunks, received), RangeResponse.decode(want))
  })
}

test('a cancelled response releases its revision without reading the remaining values', async () => {
  const store = await openFilled(0)
  const { chunks } = await startResponse(store)
  const missesBefore = store.store.stats.cacheMisses
  chunks.close()
  await store.store.state.pins.waitUntilUnpinned(store.store.revision + 1)
  assert.equal(store.store.stats.cacheMisses, missesBefore)
})

test('a failed read fails the response and releases its revision', async () => {
  const store = await openFilled(0)
  const { chunks } = await startResponse(store)
  store.engine.delay = () => Promise.reject(new Error('the disk failed'))
  await assert.rejects(receive(chunks), /the disk failed/)
  chunks.close()
  await store.store.state.pins.waitUntilUnpinned(store.store.revision + 1)
})

test('a range that is larger than the value cache evicts nothing from it', async () => {
  const store = await openFilled(2_000_000)
  const { cache, index } = store.store.state
  const cachedKeys = () =>
    Array.from({ length: keys }, (_, i) => cache.peek(index.find(`key ${1000 + i}`)) !== undefined)
  const before = cachedKeys()
  await receive((await startResponse(store)).chunks)
  const after = cachedKeys()
  assert.ok(before.includes(true) && before.every((isCached, i) => !isCached || after[i]))
})
