import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryBudget } from './memory-budget.ts'

const MiB = 2 ** 20
const budget = new MemoryBudget({ heapBytes: 1280 * MiB, processBytes: 2048 * MiB }, 64 * MiB)
const offHeap = (mib: number) => ({ heapBytes: 0, offHeapBytes: mib * MiB, keys: 0, leases: 0 })

test("keys outside the heap are limited by the container's memory, and deletes may go further", () => {
  assert.ok(budget.usage(offHeap(1300)) < 1)
  assert.ok(budget.usage(offHeap(1400)) > 1)
  assert.equal(budget.isAtHardLimit(offHeap(1400)), false)
  assert.equal(budget.isAtHardLimit(offHeap(1600)), true)
})

test('a request may not use free heap for which the container has no memory left', () => {
  assert.ok(budget.requestHeapBytes(offHeap(0), 0) > 1000 * MiB)
  assert.equal(budget.requestHeapBytes(offHeap(1300), 0), (2048 - 64 - 320 - 1300) * MiB)
  assert.ok(budget.requestHeapBytes(offHeap(2000), 0) > 0)
})
