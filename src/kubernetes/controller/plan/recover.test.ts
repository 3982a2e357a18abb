import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Drawing, draw, idOf, podOf } from '../../../../test/support/fixtures/controller.ts'
import { testPlans } from '../../../../test/support/fixtures/plan-cases.ts'
import { plan } from './plan.ts'
import { expectedBackMs } from './quorum-evidence.ts'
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
  const lost = plan(draw({ slots: 'VVeee', replicas: 5, status: { 1: { lastIndex: 101 } } }))
  const message = lost.notices.find(({ reason }) => reason === 'QuorumLost')?.message ?? ''
  assert.match(message, /: kubectl annotate statefulset k keelson\/recover-quorum=k-1$/)
  assert.equal(lost.conditions.find(({ type }) => type === 'Degraded')?.status, 'True')
})

const silent = (silentForMs: number, ready: boolean): Pick<Drawing, 'more'> => ({
  more: { 1: { silentForMs, pod: podOf(1, { ready }) }, 2: { silentForMs, pod: podOf(2, { ready }) } },
})
const withLeader = (ready: boolean): Partial<Drawing> => ({
  status: { 0: { hasLeader: true } },
  more: { 0: { pod: podOf(0, { ready }) } },
})
const starting = { phase: 'starting' } as const

/** The reasons of the notices, with `+` after one that suggests a recovery. */
const evidenceCases: readonly (readonly [string, Partial<Drawing>, string])[] = [
  ['two pods stall briefly', silent(3_000, true), ''],
  ['only the controller cannot reach two pods', silent(expectedBackMs, true), 'PodUnreachable'],
  ['the remaining member has a leader', withLeader(true), 'PodUnreachable'],
  ['a member with a stalled disk remembers a leader', { ...withLeader(false), slots: 'Vee' }, 'QuorumLost+'],
  ['two pods have just failed', silent(20_000, false), 'QuorumLost'],
  ['two pods are opening their data', { slots: 'Vee', status: { 1: starting, 2: starting } }, 'QuorumLost'],
  ['two pods have long been down', silent(expectedBackMs, false), 'QuorumLost+'],
  ['two volumes are empty', { slots: 'Vee' }, 'QuorumLost+'],
]
for (const [name, drawing, expected] of evidenceCases) {
  test(`the controller reports ${expected || 'nothing'} if ${name}`, () => {
    const { notices } = plan(draw({ slots: 'Vaa', replicas: 3, ...drawing }))
    const told = notices.map(({ reason, message }) => (message.includes('recover-quorum') ? `${reason}+` : reason))
    assert.equal(told.join(), expected)
  })
}

test('a confirmed recovery does not run while the other pods are ready', () => {
  const drawing = { slots: 'Vaa', replicas: 3, ...silent(expectedBackMs, true) }
  const code = recoveryCode(draw(drawing).byOrdinal.get(0)?.status ?? assert.fail())
  const { step, notices } = plan(draw({ ...drawing, set: { recoverQuorum: 'k-0', recoverQuorumConfirm: code } }))
  assert.equal(step, undefined)
  assert.match(notices.at(-1)?.message ?? '', /rejected: k-1 is ready/)
})

test('force-deleting a pod is suggested only after its grace period, and only if the leader has lost it too', () => {
  const advise = (graceLeftMs: number, steady: boolean): string => {
    const standing = new Map([0, 1, 2].map((i) => [idOf(i), { steady: i < 2 || steady, match: 100 }]))
    const more = { 2: { pod: podOf(2, { terminating: true, graceLeftMs }) } }
    return JSON.stringify(plan(draw({ slots: 'LVa', replicas: 3, more, cluster: { standing } })).notices)
  }
  assert.match(advise(0, false), /force-delete/)
  assert.doesNotMatch(advise(1_000, false) + advise(0, true), /force-delete/)
})

test('a member without a state does not delay a recovery, but the operator learns that it may hold newer writes', () => {
  const status = { 1: { phase: 'starting', damage: 'no state', members: [] } } as const
  const { notices } = plan(draw({ slots: 'VVa', replicas: 3, quorum: false, status, set: { recoverQuorum: 'k-0' } }))
  const message = notices.find(({ reason }) => reason === 'RecoverQuorumCode')?.message ?? ''
  assert.match(message, /k-1 cannot be repaired, but may hold newer writes/)
})
