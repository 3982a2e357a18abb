import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as settle } from 'node:timers/promises'
import { FakeCall, FakeTimers, fakeMemberPort } from '../../../../test/support/fakes/api.ts'
import { RequestError } from '../../../rules/errors.ts'
import { kvHandlers } from '../services/kv.ts'
import { QueueCleanup } from './queue-cleanup.ts'

// biome-ignore format: a table
const cases = {
  'is repeated until it succeeds':           { allClaim: true,      attempts: 3, timers: 0 },
  'is not repeated on a replica':            { allClaim: false,     attempts: 1, timers: 0 },
  'waits while the member is replaced':      { allClaim: undefined, attempts: 1, timers: 1 },
}
for (const [name, { allClaim, ...want }] of Object.entries(cases)) {
  test(`the failed deletion of a waiter's key ${name}`, async () => {
    let attempts = 0
    const timers = new FakeTimers()
    const backend = fakeMemberPort({
      mayRetryQueueCleanup: () => allClaim,
      propose: (request, call, done) => {
        if (++attempts < 3) done(new RequestError('Timeout'), undefined)
        else fakeMemberPort().propose(request, call, done)
      },
    })
    const cleanup = new QueueCleanup(backend, kvHandlers(backend), timers)
    await cleanup.remove({ key: 'job/1', modRevision: 5 }, new FakeCall())
    for (let second = 0; second < 10; second++) {
      timers.pass(1_000)
      await settle()
    }
    assert.deepEqual({ attempts, timers: timers.waiting }, want)
    cleanup.stop()
    assert.equal(timers.waiting, 0)
  })
}
