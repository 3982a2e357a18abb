import assert from 'node:assert/strict'
import { test } from 'node:test'
import { statusReport } from './status.ts'

test('the snapshot hash is printed without a leading zero, as in etcdutl', () => {
  const report = statusReport({ hash: 0x0fe2686c, revision: 33, keys: 7, bytes: 61_440, version: '3.7.0' })
  assert.deepEqual(report.simple(), ['fe2686c, 33, 7, 61 kB, 3.7.0\n'])
})
