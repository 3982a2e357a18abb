import assert from 'node:assert/strict'
import { test } from 'node:test'
import { encodeConfChange } from '../../../consensus/raft/conf-change-codec.ts'
import { emptyConfState } from '../../../consensus/raft/conf-state.ts'
import { noData } from '../../../consensus/raft/entry.ts'
import { encodeConfState } from '../../../state/cluster/conf-state-record.ts'
import { type OwnLog, planLog, possibleMembers } from './log-plan.ts'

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
  ['at a committed entry with another term', 11, 3, 'wait', 'keep'],
  ['at the start of the log with another term', 10, 1, 'wait', 'keep'],
  ['beyond the log with an earlier term than a committed entry', 15, 1, 'wait', 'restart'],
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
    assert.deepEqual(planLog(log, { index, term }, 5), plans[classic])
    assert.deepEqual(planLog({ ...log, needsFastPath: true }, { index, term }, 5), plans[fast])
  })
}

test('the vote is cleared only if the term rises', () => {
  assert.deepEqual(planLog(log, { index: 20, term: 6 }, 6)?.hardState, { term: 6, vote: 7n, commit: 20 })
  assert.deepEqual(planLog(log, { index: 20, term: 8 }, 0)?.hardState, { term: 8, vote: 0n, commit: 20 })
  assert.deepEqual(planLog(log, { index: 12, term: 2 }, 9)?.hardState, { term: 9, vote: 0n, commit: 11 })
})

test('the possible members include those that were added after the snapshot', () => {
  const change = encodeConfChange({ type: 'addNode', nodeId: 9n, id: 0n, context: noData })
  assert.deepEqual([...possibleMembers({ ...log, entries: [{ index: 11, term: 2, ...change }] })], [7n, 8n, 9n])
})

test('a log of another history is replaced completely, whatever its terms', () => {
  const outvoted = { ...log, outvotedBy: [2n, 3n] }
  const [previous = assert.fail(), last = assert.fail()] = log.entries.slice(-2)
  assert.equal(planLog(outvoted, previous, 5), undefined)
  assert.equal(planLog(outvoted, last, 5)?.keepsEntries, false)
})
