import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LogDiverged } from '../../src/consensus/raft/divergence.ts'
import type { Entry, EntryMark } from '../../src/consensus/raft/entry.ts'
import { TestMember } from './test-member.ts'

type Row = [term: number, data: string, mark?: EntryMark]

/** The follower has committed three entries of term 2, whose data is `2/1` to `2/3`. Returns what it acknowledges. */
function append(index: number, logTerm: number, ...rows: Row[]): number[] {
  const follower = new TestMember({ terms: [2, 2, 2], hardState: { term: 2, commit: 3 } })
  const entries = rows.map(
    ([term, data, mark], i): Entry => ({
      term,
      index: index + 1 + i,
      type: 'normal',
      data: Buffer.from(data),
      ...(mark && { mark }),
    }),
  )
  const responses = follower.receive({ type: 'MsgApp', from: 2n, term: 4, index, logTerm, entries, commit: 3 })
  return responses.filter(({ reject }) => !reject).map((response) => response.index)
}

test('a follower stops instead of appending to a committed entry that the leader does not have', () => {
  assert.throws(() => append(3, 3, [3, 'put']), /committed index 3 in term 2.*of term 3.*empty data directory/)
  assert.throws(() => append(3, 1, [1, 'put']), LogDiverged)
  assert.throws(() => append(3, 3, [3, 'put', 'fast']), LogDiverged)
  assert.throws(() => append(3, 3, [4, 'put', 'recovered'], [4, '']), LogDiverged)
})

test('a follower stops instead of acknowledging other entries below its commit index', () => {
  assert.throws(() => append(1, 2, [2, '2/2'], [3, '']), LogDiverged)
})

test('a committed entry may have another term on a leader that recovered it from the fast path', () => {
  assert.deepEqual(append(3, 3), [3])
  assert.deepEqual(append(3, 3, [3, '']), [4])
  assert.deepEqual(append(3, 3, [3, 'put', 'recovered'], [3, '']), [5])
  assert.deepEqual(append(2, 2, [3, '2/3', 'recovered'], [3, '']), [3])
})

test('the same holds after a leader of 0.6 has restarted without the fast path, which removes its marks', () => {
  assert.deepEqual(append(3, 3, [3, 'put'], [3, '']), [5])
  assert.deepEqual(append(2, 2, [3, '2/3'], [3, '']), [3])
})

test('a leader does not count a follower that acknowledges more than the leader has', () => {
  const leader = new TestMember()
  leader.lead()
  leader.receive({ type: 'MsgAppResp', from: 2n, term: leader.status.term, index: 1000 })
  leader.propose('only on the leader')
  assert.equal(leader.status.commit, 0)
})
