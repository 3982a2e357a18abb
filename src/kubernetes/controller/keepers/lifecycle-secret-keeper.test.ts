import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { SeededEntropy } from '../../../../test/support/simulated/entropy.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { toPod } from '../api/kube-objects.ts'
import type { KubeEvent } from '../model/kube.ts'
import { LifecycleSecretKeeper } from './lifecycle-secret-keeper.ts'

function setUp({ stored = undefined as string | undefined, phase = 'Pending' } = {}) {
  const clock = new SimulatedClock()
  const cluster = { stored, events: [] as KubeEvent[] }
  const keeper = (seed: number) =>
    new LifecycleSecretKeeper({
      kube: {
        cached: () => ({ set: undefined, pods: [toPod({ status: { phase } })], claims: [], synced: true }),
        readSecret: async () =>
          cluster.stored === undefined
            ? undefined
            : { data: { secret: cluster.stored }, annotations: {}, version: '1' },
        writeSecret: async (name, { data }, over) => {
          assert.deepEqual([name, over], ['k-lifecycle', undefined])
          if (cluster.stored !== undefined) return false
          cluster.stored = data['secret']
          return true
        },
        postEvent: (event) => void cluster.events.push(event),
      },
      clock,
      entropy: new SeededEntropy(seed),
      logger: silentLogger,
      statefulSet: 'k',
    })
  return { clock, cluster, keeper }
}

test('two controllers that race to create the secret agree on one value', async () => {
  const { cluster, keeper } = setUp()
  const first = keeper(1)
  const second = keeper(2)
  await Promise.all([first.reconcile(), second.reconcile()])
  await second.reconcile()
  assert.match(cluster.stored ?? '', /^[0-9a-f]{64}$/)
  assert.deepEqual([first.secret?.toString(), second.secret?.toString()], [cluster.stored, cluster.stored])
  assert.deepEqual(
    cluster.events.map(({ type }) => type),
    ['Normal'],
  )
})

test('an existing secret is used, and restored with the same value after a deletion', async () => {
  const { clock, cluster, keeper } = setUp({ stored: 'from-an-earlier-chart\n' })
  const controller = keeper(1)
  await controller.reconcile()
  cluster.stored = undefined
  clock.advance(30_000)
  await controller.reconcile()
  assert.equal(cluster.stored, 'from-an-earlier-chart')
})

test('a new secret is a warning if members are already running', async () => {
  const { cluster, keeper } = setUp({ phase: 'Running' })
  await keeper(1).reconcile()
  assert.equal(cluster.events[0]?.type, 'Warning')
})

test('an unusable secret is reported once and is not overwritten', async () => {
  const { cluster, keeper } = setUp({ stored: 'short' })
  const controller = keeper(1)
  await controller.reconcile()
  await controller.reconcile()
  assert.deepEqual([controller.secret, cluster.stored, cluster.events.length], [undefined, 'short', 1])
  assert.match(cluster.events[0]?.message ?? '', /k-lifecycle.* 5 characters: use 16 or more/)
})
