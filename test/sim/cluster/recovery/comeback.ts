/** Rule 10 of src/server/member/repair/README.md. What is intact is judged by the injected faults, and not by what the members report. */
import { within } from '../checks/recovery.ts'
import { kv } from '../clients/client.ts'
import type { Machine } from '../machine.ts'
import { findBadBlock, findStateFile } from '../state-damage.ts'
import type { World } from '../world.ts'
import type { Load } from './load.ts'

export const comebackRule = 'once the faults have ended, the cluster serves again by itself'
/** Allows for the longest delay between two checks of the files, an election, and several repairs in sequence. */
const comebackMs = 90_000
/** The longest time that the supervisor takes to start a process that a fault has ended. */
const restartMs = 4_000

/** True if a quorum can check its logs, and one of its members has an intact state that the other logs continue. */
export function canComeBack({ machines }: World, withLostLog: ReadonlySet<Machine>): boolean {
  const voting = machines.filter((each) => !each.retired && !withLostLog.has(each) && !findBadBlock(each)?.failsStart)
  const logsStart = Math.max(...voting.map(({ member }) => member?.logFirstIndex ?? 0))
  const isContinued = ({ member }: Machine): boolean => (member?.raftLog.durable ?? logsStart) + 1 >= logsStart
  return voting.length > machines.length / 2 && voting.some((each) => hasIntactState(each) && isContinued(each))
}

function hasIntactState(machine: Machine): boolean {
  return findStateFile(machine) !== undefined && findBadBlock(machine) === undefined
}

/**
 * Restarts nothing from now on. The cluster must accept writes and have all earlier ones, and every voter with an intact
 * state must serve. No voter may stay halted either, because its log would fill up, unless it has used up its repairs.
 */
export async function requireComeback(load: Load, withLostLog: ReadonlySet<Machine>): Promise<void> {
  const { world } = load.client
  const { outside, runLog } = world
  runLog.onlyRule = comebackRule
  if (world.inService.some(({ process }) => process === undefined)) await outside.sleep(restartMs)
  // A machine that has yet to join retries by restarting.
  for (const { supervisor, hasOpened } of world.machines) if (hasOpened) supervisor.shut()
  runLog.note('all faults have ended, and nothing restarts any more')
  const isBack = async (machine: Machine): Promise<boolean> => {
    const host = machine.process?.host
    if (hasIntactState(machine)) return (await load.read(machine)) && host?.condition.needsRepair === false
    return !host?.condition.is('halted') || host.repairStatus.obstacle === 'tooFrequent'
  }
  await within(world, comebackMs, comebackRule, async () => {
    await load.client.call(kv.put, { key: 'back' })
    const voters = world.inService.filter((each) => world.isVoter(each) && !withLostLog.has(each))
    return (await Promise.all(voters.map(isBack))).every(Boolean)
  })
  if (load.missed.size > 0) runLog.fail(comebackRule, `it serves without ${[...load.missed].join(' ')}`)
  runLog.count('comebacks')
}
