import assert from 'node:assert/strict'
import { constants } from 'node:buffer'
import { EventEmitter, once } from 'node:events'
import { type ClientRequest, createServer, type IncomingMessage, request as sendRequest } from 'node:http'
import type { AddressInfo } from 'node:net'
import test, { type TestContext } from 'node:test'
import * as fc from 'fast-check'
import { FakeTimers, fakeMemberPort, noopObserver, type Overrides, silentLog } from '../../../test/support/fakes/api.ts'
import { fakeRowPlan } from '../../../test/support/fakes/row-plan.ts'
import { RequestError } from '../../rules/errors.ts'
import { placeholderKv } from '../../state/mvcc/types/key-value.ts'
import type { RangeResult } from '../../state/mvcc/types/requests.ts'
import type { WatchMessage, WatchStream } from '../../state/mvcc/watch/watch-stream.ts'
import type { CommandRequest } from '../api/calls/member-port.ts'
import type { Observer } from '../api/calls/service.ts'
import { createServices } from '../api/services.ts'
import { createGateway } from './gateway.ts'
import { JsonSplitter, JsonStreamError, JsonTooLongError } from './json-splitter.ts'

const kv = { key: 'a\xff', createRevision: 2, modRevision: 3, version: 2, value: Buffer.from('v'), lease: 2n ** 62n }

interface Gate {
  readonly timers: FakeTimers
  post(
    path: string,
    body: string,
    headers?: Record<string, string>,
  ): Promise<{ status?: number | undefined; body: string }>
  open(path: string, method?: string, headers?: Record<string, string>): ClientRequest
}

