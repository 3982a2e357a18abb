/** The worker process of the cluster simulation. */
import { generatePlan, type Plan } from '../plan.ts'
import { run } from '../run.ts'
import { serveRuns } from './serve.ts'

export interface RunRequest {
  readonly seed: number
  /** Numbers of the faults to keep. */
  readonly only?: readonly number[] | undefined
  /** Overrides the plan that the seed would generate. */
  readonly plan?: Omit<Plan, 'seed'> | undefined
  /** One of the mutants that the simulator was opened with. */
  readonly mutant?: string | undefined
  readonly verbose?: boolean | undefined
}

serveRuns(({ seed, only, plan, verbose = false }: RunRequest) => run({ ...generatePlan(seed, only), ...plan }, verbose))
