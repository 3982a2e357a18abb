import assert from 'node:assert/strict'
import { test } from 'node:test'
import { translateOpenError } from './rocksdb-errors.ts'

test('a table file of a later format is not damage, although RocksDB calls it corruption', () => {
  const failureOf = (text: string) => translateOpenError(new Error(`Corruption: ${text}`), '/state').failure
  assert.equal(
    failureOf('Unknown Footer version. Maybe this file was created with newer version of RocksDB?'),
    'Unsupported',
  )
  assert.equal(failureOf('block checksum mismatch'), 'Damaged')
})
