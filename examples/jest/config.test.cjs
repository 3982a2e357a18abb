// Run with `jest` in a project that has keelson and jest installed. It needs no configuration.
const { RequestError } = require('keelson/client')
const { TestServer } = require('keelson/testing')

let server
let client

beforeAll(async () => {
  server = await TestServer.start({ members: 3 })
  client = server.client({ requestTimeoutMs: 60_000 })
})
beforeEach(() => server.reset())
afterAll(() => server.stop())

test('the configuration stays readable when the leader freezes', async () => {
  await client.putJson('config/limits', { maxUsers: 100 })
  server.freeze(await server.leader())
  expect(await client.getJson('config/limits')).toEqual({ maxUsers: 100 })
})

test('a key cannot use a lease that has expired', async () => {
  const { id } = await client.leases.grant(60)
  await server.clock.advance('61s')
  await expect(client.put('config/owner', 'me', { leaseId: id })).rejects.toThrow(RequestError)
})
