import { defined } from '../../../src/base/assert.ts'
import type { TierSettings } from '../../../src/server/regions/tiers/ports.ts'
import { regionOf } from './global-log-model.ts'
import { type Shape, World } from './world.ts'

export const threeByThree: Shape = { regions: 3, members: 3, fast: false }
export const together = (a: { id: bigint }, b: { id: bigint }): boolean => regionOf(a.id) === regionOf(b.id)

/**
 * Starts a working cluster and returns the members by their role in a write at `proposer`. In small clusters one member
 * has several roles.
 */
export function settled(shape: Shape, seed = 1, settings: Partial<TierSettings> = {}) {
  const world = new World(seed, shape, settings)
  world.runUntil('a leader is elected', () => world.leaders.length > 0 && world.regionLeaders.length === shape.regions)
  world.run(200)
  const leader = defined(world.leaders[0], 'there is a leader')
  const [regionLeader = leader, otherRegionLeader = leader] = world.regionLeaders.filter((member) => member !== leader)
  const proposer =
    world.members.find((member) => member !== regionLeader && together(member, regionLeader)) ?? regionLeader
  return { world, leader, regionLeader, otherRegionLeader, proposer }
}
