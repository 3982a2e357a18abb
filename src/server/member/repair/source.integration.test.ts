import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from '../../../../test/support/eventually.ts'
import { startHosts, type TestHost } from '../../../../test/support/host-cluster.ts'
import { newMessage } from '../../../consensus/raft/message.ts'
import { AlarmAction, AlarmType } from '../../../generated/etcdserverpb/maintenance.ts'
import { askCondition, callSwap, requestState } from './calls.ts'

const peersOf = ({ host }: TestHost) => host.peers ?? assert.fail()
const askForSwap = (member: TestHost, leader: TestHost, isFinished = false) =>
  callSwap(peersOf(member), leader.host.memberId, { isFinished })

async function askForState(member: TestHost, source: TestHost): Promise<void> {
  await requestState(peersOf(member), await askCondition(peersOf(member), source.host.memberId, 0), false)
}

test('one member swaps at a time, and only while the others are a quorum', async () => {
  await using cluster = await startHosts(['a', 'b', 'c', 'd', 'e'], { autoRepair: false })
  const { a, b, c, d, e } = cluster
  assert.equal(await askForSwap(b, a), '')
  assert.equal(await askForSwap(c, a), 'another member is swapping its state')
  await askForSwap(b, a, true)
  assert.equal(await askForSwap(c, a), '')
  await askForSwap(c, a, true)
  await assert.rejects(askForSwap(b, c), { reason: 'NotLeader' })

  // A halted member is connected, but may swap at any moment.
  d.halt()
  const voters = [a, b, c, d, e].map(({ host }) => host.memberId)
  const activity = { voters, active: new Set(voters) }
  assert.equal(a.host.member.leavePermits.requestRestart(e.host.memberId, activity), undefined)
  assert.equal(await askForSwap(b, a), 'the quorum depends on this member')
})

test('the new leader of a managed cluster delays a swap, because another member may be restarting', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'], { managed: true })
  const { a, b } = cluster
  const { member } = a.host
  member.onLeader({ leader: member.memberId, role: 'leader', term: member.raftTerm })
  assert.match(member.leavePermits.requestSwap(b.host.memberId) ?? '', /the previous leader/)
  await eventually('the swap is granted', async () => (await askForSwap(b, a)) === '' || undefined)
})

test('only the leader supplies a state, after it has committed a new entry', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'])
  const { a, b, c } = cluster
  await assert.rejects(askForState(b, c), { reason: 'NotLeader' })
  const { lastIndex } = a.host.member.consensus.status()
  await askForState(b, a)
  assert.ok(a.host.member.machine.appliedIndex > lastIndex)
  await a.logs('does not need that snapshot')
})

test('a leader with another hash, a CORRUPT alarm or damage supplies no state', async () => {
  await using cluster = await startHosts(['a', 'b'], { autoRepair: false })
  const { a, b } = cluster
  // Otherwise the leader would transfer its leadership.
  b.findDamage()
  const { member } = a.host
  const assertRefuses = async (reason: string): Promise<void> => {
    await assert.rejects(askForState(b, a), { reason })
    const snapshot = newMessage({ type: 'MsgSnap', to: b.host.memberId })
    await assert.rejects(
      member.sendState(snapshot, async () => assert.fail('sent')),
      { reason },
    )
  }
  // A scrub would clear the finding.
  await member.background.scrubber.close()
  member.condition.report({ kind: 'hashCompared', differs: true })
  await assertRefuses('HistoryUnconfirmed')
  member.condition.report({ kind: 'hashCompared', differs: false })

  const value = { action: AlarmAction.ACTIVATE, memberId: member.memberId, alarm: AlarmType.CORRUPT, spaceLimit: '' }
  await new Promise((resolve) => member.consensus.propose({ case: 'alarm', value }, resolve))
  await assertRefuses('HistoryUnconfirmed')
  a.findDamage()
  await assertRefuses('StateDamaged')
})

test('a sender that finds damage during a transfer does not finish it', async () => {
  await using cluster = await startHosts(['a'])
  const sending = cluster.a.host.member.sendState(newMessage({ type: 'MsgSnap', to: 2n }), async (_, chunks) => {
    for await (const _chunk of chunks) cluster.a.findDamage()
  })
  await assert.rejects(sending, { reason: 'StateDamaged' })
})
