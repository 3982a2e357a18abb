import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { FakeCall, fakeMemberPort } from '../../../../test/support/fakes/api.ts'
import { putOf, rangeOf, TestStore } from '../../../../test/support/fixtures/store.ts'
import { RangeResponse } from '../../../generated/etcdserverpb/kv.ts'
import { resultKeyHeapBytes } from '../../../state/mvcc/read/range-size.ts'
import { decodeKeyRow } from '../../../state/mvcc/types/row.ts'
import { ClientRead } from './client-read.ts'
import { Transfer } from './transfer.ts'

const MiB = 1024 * 1024
const valueBytes = 102_000

/** Starts the transfer of 39 of 40 keys. A chunk has three keys while memory is plentiful, and otherwise one. */
async function scene({ hasMemory = true, isOnDisk = false } = {}) {
  const fixture = await TestStore.open({ valueCacheBytes: 0 })
  const { store } = fixture
  const keys = Array.from({ length: 40 }, (_, i) => `key ${10 + i}`)
  for (const key of keys) store.applyPut(putOf(key, key.repeat(valueBytes / key.length)))
  if (isOnDisk) await fixture.flush()
  const { resources } = fakeMemberPort()
  const { memory, scheduler } = resources
  memory.limitBytes = hasMemory ? 64 * MiB : MiB
  const read = new ClientRead(resources, Object.assign(new FakeCall(), { replyInChunks: () => undefined }))
  const { deferred: plan, more } = await store.range(rangeOf({ key: 'k', rangeEnd: 'l', limit: 39 }), read)
  assert.ok(plan !== undefined && more)
  const encoded = { chunks: 0 }
  const transfer = new Transfer(plan, read, (rows) => {
    encoded.chunks++
    return rows.map(decodeKeyRow)
  })
  plan.onBlockingCompaction = () => void transfer.bufferRemainingChunks()
  const received = { keys: [] as string[], bytes: 0 }
  const readUpTo = async (count: number): Promise<void> => {
    while (received.keys.length < count) {
      const kvs = await transfer.next()
      await setImmediate()
      received.bytes += RangeResponse.size({ kvs })
      for (const { key, value } of kvs) {
        assert.ok(value.toString() === key.repeat(valueBytes / key.length), key)
        received.keys.push(key)
      }
    }
  }
  const waitForPins = () => store.state.pins.waitUntilUnpinned(store.revision + 1)
  const expected = { keys: keys.slice(0, 39), bytes: plan.rows.lists[0]?.encodedBytes ?? 0 }
  return { fixture, store, memory, scheduler, read, transfer, encoded, expected, received, readUpTo, waitForPins }
}

test('a deferred range returns the announced keys and bytes of its revision, and then releases its pin', async () => {
  const { store, expected, received, readUpTo } = await scene()
  store.applyPut(putOf('key 45', 'newer'))
  await readUpTo(expected.keys.length)
  assert.deepEqual([received, store.state.pins.size], [expected, 0])
})

test("values in memory are not read ahead, and are encoded only in the client's turn", async () => {
  const { scheduler, encoded, readUpTo } = await scene()
  const reading = readUpTo(1)
  assert.deepEqual([encoded.chunks, scheduler.waiting], [0, 1])
  await reading
  assert.equal(encoded.chunks, 1)
})

test('a range that is found in one step is scanned again only if memory is short', async () => {
  for (const hasMemory of [true, false]) {
    const { store, expected, readUpTo } = await scene({ hasMemory })
    await readUpTo(expected.keys.length)
    assert.equal(store.state.index.keysScanned, hasMemory ? 40 : 80)
  }
})

test('values on disk are read ahead, and charged until the transfer is closed', async () => {
  const { store, memory, read, transfer, readUpTo } = await scene({ isOnDisk: true })
  await readUpTo(1)
  assert.equal(store.stats.cacheMisses, 15)
  assert.ok(memory.usedBytes > 12 * valueBytes)
  transfer.close()
  assert.equal(memory.usedBytes, read.reservedBytes)
})

test('while memory is short, chunks are small and nothing is read ahead', async () => {
  const { store, readUpTo } = await scene({ isOnDisk: true, hasMemory: false })
  await readUpTo(1)
  assert.equal(store.stats.cacheMisses, 1)
})

test("another client's uploads make chunks small only when they fill the pool", async () => {
  const { memory, transfer } = await scene()
  const uploads = memory.reserve({ id: 'address:10.0.0.2', connection: {} }, 'uploads', memory.limitBytes / 2)
  assert.equal((await transfer.next()).length, 3)
  uploads.resize(memory.limitBytes)
  assert.equal((await transfer.next()).length, 1)
})

test('chunks for JSON are always small', async () => {
  const { transfer } = await scene()
  assert.deepEqual([(await transfer.next('json')).length, (await transfer.next()).length], [1, 3])
})

test('a closed transfer keeps its pin until the reads in flight are complete', async () => {
  const { fixture, store, transfer } = await scene({ isOnDisk: true })
  const reads: (() => void)[] = []
  fixture.engine.delay = () => new Promise<void>((resolve) => reads.push(resolve))
  const rejected = assert.rejects(transfer.next(), { reason: 'Canceled' })
  while (reads.length === 0) await setImmediate()
  transfer.close()
  assert.equal(store.state.pins.size, 1)
  for (const complete of reads) complete()
  await rejected
  assert.equal(store.state.pins.size, 0)
})

test('for a waiting compaction, the range reserves only its remaining values and reads them at once', async () => {
  const { memory, expected, received, readUpTo, waitForPins } = await scene()
  await readUpTo(8)
  await waitForPins()
  assert.equal(memory.usedBytes, expected.bytes - received.bytes + (40 - received.keys.length) * resultKeyHeapBytes)
  await readUpTo(expected.keys.length)
  assert.deepEqual(received, expected)
})

test('without memory, the range blocks the compaction until it is closed', async () => {
  const { store, transfer, readUpTo, waitForPins } = await scene({ hasMemory: false })
  const unpinned = waitForPins()
  await readUpTo(1)
  assert.deepEqual([transfer.blocks, store.state.pins.size], ['compaction', 1])
  store.state.pins.isSpaceShort = true
  assert.equal(transfer.blocks, 'requests')
  transfer.close()
  await unpinned
  assert.equal(transfer.blocks, undefined)
})

test("a list gets half the share of another client's work", async () => {
  const { scheduler, expected, readUpTo } = await scene()
  const other = { id: 'address:10.0.0.2', connection: {} }
  const jobBytes = 16 * 1024
  const jobs = 1000
  for (let i = 0; i < jobs; i++) scheduler.schedule(other, () => jobBytes)
  await readUpTo(expected.keys.length)
  assert.equal(Math.round(((jobs - scheduler.waiting) * jobBytes) / expected.bytes), 2)
})
