/** Carries out a schedule. */
import { defined } from '../../../../src/base/assert.ts'
import { damagesDisk, type FaultKind, needsPowerCut, type Schedule } from '../../../support/fault-schedule.ts'
import { Random } from '../../../support/random.ts'
import type { Machine } from '../machine.ts'
import { startScrub } from '../scrub.ts'
import { findStateFile, placeBadBlock } from '../state-damage.ts'
import type { World } from '../world.ts'
import type { Load } from './load.ts'

const walPath = '/data/member/wal'

interface Injection {
  readonly world: World
  readonly load: Load
  readonly machine: Machine
  readonly random: Random
  readonly note: (what: string) => void
}

/** Each fault may return a second step, which runs after `forMs`, or once the power has failed if the fault needs that. */
const injectors: Record<FaultKind, (injection: Injection) => (() => unknown) | undefined> = {
  rows: damageRows,
  state:
    ({ machine, note }) =>
    () => {
      note('has a state that does not open')
      if (findStateFile(machine) !== undefined)
        placeBadBlock(machine, { fromRevision: 1, toRevision: 2, failsStart: true })
    },
  tail: (injection) => rollBack(injection, walPath),
  older: (injection) => rollBack(injection, '/data'),
  segment: ({ world, machine, random, note }) => {
    const { disk } = machine.drive
    const path = random.pick(disk.listFiles(walPath).filter((each) => each.endsWith('.wal')))
    note(`has a flipped bit in ${path}`)
    disk.flipBit(
      path,
      random.below(
        8 *
          Math.max(
            1,
            disk.peek(path).findLastIndex((byte) => byte !== 0),
          ),
      ),
    )
    return () => startScrub(world, machine)
  },
  down: ({ machine }) => {
    machine.crash('kill', 'and stays down')
    return machine.supervisor.shut()
  },
  lagging: ({ world, machine, note }) => {
    note('receives nothing, and falls behind')
    const heals = world.machines.map(({ address }) => world.network.link(address, machine.address).shut())
    return () => {
      note('receives messages again')
      for (const heal of heals) heal()
    }
  },
  slow: ({ world, random }) => {
    world.network.snapshotBytesPerSecond = random.pick([1_500, 3_000])
    world.runLog.note(`snapshots travel at ${world.network.snapshotBytesPerSecond} bytes a second`)
    return undefined
  },
}

function damageRows({ world, load, machine, random, note }: Injection): () => unknown {
  const { key, revision } = random.pick(load.coldRows)
  const readers = {
    'a scrub': () => startScrub(world, machine),
    'a client': () => load.get(key, machine),
    'a transaction': () => load.compare(key),
  }
  const [reader, read] = random.chance(0.4) ? ['nothing', () => undefined] : random.pick(Object.entries(readers))
  const failsStart = random.chance(0.7)
  // There is no state in the middle of a swap.
  if (findStateFile(machine) === undefined) return read
  note(`has bad rows at revision ${revision}, which ${reader} reads${failsStart ? ', and which fail a start' : ''}`)
  placeBadBlock(machine, { fromRevision: revision, toRevision: revision + 1, failsStart })
  return read
}

function rollBack({ world, machine, note }: Injection, directory: string): () => void {
  const putBack = machine.drive.disk.copy(directory)
  const seconds = (world.nowMs / 1000).toFixed(1)
  return () => {
    note(`loses what it wrote to ${directory} after ${seconds} s`)
    world.isRolledBack = true
    putBack()
  }
}

/** @param machines in the order of the schedule's member numbers */
export function injectSchedule({ faults, outages }: Schedule, machines: readonly Machine[], load: Load): void {
  const { world } = load.client
  const { outside, runLog } = world
  const machineOf = (member: number): Machine => defined(machines[member], 'the schedule names a member')
  const atPowerCut: { readonly member: number; readonly finish: () => unknown }[] = []
  for (const fault of faults) {
    const { kind, member, atMs, forMs, seed } = fault
    const machine = machineOf(member)
    const note = (what: string): void => runLog.note(`${machine.name} ${what}`)
    outside.after(atMs, () => {
      runLog.count('faults')
      machine.mayExit ||= damagesDisk(kind)
      const finish = injectors[kind]({ world, load, machine, random: new Random(seed), note })
      if (finish === undefined) return
      if (!needsPowerCut(fault)) outside.after(forMs, finish)
      // An older disk comes first, because it would undo the other faults.
      else if (kind === 'older') atPowerCut.unshift({ member, finish })
      else atPowerCut.push({ member, finish })
    })
  }
  for (const { member, fromMs, toMs } of outages) {
    outside.after(fromMs, () => {
      outside.after(toMs - fromMs, machineOf(member).supervisor.shut())
      machineOf(member).crash('power')
      for (const step of atPowerCut) if (step.member === member) step.finish()
    })
  }
}
