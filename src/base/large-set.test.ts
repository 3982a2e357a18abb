import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { LargeSet } from './large-set.ts'

test('a set of several shards behaves like one Set', async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.boolean(), fc.nat(12)), { size: 'medium' }), (steps) => {
      const set = new LargeSet<number>(3)
      const model = new Set<number>()
      for (const [add, value] of steps) {
        assert.equal(add ? set.add(value) : set.delete(value), model.has(value) !== add)
        model[add ? 'add' : 'delete'](value)
      }
      assert.deepEqual([set.size, ...[...set].sort()], [model.size, ...[...model].sort()])
    }),
  )
})
