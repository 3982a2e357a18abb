import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeTimers } from '../../../../test/support/fakes/api.ts'
import { type DeadlineEntry, Deadlines } from './deadlines.ts'

function createWheel() {
  const timers = new FakeTimers()
  const deadlines = new Deadlines(timers)
  const lateMs: number[] = []
  const add = (timeoutMs: number): DeadlineEntry => {
    const deadlineMs = timers.nowMs() + timeoutMs
    const onDeadline = () => void lateMs.push(timers.nowMs() - deadlineMs)
    const entry = { deadlineMs, wheelSlot: -1, wheelNext: undefined, wheelPrevious: undefined, onDeadline }
    deadlines.add(entry, deadlineMs, timers.nowMs())
    return entry
  }
  return { timers, deadlines, lateMs, add }
}

test('deadlines in any order and in any rotation fire at most one slot late', () => {
  const { timers, lateMs, add } = createWheel()
  const timeoutsMs = [20_000, 8_192, 900, 3, 0, 1_001, 50, 8_200, 8]
  for (let ms = 0; ms < 21_000; ms++) {
    const timeoutMs = timeoutsMs[ms / 37]
    if (timeoutMs !== undefined) add(timeoutMs)
    timers.pass(1)
  }
  assert.equal(lateMs.length, timeoutsMs.length)
  assert.deepEqual(
    lateMs.filter((ms) => ms < 0 || ms > 8),
    [],
  )
})

test('the calls of one second share one timer if they finish in time', (t) => {
  const { timers, deadlines, add } = createWheel()
  const after = t.mock.method(timers, 'after')
  for (let call = 0; call < 100; call++) {
    deadlines.remove(add(10_000))
    timers.pass(10)
  }
  assert.equal(after.mock.callCount(), 1)
})
