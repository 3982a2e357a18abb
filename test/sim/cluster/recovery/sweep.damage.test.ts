import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { checkSeed, formatHeadline, openRecoverySimulator } from './check-seed.ts'

const seedsPerTest = 25
const simulator = await openRecoverySimulator()
after(() => simulator[Symbol.dispose]())

for (let from = 1; from <= 300; from += seedsPerTest) {
  test(`repair does no worse than --auto-repair=false in ${seedsPerTest} seeds from ${from}`, async () => {
    const failures: string[] = []
    for (let seed = from; seed < from + seedsPerTest; seed++) {
      const verdict = await checkSeed(simulator, { seed })
      if (verdict.violation !== undefined) failures.push(formatHeadline(verdict))
    }
    assert.ok(failures.length === 0, failures.join('\n'))
  })
}
