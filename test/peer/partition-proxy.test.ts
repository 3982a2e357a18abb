import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { test } from 'node:test'
import { parseCallerId } from '../support/peer/caller.ts'
import { TcpProxy } from '../support/peer/proxy.ts'

test('a partition can identify a call that reuses the connection of a version request', async (t) => {
  const echo = createServer((socket) => socket.pipe(socket)).listen(0, '127.0.0.1')
  await once(echo, 'listening')
  const proxy = await TcpProxy.start({ host: '127.0.0.1', port: (echo.address() as AddressInfo).port })
  t.after(() => proxy.close())
  const callers: string[] = []
  proxy.hold('toTarget', (head) => {
    callers.push(parseCallerId(head))
    return false
  })
  const client = connect(proxy.port, '127.0.0.1')
  for (const text of ['GET /version HTTP/1.1', 'POST /keelson/rpc/condition?from=a1 HTTP/1.1', 'a body']) {
    client.write(text)
    await once(client, 'data')
  }
  const seen = [...callers]
  await Promise.all([once(client.end(), 'close'), once(echo.close(), 'close')])
  assert.deepEqual(seen, ['', 'a1', 'a1'])
})
