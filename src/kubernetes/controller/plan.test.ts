import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  claimOf,
  clusterId,
  type Drawing,
  draw,
  idOf,
  podOf,
  urlOf,
  volumeOf,
} from '../../../test/support/fixtures/controller.ts'
import type { Step } from './actions.ts'
import { plan } from './plan.ts'
import { recoveryCode } from './recover.ts'

/** Summarizes a step as its kind and pod ordinal. */
function word(step: Step | undefined): string {
  if (step === undefined) return 'nothing'
  if (step.kind === 'latch') return `latch ${step.record.phase}`
  if (step.kind === 'scale') return `scale ${step.to}`
  if (!('slot' in step)) return step.kind
  return `${step.kind} ${step.slot}`
}

const unsteady = (...ordinals: number[]) => ({
  standing: new Map(
    Array.from({ length: 12 }, (_, i) => [idOf(i), { steady: !ordinals.includes(i), match: 100 }] as const),
  ),
})
const terminating = (graceLeftMs: number) => ({
  pod: podOf(0, { uid: 'pod', terminating: true, graceLeftMs }),
})
/** Moves the start ordinal to 3, so pods 0 to 2 are terminating with this much grace period left. */
const moving = (graceLeftMs: number) => ({
  replicas: 3,
  set: { start: 3 },
  more: Object.fromEntries([0, 1, 2].map((slot) => [slot, terminating(graceLeftMs)])),
})
/** A new template, which the pods with these ordinals already have. */
const rolling = (...updated: number[]) => ({
  policy: { managedUpdates: true },
  set: { updateRevision: 'r2' },
  more: Object.fromEntries(updated.map((slot) => [slot, { pod: podOf(slot, { revision: 'r2' }) }])),
})
const permit = { phase: 'permit', nonce: 'n0', slot: 0, volumeId: volumeOf(0), clusterId: 0n } as const

