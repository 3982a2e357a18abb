/** A leadership transfer whose target misses or declines the first request to campaign. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestGroup } from './test-member.ts'

const electionTicks = 10

function startGroup(): TestGroup {
  const group = TestGroup.of({ electionTicks, preVote: true, checkQuorum: true })
  group.elect(1n)
  return group
}

test('a transfer succeeds at the next heartbeat if its target could not campaign at first', () => {
  const group = startGroup()
  group.member(2n).node.setStalled(true)
  group.member(1n).node.transferLeader(2n)
  group.settle()
  assert.equal(group.member(1n).status.role, 'leader')

  group.member(2n).node.setStalled(false)
  group.tick(1n)
  assert.deepEqual([group.member(2n).status.role, group.member(2n).status.term], ['leader', 2])
})

test('a leader that has given up a transfer no longer asks its target to campaign', () => {
  const group = startGroup()
  group.lost.add('MsgTimeoutNow')
  group.member(1n).node.transferLeader(2n)
  group.tick(1n, electionTicks - 1)

  group.lost.clear()
  group.tick(1n, electionTicks)
  assert.deepEqual([group.member(1n).status.role, group.member(1n).status.term], ['leader', 1])
})
