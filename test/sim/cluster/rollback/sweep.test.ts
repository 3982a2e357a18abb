import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatRunLog, Totals } from '../runner/report.ts'
import { Simulator } from '../runner/simulator.ts'

test('members that serve agree after any subset has gone back to an older disk', async (t) => {
  using simulator: Simulator = await Simulator.openWorker(new URL('worker.ts', import.meta.url), [])
  const totals = new Totals()
  for (let seed = 1; seed <= 150; seed++) {
    const outcome = await simulator.run({ seed })
    assert.equal(outcome.violation, undefined, formatRunLog(outcome))
    totals.add(outcome)
  }
  t.diagnostic(`${totals}`)
  for (const event of ['members that serve', 'members outvoted']) assert.ok(event in totals.eventCounts, event)
})
