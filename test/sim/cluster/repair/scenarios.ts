/** Short runs with one damage fault each. Unlike a random run, each must end with a repaired cluster. */
import assert from 'node:assert/strict'
import type { DamageScript, damageFaults } from '../damage-faults.ts'
import { generatePlan, type Profile } from '../plan.ts'
import { formatRunLog } from '../runner/report.ts'
import type { Simulator } from '../runner/simulator.ts'
import type { RunRequest } from '../runner/worker.ts'

export interface Scenario extends DamageScript {
  readonly fault: keyof typeof damageFaults
  readonly profile?: Partial<Profile>
  /** An event that some seed must reach. */
  readonly reaches: string
}

/** How many seeds a test may try until one reaches its event. */
export const seedsMax = 60

/** The log is soon cut, so only scenarios that leave a healthy quorum can use it. */
const shortLog = { config: { snapshotCount: 5, snapshotCatchupEntries: 1, valueCacheBytes: 0, retainedLogBytes: 0 } }
const running = 'bad block while running'
const withoutQuorum = {
  fault: 'damageWithoutQuorum',
  mustWait: true,
  reaches: 'repairs that wait for a quorum',
} as const

export const scenarios = {
  'while running': { fault: 'damageOne', kind: running, profile: shortLog, reaches: 'repairs' },
  'while stopped': { fault: 'damageOne', kind: 'flipped bit', profile: shortLog, reaches: 'repairs' },
  'together with another': { fault: 'damageTwo', kind: 'deleted file', profile: { members: 5 }, reaches: 'repairs' },
  'while the third member is down': { ...withoutQuorum, kind: running, profile: { workloads: [] } },
  'while it and the third member are down': { ...withoutQuorum, kind: 'deleted file' },
  'under writes': {
    fault: 'writeDuringRepair',
    kind: running,
    profile: shortLog,
    reaches: 'repairs with an older state',
  },
  'under fast writes': {
    fault: 'writeDuringRepair',
    kind: running,
    profile: { members: 5, fastPath: 1 },
    reaches: 'slots kept',
  },
  'while another runs with damage': {
    fault: 'damageAllButOne',
    kind: running,
    profile: { members: 4 },
    reaches: 'repairs',
  },
  'while it reaches only a lagging peer': {
    fault: 'damageNearLaggingPeer',
    kind: 'deleted file',
    profile: shortLog,
    reaches: 'repairs',
  },
  'after a vote': { fault: 'damageAfterVote', kind: 'deleted directory', reaches: 'repairs' },
  'after an acknowledgement': {
    fault: 'damageAfterAcknowledgement',
    kind: running,
    reaches: 'repairs that keep entries',
  },
  'after a fast vote': {
    fault: 'damageAfterAcknowledgement',
    kind: 'deleted file',
    profile: { members: 4, fastPath: 1 },
    reaches: 'repairs',
  },
  'during a membership change': { fault: 'damageInMemberChange', profile: { members: 4 }, reaches: 'repairs' },
  'while it repairs another': { fault: 'disturbRepairSource', reaches: 'repair sources disturbed' },
  'in a region of three': { fault: 'damageOne', profile: { ...shortLog, regions: 1 }, reaches: 'repairs' },
  'alone in its region': { fault: 'damageOne', profile: { ...shortLog, regions: 3 }, reaches: 'repairs' },
} satisfies Record<string, Scenario>

const crashing = { fault: 'crashInRepair', reaches: 'repairs' } as const
const swapping = { ...crashing, kind: running, reaches: 'crashes in a swap' } as const

/** The repairs that `sweepRepair` interrupts. */
export const sweeps = {
  'a running member': { ...swapping, profile: shortLog },
  'an idle member': { ...swapping, profile: { workloads: [] } },
  'a halted member': { ...crashing, halts: true, profile: { workloads: [] }, reaches: 'swaps of a halted member' },
  'a running member of a region': { ...swapping, profile: { ...shortLog, regions: 1 } },
  'a deleted state': { ...crashing, kind: 'deleted directory', profile: { fastPath: 1 } },
  'the memory engine': { ...crashing, kind: 'flipped bit', profile: { engine: 'memory' } },
  'a member of a region': { ...crashing, kind: 'deleted file', profile: { ...shortLog, regions: 1 } },
} satisfies Record<string, Scenario>

export function planScenario({ fault, profile, reaches: _, ...script }: Scenario, seed: number): RunRequest {
  const base: Profile = {
    ...generatePlan(seed).profile,
    members: 3,
    engine: 'journaled',
    thinkMs: 500,
    stretch: 0.2,
    smallQueues: false,
    workloads: ['keys', 'churn'],
    fastPath: 0,
    config: { valueCacheBytes: 0, strictReconfigCheck: false },
  }
  const faults = [{ number: 1, name: fault, atMs: 5_000, forMs: 1_000, seed, script }]
  return { seed, plan: { profile: { ...base, ...profile }, faults } }
}

/** Asserts that the run passes. Returns the events that it reached. */
export async function passScenario(simulator: Simulator, scenario: Scenario, seed: number): Promise<string[]> {
  const outcome = await simulator.run(planScenario(scenario, seed))
  assert.equal(outcome.violation, undefined, formatRunLog(outcome))
  assert.equal(outcome.eventCounts['clusters beyond repair'], undefined, formatRunLog(outcome))
  return Object.keys(outcome.eventCounts)
}

/** Asserts that at least `seedsMin` seeds pass, and that one of them reaches the scenario's event. */
export async function reachScenario(simulator: Simulator, scenario: Scenario, seedsMin = 1): Promise<void> {
  for (let seed = 1, isReached = false; seed <= seedsMin || !isReached; seed++) {
    assert.ok(seed <= seedsMax, `no run got as far as ${scenario.reaches}`)
    if ((await passScenario(simulator, scenario, seed)).includes(scenario.reaches)) isReached = true
  }
}

/**
 * Kills the member, and cuts its power, at every step of one repair. All runs are equal up to their crash.
 * @returns the number of runs with a crash
 */
export async function sweepRepair(simulator: Simulator, scenario: Scenario): Promise<number> {
  let crashes = 0
  for (const how of ['kill', 'power'] as const) {
    let isReached = false
    for (let step = 1; ; step++, crashes++) {
      const events = await passScenario(simulator, { ...scenario, crash: { step, how } }, 1)
      if (!events.includes('crashes in a repair')) break
      isReached ||= events.includes(scenario.reaches)
    }
    assert.ok(isReached, `no run got as far as ${scenario.reaches}`)
  }
  assert.ok(crashes > 20, `the repair had only ${crashes} crash points`)
  return crashes
}
