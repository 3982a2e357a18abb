import assert from 'node:assert/strict'
import { once } from 'node:events'
import { rename } from 'node:fs/promises'
import { get as httpGet, type RequestListener } from 'node:http'
import { connect as connectHttp2 } from 'node:http2'
import { get as httpsGet } from 'node:https'
import { connect, type Socket } from 'node:net'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import type { Duplex } from 'node:stream'
import test, { type TestContext } from 'node:test'
import { FakeTimers, noopObserver, silentLog } from '../../../test/support/fakes/api.ts'
import { leaf, pairOf } from '../../../test/support/issue-certificate.ts'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { WatchService } from '../../generated/etcdserverpb/watch.ts'
import { type HostedService, hostService } from '../api/calls/service.ts'
import { ClientPort, type ClientPortOptions } from './client-port.ts'
import { GrpcHost } from './grpc-host.ts'

const hello: RequestListener = (request, response) => response.end(`${request.method} ${request.url}`)

function grpcHost(services: readonly HostedService[]): GrpcHost {
  return new GrpcHost({
    services,
    timers: new FakeTimers(),
    observer: noopObserver,
    log: silentLog,
    maxRequestBytes: 1_000,
    maxConcurrentStreams: 100,
    keepaliveTimeMs: 7_200_000,
    keepaliveTimeoutMs: 20_000,
  })
}

async function listening(
  t: TestContext,
  options: Partial<ClientPortOptions> = {},
): Promise<{ clientPort: ClientPort; port: number }> {
  const clientPort = new ClientPort({ grpc: grpcHost([]), http: hello, log: silentLog, ...options })
  const bound = await clientPort.listen({ host: '127.0.0.1', port: 0 })
  t.after(() => clientPort.drain(0))
  assert.ok('port' in bound)
  return { clientPort, port: bound.port }
}

/** Reads until the other side closes. */
async function readAll(socket: Duplex): Promise<string> {
  const chunks: Buffer[] = []
  socket.on('error', () => undefined)
  socket.on('data', (chunk: Buffer) => chunks.push(chunk))
  // `once` from node:events would reject on a reset.
  await new Promise((resolve) => socket.once('close', resolve))
  return Buffer.concat(chunks).toString('latin1')
}

async function dial(port: number): Promise<Socket> {
  const socket = connect({ port, host: '127.0.0.1', noDelay: true })
  await once(socket, 'connect')
  // Many tests end with a reset.
  socket.on('error', () => undefined)
  return socket
}

/** Waits until the port has exactly `count` connections. */
async function untilConnections(clientPort: ClientPort, count: number): Promise<void> {
  while (clientPort.connectionCount !== count) await new Promise((resolve) => setImmediate(resolve))
}

async function grpcStatusOverHttp2(port: number): Promise<unknown> {
  const session = connectHttp2(`http://127.0.0.1:${port}`)
  try {
    const request = session.request({ ':method': 'POST', ':path': '/a.B/C', 'content-type': 'application/grpc' })
    request.end()
    const [headers] = await once(request, 'response')
    return headers['grpc-status']
  } finally {
    session.destroy()
  }
}

test('HTTP/1 and HTTP/2 are served on one port', async (t) => {
  const { port } = await listening(t)
  const [response] = await once(httpGet({ port, path: '/health', agent: false }), 'response')
  assert.match(await readAll(response), /^GET \/health$/)
  assert.equal(await grpcStatusOverHttp2(port), '12')
})

test('the first bytes may arrive one at a time', async (t) => {
  const { port } = await listening(t)
  const socket = await dial(port)
  const answer = readAll(socket)
  // PUT starts with the same letter as the HTTP/2 preface.
  for (const character of 'PUT /x HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n') {
    socket.write(character)
    await new Promise((resolve) => setImmediate(resolve))
  }
  assert.match(await answer, /^HTTP\/1\.1 200 OK\r\n.*PUT \/x/s)

  const slow = await dial(port)
  const settings = readAll(slow)
  for (const character of 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n') {
    slow.write(character, 'latin1')
    await new Promise((resolve) => setImmediate(resolve))
  }
  slow.end(Buffer.from('000000040000000000', 'hex'))
  // The server's first frame is SETTINGS (RFC 9113 3.4).
  assert.equal((await settings).charCodeAt(3), 4)
})

test('a client may half-close after its request', async (t) => {
  const { port } = await listening(t)
  const socket = await dial(port)
  const answer = readAll(socket)
  socket.end('GET /half HTTP/1.1\r\nHost: a\r\n\r\n')
  assert.match(await answer, /GET \/half/)
})

const garbageRows = [
  '\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03',
  'GARBAGE\r\n\r\n',
  'PRI * HTTP/3.0\r\n\r\nSM\r\n\r\n',
  '\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0',
]
for (const bytes of garbageRows) {
  test(`garbage closes the connection without a response: ${JSON.stringify(bytes)}`, async (t) => {
    const { clientPort, port } = await listening(t)
    const socket = await dial(port)
    const answer = readAll(socket)
    socket.write(bytes, 'latin1')
    assert.equal(await answer, '')
    await untilConnections(clientPort, 0)
  })
}

