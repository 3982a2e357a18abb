import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { BrokenInvariant } from '../../base/assert.ts'
import { type Entry, entryBytes } from './entry.ts'
import { EntryRun } from './entry-run.ts'

const entry = (index: number, term = 1): Entry => ({ term, index, type: 'normal', data: Buffer.from('x') })

test('a run behaves like an array under appends, replacements and truncations', async () => {
  const action = fc.record({ isDrop: fc.boolean(), back: fc.nat(8), count: fc.integer({ min: 1, max: 9 }) })
  await fc.assert(
    fc.property(fc.array(action, { maxLength: 30 }), (actions) => {
      const run = new EntryRun({ index: 0, term: 0 })
      let all: Entry[] = []
      let base = 0
      for (const [term, { isDrop, back, count }] of actions.entries()) {
        const position = Math.max(all.length - back, base)
        if (isDrop) {
          run.dropThrough(position)
          base = position
        } else {
          const added = Array.from({ length: count }, (_, i) => entry(position + i + 1, term))
          run.put(added)
          all = [...all.slice(0, position), ...added]
        }
        assert.deepEqual(run.read(base + 1, run.lastIndex), all.slice(base))
        assert.deepEqual([run.at(base), run.term(base)], [undefined, all[base - 1]?.term ?? 0])
        assert.deepEqual([run.term(base - 1), run.term(all.length + 1)], [undefined, undefined])
      }
    }),
  )
})

test('a read stops at the limit in bytes, but returns at least one entry', () => {
  const run = new EntryRun({ index: 0, term: 0 })
  run.put([entry(1), entry(2), entry(3)])
  const size = entryBytes(entry(1))
  assert.deepEqual(
    [0, 2 * size - 1, 2 * size, 9 * size].map((bytesMax) => run.read(1, 3, bytesMax).length),
    [1, 1, 2, 3],
  )
})

test('entries up to the base are skipped, and holes fail an assertion', () => {
  const run = new EntryRun({ index: 2, term: 1 })
  run.put([entry(1), entry(2), entry(3)])
  run.put([entry(2)])
  assert.deepEqual(run.read(3, run.lastIndex), [entry(3)])
  for (const act of [() => run.put([entry(5)]), () => run.put([entry(4), entry(6)]), () => run.read(2, 3)]) {
    assert.throws(act, BrokenInvariant)
  }
})
