import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { KeyHistories, numbersPerRecord } from './key-history.ts'
import { DroppedRows, KeyIndex } from './key-index.ts'

test('a long history supports reads, undo and compaction', () => {
  const index = new KeyIndex()
  const slot = index.put('counter', 2, 0)
  const last = 20_001
  for (let revision = 3; revision <= last + 1; revision++) index.putAt(slot, index.slots.keyOf(slot), revision, 0)
  index.undo(slot)

  for (const revision of [2, 4_100, 4_101, 12_345, 19_990, last]) {
    const dropped = new DroppedRows()
    index.compact(0, { keysMax: 1, rowsMax: Number.POSITIVE_INFINITY, revision }, dropped)
    assert.equal(dropped.mains.at(-1) ?? 1, revision - 1)
    for (let at = revision; at <= last; at++)
      assert.equal(index.versionOf(slot, index.visibleRecordAt(slot, at)), at - 1)
  }
  const fresh = new KeyIndex()
  fresh.put('counter', 2, 0)
  assert.deepEqual(index.footprint, fresh.footprint)
})

test('histories match plain arrays while they grow, shrink and move', async () => {
  const slots = [0, 1, 2, 4095, 4096, 20_000]
  const change = fc.tuple(fc.constantFrom('push', 'push', 'pop', 'dropFirst'), fc.constantFrom(...slots), fc.nat(150))
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 60, size: 'max' }), (changes) => {
      const histories = new KeyHistories()
      const model = new Map(slots.map((slot) => [slot, [] as number[]]))
      let next = 2 ** 52
      for (const [kind, slot, wanted] of changes) {
        const numbers = model.get(slot) as number[]
        const count = kind === 'push' ? wanted : Math.min(wanted, numbers.length / numbersPerRecord)
        if (kind === 'dropFirst') histories.dropFirst(slot, numbers.splice(0, count * numbersPerRecord).length)
        for (let i = 0; i < count && kind === 'pop'; i++) {
          histories.pop(slot)
          numbers.length -= numbersPerRecord
        }
        for (let i = 0; i < count && kind === 'push'; i++) {
          const record = [next++, next++, next++, next++, next++] as const
          histories.push(slot, ...record)
          numbers.push(...record)
        }
        for (const [slot, want] of model) {
          const got = Array.from({ length: histories.lengthOf(slot) }, (_, i) => histories.numberAt(slot, i))
          assert.deepEqual(got, want)
        }
      }
      for (const slot of slots) histories.dropFirst(slot, histories.lengthOf(slot))
      assert.deepEqual([histories.heapBytes, histories.offHeapBytes], [0, 0])
    }),
  )
})

test('the memory estimate covers the unused capacity of short histories', () => {
  const histories = new KeyHistories()
  const keys = 100
  for (let revisions = 1; revisions <= 64; revisions++) {
    for (let slot = 0; slot < keys; slot++) histories.push(slot, revisions, 0, 1, revisions, 1)
    const capacityBytes =
      keys * 2 ** Math.ceil(Math.log2(revisions)) * numbersPerRecord * Float64Array.BYTES_PER_ELEMENT
    assert.ok(histories.offHeapBytes >= capacityBytes, `${revisions} revisions`)
  }
})