test('closing after a partial request leaks no connection', async (t) => {
  const { clientPort, port } = await listening(t)
  for (const bytes of [
    '',
    'P',
    'PRI * HT',
    'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0',
    'POST / HTTP/1.1\r\nContent-Length: 10\r\n\r\nabc',
  ]) {
    const socket = await dial(port)
    socket.on('error', () => undefined)
    socket.resume()
    await untilConnections(clientPort, 1)
    socket.end(bytes, 'latin1')
    await untilConnections(clientPort, 0)
    socket.destroy()
  }
  assert.equal(await grpcStatusOverHttp2(port), '12')
})

test('a silent client is disconnected after a timeout', async (t) => {
  const { clientPort, port } = await listening(t, { firstBytesTimeoutMs: 20 })
  const silent = readAll(await dial(port))
  const slow = await dial(port)
  const slowEnd = readAll(slow)
  slow.write('PRI')
  assert.deepEqual(await Promise.all([silent, slowEnd]), ['', ''])
  await untilConnections(clientPort, 0)
})

test('a partial request gets a 408 after a timeout', async (t) => {
  // Long enough for the partial request to be read first, even on a busy machine.
  const { clientPort, port } = await listening(t, { firstBytesTimeoutMs: 1_000 })
  const half = await dial(port)
  const answer = readAll(half)
  half.write('GET / HTTP/1.1\r\nHost')
  assert.match(await answer, /^HTTP\/1\.1 408 /)
  await untilConnections(clientPort, 0)
})

test('an HTTP/1 connection has no idle timeout, and headers can hold a large token', async (t) => {
  const { port } = await listening(t)
  const socket = await dial(port)
  const kept = 'GET / HTTP/1.1\r\nHost: a\r\n\r\n'
  socket.write(kept)
  const [answer] = await once(socket, 'data')
  // Node advertises its idle timeout if it has one.
  assert.doesNotMatch(String(answer), /^(?:keep-alive:.*timeout|connection: close)/im)
  socket.write(kept.replace('Host', `Authorization: ${'x'.repeat(200_000)}\r\nHost`))
  const [second] = await once(socket, 'data')
  assert.match(String(second), /^HTTP\/1\.1 200 /)
  socket.destroy()
})

test('a handler that throws closes only its own connection', async (t) => {
  const logged: string[] = []
  const { port } = await listening(t, {
    log: { ...silentLog, error: (message) => logged.push(message) },
    http: (request, response) => {
      if (request.url === '/bad') throw new TypeError('a bug')
      hello(request, response)
    },
  })
  const bad = await dial(port)
  bad.write('GET /bad HTTP/1.1\r\nHost: a\r\n\r\n')
  assert.equal(await readAll(bad), '')
  assert.match(String(logged), /could not be handled/)
  const [response] = await once(httpGet({ port, path: '/good', agent: false }), 'response')
  assert.equal(await readAll(response), 'GET /good')
})

test('0.0.0.0 also listens on IPv6 where available', async (t) => {
  const clientPort = new ClientPort({ grpc: undefined, http: hello, log: silentLog })
  const bound = await clientPort.listen({ host: '0.0.0.0', port: 0 })
  t.after(() => clientPort.drain(0))
  assert.ok('port' in bound)
  const hosts = Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address))
  for (const host of ['127.0.0.1', '::1'].filter((each) => hosts.includes(each))) {
    const answered: unknown[] = await once(httpGet({ host, port: bound.port, path: '/x', agent: false }), 'response')
    assert.equal(await readAll(answered[0] as Duplex), 'GET /x', host)
  }
})

test('hundreds of idle connections are accepted and released', async (t) => {
  const { clientPort, port } = await listening(t)
  const sockets = await Promise.all(Array.from({ length: 300 }, () => dial(port)))
  await untilConnections(clientPort, 300)
  assert.equal(await grpcStatusOverHttp2(port), '12')
  for (const socket of sockets) socket.destroy()
  await untilConnections(clientPort, 0)
})

test('draining closes idle connections, finishes requests in flight, and frees the port', async (t) => {
  const { promise: started, resolve: finish } = Promise.withResolvers<void>()
  let answer: () => void = () => undefined
  const { clientPort, port } = await listening(t, {
    http: (_request, response) => {
      answer = () => response.end('late')
      finish()
    },
  })
  const idle = connectHttp2(`http://127.0.0.1:${port}`)
  idle.on('error', () => undefined)
  await once(idle, 'remoteSettings')
  const socket = await dial(port)
  const received = readAll(socket)
  socket.write('GET / HTTP/1.1\r\nHost: a\r\n\r\n')
  await started
  const drained = clientPort.drain(60_000)
  answer()
  assert.match(await received, /late/)
  await drained
  await assert.rejects(dial(port), { code: 'ECONNREFUSED' })
})

