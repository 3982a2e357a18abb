import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { type MessageType, newMessage } from '../../../consensus/raft/message.ts'
import { RaftMessage } from '../../../generated/keelson/peer.ts'
import { DecodeError } from '../../../generated/runtime/codec.ts'
import { peerCodec } from './peer-codec.ts'

const kinds: readonly MessageType[] = [
  'MsgApp',
  'MsgAppResp',
  'MsgHeartbeat',
  'MsgHeartbeatResp',
  'MsgVote',
  'MsgVoteResp',
  'MsgPreVote',
  'MsgPreVoteResp',
  'MsgSnap',
  'MsgProp',
  'MsgFastProp',
  'MsgFastVote',
  'MsgFastOffer',
  'MsgReadIndex',
  'MsgReadIndexResp',
  'MsgTransferLeader',
  'MsgTimeoutNow',
]

const id = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n })
const count = fc.maxSafeNat()
const bytes = fc.uint8Array({ maxLength: 40 }).map((array) => Buffer.from(array))
const plain = { noNullPrototype: true } as const
const entry = fc.record(
  {
    term: count,
    index: count,
    type: fc.constantFrom('normal' as const, 'confChange' as const, 'confChangeV2' as const),
    data: bytes,
  },
  plain,
)
const marked = fc
  .tuple(entry, fc.constantFrom('fast' as const, 'recovered' as const))
  .map(([plainEntry, mark]) => ({ ...plainEntry, type: 'normal' as const, mark }))
const latin1 = bytes.map((buffer) => buffer.toString('latin1'))
const confState = fc.record(
  {
    voters: fc.array(id, { maxLength: 5 }),
    learners: fc.array(id, { maxLength: 2 }),
    votersOutgoing: fc.array(id, { maxLength: 2 }),
    learnersNext: fc.array(id, { maxLength: 2 }),
    autoLeave: fc.boolean(),
  },
  plain,
)
const message = fc
  .record({
    type: fc.constantFrom(...kinds),
    to: id,
    from: id,
    term: count,
    logTerm: count,
    index: count,
    entries: fc.array(fc.oneof(entry, marked), { maxLength: 5 }),
    commit: count,
    stored: count,
    listeners: fc.array(id, { maxLength: 3 }),
    snapshot: fc.option(fc.record({ index: count, term: count, confState, data: bytes }, plain), { nil: undefined }),
    reject: fc.boolean(),
    rejectHint: count,
    context: latin1,
    fast: fc.boolean(),
    votes: fc.array(fc.record({ index: count, id: latin1 }, plain), { maxLength: 2 }),
    slots: fc.array(fc.record({ term: count, index: count, decided: fc.boolean(), data: bytes }, plain), {
      maxLength: 2,
    }),
  })
  .map(newMessage)

test('a message round-trips regardless of the bytes around it', async () => {
  await fc.assert(
    fc.property(message, fc.nat(20), fc.nat(20), (sent, before, behind) => {
      const encoded = peerCodec.encode(sent, before)
      const buffer = Buffer.concat([encoded, Buffer.alloc(behind, 0xff)])
      assert.deepEqual(peerCodec.decode(buffer, before, encoded.length), sent)
    }),
    { numRuns: 500 },
  )
})

test('a heartbeat and an acknowledgement are small', () => {
  const ids = { to: 2n ** 63n, from: 2n ** 64n - 1n, term: 7 }
  assert.ok(peerCodec.encode(newMessage({ type: 'MsgHeartbeat', ...ids, commit: 1_000_000 })).length < 32)
  assert.ok(peerCodec.encode(newMessage({ type: 'MsgAppResp', ...ids, index: 1_000_000 })).length < 32)
})

test('unknown message types and invalid configurations are rejected', () => {
  const rows = [
    RaftMessage.encode({ to: 1n }),
    RaftMessage.encode({ type: 99 as 1 }),
    RaftMessage.encode({ type: 1, entries: [{ type: 9 as 1 }] }),
    RaftMessage.encode({ type: 9, snapshot: { index: 1 } }),
  ]
  for (const row of rows) assert.throws(() => peerCodec.decode(row, 0, row.length), DecodeError)
})
