import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import type { RawNode } from '../../../consensus/raft/raw-node.ts'
import { GroupCommit, groupCommitBytes, groupCommitDelayMs } from './group-commit.ts'

/** A leader that has just appended the entries up to index 5. */
function scene() {
  const clock = new SimulatedClock()
  const status = { role: 'leader', lastIndex: 5, commit: 2 }
  const seen = { releases: 0 }
  const group = new GroupCommit(
    {
      node: { basicStatus: () => status } as RawNode,
      nowMs: () => clock.monotonicMs(),
      setTimer: (ms, run) => clock.setTimer(ms, run),
      groupsCommits: () => true,
    },
    () => seen.releases++,
  )
  group.onSubmitted()
  return { clock, status, seen, group }
}

test('held proposals are released once, when the last entry of the previous append commits', () => {
  const { clock, seen, group } = scene()
  assert.ok(group.shouldHold(1) && group.shouldHold(2))
  group.onCommitted(4)
  assert.deepEqual([seen.releases, group.shouldHold(1)], [0, true])
  group.onCommitted(5)
  assert.deepEqual([seen.releases, group.shouldHold(1)], [1, false])
  clock.advance(groupCommitDelayMs)
  assert.equal(seen.releases, 1)
})

test('the delay counts from the last submission that appended entries', () => {
  const { clock, status, seen, group } = scene()
  for (const releases of [1, 2]) {
    clock.advance(groupCommitDelayMs - 1)
    group.onSubmitted()
    assert.ok(group.shouldHold(1))
    clock.advance(1)
    assert.equal(seen.releases, releases)
    status.lastIndex++
    group.onSubmitted()
  }
})

test('nothing is held for a large batch, behind fewer than three entries or on a follower', () => {
  assert.equal(scene().group.shouldHold(groupCommitBytes), false)
  for (const change of [{ commit: 5 }, { commit: 3 }, { role: 'follower' }]) {
    const { status, group } = scene()
    Object.assign(status, change)
    assert.equal(group.shouldHold(1), false)
  }
})
