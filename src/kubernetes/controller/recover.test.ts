import assert from 'node:assert/strict'
import { test } from 'node:test'
import { draw, idOf } from '../../../test/support/fixtures/controller.ts'
import { testPlans } from '../../../test/support/fixtures/plan-cases.ts'
import { plan } from './plan.ts'
import { recoveryCode } from './recover.ts'

testPlans([
  {
    name: 'a lost quorum is not recovered automatically',
    slots: 'Vaa',
    replicas: 3,
    want: 'nothing',
    notice: 'QuorumLost',
  },
  {
    name: 'a recovery request reports what would be lost and a confirmation code',
    slots: 'Vaa',
    replicas: 3,
    set: { recoverQuorum: 'k-0' },
    want: 'nothing',
    notice: 'RecoverQuorumCode',
  },
  {
    name: 'a wrong confirmation code has no effect',
    slots: 'Vaa',
    replicas: 3,
    set: { recoverQuorum: 'k-0', recoverQuorumConfirm: 'x' },
    want: 'nothing',
  },
  {
    name: 'recovery is rejected if the named pod does not respond',
    slots: 'Vaa',
    replicas: 3,
    set: { recoverQuorum: 'k-1' },
    want: 'nothing',
    notice: 'RecoverQuorumRefused',
  },
  {
    name: 'recovery is rejected if a quorum could form',
    slots: 'VVa',
    replicas: 3,
    quorum: false,
    set: { recoverQuorum: 'k-0' },
    want: 'nothing',
    notice: 'RecoverQuorumRefused',
  },
  {
    name: 'recovery is rejected if another pod has a newer log',
    slots: 'VVaaa',
    replicas: 5,
    status: { 1: { lastIndex: 101 } },
    set: { recoverQuorum: 'k-0' },
    want: 'nothing',
    notice: 'RecoverQuorumRefused',
  },
])

test('a recovery runs once its code is confirmed', () => {
  const asked = draw({ slots: 'Vaa', replicas: 3, set: { recoverQuorum: 'k-0' } })
  const status = asked.byOrdinal.get(0)?.status
  assert.ok(status !== undefined)
  const code = recoveryCode(status)
  const message = plan(asked).notices.find(({ reason }) => reason === 'RecoverQuorumCode')?.message ?? ''
  assert.ok(message.includes(code), message)
  const confirmed = draw({ slots: 'Vaa', replicas: 3, set: { recoverQuorum: 'k-0', recoverQuorumConfirm: code } })
  assert.deepEqual(plan(confirmed).step, { kind: 'recover', slot: 0, memberId: idOf(0), code })
})

test('WakeBlocked reports the replica count needed to wake the cluster', () => {
  const blocked = plan(draw({ slots: 'Vxxxx', replicas: 1 }))
  assert.match(blocked.notices.find(({ reason }) => reason === 'WakeBlocked')?.message ?? '', /--replicas=3 /)
})

test('QuorumLost gives a ready-to-run command that names the pod with the newest log', () => {
  const lost = plan(draw({ slots: 'VVaaa', replicas: 5, status: { 1: { lastIndex: 101 } } }))
  const message = lost.notices.find(({ reason }) => reason === 'QuorumLost')?.message ?? ''
  assert.match(message, /: kubectl annotate statefulset k keelson\/recover-quorum=k-1$/)
})

test('a member without a state does not delay a recovery, but the operator learns that it may hold newer writes', () => {
  const status = { 1: { phase: 'starting', damage: 'no state', members: [] } } as const
  const { notices } = plan(draw({ slots: 'VVa', replicas: 3, quorum: false, status, set: { recoverQuorum: 'k-0' } }))
  const message = notices.find(({ reason }) => reason === 'RecoverQuorumCode')?.message ?? ''
  assert.match(message, /k-1 cannot be repaired, but may hold newer writes/)
})
