/**
 * Runs one schedule with repair on or off, and records what the clients and the disks show. The run with repair on then
 * goes on with faults that pass, and ends with the tenth rule.
 */
import { startupExitCodes } from '../../../../src/rules/exit-codes.ts'
import { damagesLog, drawSchedule, type Schedule } from '../../../support/fault-schedule.ts'
import { within } from '../checks/recovery.ts'
import type { Machine } from '../machine.ts'
import { generatePlan, type Profile } from '../plan.ts'
import { type Outcome, simulate } from '../run.ts'
import { startScrub } from '../scrub.ts'
import { findBadBlock } from '../state-damage.ts'
import { World } from '../world.ts'
import { canComeBack, requireComeback } from './comeback.ts'
import { type Observation, pauseAllowanceMs } from './compare.ts'
import { injectSchedule } from './inject.ts'
import { Load } from './load.ts'
import { injectPassingFaults } from './passing-faults.ts'

export interface RecoveryRequest {
  readonly seed: number
  readonly autoRepair: boolean
  /** Each value gives the same faults other latencies and election timeouts. */
  readonly timing?: number
  readonly mutant?: string | undefined
  readonly verbose?: boolean | undefined
}

export type RecoveryOutcome = Outcome & Observation

const startRule = 'a new cluster serves'
const completionRule = 'a healthy leader with a quorum repairs every member'
/** Allows for three repairs in sequence, each with some failed transfers. */
const repairsMs = 90_000

export async function runRecovery({
  seed,
  autoRepair,
  timing = 0,
  verbose = false,
}: RecoveryRequest): Promise<RecoveryOutcome> {
  const schedule = drawSchedule(seed)
  const plan = {
    seed,
    faults: [],
    profile: completeProfile(schedule, autoRepair),
  }
  const world = new World(plan, verbose)
  const { outside, runLog } = world
  const load = new Load(world)
  let observation: Observation = { observedUntilMs: 0, acknowledged: [], lost: [] }
  const outcome = await simulate(world, async () => {
    const machines = await startCluster(world, load)
    // The other checks assume that disks keep what they have synced, and that a healthy member is left.
    runLog.onlyRule = completionRule
    const excused = superviseExits(schedule, machines)
    injectSchedule(schedule, machines, load)
    outside.after(schedule.forkMs, () => shiftTiming(world, timing))
    await outside.sleep(schedule.endMs + 2 * pauseAllowanceMs(schedule.profile))
    const observedUntilMs = world.nowMs
    world.network.snapshotBytesPerSecond = undefined
    // A catch-up may still be under way. The writes that its quorum lacks must be missed in both runs.
    await outside.sleep(pauseAllowanceMs(schedule.profile))
    if (autoRepair) await awaitRepairs(world, load, excused)
    const serving = await Promise.all(machines.map((machine) => load.read(machine)))
    for (const { kind, member } of autoRepair ? schedule.faults : []) {
      const machine = machines[member]
      if (machine?.process?.methods && !findBadBlock(machine)) runLog.count(`recoveries from ${kind}`)
    }
    observation = { observedUntilMs, acknowledged: [...load.acknowledged], lost: load.findLost() }
    // A disk that forgets may leave the members with different histories, which are the operator's decision.
    if (!autoRepair || observation.lost.length > 0) return
    if (serving.every(Boolean) && !machines.some(findBadBlock)) {
      for (const machine of machines) machine.onExit = undefined
      await injectPassingFaults(seed, load)
      await requireComeback(load, new Set())
    } else if (canComeBack(world, excused)) await requireComeback(load, excused)
  })
  return { ...outcome, plan, ...observation }
}

function completeProfile({ profile: { seed, ...drawn } }: Schedule, autoRepair: boolean): Profile {
  const { profile } = generatePlan(seed)
  const { snapshotCount = 100, snapshotCatchupEntries = 50, retainedLogBytes } = profile.config
  const config = { snapshotCount, snapshotCatchupEntries, retainedLogBytes, valueCacheBytes: 0, autoRepair }
  return { ...profile, ...drawn, engine: 'journaled', stretch: 1, smallQueues: false, workloads: [], config }
}

/** Returns the machines, with the leader first. */
async function startCluster(world: World, load: Load): Promise<Machine[]> {
  await within(world, 60_000, startRule, async () => world.machines.every(({ process }) => process?.methods))
  await load.fill(startRule)
  load.start()
  await world.outside.sleep(1_000)
  const { leader } = world
  const machines = world.machines.toSorted((a, b) => Number(b === leader) - Number(a === leader))
  world.runLog.note(`the schedule starts, and numbers ${machines.map(({ name }) => name).join(' ')} from 0`)
  return machines
}

/** Keeps a member down that exits with the code for lost data. Returns a live set of those that rightly need an operator. */
function superviseExits({ faults, forgets }: Schedule, machines: readonly Machine[]): Set<Machine> {
  const excused = new Set<Machine>()
  for (const [i, machine] of machines.entries()) {
    const hasLogFault = faults.some(({ kind, member }) => member === i && damagesLog(kind))
    machine.onExit = (code) => {
      machine.retired ||= code === startupExitCodes.dataLost
      if (hasLogFault || (forgets && machine.retired)) excused.add(machine)
    }
  }
  return excused
}

function shiftTiming({ machines, network }: World, draws: number): void {
  const sources = [network.entropy, ...machines.flatMap(({ random, process }) => [random, process?.entropy])]
  for (const source of sources) for (let i = 0; i < draws; i++) source?.below(2)
}

/**
 * Scrubs, so that no damage stays latent. Each member must then serve from an intact state, provided that an intact
 * member serves and that a majority runs without the member.
 */
async function awaitRepairs(world: World, load: Load, excused: ReadonlySet<Machine>): Promise<void> {
  const { machines, outside } = world
  let idleRounds = 0
  const isSettled = async (): Promise<boolean> => {
    for (const machine of machines) startScrub(world, machine)
    await outside.sleep(1_500)
    const isHealthy = await Promise.all(machines.map(async (each) => (await load.read(each)) && !findBadBlock(each)))
    if (isHealthy.every(Boolean)) return true
    const hasQuorumWithout = (machine: Machine): boolean =>
      machines.filter((each) => each !== machine && each.member !== undefined).length > machines.length / 2
    // After a loss the members have different histories, which are the operator's decision.
    const isDue =
      load.missed.size === 0 &&
      isHealthy.includes(true) &&
      machines.some((each, i) => !isHealthy[i] && !excused.has(each) && hasQuorumWithout(each))
    // An election or a swap can make a repair look impossible for a moment.
    idleRounds = isDue ? 0 : idleRounds + 1
    return idleRounds === 3
  }
  await within(world, repairsMs, completionRule, isSettled)
}
