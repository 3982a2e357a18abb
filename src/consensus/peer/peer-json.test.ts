import assert from 'node:assert/strict'
import { test } from 'node:test'
import { keySample } from './call-messages.ts'

test('a peer message with too many items is rejected before it is built', () => {
  const sampleOf = (keys: number): Buffer => keySample.encode({ keys: Array(keys).fill('k'), withValues: false })
  assert.equal(keySample.decode(sampleOf(100_000)).keys.length, 100_000)
  assert.throws(() => keySample.decode(sampleOf(600_000)), /malformed peer message: the JSON has 600002 items/)
})
