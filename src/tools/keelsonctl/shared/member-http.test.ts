import assert from 'node:assert/strict'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { createServer } from 'node:tls'
import { TestCa } from '../../../../test/support/certificates.ts'
import { fetchCertificate } from './member-http.ts'

test('fetching a certificate completes the handshake, so that the member logs no rejected connection', async () => {
  await using server = createServer(new TestCa('test CA').issue({ cn: 'member', hosts: ['127.0.0.1'] }))
  const outcome = new Promise((resolve) => {
    server.on('tlsClientError', resolve).on('secureConnection', (socket) => {
      socket.destroy()
      resolve('completed')
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo

  const certificate = await fetchCertificate(`https://127.0.0.1:${port}`, {}, 60_000)
  assert.equal(certificate?.subject, 'member')
  assert.equal(await outcome, 'completed')
})
