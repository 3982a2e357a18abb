import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { connectionLimits } from '../../platform/io/connection-limit.ts'
import { silentLogger } from '../../platform/telemetry/log.ts'
import { PeerServer } from './peer-server.ts'

// The real limit follows `ulimit -n`.
Object.assign(connectionLimits.peer, { max: 3 })

test('at the connection limit, idle connections make room and streams stay open', async (t) => {
  const server = new PeerServer({
    tls: undefined,
    log: silentLogger,
    onRequest: (_request, response) => response.end(),
    onUpgrade: (_request, socket) => {
      socket.write('upgraded')
      socket.pipe(socket)
    },
  })
  t.after(() => server.close())
  const { port } = await server.listen('http://127.0.0.1:0')
  const open = async (headers?: string) => {
    const socket = connect(port, '127.0.0.1').resume()
    socket.on('error', () => socket.destroy())
    if (headers !== undefined) socket.write(`GET /version HTTP/1.1\r\nHost: a\r\n${headers}\r\n`)
    await new Promise((resolve, reject) => {
      socket.once(headers === undefined ? 'connect' : 'data', resolve)
      socket.once('close', () => reject(new Error('the server closed the connection')))
    })
    return socket
  }
  await open()
  await open('')
  const stream = await open('Connection: Upgrade\r\nUpgrade: test\r\n')
  await once(await open(), 'close')
  // This is the retry of the rejected connection.
  await open('')
  assert.equal(connectionLimits.peer.open, 2)
  stream.write('still open')
  assert.equal(String(await once(stream, 'data')), 'still open')
})

test('an upgrade request with a body is an ordinary request', async (t) => {
  const server = new PeerServer({
    tls: undefined,
    log: silentLogger,
    onRequest: (request, response) => request.pipe(response),
    onUpgrade: (_request, socket) => socket.end('upgraded'),
  })
  t.after(() => server.close())
  const { port } = await server.listen('http://127.0.0.1:0')
  const socket = connect(port, '127.0.0.1')
  socket.write(
    'POST / HTTP/1.1\r\nHost: a\r\nConnection: Upgrade, close\r\nUpgrade: h2c\r\nContent-Length: 4\r\n\r\nbody',
  )
  assert.match(await text(socket), /^HTTP\/1.1 200 .*body/s)
})
