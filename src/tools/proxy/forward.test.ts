import assert from 'node:assert/strict'
import test from 'node:test'
import { FakeCall, FakeStream } from '../../../test/support/fakes/api.ts'
import { FakeServer, type MethodHandler, streamHandler, unaryHandler } from '../../../test/support/fakes/server.ts'
import { trackConnections } from '../../../test/support/rpc/stream-ids.ts'
import { RpcError } from '../../client/errors.ts'
import { Transport } from '../../client/transport.ts'
import { ClusterService, MemberListRequest, type MemberListResponse } from '../../generated/etcdserverpb/cluster.ts'
import { KvService, PutRequest, RangeRequest } from '../../generated/etcdserverpb/kv.ts'
import {
  MaintenanceService,
  SnapshotRequest,
  type SnapshotResponseInit,
} from '../../generated/etcdserverpb/maintenance.ts'
import { LockRequest, LockService } from '../../generated/v3lockpb/v3lock.ts'
import { Code, RequestError } from '../../rules/errors.ts'
import { createForwardingHandlers } from './forward.ts'
import { withOrderedReads } from './ordered-reads.ts'
import { clusterHandlers } from './services.ts'

const { put, range } = KvService.methods
const key = '\xff\0k'

/** Far longer than connecting takes, even on a busy machine. */
const maxWaitMs = 30_000

async function proxyOf(...behaviours: MethodHandler[]) {
  const server = await FakeServer.start(...behaviours)
  const transport = new Transport({
    endpoints: [server.endpoint],
    dialTimeoutMs: behaviours.length === 0 ? 100 : maxWaitMs,
  })
  return {
    server,
    kv: createForwardingHandlers(KvService, transport, new Map()),
    cluster: clusterHandlers(transport, () => [{ name: 'proxy', address: 'proxy.test:1' }]),
    lock: createForwardingHandlers(LockService, transport, new Map()),
    maintenance: createForwardingHandlers(MaintenanceService, transport, new Map()),
    [Symbol.asyncDispose]: async () => {
      transport.close()
      await server[Symbol.asyncDispose]()
    },
  }
}

test('a call is forwarded with its payload, token and require-leader flag, and the response is returned', async () => {
  const seen: unknown[] = []
  await using proxy = await proxyOf(
    unaryHandler(put, (request, metadata) => {
      seen.push(request.key, metadata.get('token'), metadata.get('hasleader'))
      return { header: { revision: 5 } }
    }),
  )
  const call = new FakeCall({ token: 'mine', hasleader: 'true' })
  proxy.kv.put(PutRequest.create({ key }), call)
  await call.answered
  assert.deepEqual(seen, [key, ['mine'], ['true']])
  assert.equal((call.response as { header: { revision: number } }).header.revision, 5)
})

test("the proxy outwaits a sick member's early errors for a client that would not retry them", async () => {
  const outcomeOf = async (reason: 'Overloaded' | 'Timeout', metadata: Record<string, string> = {}) => {
    let attempts = 0
    await using proxy = await proxyOf(
      unaryHandler(put, () => {
        if (++attempts < 3) throw new RequestError(reason)
        return {}
      }),
    )
    const call = new FakeCall(metadata)
    proxy.kv.put(PutRequest.create({ key }), call)
    await call.answered
    return [call.failure?.code, attempts]
  }
  assert.deepEqual(await outcomeOf('Overloaded'), [undefined, 3])
  assert.deepEqual(await outcomeOf('Timeout'), [Code.Unavailable, 1])
  const go = { 'user-agent': 'grpc-go/1.75.0', 'client-api-version': '3.7' }
  assert.deepEqual(await outcomeOf('Overloaded', go), [Code.Unavailable, 2])
})

test("a client's health check lists the proxies only if a member has a leader", async () => {
  let hasLeader = false
  await using proxy = await proxyOf(
    unaryHandler(ClusterService.methods.memberList, () => {
      if (!hasLeader) throw new RequestError('NoLeader')
      return { members: [{ name: 'member' }] }
    }),
  )
  const list = async (metadata: Record<string, string>) => {
    const call = new FakeCall(metadata)
    proxy.cluster.memberList(MemberListRequest.create({ linearizable: true }), call)
    await call.answered
    return (call.response as MemberListResponse | undefined)?.members.map(({ name }) => name)
  }
  assert.deepEqual(await list({}), ['proxy'])
  assert.equal(await list({ hasleader: 'true' }), undefined)
  hasLeader = true
  assert.deepEqual(await list({ hasleader: 'true' }), ['proxy'])
})

test('other calls are served however many callers wait for a lock', async () => {
  await using proxy = await proxyOf(
    unaryHandler(range, () => ({})),
    { method: LockService.methods.lock, stream: () => {} },
  )
  const withDeadline = (): FakeCall => Object.assign(new FakeCall(), { deadlineMs: performance.now() + maxWaitMs })
  const waiting = Array.from({ length: 300 }, withDeadline)
  for (const call of waiting) proxy.lock.lock(LockRequest.create({}), call)
  const read = withDeadline()
  proxy.kv.range(RangeRequest.create({ key }), read)
  await read.answered
  assert.equal(read.failure, undefined)
  assert.deepEqual(
    waiting.filter(({ failure }) => failure !== undefined),
    [],
  )
})

