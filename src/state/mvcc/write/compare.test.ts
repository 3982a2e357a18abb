import assert from 'node:assert/strict'
import { test } from 'node:test'
import { putOf, TestStore } from '../../../../test/support/fixtures/store.ts'
import { CompareResult, CompareTarget } from '../types/requests.ts'

test('a value compare over a range loads large rows a few at a time, until one differs', async () => {
  const fixture = await TestStore.open({ valueCacheBytes: 0 })
  const { store } = fixture
  for (let i = 0; i < 10; i++) store.applyPut(putOf(`k${i}`, String(i).repeat(300_000)))
  await fixture.flush()
  const targetUnion = { case: 'value', value: Buffer.from('5') } as const
  const compare = [{ key: 'k', rangeEnd: 'l', result: CompareResult.Less, target: CompareTarget.Value, targetUnion }]
  const loads: number[] = []
  let outcome = store.applyTxn({ compare, success: [], failure: [] })
  for (; outcome.pause !== undefined; outcome = outcome.pause.resume()) {
    loads.push(outcome.pause.rows.length)
    await store.prepare(outcome.pause)
  }
  assert.deepEqual([loads, outcome.ok?.succeeded], [[2, 2, 2], false])
})
