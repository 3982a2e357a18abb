/** What one run does: a scenario for the operator, and the faults to inject at given steps of it. */

import { Random } from '../../support/random.ts'
import type { Profile } from '../cluster/plan.ts'

export const scenarioNames = [
  'promote',
  'retry',
  'rival',
  'disarm',
  'source-lost',
  'lost-while-fencing',
  'demote',
  'restore',
  'restore-unnoticed',
  'wipe',
  'backlog',
  'stall',
  'abandon',
  'fenced-feed',
] as const
export type ScenarioName = (typeof scenarioNames)[number]

/** Faults of one remote call, with their durations in a sweep. Calls time out after 7 s, and pauses after 5 s. */
export const callFaultMs = {
  /** The call times out, or fails when a ping gets no response. */
  'lose-request': 0,
  /** The call takes effect, but the connection breaks. */
  'lose-response': 0,
  /** The connection breaks, and the request arrives later all the same. */
  'delay-request': 2_000,
  'slow-request': 5_500,
  'slow-response': 5_500,
} as const

/** Faults of machines and links, with their durations in a sweep. The leader is the replica's. */
export const machineFaultMs = {
  'crash-leader': 0,
  /** Its state is damaged, and has to be repaired from a peer. */
  'damage-leader': 0,
  /** From its peers, but not from the remote cluster or from clients. */
  'isolate-leader': 4_000,
  /** Its messages reach its peers, so an entry can be committed without its knowledge. */
  'deafen-leader': 4_000,
  /** It is paused, and then acts as the leader for a while although it has been replaced. */
  'freeze-leader': 5_000,
  'partition-remote': 8_000,
  'crash-remote': 0,
} as const

export const faultMs = { ...callFaultMs, ...machineFaultMs }
export type CallFaultName = keyof typeof callFaultMs
export type FaultName = keyof typeof faultMs
export const faultNames = Object.keys(faultMs) as FaultName[]

export interface PlannedFault {
  /** Counted from 1, from the start of the scenario's first command. */
  readonly step: number
  readonly name: FaultName
  readonly forMs: number
}

export interface Plan {
  readonly seed: number
  readonly scenario: ScenarioName
  readonly faults: readonly PlannedFault[]
}

/** A remote call, or the proposal or application of a change of the replica state. */
export interface Step {
  readonly name: string
  readonly isCall: boolean
}

export function isCallFault(name: FaultName): name is CallFaultName {
  return name in callFaultMs
}

/** Draws a scenario with several faults. */
export function generatePlan(seed: number, scenario?: ScenarioName): Plan {
  const random = new Random(seed)
  const drawn = random.pick([...scenarioNames, 'retry', 'demote', 'demote'] as const)
  let step = 0
  const faults = Array.from({ length: random.between(2, 6) }, () => {
    step += random.between(1, random.pick([4, 30, 30]))
    return { step, name: random.pick(faultNames), forMs: random.between(1, random.pick([500, 4_000, 9_000])) }
  })
  return { seed, scenario: scenario ?? drawn, faults }
}

/** Returns one plan for each step and each fault that applies to it. */
export function sweepPlans(base: Plan, steps: readonly Step[]): Plan[] {
  return steps.flatMap(({ isCall }, i) =>
    faultNames
      .filter((name) => isCall || !isCallFault(name))
      .map((name) => ({ ...base, faults: [{ step: i + 1, name, forMs: faultMs[name] }] })),
  )
}

/** With an even seed, the remote clusters have three members instead of one. */
export function drawProfile(seed: number): Profile {
  const random = new Random(seed)
  return {
    members: seed % 2 === 0 ? 3 : 1,
    engine: random.pick(['memory', 'journaled']),
    latencyMs: random.pick([0.2, 1, 5]),
    syncMs: random.pick([0.3, 2, 10]),
    thinkMs: 200,
    stretch: 1,
    smallQueues: false,
    workloads: [],
    fastPath: random.pick([0, 0, 0, 1]),
    wal: { segmentBytes: 32_768, preparedBytes: 0 },
    config: {
      snapshotCount: random.pick([20, 10_000, 10_000]),
      snapshotCatchupEntries: 10,
      leaseCheckpoints: random.chance(0.3),
    },
  }
}
