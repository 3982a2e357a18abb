import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { mergeOutages, OutageTracker, staleMsMax } from './outages.ts'

test('a late confirmation does not replace a newer one', () => {
  const tracker = new OutageTracker({ timeMs: 0, revision: 1 })
  tracker.addChange('keys', 1_000, 2)
  tracker.addChange('keys', 1_500, 3)
  tracker.confirm('all', 1_000)
  tracker.confirm('all', 500)
  assert.deepEqual(tracker.confirmed, { timeMs: 1_000, revision: 2 })
  tracker.addChange('keys', 1_000 + staleMsMax, 4)
  assert.deepEqual(tracker.takeOutages(), [])
  tracker.addChange('keys', 3_001, 5)
  assert.deepEqual(tracker.takeOutages(), [{ fromMs: 3_000, toMs: 3_001, fromRevision: 4, toRevision: 5 }])
  assert.deepEqual(tracker.takeOutages(), [])
})

test('a confirmation of keys says nothing about users', () => {
  const tracker = new OutageTracker({ timeMs: 0, revision: 1 })
  tracker.confirm('keys', 4_000)
  tracker.addChange('users', 4_000, 1)
  assert.deepEqual(tracker.takeOutages(), [
    { fromMs: staleMsMax, toMs: 4_000, fromRevision: 1, toRevision: 1, usersKnownMs: 4_000 },
  ])
})

test('merged outages cover the same times and revisions, and do not overlap', async () => {
  const outageOf = (from: number, to: number) => ({ fromMs: from, toMs: to, fromRevision: from, toRevision: to })
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.nat(30), fc.nat(10))), (spans) => {
      const outages = spans.map(([from, length]) => outageOf(from, from + length))
      const merged = mergeOutages(outages)
      for (let ms = 0; ms <= 40; ms += 0.5) {
        const covers = ({ fromMs, toMs }: (typeof outages)[number]): boolean => fromMs <= ms && ms <= toMs
        assert.equal(merged.filter(covers).length, Number(outages.some(covers)))
      }
      for (const each of merged) assert.deepEqual([each.fromRevision, each.toRevision], [each.fromMs, each.toMs])
    }),
  )
})
