import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimulatedClock } from '../../../test/support/simulated/clock.ts'
import { Waiters } from './waiters.ts'

test('a notification wakes every waiter whose condition holds, and a finished wait leaves nothing behind', async () => {
  const clock = new SimulatedClock()
  const waiters = new Waiters(clock)
  const abort = new AbortController()
  let level = 0
  let checks = 0
  const until = (needed: number, timeoutMs: number) =>
    waiters.until(
      () => {
        checks++
        return level >= needed
      },
      { timeoutMs, signal: abort.signal },
    )
  const waits = [until(2, 10), until(1, 50), until(1, 50), until(2, 50).catch((reason) => reason)]
  level = 1
  waiters.notify()
  clock.advance(10)
  abort.abort('aborted')
  assert.deepEqual(await Promise.all(waits), [false, true, true, 'aborted'])
  checks = 0
  waiters.notify()
  assert.deepEqual([checks, clock.nextTimerMs], [0, undefined])
})
