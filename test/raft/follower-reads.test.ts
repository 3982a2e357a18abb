/** A follower's read request as its confirmation of the leader. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { among, FastGroup, ofType } from './fast-group.ts'
import type { MemberOptions } from './test-member.ts'

const withoutHeartbeats = ofType('MsgReadIndex', 'MsgReadIndexResp')

function groupOf(size: number, options: MemberOptions = {}): FastGroup {
  return new FastGroup(size, { fastPath: undefined, readsConfirmLeader: true, ...options })
}

for (const [name, reader, needsRound, create] of [
  ['a follower among two voters', 2n, false, () => groupOf(2)],
  ['a follower among three voters', 2n, false, () => groupOf(3)],
  ['a follower among four voters', 2n, true, () => groupOf(4)],
  ['the leader', 1n, true, () => groupOf(3)],
  ['a learner', 4n, true, () => groupOf(3, { learners: [4n] })],
  ['a follower that does not send its term', 2n, true, () => groupOf(3, { readsConfirmLeader: false })],
  ['a follower in a joint configuration', 2n, true, () => groupOf(5).change('removeNode', 4n, 5n).deliver()],
] as const) {
  test(`a read at ${name} needs ${needsRound ? 'a' : 'no'} heartbeat round`, () => {
    const group = create()
    group.member(reader).node.readIndex('r')
    assert.equal(group.deliver(withoutHeartbeats).member(reader).reads.length, needsRound ? 0 : 1)
    assert.deepEqual(group.deliver().member(reader).reads, [{ index: group.member(1n).status.commit, context: 'r' }])
  })
}

test('a deposed leader does not respond to a reader in a later term', () => {
  const group = groupOf(3).elect(2n, [3n]).propose(2n, 'v').deliver(among(2n, 3n)).drop()
  group.member(3n).node.readIndex('r')
  const misrouted = group.take(withoutHeartbeats).map((request) => ({ ...request, to: 1n }))
  assert.deepEqual([misrouted.length, group.member(1n).status.role], [1, 'leader'])
  assert.deepEqual(group.arrive(misrouted).take(withoutHeartbeats), [])
})
