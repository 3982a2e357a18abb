/** The worker process. A run starts a source, a replica and their clients, and then plays the plan's scenario. */

import { checkDrained } from '../cluster/checks/recovery.ts'
import { type Outcome as ClusterOutcome, simulate } from '../cluster/run.ts'
import { serveRuns } from '../cluster/runner/serve.ts'
import { Clients } from './clients.ts'
import { Faults } from './faults.ts'
import type { Plan, Step } from './plan.ts'
import { scenarios } from './scenarios.ts'
import { awaitServing, Sites } from './sites.ts'

export interface RunRequest extends Plan {
  readonly mutant?: string | undefined
  readonly verbose?: boolean | undefined
}

export interface Outcome extends Omit<ClusterOutcome, 'plan'> {
  readonly request: RunRequest
  readonly steps: readonly Step[]
}

/** Lets the clients create keys and leases before the scenario starts. */
const warmUpMs = 1_000

serveRuns(async (request: RunRequest): Promise<Outcome> => {
  const sites = new Sites(request.seed, request.verbose ?? false)
  let steps: readonly Step[] = []
  const outcome = await simulate(sites.source, async () => {
    await awaitServing(sites.source)
    const replica = await sites.startReplica('replica')
    const clients = new Clients(replica, sites.source)
    const faults = new Faults(sites, replica, request.faults)
    steps = faults.steps
    await replica.outside.sleep(warmUpMs)
    await scenarios[request.scenario]({ sites, replica, clients, faults })
    await clients.stop()
    clients.stopWatching()
    for (const world of sites.worlds) await checkDrained(world, async () => world.inService)
  })
  return { ...outcome, request, steps }
})
