/**
 * Simulates the planner under faults: random scaling, terminated and vanished pods, lost or damaged volumes,
 * unresponsive nodes, and two controllers that may each act on stale observations. The invariants of
 * src/kubernetes/README.md must hold after every step, and the membership must converge once the faults stop.
 */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { isFullForm } from '../../../../test/support/full-form.ts'
import { asWanted, disturb, disturbance, settle, World } from '../../../../test/support/simulated/stateful-set.ts'
import type { ObservedState } from '../model/observed.ts'
import { plan } from './plan.ts'

test('under random faults the invariants hold and the membership converges', async () => {
  const run = fc.array(disturbance, { minLength: 5, maxLength: 60 })
  await fc.assert(
    fc.property(run, fc.integer({ min: 1, max: 7 }), (disturbances, finally_) => {
      const world = new World()
      assert.ok(
        settle(world, 120, () => asWanted(world)),
        'three voters come up',
      )
      const saw: (ObservedState | undefined)[] = []
      for (const each of disturbances) disturb(world, saw, each)
      // First make all old voters desired again, because scaling up always undoes a scale-down.
      world.replicas = 7
      assert.ok(
        settle(world, 300, () => asWanted(world)),
        'I5: all of seven',
      )
      world.replicas = finally_
      assert.ok(
        settle(world, 300, () => asWanted(world)),
        'I5: as many as wanted',
      )
      assert.equal(world.clusters.size, 1)
    }),
    { numRuns: isFullForm ? 300 : 100 },
  )
})

test('damaged members keep their IDs, and scaling never removes the last intact voter', async () => {
  const damaged = fc.uniqueArray(fc.tuple(fc.nat(4), fc.nat(100)), { maxLength: 4, selector: ([slot]) => slot })
  await fc.assert(
    fc.property(damaged, fc.integer({ min: 1, max: 7 }), (repairs, replicas) => {
      const world = new World()
      world.replicas = 5
      assert.ok(settle(world, 200, () => asWanted(world)))
      for (const [slot, seconds] of repairs) {
        const volume = world.volumes.get(slot) ?? assert.fail('every voter has a volume')
        volume.repairAt = world.now + seconds
      }
      world.replicas = replicas
      assert.ok(settle(world, 300, () => asWanted(world) && world.intactVoters.length === replicas))
    }),
    { numRuns: isFullForm ? 100 : 40 },
  )
})

test('scaling from five to one removes 4, 3, 2 and 1 in that order, each with a quorum', () => {
  const world = new World()
  world.replicas = 5
  assert.ok(settle(world, 200, () => asWanted(world)))
  const order: number[] = []
  world.replicas = 1
  let before = world.members
  settle(world, 100, () => {
    for (const member of before) if (!world.members.some(({ id }) => id === member.id)) order.push(member.slot)
    before = world.members
    return asWanted(world)
  })
  assert.deepEqual(order, [4, 3, 2, 1])
})

test('scaling to zero and back removes no member', () => {
  const world = new World()
  assert.ok(settle(world, 120, () => asWanted(world)))
  const members = world.members.map(({ id }) => id)
  world.replicas = 0
  settle(world, 60, () => false)
  assert.equal(world.pods.size, 0)
  world.replicas = 3
  assert.ok(settle(world, 60, () => asWanted(world)))
  assert.deepEqual(
    world.members.map(({ id }) => id),
    members,
  )
})

test('the step of a controller that was paused between observing and acting is rejected', () => {
  const world = new World()
  world.replicas = 1
  assert.ok(settle(world, 60, () => asWanted(world)))
  settle(world, 10, () => world.record?.phase === 'cluster')
  world.replicas = 2
  world.tick()
  const { step } = plan(world.observe())
  assert.equal(step?.kind, 'addLearner')
  assert.ok(settle(world, 60, () => asWanted(world)))
  assert.ok(step !== undefined && world.act(step) === 'refused')
})