async function serving(
  t: TestContext,
  parts: { backend?: Overrides; observer?: Partial<Observer>; maxMessageBytes?: number } = {},
): Promise<Gate> {
  const timers = new FakeTimers()
  const observer = { ...noopObserver, ...parts.observer }
  const services = createServices(fakeMemberPort(parts.backend), { timers, observer })
  const maxMessageBytes = parts.maxMessageBytes ?? 2_097_152
  const gateway = createGateway({ services: services.hosted, timers, observer, log: silentLog, maxMessageBytes })
  const server = createServer((request, response) => {
    if (!gateway.serve(request.url ?? '', request, response)) response.end('not mine')
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => {
    server.close()
    server.closeAllConnections()
  })
  const { port } = server.address() as AddressInfo
  const open: Gate['open'] = (path, method = 'POST', headers = {}) => {
    const request = sendRequest({ host: '127.0.0.1', port, path, method, headers, agent: false })
    request.on('error', () => undefined)
    return request
  }
  return {
    timers,
    open,
    post: async (path, body, headers) => {
      const request = open(path, 'POST', headers)
      request.end(body)
      const [response] = (await once(request, 'response')) as [IncomingMessage]
      return { status: response.statusCode, body: await text(response) }
    },
  }
}

async function text(response: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = []
  for await (const chunk of response) chunks.push(chunk)
  return Buffer.concat(chunks).toString()
}

test('a range encodes bytes as base64 and 64-bit integers as strings, and omits zeros', async (t) => {
  const { post } = await serving(t, {
    backend: {
      range: ({ key }) => (key === 'a\xff' ? { revision: 7, kvs: [kv], more: false, count: 1 } : assert.fail(key)),
    },
  })
  const { status, body } = await post('/v3/kv/range', '{"key":"Yf8=","serializable":true}')
  assert.equal(status, 200)
  assert.deepEqual(JSON.parse(body), {
    header: { cluster_id: '12', member_id: '10', revision: '7', raft_term: '3' },
    kvs: [
      {
        key: 'Yf8=',
        create_revision: '2',
        mod_revision: '3',
        version: '2',
        value: 'dg==',
        lease: String(2n ** 62n),
      },
    ],
    count: '1',
  })
})

const failureRows = [
  {
    name: 'an invalid request',
    path: '/v3/kv/put',
    body: '{}',
    status: 400,
    code: 3,
    text: /^etcdserver: key is not provided$/,
  },
  {
    name: 'an empty body',
    path: '/v3/kv/range',
    body: '',
    status: 400,
    code: 3,
    text: /^etcdserver: key is not provided$/,
  },
  { name: 'no JSON', path: '/v3/kv/put', body: '{"key":', status: 400, code: 3, text: /./ },
  { name: 'no object', path: '/v3/kv/put', body: '[]', status: 400, code: 3, text: /./ },
  { name: 'no base64', path: '/v3/kv/put', body: '{"key":"~"}', status: 400, code: 3, text: /./ },
  { name: 'authentication', path: '/v3/auth/authenticate', body: '{}', status: 400, code: 9, text: /not enabled/ },
  { name: 'an unknown path', path: '/v3/kv/nope', body: '{}', status: 404, code: 5, text: /^Not Found$/ },
  {
    name: 'a method without a path',
    path: '/v3/kv/rangestream',
    body: '{}',
    status: 404,
    code: 5,
    text: /^Not Found$/,
  },
]
for (const { name, path, body, status, code, text: want } of failureRows) {
  test(`${name}: HTTP ${status}, code ${code}`, async (t) => {
    const { post } = await serving(t)
    const answer = await post(path, body)
    const json = JSON.parse(answer.body)
    assert.deepEqual(Object.keys(json), ['code', 'message'])
    assert.equal(json.code, code)
    assert.match(json.message, want)
    assert.equal(answer.status, status)
  })
}

test('only POST is allowed, unrelated paths are not handled, and v3beta is an alias for v3', async (t) => {
  const { open, post } = await serving(t)
  const request = open('/v3/kv/range', 'GET')
  request.end()
  const [response] = (await once(request, 'response')) as [IncomingMessage]
  assert.equal(response.statusCode, 501)
  assert.equal(await text(response), '{"code":12,"message":"Method Not Allowed"}')
  assert.equal((await post('/v2/keys', '')).body, 'not mine')
  assert.equal((await post('/v3beta/maintenance/defragment', '{}')).body, '{}')
})

test('headers become metadata, so a call that requires a leader fails without one', async (t) => {
  const { post } = await serving(t, { backend: { hasLeader: () => false } })
  const refused = await post('/v3/kv/put', '{"key":"YQ=="}', { 'Grpc-Metadata-hasleader': 'true' })
  assert.deepEqual(refused, { status: 503, body: '{"code":14,"message":"etcdserver: no leader"}' })
})

test("the client's timeout is honored", async (t) => {
  const { promise: asked, resolve: onAsked } = Promise.withResolvers<number | undefined>()
  const { post, timers } = await serving(t, { backend: { propose: (_request, call) => onAsked(call.deadlineMs) } })
  const answer = post('/v3/kv/put', '{"key":"YQ=="}', { 'Grpc-Timeout': '250m' })
  assert.equal(await asked, 250)
  timers.pass(250)
  assert.deepEqual(await answer, { status: 504, body: '{"code":4,"message":"context deadline exceeded"}' })
})

test('a lock request that times out leaves the queue', async (t) => {
  const key = 'l/5'
  const older = { ...kv, key: 'l/4' }
  const { promise: watched, resolve: onWatched } = Promise.withResolvers<void>()
  const { promise: left, resolve: onLeft } = Promise.withResolvers<void>()
  const { post, timers } = await serving(t, {
    backend: {
      range: () => ({ revision: 7, kvs: [older], more: false, count: 1 }),
      propose: (request, _call, done) => {
        const command: CommandRequest = request
        if (command.case !== 'txn') return
        if (command.value.success[0]?.request?.case === 'requestDeleteRange') onLeft()
        const other = { revision: 7, kvs: [older], more: false, count: 1 }
        const put = { case: 'responsePut' as const, value: { revision: 8, prevKv: undefined } }
        const responses = [put, { case: 'responseRange' as const, value: other }]
        queueMicrotask(() => done(undefined, { revision: 8, succeeded: true, responses } as never))
      },
      openWatch: () => ({
        create: ({ key: watchedKey }) => {
          if (watchedKey === key) onWatched()
        },
        cancel: () => undefined,
        revoke: () => undefined,
        ranges: () => [],
        requestProgress: () => undefined,
        tickProgress: () => undefined,
        drained: () => undefined,
        close: () => undefined,
      }),
    },
  })
  const answer = post('/v3/lock/lock', '{"name":"bA==","lease":5}', { 'Grpc-Timeout': '250m' })
  await watched
  timers.pass(250)
  assert.equal((await answer).status, 504)
  await left
})

test('a message over the limit is rejected as in gRPC', async (t) => {
  const { post } = await serving(t, { maxMessageBytes: 100 })
  const body = (bytes: number): string => JSON.stringify({ key: Buffer.alloc(bytes, 1).toString('base64') })
  assert.equal((await post('/v3/kv/put', body(98))).status, 200)
  const over = await post('/v3/kv/put', body(99))
  assert.equal(over.status, 429)
  assert.equal(JSON.parse(over.body).message, 'grpc: received message larger than max (101 vs. 100)')
  assert.equal((await post('/v3/kv/put', body(10_000))).status, 429)
})

test('calls are counted like gRPC calls', async (t) => {
  const counted: string[] = []
  const { post } = await serving(t, {
    observer: {
      onStarted: (path) => counted.push(`started ${path}`),
      onMessage: (_path, direction, bytes) => counted.push(`${direction} ${bytes}`),
      onHandled: (_path, code) => counted.push(`handled ${code}`),
    },
  })
  await post('/v3/kv/put', '{"key":"YQ=="}')
  await post('/v3/kv/put', '{}')
  const started = 'started /etcdserverpb.KV/Put'
  assert.deepEqual(counted, [started, 'received 3', 'sent 10', 'handled 0', started, 'received 0', 'handled 3'])
})

test('a watch streams one object per line until the client disconnects', async (t) => {
  const asked: unknown[] = []
  const { promise: closed, resolve: onClosed } = Promise.withResolvers<void>()
  const message: WatchMessage = {
    watchId: 3,
    revision: 7,
    created: true,
    canceled: false,
    compactRevision: 0,
    cancelReason: '',
    fragment: false,
    events: [],
  }
  const { open } = await serving(t, {
    backend: {
      openWatch: (sink) => ({
        create: ({ key, watchId }) => {
          asked.push({ key, watchId })
          sink.send({ ...message, watchId })
        },
        cancel: (watchId) => sink.send({ ...message, watchId, created: false, canceled: true }),
        revoke: () => undefined,
        ranges: () => [],
        requestProgress: () => undefined,
        tickProgress: () => undefined,
        drained: () => undefined,
        close: () => onClosed(),
      }),
    },
  })
  const request = open('/v3/watch')
  request.write('{"create_request":{"key":"YQ==","watch_id":3}}  \n{"create_request":{"watch_')
  const [response] = (await once(request, 'response')) as [IncomingMessage]
  assert.equal(response.headers['grpc-metadata-content-type'], 'application/grpc')
  response.on('error', () => undefined)
  const lines: unknown[] = []
  let rest = ''
  const three = new Promise<void>((resolve) => {
    response.on('data', (chunk: Buffer) => {
      const parts = (rest + chunk.toString()).split('\n')
      rest = parts.pop() ?? ''
      for (const part of parts) lines.push(JSON.parse(part))
      if (lines.length === 3) resolve()
    })
  })
  request.write('id":"4"}}{"cancel_request":{"watch_id":4}}')
  await three
  const header = { cluster_id: '12', member_id: '10', revision: '7', raft_term: '3' }
  assert.deepEqual(asked, [
    { key: 'a', watchId: 3 },
    { key: '\0', watchId: 4 },
  ])
  assert.deepEqual(lines, [
    { result: { header, watch_id: '3', created: true } },
    { result: { header, watch_id: '4', created: true } },
    { result: { header, watch_id: '4', canceled: true } },
  ])
  request.destroy()
  await closed
})

/** A result that is read one key at a time. `onRead` gets the key's position, and may throw. */
function deferredRange(kvs: readonly (typeof kv)[], onRead: (at: number) => void): RangeResult {
  const deferred = fakeRowPlan(
    kvs.map((one) => [one]),
    { onRead },
  )
  return { revision: 7, kvs: [placeholderKv], more: false, count: kvs.length, deferred }
}

test('a response beyond the maximum string length arrives complete and is not buffered for a slow client', async (t) => {
  const value = Buffer.alloc(3_000_000, 'v')
  const kvs = Array.from({ length: 150 }, () => ({ ...kv, value }))
  let reads = 0
  const { open } = await serving(t, { backend: { range: () => deferredRange(kvs, () => reads++) } })
  const request = open('/v3/kv/range')
  request.end('{"key":"YQ==","serializable":true}')
  const [response] = (await once(request, 'response')) as [IncomingMessage]
  assert.ok(reads < 10, `${reads} values were read before the client asked`)
  let bytes = 0
  let end = ''
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length
    end = chunk.subarray(-20).toString()
  }
  assert.ok(bytes > constants.MAX_STRING_LENGTH, `${bytes} bytes`)
  assert.ok(bytes > kvs.length * 4_000_000)
  assert.match(end, /\],"count":"150"\}$/)
  assert.equal(reads, kvs.length)
})

