import assert from 'node:assert/strict'
import test from 'node:test'
import { FakeCall, FakeStream, fakeMemberPort } from '../../../test/support/fakes/api.ts'
import { TestStore } from '../../../test/support/fixtures/store.ts'
import {
  DeleteRangeResponse,
  RangeRequest,
  type RangeRequestInit,
  RangeResponse,
  type RangeResponseInit,
  TxnResponse,
} from '../../generated/etcdserverpb/kv.ts'
import type { Codec } from '../../generated/runtime/codec.ts'
import type { KeyValue } from '../../state/mvcc/key-value.ts'
import { LargeResponseSender } from './large-responses.ts'
import { SizeClass } from './response-size.ts'
import type { ChunkedResponse } from './service.ts'

const valueBytes = 50_000
const keys = 60

/** Opens a 3 MB store and a `LargeResponseSender` that reads from it. */
async function opened(reservedBytesMax: number): Promise<{ store: TestStore['store']; answers: LargeResponseSender }> {
  const { store } = await TestStore.open({ valueCacheBytes: 2 * keys * valueBytes })
  for (let i = 0; i < keys; i++) put(store, i, 'before')
  const rangeStream = (request: RangeRequest) => store.rangeStream(request, { targetBytes: 4 * valueBytes })
  return { store, answers: new LargeResponseSender(fakeMemberPort({ rangeStream }), reservedBytesMax) }
}

function put(store: TestStore['store'], i: number, text: string): void {
  const options = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false }
  store.applyPut({ key: `key ${100 + (i % keys)}`, value: Buffer.alloc(valueBytes, text), ...options })
}

/** A call that receives its response in chunks. */
class PartedCall extends FakeCall {
  parts: ChunkedResponse<unknown> | undefined

  replyInChunks(parts: ChunkedResponse<unknown>): void {
    this.parts = parts
  }
}

function partsOf(reply: (call: PartedCall) => void, connection: object = {}): ChunkedResponse<unknown> {
  const call = callOver(connection)
  reply(call)
  assert.ok(call.parts !== undefined)
  return call.parts
}

async function range(
  { store, answers }: Awaited<ReturnType<typeof opened>>,
  asked: RangeRequestInit = {},
  connection: object = {},
): Promise<{ whole: RangeResponseInit; parts: ChunkedResponse<unknown> }> {
  const request = RangeRequest.create({ key: '\0', rangeEnd: '\0', ...asked })
  const read = await store.range(request)
  const whole = { header: { revision: read.revision }, kvs: read.kvs, more: read.more, count: read.count }
  return { whole, parts: partsOf((call) => answers.sendRange(call, request, read, whole), connection) }
}

/** Reads and merges all chunks as a client would. `between` runs after each chunk. */
async function take<Init>(
  codec: Codec<unknown, Init>,
  answer: ChunkedResponse<unknown>,
  between: () => void = () => undefined,
): Promise<unknown> {
  const pieces: Buffer[] = []
  for (;;) {
    const part = await answer.next()
    if (part === undefined) break
    pieces.push(codec.encode(part as Init))
    between()
  }
  answer.close()
  assert.ok(pieces.length > 5, `${pieces.length} parts`)
  const bytes = Buffer.concat(pieces)
  assert.equal(bytes.length, answer.bytes)
  return codec.decode(bytes)
}

const ranges: readonly { readonly is: string; readonly asked: RangeRequestInit }[] = [
  { is: 'all keys', asked: {} },
  { is: 'with a limit', asked: { limit: 50 } },
  { is: 'from a key on', asked: { key: 'key 110' } },
  { is: 'at an old revision', asked: { revision: 1 + keys } },
  { is: 'sorted', asked: { sortOrder: 2, sortTarget: 3 } },
]
for (const { is, asked } of ranges) {
  for (const reservedBytesMax of [0, 2 ** 30]) {
    const how = reservedBytesMax === 0 ? 'read again as it is sent' : 'held'
    test(`a large range, ${is}, ${how}: its chunks equal the full response despite concurrent writes`, async () => {
      const source = await opened(reservedBytesMax)
      put(source.store, 0, 'later')
      const { whole, parts } = await range(source, asked)
      const want = RangeResponse.decode(RangeResponse.encode(whole))
      let i = 0
      const write = (): void => put(source.store, i++ * 7, 'after')
      assert.deepEqual(await take(RangeResponse, parts, write), want)
      assert.equal(source.answers.reservedBytes, 0)
    })
  }
}

