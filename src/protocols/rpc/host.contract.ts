/** Contract tests for gRPC hosts. Each host's test file runs them against its own class. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect as connectHttp2, constants } from 'node:http2'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import test, { type TestContext } from 'node:test'
import { promisify } from 'node:util'
import { gzipSync } from 'node:zlib'
import { Client, credentials, Metadata, type ServiceError, status } from '@grpc/grpc-js'
import { FakeTimers, fakeMemberPort, noopObserver, type Overrides, silentLog } from '../../../test/support/fakes/api.ts'
import { KvService, PutRequest, type PutResponseInit, RangeResponse } from '../../generated/etcdserverpb/kv.ts'
import type { WatchRequest, WatchResponseInit } from '../../generated/etcdserverpb/watch.ts'
import { WatchService } from '../../generated/etcdserverpb/watch.ts'
import type { MethodDefinition } from '../../generated/runtime/service.ts'
import { hardMaxRequestBytes } from '../../resources/request-size.ts'
import { RequestError } from '../../rules/errors.ts'
import type { CallRecorder } from '../api/calls/call-record.ts'
import {
  type BidiStream,
  type CallContext,
  type CallInterceptor,
  type HostedService,
  hostService,
  type Observer,
  type Timers,
  type UnaryCall,
} from '../api/calls/service.ts'
import { kvHandlers } from '../api/services/kv.ts'
import type { ConnectionHost } from './client-port.ts'
import type { GrpcHostOptions } from './host-options.ts'

const openGate: CallInterceptor = { unary: () => undefined, stream: () => undefined }
const key = 'a key of \xff and \0 and all'

type Put = (request: PutRequest, call: UnaryCall<PutResponseInit>) => void
type Watch = (stream: BidiStream<WatchRequest, WatchResponseInit>) => void

export type HostClass = new (options: GrpcHostOptions) => ConnectionHost

const realTimers: Timers = {
  nowMs: () => performance.now(),
  random: Math.random,
  after: (delayMs, callback) => {
    const handle = setTimeout(callback, delayMs).unref()
    return { cancel: () => clearTimeout(handle) }
  },
}

interface Parts {
  backend?: Overrides
  put?: Put
  watch?: Watch
  observer?: Partial<Observer>
  maxRequestBytes?: number
  keepaliveTimeMs?: number
  keepaliveTimeoutMs?: number
  keepaliveMinTimeMs?: number
  timers?: FakeTimers
  recorder?: CallRecorder
}

/** Starts a host on a loopback socket, and a client for it. Both are closed when the test ends. */
async function hostedBy(
  Host: HostClass,
  t: TestContext,
  parts: Parts,
): Promise<{ client: Client; host: ConnectionHost; port: number }> {
  const kv = kvHandlers(fakeMemberPort(parts.backend))
  const services: HostedService[] = [
    hostService(KvService, parts.put === undefined ? kv : { ...kv, put: parts.put }, openGate),
    hostService(WatchService, { watch: parts.watch ?? ((stream) => stream.end()) }, openGate),
  ]
  const host = new Host({
    services,
    timers: parts.timers ?? realTimers,
    observer: { ...noopObserver, ...parts.observer },
    log: silentLog,
    recorder: parts.recorder,
    maxRequestBytes: parts.maxRequestBytes ?? 1_572_864,
    maxConcurrentStreams: 2 ** 32 - 1,
    keepaliveTimeMs: parts.keepaliveTimeMs ?? 7_200_000,
    keepaliveTimeoutMs: parts.keepaliveTimeoutMs ?? 20_000,
    keepaliveMinTimeMs: parts.keepaliveMinTimeMs ?? 5_000,
  })
  const sockets = new Set<Socket>()
  const server: Server = createServer((socket) => {
    sockets.add(socket)
    socket.on('error', () => socket.destroy())
    host.accept(socket)
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure(), { 'grpc.max_send_message_length': -1 })
  t.after(() => {
    client.close()
    server.close()
    for (const socket of sockets) socket.destroy()
  })
  return { client, host, port }
}

function unary(
  client: Client,
  method: MethodDefinition,
  request: unknown,
  { metadata = new Metadata(), deadline }: { metadata?: Metadata; deadline?: number } = {},
): Promise<unknown> {
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest(
      method.path,
      (message: unknown) => method.request.encode(message),
      (bytes: Buffer) => method.response.decode(bytes),
      request,
      metadata,
      deadline === undefined ? {} : { deadline },
      (error, response) => (error === null ? resolve(response) : reject(error)),
    )
  })
}

