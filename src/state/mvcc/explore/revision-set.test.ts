import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { RevisionSet } from './revision-set.ts'

test('a revision set contains exactly the added revisions, including those above 32 bits', async () => {
  const revision = fc.tuple(fc.nat(99), fc.nat(2))
  await fc.assert(
    fc.property(fc.constantFrom(0, 2 ** 32 - 50, 2 ** 50), fc.array(revision), (first, added) => {
      const set = new RevisionSet()
      for (const [main, sub] of added) set.add(first + main, sub)
      const all = Array.from({ length: 300 }, (_, i) => [i % 100, Math.floor(i / 100)] as const)
      const found = all.filter(([main, sub]) => set.has(first + main, sub))
      assert.deepEqual(new Set(found.map(String)), new Set(added.map(String)))
    }),
  )
})
