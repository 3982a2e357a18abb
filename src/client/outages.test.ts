import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { type OutageDetector, OutageMonitor } from './outages.ts'

test('onRecovery waits for a slow onOutage', async () => {
  let tick = (_outage: Error | undefined): void => {}
  const listen: OutageDetector['listen'] = (listener) => {
    tick = listener
  }
  const slow = Promise.withResolvers<void>()
  const states: string[] = []
  const handlers = {
    onOutage: () => slow.promise.then(() => states.push('down')),
    onRecovery: () => states.push('up'),
  }
  using _monitor = new OutageMonitor({ listen } as OutageDetector, handlers, new AbortController().signal)
  tick(new Error('no quorum'))
  tick(undefined)
  slow.resolve()
  await turn()
  tick(undefined)
  assert.deepEqual(states, ['down', 'up'])
})
