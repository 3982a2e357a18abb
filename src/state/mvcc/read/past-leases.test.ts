import assert from 'node:assert/strict'
import { test } from 'node:test'
import { putOf, rangeOf, TestStore } from '../../../../test/support/fixtures/store.ts'
import { decodeKeyRow, keyRowBytes } from '../types/row.ts'

test('a keys-only range reads only the rows of keys that have changed since its revision, a few at a time', async (t) => {
  const fixture = await TestStore.open({ valueCacheBytes: 0 })
  const { store, engine } = fixture
  for (const key of 'abcde') store.applyPut({ ...putOf(key, 'v'.repeat(200_000)), lease: 1n })
  const { revision } = store
  for (const key of 'abc') store.applyPut({ ...putOf(key, 'v'), lease: 2n })
  await fixture.flush()
  const { mock } = t.mock.method(engine, 'getMany')
  const read = async (options: Parameters<typeof rangeOf>[0]) => {
    mock.resetCalls()
    const { kvs } = await store.range(rangeOf({ keysOnly: true, ...options }))
    return { leases: kvs.map(({ lease }) => lease), rows: mock.calls.map((call) => call.arguments[0].length) }
  }
  assert.deepEqual(await read({}), { leases: [2n, 2n, 2n, 1n, 1n], rows: [] })
  assert.deepEqual(await read({ revision }), { leases: [1n, 1n, 1n, 1n, 1n], rows: [2, 1] })
  assert.deepEqual(await read({ revision, limit: 1 }), { leases: [1n], rows: [1] })

  for await (const { deferred } of store.rangeStream(rangeOf({ keysOnly: true, revision }), { targetBytes: 1000 })) {
    const announcedBytes = deferred?.rows.lists[0]?.encodedBytes
    const rows = (await deferred?.rows.nextBatch(1)?.read()) ?? []
    assert.deepEqual(
      rows.map((row) => decodeKeyRow(row).lease),
      [1n, 1n, 1n, 1n, 1n],
    )
    assert.equal(
      announcedBytes,
      rows.reduce((sum, row) => sum + keyRowBytes(row), 0),
    )
    deferred?.close()
  }
})
