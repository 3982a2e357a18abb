/** A view of a freed Buffer must fail on every way to the log, the engine, a peer or a client, and an empty value on none. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { allocateFreeable, freeBuffer } from '../../src/base/free-buffer.ts'
import { Slab } from '../../src/base/slab.ts'
import { Compare, PutRequest, RangeResponse } from '../../src/generated/etcdserverpb/kv.ts'
import { RaftMessage } from '../../src/generated/keelson/peer.ts'
import { isFreed } from '../../src/generated/runtime/codec.ts'
import { writeChunks } from '../../src/platform/io/socket-buffers.ts'
import { encodeEventList } from '../../src/protocols/api/responses/shared-events.ts'
import type { Stream } from '../../src/protocols/rpc/http2/stream.ts'
import { peerStreamCodec } from '../../src/server/member/peers/peer-stream-codec.ts'
import { CompareTarget } from '../../src/state/mvcc/types/requests.ts'
import { decodeRow, packRow, writeKeyRow } from '../../src/state/mvcc/types/row.ts'
import { RowCounter } from '../../src/storage/engine/applied.ts'
import { WriteBehind } from '../../src/storage/engine/write-behind.ts'
import { putEntry } from '../../src/storage/wal/record.ts'
import { putOf, TestEngine, TestStore } from '../support/fixtures/store.ts'
import { forgottenView, ManualSocket } from '../support/freed-buffers.ts'
import { RawConnection } from '../support/rpc/raw-connection.ts'

test('only a large Buffer that has its memory to itself is freed', () => {
  const large = allocateFreeable(8_192)
  const small = Buffer.alloc(8_191)
  const shared = Buffer.alloc(20_000)
  for (const bytes of [large, small, shared.subarray(1)]) freeBuffer(bytes)
  assert.deepEqual([large, small, shared].map(isFreed), [true, false, false])
})

const kvOf = (value: Buffer) => ({ key: 'k', createRevision: 2, modRevision: 2, version: 1, value, lease: 0n })
const applied = { index: 1, term: 1, confState: Buffer.from('c'), rows: new RowCounter().toRowCounts() }
const ways: Record<string, (bytes: Buffer) => unknown> = {
  'a command': (value) => PutRequest.encode({ key: 'k', value }),
  'a compared value': (value) => Compare.encode({ targetUnion: { case: 'value', value } }),
  'a log record': (data) => putEntry(Buffer.alloc(100), 0, 0, { term: 1, index: 1, type: 'normal', data }),
  'a peer message': (data) => RaftMessage.encode({ entries: [{ data }] }),
  'a new row': (value) => packRow(new Slab(), 'k', 2, 2, 0, 1, value, 0n),
  'a row that is read': (row) => decodeRow(row),
  'a write to the engine': (value) => {
    const writeBehind = new WriteBehind(new TestEngine(), 0)
    writeBehind.push({ ops: [{ key: Buffer.from('k'), value }], applied })
    return writeBehind.drain()
  },
  'a response': (value) => RangeResponse.encodeInto({ kvs: [kvOf(value)] }, Buffer.alloc(100), 0),
  'a response in JSON': (value) => RangeResponse.toJson({ kvs: [kvOf(value)] }),
  'a value in a large list': (value) => writeKeyRow(Buffer.alloc(100), 0, kvOf(value)),
  'a row in a large list': (row) => writeKeyRow(Buffer.alloc(100), 0, row),
  'a large event': (value) => encodeEventList([{ type: 'put', kv: kvOf(Buffer.alloc(20_000)), prevKv: kvOf(value) }]),
  'a packet between regions': (bytes) => peerStreamCodec.encode({ type: 'parcel', bytes }, 0),
  'a comparison in the store': async (value) => {
    const { store } = await TestStore.open()
    store.applyPut(putOf('k', ''))
    const compare = Compare.create({ key: 'k', target: CompareTarget.Value, targetUnion: { case: 'value', value } })
    return store.applyTxn({ compare: [compare], success: [], failure: [] })
  },
  'a write to a socket': (bytes) => writeChunks(new ManualSocket(), [bytes], []),
  'an HTTP/2 body': (bytes) => new RawConnection([]).connection.sender.body({} as Stream, bytes),
}

for (const [name, use] of Object.entries(ways)) {
  test(`${name} rejects a view of a freed Buffer, and accepts an empty one`, async () => {
    await assert.rejects(async () => use(forgottenView()), /freed|detached/)
    await use(Buffer.alloc(20_000).subarray(0, 0))
  })
}
