import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Entry, noData } from '../../src/consensus/raft/entry.ts'
import { newMessage } from '../../src/consensus/raft/message.ts'
import { TestMember } from './test-member.ts'

const fastVote = { index: 3, term: 1, data: Buffer.from('v'), decided: false }

for (const { name, halted = true, changes = 1, slots = [], role } of [
  { name: 'leads if it is halted', role: 'leader' },
  { name: 'waits if it still applies', halted: false, role: 'follower' },
  { name: 'waits if a second change follows, committed or not', changes: 2, role: 'follower' },
  { name: 'does not count fast votes in its old configuration', slots: [fastVote], role: 'follower' },
]) {
  test(`a member with a committed but unapplied config change ${name}`, () => {
    const change = (_: unknown, i: number): Entry => ({ index: 2 + i, term: 1, type: 'confChangeV2', data: noData })
    const entries = Array.from({ length: changes }, change)
    const { node } = new TestMember({ base: { index: 1, term: 1 }, entries, hardState: { term: 1, commit: 2 } })
    node.setHalted(halted)
    node.campaign()
    for (const from of [2n, 3n]) node.step(newMessage({ type: 'MsgVoteResp', from, to: 1n, term: 2, slots }))
    assert.equal(node.basicStatus().role, role)
  })
}

test('a candidate that applies its own removal does not lead, although the others elect it', () => {
  const removal: Entry = { index: 2, term: 1, type: 'confChangeV2', data: noData }
  const { node } = new TestMember({
    base: { index: 1, term: 1 },
    entries: [removal],
    hardState: { term: 1, commit: 2 },
  })
  node.setHalted(true)
  node.campaign()
  node.setHalted(false)
  node.applyConfChange({ transition: 'auto', changes: [{ type: 'removeNode', nodeId: 1n }], context: noData })
  for (const from of [2n, 3n]) node.step(newMessage({ type: 'MsgVoteResp', from, to: 1n, term: 2 }))
  assert.equal(node.basicStatus().role, 'follower')
})
