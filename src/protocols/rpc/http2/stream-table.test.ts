import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StreamTable } from './stream-table.ts'

test('long-lived streams keep their place while thousands of others come and go', () => {
  const table = new StreamTable<{ id: number }>()
  const kept = []
  for (let id = 1; id < 10_000; id += 2) {
    const stream = { id }
    table.add(stream)
    assert.equal(table.get(id), stream)
    if (id % 1000 === 1) kept.push(stream)
    else table.delete(id)
  }
  assert.deepEqual([...table.values()], kept)
  assert.equal(table.size, 10)
  assert.equal(table.get(3), undefined)
})