test('a large response that fails midway does not look complete', async (t) => {
  const kvs = Array.from({ length: 150 }, () => ({ ...kv, value: Buffer.alloc(1_000_000) }))
  const failLater = (at: number): void => {
    if (at === 2) throw new RequestError('Stopped')
  }
  const { open } = await serving(t, { backend: { range: () => deferredRange(kvs, failLater) } })
  const request = open('/v3/kv/range')
  request.end('{"key":"YQ==","serializable":true}')
  const [response] = (await once(request, 'response')) as [IncomingMessage]
  await assert.rejects(text(response), /aborted/)
})

test('a keep-alive responds to every request in the body and then ends', async (t) => {
  const { post } = await serving(t, { backend: { renew: async (id) => ({ ttlSeconds: id === 5n ? 60 : 0 }) } })
  const { body } = await post('/v3/lease/keepalive', '{"ID":5}{"ID":"6"}')
  const header = '{"cluster_id":"12","member_id":"10","revision":"7","raft_term":"3"}'
  assert.equal(body, `{"result":{"header":${header},"ID":"5","TTL":"60"}}\n{"result":{"header":${header},"ID":"6"}}\n`)
})

test('a failed stream reports the error in its last line, and in the status if that is the first line', async (t) => {
  const { post } = await serving(t, {
    backend: {
      renew: (id) => (id === 5n ? Promise.resolve({ ttlSeconds: 1 }) : Promise.reject(new RequestError('NoLeader'))),
    },
  })
  const failed = '{"error":{"code":14,"message":"etcdserver: no leader"}}\n'
  assert.deepEqual(await post('/v3/lease/keepalive', '{"ID":6}'), { status: 503, body: failed })
  const late = await post('/v3/lease/keepalive', '{"ID":5}{"ID":6}')
  assert.equal(late.status, 200)
  assert.ok(late.body.endsWith(`}}\n${failed}`), late.body)
  const torn = await post('/v3/lease/keepalive', '{"ID":5')
  assert.equal(torn.status, 400)
})

