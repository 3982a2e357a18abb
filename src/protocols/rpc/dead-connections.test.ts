import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect as connectHttp2, createServer } from 'node:http2'
import { type AddressInfo, connect } from 'node:net'
import test, { type TestContext } from 'node:test'
import { FakeTimers } from '../../../test/support/fakes/api.ts'
import { closeDeadConnections, livenessIntervalMs } from './dead-connections.ts'

async function serving(t: TestContext) {
  const timers = new FakeTimers()
  const server = createServer()
  closeDeadConnections(server, timers)
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => server.close())
  return { timers, server, port: (server.address() as AddressInfo).port }
}

test('a client that ignores pings is disconnected after three checks', async (t) => {
  const { timers, server, port } = await serving(t)
  const client = connect({ port, host: '127.0.0.1' })
  t.after(() => client.destroy())
  client.on('error', () => client.destroy())
  const [session] = await once(server, 'session')
  const closed = once(session, 'close')
  timers.pass(2 * livenessIntervalMs)
  assert.equal(session.destroyed, false)
  timers.pass(livenessIntervalMs)
  assert.equal(session.destroyed, true)
  await closed
  assert.equal(timers.waiting, 1, 'one more check, which finds no connection')
  timers.pass(livenessIntervalMs)
  assert.equal(timers.waiting, 0)
})

test('an idle client that responds to pings stays connected', async (t) => {
  const { timers, server, port } = await serving(t)
  const client = connectHttp2(`http://127.0.0.1:${port}`)
  t.after(() => client.destroy())
  const [session] = await once(server, 'session')
  await once(client, 'remoteSettings')
  for (let round = 0; round < 6; round++) {
    timers.pass(livenessIntervalMs)
    // This ping returns only after the server's ping has been acknowledged.
    await new Promise((resolve) => client.ping(resolve))
  }
  assert.equal(session.destroyed, false)
  const pinged = once(client, 'ping')
  timers.pass(2 * livenessIntervalMs)
  await pinged
  await new Promise((resolve) => client.ping(resolve))
  timers.pass(livenessIntervalMs)
  assert.equal(session.destroyed, false)
})