test('draining closes an idle keep-alive HTTP/1 connection', async (t) => {
  const { clientPort, port } = await listening(t)
  const socket = await dial(port)
  socket.write('GET / HTTP/1.1\r\nHost: a\r\n\r\n')
  await once(socket, 'data')
  const closed = once(socket, 'close')
  await clientPort.drain(60_000)
  await closed
})

test('draining closes connections that outlast the grace period', async (t) => {
  const { clientPort, port } = await listening(t, { http: () => undefined })
  const socket = await dial(port)
  const received = readAll(socket)
  socket.write('GET / HTTP/1.1\r\nHost: a\r\n\r\n')
  await untilConnections(clientPort, 1)
  await clientPort.drain(1)
  assert.equal(await received, '')
})

test('TLS: the protocol is selected by ALPN', async (t) => {
  const certificate = pairOf([leaf()])
  const { clientPort } = await listening(t)
  const bound = await clientPort.listen({ host: '127.0.0.1', port: 0 }, { options: () => certificate })
  assert.ok('port' in bound)
  const ca = certificate.cert
  const [response] = await once(
    httpsGet({ host: '127.0.0.1', port: bound.port, path: '/x', agent: false, ca }),
    'response',
  )
  assert.match(await readAll(response), /GET \/x/)
  const session = connectHttp2(`https://127.0.0.1:${bound.port}`, { ca })
  t.after(() => session.destroy())
  const request = session.request({ ':method': 'POST', ':path': '/a.B/C', 'content-type': 'application/grpc' })
  request.end()
  const [headers] = await once(request, 'response')
  assert.equal(headers['grpc-status'], '12')
  const plain = session.request({ ':path': '/health' })
  assert.equal(await readAll(plain), 'GET /health', 'over TLS plain HTTP is served over HTTP/2 too')
})

test('an address that serves both TLS and plaintext leaks no connection, however the handshake ends', async (t) => {
  const certificate = pairOf([leaf()])
  const { clientPort, port } = await listening(t)
  const at = { host: '127.0.0.1', port }
  await clientPort.listen(at, { options: () => certificate })
  const get = { ...at, path: '/x', agent: false as const }
  const [clear] = await once(httpGet(get), 'response')
  assert.match(await readAll(clear), /GET \/x/)
  const [secure] = await once(httpsGet({ ...get, ca: certificate.cert }), 'response')
  assert.match(await readAll(secure), /GET \/x/)
  await untilConnections(clientPort, 0)

  await assert.rejects(once(httpsGet(get), 'response'), 'a certificate that the client does not trust')
  const half = await dial(port)
  half.end(Buffer.from([22, 3, 1]))
  await untilConnections(clientPort, 0)
})

test('draining closes a stream that never finishes', async (t) => {
  const openGate = { unary: () => undefined, stream: () => undefined }
  const { promise: opened, resolve: onOpened } = Promise.withResolvers<void>()
  const watch = (stream: { onEnd(listener: () => void): void }): void => {
    onOpened()
    stream.onEnd(() => onEnded())
  }
  const { promise: ended, resolve: onEnded } = Promise.withResolvers<void>()
  const { clientPort, port } = await listening(t, { grpc: grpcHost([hostService(WatchService, { watch }, openGate)]) })
  const session = connectHttp2(`http://127.0.0.1:${port}`)
  session.on('error', () => undefined)
  const path = WatchService.methods.watch.path
  const stream = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' })
  stream.on('error', () => undefined)
  await opened
  await clientPort.drain(1)
  await ended
})

test('a port in use is reported in the error', async (t) => {
  const { port } = await listening(t)
  const second = new ClientPort({ grpc: undefined, http: hello, log: silentLog })
  const said = new RegExp(`^Error: cannot listen on 127.0.0.1:${port}: address already in use: stop `)
  await assert.rejects(second.listen({ host: '127.0.0.1', port }), said)
})

test('an HTTP/1-only port closes HTTP/2 connections', async (t) => {
  const { port } = await listening(t, { grpc: undefined })
  const socket = await dial(port)
  socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')
  assert.equal(await readAll(socket), '')
})

test('a Unix socket is served, one in use is rejected, and a stale one is replaced', async (t) => {
  const directory = testDirectory(t)
  const path = join(directory, 'client.sock')
  const { clientPort } = await listening(t)
  await clientPort.listen({ path })
  const [response] = await once(httpGet({ socketPath: path, path: '/x', agent: false }), 'response')
  assert.match(await readAll(response), /GET \/x/)
  const second = new ClientPort({ grpc: undefined, http: hello, log: silentLog })
  await assert.rejects(second.listen({ path }), new RegExp(`cannot listen on ${path}: address already in use`))

  // Renaming makes the file outlive its listener, as it does when the process is killed.
  const stale = join(directory, 'stale.sock')
  await rename(path, stale)
  await clientPort.drain(0)
  await second.listen({ path: stale })
  t.after(() => second.drain(0))
  const [again] = await once(httpGet({ socketPath: stale, path: '/y', agent: false }), 'response')
  assert.match(await readAll(again), /GET \/y/)
})
