import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SalvagedRecord } from '../../storage/wal/salvage.ts'
import { LogTail } from './log-tail.ts'

const data = Buffer.alloc(0)
const entry = (index: number, term: number): SalvagedRecord => ({
  kind: 'entry',
  entry: { index, term, type: 'normal', data },
})
const slot = (index: number, term: number): SalvagedRecord => ({
  kind: 'slot',
  slot: { index, term, decided: false, data },
})
const commit = (index: number): SalvagedRecord => ({
  kind: 'hardState',
  hardState: { term: 3, vote: 0n, commit: index },
})
const gap: SalvagedRecord = { kind: 'gap', what: '' }

// The state ends at index 5, in term 2.
const cases: readonly (readonly [string, SalvagedRecord[], string])[] = [
  ['a gap inside the state loses nothing', [entry(3, 1), gap, entry(6, 2), commit(6), entry(7, 2)], '6@2 7@2'],
  ['no entry after a missing one is applied', [entry(6, 2), gap, entry(8, 2), commit(8)], '6@2'],
  ['a replaced entry is not applied', [entry(6, 2), entry(7, 2), entry(6, 3)], '6@3'],
  ['the log continues across a gap within a term', [entry(6, 2), gap, entry(7, 2)], '6@2 7@2'],
  ['a gap that may hide a replacement ends the log', [entry(6, 2), gap, entry(7, 3), entry(8, 3)], '6@2'],
  ['the end of an older copy of the log is ignored', [entry(5, 1), entry(6, 1)], ''],
  ['a fast vote does not stand in for a lost entry', [slot(6, 2), gap, entry(7, 2)], ''],
  ['consecutive fast votes of the last term count', [entry(6, 2), slot(7, 2), slot(8, 1), slot(9, 2)], '6@2 7@2'],
]

for (const [name, records, expected] of cases) {
  test(name, () => {
    const tail = new LogTail({ index: 5, term: 2 })
    const entries = [...records.flatMap((record) => tail.add(record)), ...tail.uncommitted()]
    assert.equal(entries.map(({ index, term }) => `${index}@${term}`).join(' '), expected)
  })
}