const rows: (Drawing & { name: string; want: string; held?: RegExp; notice?: string })[] = [
  // Bootstrap.
  {
    name: 'with three empty volumes, the bootstrap permit is recorded first',
    slots: 'www',
    replicas: 3,
    want: 'latch permit',
  },
  { name: 'a recorded permit is sent to the first pod', slots: 'www', replicas: 3, record: permit, want: 'permit 0' },
  {
    name: 'unresponsive pods with volumes newer than the StatefulSet do not block the bootstrap',
    slots: 'w..',
    replicas: 3,
    want: 'latch permit',
  },
  { name: 'pods without a volume do not block the bootstrap', slots: 'w__', replicas: 3, want: 'latch permit' },
  {
    name: 'a volume older than the StatefulSet may hold data, so the bootstrap waits for its pod',
    slots: 'w..',
    replicas: 3,
    more: { 1: { claim: { ...claimOf(1), createdMs: 500 } } },
    want: 'nothing',
  },
  { name: 'the bootstrap waits for the first pod', slots: '.ww', replicas: 3, want: 'nothing' },
  {
    name: 'an existing cluster on another pod is adopted',
    slots: 'wVw',
    replicas: 3,
    record: undefined,
    want: 'latch cluster',
  },
  {
    name: 'once the permit has been used, the cluster id is recorded',
    slots: 'Lww',
    replicas: 3,
    record: permit,
    want: 'latch cluster',
  },
  {
    name: "if the permit's volume is gone, the operator must intervene",
    slots: 'www',
    replicas: 3,
    record: { ...permit, volumeId: 'another' },
    want: 'nothing',
    notice: 'DataLost',
  },
  {
    name: 'a recorded cluster whose volumes are all empty is not bootstrapped again',
    slots: 'www',
    replicas: 3,
    record: { ...permit, phase: 'cluster', clusterId },
    want: 'nothing',
    notice: 'DataLost',
  },
  {
    name: 'the operator abandons a cluster by naming its id',
    slots: 'www',
    replicas: 3,
    record: { ...permit, phase: 'cluster', clusterId },
    set: { forgetCluster: clusterId.toString(16) },
    want: 'forget',
  },
  {
    name: 'naming a different id abandons nothing',
    slots: 'www',
    replicas: 3,
    record: { ...permit, phase: 'cluster', clusterId },
    set: { forgetCluster: 'c2' },
    want: 'nothing',
  },
  {
    name: 'a cluster that still has data is not abandoned',
    slots: 'Vww',
    replicas: 3,
    set: { forgetCluster: clusterId.toString(16) },
    want: 'nothing',
  },
  {
    name: 'a new StatefulSet without a replica count is scaled before the bootstrap',
    slots: 'w',
    replicas: 1,
    policy: { initialReplicas: 3 },
    want: 'scale 3',
  },
  {
    name: 'the initial count is also set over old volumes, which one pod could not wake',
    slots: 'Vxx',
    replicas: 1,
    record: undefined,
    policy: { initialReplicas: 3 },
    want: 'scale 3',
  },
  {
    name: 'an explicit replica count is left alone',
    slots: 'ww',
    replicas: 2,
    policy: { initialReplicas: 3 },
    want: 'latch permit',
  },
  {
    name: 'a later scale-down to one pod is respected',
    slots: 'LVV',
    replicas: 1,
    policy: { initialReplicas: 3 },
    want: 'remove 2',
  },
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
  // Rolling updates.
  {
    name: 'pods are not replaced without managed updates',
    slots: 'LVV',
    replicas: 3,
    set: { updateRevision: 'r2' },
    want: 'nothing',
  },
  {
    name: 'the highest follower is the first to be replaced',
    slots: 'LVV',
    replicas: 3,
    ...rolling(),
    want: 'restart 2',
  },
  { name: 'the next follower is replaced after that', slots: 'LVV', replicas: 3, ...rolling(2), want: 'restart 1' },
  {
    name: 'the leader transfers leadership before its pod is replaced',
    slots: 'VLV',
    replicas: 3,
    ...rolling(0, 2),
    want: 'moveLeader 0',
  },
  {
    name: 'nothing happens once all pods have the new template',
    slots: 'VLV',
    replicas: 3,
    ...rolling(0, 1, 2),
    want: 'nothing',
  },
  {
    name: 'two voters are updated even though both are needed for a quorum',
    slots: 'LV',
    replicas: 2,
    ...rolling(),
    want: 'restart 1',
  },
  {
    name: 'a single member restarts without a leadership transfer',
    slots: 'L',
    replicas: 1,
    ...rolling(),
    want: 'restart 0',
  },
  {
    name: 'a new pod that does not come up stops the rollout',
    slots: 'LVa',
    replicas: 3,
    ...rolling(2),
    want: 'nothing',
    held: /2 pods are waiting for the new template: pod 2 has not rejoined yet/,
  },
  {
    name: 'a pod that has only just connected to the leader pauses the rollout',
    slots: 'LVV',
    replicas: 3,
    ...rolling(2),
    cluster: unsteady(2),
    want: 'nothing',
    held: /pod 2 has not rejoined yet/,
  },
  {
    name: 'a dead member stops the rollout, regardless of its ordinal',
    slots: 'xLV',
    replicas: 3,
    ...rolling(),
    want: 'nothing',
    held: /pod 0 has not rejoined yet/,
  },
  {
    name: 'a broken pod gets the new template first',
    slots: 'LaV',
    replicas: 3,
    ...rolling(),
    want: 'restart 1',
  },
  {
    name: 'a broken pod is replaced even without a quorum',
    slots: 'Vaa',
    replicas: 3,
    ...rolling(),
    want: 'restart 1',
  },
  {
    name: 'an unreachable pod that the kubelet reports as ready is not replaced',
    slots: 'Vaa',
    replicas: 3,
    ...rolling(),
    more: { 1: { pod: podOf(1) }, 2: { pod: podOf(2) } },
    want: 'nothing',
  },
  {
    name: 'membership changes take priority over template updates',
    slots: 'LVw',
    replicas: 3,
    ...rolling(2),
    want: 'addLearner 2',
  },
  {
    name: 'a paused StatefulSet keeps its pods',
    slots: 'LVV',
    replicas: 3,
    ...rolling(),
    set: { updateRevision: 'r2', paused: true },
    want: 'nothing',
  },
  // Unavailable members, lost data and corruption.
  {
    name: 'a pod that is waiting for permission to restart is reported',
    slots: 'LVa',
    replicas: 3,
    status: { 1: { phase: 'leaving', reason: 'the leader asks to wait' } },
    want: 'nothing',
    notice: 'LeaveHeld',
  },
  { name: 'a voter that is down is kept', slots: 'LVa', replicas: 3, want: 'nothing', notice: 'MemberAway' },
  { name: 'a voter without a pod is kept indefinitely', slots: 'LVx', replicas: 3, want: 'nothing' },
  {
    name: 'the policy can replace a voter that has long been unresponsive and has no node',
    slots: 'LVa',
    replicas: 3,
    policy: { replaceUnreachableMs: 100_000 },
    more: { 2: { pod: podOf(2, { node: '' }) } },
    want: 'remove 2',
  },
  {
    name: 'a voter whose pod has a node is not replaced, because it may be partitioned but alive',
    slots: 'LVa',
    replicas: 3,
    policy: { replaceUnreachableMs: 100_000 },
    want: 'nothing',
  },
  {
    name: 'an unreachable voter is not replaced before the timeout',
    slots: 'LVx',
    replicas: 3,
    policy: { replaceUnreachableMs: 130_000 },
    want: 'nothing',
  },
  {
    name: 'an unreachable voter is not replaced without a quorum of the others',
    slots: 'Lxx',
    replicas: 3,
    policy: { replaceUnreachableMs: 100_000 },
    want: 'nothing',
    held: /quorum|active/,
  },
  {
    name: "the replaced voter's unreachable volume is deleted, so that its pod can be scheduled anywhere",
    slots: 'LV.',
    replicas: 3,
    policy: { replaceUnreachableMs: 100_000 },
    more: { 2: { pod: podOf(2, { node: '' }) } },
    want: 'deleteClaim 2',
  },
  { name: 'a member with an empty volume is removed', slots: 'LVe', replicas: 3, want: 'remove 2', notice: 'DataLost' },
  { name: 'a member with an empty volume is removed at any ordinal', slots: 'eLV', replicas: 3, want: 'remove 0' },
  {
    name: 'a briefly observed empty volume does not trigger a removal',
    slots: 'LVe',
    replicas: 3,
    more: { 2: { lostForMs: 9_999 } },
    want: 'nothing',
  },
  { name: 'a learner replaces the removed member', slots: 'wLV', replicas: 3, want: 'addLearner 0' },
  {
    name: 'no member is removed if two of three volumes are lost',
    slots: 'Lee',
    replicas: 3,
    want: 'nothing',
    held: /1 of 3 voters are active/,
  },
  {
    name: 'if the only volume is lost, the operator must intervene',
    slots: 'e',
    replicas: 1,
    want: 'nothing',
    notice: 'DataLost',
  },
  { name: 'damaged data', slots: 'LVc', replicas: 3, want: 'remove 2' },
  {
    name: 'a member with a CORRUPT alarm is removed',
    slots: 'LVV',
    replicas: 3,
    cluster: { corrupt: new Set([idOf(2)]) },
    want: 'remove 2',
  },
  {
    name: 'a corrupt member is not removed without a quorum of the others',
    slots: 'Lca',
    replicas: 3,
    want: 'nothing',
    held: /1 of 3/,
  },
  { name: 'a member added for a volume that is gone is removed', slots: 'LVo', replicas: 3, want: 'remove 2' },
  { name: 'a removed member sets its data aside without the controller', slots: 'LVO', replicas: 3, want: 'nothing' },
  {
    name: 'a pod with data of another cluster blocks all changes',
    slots: 'LVFw',
    replicas: 4,
    want: 'nothing',
    notice: 'SplitBrain',
  },
  {
    name: 'two cluster ids are reported even without a quorum',
    slots: 'VFw',
    replicas: 3,
    want: 'nothing',
    notice: 'SplitBrain',
  },
  {
    name: 'a peer URL that has changed is updated first',
    slots: 'LVV',
    replicas: 3,
    more: { 1: { peerUrl: 'https://k-1.peers:2380' } },
    want: 'update 1',
  },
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
  // Quorum lost.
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
  // Warnings for operators.
  {
    name: 'an even number of members is reported',
    slots: 'LVVV',
    replicas: 4,
    want: 'nothing',
    notice: 'EvenMemberCount',
  },
]

