import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimulatedClock } from '../../../test/support/simulated/clock.ts'
import { readIntervalMs, SharedReads } from './shared-reads.ts'

test('calls within an interval share one read, which starts after them', async () => {
  const clock = new SimulatedClock()
  let reads = 0
  const shared = new SharedReads(clock, async () => ++reads)
  assert.equal(await shared.read('a'), 1)
  const later = [shared.read('a'), shared.read('a')]
  assert.equal(await shared.read('b'), 2)
  clock.advance(readIntervalMs)
  assert.deepEqual(await Promise.all(later), [3, 3])
})

test('a read that hangs or fails does not affect the next one', async () => {
  const clock = new SimulatedClock()
  const results = [() => new Promise<string>(() => undefined), () => Promise.reject(new Error('429')), async () => 'ok']
  const shared = new SharedReads(clock, () => results.shift()?.() ?? assert.fail('too many reads'))
  void shared.read('a')
  const failing = shared.read('a')
  clock.advance(readIntervalMs)
  await assert.rejects(failing, /429/)
  const last = shared.read('a')
  clock.advance(readIntervalMs)
  assert.equal(await last, 'ok')
})
