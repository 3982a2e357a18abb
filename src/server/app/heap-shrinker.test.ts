import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HeapShrinker } from './heap-shrinker.ts'

const MiB = 2 ** 20

/** Returns a function that runs a load, given in MiB a second, and lists the collections that it causes. */
function simulateHeap(heapMiB: number) {
  const shrinker = new HeapShrinker()
  let externalBytes = 0
  return (seconds: number, { allocated = 0, garbage = 0 } = {}): string[] => {
    const collections: string[] = []
    for (let second = 0; second < seconds; second++) {
      externalBytes += garbage * MiB
      const sample = { elapsedMs: 1000, allocatedBytes: allocated * MiB, oldBytes: heapMiB * MiB, externalBytes }
      const collection = shrinker.onSample(sample)
      if (collection === undefined) continue
      collections.push(collection)
      externalBytes = 0
      shrinker.onFullCollection()
    }
    return collections
  }
}

test('the heap shrinks once after startup and once after a burst, but not during the burst', () => {
  const run = simulateHeap(20)
  assert.deepEqual(run(600), ['shrink'])
  assert.deepEqual(run(60, { allocated: 40 }), [])
  assert.deepEqual(run(600, { allocated: 2 }), ['shrink'])
})

test('a light load is collected at a few megabytes of garbage', () => {
  assert.deepEqual(simulateHeap(20)(100, { allocated: 2, garbage: 0.1 }), ['shrink', 'collect', 'collect'])
})

test('a larger heap is collected less often, however much garbage there is', () => {
  const counts = [20, 200].map((heapMiB) => simulateHeap(heapMiB)(100, { allocated: 40, garbage: 10 }).length)
  assert.deepEqual(counts, [20, 2])
})
