import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { V1ContainerStateTerminated, V1PodStatus } from '@kubernetes/client-node'
import { draw, podOf } from '../../../../test/support/fixtures/controller.ts'
import { toPod } from '../api/kube-objects.ts'
import type { ObservedReplica } from '../model/observed.ts'
import { plan } from './plan.ts'

/** Returns the `Degraded` message of a one-pod StatefulSet, and checks that the event has the same message. */
function degradedMessage(slots: string, slot: Partial<ObservedReplica>): string {
  const { conditions, notices } = plan(draw({ slots, replicas: 1, more: { 0: slot } }))
  const message = conditions.find(({ type }) => type === 'Degraded')?.message ?? ''
  assert.equal(notices[0]?.message ?? '', message)
  return message
}

const withStatus = (status: V1PodStatus) => ({ pod: podOf(0, { problem: toPod({ status }).problem }) })
const container = { name: 'keelson', image: '', imageID: '', ready: false, restartCount: 1 }
const ended = (terminated: V1ContainerStateTerminated) =>
  withStatus({ containerStatuses: [{ ...container, lastState: { terminated } }] })

test('a failed pod is reported with its last log message until its member runs', () => {
  const slot = ended({
    exitCode: 1,
    message: 'cut"}\n{"level":"fatal","msg":"discovery failed","error":"no \\"a.db\\""}\n',
  })
  assert.equal(degradedMessage('w', slot), 'pod k-0 failed (container keelson, exit code 1): no "a.db"')
  assert.equal(degradedMessage('L', slot), '')
  assert.match(
    degradedMessage('.', ended({ exitCode: 137, reason: 'OOMKilled', message: '{"level":"info"}' })),
    /137\): OOMKilled$/,
  )
  assert.match(degradedMessage('.', ended({ exitCode: 2, message: 'unknown flag --x\n' })), /unknown flag --x$/)
  assert.equal(degradedMessage('.', ended({ exitCode: 0 })), '')
})

test('an unscheduled or missing pod is reported after a delay', () => {
  const slot = withStatus({
    conditions: [{ type: 'PodScheduled', status: 'False', message: '0/2 nodes are available' }],
  })
  assert.equal(degradedMessage('.', { ...slot, silentForMs: 1_000 }), '')
  assert.equal(degradedMessage('.', slot), 'pod k-0 has no node: 0/2 nodes are available')
  assert.equal(degradedMessage('_', { podMissingForMs: 1_000 }), '')
  assert.match(degradedMessage('_', { podMissingForMs: 30_000 }), /has not created pod k-0; a ResourceQuota/)
})

test('the event about a diverged pod warns that the majority may have the older data', () => {
  const { notices } = plan(draw({ slots: 'LVV', replicas: 3, status: { 2: { phase: 'diverged' } } }))
  assert.match(
    notices.find(({ reason }) => reason === 'MemberDiverged')?.message ?? '',
    /even if its data is older.*kubectl cp.*Only if the majority .* member remove \w+\. See docs\/runbooks\.md#members-have/,
  )
})
