/** What a leader sends while it probes a follower's log. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Message } from '../../src/consensus/raft/message.ts'
import { TestMember } from './test-member.ts'

const heartbeatResponse = { type: 'MsgHeartbeatResp', from: 2n, term: 1 } as const

/** Returns the number of entries in each append to member 2. */
function entryCounts(messages: readonly Message[]): number[] {
  return messages.filter(({ type, to }) => type === 'MsgApp' && to === 2n).map(({ entries }) => entries.length)
}

function leaderWith(words: readonly string[]): TestMember {
  const leader = new TestMember()
  leader.lead()
  leader.propose(...words)
  return leader
}

test('a small probe carries its entries', () => {
  assert.deepEqual(entryCounts(leaderWith(['small']).receive(heartbeatResponse)), [2])
})

const backlogs = { 'a large entry': ['x'.repeat(5_000)], 'many small entries': Array<string>(2_000).fill('x') }
for (const [name, words] of Object.entries(backlogs)) {
  test(`${name}: sent once, however often the probe is repeated`, () => {
    const leader = leaderWith(words)
    for (let i = 0; i < 3; i++) assert.deepEqual(entryCounts(leader.receive(heartbeatResponse)), [0])
    assert.deepEqual(entryCounts(leader.propose('more')), [], 'a proposal does not repeat the probe')
    const probeResponse = { type: 'MsgAppResp', from: 2n, term: 1, index: 0 } as const
    assert.deepEqual(entryCounts(leader.receive(probeResponse)), [words.length + 2])
    assert.deepEqual(entryCounts(leader.receive(probeResponse)), [])
  })
}
