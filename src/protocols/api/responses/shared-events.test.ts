import assert from 'node:assert/strict'
import test from 'node:test'
import { WatchResponse } from '../../../generated/etcdserverpb/watch.ts'
import { Event as Codec, EventType } from '../../../generated/mvccpb/kv.ts'
import type { Event } from '../../../state/mvcc/types/key-value.ts'
import { encodeEventList, toSharedEvents } from './shared-events.ts'

function eventOf(key: string): Event {
  const kv = { key, createRevision: 2, modRevision: 3, version: 2, value: Buffer.from(`of ${key}`), lease: 7n }
  return { type: 'put', kv, prevKv: { ...kv, modRevision: 2, version: 1 } }
}

test('an event is encoded once for its second watcher and then reused in any message', () => {
  const [a, b, c] = [eventOf('a'), eventOf('b'), eventOf('c')]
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
