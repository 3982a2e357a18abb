import assert from 'node:assert/strict'
import { test } from 'node:test'
import { methods, type TestClient } from '../../../support/client.ts'
import { Application } from './application.ts'
import type { Driver, Task } from './driver.ts'
import type { Command } from './protocol.ts'

test('a holder does not release after one success, because a circuit breaker can open again', async () => {
  let kind: 'done' | 'failed' = 'done'
  const start = ({ operation }: Command): Task => {
    const startMs = Date.now()
    return operation === 'election' ? { startMs } : { startMs, end: { kind, atMs: startMs }, lastError: 'open' }
  }
  const driver = { library: { name: 'test', watches: [], waiters: ['election'] }, start, throwIfExited: () => {} }
  let releases = 0
  const call = async (method: unknown) => {
    if (method === methods.deleteRange) releases++
    return { id: 1n, kvs: ['holder', 'waiter'] }
  }
  const store = { call } as unknown as TestClient
  const application = new Application(driver as unknown as Driver, 'one', [])
  await application.open(store)

  const releasesAfter = async (outcome: typeof kind, calls: number): Promise<number> => {
    kind = outcome
    for (let i = 0; i < calls; i++) {
      application.call()
      await application.inspect(store, 0)
    }
    return releases
  }
  assert.equal(await releasesAfter('done', 1), 0)
  assert.equal(await releasesAfter('failed', 10), 0)
  assert.equal(await releasesAfter('done', 7), 0)
  assert.equal(await releasesAfter('done', 1), 1)
  assert.equal(await releasesAfter('done', 5), 1)
})
