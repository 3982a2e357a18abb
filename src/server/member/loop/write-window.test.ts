import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WriteWindow } from './write-window.ts'

const KiB = 1024

function scene() {
  const window = new WriteWindow(
    () => true,
    () => 1000 * KiB,
  )
  /** Returns the window in KiB after each sample. */
  return (latenciesMs: number[], { isLimiting = true, nowMs = 0 } = {}): number[] =>
    latenciesMs.map((latencyMs) => {
      window.onSample(latencyMs, isLimiting, nowMs)
      return Math.round(window.bytes / KiB)
    })
}

test('the window grows only while it limits writes, and shrinks once they wait over 4 ms', () => {
  const sample = scene()
  assert.deepEqual(sample([9, 2], { isLimiting: false }), [256, 256])
  assert.deepEqual(sample([6, 6, 6, 6]), [384, 576, 864, 1000])
  assert.deepEqual(sample([7, 7, 7]), [600, 360, 256])
})

test('the lowest latency is measured again, so the window adapts to a longer link', () => {
  const sample = scene()
  assert.deepEqual(sample([1, 1]), [256, 384])
  assert.deepEqual(sample([100, 100, 150, 151], { nowMs: 30_001 }), [256, 384, 576, 346])
})
