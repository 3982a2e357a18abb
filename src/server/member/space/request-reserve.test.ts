import assert from 'node:assert/strict'
import { test } from 'node:test'
import { deleteHeapBytes } from '../state/request-memory.ts'
import { MemoryBudget } from './memory-budget.ts'
import { findMemoryCapacity } from './request-reserve.ts'

const MiB = 1024 * 1024
const budget = new MemoryBudget({ heapBytes: 288 * MiB, processBytes: 384 * MiB }, 64 * MiB)
const keyBytes = 40

/** Returns the capacity, and history's share of the budget that the current keys leave free. */
function measure(keys: number, rowBytes = 50 * keys) {
  const footprint = { heapBytes: 0, offHeapBytes: 100 * keys, keys, leases: 0 }
  const capacity = findMemoryCapacity(budget, { footprint, rowBytes, keyBytes, watcherBytes: 0 })
  const current = budget.usage(footprint)
  return { capacity, footprint, percent: Math.round((100 * (capacity - current)) / (1 - current)) }
}

test('history gives up memory only as far as requests need it, and as that helps them', () => {
  assert.equal(measure(10_000).percent, 100)
  assert.equal(measure(10_000, 1024 * MiB).percent, 50)
  assert.equal(measure(80_000).percent, 50)
  assert.equal(measure(130_000).percent, 30)
  assert.equal(measure(500_000).percent, 50)
})

test('a delete of all keys fits when history has reached its capacity', () => {
  for (let keys = 1_000; keys <= 130_000; keys += 1_000) {
    const { capacity, footprint } = measure(keys)
    const available = budget.requestHeapBytes({ ...footprint, offHeapBytes: capacity * budget.dataBytesMax }, 0)
    const needed = deleteHeapBytes({ key: 'a', rangeEnd: 'b', prevKv: keys <= 60_000 }, () => keys, keyBytes)
    assert.ok(needed <= available + 1, `${keys} keys`)
  }
})
