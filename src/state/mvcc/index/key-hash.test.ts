import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hashKey, KeyHash } from './key-hash.ts'
import { KeySlots } from './key-slots.ts'

test('keys are found after several batches of one shard', () => {
  const slots = new KeySlots()
  const table = new KeyHash(slots)
  const keys: string[] = []
  for (let i = 0; keys.length < 20_000; i++) if (hashKey(`${i}`) % 64 === 0) keys.push(`${i}`)
  const added = keys.map((key) => slots.allocate(key))
  for (const slot of added) table.addInBatch(hashKey(slots.keyOf(slot)), slot)
  table.finishBatches()
  assert.deepEqual(
    keys.map((key) => table.find(key)),
    added,
  )
})