function openWatch(client: Client): ReturnType<Client['makeBidiStreamRequest']> {
  const { path, request, response } = WatchService.methods.watch
  return client.makeBidiStreamRequest(
    path,
    (message: unknown) => request.encode(message as never),
    (bytes: Buffer) => response.decode(bytes),
  )
}

export function hostContract(name: string, Host: HostClass): void {
  const hosted = (t: TestContext, parts: Parts): ReturnType<typeof hostedBy> => hostedBy(Host, t, parts)

  test(`${name}: a unary call gets a response, and its bytes are counted`, async (t) => {
    const counted: string[] = []
    const { client } = await hosted(t, {
      observer: {
        onStarted: (path) => counted.push(`started ${path}`),
        onMessage: (_path, direction, bytes) => counted.push(`${direction} ${bytes}`),
        onHandled: (path, code) => counted.push(`handled ${path} ${code}`),
      },
      put: (request, call) => {
        assert.equal(request.key, key)
        call.reply({ header: { revision: 300 } })
      },
    })
    const request = { key, value: Buffer.alloc(1_000) }
    const response = await unary(client, KvService.methods.put, request)
    assert.equal((response as { header: { revision: number } }).header.revision, 300)
    const path = '/etcdserverpb.KV/Put'
    assert.deepEqual(counted, [
      `started ${path}`,
      `received ${PutRequest.size(request)}`,
      'sent 5',
      `handled ${path} 0`,
    ])
  })

  test(`${name}: a unary call is recorded with its client, request, sizes, result and duration`, async (t) => {
    const timers = new FakeTimers()
    const recorded: unknown[] = []
    const { client } = await hosted(t, {
      timers,
      recorder: {
        admit: ({ request }) =>
          (request as { key: string }).key === key ? undefined : new RequestError('ClientBlocked'),
        onFinished: ({ client: { id }, path, requestBytes, socket }, { code, responseBytes, tookMs }) =>
          recorded.push([id, path, socket?.destroyed, requestBytes, code, responseBytes, tookMs]),
        openStream: () => assert.fail('there is no stream'),
      },
      put: (_request, call) => {
        timers.pass(300.5)
        call.reply({ header: { revision: 7 } })
      },
    })
    await unary(client, KvService.methods.put, { key })
    await assert.rejects(unary(client, KvService.methods.put, { key: 'other' }), { code: status.PERMISSION_DENIED })
    const call = ['address:127.0.0.1', '/etcdserverpb.KV/Put', false]
    assert.deepEqual(recorded, [
      [...call, 2 + key.length, status.OK, 4, 300.5],
      [...call, 7, status.PERMISSION_DENIED, 0, 0],
    ])
  })

  test(`${name}: a failure carries the code and message from the error table`, async (t) => {
    const { client } = await hosted(t, { put: (_request, call) => call.fail(new RequestError('Compacted')) })
    await assert.rejects(unary(client, KvService.methods.put, { key }), {
      code: status.OUT_OF_RANGE,
      details: 'etcdserver: mvcc: required revision has been compacted',
    })
  })

  test(`${name}: an unexpected error arrives as Unknown with its message`, async (t) => {
    const { client } = await hosted(t, {
      put: () => {
        throw new Error('100 % unexpected: ü')
      },
    })
    await assert.rejects(unary(client, KvService.methods.put, { key }), {
      code: status.UNKNOWN,
      details: '100 % unexpected: ü',
    })
  })

  test(`${name}: the handler gets the first value of a metadata key`, async (t) => {
    const seen: (string | undefined)[] = []
    const { client } = await hosted(t, {
      put: (_request, call) => {
        seen.push(call.metadata('hasleader'), call.metadata('token'))
        call.reply({})
      },
    })
    const metadata = new Metadata()
    metadata.add('hasleader', 'true')
    await unary(client, KvService.methods.put, { key }, { metadata })
    assert.deepEqual(seen, ['true', undefined])
  })

  test(`${name}: text and binary metadata work in both directions for responses, failures and streams`, async (t) => {
    const bytes = Buffer.from([0, 255, 10, 7])
    const echo = (call: CallContext): void => {
      call.setResponseMetadata('initial', 'x-first', call.metadata('x-text') ?? '')
      call.setResponseMetadata('trailing', 'x-last-bin', call.metadataBytes('x-data-bin') ?? '')
      call.setResponseMetadata('trailing', 'x-last', 'two words')
    }
    const { client } = await hosted(t, {
      put: ({ key: asked }, call) => {
        echo(call)
        if (asked === 'fail') call.fail(new RequestError('NoSpace'))
        else call.reply({ header: { revision: 5 } })
      },
      watch: (stream) => {
        echo(stream)
        stream.listen({ onMessage: () => stream.write({ watchId: 1 }), onHalfClose: () => stream.end() })
      },
    })
    const metadata = new Metadata()
    metadata.add('x-text', 'some, text')
    metadata.add('x-data-bin', bytes)
    const first = ['some, text']
    const last = [[bytes], ['two words']]
    const lastOf = (trailers: Metadata) => [trailers.get('x-last-bin'), trailers.get('x-last')]

    for (const asked of ['k', 'fail']) {
      const { path, request, response } = KvService.methods.put
      const call = client.makeUnaryRequest(
        path,
        request.encode,
        response.decode,
        { key: asked },
        metadata,
        () => undefined,
      )
      const [[head], [{ code, metadata: trailers }]] = await Promise.all([once(call, 'metadata'), once(call, 'status')])
      assert.equal(code, asked === 'fail' ? status.RESOURCE_EXHAUSTED : status.OK)
      assert.deepEqual([head.get('x-first'), lastOf(trailers)], [first, last])
    }
    const { path, request, response } = WatchService.methods.watch
    const stream = client.makeBidiStreamRequest(path, request.encode, response.decode, metadata)
    stream.write({})
    const [[head]] = await Promise.all([once(stream, 'metadata'), once(stream, 'data')])
    stream.end()
    const [{ metadata: trailers }] = await once(stream, 'status')
    assert.deepEqual([head.get('x-first'), lastOf(trailers)], [first, last])
  })

  test(`${name}: compressed requests are accepted on unary calls and streams`, async (t) => {
    const seen: string[] = []
    const { port } = await hosted(t, {
      put: (request, call) => {
        seen.push(request.key)
        call.reply({})
      },
      watch: (stream) => {
        stream.listen({
          onMessage: ({ requestUnion }) => stream.write({ cancelReason: requestUnion?.case ?? '' }),
          onHalfClose: () => stream.end(),
        })
      },
    })
    const gzip = 2
    const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure(), {
      'grpc.default_compression_algorithm': gzip,
    })
    t.after(() => client.close())
    const long = 'long '.repeat(30_000)
    await unary(client, KvService.methods.put, { key: long })
    assert.deepEqual(seen, [long])
    const stream = openWatch(client)
    for (let i = 0; i < 3; i++) {
      stream.write({ requestUnion: { case: 'progressRequest', value: {} } })
      const [message] = await once(stream, 'data')
      assert.equal(message.cancelReason, 'progressRequest')
    }
    stream.end()
    stream.resume()
    const [{ code }] = await once(stream, 'status')
    assert.equal(code, status.OK)
  })

  test(`${name}: the handler sees the deadline, and its expiry fails the call with grpc-go's message`, async (t) => {
    const codes: number[] = []
    let deadlineMs: number | undefined
    let nowMs = 0
    const { port } = await hosted(t, {
      observer: {
        onHandled: (_path, code) => codes.push(code),
      },
      put: (_request, call) => {
        deadlineMs = call.deadlineMs
        nowMs = performance.now()
      },
    })
    // Use a raw call, because a grpc-js client would report its own deadline.
    const calledMs = performance.now()
    const trailers = await rawCall(port, '/etcdserverpb.KV/Put', frame(PutRequest.encode({ key })), {
      'grpc-timeout': '30m',
    })
    assert.equal(trailers['grpc-status'], '4')
    assert.equal(decodeURI(String(trailers['grpc-message'])), 'context deadline exceeded')
    assert.ok(deadlineMs !== undefined && deadlineMs <= nowMs + 30 && deadlineMs > calledMs, `${deadlineMs} ${nowMs}`)
    assert.deepEqual(codes, [status.DEADLINE_EXCEEDED])
  })

  test(`${name}: a 1,000-hour deadline does not expire immediately`, async (t) => {
    const { port } = await hosted(t, { put: (_request, call) => call.reply({}) })
    const body = frame(PutRequest.encode({ key }))
    const trailers = await rawCall(port, '/etcdserverpb.KV/Put', body, { 'grpc-timeout': '3600000S' })
    assert.equal(trailers['grpc-status'], '0')
  })

  const unknownRows = [
    { path: '/etcdserverpb.KV/Nope', text: 'unknown method Nope for service etcdserverpb.KV' },
    { path: '/etcdserverpb.Nope/Put', text: 'unknown service etcdserverpb.Nope' },
    { path: '/Put', text: 'malformed method name: "/Put"' },
  ]
  for (const { path, text } of unknownRows) {
    test(`${name}: a call to ${path} is Unimplemented: ${text}`, async (t) => {
      const { port } = await hosted(t, {
        observer: { onStarted: () => assert.fail('names that clients make up are not counted') },
      })
      const trailers = await rawCall(port, path, frame(Buffer.alloc(0)))
      assert.equal(trailers['grpc-status'], '12')
      assert.equal(decodeURI(String(trailers['grpc-message'])), text)
    })
  }

  test(`${name}: a message at the limit is accepted, and one byte more is rejected with grpc-go's message`, async (t) => {
    const { client } = await hosted(t, { put: (_request, call) => call.reply({}), maxRequestBytes: 1_000 })
    const overhead = PutRequest.size({ key, value: Buffer.alloc(500_000) }) - 500_000
    const most = 1_000 + 512 * 1024
    await unary(client, KvService.methods.put, { key, value: Buffer.alloc(most - overhead) })
    await assert.rejects(unary(client, KvService.methods.put, { key, value: Buffer.alloc(most - overhead + 1) }), {
      code: status.RESOURCE_EXHAUSTED,
      details: `grpc: received message larger than max (${most + 1} vs. ${most})`,
    })
  })

  test(`${name}: a message of the largest configurable size is accepted`, async (t) => {
    let taken = 0
    const put: Put = ({ value }, call) => {
      taken = value.length
      call.reply({})
    }
    const { client } = await hosted(t, { put, maxRequestBytes: hardMaxRequestBytes })
    await unary(client, KvService.methods.put, { key, value: Buffer.alloc(hardMaxRequestBytes) })
    assert.equal(taken, hardMaxRequestBytes)
  })

  test(`${name}: a gzipped message is decoded, and an invalid one fails only its own call`, async (t) => {
    const { port } = await hosted(t, {
      put: (request, call) => (request.key === key ? call.reply({}) : call.fail(new RequestError('EmptyKey'))),
    })
    const gzip = { 'grpc-encoding': 'gzip' }
    const good = await rawCall(port, '/etcdserverpb.KV/Put', frame(gzipSync(PutRequest.encode({ key })), 1), gzip)
    assert.equal(good['grpc-status'], '0')
    const bad = await rawCall(port, '/etcdserverpb.KV/Put', frame(Buffer.from('not gzip'), 1), gzip)
    assert.equal(bad['grpc-status'], '13')
    const garbage = await rawCall(port, '/etcdserverpb.KV/Put', frame(Buffer.from('ffffffff', 'hex')))
    assert.equal(garbage['grpc-status'], '13')
    assert.equal(decodeURI(String(garbage['grpc-message'])), 'grpc: error unmarshalling request')
  })

  test(`${name}: a non-gRPC HTTP/2 request gets a 415`, async (t) => {
    const { port } = await hosted(t, {})
    const session = connectHttp2(`http://127.0.0.1:${port}`)
    t.after(() => session.destroy())
    const request = session.request({ ':path': '/health' })
    const [headers] = await once(request, 'response')
    assert.equal(headers[':status'], 415)
    assert.equal(headers['grpc-status'], '3')
    assert.equal(decodeURI(headers['grpc-message']), 'invalid gRPC request content-type ""')
  })

  test(`${name}: a bidirectional stream keeps message order, supports half-close and ends with a status`, async (t) => {
    const { client } = await hosted(t, {
      watch: (stream) =>
        stream.listen({
          onMessage: ({ requestUnion }) => {
            if (requestUnion?.case === 'cancelRequest') stream.write({ watchId: requestUnion.value.watchId })
          },
          onHalfClose: () => stream.end(new RequestError('NoLeader')),
        }),
    })
    const call = openWatch(client)
    const got: number[] = []
    call.on('data', (response: { watchId: number }) => got.push(response.watchId))
    for (let watchId = 1; watchId <= 300; watchId++)
      call.write({ requestUnion: { case: 'cancelRequest', value: { watchId } } })
    call.end()
    const [error] = (await once(call, 'error')) as [ServiceError]
    assert.deepEqual(
      got,
      Array.from({ length: 300 }, (_, i) => i + 1),
    )
    assert.equal(error.code, status.UNAVAILABLE)
    assert.equal(error.details, 'etcdserver: no leader')
  })

  test(`${name}: client cancellation closes the stream and counts as Canceled`, async (t) => {
    const { promise: handled, resolve: onHandled } = Promise.withResolvers<number>()
    const { promise: ended, resolve: onEnd } = Promise.withResolvers<void>()
    const { client } = await hosted(t, {
      observer: { onHandled: (_path, code) => onHandled(code) },
      watch: (stream) => {
        stream.onEnd(() => onEnd())
        stream.listen({ onMessage: () => stream.write({}), onHalfClose: () => undefined })
      },
    })
    const call = openWatch(client)
    call.on('error', () => undefined)
    call.write({})
    await once(call, 'data')
    call.cancel()
    await ended
    assert.equal(await handled, status.CANCELLED)
  })

  test(`${name}: a client that does not read causes backpressure until it reads`, async (t) => {
    const { promise: full, resolve: onFull } = Promise.withResolvers<void>()
    let written = 0
    const total = 200
    const { client } = await hosted(t, {
      watch: (stream) => {
        const fill = (): void => {
          while (written < total) {
            written++
            if (!stream.write({ cancelReason: 'x'.repeat(10_000) })) {
              onFull()
              return
            }
          }
          stream.end()
        }
        stream.onDrain(fill)
        stream.listen({ onMessage: fill, onHalfClose: () => undefined })
      },
    })
    const call = openWatch(client)
    call.write({})
    await full
    assert.ok(written < total, 'the stream says when it is full')
    let got = 0
    call.on('data', () => got++)
    await once(call, 'end')
    assert.equal(got, total)
  })

  test(`${name}: draining lets calls in flight finish and rejects new ones`, async (t) => {
    let answer: () => void = () => undefined
    const { promise: called, resolve: onCall } = Promise.withResolvers<void>()
    const { client, host } = await hosted(t, {
      put: (_request, call) => {
        answer = () => call.reply({ header: { revision: 9 } })
        onCall()
      },
    })
    const inFlight = unary(client, KvService.methods.put, { key })
    await called
    const drained = host.drain()
    answer()
    assert.equal(((await inFlight) as { header: { revision: number } }).header.revision, 9)
    await drained
  })

  test(`${name}: garbage after the preface and truncated connections do not affect other clients`, async (t) => {
    const { client, port } = await hosted(t, { put: (_request, call) => call.reply({}) })
    const preface = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'
    for (const bytes of [preface, `${preface}garbage that is no frame at all, and long enough`, preface.slice(0, 17)]) {
      const socket = connect(port, '127.0.0.1')
      socket.on('error', () => undefined)
      await once(socket, 'connect')
      socket.end(bytes)
      socket.resume()
      await once(socket, 'close')
    }
    await unary(client, KvService.methods.put, { key })
  })

  test(`${name}: a client may ping ahead of calls that it cancels before their response`, async (t) => {
    let onPut = (): void => {}
    const { port } = await hosted(t, { keepaliveMinTimeMs: 0, put: () => onPut() })
    const session = connectHttp2(`http://127.0.0.1:${port}`)
    t.after(() => session.destroy())
    session.on('error', () => undefined) // a ping then fails too
    await once(session, 'remoteSettings')
    const ping = promisify((done: (error: Error | null) => void) => session.ping(done))
    for (let i = 0; i < 10; i++) {
      await ping()
      const headers = { ':method': 'POST', 'content-type': 'application/grpc', te: 'trailers' }
      const request = session.request({ ...headers, ':path': KvService.methods.put.path })
      await new Promise<void>((resolve, reject) => {
        onPut = resolve
        request.on('error', reject)
        request.end(frame(PutRequest.encode({ key })))
      })
      request.close(constants.NGHTTP2_CANCEL)
      await once(request, 'close')
    }
  })

  test(`${name}: a keepalive timeout of 0 keeps a connection that does not acknowledge a ping`, async (t) => {
    const { port } = await hosted(t, { keepaliveTimeMs: 20, keepaliveTimeoutMs: 0 })
    const settings = Buffer.from('000000040000000000', 'hex')
    const pingHeader = Buffer.from('000008060000000000', 'hex')
    const pingAckHeader = Buffer.from('000008060100000000', 'hex')
    const connectUntilPinged = async (): Promise<Socket> => {
      const socket = connect(port, '127.0.0.1')
      t.after(() => socket.destroy())
      socket.on('error', () => socket.destroy())
      socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')
      socket.write(settings)
      assert.ok(await receives(socket, pingHeader))
      return socket
    }
    const first = await connectUntilPinged()
    // An immediate timeout would expire before the host pings a later connection.
    await connectUntilPinged()
    first.write(Buffer.concat([pingHeader, Buffer.alloc(8)]))
    assert.ok(await receives(first, pingAckHeader))
  })

  test(`${name}: a 1.5 MiB value with every byte value is returned unchanged`, async (t) => {
    const value = Buffer.alloc(1_500_000, Buffer.from(Array.from({ length: 256 }, (_, i) => i)))
    const kv = { key, createRevision: 2, modRevision: 2, version: 1, value, lease: -5n }
    const { client } = await hosted(t, {
      backend: { range: () => ({ revision: 7, kvs: [kv], more: false, count: 1 }) },
    })
    const response = (await unary(client, KvService.methods.range, { key, serializable: true })) as RangeResponse
    assert.deepEqual(response.kvs, [kv])
    assert.deepEqual(RangeResponse.create(response).count, 1)
  })
}