for (const row of rows) {
  test(`${row.slots}, ${row.replicas} wanted: ${row.want}. ${row.name}`, () => {
    const made = plan(draw(row))
    assert.equal(word(made.step), row.want)
    if (row.held !== undefined) assert.match(made.held?.text ?? 'not held', row.held)
    if (row.notice !== undefined)
      assert.ok(
        made.notices.some(({ reason }) => reason === row.notice),
        JSON.stringify(made.notices),
      )
  })
}

test('nothing is planned without a StatefulSet', () => {
  assert.equal(plan({ ...draw({ slots: 'LVVV', replicas: 3 }), set: undefined }).step, undefined)
})

test("an addLearner step names the pod's volume and the member list it was planned on", () => {
  const { step } = plan(draw({ slots: 'Lw', replicas: 2 }))
  const want = { kind: 'addLearner', slot: 1, peerUrl: urlOf(1), volumeId: volumeOf(1), expected: 'd1' }
  assert.deepEqual(step, want)
})

test('a permit names its volume, and its token combines the StatefulSet uid and the nonce', () => {
  const { step } = plan(draw({ slots: 'www', replicas: 3, record: permit }))
  assert.deepEqual(step, { kind: 'permit', slot: 0, volumeId: volumeOf(0), token: 'uid-1-n0' })
})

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

test('a scale-up proceeds with one of three voters down, and is blocked with the counts if there is no active quorum', () => {
  assert.equal(plan(draw({ slots: 'LVaww', replicas: 5 })).step?.kind, 'addLearner')
  const { notices } = plan(draw({ slots: 'Laaww', replicas: 5 }))
  const held = notices.find(({ reason }) => reason === 'ScaleHeld')
  assert.equal(held?.message, 'pod 3 cannot be added now: 1 of 3 voters are active, 2 are needed')
})
