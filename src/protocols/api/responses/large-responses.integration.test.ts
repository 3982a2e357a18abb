/** Large reads through the KV service, on a real store. */
import assert from 'node:assert/strict'
import test from 'node:test'
import { FakeCall, FakeStream, fakeMemberPort } from '../../../../test/support/fakes/api.ts'
import { putOf, TestEngine, TestStore, yieldToLoop } from '../../../../test/support/fixtures/store.ts'
import { fullFormOnly } from '../../../../test/support/full-form.ts'
import { defined } from '../../../base/assert.ts'
import {
  DeleteRangeResponse,
  RangeRequest,
  type RangeRequestInit,
  RangeResponse,
  TxnRequest,
  TxnResponse,
} from '../../../generated/etcdserverpb/kv.ts'
import type { Codec } from '../../../generated/runtime/codec.ts'
import { revisionKey } from '../../../storage/engine/keyspace.ts'
import { header } from '../calls/header.ts'
import { type ChunkedResponse, encodeNextChunk } from '../calls/service.ts'
import { kvHandlers } from '../services/kv.ts'
import { LargeResponseSender } from './large-responses.ts'

const MiB = 1024 * 1024
const keys = 300
/** Includes an empty value, and the sizes at which a length prefix grows. About 6 MB in all. */
const valueSizes = [0, 1, 100, 127, 128, 16_360, 16_384, 50_000, 90_000]
const everything = { key: '\0', rangeEnd: '\0', serializable: true }

class ChunkedCall extends FakeCall {
  readonly connection = {}
  readonly peer: string
  chunks: ChunkedResponse<unknown> | undefined
  readonly #cancelListeners: (() => void)[] = []

  constructor(address: string) {
    super()
    this.peer = `${address}:1`
  }

  replyInChunks(chunks: ChunkedResponse<unknown>): void {
    this.chunks = chunks
    this.reply(undefined)
  }

  override onCancel(listener?: () => void): void {
    if (listener !== undefined) this.#cancelListeners.push(listener)
  }

