import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WriteWindow } from './write-window.ts'

const KiB = 1024

function scene() {
  const window = new WriteWindow(() => 8000 * KiB)
  /** Returns the window in KiB after each sample. */
  return (latenciesMs: number[], { isLimiting = true, nowMs = 0, writers = ['a'] } = {}): number[] =>
    latenciesMs.map((latencyMs) => {
      for (const writer of writers) window.onWrite(writer)
      window.onSample(latencyMs, isLimiting, nowMs)
      return Math.round(window.bytes / KiB)
    })
}

test('the window grows only while it limits writes, and shrinks once they wait over 30 ms', () => {
  const sample = scene()
  assert.deepEqual(sample([9, 2], { isLimiting: false }), [2048, 2048])
  assert.deepEqual(sample([32, 32, 32, 32]), [3072, 4608, 6912, 8000])
  assert.deepEqual(sample([33, 33, 33]), [4800, 2880, 2048])
})

test('on a longer link, the lowest latency is measured again, and a write may wait for two round trips', () => {
  const sample = scene()
  assert.deepEqual(sample([1, 1]), [2048, 3072])
  assert.deepEqual(sample([60, 120, 180, 181], { nowMs: 30_001 }), [2048, 3072, 4608, 2765])
})

test('the window is below 2 MiB only while several writers wait over 100 ms for each other', () => {
  const sample = scene()
  const writers = ['b', 'a']
  assert.deepEqual(sample([2, 402]), [2048, 2048])
  assert.deepEqual(sample([402], { writers, isLimiting: false }), [2048])
  assert.deepEqual(sample([102, 402, 402, 82], { writers }), [2048, 512, 256, 320])
  assert.deepEqual(sample([402], { nowMs: 9_999 }), [256])
  assert.deepEqual(sample(Array(6).fill(402), { nowMs: 10_000 }), [384, 576, 864, 1296, 1944, 2048])
})

test('a shared window does not grow with each new measurement under a lasting flood', () => {
  const sample = scene()
  let windowKiB = 2048
  // A log that applies 2 KiB per millisecond.
  for (let nowMs = 0; nowMs < 200_000; nowMs += 500) {
    windowKiB = sample([windowKiB / 2], { nowMs, writers: ['b', 'a'] })[0] as number
    // The target allows three times the smallest window, and one step of growth may overshoot that.
    assert.ok(windowKiB <= 3 * 1.5 * 256, `${windowKiB} KiB after ${nowMs} ms`)
  }
})