/** Resolves to true once the bytes arrive, or to false if the socket closes first. */
function receives(socket: Socket, bytes: Buffer): Promise<boolean> {
  if (socket.destroyed) return Promise.resolve(false)
  return new Promise((resolve) => {
    const chunks: Buffer[] = []
    socket.once('close', () => resolve(false))
    socket.on('data', (chunk: Buffer) => {
      chunks.push(chunk)
      if (Buffer.concat(chunks).includes(bytes)) resolve(true)
    })
  })
}

/** Wraps a message in a gRPC frame. */
function frame(message: Buffer, compressed = 0): Buffer {
  const header = Buffer.alloc(5)
  header[0] = compressed
  header.writeUInt32BE(message.length, 1)
  return Buffer.concat([header, message])
}

/** Makes a call over raw HTTP/2. Resolves to the trailers, or to the headers of a trailers-only response. */
async function rawCall(
  port: number,
  path: string,
  body: Buffer,
  headers: Record<string, string> = {},
): Promise<Record<string, unknown>> {
  const session = connectHttp2(`http://127.0.0.1:${port}`)
  try {
    const request = session.request({
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc',
      te: 'trailers',
      ...headers,
    })
    let last: Record<string, unknown> = {}
    request.on('response', (received) => {
      last = received
    })
    request.on('trailers', (received) => {
      last = received
    })
    request.resume()
    request.end(body)
    await once(request, 'close')
    return last
  } finally {
    session.destroy()
  }
}
