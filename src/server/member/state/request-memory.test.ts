import assert from 'node:assert/strict'
import { test } from 'node:test'
import { plainRange } from '../../../state/mvcc/read/range.ts'
import { SortOrder, SortTarget } from '../../../state/mvcc/types/requests.ts'
import { rangeHeapBytes } from './request-memory.ts'

test('a sorted range is charged for all its keys despite a limit, and a page by key is not', () => {
  const page = { ...plainRange('a', 'b'), limit: 1 }
  const growthOf = (request: typeof page): number =>
    rangeHeapBytes(request, () => 2_000_000, 10) - rangeHeapBytes(request, () => 1_000_000, 10)
  const oldest = { ...page, sortTarget: SortTarget.Create }
  assert.ok(growthOf(oldest) > 1_000_000)
  assert.equal(growthOf(oldest), growthOf({ ...oldest, sortOrder: SortOrder.Ascend }))
  for (const sortOrder of Object.values(SortOrder)) assert.equal(growthOf({ ...page, sortOrder }), 0)
})
