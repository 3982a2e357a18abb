import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeTimers } from '../../../test/support/fakes/api.ts'
import type { Blocked } from '../api/calls/service.ts'
import { paceResponse } from './paced-response.ts'

test('a response is aborted only if its client stops reading while it blocks other work', async () => {
  const timers = new FakeTimers()
  const response = {
    bytes: 1,
    blocks: undefined as Blocked | undefined,
    prepare: async () => {},
    next: () => 'chunk',
    close: () => undefined,
  }
  const aborts: Error[] = []
  const paced = paceResponse(response, timers, (error) => aborts.push(error))
  paced.next?.()
  timers.pass(600_000)
  response.blocks = 'compaction'
  for (let i = 0; i < 5; i++) {
    await paced.prepare?.()
    paced.next?.()
    timers.pass(50_000)
  }
  assert.equal(aborts.length, 0)
  timers.pass(12_000)
  assert.match(aborts.join(), /stopped reading, and its response blocks compaction/)
  paced.close()
  assert.equal(timers.waiting, 0)
})
