import assert from 'node:assert/strict'
import { test } from 'node:test'
import { putOf, rangeOf, TestStore } from '../../../../test/support/fixtures/store.ts'

test('a full value cache admits a value on its second read from disk', async () => {
  const fixture = await TestStore.open({ valueCacheBytes: 64 << 10 })
  const { store } = fixture
  for (let i = 0; i < 500; i++) store.applyPut(putOf(`key ${i}`, 'x'.repeat(1000)))
  await fixture.flush()
  const missesPerRead: number[] = []
  for (let read = 0; read < 4; read++) {
    const before = store.stats.cacheMisses
    const { kvs } = await store.range(rangeOf({ key: 'key 0', rangeEnd: '' }))
    assert.equal(kvs[0]?.value.length, 1000)
    missesPerRead.push(store.stats.cacheMisses - before)
  }
  assert.deepEqual(missesPerRead, [1, 1, 0, 0])
})

test('values whose reads are further apart than the cache holds evict nothing', async () => {
  const fixture = await TestStore.open({ valueCacheBytes: 64 << 10 })
  const { store } = fixture
  for (let i = 0; i < 500; i++) store.applyPut(putOf(`key ${i}`, 'x'.repeat(1000)))
  await fixture.flush()
  const get = (i: number) => store.range(rangeOf({ key: `key ${i}`, rangeEnd: '' }))
  for (let read = 0; read < 600; read++) await get(read % 200)
  const before = store.stats.cacheMisses
  await get(499)
  assert.equal(store.stats.cacheMisses, before)
})
