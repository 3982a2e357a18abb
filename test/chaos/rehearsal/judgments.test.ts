import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findGrowth, findUnexplainedRelists, isLeaseLossExcused } from './judgments.ts'

test('a rising floor is growth, but peaks, a plateau and a slow drift are not', () => {
  assert.deepEqual(findGrowth([0, 90, 20, 90, 40, 90, 60, 90], 10), [0, 20, 40, 60])
  assert.equal(findGrowth([0, 100, 0, 200, 0, 300, 0, 400], 10), undefined)
  assert.equal(findGrowth([0, 20, 40, 60, 80, 80, 80, 80], 10), undefined)
  assert.equal(findGrowth([0, 1, 2, 3, 4, 5, 6, 7], 10), undefined)
  assert.equal(findGrowth([0, 100, 200, 300], 10), undefined)
})

test('only an outage of half the TTL, just before the loss, excuses a lost lease', () => {
  assert.equal(isLeaseLossExcused(100, 10, [91, 94, 97]), false)
  assert.equal(isLeaseLossExcused(100, 10, [10, 91, 94, 97, 200]), false)
  assert.equal(isLeaseLossExcused(100, 10, [91, 97]), true)
  assert.equal(isLeaseLossExcused(100, 10, [91, 94]), true)
  assert.equal(isLeaseLossExcused(100, 10, []), true)
})

test('a relist is explained only if the compaction overtook the watch cache', () => {
  const caches = (lists: number) => new Map([['pods', { lists, revision: 50 }]])
  assert.deepEqual(findUnexplainedRelists(caches(1), caches(1), 0), [])
  assert.deepEqual(findUnexplainedRelists(caches(1), caches(2), 51), [])
  assert.deepEqual(findUnexplainedRelists(caches(1), caches(2), 50), ['pods'])
})
