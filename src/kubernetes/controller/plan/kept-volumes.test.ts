import { claimOf, draw, plainVolume } from '../../../../test/support/fixtures/controller.ts'
import { testPlans } from '../../../../test/support/fixtures/plan-cases.ts'
import { defined } from '../../../base/assert.ts'
import { recoveryCode } from './recover.ts'

const kept = (ordinal: number) => ({ [ordinal]: { claim: { ...claimOf(ordinal), isKept: true } } })
const base = { replicas: 3, policy: { pvcReclaim: 'Delete', replaceUnreachableMs: 1, replaceVolumes: true } } as const
const survivor = defined(draw({ slots: 'Vxx', replicas: 3 }).byOrdinal.get(0)?.status, 'the pod responds')
const recovery = { ...base, slots: 'Vxx', set: { recoverQuorum: 'k-0', recoverQuorumConfirm: recoveryCode(survivor) } }
const fast = { ...plainVolume, storageClass: 'fast' }
const newClass = { ...base, slots: 'LVV', set: { createdMs: 3_000, volumes: { template: fast, wanted: fast } } }

testPlans([
  {
    ...base,
    name: 'a claim is marked before its member is removed',
    slots: 'LVVV',
    status: { 3: { mayHoldOnlyCopy: true } },
    want: 'markClaim 3',
  },
  {
    ...base,
    name: 'a marked claim outlasts a scale-down',
    slots: 'LVVp',
    more: kept(3),
    want: 'nothing',
    notice: 'VolumeKept',
  },
  { ...base, name: 'a marked claim outlasts its node', slots: 'LVx', more: kept(2), want: 'nothing' },
  { ...base, name: 'the mark goes with the kept data', slots: 'LVV', more: kept(2), want: 'markClaim 2' },
  { ...recovery, name: 'a quorum recovery first marks the other claims', more: kept(1), want: 'markClaim 2' },
  { ...recovery, name: 'the recovery follows', more: { ...kept(1), ...kept(2) }, want: 'recover 0' },
  { ...newClass, name: 'an ordinary volume is replaced', want: 'deleteClaim 2' },
  {
    ...newClass,
    name: 'a volume with kept data is not',
    more: kept(2),
    status: { 2: { mayHoldOnlyCopy: true } },
    want: 'nothing',
    notice: 'VolumeChangeBlocked',
  },
  {
    ...newClass,
    name: 'nor is an intact volume while another is damaged',
    status: { 1: { damage: 'a bad block' } },
    want: 'nothing',
  },
])
