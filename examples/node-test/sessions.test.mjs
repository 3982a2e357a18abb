// Run with `node --test` in a project that has keelson installed.
import assert from 'node:assert/strict'
import { after, beforeEach, test } from 'node:test'
import { TestServer } from 'keelson/testing'

const server = await TestServer.start()
const client = server.client()

beforeEach(() => server.reset())
after(() => server.stop())

test('a login expires after an hour', async () => {
  const lease = await client.leases.grant(3600)
  await client.putJson('logins/alice', { role: 'admin' }, { leaseId: lease.id })

  await server.clock.advance('30m')
  assert.deepEqual(await client.getJson('logins/alice'), { role: 'admin' })

  await server.clock.advance('31m')
  assert.equal(await client.getJson('logins/alice'), undefined)
})

test('a login survives a crash of the server', async () => {
  await client.putJson('logins/alice', { role: 'admin' })

  server.kill(0)
  await server.restart(0)
  await client.waitUntilReady()
  assert.deepEqual(await client.getJson('logins/alice'), { role: 'admin' })
})

test('concurrent logins are all counted', async () => {
  const countLogin = () => client.update('logins/count', (count) => String(Number(count ?? 0) + 1))
  await Promise.all([countLogin(), countLogin(), countLogin()])
  assert.equal(await client.get('logins/count'), '3')
})
