import assert from 'node:assert/strict'
import { test } from 'node:test'
import { crc32c } from '../../../base/crc32c.ts'
import { encodeConfChange } from '../../../consensus/raft/conf-change-codec.ts'
import { emptyConfState } from '../../../consensus/raft/conf-state.ts'
import { noData } from '../../../consensus/raft/entry.ts'
import { encodeConfState } from '../../../state/cluster/conf-state-record.ts'
import { compareLogs, type OwnLog, planLog, possibleMembers } from './log-plan.ts'

/** Entries 11 to 14, of which the first is committed. */
const log: OwnLog = {
  hardState: { term: 6, vote: 7n, commit: 11 },
  snapshot: { index: 10, term: 2, data: encodeConfState({ ...emptyConfState, voters: [7n], learners: [8n] }) },
  entries: [2, 2, 4, 4].map((term, i) => ({ index: 11 + i, term, type: 'normal', data: noData })),
  needsFastPath: false,
}

for (const [what, index, term, classic, fast] of [
  ['before the start of the log', 9, 2, 'wait', 'wait'],
  ['at the start of the log', 10, 2, 'keep', 'keep'],
  ['at a committed entry', 11, 2, 'keep', 'keep'],
  ['at an uncommitted entry', 13, 4, 'keep', 'keep'],
  ['with an earlier term than its entry', 13, 3, 'restart', 'wait'],
  ['with the term of a later entry', 12, 4, 'restart', 'wait'],
  ['with a later term than the whole log', 13, 5, 'restart', 'restart'],
  ['beyond the log', 15, 4, 'restart', 'restart'],
] as const) {
  test(`for a state ${what}, the plan is to ${classic}, and with the fast path to ${fast}`, () => {
    const plans = {
      wait: undefined,
      keep: { keepsEntries: true, hardState: log.hardState },
      restart: { keepsEntries: false, hardState: { ...log.hardState, commit: index } },
    }
    assert.deepEqual(planLog(log, { index, term }, { id: 9n, term: 5 }), plans[classic])
    assert.deepEqual(planLog({ ...log, needsFastPath: true }, { index, term }, { id: 9n, term: 5 }), plans[fast])
  })
}

test('the term never falls, and a vote that the log may have lost counts as cast for the leader', () => {
  const promises = (own: OwnLog, term: number) => planLog(own, { index: 20, term: 4 }, { id: 9n, term })?.hardState
  assert.deepEqual(promises(log, 5), { term: 6, vote: 7n, commit: 20 })
  assert.deepEqual(promises(log, 6), { term: 6, vote: 7n, commit: 20 })
  assert.deepEqual(promises(log, 8), { term: 8, vote: 9n, commit: 20 })
  assert.deepEqual(promises({ ...log, hardState: { term: 6, vote: 0n, commit: 11 } }, 6), {
    term: 6,
    vote: 9n,
    commit: 20,
  })
})

test('the possible members include those that were added after the snapshot', () => {
  const change = encodeConfChange({ type: 'addNode', nodeId: 9n, id: 0n, context: noData })
  assert.deepEqual([...possibleMembers({ ...log, entries: [{ index: 11, term: 2, ...change }] })], [7n, 8n, 9n])
})

const data = Buffer.from('a write')
for (const [what, index, term, entryTerm, entryChecksum, classic, fast] of [
  ['ends before the committed entry', 10, 2, 0, 0, 'differs', 'differs'],
  ['has that entry', 20, 7, 3, crc32c(data), 'continues', 'continues'],
  ['has another entry with the same term', 20, 2, 2, 1, 'differs', 'differs'],
  ['knows only its term', 20, 7, 2, 0, 'unknown', 'unknown'],
  ['knows only another term', 20, 7, 3, 0, 'differs', 'unknown'],
  ['has truncated it in the same term', 20, 2, 0, 0, 'unknown', 'unknown'],
  ['has truncated it in an earlier term', 20, 1, 0, 0, 'differs', 'unknown'],
  ['has truncated it in a later term', 20, 7, 0, 0, 'unknown', 'unknown'],
] as const) {
  test(`for a leader that ${what}, the result is "${classic}", and with the fast path "${fast}"`, () => {
    const entries = log.entries.map((entry) => ({ ...entry, data }))
    const compare = (needsFastPath: boolean) =>
      compareLogs({ ...log, entries, needsFastPath }, { index, term }, { entryTerm, entryChecksum, hasCompared: false })
    assert.deepEqual([compare(false), compare(true)], [classic, fast])
  })
}

test('a leader that the member has compared itself with continues its log, unless the terms contradict that', () => {
  const compare = (entryTerm: number) =>
    compareLogs(log, { index: 20, term: 7 }, { entryTerm, entryChecksum: 0, hasCompared: true })
  assert.deepEqual([0, 2, 3].map(compare), ['continues', 'continues', 'differs'])
})

test('the log of a restored member that has never run proves nothing', () => {
  const restored = { ...log, snapshot: { ...log.snapshot, index: 1, term: 1 }, entries: [] }
  assert.equal(
    compareLogs(restored, { index: 5, term: 2 }, { entryTerm: 1, entryChecksum: 0, hasCompared: true }),
    'unknown',
  )
})
