import assert from 'node:assert/strict'
import test from 'node:test'
import * as fc from 'fast-check'
import { WatchResponse } from '../../../generated/etcdserverpb/watch.ts'
import { Event as Codec, EventType } from '../../../generated/mvccpb/kv.ts'
import type { Event } from '../../../state/mvcc/types/key-value.ts'
import { encodeEventList, toSharedEvents } from './shared-events.ts'

function eventOf(key: string): Event {
  const kv = { key, createRevision: 2, modRevision: 3, version: 2, value: Buffer.from(`of ${key}`), lease: 7n }
  return { type: 'put', kv, prevKv: { ...kv, modRevision: 2, version: 1 } }
}

test('an event is encoded once for its second watcher and then reused in any message', () => {
  const a = eventOf('a')
  const b = eventOf('b')
  const c = eventOf('c')
  const [first] = toSharedEvents([a, b])
  assert.equal(first?.encoded, undefined, 'one watcher: the message encodes it')
  const [, second] = toSharedEvents([c, a])
  assert.ok(second?.encoded !== undefined)
  assert.deepEqual(second.encoded, Codec.encode(first ?? {}))
  assert.deepEqual(Codec.decode(second.encoded).kv, a.kv)
  assert.equal(toSharedEvents([a])[0], second)
})

test('a delete keeps its type, and an empty list stays empty', () => {
  assert.equal(toSharedEvents([{ ...eventOf('a'), type: 'delete' }])[0]?.type, EventType.DELETE)
  assert.deepEqual(toSharedEvents([]), [])
})

test('an encoded list has each event once and in order, and shares its large events with other lists', () => {
  const large = { ...eventOf('large'), kv: { ...eventOf('large').kv, value: Buffer.alloc(32 * 1024) } }
  const events = [eventOf('a'), eventOf('b'), large, eventOf('c')]
  const parts = encodeEventList(events)
  assert.deepEqual(
    WatchResponse.decode(Buffer.concat(parts)).events.map(({ kv }) => kv?.key),
    ['a', 'b', 'large', 'c'],
  )
  assert.equal(encodeEventList(events), parts)
  assert.equal(encodeEventList([large])[0], parts[1])
})

test('a list has the bytes of the codec, for any sizes, leases and types', async () => {
  const value = fc.constantFrom(0, 1, 8_191, 8_192, 16_384, 40_000).map((bytes) => Buffer.alloc(bytes, 'v'))
  const revision = fc.constantFrom(0, 1, 2 ** 40)
  const fields = { createRevision: revision, modRevision: revision, version: revision }
  const kv = fc.record({ key: fc.string({ minLength: 1 }), ...fields, value, lease: fc.constantFrom(0n, 7n, -1n) })
  const event = fc.record({ type: fc.constantFrom('put', 'delete'), kv, prevKv: fc.option(kv, { nil: undefined }) })
  await fc.assert(
    fc.property(fc.array(event, { maxLength: 4 }), (events) => {
      const expected = WatchResponse.encode({ events: toSharedEvents(events) })
      assert.ok(Buffer.concat(encodeEventList(events)).equals(expected))
    }),
  )
})

test('a large value is sent by reference, unless it would keep a much larger Buffer alive', () => {
  const own = Buffer.alloc(20_000)
  const frame = Buffer.alloc(1_000_000)
  const { kv } = eventOf('a')
  const parts = encodeEventList([
    { type: 'put', kv: { ...kv, value: own }, prevKv: { ...kv, value: frame.subarray(0, 20_000) } },
  ])
  assert.ok(parts.includes(own))
  assert.ok(parts.every(({ buffer }) => buffer !== frame.buffer))
})
