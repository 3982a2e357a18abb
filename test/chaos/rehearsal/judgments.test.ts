import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findGrowth, findGrowthAcrossRestarts, findUnexplainedRelists } from './judgments.ts'

test('a rising floor is growth, but peaks, a plateau and a slow drift are not', () => {
  assert.deepEqual(findGrowth([0, 90, 20, 90, 40, 90, 60, 90], 10), [0, 20, 40, 60])
  assert.equal(findGrowth([0, 100, 0, 200, 0, 300, 0, 400], 10), undefined)
  assert.equal(findGrowth([0, 20, 40, 60, 80, 80, 80, 80], 10), undefined)
  assert.equal(findGrowth([0, 1, 2, 3, 4, 5, 6, 7], 10), undefined)
  assert.equal(findGrowth([0, 100, 200, 300], 10), undefined)
})

test('a restart hides neither a leak in each process nor growth that outlasts the processes', () => {
  const series = (perProcess: number, value: (i: number) => number) =>
    Array.from({ length: 32 }, (_, i) => ({ pid: Math.floor(i / perProcess), value: value(i) }))
  const leak = series(8, (i) => 10 * (i % 8))
  const lastingGrowth = series(4, (i) => 10 * i)
  const warmUps = series(8, (i) => (i % 8 < 2 ? 0 : 100))
  assert.deepEqual(findGrowthAcrossRestarts(leak, 10), [0, 20, 40, 60])
  assert.deepEqual(findGrowthAcrossRestarts(lastingGrowth, 10), [0, 80, 160, 240])
  assert.equal(findGrowthAcrossRestarts(warmUps, 10), undefined)
})

test('a relist is explained only if the compaction overtook the watch cache', () => {
  const caches = (lists: number) => new Map([['pods', { lists, revision: 50 }]])
  assert.deepEqual(findUnexplainedRelists(caches(1), caches(1), 0), [])
  assert.deepEqual(findUnexplainedRelists(caches(1), caches(2), 51), [])
  assert.deepEqual(findUnexplainedRelists(caches(1), caches(2), 50), ['pods'])
})