test('at the memory limit, the oldest ranges are evicted and still complete', async () => {
  const answerBytes = keys * (valueBytes + 300)
  const source = await opened(2 * answerBytes)
  const all = []
  for (let i = 0; i < 5; i++) all.push(await range(source))
  await all[0]?.parts.next()
  assert.ok(source.answers.reservedBytes > answerBytes && source.answers.reservedBytes <= 2 * answerBytes)
  for (const { parts } of all.slice(1)) await take(RangeResponse, parts)
  all[0]?.parts.close()
  assert.equal(source.answers.reservedBytes, 0)
})

/** A call on the given connection. */
function callOver(connection: object): PartedCall {
  return Object.assign(new PartedCall(), { connection })
}

test("responses that cannot be reread stay buffered and delay only the same client's similar requests", async () => {
  const source = await opened(keys * valueBytes)
  const began: string[] = []
  const [one, other] = [{}, {}]
  const begin = (connection: object, name: string, expected: SizeClass = SizeClass.Unbounded): void => {
    source.answers.whenMemoryAvailable(
      callOver(connection),
      undefined,
      () => expected,
      () => began.push(name),
    )
  }
  begin(one, 'first')
  const sorted = await range(source, { sortOrder: 2 }, one)
  begin(one, 'second')
  begin(one, 'third')
  begin(one, 'a value', SizeClass.Bounded)
  begin(other, 'another client')
  assert.deepEqual(began, ['first', 'a value', 'another client'])
  const plain = await range(source, {}, one)
  await take(RangeResponse, plain.parts)
  assert.deepEqual(began.slice(3), [])
  await take(RangeResponse, sorted.parts)
  assert.deepEqual(began.slice(3), ['second', 'third'])
})

test("unread streamed ranges delay only the same client's next ranges", async () => {
  const { answers } = await opened(32 * 1024 * 1024)
  const began: FakeStream<unknown, unknown>[] = []
  const begin = (connection: object): void => {
    const stream = Object.assign(new FakeStream(), { connection })
    answers.startStream(stream, () => began.push(stream))
  }
  const [one, other] = [{}, {}]
  for (let i = 0; i < 100; i++) begin(one)
  assert.equal(began.length, 16, 'two megabytes each')
  begin(other)
  assert.equal(began.length, 17)
  began[0]?.end()
  began[1]?.end()
  assert.equal(began.length, 18)
})

test('an evicted range fails if its revision is compacted', async () => {
  const source = await opened(0)
  const { parts } = await range(source)
  await parts.next()
  put(source.store, 0, 'later')
  source.store.applyCompaction(source.store.revision)
  await assert.rejects(async () => {
    while ((await parts.next()) !== undefined);
  }, /compacted/)
  parts.close()
})

test('large delete and transaction responses are also sent in chunks', async () => {
  const source = await opened(2 ** 30)
  const { kvs } = await source.store.range(RangeRequest.create({ key: '\0', rangeEnd: '\0' }))
  const deleted = { revision: 9, deleted: keys, prevKvs: kvs }
  const want = DeleteRangeResponse.decode(DeleteRangeResponse.encode(deleted))
  const parts = partsOf((call) => source.answers.sendDeleteRange(call, deleted, deleted))
  assert.deepEqual(await take(DeleteRangeResponse, parts), want)
  const range = (kv: KeyValue) =>
    ({ case: 'responseRange', value: { revision: 9, kvs: [kv], more: false, count: 1 } }) as const
  const result = { revision: 9, succeeded: true, responses: kvs.map(range) }
  const response = { succeeded: true, responses: result.responses.map((one) => ({ response: one })) }
  const wanted = TxnResponse.decode(TxnResponse.encode(response))
  const txnParts = partsOf((call) => source.answers.sendTxn(call, result, response))
  assert.deepEqual(await take(TxnResponse, txnParts), wanted)
})
