import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HeapShrinker } from './heap-shrinker.ts'

const MiB = 2 ** 20

/** Returns a function that runs a load, whose garbage is in MiB a second, and lists the collections that it causes. */
function simulateHeap(heapMiB: number) {
  const shrinker = new HeapShrinker()
  let externalBytes = 0
  let youngBytes = 16 * MiB
  return (seconds: number, { utilization = 0, garbage = 0, collects = true } = {}): string[] => {
    const collections: string[] = []
    for (let second = 0; second < seconds; second++) {
      externalBytes += garbage * MiB
      if (utilization > 0.5) youngBytes = 16 * MiB
      const sample = { elapsedMs: 1000, utilization, youngBytes, oldBytes: heapMiB * MiB, externalBytes }
      const collection = shrinker.onSample(sample)
      if (collection === undefined) continue
      collections.push(collection)
      if (!collects) continue
      if (collection === 'shrink') youngBytes = 2 * MiB
      externalBytes = 0
      shrinker.onFullCollection()
    }
    return collections
  }
}

test('the heap shrinks once after startup and once after a burst, but not during the burst', () => {
  const run = simulateHeap(20)
  assert.deepEqual(run(100), ['shrink'])
  assert.deepEqual(run(60, { utilization: 1 }), [])
  assert.deepEqual(run(200, { utilization: 0.2 }), ['shrink'])
})

test('a light load is collected at a few megabytes of garbage', () => {
  assert.deepEqual(simulateHeap(20)(100, { utilization: 0.2, garbage: 0.125 }), ['shrink', 'collect', 'collect'])
})

test('a larger heap is collected less often, however much garbage there is', () => {
  const counts = [20, 200].map((heapMiB) => simulateHeap(heapMiB)(160, { utilization: 1, garbage: 10 }).length)
  assert.deepEqual(counts, [20, 2])
})

test('a request to shrink is repeated until V8 complies, but not forever', () => {
  assert.equal(simulateHeap(20)(200, { collects: false }).length, 4)
  const run = simulateHeap(20)
  assert.deepEqual(run(16, { collects: false }), ['shrink', 'shrink'])
  assert.deepEqual(run(200), ['shrink'])
})

test('an idle member collects every few minutes', () => {
  assert.deepEqual(simulateHeap(20)(600), ['shrink', 'collect', 'collect'])
})
