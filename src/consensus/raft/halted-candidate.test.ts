import assert from 'node:assert/strict'
import { test } from 'node:test'
import { emptyConfState } from './conf-state.ts'
import { type Entry, noData } from './entry.ts'
import { MemoryStorage } from './memory-storage.ts'
import { newMessage } from './message.ts'
import { RawNode } from './raw-node.ts'

const fastVote = { index: 3, term: 1, data: Buffer.from('v'), decided: false }

for (const { name, halted = true, changes = 1, slots = [], role } of [
  { name: 'leads if it is halted', role: 'leader' },
  { name: 'waits if it still applies', halted: false, role: 'follower' },
  { name: 'waits if a second change follows, committed or not', changes: 2, role: 'follower' },
  { name: 'does not count fast votes in its old configuration', slots: [fastVote], role: 'follower' },
]) {
  test(`a member with a committed but unapplied config change ${name}`, () => {
    const storage = new MemoryStorage()
    storage.applySnapshot({ index: 1, term: 1, confState: { ...emptyConfState, voters: [1n, 2n, 3n] }, data: noData })
    const change = (_: unknown, i: number): Entry => ({ index: 2 + i, term: 1, type: 'confChangeV2', data: noData })
    storage.append(Array.from({ length: changes }, change))
    storage.setHardState({ term: 1, vote: 0n, commit: 2 })
    const node = new RawNode({
      id: 1n,
      electionTicks: 10,
      heartbeatTicks: 1,
      random: () => 0,
      storage,
      applied: 1,
      preVote: false,
    })
    node.setHalted(halted)
    node.campaign()
    for (const from of [2n, 3n]) node.step(newMessage({ type: 'MsgVoteResp', from, to: 1n, term: 2, slots }))
    assert.equal(node.basicStatus().role, role)
  })
}
