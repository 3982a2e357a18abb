import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect as connectTcp, type Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { type TestContext, test } from 'node:test'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { connect, createServer } from 'node:tls'
import { leaf, pairOf } from '../../../test/support/issue-certificate.ts'
import { installTlsChecks } from './accept.ts'

const clients = 100

/** A TLS server with `clients` accepted connections that have sent nothing yet. */
async function serve(t: TestContext) {
  const state = { accepted: 0, started: 0, rejected: [] as string[] }
  const options = pairOf([leaf()])
  const server = createServer(
    {
      ...options,
      // OpenSSL calls this while it processes a ClientHello.
      ALPNCallback: ({ protocols }) => {
        state.started++
        // Outlast the queue's pause, as a handshake does on a slow machine.
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2)
        return protocols[0]
      },
    },
    (socket) => socket.end('served'),
  )
  installTlsChecks(server, {
    options: () => options,
    verifyClient: undefined,
    onRejected: (_socket, reason) => state.rejected.push(reason),
  })
  server.on('connection', () => state.accepted++)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const at = { host: '127.0.0.1', port: (server.address() as AddressInfo).port }
  const sockets = Array.from({ length: clients }, () => connectTcp(at).resume())
  t.after(() => {
    for (const socket of sockets) socket.destroy()
    server.close()
  })
  while (state.accepted < clients || sockets.some(({ connecting }) => connecting)) await nextIteration()
  return { state, at, sockets }
}

/** One key share, so that the server cannot ask for another and process a second ClientHello. */
const clientOptions = { rejectUnauthorized: false, ALPNProtocols: ['test'], ecdhCurve: 'P-256' }

function clientHello(): Promise<Buffer> {
  return new Promise((resolve) => {
    connect({ ...clientOptions, socket: new Duplex({ read() {}, write: (bytes: Buffer) => resolve(bytes) }) })
  })
}

async function assertServed(at: { host: string; port: number }): Promise<void> {
  assert.equal(String(await connect({ ...at, ...clientOptions }).toArray()), 'served')
}

test('handshakes that are ready together are spread over iterations of the event loop', async (t) => {
  const { state, sockets } = await serve(t)
  const hello = await clientHello()
  for (const socket of sockets) socket.write(hello)
  while (state.started < clients) {
    const before = state.started
    await nextIteration()
    // One can start when its bytes are read, and one from the queue.
    assert.ok(state.started - before <= 2, `${state.started - before} handshakes in one iteration`)
  }
})

test('clients that are silent, or stall in their handshake, do not block another', async (t) => {
  const { state, at, sockets } = await serve(t)
  await assertServed(at)
  const hello = await clientHello()
  for (const socket of sockets) socket.write(hello)
  await assertServed(at)
  assert.deepEqual(state.rejected, [])
})

/** Sends the ClientHello in two segments, and lets the server read the first. */
async function sendSplitHello(sockets: readonly Socket[], finish: 'write' | 'end'): Promise<void> {
  const hello = await clientHello()
  for (const socket of sockets) socket.setNoDelay().write(hello.subarray(0, 50))
  await nextIteration()
  await nextIteration()
  for (const socket of sockets) socket[finish](hello.subarray(50))
}

test('a ClientHello that arrives in parts while it waits is answered', async (t) => {
  const { state, sockets } = await serve(t)
  const answers = sockets.map((socket) => once(socket, 'data'))
  await sendSplitHello(sockets, 'write')
  await Promise.all(answers)
  assert.deepEqual([state.started, state.rejected], [clients, []])
})

test('a client that leaves while it waits is reported once, and costs no handshake', async (t) => {
  const { state, at, sockets } = await serve(t)
  await sendSplitHello(sockets, 'end')
  while (state.rejected.length < clients) await nextIteration()
  await assertServed(at)
  // A few clients get their turn before they leave.
  assert.ok(state.started < clients / 4, `${state.started} handshakes`)
  assert.equal(state.rejected.length, clients)
  assert.ok(state.rejected.filter((reason) => reason === 'EOF').length > clients - clients / 4)
})
