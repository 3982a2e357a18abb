import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Drawing, draw, podOf } from '../../../../test/support/fixtures/controller.ts'
import type { Condition } from '../model/actions.ts'
import type { KubeSet } from '../model/kube.ts'
import { plan } from '../plan/plan.ts'
import { formatHealth, settledCondition } from './health.ts'

const set = { generation: 4, annotations: { 'keelson/settings-digest': 'ab' } } as unknown as KubeSet
const access = (status: Condition['status'], reason: string): Condition[] => [
  { type: 'AccessSynced', status, reason, message: '' },
]
const outdated = { more: { 1: { pod: podOf(1, { revision: 'r0' }) } } }

const rows: readonly [name: string, drawing: Partial<Drawing>, want: RegExp, conditions?: Condition[]][] = [
  ['three voters', {}, /^Healthy\/4\/ab$/],
  ['a hibernated cluster', { slots: 'xxx', replicas: 0 }, /^Healthy/],
  ['a replica, which takes its users from its source', {}, /^Healthy/, access('Unknown', 'Replica')],
  [
    'a declaration that is not judged yet',
    {},
    /^Progressing\/4\/ab: AccessSynced is Unknown/,
    access('Unknown', 'Pending'),
  ],
  [
    'a user that cannot be applied',
    {},
    /^Degraded.*AccessSynced is False \(NotApplied\)/,
    access('False', 'NotApplied'),
  ],
  ['a learner', { slots: 'LVl' }, /^Progressing.*MembershipSynced/],
  ['a member that is away', { slots: 'LVa' }, /^Progressing.*MemberAway/],
  ['a lost quorum', { slots: 'Vaa' }, /^Degraded.*QuorumLost/],
  ['a pod that is not ready', { more: { 2: { pod: podOf(2, { ready: false }) } } }, /^Progressing.*pod 2 is not ready/],
  ['a rolling update', { ...outdated, set: { updatesPods: true } }, /^Progressing.*pod 1 is not updated/],
  ['a managed update', { ...outdated, policy: { managedUpdates: true } }, /^Progressing/],
  ['an outdated pod that only the user replaces', outdated, /^Healthy/],
  ['a paused controller', { set: { paused: true } }, /^Suspended/],
]
for (const [name, drawing, want, more = []] of rows) {
  test(`the health of ${name} matches ${want}`, () => {
    const observed = draw({ slots: 'LVV', replicas: 3, ...drawing })
    const { pods, conditions } = plan(observed)
    assert.match(
      formatHealth(set, [settledCondition(observed, { pods, conditions: [...conditions, ...more] })]) ?? '',
      want,
    )
  })
}
