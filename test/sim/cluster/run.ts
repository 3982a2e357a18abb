/**
 * One simulation run. Clients work while faults are injected. Then the faults stop, the cluster must recover, and all
 * checks run.
 */

import { Random } from '../../support/random.ts'
import { HistoryViolation } from '../../support/workloads/load.ts'
import { compareHashes, inspectMembers } from './checks/members.ts'
import { setLimits } from './checks/queues.ts'
import { awaitRecovery, awaitRepairs, checkAtRest, checkRestored } from './checks/recovery.ts'
import { Client } from './clients/client.ts'
import { runJanitor } from './clients/janitor.ts'
import { Watcher } from './clients/watcher.ts'
import { workloads } from './clients/workloads.ts'
import { faults } from './faults.ts'
import { faultsMs, type Plan, type PlannedFault } from './plan.ts'
import { Engines } from './platform/engine.ts'
import { releaseRuntime, useRuntime } from './platform/runtime.ts'
import { runningProcess } from './platform/scheduler.ts'
import type { Violation } from './run-log.ts'
import { World } from './world.ts'

export interface Outcome {
  readonly plan: Plan
  readonly violation: Violation | undefined
  readonly runLog: readonly string[]
  readonly eventCounts: Readonly<Record<string, number>>
  readonly fingerprint: string
  readonly simulatedSeconds: number
  readonly processorSeconds: number
}

const inspectionMs = 1_000

export async function run(plan: Plan, verbose: boolean): Promise<Outcome> {
  const world = new World(plan, verbose)
  return { plan, ...(await simulate(world, () => driveWorld(world, [...plan.faults]))) }
}

/** Starts the cluster, and runs the scheduler until `drive` finishes or a rule is violated. */
export async function simulate(world: World, drive: () => Promise<void>): Promise<Omit<Outcome, 'plan'>> {
  const before = process.cpuUsage()
  const { scheduler, network, runLog, profile } = world
  await using engines = new Engines({ real: profile.engine === 'rocksdb', provesCounts: profile.provesCounts === true })
  useRuntime({ scheduler, network, engines, wal: profile.wal })
  setLimits(profile)
  const onUncaught = (error: unknown): void => {
    if (
      world.isRolledBack &&
      world.machines.some(({ process }) => process === runningProcess() && process.exitIfDiverged(error))
    )
      return
    runLog.failWith(
      error instanceof HistoryViolation ? 'no revision is given twice' : 'nothing is thrown that nobody catches',
      error,
    )
  }
  process.on('uncaughtException', onUncaught)
  world.bootstrapCluster()
  world.outside.soon(() => drive().then(() => scheduler.stop(), onUncaught))
  await scheduler.run()
  releaseRuntime()
  process.off('uncaughtException', onUncaught)
  const { user, system } = process.cpuUsage(before)
  return {
    violation: runLog.violation,
    runLog: runLog.lines,
    eventCounts: runLog.eventCounts,
    fingerprint: runLog.fingerprint(),
    simulatedSeconds: scheduler.nowMs / 1000,
    processorSeconds: (user + system) / 1e6,
  }
}

/** @param pending the faults not yet injected, in order */
async function driveWorld(world: World, pending: PlannedFault[]): Promise<void> {
  world.outside.every(inspectionMs, () => inspectMembers(world))
  const inspector = new Client(world, 'inspector')
  const watchers = [new Watcher(world, { rewinds: false }), new Watcher(world, { rewinds: true })]
  const watching = Promise.all(watchers.map((watcher) => watcher.follow()))
  const working = Promise.all([
    ...world.profile.workloads.map((name) => workloads[name](world)),
    checkRestored(world),
    (world.profile.config.quotaBackendBytes ?? 0) > 0 && runJanitor(world),
    inspector.repeat(() => compareHashes(inspector, world.inService).then(() => inspector.pause(10_000))),
  ])
  const strikes = await beginFaults(world, pending)
  const next = world.successor && driveWorld(world.successor, pending)
  await Promise.all(strikes)
  world.runLog.note(`the faults are over for the cluster of ${world.machines[0]?.name}`)
  // The last fault to finish may have been a restore.
  const successor = next ?? (world.successor && driveWorld(world.successor, pending))
  const isRecoverable = await awaitRepairs(world)
  if (isRecoverable) await awaitRecovery(inspector)
  world.busy = false
  await working
  if (isRecoverable) await checkAtRest(inspector, watchers)
  else world.history.check(world.journal)
  if (successor === undefined) return
  for (const watcher of watchers) watcher.stop()
  for (const machine of world.machines) machine.scrap()
  await Promise.all([watching, successor])
  world.history.check(world.journal)
}

/**
 * Starts each fault at its scheduled time, until the fault phase is over or another cluster is restored from this one.
 */
async function beginFaults(world: World, pending: PlannedFault[]): Promise<Promise<void>[]> {
  const strikes: Promise<void>[] = []
  while (world.successor === undefined) {
    const leftMs = (pending[0]?.atMs ?? faultsMs * world.profile.stretch) - world.nowMs
    if (leftMs > 0) await world.outside.sleep(Math.min(Math.ceil(leftMs), 200))
    else {
      const fault = pending.shift()
      if (fault === undefined) break
      strikes.push(strike(world, fault))
    }
  }
  return strikes
}

async function strike(world: World, { number, name, forMs, seed, script }: PlannedFault): Promise<void> {
  const random = new Random(seed)
  const anybody = random.pick(world.inService)
  const target = random.chance(0.5) ? (world.leader ?? anybody) : anybody
  world.runLog.count('faults')
  await faults[name]({
    world,
    random,
    target,
    forMs,
    script,
    note: (what) => world.runLog.note(`fault ${number}: ${what}`),
  })
}
