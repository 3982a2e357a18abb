import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Random } from '../../../../test/support/random.ts'
import { DroppedRows, KeyIndex } from '../index/key-index.ts'
import { measureKept, measureNextRecord, type RevisionSpan, surveyHistory } from './history-survey.ts'

function finish<T>(steps: Generator<void, T>): T {
  for (let step = steps.next(); ; step = steps.next()) if (step.done === true) return step.value
}

function survey(index: KeyIndex, span: RevisionSpan) {
  return finish(surveyHistory(index, span))
}

function compact(index: KeyIndex, revision: number): void {
  const limits = { keysMax: Number.POSITIVE_INFINITY, rowsMax: Number.POSITIVE_INFINITY, revision }
  index.compact(0, limits, new DroppedRows())
}

test('a survey predicts the bytes and keys that each compaction frees, and the memory that the last one frees', () => {
  for (let seed = 0; seed < 6; seed++) {
    const random = new Random(seed)
    const index = new KeyIndex()
    const after = 100
    const upTo = 500 + 700 * seed
    for (let revision = 2; revision <= upTo; revision++) {
      const key = random.chance(0.3) ? 'hot' : `${random.below(40)}`.padEnd(random.pick([1, 600]), '.')
      for (let sub = 0; sub === 0 || random.chance(0.3); sub++) {
        let slot = index.find(key)
        if (slot >= 0 && index.isLive(slot) && random.chance(0.4)) index.tombstone(slot, revision, sub)
        else slot = index.put(key, revision, sub)
        index.setRowBytes(slot, 1 + random.below(1000))
      }
    }
    compact(index, after)
    const before = { ...index.footprint, rowBytes: index.rowBytes, keys: index.keys }
    const points = survey(index, { after, upTo })
    for (const { revision, rowBytes, keys } of points.filter((_, i) => i % 20 === 0 || i === points.length - 1)) {
      const kept = finish(measureKept(index, revision))
      compact(index, revision)
      assert.equal(kept.rowBytes, index.rowBytes)
      assert.ok(kept.offHeapBytes >= index.footprint.offHeapBytes - 1, `seed ${seed}`)
      assert.deepEqual([before.rowBytes - index.rowBytes, before.keys - index.keys], [rowBytes, keys], `seed ${seed}`)
    }
    const last = points.at(-1)
    assert.equal(last?.revision, upTo)
    for (const kind of ['heapBytes', 'offHeapBytes'] as const)
      assert.ok(Math.abs(before[kind] - index.footprint[kind] - last[kind]) < 1, `${kind}, seed ${seed}`)
  }
})

function rewriteInTurn(keys: number, rounds: number): KeyIndex {
  const index = new KeyIndex()
  for (let i = 0; i < keys * rounds; i++) index.setRowBytes(index.put(`${i % keys}`, i + 1, 0), 10)
  return index
}

test('keys that are rewritten in turn free the memory that a survey predicts, even after one more write', () => {
  const keys = 8
  for (const rounds of [12, 33, 40, 64, 70, 200]) {
    const upTo = keys * rounds
    const before = rewriteInTurn(keys, rounds).footprint.offHeapBytes
    for (const { revision, offHeapBytes } of survey(rewriteInTurn(keys, rounds), { after: 0, upTo })) {
      if (offHeapBytes === 0 || revision > upTo - 5 * keys || revision % 5 !== 0) continue
      const index = rewriteInTurn(keys, rounds)
      compact(index, revision)
      for (let key = 0; key < keys && revision % keys === 0; key++) index.put(`${key}`, upTo + key + 1, 0)
      assert.ok(index.footprint.offHeapBytes <= before - offHeapBytes + 1, `${rounds} rounds, at ${revision}`)
    }
  }
})

test('the memory that the next write of a key adds is known', () => {
  const index = new KeyIndex()
  const slot = index.put('key', 1, 0)
  const total = (): number => index.footprint.heapBytes + index.footprint.offHeapBytes
  for (let revision = 2; revision < 400; revision++) {
    if (revision % 150 === 0) compact(index, revision - 50)
    const before = total()
    const { memoryBytes } = measureNextRecord(index, slot, revision - 1)
    index.put('key', revision, 0)
    assert.ok(Math.abs(total() - before - memoryBytes) <= 1, `revision ${revision}`)
  }
})
