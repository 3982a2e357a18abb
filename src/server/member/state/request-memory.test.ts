import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KeyIndex } from '../../../state/mvcc/index/key-index.ts'
import { plainRange } from '../../../state/mvcc/read/range.ts'
import { SortOrder, SortTarget } from '../../../state/mvcc/types/requests.ts'
import { createKeyCounter, rangeHeapBytes } from './request-memory.ts'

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

test('a sorted range is charged for all its keys despite a limit, and a page by key is not', () => {
  const page = { ...plainRange('a', 'b'), limit: 1 }
  const growthOf = (request: typeof page): number =>
    rangeHeapBytes(request, () => 2_000_000, 10) - rangeHeapBytes(request, () => 1_000_000, 10)
  const oldest = { ...page, sortTarget: SortTarget.Create }
  assert.ok(growthOf(oldest) > 1_000_000)
  assert.equal(growthOf(oldest), growthOf({ ...oldest, sortOrder: SortOrder.Ascend }))
  for (const sortOrder of Object.values(SortOrder)) assert.equal(growthOf({ ...page, sortOrder }), 0)
})
