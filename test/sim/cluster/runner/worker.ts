/** The process in which runs happen, one at a time. It ends when its parent hangs up. */
import { setVerifying } from '../../../../src/base/assert.ts'
import { type Plan, planOf } from '../plan.ts'
import { type Outcome, run } from '../run.ts'

export interface Order {
  readonly seed: number
  /** Numbers of the faults to keep. */
  readonly only?: readonly number[] | undefined
  /** Instead of what the seed would draw. */
  readonly plan?: Omit<Plan, 'seed'>
  /** One of those that the simulator was opened with. */
  readonly mutant?: string | undefined
  readonly verbose?: boolean | undefined
}

setVerifying(true)
Buffer.poolSize = 64 * 1024
process.on('message', async ({ seed, only, plan, mutant = '', verbose = false }: Order) => {
  Object.assign(globalThis, { simulatedMutant: mutant })
  const runWith = (stackTraceLimit: number): Promise<Outcome> => {
    Error.stackTraceLimit = stackTraceLimit
    return run({ ...planOf(seed, only), ...plan }, verbose)
  }
  // Under faults errors are common, and their stacks are costly. The one that matters is thrown again in a second run.
  const outcome = await runWith(0)
  const again = outcome.violation?.thrown ? await runWith(20) : undefined
  process.send?.(again?.violation === undefined ? outcome : again)
})
