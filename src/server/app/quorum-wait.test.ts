import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { test } from 'node:test'
import { othersMayServe } from './quorum-wait.ts'

test('the other members may serve only while a majority of all voters accepts connections for longer than a start holds them', async (t) => {
  const servers = [0, 1].map(() => createServer((socket) => socket.destroy()).listen(0, '127.0.0.1'))
  for (const server of servers) t.after(() => void server.close())
  await Promise.all(servers.map((server) => once(server, 'listening')))
  const urls = servers.map((server) => [`http://127.0.0.1:${(server.address() as AddressInfo).port}`])
  const members = [[], ...urls].map((clientUrls, i) => ({ id: BigInt(i), isLearner: false, clientUrls }))
  assert.equal(await othersMayServe(members, 0n, async () => undefined), true)
  assert.equal(await othersMayServe(members, 0n, async () => void servers[0]?.close()), false)
  assert.equal(await othersMayServe(members, 0n, () => assert.fail('a minority needs no second look')), false)
})
