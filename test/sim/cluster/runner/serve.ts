import { setExpensiveChecks } from '../../../../src/base/assert.ts'
import type { Outcome } from '../run.ts'

/** Makes this process a worker, which executes runs one at a time and exits when its parent disconnects. */
export function serveRuns<Request extends { readonly mutant?: string | undefined }>(
  run: (request: Request) => Promise<Pick<Outcome, 'violation'>>,
): void {
  setExpensiveChecks(true)
  Buffer.poolSize = 64 * 1024
  process.on('message', async (request: Request) => {
    Object.assign(globalThis, { simulatedMutant: request.mutant ?? '' })
    const runWith = (stackTraceLimit: number): ReturnType<typeof run> => {
      Error.stackTraceLimit = stackTraceLimit
      return run(request)
    }
    // Errors are common under faults and stack traces are expensive. So run without them, and rerun with them if an
    // exception caused the violation.
    const outcome = await runWith(0)
    const again = outcome.violation?.thrown ? await runWith(20) : undefined
    process.send?.(again?.violation === undefined ? outcome : again)
  })
}
