/** The searches that the command line and the tests share. */
import { defined } from '../../../src/base/assert.ts'
import { patchesOf } from '../cluster/mutants.ts'
import { Simulator } from '../cluster/runner/simulator.ts'
import { mutants } from './mutants.ts'
import { type Plan, type ScenarioName, sweepPlans } from './plan.ts'
import type { Outcome, RunRequest } from './worker.ts'

export type ReplicaSimulator = Simulator<RunRequest, Outcome>

/** A mutant that survives this many seeds counts as undetected. */
const seedsPerMutant = 40

/** @param names the mutants that a run may select */
export function openSimulator(names: readonly string[]): Promise<ReplicaSimulator> {
  const table = Object.fromEntries(Object.entries(mutants).map(([name, { patches }]) => [name, patches]))
  return Simulator.openWorker(new URL('worker.ts', import.meta.url), patchesOf(names, table))
}

/**
 * Returns a plan without faults, and one for each fault at each of its steps, with the step's name. A run is unchanged up
 * to its first fault, so it reaches the same step.
 */
export async function planSweep(
  simulator: ReplicaSimulator,
  { seed, scenario, mutant }: { seed: number; scenario: ScenarioName; mutant?: string | undefined },
): Promise<(RunRequest & { readonly stepName?: string | undefined })[]> {
  const base = { seed, scenario, mutant, faults: [] }
  const { steps } = await simulator.run(base)
  const nameOf = ({ faults: [fault] }: Plan) => fault && steps[fault.step - 1]?.name
  return [base, ...sweepPlans(base, steps).map((plan) => ({ ...plan, stepName: nameOf(plan) }))]
}

/** Finds a run that violates the expected rule with the mutant, and passes without it. */
export async function findKillingRun(simulator: ReplicaSimulator, mutant: string): Promise<Outcome | undefined> {
  const { scenario, fault, violates } = defined(mutants[mutant], 'a mutant has its row', mutant)
  for (let seed = 1; seed <= seedsPerMutant; seed++) {
    for (const plan of await planSweep(simulator, { seed, scenario, mutant })) {
      if (plan.faults[0]?.name !== fault?.name || plan.stepName !== fault?.at) continue
      const outcome = await simulator.run(plan)
      if (!violates.test(outcome.violation?.rule ?? '')) continue
      if ((await simulator.run({ ...plan, mutant: undefined })).violation === undefined) return outcome
    }
  }
  return undefined
}

export function formatCommand({ seed, scenario, faults, mutant }: RunRequest): string {
  const list = faults.map(({ step, name, forMs }) => `${step}:${name}:${forMs}`).join(',') || 'none'
  return `npm run sim -- replica --scenario ${scenario} --seed ${seed} --faults ${list}${mutant ? ` --mutant ${mutant}` : ''}`
}

/** Formats the run's event log and the command that reproduces it. */
export function formatReport({ request, runLog, violation }: Outcome): string {
  const result = violation === undefined ? 'passed' : `BROKEN: ${violation.rule}\n  ${violation.detail}`
  return [...runLog, result, `again: ${formatCommand(request)}`].join('\n')
}
