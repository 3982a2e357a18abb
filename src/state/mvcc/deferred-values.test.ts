import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { putOf, rangeOf, TestStore } from '../../../test/support/fixtures/store.ts'
import { RangeResponse } from '../../generated/etcdserverpb/kv.ts'
import { resultKeyHeapBytes } from './range-size.ts'

/** Starts a deferred read of 39 of 40 keys, which takes ten batches. */
async function scene({ hasMemory = true } = {}) {
  const { store } = await TestStore.open()
  const keys = Array.from({ length: 40 }, (_, i) => `key ${10 + i}`)
  for (const key of keys) store.applyPut(putOf(key, key.repeat(17_000)))
  const resizes: number[] = []
  const { deferred, more } = await store.range(rangeOf({ key: 'k', rangeEnd: 'l', limit: 39 }), {
    mayDefer: true,
    maySendWhole: () => false,
    isPlentiful: () => true,
    mayReturnInline: () => false,
    turn: async () => {},
    reserve: async () => {},
    hold: () => {},
    tryResize: (bytes) => {
      resizes.push(bytes)
      return hasMemory
    },
  })
  assert.ok(deferred !== undefined && more)
  const received = { keys: [] as string[], bytes: 0 }
  const readUpTo = async (count: number): Promise<void> => {
    while (received.keys.length < count) {
      const { buffer, sizes } = await deferred.next()
      // Reading ahead must not overwrite the batch that is being sent.
      await setImmediate()
      const bytes = sizes.reduce((sum, size) => sum + size)
      received.bytes += bytes
      for (const { key, value } of RangeResponse.decode(buffer.subarray(0, bytes)).kvs) {
        assert.ok(value.toString() === key.repeat(17_000), key)
        received.keys.push(key)
      }
    }
  }
  const waitForPins = () => store.state.pins.waitUntilUnpinned(store.revision + 1)
  return { store, deferred, expected: keys.slice(0, 39), received, resizes, readUpTo, waitForPins }
}

test('a deferred range returns the announced keys and bytes of its revision, and then releases its pin', async () => {
  const { store, deferred, expected, received, readUpTo } = await scene()
  store.applyPut(putOf('key 45', 'newer'))
  await readUpTo(expected.length)
  assert.deepEqual([received, store.state.pins.size], [{ keys: expected, bytes: deferred.lists[0]?.encodedBytes }, 0])
})

test('values in memory are not read ahead, so the batches share one buffer', async () => {
  const { deferred } = await scene()
  const first = await deferred.next()
  await setImmediate()
  assert.ok((await deferred.next()).buffer === first.buffer)
  deferred.close()
})

test('for a waiting compaction, the range reserves only its remaining values and reads them at once', async () => {
  const { deferred, expected, received, resizes, readUpTo, waitForPins } = await scene()
  await readUpTo(8)
  await waitForPins()
  assert.deepEqual(resizes, [
    (deferred.lists[0]?.encodedBytes ?? 0) - received.bytes + (40 - received.keys.length) * resultKeyHeapBytes,
  ])
  await readUpTo(expected.length)
  assert.deepEqual(received.keys, expected)
})

test('without memory, the range blocks the compaction until it is closed', async () => {
  const { store, deferred, readUpTo, waitForPins } = await scene({ hasMemory: false })
  const unpinned = waitForPins()
  await readUpTo(1)
  assert.deepEqual([deferred.blocksCompaction, store.state.pins.size], [true, 1])
  deferred.close()
  await unpinned
  assert.equal(deferred.blocksCompaction, false)
})
