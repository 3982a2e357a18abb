import { idOf, podOf } from '../../../../test/support/fixtures/controller.ts'
import { testPlans, unsteady } from '../../../../test/support/fixtures/plan-cases.ts'

/** A new template, which the pods with these ordinals already have. */
const rolling = (...updated: number[]) => ({
  policy: { managedUpdates: true },
  set: { updateRevision: 'r2' },
  more: Object.fromEntries(updated.map((slot) => [slot, { pod: podOf(slot, { revision: 'r2' }) }])),
})

/** Pod 2 responds to the controller, but has no leader. */
const cutOff = (pod = {}) => ({
  ...rolling(),
  replicas: 3,
  more: { 2: { pod: podOf(2, { ready: false, ...pod }) } },
  status: { 2: { hasLeader: false } },
  cluster: { standing: new Map([0, 1].map((slot) => [idOf(slot), { steady: true, match: 100 }])) },
})

testPlans([
  { name: 'a pod that cannot rejoin gets the corrected template', slots: 'LVV', ...cutOff(), want: 'restart 2' },
  {
    name: 'a pod that waits for the voters of an old release keeps its member, and stops the rollout',
    slots: 'LVV',
    ...cutOff({ revision: 'r2' }),
    status: { 2: { hasLeader: false, reason: 'member k-0 runs Keelson 0.7 or older' } },
    want: 'nothing',
    notice: 'PodFailing',
  },
  { name: 'without a quorum, a pod that merely has no leader stays', slots: 'VVV', ...cutOff(), want: 'nothing' },
  {
    name: 'a pod that rejects the scheme of its peer URL is replaced even without a quorum',
    slots: 'VVV',
    ...cutOff({ onlyPeerScheme: 'https' }),
    want: 'restart 2',
  },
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
    name: "the leader's ranking decides who takes over",
    slots: 'VLV',
    replicas: 3,
    ...rolling(0, 2),
    cluster: { successors: [idOf(2), idOf(0)] },
    want: 'moveLeader 2',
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
])
