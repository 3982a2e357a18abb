import assert from 'node:assert/strict'
import { test } from 'node:test'
import { claimOf, clusterId, draw, volumeOf } from '../../../../test/support/fixtures/controller.ts'
import { testPlans } from '../../../../test/support/fixtures/plan-cases.ts'
import { plan } from './plan.ts'

const permit = { phase: 'permit', nonce: 'n0', slot: 0, volumeId: volumeOf(0), clusterId: 0n } as const

testPlans([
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
])

test('a permit names its volume, and its token combines the StatefulSet uid and the nonce', () => {
  const { step } = plan(draw({ slots: 'www', replicas: 3, record: permit }))
  assert.deepEqual(step, { kind: 'permit', slot: 0, volumeId: volumeOf(0), token: 'uid-1-n0' })
})
