import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LogIndex } from './log-index.ts'

/** The index of a segment in which each entry has a block of its own. */
function segment(sequence: number, firstIndex: number, entries: readonly [index: number, term: number][]): LogIndex {
  const logIndex = new LogIndex({ firstIndex, snapshot: { index: 0, term: 0, data: Buffer.alloc(0) } })
  for (const [index, term] of entries) {
    logIndex.onAppend([{ index, term }])
    logIndex.onFlush(
      { path: `/wal/${sequence}`, sequence, offset: 2 * index, end: 2 * index + 1, chain: 0 },
      index,
      index,
    )
  }
  return logIndex
}

test('an older segment adds only the entries that no later segment overwrote', () => {
  const logIndex = segment(2, 4, [[2, 3]])
  logIndex.prepend(
    segment(1, 1, [
      [1, 1],
      [2, 1],
      [3, 2],
    ]),
  )
  assert.deepEqual(
    logIndex.blocks.map(({ firstIndex, sequence }) => [firstIndex, sequence]),
    [
      [1, 1],
      [2, 2],
    ],
  )
  assert.deepEqual([logIndex.termOf(1), logIndex.termOf(2)], [1, 3])
})
