import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryBudget, minimumMemoryBytes } from './memory-budget.ts'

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

test('from the minimum limit upwards, everything that can be held at once leaves 128 MiB to the runtime', () => {
  const queues = ['watchRounds', 'writeWindow', 'inflightBytes', 'writeBehind', 'logInMemory'] as const
  for (let processBytes = minimumMemoryBytes(64 * MiB, MiB); processBytes < 2 ** 38; processBytes *= 1.25) {
    for (const heapBytes of [processBytes / 2, 4096 * MiB]) {
      const sized = new MemoryBudget({ heapBytes, processBytes }, 64 * MiB)
      const fixedBytes = queues.reduce((sum, queue) => sum + sized.boundOf(queue), sized.valueCacheBytes)
      for (const used of [0, 0.5, 1]) {
        const dataBytes = used * sized.dataBytesMax
        const watcherBytes = used * sized.watcherBytesMax
        const held = fixedBytes + dataBytes + watcherBytes + sized.poolBytes(offHeap(dataBytes / MiB), watcherBytes)
        assert.ok(Math.floor(held) + 128 * MiB <= processBytes, JSON.stringify({ processBytes, heapBytes, used }))
      }
    }
  }
})

test('the pool borrows what the data leaves free, and keeps a working size under a limit that is too low', () => {
  assert.ok(budget.poolBytes(offHeap(0), 0) > 1.5 * budget.unborrowedPoolBytes)
  const small = new MemoryBudget({ heapBytes: 64 * MiB, processBytes: 128 * MiB }, 64 * MiB)
  assert.deepEqual([small.fits(MiB), small.poolBytes(offHeap(0), 0)], [false, 40 * MiB])
})

test('the minimum limit grows with the value cache and the largest request', () => {
  const minimum = (cacheMiB: number, requestMiB: number) => minimumMemoryBytes(cacheMiB * MiB, requestMiB * MiB) / MiB
  assert.deepEqual([minimum(64, 1.5), minimum(256, 1.5), minimum(64, 128)], [384, 704, 512])
})
