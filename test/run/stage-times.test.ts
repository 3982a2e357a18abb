import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StageTimes } from './stage-times.ts'

test("a stage's time is that of its commands, plus its files' share of the queue", () => {
  const times = new StageTimes()
  times.add('engine', 5)
  times.add('e2e', 1)
  times.divide(100, [{ passed: 2, failures: [], skipped: [], fileSeconds: { e2e: 300, chart: 100 } }])
  assert.equal(times.describe().replaceAll(/ +/g, ' '), 'engine 0:05\ne2e 1:16\nchart 0:25')
})
