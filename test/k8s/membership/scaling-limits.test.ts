/**
 * Rapid scaling, scaling to many members, and scaling a store that is full or has authentication enabled. Covers
 * failure tests 3, 17 and 19 of `test/k8s/README.md`. `KEELSON_WALK` sets the number of steps of the random walk, and
 * `SEED` its seed.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AlarmAction, AlarmType } from '../../../src/generated/etcdserverpb/maintenance.ts'
import { methods, TestClient } from '../../support/client.ts'
import { eventually } from '../../support/eventually.ts'
import { type ControlPlane, skipLong } from '../../support/kubernetes/control-plane.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { SeededEntropy } from '../../support/simulated/entropy.ts'
import { seed, settledSet } from '../loaded-set.ts'

const walkSteps = Number(process.env['KEELSON_WALK'] ?? 30)

const set = settledSet(skipLong)

const cluster = (): ControlPlane => set().plane

/** Waits for three pods, none terminating, and three members. */
async function settledAtThree(): Promise<void> {
  await eventually(
    'three pods, all ready',
    async () => {
      const pods = await set().members()
      return (pods.length === 3 && pods.every(({ terminating, ready }) => !terminating && ready)) || undefined
    },
    180_000,
  )
  await cluster().settled(3)
}

test('3 to 5 to 2 to 4 to 3 within seconds converges on the last count', { skip: skipLong }, async () => {
  for (const replicas of [5, 2, 4, 3]) await cluster().scale(replicas)
  await settledAtThree()
})

test('a random walk between 1 and 5 keeps serving writes and converges on the last count', {
  skip: skipLong,
}, async (t) => {
  const entropy = new SeededEntropy(seed)
  const walk: number[] = []
  for (let step = 0; step < walkSteps; step++) {
    const replicas = 1 + entropy.below(5)
    walk.push(replicas)
    await cluster().scale(replicas)
    // Scale again either immediately or after a random number of writes.
    if (entropy.chance(0.5)) await set().journal.waitForWrites(1 + entropy.below(200))
  }
  t.diagnostic(`seed ${seed}: ${walk.join(' ')}`)
  await cluster().scale(3)
  await settledAtThree()
})

test('3 to 11 and back: two-digit ordinals sort numerically', { skip: skipLong }, async (t) => {
  await cluster().scale(11)
  t.diagnostic(`3 to 11: ${await cluster().settled(11, 300_000)} s`)
  await set().journal.waitForWrites(50)
  const from = await set().countEvents()
  await cluster().scale(3)
  t.diagnostic(`11 to 3: ${await cluster().settled(3, 300_000)} s`)
  // The leader is removed last.
  const removed = await set().waitForOrdinals(8, from, 'MemberRemoved')
  assert.deepEqual(
    removed.toSorted((a, b) => b - a),
    [10, 9, 8, 7, 6, 5, 4, 3],
  )
})

test('no acknowledged write was lost during these tests', { skip: skipLong }, async (t) => {
  t.diagnostic(await set().checkHistories())
})

// Runs after the history check, because writes are rejected from here on.
test('scaling works when out of space, and new members see the alarm', { skip: skipLong }, async () => {
  const [first] = await set().members()
  using client = new TestClient(`${first?.ip}:2379`)
  const memberId = (await client.call(methods.status, {})).header?.memberId ?? 0n
  const alarm = { alarm: AlarmType.NOSPACE, memberId }
  await client.call(methods.alarm, { action: AlarmAction.ACTIVATE, ...alarm })
  await cluster().scale(5)
  await cluster().settled(5)
  const newcomer = (await set().members())[4]
  using other = new TestClient(`${newcomer?.ip}:2379`)
  await assert.rejects(other.put('k', 'x'), /database space exceeded/)
  await cluster().scale(3)
  await cluster().settled(3)
  await client.call(methods.alarm, { action: AlarmAction.DEACTIVATE, ...alarm })
  await client.put('k', 'x')
})

test('scaling works with authentication enabled and a password that the controller does not know', {
  skip: skipLong,
}, async () => {
  const [pod] = await set().members()
  const keelsonctl = async (...words: string[]) => {
    const { status, stderr } = await runKeelsonctl([`--endpoints=${pod?.ip}:2379`, ...words])
    assert.equal(status, 0, stderr)
  }
  await keelsonctl('user', 'add', 'root:nobody knows')
  await keelsonctl('role', 'add', 'root')
  await keelsonctl('user', 'grant-role', 'root', 'root')
  await keelsonctl('auth', 'enable')
  await cluster().scale(4)
  await cluster().settled(4)
  await cluster().scale(3)
  await cluster().settled(3)
})
