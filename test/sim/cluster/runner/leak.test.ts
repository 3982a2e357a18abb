import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fullFormOnly } from '../../../support/full-form.ts'
import { Simulator } from './simulator.ts'
import type { RunRequest } from './worker.ts'

test('a worker does not accumulate the worlds of its earlier runs', { skip: fullFormOnly }, async () => {
  const worker = new URL('leak-worker.ts', import.meta.url)
  using simulator = await Simulator.openWorker<RunRequest, { worlds: number }>(worker, [])
  const counts: number[] = []
  for (let seed = 1; seed <= 5; seed++) counts.push((await simulator.run({ seed })).worlds)
  // The runtime refers to the last world, and compiled code may refer to another.
  assert.ok(Math.min(...counts) >= 1 && Math.max(...counts) <= 3, `worlds after each run: ${counts}`)
})
