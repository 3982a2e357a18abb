import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { createServer, get, type ServerOptions } from 'node:https'
import { type AddressInfo, connect as connectTcp } from 'node:net'
import { type TestContext, test } from 'node:test'
import { type ConnectionOptions, connect, type TLSSocket } from 'node:tls'
import { ca, der, leaf, pairOf, toPem } from '../../../test/support/issue-certificate.ts'
import { installTlsChecks } from './accept.ts'
import { connectTls, type DialTlsOptions, dialTlsOptions, TlsAgent } from './connect.ts'
import { checkChain, contextOptions, handshakeTimeoutMs, requireClientCertificate } from './context.ts'
import { TrustStore } from './trust-store.ts'

const root = ca()
const issuing = ca(root)
const good = pairOf([leaf(issuing), issuing])
const request = 'GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n'

/** An HTTPS server that trusts `root` until a test changes `anchors`. */
async function serve(t: TestContext, more: ServerOptions = {}) {
  const options = { ...contextOptions(), ...good, ...requireClientCertificate, ...more }
  const state = { anchors: new TrustStore(toPem([root])), served: [] as boolean[], rejected: [] as string[] }
  const server = createServer(options, ({ socket }, response) => {
    state.served.push((socket as TLSSocket).authorized)
    response.end()
  })
  installTlsChecks(server, {
    options: () => options,
    verifyClient: (presented) => checkChain(presented, { anchors: state.anchors, nowMs: Date.now() }),
    onRejected: (_socket, reason) => state.rejected.push(reason),
    firstBytesTimeoutMs: more.handshakeTimeout ?? handshakeTimeoutMs,
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  return { state, at: { host: '127.0.0.1', port: (server.address() as AddressInfo).port } }
}

/** Sends a request in the same flight as the end of the handshake, and waits for the connection to close. */
async function send(options: ConnectionOptions): Promise<{ session: Buffer | undefined; error: string }> {
  const result: { session: Buffer | undefined; error: string } = { session: undefined, error: '' }
  const socket = connect({ rejectUnauthorized: false, ...options }).resume()
  socket.on('session', (session) => Object.assign(result, { session }))
  socket.on('error', ({ message }) => Object.assign(result, { error: message }))
  socket.write(request)
  await new Promise((resolve) => socket.on('close', resolve))
  return result
}

for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
  test(`${maxVersion}: only the request of a verified client is served`, async (t) => {
    const { state, at } = await serve(t)
    await send({ ...at, maxVersion, ...pairOf([leaf()]) })
    assert.match((await send({ ...at, maxVersion })).error, /certificate required|handshake failure/)
    await send({ ...at, maxVersion, ...good })
    assert.deepEqual(state.served, [true])
    assert.match(state.rejected.join('\n'), /signed by unknown authority\ntls: client didn't provide a certificate$/)
  })

  test(`${maxVersion}: a client cannot resume its way past the check, even if the server issues tickets`, async (t) => {
    const { state, at } = await serve(t, { secureOptions: 0 })
    const { session } = await send({ ...at, maxVersion, ...good })
    assert.ok(session !== undefined)
    state.anchors = new TrustStore(toPem([ca()]))
    await send({ ...at, maxVersion, ...good, session })
    assert.deepEqual([state.served.length, state.rejected.length], [1, 1])
  })

  test(`${maxVersion}: a dialer verifies every connection and sends nothing to a rejected server`, async (t) => {
    const { state, at } = await serve(t, { secureOptions: 0, maxVersion })
    const { session } = await send({ ...at, ...good })
    const agent = new TlsAgent()
    const fetchWith = (options: DialTlsOptions) => once(get({ ...at, ...options, agent }), 'response')
    const trusting = dialTlsOptions({ ca: toPem([issuing]), ...good })
    const [response] = await fetchWith(trusting)
    await once(response.resume(), 'end')
    await assert.rejects(fetchWith({ ...trusting, verifyServer: () => 'distrusted' }), /distrusted/)
    await assert.rejects(
      connectTls({ ...at, ...trusting, session, servername: 'other' }),
      /valid for 127.0.0.1, not other/,
    )
    await send({ ...at, ...good })
    assert.equal(state.served.length, 3)
  })
}

test('a client cannot renegotiate', async (t) => {
  const { at } = await serve(t)
  const socket = connect({ ...at, ...good, maxVersion: 'TLSv1.2', rejectUnauthorized: false }).resume()
  await once(socket, 'secureConnect')
  const outcome = await new Promise((resolve) => socket.on('error', resolve).renegotiate({}, resolve))
  socket.destroy()
  assert.match(String(outcome), /no renegotiation/)
})

test('a handshake that never finishes is closed', async (t) => {
  const { state, at } = await serve(t, { handshakeTimeout: 50 })
  for (const bytes of [[], [22, 3, 1, 2, 0]]) {
    const socket = connectTcp(at).resume()
    socket.write(Buffer.from(bytes))
    await once(socket, 'close')
  }
  assert.deepEqual(state.rejected, ['tls: handshake timed out', 'tls: handshake timed out'])
})

test('a flood of large chains does not lock out an ordinary client', async (t) => {
  const { state, at } = await serve(t)
  const large = ca(undefined, { extensions: [{ id: '1.2.3', value: der(0x04, Buffer.alloc(45_000)) }] })
  const flood = pairOf([leaf(), large, large])
  for (let i = 0; i < 50; i++) await send({ ...at, ...flood })
  await send({ ...at, ...pairOf([leaf(issuing), issuing]) })
  assert.deepEqual([state.served, state.rejected.length], [[true], 50])
})

for (const keys of [
  generateKeyPairSync('ml-dsa-44'),
  generateKeyPairSync('ml-dsa-65'),
  generateKeyPairSync('ml-dsa-87'),
]) {
  test(`both ends accept ${keys.publicKey.asymmetricKeyType} in a CA and in a leaf`, async (t) => {
    const anchor = ca(undefined, { keys })
    for (const pair of [pairOf([leaf(anchor)]), pairOf([leaf(anchor, { keys })])]) {
      const { state, at } = await serve(t, pair)
      state.anchors = new TrustStore(toPem([anchor]))
      const options = dialTlsOptions({ ca: toPem([anchor]), ...pair })
      const [response] = await once(get({ ...at, ...options, agent: new TlsAgent() }), 'response')
      await once(response.resume(), 'end')
      assert.deepEqual(state.served, [true])
    }
  })
}

test("an ML-DSA signature of another key with the CA's name is rejected", () => {
  const anchor = ca(undefined, { keys: generateKeyPairSync('ml-dsa-44') })
  const other = ca(undefined, { name: anchor.name, keys: generateKeyPairSync('ml-dsa-44') })
  const options = { anchors: new TrustStore(toPem([anchor])), nowMs: Date.now() }
  assert.match(checkChain([leaf(other).encoded], options) ?? '', /signed by unknown authority/)
})
