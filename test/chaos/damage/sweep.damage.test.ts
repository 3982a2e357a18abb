/** The short form of the damage sweep. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defaultLimitMs } from '../../support/deadline.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { prepareKeelson } from './servers.ts'
import { describeFailure, type SweepResult, summarize, sweep } from './sweep.ts'

test('a member recovers from damaged files without an operator, and no client gets wrong data', async (t) => {
  const server = await prepareKeelson(testDirectory(t))
  const failures: string[] = []
  const onResult = (result: SweepResult): void => {
    t.diagnostic(summarize(result))
    const failure = describeFailure(result)
    if (failure !== undefined) failures.push(failure)
  }
  await sweep({ server, seed: 1, trials: 3, jobs: 1, keys: 200, limitMs: defaultLimitMs, onResult })
  assert.ok(failures.length === 0, failures.join('\n'))
})
