import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { InFlight, Link } from './link.ts'
import { expireForwardedCalls, moveCalls } from './stranded-calls.ts'

/** A link with one call of each kind. */
function scene() {
  const interrupted: string[] = []
  const calls = new Set(
    (['repeat', 'resume', 'write', 'download', 'none'] as const).map(
      (recovery): InFlight => ({ recovery, patientUntilMs: 2_000, interrupt: () => void interrupted.push(recovery) }),
    ),
  )
  return { interrupted, link: { endpoint: 'member', calls } as Link }
}

test('only the calls that can continue elsewhere leave a link', () => {
  const { link, interrupted } = scene()
  moveCalls(link)
  assert.deepEqual(interrupted, ['repeat', 'resume'])
})

test('after a leader change, a read is interrupted soon, a write after its patience, and a finished call never', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  t.mock.method(performance, 'now', () => 0)
  const pending = scene()
  const finished = scene()
  for (const { link } of [pending, finished]) expireForwardedCalls(link)
  finished.link.calls.clear()
  const after = (ms: number): string[] => {
    t.mock.timers.tick(ms)
    return pending.interrupted.splice(0)
  }
  assert.deepEqual([499, 1, 1_499, 1].map(after), [[], ['repeat'], [], ['write']])
  assert.deepEqual(finished.interrupted, [])
})
