import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fakePeerCalls } from '../../../../test/support/fakes/peer-calls.ts'
import { startHosts, until } from '../../../../test/support/host-cluster.ts'
import { PeerCallError } from '../../../consensus/peer/peer-client.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { RequestError } from '../../../rules/errors.ts'
import { MemberCondition } from '../condition/member-condition.ts'
import { findVotingMembers } from './voting-members.ts'

for (const [name, response, counts] of [
  ['is healthy', 'healthy', true],
  ['is halted', 'halted', true],
  ['cannot write to its disk', 'diskFailed', false],
  ['has no state', new RequestError('Stopped'), false],
  ['is frozen', new PeerCallError('timeout', 'no response'), false],
] as const) {
  test(`a connected member that ${name} ${counts ? 'counts' : 'does not count'} for the quorum`, async () => {
    const { call } = fakePeerCalls(() => ({
      condition: () => (typeof response === 'string' ? { condition: response } : Promise.reject(response)),
    }))
    const peers = { call, connectivity: { isConnected: (id: bigint) => id !== 3n, isStablyConnected: () => true } }
    const members = [{ id: 1n }, { id: 2n }, { id: 3n }]
    const voting = await findVotingMembers(
      { memberId: 1n, peers, condition: new MemberCondition(), logger: silentLogger },
      members,
    )
    assert.deepEqual([...voting.keys()], counts ? [1n, 2n] : [1n])
  })
}

test('while a member waits for its state, leader and follower reject changes that need its vote', async (t) => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { a, b, c } = cluster
  const { memberId } = c.host
  await c.loseState()
  const starting = c.start()
  const transfer = c.hold('transfer')
  await transfer.reached()
  for (const { host } of [a, b]) {
    const { connectivity } = host.peers ?? assert.fail()
    await until('c is connected', () => connectivity.isConnected(memberId))
    t.mock.method(connectivity, 'isStablyConnected', connectivity.isConnected)
    const { cluster: members } = host.member
    await assert.rejects(members.removeMember(b.host.memberId, undefined), { reason: 'Unhealthy' })
    await assert.rejects(members.addMember([`unix://${a.path('d')}`], false, undefined), { reason: 'Unhealthy' })
  }
  transfer.release()
  await starting
  await a.host.member.cluster.removeMember(b.host.memberId, undefined)
  await a.put('after')
})

test('a damaged member does not remove the only intact voter', async (t) => {
  await using cluster = await startHosts(['a', 'b'], { autoRepair: false })
  const { a, b } = cluster
  const { connectivity } = b.host.peers ?? assert.fail()
  t.mock.method(connectivity, 'isStablyConnected', connectivity.isConnected)
  b.findDamage()
  const removal = b.host.member.cluster.removeMember(a.host.memberId, undefined)
  await assert.rejects(removal, ({ cause }: Error) => /has an intact state/.test(String(cause)))
})