const failures = [
  {
    name: 'an error from the error table',
    error: new RequestError('NoSpace'),
    want: [8, 'etcdserver: mvcc: database space exceeded'],
  },
  { name: 'an unknown error', error: new Error('odd'), want: [13, 'Error: odd'] },
]
for (const { name, error, want } of failures) {
  test(`a member's error is forwarded unchanged: ${name}`, async () => {
    await using proxy = await proxyOf(
      unaryHandler(put, () => {
        throw error
      }),
    )
    const call = new FakeCall()
    proxy.kv.put(PutRequest.create({ key }), call)
    await call.answered
    assert.deepEqual([call.failure?.code, call.failure?.message], want)
  })
}

test('a read that no member can serve fails instead of retrying forever', async () => {
  let asked = 0
  await using proxy = await proxyOf(
    unaryHandler(range, () => {
      asked++
      throw new RequestError('NoLeader')
    }),
  )
  const call = new FakeCall()
  proxy.kv.range(RangeRequest.create({ key }), call)
  await call.answered
  assert.deepEqual([call.failure?.message, asked], ['etcdserver: no leader', 2])
})

test('returns Unavailable when no member responds, so that clients try another proxy', async () => {
  const proxy = await proxyOf()
  await proxy.server[Symbol.asyncDispose]()
  const call = new FakeCall()
  proxy.kv.put(PutRequest.create({ key }), call)
  await call.answered
  assert.equal(call.failure?.code, Code.Unavailable)
  assert.match(call.failure?.message ?? '', /^cannot connect to 127\.0\.0\.1:\d+/)
  await proxy[Symbol.asyncDispose]()
})

test("a member's error keeps its code and text, also if it is a timeout", async () => {
  const errors = [
    new RequestError('DeadlineExceeded'),
    new RequestError('QuotaExceeded', { detail: 'a detail' }),
    new RpcError(Code.Canceled, 'etcdserver: request canceled'),
    new RpcError(Code.Aborted, 'an error of a later release'),
  ]
  let next: Error
  await using proxy = await proxyOf(
    unaryHandler(put, () => {
      throw next
    }),
  )
  for (const error of errors) {
    next = error
    const call = new FakeCall()
    proxy.kv.put(PutRequest.create({ key }), call)
    await call.answered
    assert.deepEqual([call.failure?.code, call.failure?.message], [error.code, error.message])
  }
})

test("a caller's trace continues at the member, without a header that gRPC cannot send", async () => {
  const seen: unknown[] = []
  await using proxy = await proxyOf(
    unaryHandler(put, (_, metadata) => {
      seen.push([...metadata.get('traceparent'), ...metadata.get('tracestate')])
      return {}
    }),
  )
  const traceparent = `00-${'a'.repeat(32)}-${'b'.repeat(16)}-01`
  for (const tracestate of ['a=b', 'a=é']) {
    const call = new FakeCall({ traceparent, tracestate })
    proxy.kv.put(PutRequest.create({ key }), call)
    await call.answered
  }
  assert.deepEqual(seen, [[traceparent, 'a=b'], [traceparent]])
})

test('a response stream waits for a slow client and closes when the member closes it', async () => {
  const pieces = 300
  await using proxy = await proxyOf(
    streamHandler(MaintenanceService.methods.snapshot, ({ send, end }) => () => {
      for (let i = 0; i < pieces; i++) send({ blob: Buffer.alloc(1, i), remainingBytes: pieces - i })
      end()
    }),
  )
  const stream = new FakeStream<never, SnapshotResponseInit>()
  stream.roomFor = 1
  const { promise: full, resolve: onFull } = Promise.withResolvers<void>()
  const write = stream.write.bind(stream)
  stream.write = (response) => {
    const hasRoom = write(response)
    if (!hasRoom) onFull()
    return hasRoom
  }
  proxy.maintenance.snapshot(SnapshotRequest.create(), stream)
  await full
  assert.equal(stream.written.length, 1)
  stream.drain()
  await stream.over
  assert.deepEqual([stream.written.length, stream.failure], [pieces, undefined])
})

test('an ordered read older than an earlier response is retried as linearizable', async () => {
  const asked: boolean[] = []
  const revisions = [9, 7, 9]
  await using proxy = await proxyOf(
    unaryHandler(range, ({ serializable }) => {
      asked.push(serializable)
      return { header: { revision: revisions.shift() ?? 0 } }
    }),
  )
  const kv = withOrderedReads(proxy.kv)
  for (const _ of [1, 2]) {
    const call = new FakeCall()
    kv.range(RangeRequest.create({ key, serializable: true }), call)
    await call.answered
    assert.equal((call.response as { header: { revision: number } }).header.revision, 9)
  }
  assert.deepEqual(asked, [true, true, false])
})

test('a stream is forwarded on a new connection when the stream IDs have run out', async (t) => {
  const connections = trackConnections(t)
  await using proxy = await proxyOf(streamHandler(MaintenanceService.methods.snapshot, ({ end }) => end))
  for (let i = 0; i < 3; i++) {
    const stream = new FakeStream<never, SnapshotResponseInit>()
    proxy.maintenance.snapshot(SnapshotRequest.create(), stream)
    await stream.over
    assert.equal(stream.failure, undefined)
    if (i === 0) connections.age()
  }
  assert.equal(connections.all().length, 2)
})