test('JsonSplitter: yields the same objects for any chunk boundaries', async () => {
  const objects = fc.array(fc.dictionary(fc.string(), fc.oneof(fc.string(), fc.constant({ a: '}{"\\' }), fc.integer())))
  const property = fc.property(objects, fc.array(fc.nat({ max: 20 })), (values, cuts) => {
    const bytes = Buffer.from(values.map((value) => JSON.stringify(value)).join(' \n'))
    const splitter = new JsonSplitter(1_000_000)
    const got: string[] = []
    let at = 0
    for (const cut of cuts) {
      got.push(...splitter.split(bytes.subarray(at, at + cut)))
      at += cut
    }
    got.push(...splitter.split(bytes.subarray(at)))
    splitter.end()
    assert.deepEqual(
      got.map((one) => JSON.parse(one)),
      JSON.parse(JSON.stringify(values)),
    )
  })
  await fc.assert(property)
})

test('JsonSplitter: strips a UTF-8 BOM for any chunk boundaries', () => {
  const bytes = Buffer.from('\ufeff{"name":"J\xf6rg"}{}')
  for (let cut = 0; cut <= bytes.length; cut++) {
    const splitter = new JsonSplitter(100)
    const got = [...splitter.split(bytes.subarray(0, cut)), ...splitter.split(bytes.subarray(cut))]
    assert.deepEqual(got, ['{"name":"J\xf6rg"}', '{}'])
  }
})

