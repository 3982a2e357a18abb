import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { compactionPace } from './compaction-pace.ts'

/** Returns the length of the pause after a batch that took `workedMs`. */
async function pauseAfter(workedMs: number): Promise<number> {
  const clock = new SimulatedClock()
  const pace = compactionPace(clock, { batchRows: 1000, pauseMs: 10 })
  clock.advance(workedMs)
  let over = false
  const pause = pace.pause(new AbortController().signal).then(() => {
    over = true
  })
  const startMs = clock.monotonicMs()
  while (!over) {
    clock.advance(1)
    await Promise.resolve()
    await Promise.resolve()
    await Promise.resolve()
  }
  await pause
  return clock.monotonicMs() - startMs
}

test('a pause lasts the configured interval, however long the batch took', async () => {
  const near = (figure: number, wanted: number) => assert.ok(Math.abs(figure - wanted) <= 3, `${figure}, not ${wanted}`)
  near(await pauseAfter(1), 10)
  near(await pauseAfter(20), 10)
})

test('shutdown interrupts a pause', async () => {
  const pace = compactionPace(new SimulatedClock(), { batchRows: 1, pauseMs: 60_000 })
  const closing = new AbortController()
  const pause = pace.pause(closing.signal)
  closing.abort()
  await pause
})
