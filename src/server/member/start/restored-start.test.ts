import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hasOtherSkip } from './restored-start.ts'
import { judgeStart } from './verdicts.ts'

const billion = 1_000_000_000
const restored = (skippedRevisions: number, backup = 50) => ({
  startRevision: backup + skippedRevisions,
  skippedRevisions,
})

for (const [situation, own, peer, differs] of [
  ['the same skip', restored(billion), restored(billion), false],
  ['no skip', restored(billion), restored(0), true],
  ['a slightly larger skip', restored(0), restored(10), true],
  ['the same skip from another backup', restored(billion), restored(billion, 49), false],
  ["the same start by etcdutl's bump", restored(billion), restored(0, billion + 50), false],
  ['no record of its start', restored(billion), restored(0, 0), false],
] as const) {
  test(`a restored member ${differs ? 'rejects' : 'accepts'} a peer that has ${situation}`, () => {
    assert.equal(hasOtherSkip(own, peer), differs)
  })
}

test('a member exits only if a majority has another skip, because otherwise its own may be the right one', () => {
  const judge = (voterCount: number, ...differing: bigint[]) =>
    judgeStart('hasSameSkip', { voterCount, differing, skippedRevisions: 0 }).action
  assert.deepEqual(
    [judge(3), judge(2, 2n), judge(3, 2n), judge(3, 2n, 3n)],
    ['proceed', 'wait', 'wait', { exit: 'wrongCluster' }],
  )
})
