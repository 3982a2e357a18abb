import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KeyIndex } from '../index/key-index.ts'
import { createKeyCounter } from './range-size.ts'

test('a range at a past revision is charged for its own deleted keys only', () => {
  const index = new KeyIndex()
  const slots = Array.from({ length: 5000 }, (_, i) => index.put(`jobs/${i}`, 2, i))
  index.put('config/a', 3, 0)
  for (const [i, slot] of slots.slice(1).entries()) index.tombstone(slot, 4, i)
  const count = createKeyCounter(index)
  assert.equal(count('config/', 'config0', true), 1)
  assert.equal(count('jobs/', 'jobs0', true), 5000)
  assert.equal(count('jobs/', 'jobs0', false), 1)
})