  cancel(): void {
    this.canceled = true
    for (const listener of this.#cancelListeners) listener()
  }
}

function overwriteAll({ store }: TestStore, text: string): void {
  for (let i = 0; i < keys; i++) {
    const value = Buffer.alloc(valueSizes[i % valueSizes.length] as number, text)
    assert.ok(store.applyPut({ ...putOf(`key ${1000 + i}`, ''), value, lease: BigInt(i % 2) }).ok)
  }
}

async function scene({ valueCacheBytes = 0, poolBytes = 256 * MiB, engine = new TestEngine() } = {}) {
  const fixture = await TestStore.open({ engine, valueCacheBytes })
  if (engine.rows.size === 0) overwriteAll(fixture, 'first')
  await fixture.flush()
  const { store } = fixture
  const backend = fakeMemberPort({
    range: (request, _call, control) => store.range(request, control),
    readTxn: (request, _call, control) => store.readTxn(request, control),
    rangeStream: (request, control) => store.rangeStream(request, { targetBytes: 2 * MiB, control }),
  })
  const { memory } = backend.resources
  memory.limitBytes = poolBytes
  const handlers = kvHandlers(backend)
  const start = (asked: RangeRequestInit = {}, address = '10.0.0.1'): ChunkedCall => {
    const call = new ChunkedCall(address)
    handlers.range(RangeRequest.create({ ...everything, ...asked }), call)
    return call
  }
  /** Starts a large response, and returns it with the response that a plain read gives. */
  const list = async (asked: RangeRequestInit = {}) => {
    const { kvs, more, count } = await store.range(RangeRequest.create({ ...everything, ...asked }))
    const call = start(asked)
    await call.answered
    return {
      chunks: defined(call.chunks, 'it is sent in chunks'),
      want: RangeResponse.decode(RangeResponse.encode({ kvs, more, count })),
    }
  }
  return { fixture, store, backend, memory, handlers, start, list }
}

async function nextChunk(
  chunks: ChunkedResponse<unknown>,
  codec: { encode(message: unknown): Buffer } = RangeResponse,
): Promise<Buffer | undefined> {
  await chunks.prepare?.()
  return encodeNextChunk(chunks, codec)
}

/** Merges the remaining chunks as a client would, and leaves out the header. */
async function receive<T extends object, Init>(
  codec: Codec<T, Init>,
  chunks: ChunkedResponse<unknown>,
  received: (Buffer | undefined)[] = [],
) {
  for (let chunk = await nextChunk(chunks, codec); chunk !== undefined; chunk = await nextChunk(chunks, codec))
    received.push(chunk)
  chunks.close()
  const bytes = Buffer.concat(received as Buffer[])
  assert.equal(bytes.length, chunks.bytes)
  return { ...codec.decode(bytes), header: undefined }
}

async function settle(): Promise<void> {
  for (let i = 0; i < 100; i++) await yieldToLoop()
}

for (const [name, asked] of Object.entries({
  'all keys': {},
  'a page': { limit: 200 },
  'a limit that equals the count': { limit: keys },
  'later keys': { key: 'key 1100' },
  'the past': { revision: 250 },
  'sorted keys': { sortOrder: 2, sortTarget: 3, limit: 250 },
  'descending keys': { sortOrder: 2 },
  'keys sorted by value': { sortOrder: 1, sortTarget: 4 },
  'filtered keys': { minModRevision: 20 },
})) {
  for (const [cached, valueCacheBytes] of Object.entries({ no: 0, some: 2_000_000, all: 20_000_000 })) {
    test(`a range over ${name}, with ${cached} values cached, equals the plain response despite later writes`, {
      skip: name !== 'all keys' && cached !== 'some' && fullFormOnly,
    }, async () => {
      const { fixture, memory, list } = await scene({ valueCacheBytes })
      const { chunks, want } = await list(asked as RangeRequestInit)
      const first = await nextChunk(chunks)
      overwriteAll(fixture, 'second')
      assert.deepEqual(await receive(RangeResponse, chunks, [first]), want)
      assert.equal(memory.usedBytes, 0)
    })
  }
}

test('a long list of keys without values, among many deleted keys, equals the plain response', async () => {
  const { store, list } = await scene()
  for (let i = 0; i < 20_000; i++) store.applyPut(putOf(`more ${100_000 + i}`, 'v'))
  for (let i = 5_000; i < 8_000; i++)
    store.applyDeleteRange({ key: `more ${100_000 + i}`, rangeEnd: '', prevKv: false })
  const { chunks, want } = await list({ keysOnly: true })
  assert.deepEqual([want.count, await receive(RangeResponse, chunks)], [17_300, want])
})

test('a long list of keys without values has the leases of its revision, despite earlier and later writes', async () => {
  const { fixture, store, memory, list } = await scene()
  const putEvery = (nth: number) => {
    // A negative ID takes ten bytes, which also lengthens the prefix of an item with such a key.
    const leases = [0n, 1n, -1n]
    for (let i = 0; i < 10_000; i += nth)
      store.applyPut({ ...putOf(`more ${i}`.padEnd(110), 'v'), lease: leases[store.revision % 3] as bigint })
    return fixture.flush()
  }
  await putEvery(1)
  const { revision } = store
  for (const asked of [
    {},
    { revision },
    { revision, limit: 9000, minModRevision: 20 },
    { revision, limit: 9000, sortOrder: 2, sortTarget: 3 },
  ] as const) {
    const { kvs } = await store.range(RangeRequest.create({ ...everything, ...asked }))
    const { chunks } = await list({ ...asked, keysOnly: true })
    const first = await nextChunk(chunks)
    await putEvery(4)
    const received = await receive(RangeResponse, chunks, [first])
    assert.deepEqual(
      received.kvs.map(({ lease }) => lease),
      kvs.map(({ lease }) => lease),
    )
    assert.equal(memory.usedBytes, 0)
  }
})

test('the encoded chunks of a list stay valid, and together equal the response that is encoded whole', async () => {
  const { store, backend, list } = await scene({ valueCacheBytes: 2_000_000 })
  const { chunks, want } = await list({ limit: 250 })
  const parts: Buffer[] = []
  for (let bytes = 0; bytes < chunks.bytes; bytes += parts.at(-1)?.length ?? 0) {
    await chunks.prepare?.()
    parts.push(defined(chunks.nextEncoded?.(), 'the list has another chunk'))
  }
  assert.equal(chunks.nextEncoded?.(), undefined)
  chunks.close()
  assert.ok(Buffer.concat(parts).equals(RangeResponse.encode({ ...want, header: header(backend, store.revision) })))
})

test('a row with another size than the key index expects fails the list', async () => {
  const { fixture, list } = await scene()
  const { chunks } = await list()
  const key = revisionKey(100, 0).toString('latin1')
  fixture.engine.rows.set(key, defined(fixture.engine.rows.get(key), 'the row exists').subarray(1))
  await assert.rejects(receive(RangeResponse, chunks), /a row of revision 100 has \d+ bytes, but the key index expects/)
  chunks.close()
})

test('a list includes a cached row that another program stored in a longer encoding', async () => {
  const { engine } = (await scene()).fixture
  const key = revisionKey(2, 0).toString('latin1')
  const emptyValueField = Buffer.of(0x2a, 0)
  engine.rows.set(key, Buffer.concat([defined(engine.rows.get(key), 'the row exists'), emptyValueField]))
  const { chunks, want } = await (await scene({ engine, valueCacheBytes: 20_000_000 })).list()
  const kvs = []
  for (let chunk = await nextChunk(chunks); chunk !== undefined; chunk = await nextChunk(chunks))
    kvs.push(...RangeResponse.decode(chunk).kvs)
  chunks.close()
  assert.deepEqual(kvs, want.kvs)
})

test('a get of a large value waits for memory before it reads the value', async () => {
  const { store, memory, start } = await scene({ poolBytes: 16 * MiB })
  const held = memory.reserve({ id: 'address:10.0.0.1', connection: {} }, 'responses', 16 * MiB)
  const call = start({ key: 'key 1008', rangeEnd: '' })
  await settle()
  assert.deepEqual([store.stats.cacheMisses, memory.waiting], [0, 1])
  held.release()
  await call.answered
  assert.deepEqual([call.failure, store.stats.cacheMisses, memory.usedBytes], [undefined, 1, 0])
})

test('a client that does not read causes only a few values to be read', async () => {
  const { store, memory, list } = await scene()
  const { chunks } = await list()
  const missesBefore = store.stats.cacheMisses
  await nextChunk(chunks)
  await settle()
  assert.ok(store.stats.cacheMisses - missesBefore < keys / 2)
  assert.ok(memory.usedBytes < 2 * MiB)
  chunks.close()
})

test('a compaction does not wait for a slow client if there is memory for the rest of its list', async () => {
  const { fixture, store, list } = await scene()
  const { chunks, want } = await list()
  overwriteAll(fixture, 'second')
  await defined(store.applyCompaction(store.revision).ok, 'it compacts').finished
  assert.deepEqual(await receive(RangeResponse, chunks), want)
})

test('without that memory, the compaction waits and the list still arrives whole', async () => {
  const { fixture, store, memory, list } = await scene({ poolBytes: 8 * MiB })
  const { chunks, want } = await list()
  const first = await nextChunk(chunks)
  overwriteAll(fixture, 'second')
  const { finished } = defined(store.applyCompaction(store.revision).ok, 'it compacts')
  while (chunks.blocks === undefined) await yieldToLoop()
  assert.deepEqual([chunks.blocks, store.stats.compactedRows], ['compaction', 0])
  assert.ok(memory.usedBytes < 2 * MiB)
  assert.deepEqual(await receive(RangeResponse, chunks, [first]), want)
  await finished
})

test('a store closes although a compaction waits for an unread list', async () => {
  const { fixture, store, list } = await scene({ poolBytes: 8 * MiB })
  const { chunks } = await list()
  overwriteAll(fixture, 'second')
  const { finished } = defined(store.applyCompaction(store.revision).ok, 'it compacts')
  while (chunks.blocks === undefined) await yieldToLoop()
  await store.close()
  await assert.rejects(finished)
  assert.equal(store.stats.compactedRows, 0)
  chunks.close()
})

test('a closed response releases its revision without reading the remaining values', async () => {
  const { store, list } = await scene()
  const { chunks } = await list()
  const missesBefore = store.stats.cacheMisses
  chunks.close()
  await store.state.pins.waitUntilUnpinned(store.revision + 1)
  assert.equal(store.stats.cacheMisses, missesBefore)
})

test('a failed read fails the response and releases its revision', async () => {
  const { fixture, store, list } = await scene()
  const { chunks } = await list()
  fixture.engine.delay = () => Promise.reject(new Error('the disk failed'))
  await assert.rejects(receive(RangeResponse, chunks), /the disk failed/)
  chunks.close()
  await store.state.pins.waitUntilUnpinned(store.revision + 1)
})

test('a range that is larger than the value cache evicts nothing from it', async () => {
  const { store, start } = await scene({ valueCacheBytes: 2_000_000 })
  const { cache, index } = store.state
  const cachedKeys = () =>
    Array.from({ length: keys }, (_, i) => cache.peek(index.find(`key ${1000 + i}`)) !== undefined)
  const before = cachedKeys()
  const call = start()
  await call.answered
  await receive(RangeResponse, defined(call.chunks, 'it is sent in chunks'))
  const after = cachedKeys()
  assert.ok(before.includes(true) && before.every((isCached, i) => !isCached || after[i]))
})

test('unread lists hold about one chunk each, and delay no other list of the same client', async () => {
  const { memory, start, list } = await scene({ poolBytes: 16 * MiB })
  const unread = Array.from({ length: 50 }, () => start())
  await Promise.all(unread.map(({ answered }) => answered))
  const { chunks, want } = await list()
  assert.deepEqual(await receive(RangeResponse, chunks), want)
  for (const call of unread) call.chunks?.close()
  assert.equal(memory.usedBytes, 0)
})

test("lists beyond a client's share wait, but its gets and another client's list do not", async () => {
  const { memory, start } = await scene({ poolBytes: 4 * MiB })
  const lists = Array.from({ length: 30 }, () => start())
  await settle()
  assert.deepEqual([memory.waiting, lists[0]?.chunks?.blocks], [10, 'requests'])
  const get = start({ key: 'key 1002', rangeEnd: '' })
  const other = start({}, '10.0.0.2')
  await Promise.all([get.answered, other.answered])
  other.chunks?.close()
  for (const call of lists) {
    await call.answered
    assert.ok(memory.usedBytes <= 4 * MiB)
    assert.equal((await receive(RangeResponse, defined(call.chunks, 'it is sent in chunks'))).count, keys)
  }
  assert.equal(memory.usedBytes, 0)
})

test('a list whose client has gone while it waits for memory reads nothing and holds nothing', async () => {
  const { store, memory, start } = await scene({ poolBytes: 16 * MiB })
  const held = memory.reserve({ id: 'address:10.0.0.1', connection: {} }, 'responses', 16 * MiB)
  const call = start()
  await settle()
  call.cancel()
  await store.state.pins.waitUntilUnpinned(store.revision + 1)
  await call.answered
  held.release()
  assert.deepEqual([store.stats.cacheMisses, memory.usedBytes, memory.waiting], [0, 0, 0])
})

test('unread sorted ranges and transactions hold no more values than a plain list', async () => {
  const { memory, handlers, start } = await scene({ poolBytes: 7 * MiB })
  const txn = new ChunkedCall('10.0.0.1')
  handlers.txn(TxnRequest.create({ success: [{ request: { case: 'requestRange', value: everything } }] }), txn)
  const calls = [txn, start({ sortTarget: 3, sortOrder: 2 }), start({ sortTarget: 4, sortOrder: 1 })]
  await Promise.all(calls.map(({ answered }) => answered))
  assert.ok(memory.usedBytes < MiB)
  const { responses } = await receive(TxnResponse, defined(txn.chunks, 'it is sent in chunks'))
  for (const { chunks } of calls) chunks?.close()
  assert.deepEqual([responses.length, memory.usedBytes], [1, 0])
})

test('a read that can never fit is rejected, unless it can be read while it is sent', async () => {
  const { memory, start } = await scene()
  memory.readBytesMax = 3 * MiB
  const sorted = start({ sortTarget: 4, sortOrder: 2 })
  const plain = start()
  await Promise.all([sorted.answered, plain.answered])
  assert.match(sorted.failure?.message ?? '', /for the memory of this member/)
  defined(plain.chunks, 'it is sent in chunks').close()
})

for (const asked of [{ limit: 1 }, { keysOnly: true }]) {
  test(`a range sorted by value, with ${JSON.stringify(asked)}, reserves all values that sorting loads`, async () => {
    const { store, memory, start } = await scene()
    memory.readBytesMax = 3 * MiB
    const call = start({ sortTarget: 4, sortOrder: 1, ...asked })
    await call.answered
    assert.match(call.failure?.message ?? '', /for the memory of this member/)
    assert.equal(store.stats.cacheMisses, 0)
  })
}

test('a response is charged for the cache segments that its values keep alive', async () => {
  const { backend, memory } = await scene()
  const kv = { key: 'k', createRevision: 2, modRevision: 2, version: 1, lease: 0n }
  const prevKvs = Array.from({ length: 200 }, () => ({
    ...kv,
    value: Buffer.allocUnsafeSlow(128 * 1024)
      .fill(1)
      .subarray(0, 10_000),
  }))
  const deleted = { revision: 9, deleted: 200, prevKvs }
  const call = new ChunkedCall('10.0.0.1')
  new LargeResponseSender(backend.resources).sendDeleteRange(call, deleted, deleted)
  assert.ok(memory.usedBytes >= 25 * MiB)
  const want = DeleteRangeResponse.decode(DeleteRangeResponse.encode(deleted))
  assert.deepEqual(await receive(DeleteRangeResponse, defined(call.chunks, 'it is sent in chunks')), want)
  assert.equal(memory.usedBytes, 0)
})

for (const sortTarget of [0, 3] as const) {
  test(`an unread streamed range with sort target ${sortTarget} holds one chunk and no pin`, async () => {
    const { store, memory, handlers } = await scene()
    const stream = new FakeStream<never, unknown>()
    stream.roomFor = 4
    handlers.rangeStream(RangeRequest.create({ ...everything, sortTarget }), stream)
    await settle()
    assert.deepEqual([stream.written.length, store.state.pins.size], [4, 0])
    assert.ok(memory.usedBytes > 0 && memory.usedBytes < MiB / 2)
    assert.ok(store.stats.cacheMisses < 70)
    stream.cancel()
    await settle()
    assert.equal(memory.usedBytes, 0)
  })
}
