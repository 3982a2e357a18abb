import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { type TestContext, test } from 'node:test'
import { createServer as createTlsServer, type TlsOptions } from 'node:tls'
import { TestCa } from '../../test/support/certificates.ts'
import type { TlsOptions as ClientTls } from './endpoint.ts'
import { Client } from './index.ts'

const authority = new TestCa('authority')
const stranger = new TestCa('stranger')
const pair = authority.issue({ hosts: ['127.0.0.1'] })
const elsewhere = authority.issue({ hosts: ['elsewhere.example'] })
const foreign = stranger.issue()
const pem = (text: string): Buffer => Buffer.from(text)
const ca = pem(authority.cert)

async function portOf(t: TestContext, server: Server): Promise<number> {
  const sockets: Socket[] = []
  server.on('connection', (socket) => sockets.push(socket))
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => {
    server.close()
    // An open connection would keep the process from exiting.
    for (const socket of sockets) socket.destroy()
  })
  return (server.address() as AddressInfo).port
}

/** Completes the TLS handshake and then sends nothing. */
function tlsServer(options: TlsOptions): Server {
  const server = createTlsServer({ ALPNProtocols: ['h2'], ...options }, (socket) =>
    socket.on('error', () => {}).resume(),
  )
  return server.on('tlsClientError', () => {})
}

const strict = { requestCert: true, rejectUnauthorized: true, ca }
const rows: readonly { name: string; server?: () => Server; tls?: ClientTls; want: RegExp }[] = [
  { name: 'nobody', want: /: connection refused$/ },
  {
    name: 'a certificate from an unknown CA',
    server: () => tlsServer(pair),
    tls: { ca: pem(stranger.cert) },
    want: /signed by an untrusted CA$/,
  },
  {
    name: 'a certificate for another host',
    server: () => tlsServer(elsewhere),
    tls: { ca },
    want: /: its certificate is rejected: certificate is valid for elsewhere\.example, not 127\.0\.0\.1$/,
  },
  {
    name: 'a server that requires a client certificate',
    server: () => tlsServer({ ...pair, ...strict }),
    tls: { ca },
    want: /: the server requires a client certificate$/,
  },
  {
    name: 'a server that does not trust the client certificate',
    server: () => tlsServer({ ...pair, ...strict }),
    tls: { ca, cert: pem(foreign.cert), key: pem(foreign.key) },
    want: /client certificate$/,
  },
  {
    name: 'a server without TLS',
    server: () => createServer((socket) => socket.on('error', () => {}).once('data', () => socket.destroy())),
    tls: { ca },
    want: /: the server closed the connection during the TLS handshake: try http:\/\/$/,
  },
]

for (const { name, server, tls, want } of rows) {
  test(`a connection error reports its cause: ${name}`, async (t) => {
    const port = server === undefined ? 1 : await portOf(t, server())
    await using client = new Client({ endpoints: [`127.0.0.1:${port}`], tls, dialTimeoutMs: 2000 })
    const failure = await client.kv.get('k').then(
      () => assert.fail('nobody is there'),
      (error: unknown) => error,
    )
    assert.ok(failure instanceof Error && failure.cause instanceof Error)
    assert.match(failure.cause.message, want)
  })
}

test('an invalid certificate or key is rejected by option name, and an IP address is not sent as the server name', async (t) => {
  const warnings: Error[] = []
  const listen = (warning: Error): void => void warnings.push(warning)
  process.on('warning', listen)
  t.after(() => process.off('warning', listen))
  const endpoints = ['127.0.0.1:1']
  const wrong = new Client({ endpoints, tls: { ca, cert: pem(pair.key), key: pem(pair.key) } })
  await assert.rejects(wrong.kv.get('k'), /^TypeError: tls\.cert holds a private key, where a certificate belongs$/)
  const port = await portOf(t, tlsServer(pair))
  await using client = new Client({ endpoints: [`127.0.0.1:${port}`], tls: { ca } })
  await assert.rejects(client.kv.get('k', { timeoutMs: 300 }))
  assert.deepEqual(warnings, [])
})
