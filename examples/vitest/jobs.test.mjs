// Run with `vitest run` in a project that has keelson and vitest installed.
import { once } from 'node:events'
import { SessionExpired } from 'keelson/client'
import { TestServer } from 'keelson/testing'
import { afterAll, beforeEach, expect, test } from 'vitest'

const server = await TestServer.start()
const client = server.client()

beforeEach(() => server.reset())
afterAll(() => server.stop())

test('two workers run a job only once', async () => {
  const runJob = () =>
    client.lock('locks/invoice', async () => {
      if ((await client.get('invoice')) === 'sent') return 'skipped'
      await client.put('invoice', 'sent')
      return 'sent'
    })
  const results = await Promise.all([runJob(), runJob()])
  expect(results.sort()).toEqual(['sent', 'skipped'])
})

test('a worker stops when its lock expires', async () => {
  const job = client.lock(
    'locks/invoice',
    ({ signal }) => Promise.all([once(signal, 'abort'), server.clock.advance('1h')]),
    { ttlSeconds: 600 },
  )
  await expect(job).rejects.toThrow(SessionExpired)
})
