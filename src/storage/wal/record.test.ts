import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isZero } from './record.ts'

test('isZero finds one set byte anywhere in a long range, and none outside it', () => {
  for (const at of [0, 1, 2, 4096, 4097, 8192, 8193, 8998, 8999]) {
    assert.equal(isZero(Buffer.alloc(9000).fill(1, at, at + 1), 1, 8999), at === 0 || at === 8999, `offset ${at}`)
  }
})
