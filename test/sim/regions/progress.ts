/**
 * The progress rule of src/server/regions/README.md, checked while faults last.
 *
 * A member is *healthy* if it runs, its disks respond, and its links within its region work. A region is *available* if
 * a majority of its members are healthy, and one of those also has working links to the other regions. If a majority of
 * the regions are available, the cluster commits writes, and every healthy member of an available region serves writes
 * and linearizable reads.
 *
 * As in a plain cluster, there is one exception. A leader in a region that is not available may still reach a majority.
 * It then keeps leading, and the regions that it does not reach are not served.
 */
import assert from 'node:assert/strict'
import { majoritySize } from '../../../src/consensus/raft/quorum.ts'
import { regionOf } from './global-log-model.ts'
import type { HungDisk, SimMember } from './member.ts'
import type { World } from './world.ts'

/** Injects faults that last until `World.heal`, and records which members they affect. */
export class LastingFaults {
  readonly #world: World
  readonly #unhealthy = new Set<SimMember>()
  readonly #withoutWideArea = new Set<SimMember>()

  constructor(world: World) {
    this.#world = world
  }

  crash(members: readonly SimMember[]): void {
    for (const member of members) {
      member.crash()
      this.#unhealthy.add(member)
    }
  }

  hang(members: readonly SimMember[], disk: HungDisk = 'both'): void {
    for (const member of members) {
      member.hungDisk = disk
      this.#unhealthy.add(member)
    }
  }

  isolate(member: SimMember): void {
    this.#world.isolate((id) => id === member.id)
    this.#unhealthy.add(member)
  }

  /** @param options by default, the links to all other regions are cut in both directions */
  cutWideArea(members: readonly SimMember[], options?: Parameters<World['cutWideArea']>[1]): void {
    for (const member of members) {
      this.#world.cutWideArea(member.id, options)
      this.#withoutWideArea.add(member)
    }
  }

  /** The members that the rule requires to serve. Empty unless a majority of the regions are available. */
  mustServe(): SimMember[] {
    const regions = [...new Set(this.#world.members.map(({ id }) => regionOf(id)))]
    const available = regions.flatMap((region) => {
      const members = this.#world.membersOf(region)
      const healthy = members.filter((member) => !this.#unhealthy.has(member))
      const isConnected = regions.length === 1 || healthy.some((member) => !this.#withoutWideArea.has(member))
      return healthy.length >= majoritySize(members.length) && isConnected ? [healthy] : []
    })
    return available.length >= majoritySize(regions.length) ? available.flat() : []
  }

  /** Runs until the rule is met, and throws if it is not met in time. Returns false if the rule requires nothing. */
  checkProgress(): boolean {
    const world = this.#world
    const members = this.mustServe()
    if (members.length === 0) return false
    const { applied } = world.model
    const isCutOffFrom = (leader: SimMember, { id }: SimMember): boolean =>
      !this.#unhealthy.has(leader) &&
      !members.some((member) => regionOf(member.id) === regionOf(leader.id)) &&
      !world.regionLeaders.some((own) => regionOf(own.id) === regionOf(id) && world.areLinked(own.id, leader.id))
    // The exception needs a leader that commits, so more than the writes that were already in flight.
    const isCommitting = (): boolean => world.model.applied > applied + 200
    world.serve(members, (member) => isCommitting() && world.leaders.some((leader) => isCutOffFrom(leader, member)))
    assert.ok(world.model.applied > applied)
    return true
  }
}

type Fault = (faults: LastingFaults, world: World, victim: SimMember) => void

const inRegionOf = (world: World, { id }: SimMember): SimMember[] => world.membersOf(regionOf(id))
const anyDisk = ({ random }: World): HungDisk => random.pick(['local', 'state', 'both'])

const randomFaults: readonly Fault[] = [
  (faults, _world, victim) => faults.crash([victim]),
  (faults, world, victim) => faults.crash(inRegionOf(world, victim)),
  (faults, _world, victim) => faults.isolate(victim),
  (faults, world, victim) => faults.hang([victim], anyDisk(world)),
  (faults, world, victim) =>
    faults.hang(
      inRegionOf(world, victim).filter(() => world.random.chance(0.7)),
      anyDisk(world),
    ),
  (faults, world, victim) => faults.cutWideArea([victim], { direction: world.random.pick(['in', 'out', 'both']) }),
  (faults, world, victim) => faults.cutWideArea([victim], { region: regionOf(world.random.pick(world.members).id) }),
  (faults, world, victim) => faults.cutWideArea(inRegionOf(world, victim).filter(() => world.random.chance(0.7))),
]

/** Injects up to three lasting faults under steady writes, and checks the rule after each. */
export function checkProgressDuringFaults(world: World): void {
  const faults = new LastingFaults(world)
  const stopWrites = world.startWrites(world.random.pick([20, 60]))
  for (let left = world.random.between(1, 3); left > 0; left--) {
    world.random.pick(randomFaults)(faults, world, world.pickVictim())
    // The next fault may come before the cluster has reacted to this one, or long after.
    world.run(world.random.pick([0, 100, 1000]))
    if ((left === 1 || world.random.chance(0.5)) && faults.checkProgress()) world.counts.progressChecks++
  }
  world.heal()
  world.serve()
  stopWrites()
}
