import assert from 'node:assert/strict'
import { once } from 'node:events'
import { Agent, createServer, get } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { Service } from './service.ts'

async function startMember(t: TestContext, name: string) {
  const server = createServer({ keepAliveTimeout: 0 }, (_, response) => response.end(name))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close())
  const clientPort = (server.address() as AddressInfo).port
  return { name, clientPort, clientUrl: `http://127.0.0.1:${clientPort}` }
}

test('a Service without a ready member refuses new connections, and keeps the open ones', async (t) => {
  const first = await startMember(t, 'first')
  const second = await startMember(t, 'second')
  await using service = await Service.start([first, second])
  const reachedMember = async (agent = new Agent()): Promise<string> => {
    const [response] = await once(get(`http://${service.endpoint}`, { agent }), 'response')
    return text(response)
  }
  const connected = new Agent({ keepAlive: true })
  assert.equal(await reachedMember(connected), 'first')
  await service.withdraw(first)
  assert.equal(await reachedMember(), 'second')
  await service.withdraw(second)
  await assert.rejects(reachedMember(), { code: 'ECONNREFUSED' })
  assert.equal(await reachedMember(connected), 'first')
  await service.readmit(second)
  assert.equal(await reachedMember(), 'second')
})
