/**
 * An operator's mistake: any subset of the members goes back to an older copy of its disk. Writes may be lost and
 * members may exit, but those that serve in the end must return the same data.
 */
import { divergenceMarkerPath } from '../../../../src/server/member/data-files.ts'
import type { Random } from '../../../support/random.ts'
import { allKeys, CallFailed, Client, catchCallFailed, kv } from '../clients/client.ts'
import type { Machine } from '../machine.ts'
import { generatePlan, type Plan } from '../plan.ts'
import { type Outcome, simulate } from '../run.ts'
import { brief } from '../run-log.ts'
import { statePath } from '../state-damage.ts'
import { World } from '../world.ts'

const agreementRule = 'members that serve agree'
const outvotedRule = 'an outvoted member stays down with its data'
const settleMs = 15_000

export async function runRollback(seed: number, verbose: boolean): Promise<Outcome> {
  const { profile } = generatePlan(seed)
  const config = { ...profile.config, quotaBackendBytes: -1, corruptCheckMs: 0, compactHashCheckMs: 0 }
  const members = Math.max(2, profile.members)
  const plan: Plan = { seed, faults: [], profile: { ...profile, members, config, smallQueues: false, workloads: [] } }
  const world = new World(plan, verbose)
  return { plan, ...(await simulate(world, () => drive(world))) }
}

async function drive(world: World): Promise<void> {
  const client = new Client(world, 'writer')
  const { random } = client
  const { machines, outside, runLog } = world
  while (machines.some(({ process }) => process?.methods === undefined)) await outside.sleep(100)
  const keys = random.pick([3, 30, 1_000])
  const write = () => client.call(kv.put, { key: `k${random.below(keys)}`, value: Buffer.from(`${world.nowMs}`) })
  const writing = client.repeat(write, random.pick([50, 500]))
  const copies = await copyDisks(world, random)
  // The rolled back members will use the term of this election again.
  if (random.chance(0.7)) world.leader?.crash('kill')
  await outside.sleep(random.between(1_000, 5_000))
  world.isRolledBack = true
  runLog.onlyRule = agreementRule
  const outvoted = watchForVerdicts(machines)
  await Promise.all(machines.map((machine) => interrupt(world, random, machine, copies.get(machine))))
  await client.pause(5_000)
  world.busy = false
  await writing
  await outside.sleep(settleMs)
  await checkAgreement(client)
  runLog.onlyRule = outvotedRule
  for (const machine of outvoted) {
    runLog.count('members outvoted')
    if (machine.member !== undefined) runLog.fail(outvotedRule, `${machine.name} runs again`)
    if (!hasVerdict(machine)) runLog.fail(outvotedRule, `${machine.name} has lost its state`)
  }
}

/** Returns a set that collects the members that exit as outvoted. */
function watchForVerdicts(machines: readonly Machine[]): ReadonlySet<Machine> {
  const outvoted = new Set<Machine>()
  for (const machine of machines) {
    machine.onExit = () => {
      if (hasVerdict(machine)) outvoted.add(machine)
    }
  }
  return outvoted
}

/** The marker is inside the state's directory, so it disappears if that state is replaced. */
function hasVerdict({ drive: { disk } }: Machine): boolean {
  const marker = divergenceMarkerPath(statePath)
  return disk.sizeOf(marker) > 0 && disk.peek(marker).includes('"outvoted":true')
}

/** Returns, for a subset that is not empty, a function that puts the copy back. */
async function copyDisks(world: World, random: Random): Promise<Map<Machine, () => void>> {
  const certain = random.pick(world.machines)
  const copies = new Map<Machine, () => void>()
  for (const machine of world.machines.filter((each) => each === certain || random.chance(0.5))) {
    await world.outside.sleep(random.below(1_500))
    world.runLog.note(`the disk of ${machine.name} is copied`)
    copies.set(machine, machine.drive.disk.copy('/data'))
  }
  return copies
}

/** A member that keeps its disk is either stopped or only suspended. */
async function interrupt(world: World, random: Random, machine: Machine, putBack?: () => void): Promise<void> {
  const { process } = machine
  const boot = machine.supervisor.shut()
  if (putBack === undefined && random.chance(0.5)) process?.pause()
  else machine.crash('power', putBack && 'and goes back to its copy')
  putBack?.()
  await world.outside.sleep(random.below(putBack === undefined ? 15_000 : random.pick([500, 8_000])))
  process?.resume()
  boot()
}

async function checkAgreement(client: Client): Promise<void> {
  const { machines, runLog } = client.world
  const views = new Map<string, string>()
  for (const at of machines) {
    if (at.member?.condition.is('disputed')) runLog.count('members in dispute')
    const response = await catchCallFailed(client.call(kv.range, allKeys, { at }))
    if (response instanceof CallFailed) continue
    runLog.count('members that serve')
    views.set(brief([response.header?.revision, response.kvs]), at.name)
  }
  if (views.size > 1) runLog.fail(agreementRule, `${[...views.values()].join(' and ')} return different data`)
}