test('a lone surrogate is rejected, because it has no UTF-8 encoding', async (t) => {
  const gate = await serving(t)
  const { status, body } = await gate.post('/v3/auth/user/add', '{"name":"\\ud83d"}')
  assert.equal(status, 400)
  assert.match(body, /name.*whole characters/)
})

test('JsonSplitter: rejects non-objects and oversized objects', () => {
  const splitAll = (bytesMax: number, chunk: Buffer): string[] => [...new JsonSplitter(bytesMax).split(chunk)]
  assert.throws(() => splitAll(100, Buffer.from('[1]')), JsonStreamError)
  assert.throws(() => splitAll(100, Buffer.from('} {}')), JsonStreamError)
  assert.throws(() => splitAll(10, Buffer.from('{"a":"123456789')), JsonTooLongError)
  const latin1 = Buffer.from('{"name":"J\xf6rg"}', 'latin1')
  assert.throws(() => splitAll(100, latin1), /invalid UTF-8 in the JSON/)
  assert.throws(() => splitAll(100, Buffer.from('\ufeff{}', 'utf16le')), /invalid byte 0xff .*: send JSON in UTF-8/)
  const open = new JsonSplitter(100)
  assert.deepEqual([...open.split(Buffer.from('{"a":1'))], [])
  assert.throws(() => open.end(), JsonStreamError)
})

test('a paused stream holds back the remaining messages of the same chunk', async (t) => {
  const asked = new EventEmitter()
  const order: string[] = []
  const note = (what: string) => (): void => {
    if (order.push(what) === 2) asked.emit('both')
  }
  const nothing = (): void => undefined
  const watches = { requestProgress: nothing, revoke: nothing, tickProgress: nothing, drained: nothing, close: nothing }
  const { open } = await serving(t, {
    backend: {
      auth: {
        ...fakeMemberPort().auth,
        authorize: (_call, _need, freshness) => (freshness === 'local' ? undefined : Promise.resolve(undefined)),
      },
      openWatch: () => ({ ...watches, ranges: () => [], create: note('create'), cancel: note('cancel') }),
    },
  })
  // A key of this size pauses the stream while it waits for authorization.
  const key = btoa('a'.repeat(300_000))
  open('/v3/watch').end(`{"create_request":{"key":"${key}","watch_id":9}}\n{"cancel_request":{"watch_id":9}}\n`)
  await once(asked, 'both')
  assert.deepEqual(order, ['create', 'cancel'])
})

const ignore = (): void => undefined
const idleWatches: WatchStream = {
  create: ignore,
  cancel: ignore,
  revoke: ignore,
  ranges: () => [],
  requestProgress: ignore,
  tickProgress: ignore,
  drained: ignore,
  close: ignore,
}

test('a message with too many items is rejected before it is built, also on a stream and under a raised size limit', async (t) => {
  const { post } = await serving(t, { backend: { openWatch: () => idleWatches }, maxMessageBytes: 64 * 2 ** 20 })
  const count = 600_000
  const dense = [`[${'{},'.repeat(count)}{}]`, '['.repeat(count) + ']'.repeat(count), `[${'0.5,'.repeat(count)}0]`]
  for (const value of dense) {
    for (const path of ['/v3/kv/txn', '/v3/watch'])
      assert.match((await post(path, `{"compare":${value}}`)).body, /the JSON has 6000\d\d objects, lists and fields/)
  }
})

test('the densest operations that a member can execute reach the check of --max-txn-ops', async (t) => {
  const { post } = await serving(t)
  const body = `{"success":[${Array(260_000).fill('{"requestTxn":{}}')}]}`
  assert.match((await post('/v3/kv/txn', body)).body, /too many operations/)
})

test('a stream handles the messages of a chunk before it reads the rest of the chunk', async (t) => {
  let created = 0
  const openWatch = (): WatchStream => ({ ...idleWatches, create: () => void created++ })
  const { post } = await serving(t, { backend: { openWatch }, maxMessageBytes: 100 })
  const { body } = await post('/v3/watch', `{"create_request":{}}{"unknown":"${'a'.repeat(300)}"}`)
  assert.match(body, /an object is longer than 300 bytes/)
  assert.equal(created, 1)
})
