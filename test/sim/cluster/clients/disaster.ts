/** A fault: all members but one are lost permanently, and the survivor continues with `--force-new-cluster`. */
import { memberDirectory, memberNames } from '../../../../src/server/member/data-files.ts'
import type { FaultContext } from '../faults.ts'
import type { Machine } from '../machine.ts'
import type { World } from '../world.ts'
import { operations } from './operator.ts'

export async function forceNewCluster(strike: FaultContext): Promise<void> {
  const { world, random, forMs, note } = strike
  for (let ms = 0; ms < 2_000 && completeFollower(world) === undefined; ms++) await world.outside.sleep(1)
  const survivor = completeFollower(world)
  if (survivor === undefined) return
  note(`only ${survivor.name} is left, and starts with --force-new-cluster`)
  world.runLog.count('new clusters forced')
  for (const machine of world.machines) if (machine !== survivor) machine.scrap()
  survivor.crash('power')
  // The survivor may have been forced before, and not restarted since.
  survivor.drive.disk.drop(`${memberDirectory('/data')}/${memberNames.forceRecord}`)
  survivor.forcesNewCluster = true
  if (random.chance(0.5)) survivor.crashAtFileCall('power', random.between(1, 80))
  await world.outside.sleep(forMs)
  await operations.join(strike)
}

/** Finds a healthy follower with the leader's whole log on disk, so that no acknowledged write may be lost. */
function completeFollower(world: World): Machine | undefined {
  const { leader, inService, promises } = world
  if (leader?.member === undefined) return undefined
  const { term, lastIndex, commit } = leader.member.consensus.status()
  // A committed but unapplied removal could be the survivor's own.
  if (leader.member.machine.appliedIndex < commit) return undefined
  return inService.find(
    (each) =>
      promises.hasNewestLog(each.name, { term, index: lastIndex }) && world.isVoter(each) && !each.repairs.isDamaged,
  )
}
