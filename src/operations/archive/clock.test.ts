import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ArchiveClock } from './clock.ts'

function scene(latestMs?: number) {
  const system = { monotonicMs: 0, wallMs: 100_000 }
  const clock = new ArchiveClock({ monotonicMs: () => system.monotonicMs, wallMs: () => system.wallMs }, latestMs)
  /** Lets 100 ms pass and adjusts the system clock. Returns the stamp, the offset and the age of the step. */
  return (adjustmentMs: number): number[] => {
    system.monotonicMs += 100
    system.wallMs += 100 + adjustmentMs
    return [clock.nowMs(), clock.offsetMs, clock.steppedForMs]
  }
}

test('small adjustments are followed without adding up to a step, and stamps never decrease', () => {
  assert.deepEqual([900, 900, -900].map(scene()), [
    [101_000, 0, 0],
    [102_000, 0, 0],
    [102_000, 0, 0],
  ])
})

test('a step is reported as an offset until the system clock returns', () => {
  assert.deepEqual([1_000, 0, -1_000].map(scene()), [
    [100_100, 1_000, 0],
    [100_200, 1_000, 100],
    [100_300, 0, 0],
  ])
})

test('a resumed clock continues from the last stamp if the system clock is behind it', () => {
  assert.deepEqual(scene(200_000)(0), [200_100, -100_000, 0])
})
