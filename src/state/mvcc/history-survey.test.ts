import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Random } from '../../../test/support/random.ts'
import { type RevisionSpan, surveyHistory } from './history-survey.ts'
import { DroppedRows, KeyIndex } from './key-index.ts'

function survey(index: KeyIndex, span: RevisionSpan) {
  const steps = surveyHistory(index, span)
  for (let step = steps.next(); ; step = steps.next()) if (step.done === true) return step.value
}

function compact(index: KeyIndex, revision: number): void {
  const limits = { keysMax: Number.POSITIVE_INFINITY, rowsMax: Number.POSITIVE_INFINITY, revision }
  index.compact(0, limits, new DroppedRows())
}

test('a survey predicts the bytes and keys that each compaction frees, and the memory that the last one frees', () => {
  for (let seed = 0; seed < 6; seed++) {
    const random = new Random(seed)
    const index = new KeyIndex()
    const [after, upTo] = [100, 500 + 700 * seed]
    for (let revision = 2; revision <= upTo; revision++) {
      const key = random.chance(0.3) ? 'hot' : `${random.below(40)}`.padEnd(random.pick([1, 600]), '.')
      let slot = index.find(key)
      if (slot >= 0 && index.isLive(slot) && random.chance(0.4)) index.tombstone(slot, revision, 0)
      else slot = index.put(key, revision, 0)
      index.setRowBytes(slot, 1 + random.below(1000))
    }
    compact(index, after)
    const before = { ...index.footprint, rowBytes: index.rowBytes, keys: index.keys }
    const points = survey(index, { after, upTo })
    for (const { revision, rowBytes, keys } of points.filter((_, i) => i % 20 === 0 || i === points.length - 1)) {
      compact(index, revision)
      assert.deepEqual([before.rowBytes - index.rowBytes, before.keys - index.keys], [rowBytes, keys], `seed ${seed}`)
    }
    const last = points.at(-1)
    assert.equal(last?.revision, upTo)
    for (const kind of ['heapBytes', 'offHeapBytes'] as const)
      assert.ok(Math.abs(before[kind] - index.footprint[kind] - last[kind]) < 1, `${kind}, seed ${seed}`)
  }
})
