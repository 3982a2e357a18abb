/** Faults that leave intact logs on a quorum, and one intact state. They hit a healthy cluster, which must then come back by itself. */

import { checkpointFileName } from '../../../../src/storage/engine/checkpoint-file.ts'
import { type PassingFault, passingFaultsOf, shuffle } from '../../../support/fault-schedule.ts'
import { Random } from '../../../support/random.ts'
import { operations } from '../clients/operator.ts'
import type { Machine } from '../machine.ts'
import { startScrub } from '../scrub.ts'
import { findStateFile, placeBadBlock, statePath } from '../state-damage.ts'
import type { World } from '../world.ts'
import type { Load } from './load.ts'

interface Context {
  readonly world: World
  readonly load: Load
  readonly random: Random
}

/** Each resolves once its fault has ended. */
const passingFaults = {
  'read errors': failReads,
  'late mounts': mountLate,
  'restarts with bad rows': restartWithBadRows,
  'a membership change in a repair': changeMembersInRepair,
} satisfies Record<PassingFault, (context: Context) => Promise<void>>

export async function injectPassingFaults(seed: number, load: Load): Promise<void> {
  const { world } = load.client
  const inject = async (name: PassingFault, i: number): Promise<void> => {
    const random = new Random(seed + i + 1)
    await world.outside.sleep(random.below(3_000))
    await passingFaults[name]({ world, load, random })
    world.runLog.count(`runs with ${name}`)
  }
  await Promise.all(passingFaultsOf(seed).map(inject))
}

function namesOf(machines: readonly Machine[]): string {
  return machines.map(({ name }) => name).join(' ')
}

/** Shared storage fails for all members at once. Some meet the error in a transaction, and the others only in a read. */
async function failReads({ world, load, random }: Context): Promise<void> {
  const all = shuffle(random, world.inService)
  const failing = all.slice(0, random.chance(0.7) ? all.length : random.between(1, all.length))
  const halting = failing.slice(random.pick([0, 1, failing.length]))
  const { key } = random.pick(load.coldRows)
  world.runLog.note(`reads fail at ${namesOf(failing)}, and a transaction meets that at ${halting.length} of them`)
  for (const { drive } of halting) drive.hasReadErrors = true
  await Promise.race([load.compare(key), world.outside.sleep(300)])
  for (const { drive } of failing) drive.hasReadErrors = true
  for (const machine of failing) if (random.chance(0.2)) startScrub(world, machine)
  if (random.chance(0.3)) random.pick(failing).crash('kill', 'and starts while its log may be unreadable')
  await Promise.all([...failing.map((at) => load.get(key, at)), world.outside.sleep(random.pick([100, 2_000, 8_000]))])
  for (const { drive } of failing) drive.hasReadErrors = false
  world.runLog.note('reads succeed again')
}

/** After a power cut, some members start on empty mount points. Mounting a volume includes a restart of its member. */
async function mountLate({ world, load, random }: Context): Promise<void> {
  const all = shuffle(random, world.inService)
  const late = all.slice(random.between(1, all.length - 1))
  for (const machine of all) {
    machine.crash('power')
    machine.mayExit = true
    // The members with data may be slower to start, because they load it.
    if (!late.includes(machine)) world.outside.after(random.pick([0, 6_000]), machine.supervisor.shut())
  }
  world.runLog.note(`${namesOf(late)} start without their volumes`)
  world.isRolledBack = true
  const mounts = late.map(({ drive }) => drive.disk.copy('/data'))
  for (const machine of late) {
    machine.drive.disk.drop('/data')
    load.avoided.add(machine)
  }
  await world.outside.sleep(12_000)
  for (const machine of late) machine.crash('power', 'to get its volume')
  for (const mount of mounts) mount()
  load.avoided.clear()
}

/** One member keeps an intact state. Some of the others may be lost for good, so that the quorum needs the damaged ones. */
async function restartWithBadRows({ world, load, random }: Context): Promise<void> {
  const others = shuffle(random, world.inService).slice(1)
  const lost = others.splice(0, random.pick([0, others.length / 2]))
  for (const machine of lost) machine.scrap()
  const restart = async (machine: Machine): Promise<void> => {
    const { key, revision } = random.pick(load.coldRows)
    if (findStateFile(machine) === undefined) return
    world.runLog.note(`${machine.name} has bad rows at revision ${revision}`)
    placeBadBlock(machine, { fromRevision: revision, toRevision: revision + 1 })
    if (random.chance(0.7)) await load.get(key, machine)
    if (random.chance(0.3)) machine.process?.terminate()
    else {
      machine.crash(random.pick(['kill', 'power'] as const))
      // A small store has no index checkpoint, so its start reads every row.
      if (random.chance(0.8)) machine.drive.disk.drop(`${statePath}/${checkpointFileName}`)
    }
  }
  const stopping = others.map(({ process }) => process)
  await Promise.all(others.map(restart))
  for (let i = 0; i < 100 && stopping.some((process) => process?.alive); i++) await world.outside.sleep(100)
}

/** The transfer is slow, and a crash interrupts it after the change, so the repair needs the new quorum. */
async function changeMembersInRepair({ world, random }: Context): Promise<void> {
  const { outside, network, runLog, profile } = world
  const [damaged, target] = shuffle(random, world.inService)
  if (damaged === undefined || target === undefined) return
  network.snapshotBytesPerSecond = 1_500
  damaged.crash('power', 'and has a state that does not open')
  damaged.mayExit = true
  if (findStateFile(damaged) !== undefined) placeBadBlock(damaged, { fromRevision: 1, toRevision: 2, failsStart: true })
  // A member counts as connected only after five seconds.
  await outside.sleep(7_000)
  // The simulation cannot place a new member in a region.
  const change =
    profile.regions === undefined ? random.pick(['removeMember', 'removeMember', 'join'] as const) : 'removeMember'
  await operations[change]({ world, random, target, forMs: 0, note: (what) => runLog.note(what) })
  damaged.crash('kill', 'during its repair')
  network.snapshotBytesPerSecond = undefined
}
