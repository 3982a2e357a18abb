import assert from 'node:assert/strict'
import { test } from 'node:test'
import { claimOf, draw, idOf, urlOf, volumeOf } from '../../../../test/support/fixtures/controller.ts'
import { terminating, testPlans, unsteady } from '../../../../test/support/fixtures/plan-cases.ts'
import { plan } from './plan.ts'

/** Moves the start ordinal to 3, so pods 0 to 2 are terminating with this much grace period left. */
const moving = (graceLeftMs: number) => ({
  replicas: 3,
  set: { start: 3 },
  more: Object.fromEntries([0, 1, 2].map((slot) => [slot, terminating(graceLeftMs)])),
})

testPlans([
  // Scaling up.
  { name: 'the initial member gets one learner', slots: 'Lww', replicas: 3, want: 'addLearner 1' },
  {
    name: 'the controller waits for an added learner to start',
    slots: 'Ljw',
    replicas: 3,
    want: 'nothing',
    held: /another learner/,
  },
  { name: 'a learner that caught up is promoted', slots: 'Llw', replicas: 3, want: 'promote 1' },
  {
    name: 'a learner that has only just connected is not promoted',
    slots: 'Llw',
    replicas: 3,
    cluster: unsteady(1),
    want: 'nothing',
    held: /five seconds/,
  },
  {
    name: 'a learner far behind is not promoted',
    slots: 'Llw',
    replicas: 3,
    cluster: { commit: 5_000, standing: new Map([[idOf(1), { steady: true, match: 3_000 }]]) },
    want: 'nothing',
    held: /2000 entries behind/,
  },
  {
    name: 'a learner without progress for ten minutes is reported and kept',
    slots: 'LVVl',
    replicas: 4,
    cluster: unsteady(3),
    more: { 3: { stuckForMs: 600_000 } },
    want: 'nothing',
    held: /five seconds/,
    notice: 'LearnerStuck',
  },
  {
    name: 'a terminating pod is not added',
    slots: 'Lww',
    replicas: 3,
    more: { 1: terminating(500_000) },
    want: 'addLearner 2',
  },
  {
    name: 'a terminating pod does not bootstrap a cluster',
    slots: 'www',
    replicas: 3,
    more: { 0: terminating(500_000) },
    want: 'nothing',
  },
  { name: 'the next learner is added after a promotion', slots: 'LVw', replicas: 3, want: 'addLearner 2' },
  { name: 'a cluster in the desired state needs no step', slots: 'LVV', replicas: 3, want: 'nothing' },
  {
    name: 'no learner is added without an active quorum',
    slots: 'LVVw',
    replicas: 4,
    cluster: unsteady(1, 2),
    want: 'nothing',
    held: /1 of 3/,
  },
  { name: 'ordinals can start at 5', slots: 'LVw', replicas: 3, start: 5, want: 'addLearner 7' },
  { name: 'ordinal 10 is added after ordinal 9', slots: 'LVVVVVVVVVw', replicas: 11, want: 'addLearner 10' },
  // Scaling down.
  { name: 'the highest ordinal is removed first', slots: 'LVVVV', replicas: 3, want: 'remove 4' },
  { name: 'ordinals are compared numerically', slots: 'LVVVVVVVVVVV', replicas: 3, want: 'remove 11' },
  { name: 'the leader transfers leadership before its removal', slots: 'VVVL', replicas: 3, want: 'moveLeader 0' },
  { name: 'followers are removed before the leader', slots: 'VVVVL', replicas: 3, want: 'remove 3' },
  { name: 'two voters shrink to one', slots: 'LV', replicas: 1, want: 'remove 1' },
  {
    name: 'the leader of two voters transfers leadership before its removal',
    slots: 'VL',
    replicas: 1,
    want: 'moveLeader 0',
  },
  { name: 'a dead member is removed before live ones', slots: 'LVVxV', replicas: 3, want: 'remove 3' },
  {
    name: 'a pod that has just disappeared does not count as dead, so the live member is removed',
    slots: 'LVVVx',
    replicas: 3,
    more: { 4: { podGoneForMs: 1_000 } },
    want: 'remove 3',
  },
  { name: 'a learner is removed before voters', slots: 'LVVVl', replicas: 3, want: 'remove 4' },
  {
    name: 'an unstarted learner at an undesired ordinal is removed immediately',
    slots: 'LVVVj',
    replicas: 4,
    want: 'remove 4',
  },
  {
    name: 'no member is removed if too few active voters would remain',
    slots: 'LaaVV',
    replicas: 3,
    want: 'nothing',
    held: /2 active voters would remain of 4/,
    notice: 'ScaleHeld',
  },
  {
    name: 'a lost replica is replaced before any is removed',
    slots: 'LVwVV',
    replicas: 3,
    more: { 3: terminating(500_000), 4: terminating(500_000) },
    want: 'addLearner 2',
  },
  {
    name: 'the removal comes first if a terminating pod has little grace period left',
    slots: 'LVwVV',
    replicas: 3,
    more: { 3: terminating(500_000), 4: terminating(100_000) },
    want: 'remove 4',
  },
  {
    name: 'the removal waits for a replacement that is catching up',
    slots: 'LVlVV',
    replicas: 3,
    cluster: unsteady(2),
    more: { 3: terminating(500_000), 4: terminating(500_000) },
    want: 'nothing',
    held: /five seconds/,
  },
  {
    name: 'when the start ordinal moves, no member is removed before the new pods exist',
    slots: 'LVV...',
    ...moving(500_000),
    want: 'nothing',
    held: /pod 3 has not joined yet/,
  },
  {
    name: 'no member is removed while the new pods set aside the data of former members',
    slots: 'LVVOOO',
    ...moving(500_000),
    want: 'nothing',
    held: /pod 3 has not joined yet/,
  },
  {
    name: 'the new pods join while the old members still vote',
    slots: 'LVVw..',
    ...moving(500_000),
    want: 'addLearner 3',
  },
  {
    name: 'the removal waits for a new member that has not started',
    slots: 'LVVj..',
    ...moving(500_000),
    want: 'nothing',
    held: /pod 3 has not joined yet/,
  },
  {
    name: 'the removal also waits if another pod is queued behind the unstarted member',
    slots: 'LVVjw.',
    ...moving(500_000),
    want: 'nothing',
    held: /another learner/,
  },
  {
    name: 'the first old member is removed once there are more voters than desired',
    slots: 'LVVV..',
    ...moving(500_000),
    want: 'remove 2',
  },
  {
    name: 'old members with little grace period left are removed as far as the quorum allows',
    slots: 'LVV...',
    ...moving(100_000),
    want: 'remove 2',
  },
  { name: 'the volume of a removed member is retained by default', slots: 'LVVpp', replicas: 3, want: 'nothing' },
  {
    name: 'with the Delete policy, volumes are deleted from the highest ordinal down',
    slots: 'LVVpp',
    replicas: 3,
    policy: { pvcReclaim: 'Delete' },
    want: 'deleteClaim 4',
  },
  {
    name: 'the volume of a current member is not deleted',
    slots: 'LVVx',
    replicas: 3,
    policy: { pvcReclaim: 'Delete' },
    more: { 3: { podGoneForMs: 1_000 } },
    want: 'nothing',
  },
  {
    name: 'a volume is not deleted right after its pod disappears',
    slots: 'LVVp',
    replicas: 3,
    policy: { pvcReclaim: 'Delete' },
    more: { 3: { podGoneForMs: 1_000 } },
    want: 'nothing',
  },
  {
    name: 'a volume that is already being deleted is skipped',
    slots: 'LVVp',
    replicas: 3,
    policy: { pvcReclaim: 'Delete' },
    more: { 3: { claim: { ...claimOf(3), deleting: true } } },
    want: 'nothing',
  },
  {
    name: 'without a quorum no volume is deleted',
    slots: 'VVVp',
    replicas: 3,
    policy: { pvcReclaim: 'Delete' },
    want: 'nothing',
  },
  {
    name: 'no volume is deleted at zero replicas',
    slots: 'xxx',
    replicas: 0,
    policy: { pvcReclaim: 'Delete' },
    want: 'nothing',
  },
])

test("an addLearner step names the pod's volume and the member list it was planned on", () => {
  const { step } = plan(draw({ slots: 'Lw', replicas: 2 }))
  const want = { kind: 'addLearner', slot: 1, peerUrl: urlOf(1), volumeId: volumeOf(1), expected: 'd1' }
  assert.deepEqual(step, want)
})

test('a scale-up proceeds with one of three voters down, and is blocked with the counts if there is no active quorum', () => {
  assert.equal(plan(draw({ slots: 'LVaww', replicas: 5 })).step?.kind, 'addLearner')
  const { notices } = plan(draw({ slots: 'Laaww', replicas: 5 }))
  const held = notices.find(({ reason }) => reason === 'ScaleHeld')
  assert.equal(held?.message, 'pod 3 cannot be added now: 1 of 3 voters are active, 2 are needed')
})
