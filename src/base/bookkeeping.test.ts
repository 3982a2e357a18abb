import assert from 'node:assert/strict'
import { test } from 'node:test'
import { assertQueue } from './bookkeeping.ts'

test('a queue may hold items of size 0, but no negative count, and no bytes without items', () => {
  for (const [length, size] of [
    [0, 0],
    [1, 0],
    [1, 5],
  ] as const)
    assertQueue('jobs', length, size)
  for (const [length, size] of [
    [-1, 0],
    [1, -1],
    [1, Number.NaN],
    [0, 5],
  ] as const) {
    assert.throws(() => assertQueue('jobs', length, size), { name: 'BrokenInvariant', message: /jobs/ })
  }
})
