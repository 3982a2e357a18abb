/** Shared by the short chaos suites in `npm test`: a run in which each fault is a named subtest. */
import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import type { FaultName } from './faults.ts'
import { ChaosRun } from './run.ts'

/** `SEED=7 npm test -- test/chaos` generates a different load. */
export const seed = Number(process.env['SEED'] ?? 1)

export async function startChaosRun(t: TestContext, members: number): Promise<ChaosRun> {
  const run = await ChaosRun.start({ seed, members, gentle: true, log: (line) => t.diagnostic(line) })
  t.diagnostic(`seed ${seed}`)
  if (run.noDisk !== undefined) t.diagnostic(`full disks are made up: ${run.noDisk}`)
  return run
}

/** Runs each fault as a subtest, and the checks as the last one. Subtests after a failed one are not meaningful. */
export async function runFaultTests(
  t: TestContext,
  run: ChaosRun,
  faults: readonly FaultName[],
  changing = false,
): Promise<void> {
  let broken = false
  for (const name of faults) {
    await t.test(name, { skip: broken && 'an earlier fault failed' }, async () => {
      broken = true
      await run.fault(name, { changing })
      broken = false
    })
  }
  if (broken) return
  await t.test(
    'history is linearizable, no acknowledged write or event is lost, leases hold and members agree',
    async (check) => {
      const report = await run.finish()
      check.diagnostic(JSON.stringify(report))
      assert.ok(report.acknowledged > 50 * faults.length && report.renewals > 0)
    },
  )
}
