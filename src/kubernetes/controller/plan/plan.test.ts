import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Drawing, draw } from '../../../../test/support/fixtures/controller.ts'
import { testPlans } from '../../../../test/support/fixtures/plan-cases.ts'
import { plan } from './plan.ts'

testPlans([
  // Paused, deleted or scaled to zero.
  { name: 'paused', slots: 'LVVVV', replicas: 3, set: { paused: true }, want: 'nothing' },
  { name: 'being deleted', slots: 'LVVVV', replicas: 0, set: { deleting: true }, want: 'nothing' },
  {
    name: 'scaling to zero hibernates the cluster and removes no member',
    slots: 'LVV',
    replicas: 0,
    want: 'nothing',
    notice: 'Hibernated',
  },
  {
    name: 'waking with too few replicas for a quorum is reported',
    slots: 'Vxx',
    replicas: 1,
    want: 'nothing',
    notice: 'WakeBlocked',
  },
  { name: 'waking with enough replicas waits for the election', slots: 'VVx', replicas: 2, want: 'nothing' },
  { name: 'after waking, the remaining members are scaled down', slots: 'LVx', replicas: 2, want: 'remove 2' },
  // Warnings for operators.
  {
    name: 'an even number of members is reported',
    slots: 'LVVV',
    replicas: 4,
    want: 'nothing',
    notice: 'EvenMemberCount',
  },
])

test('nothing is planned without a StatefulSet', () => {
  assert.equal(plan({ ...draw({ slots: 'LVVV', replicas: 3 }), set: undefined }).step, undefined)
})

test('a member outside the StatefulSet is counted, reported and left alone', () => {
  const drawn = draw({ slots: 'LV', replicas: 2 })
  const stranger = { ...(drawn.cluster?.members[0] ?? assert.fail()), id: 77n, ordinal: undefined }
  const cluster = { ...(drawn.cluster ?? assert.fail()), members: [...(drawn.cluster?.members ?? []), stranger] }
  const made = plan({ ...drawn, cluster })
  assert.equal(made.step, undefined)
  assert.ok(made.notices.some(({ reason }) => reason === 'ForeignMember'))
  assert.equal(made.summary.voters, 3)
})

test('the conditions reflect the state of the cluster', () => {
  const conditions = (drawing: Drawing): Record<string, string> =>
    Object.fromEntries(plan(draw(drawing)).conditions.map(({ type, status }) => [type, status]))
  const good = conditions({ slots: 'LVV', replicas: 3 })
  assert.deepEqual(
    [good['Available'], good['MembershipSynced'], good['QuorumHealthy'], good['Degraded'], good['Progressing']],
    ['True', 'True', 'True', 'False', 'False'],
  )
  assert.equal(conditions({ slots: 'LVa', replicas: 3 })['Degraded'], 'True')
  assert.equal(conditions({ slots: 'LVw', replicas: 3 })['MembershipSynced'], 'False')
  assert.equal(conditions({ slots: 'LVV', replicas: 0 })['Hibernated'], 'True')
  assert.equal(conditions({ slots: 'Vaa', replicas: 3 })['QuorumHealthy'], 'False')
  assert.equal(conditions({ slots: 'VVa', replicas: 3 })['QuorumHealthy'], 'Unknown')
  assert.equal(conditions({ slots: 'LaaVV', replicas: 3 })['ScaleHeld'], 'True')
})
