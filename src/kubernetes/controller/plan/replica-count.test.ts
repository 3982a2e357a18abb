import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clusterId, draw } from '../../../../test/support/fixtures/controller.ts'
import { testPlans } from '../../../../test/support/fixtures/plan-cases.ts'
import { plan } from './plan.ts'

const defaulted = { replicas: 1, set: { countSource: 'defaulted' } } as const
const policy = { initialReplicas: 3 }
const record = { phase: 'cluster', nonce: 'n0', slot: 0, volumeId: 'volume-0', clusterId } as const

testPlans([
  { name: 'a new StatefulSet gets its initial count', ...defaulted, slots: 'w', policy, want: 'scale 3' },
  {
    name: 'old volumes get the initial count, too',
    ...defaulted,
    slots: '.pp',
    record: undefined,
    policy,
    want: 'scale 3',
  },
  {
    name: 'a defaulted count rises to the members, and not to the initial count',
    ...defaulted,
    slots: 'LVVVV',
    policy,
    want: 'scale 5',
  },
  { name: 'without a quorum, the list of one pod raises the count', ...defaulted, slots: 'Vxxxx', want: 'scale 5' },
  {
    name: 'if pod 0 has lost its volume, the claims raise the count',
    ...defaulted,
    slots: 'wpp',
    record,
    want: 'scale 3',
  },
  { name: 'if pod 0 stays silent, the claims raise the count', ...defaulted, slots: '.pp', record, want: 'scale 3' },
  {
    name: 'the claims do not raise the count while pod 0 starts',
    ...defaulted,
    slots: '.pp',
    record,
    more: { 0: { silentForMs: 5_000 } },
    want: 'nothing',
  },
  {
    name: 'the volumes of removed members do not raise the count',
    ...defaulted,
    slots: 'Lpp',
    policy,
    want: 'nothing',
  },
  {
    name: 'a paused controller leaves the count alone',
    replicas: 1,
    slots: 'LVV',
    set: { countSource: 'defaulted', paused: true },
    want: 'nothing',
  },
  {
    name: 'the flag marks the count of an unknown manifest as defaulted',
    replicas: 1,
    slots: 'LVV',
    set: { countSource: 'unknown' },
    policy,
    want: 'scale 3',
  },
  {
    name: 'without the flag, the count of an unknown manifest applies',
    replicas: 1,
    slots: 'LVV',
    set: { countSource: 'unknown' },
    want: 'remove 2',
  },
  {
    name: 'kubectl scale to 1 removes members',
    replicas: 1,
    slots: 'LVV',
    set: { countSource: 'explicit' },
    policy,
    want: 'remove 2',
  },
  {
    name: 'a manifest with a count of 1 removes members',
    replicas: 1,
    slots: 'LVV',
    set: { countSource: 'manifest' },
    policy,
    want: 'remove 2',
  },
  {
    name: 'any count but 1 was chosen',
    replicas: 2,
    slots: 'ww',
    set: { countSource: 'defaulted' },
    policy,
    want: 'latch permit',
  },
])

test('a count stays assumed until a quorum has confirmed the members, or the user has chosen another', () => {
  const step = (slots: string, replicas = 3) =>
    plan(draw({ slots, replicas, set: { countSource: 'defaulted', assumedReplicas: 3 } })).step
  assert.deepEqual(plan(draw({ ...defaulted, slots: 'Vxx' })).step, { kind: 'scale', from: 1, to: 3, isAssumed: true })
  assert.equal(step('Vaa'), undefined)
  assert.deepEqual(step('LVVxx'), { kind: 'scale', from: 3, to: 5, isAssumed: false })
  assert.deepEqual(step('LVV'), { kind: 'scale', from: 3, to: 3, isAssumed: false })
  assert.deepEqual(step('LVV', 2), { kind: 'scale', from: 2, to: 2, isAssumed: false })
})
