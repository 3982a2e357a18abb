import { idOf, podOf } from '../../../../test/support/fixtures/controller.ts'
import { testPlans } from '../../../../test/support/fixtures/plan-cases.ts'

const damage = '000012.sst fails its checksum'
const three = { slots: 'LVV', replicas: 3 }
const rollout = {
  ...three,
  policy: { managedUpdates: true },
  set: { updateRevision: 'r2' },
  more: { 1: { pod: podOf(1, { ready: false }) } },
}

testPlans([
  {
    ...three,
    name: 'a member that is repairing itself is kept, even with a CORRUPT alarm',
    status: { 2: { phase: 'starting', damage } },
    cluster: { corrupt: new Set([idOf(2)]) },
    want: 'nothing',
    notice: 'MemberDamaged',
  },
  {
    ...three,
    name: 'a repair between two passes is reported',
    status: { 2: { repairedDamage: damage } },
    want: 'nothing',
    notice: 'MemberRepaired',
  },
  {
    ...three,
    name: 'a member that cannot repair itself is replaced',
    status: { 2: { phase: 'corrupt', damage } },
    want: 'remove 2',
    notice: 'MemberDamaged',
  },
  {
    ...three,
    name: 'with repair turned off, the damaged files are kept',
    status: { 2: { phase: 'damaged' } },
    want: 'nothing',
    notice: 'MemberDamaged',
  },
  {
    ...three,
    name: 'no running member is replaced if all are damaged',
    status: { 0: { damage }, 1: { damage }, 2: { phase: 'corrupt', damage } },
    want: 'nothing',
    held: /all other voters have damaged data/,
  },
  {
    name: 'a scale-down keeps the last intact voter',
    slots: 'LV',
    replicas: 1,
    status: { 0: { damage } },
    want: 'nothing',
    held: /all other voters have damaged data/,
  },
  {
    ...rollout,
    name: 'a rolling update waits for a repair',
    status: { 1: { phase: 'starting', damage } },
    want: 'nothing',
    held: /pod 1 has not rejoined/,
  },
  {
    ...rollout,
    name: 'a rolling update starts with a damaged pod whose repair is turned off',
    status: { 1: { phase: 'damaged' } },
    want: 'restart 1',
  },
  {
    ...rollout,
    name: 'a damaged pod is not restarted while another voter is down',
    slots: 'LVVVx',
    replicas: 5,
    status: { 1: { phase: 'damaged' } },
    want: 'nothing',
    held: /waiting for the new template/,
  },
  {
    ...rollout,
    name: 'a damaged pod that the quorum needs is not restarted',
    slots: 'LV',
    replicas: 2,
    status: { 1: { phase: 'damaged', damage } },
    want: 'nothing',
    held: /may not open again/,
  },
  {
    ...rollout,
    name: 'a rolling update waits for a damaged pod that is still ready',
    more: {},
    status: { 2: { damage } },
    want: 'nothing',
    held: /pod 2 is not repaired/,
  },
  {
    ...three,
    name: 'a connected member without a state does not count for a removal',
    status: { 1: { phase: 'starting', damage }, 2: { phase: 'corrupt', damage } },
    want: 'nothing',
    held: /1 active voters would remain/,
  },
])
