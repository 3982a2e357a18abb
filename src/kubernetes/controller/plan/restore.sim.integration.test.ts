/** Simulates restores in place under the faults of `plan.sim.integration.test.ts`, with lost quorums, and with commands that are killed or repeated. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { isFullForm } from '../../../../test/support/full-form.ts'
import {
  asWanted,
  type Disturbance,
  disturb,
  disturbance,
  settle,
  World,
} from '../../../../test/support/simulated/stateful-set.ts'
import type { ObservedState } from '../model/observed.ts'
import { plan } from './plan.ts'

const slot = fc.nat(2)
const action = fc.oneof(
  { weight: 6, arbitrary: disturbance },
  {
    weight: 4,
    arbitrary: fc.record({ kind: fc.constant('reconcile' as const), seconds: fc.integer({ min: 1, max: 20 }) }),
  },
  { weight: 3, arbitrary: fc.record({ kind: fc.constantFrom('request', 'withdraw', 'evict', 'wipe'), slot }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('silence' as const), slot }) },
)

function startWorld(): World {
  const world = new World()
  assert.ok(settle(world, 120, () => asWanted(world)))
  return world
}

const isRestored = (world: World, id: string | undefined): boolean =>
  world.restoredFrom === id && world.record?.phase === 'cluster' && asWanted(world)

test('under random faults no old member runs next to a restored one, and a repeated restore finishes', async () => {
  await fc.assert(
    fc.property(fc.array(action, { minLength: 10, maxLength: 60 }), (actions) => {
      const world = startWorld()
      const saw: (ObservedState | undefined)[] = []
      world.requestRestore(0)
      for (const each of actions) {
        const { kind } = each
        if (kind === 'reconcile') settle(world, each.seconds, () => false)
        else if (kind === 'request') world.requestRestore(each.slot)
        else if (kind === 'withdraw') world.request = undefined
        else if (kind === 'evict' || kind === 'wipe') {
          world.endPod(each.slot)
          if (kind === 'wipe') world.volumes.delete(each.slot)
          else world.unschedulableUntil.set(each.slot, world.now + 50)
        } else disturb(world, saw, each as Disturbance)
        const { phase, restore, nonce } = world.record ?? {}
        if (phase === 'cluster' && restore !== undefined)
          assert.equal(world.restoredFrom, nonce, 'the recorded backup is the loaded one')
      }
      world.replicas = 7
      for (let second = 0; second < 60; second++) world.tick()
      const id = world.requestRestore(0)
      assert.ok(id !== undefined && settle(world, 400, () => isRestored(world, id)))
    }),
    { numRuns: isFullForm ? 300 : 100 },
  )
})

test('a restore finishes by itself after any pod is killed at any step, and every volume keeps its old data', () => {
  for (let second = 0; second < 40; second++) {
    for (const victim of [0, 1, 2]) {
      const world = startWorld()
      const id = world.requestRestore(1)
      settle(world, second, () => false)
      world.endPod(victim)
      assert.ok(
        settle(world, 200, () => isRestored(world, id)),
        `pod ${victim} was killed after ${second} s`,
      )
      assert.ok([...world.volumes.values()].every(({ hasKeptData, isMarked }) => hasKeptData && isMarked))
    }
  }
})

test('a restore finishes by itself after the pods crash between any two writes, and keeps only the old data', () => {
  for (let afterWrites = 0; afterWrites < 5; afterWrites++) {
    const world = startWorld()
    const volumes = [...world.volumes.values()]
    const old = volumes.map(({ data }) => [data])
    for (const volume of volumes) volume.writesUntilCrash = afterWrites
    const id = world.requestRestore(1)
    assert.ok(
      settle(world, 200, () => isRestored(world, id)),
      `after ${afterWrites} writes`,
    )
    assert.ok(
      volumes.every(({ writesUntilCrash }) => writesUntilCrash < 0),
      'every pod has crashed',
    )
    assert.deepEqual(
      volumes.map(({ kept }) => kept),
      old,
    )
  }
})

test('a majority that was down during a restore joins the new cluster', () => {
  const world = startWorld()
  for (const down of [0, 1]) {
    world.endPod(down)
    world.unschedulableUntil.set(down, world.now + 100)
  }
  const id = world.requestRestore(2)
  assert.ok(settle(world, 60, () => world.restoredFrom === id))
  assert.ok(settle(world, 200, () => isRestored(world, id)))
})

test('a member that started just before the commit, and does not respond, delays the permit', () => {
  const world = startWorld()
  const id = world.requestRestore(0)
  settle(world, 10, () => plan(world.observe()).step?.kind === 'restore')
  world.startPod(2)
  disturb(world, [], { kind: 'silence', slot: 2 })
  // The controller takes its steps before it learns that the container runs.
  for (let pass = 0; pass < 10; pass++) {
    disturb(world, [], { kind: 'act', controller: 0 })
    for (const each of [0, 1]) if (!world.pods.has(each)) world.startPod(each)
  }
  assert.equal(world.record?.phase, 'restore')
  assert.ok(settle(world, 200, () => isRestored(world, id)))
})

test('the late permit of a superseded restore does not pass for the newer one', () => {
  for (let second = 0; second < 30; second++) {
    const world = startWorld()
    world.requestRestore(0)
    assert.ok(settle(world, 100, () => plan(world.observe()).step?.kind === 'permit'))
    const stale = world.observe()
    const id = world.requestRestore(1)
    settle(world, second, () => false)
    disturb(world, [stale], { kind: 'act', controller: 0 })
    assert.ok(settle(world, 200, () => isRestored(world, id)))
  }
})
