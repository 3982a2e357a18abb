import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { formatRunLog, Totals } from '../runner/report.ts'
import { Simulator } from '../runner/simulator.ts'

const seedsPerTest = 25
const simulator: Simulator = await Simulator.openWorker(new URL('worker.ts', import.meta.url), [])
after(() => simulator[Symbol.dispose]())
const totals = new Totals()

for (let from = 1; from <= 150; from += seedsPerTest) {
  test(`members that serve agree after any subset has gone back to an older disk, in ${seedsPerTest} seeds from ${from}`, async () => {
    for (let seed = from; seed < from + seedsPerTest; seed++) {
      const outcome = await simulator.run({ seed })
      assert.equal(outcome.violation, undefined, formatRunLog(outcome))
      totals.add(outcome)
    }
  })
}

test('those seeds include members that serve, and members that are outvoted', (t) => {
  t.diagnostic(`${totals}`)
  for (const event of ['members that serve', 'members outvoted']) assert.ok(event in totals.eventCounts, event)
})
