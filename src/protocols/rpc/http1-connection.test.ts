import assert from 'node:assert/strict'
import { once } from 'node:events'
import type { RequestListener, ServerResponse } from 'node:http'
import { connect, type Socket } from 'node:net'
import test, { type TestContext } from 'node:test'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { silentLog } from '../../../test/support/fakes/api.ts'
import { getUnderlyingConnection } from '../../platform/io/underlying-connection.ts'
import { ClientPort } from './client-port.ts'

const echo: RequestListener = (request, response) => {
  let body = ''
  request.on('data', (chunk) => {
    body += chunk
  })
  request.on('end', () => setImmediate(() => response.end(`<${request.url} ${request.headers['x'] ?? ''}${body}>`)))
}

async function dial(t: TestContext, http = echo, firstBytesTimeoutMs = 60_000): Promise<Socket> {
  const clientPort = new ClientPort({ grpc: undefined, http, log: silentLog, firstBytesTimeoutMs })
  const bound = await clientPort.listen({ host: '127.0.0.1', port: 0 })
  assert.ok('port' in bound)
  const socket = connect(bound.port, '127.0.0.1').setEncoding('latin1')
  t.after(() => {
    socket.destroy()
    return clientPort.drain(0)
  })
  return socket
}

const readAll = async (socket: Socket): Promise<string> => (await socket.toArray()).join('')
const head = (line: string, more = ''): string => `${line} HTTP/1.1\r\nHost: a\r\n${more}\r\n`
const close = 'Connection: close\r\n'
const chunked = 'Transfer-Encoding: chunked\r\n'

const accepted: Readonly<Record<string, readonly [request: string, echoed: string]>> = {
  'bare line feeds': ['POST /a HTTP/1.0\nContent-Length: 2\n\nhi\n', '</a hi>'],
  'mixed line endings': ['GET /a HTTP/1.0\r\nX: y\r\n\n', '</a y>'],
  'a folded header': [head('GET /a', `${close}X: y\r\n\t z\r\n`), '</a y z>'],
  'a repeated length': [`${head('PUT /a', `${close}Content-Length: 1\r\ncontent-length: 1\r\n`)}b`, '</a b>'],
  'a later minor version': [`GET /a HTTP/1.2\r\nHost: a\r\n${close}\r\n`, '</a >'],
  'UTF-8 in the target': ['GET /é HTTP/1.0\r\n\r\n', '</%C3%A9 >'],
  'bytes after the last request': ['GET /a HTTP/1.0\r\n\r\n\r\nx', '</a >'],
  'a length and chunks': [
    `${head('PUT /a', `Content-Length: 3\r\n${chunked}`)}1\r\nb\r\n0\r\n\r\n${head('GET /b')}`,
    '</a b>',
  ],
}
for (const [name, [request, echoed]] of Object.entries(accepted)) {
  test(`a request with ${name} is served once`, async (t) => {
    const socket = await dial(t)
    socket.write(request)
    assert.deepEqual((await readAll(socket)).match(/<.*?>/g), [echoed])
  })
}

const rejected: Readonly<Record<string, readonly [request: string, status: number]>> = {
  'two different lengths': [head('PUT /a', 'Content-Length: 1\r\nContent-Length: 2\r\n'), 400],
  'a negative length': [head('PUT /a', 'Content-Length: -1\r\n'), 400],
  'a space before a colon': [head('PUT /a', 'Content-Length : 1\r\n'), 400],
  'an unknown transfer encoding': [head('PUT /a', 'Transfer-Encoding: gzip, chunked\r\n'), 400],
  'a malformed chunk size': [`${head('PUT /a', chunked)}x\r\n`, 400],
  'a head above 1 MiB': [head('GET /a', 'X: y\r\n'.repeat(200_000)), 431],
}
for (const [name, [request, status]] of Object.entries(rejected)) {
  test(`a request with ${name} is rejected`, async (t) => {
    const socket = await dial(t)
    socket.write(request)
    assert.match(await readAll(socket), new RegExp(`^HTTP/1.1 ${status} `))
  })
}

test('a GET whose client half-closes gets a response that takes a while', async (t) => {
  const socket = await dial(t, (request, response) => {
    const connection = getUnderlyingConnection(request.socket)
    const respond = () => setImmediate(() => response.end('late'))
    if (connection.readableEnded) respond()
    else connection.once('end', respond)
  })
  socket.end(head('GET /a'))
  assert.match(await readAll(socket), /late$/)
})

test('pipelined requests of every framing are served in order', async (t) => {
  const socket = await dial(t)
  const long = 'b'.repeat(1_000_000)
  socket.write(`${head('PUT /1', `Content-Length: ${long.length}\r\n`)}${long}\r\n`)
  socket.write(`${head('PUT /2', chunked)}2;x=y\r\nab\r\n1\r\nc\r\n0\r\nTrailer-Field: z\r\n\r\n`)
  socket.write(head('GET /unmet', 'Expect: nothing\r\n'))
  socket.write(`${head('PUT /3', 'Connection: upgrade\r\nUpgrade: h2c\r\nContent-Length: 1\r\n')}d`)
  const upgrade = 'Connection: upgrade\r\nUpgrade: websocket\r\n'
  socket.write(`${head('PUT /4', `${upgrade}${chunked}`)}1\r\ne\r\n0\r\n\r\n`)
  socket.write(`${head('PUT /5', `${upgrade}Content-Length: ${long.length}\r\n`)}${long}`)
  socket.write(head('PUT /6', `${upgrade}Content-Length: 0\r\n`))
  socket.write(head('GET /7', close))
  assert.deepEqual((await readAll(socket)).match(/<.*?>/g), [
    `</1 ${long}>`,
    '</2 abc>',
    '</3 d>',
    '</4 e>',
    `</5 ${long}>`,
    '</6 >',
    '</7 >',
  ])
})

test('requests behind an unfinished response stay unread', async (t) => {
  const started: ServerResponse[] = []
  const socket = await dial(t, (_request, response) => {
    started.push(response)
    response.write('open')
  })
  socket.on('error', () => undefined).write(head('GET /a').repeat(100_000))
  await once(socket, 'data')
  for (let i = 0; i < 200; i++) await nextIteration()
  const [first, ...others] = started
  assert.ok(first && others.length === 0)
  const { bytesRead } = getUnderlyingConnection(first.req.socket) as Socket
  assert.ok(bytesRead < 300_000, `${bytesRead} bytes were read`)
})

test('an incomplete head times out on a connection that has served a request', async (t) => {
  const socket = await dial(t, echo, 1_000)
  socket.write(`${head('GET /a')}GET /b HT`)
  assert.match(await readAll(socket), /^HTTP\/1.1 200 .*HTTP\/1.1 408 /s)
})

test('ignored upgrade requests add no listeners to their connection, and can close it', async (t) => {
  const listenerCounts = new Set<number>()
  const socket = await dial(t, ({ socket: connection }, response) => {
    listenerCounts.add(connection.listenerCount('pause') + connection.listenerCount('resume'))
    response.end('<>')
  })
  const upgrade = (tokens: string): string => head('GET /a', `Connection: ${tokens}\r\nUpgrade: h2c\r\n`)
  socket.write(`${upgrade('Upgrade').repeat(3)}${upgrade('Upgrade, close')}${head('GET /b', close)}`)
  assert.equal((await readAll(socket)).match(/<>/g)?.length, 4)
  assert.equal(listenerCounts.size, 1)
})
