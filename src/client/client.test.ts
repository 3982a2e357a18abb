import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { constants, createServer, type ServerHttp2Stream } from 'node:http2'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { compiledUrl } from '../../test/support/compiled.ts'
import { eventually } from '../../test/support/eventually.ts'
import { FakeServer, streamHandler, unaryHandler } from '../../test/support/fakes/server.ts'
import { AuthService } from '../generated/etcdserverpb/auth.ts'
import { ClusterService } from '../generated/etcdserverpb/cluster.ts'
import { KvService } from '../generated/etcdserverpb/kv.ts'
import { LeaseService } from '../generated/etcdserverpb/lease.ts'
import { MaintenanceService } from '../generated/etcdserverpb/maintenance.ts'
import { WatchService } from '../generated/etcdserverpb/watch.ts'
import { EventType } from '../generated/mvccpb/kv.ts'
import { Code, RequestError } from '../rules/errors.ts'
import { Client, compare, type KeepAlive, op, RpcError, SnapshotDamaged, WatchCanceled } from './index.ts'

const { range, put, txn } = KvService.methods
const header = { clusterId: 1n, memberId: 2n, revision: 9, raftTerm: 3 }
const noLeader = () => {
  throw new RequestError('NoLeader')
}

function isReason(reason: string): (error: unknown) => boolean {
  return (error) => error instanceof RequestError && error.reason === reason
}

test('a read that finds no leader is retried on the next endpoint, and later reads go there directly', async () => {
  await using lost = await FakeServer.start(unaryHandler(range, noLeader))
  await using well = await FakeServer.start(unaryHandler(range, () => ({ header, count: 1, kvs: [{ key: 'k' }] })))
  await using client = new Client({ endpoints: [lost.endpoint, well.endpoint] })
  // Both endpoints are dialed. Whichever is used first, only the one with a leader can respond.
  for (let i = 0; i < 3; i++) assert.equal((await client.kv.get('k')).count, 1)
  assert.equal(well.calls.length, 3)
  assert.ok(lost.calls.length <= 1, `${lost.calls.length} calls to the endpoint that failed`)
  assert.equal(client.endpoints[0], well.endpoint)
})

test('a write that may have been applied is not retried', async () => {
  const refuse = () => {
    throw new RequestError('Timeout')
  }
  await using server = await FakeServer.start(unaryHandler(put, refuse))
  await using client = new Client({ endpoints: [server.endpoint] })
  await assert.rejects(client.kv.put('k', 'v'), isReason('Timeout'))
  assert.equal(server.calls.length, 1)
})

test('a write that an overloaded member did not admit is retried', async () => {
  let attempts = 0
  const admitSecond = () => {
    if (++attempts === 1) throw new RequestError('Overloaded')
    return { header }
  }
  await using server = await FakeServer.start(unaryHandler(put, admitSecond))
  await using client = new Client({ endpoints: [server.endpoint] })
  await client.kv.put('k', 'v')
  assert.equal(attempts, 2)
})

test('a write is repeated if its stream is refused, however much of it has been sent', async (t) => {
  const server = createServer()
  let streams = 0
  server.on('stream', (stream: ServerHttp2Stream) => {
    stream.on('error', () => stream.destroy())
    if (streams++ % 2 === 0) return stream.close(constants.NGHTTP2_REFUSED_STREAM)
    stream.resume().on('end', () => {
      stream.respond({ 'content-type': 'application/grpc' }, { waitForTrailers: true })
      stream.once('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }))
      stream.end(Buffer.alloc(5))
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close())
  await using client = new Client({ endpoints: [`127.0.0.1:${(server.address() as AddressInfo).port}`] })
  for (const bytes of [1, 1_000_000]) await client.kv.put('k', Buffer.alloc(bytes))
  assert.equal(streams, 4)
})

test('a write goes to a live endpoint when the first one is down', async () => {
  const gone = await FakeServer.start()
  await gone[Symbol.asyncDispose]()
  await using well = await FakeServer.start(unaryHandler(put, () => ({ header })))
  await using client = new Client({ endpoints: [gone.endpoint, well.endpoint] })
  assert.equal((await client.kv.put('k', 'v')).header.revision, 9)
})

test('a read that stays unavailable times out and reports the last error', async () => {
  await using server = await FakeServer.start(unaryHandler(range, noLeader))
  await using client = new Client({ endpoints: [server.endpoint], requestTimeoutMs: 1_000 })
  const failure = await client.kv.get('k').catch((error: unknown) => error)
  assert.ok(isReason('DeadlineExceeded')(failure))
  assert.ok(server.calls.length > 1)
})

test('with no reachable endpoint, a call fails after the dial timeout and names the endpoint', async () => {
  const gone = await FakeServer.start()
  await gone[Symbol.asyncDispose]()
  await using client = new Client({ endpoints: [gone.endpoint], dialTimeoutMs: 100 })
  const failure = await client.kv.put('k', 'v').catch((error: unknown) => error)
  assert.ok(failure instanceof RequestError && failure.cause instanceof Error)
  assert.match(failure.cause.message, new RegExp(`cannot connect to ${gone.endpoint}`))
})

test("an aborted call fails with the signal's reason", async () => {
  await using server = await FakeServer.start(unaryHandler(range, noLeader))
  await using client = new Client({ endpoints: [server.endpoint] })
  const dialling = new AbortController()
  const first = client.kv.get('k', { signal: dialling.signal })
  dialling.abort(new Error('enough'))
  await assert.rejects(first, { message: 'enough' })
  // Once the server has responded, the call is either backing off or being retried.
  const retrying = new AbortController()
  const second = client.kv.get('k', { signal: retrying.signal })
  server.onCall = () => retrying.abort(new Error('enough of this, too'))
  await assert.rejects(second, { message: 'enough of this, too' })
})

test('errors get their reason from the message regardless of the code, and unknown messages are preserved', async () => {
  await using server = await FakeServer.start(
    unaryHandler(range, () => {
      throw new RequestError('Compacted')
    }),
    unaryHandler(put, () => {
      throw new Error('something else')
    }),
  )
  await using client = new Client({ endpoints: [server.endpoint] })
  await assert.rejects(client.kv.get('k'), isReason('Compacted'))
  await assert.rejects(
    client.kv.put('k', 'v'),
    (error) => error instanceof RpcError && /something else/.test(error.message),
  )
})

test('string keys are sent as UTF-8 and returned as bytes, and range options set the range end', async () => {
  const seen: { key: string; rangeEnd: string }[] = []
  await using server = await FakeServer.start(
    unaryHandler(range, ({ key, rangeEnd }) => {
      seen.push({ key, rangeEnd })
      return { header, kvs: [{ key, value: Buffer.from('v') }] }
    }),
  )
  await using client = new Client({ endpoints: [server.endpoint] })
  assert.deepEqual((await client.kv.get('é')).kvs[0]?.key, Buffer.from('é'))
  await client.kv.get(Buffer.of(0xff, 0x00))
  await client.kv.get('a', { prefix: true })
  await client.kv.get('', { prefix: true })
  await client.kv.get('a', { fromKey: true })
  await client.kv.get('a', { rangeEnd: 'c' })
  assert.deepEqual(seen, [
    { key: '\xc3\xa9', rangeEnd: '' },
    { key: '\xff\0', rangeEnd: '' },
    { key: 'a', rangeEnd: 'b' },
    { key: '\0', rangeEnd: '\0' },
    { key: 'a', rangeEnd: '\0' },
    { key: 'a', rangeEnd: 'c' },
  ])
  await assert.rejects(client.kv.get('a', { prefix: true, fromKey: true }), TypeError)
})

test('a transaction is sent as data, and each result carries its kind', async () => {
  await using server = await FakeServer.start(
    unaryHandler(txn, ({ compare: compares, success, failure }) => {
      assert.deepEqual([compares.length, success.length, failure.length], [1, 2, 0])
      return {
        header,
        succeeded: true,
        responses: [
          { response: { case: 'responsePut' as const, value: { header: { revision: 9 } } } },
          {
            response: {
              case: 'responseRange' as const,
              value: { kvs: [{ key: 'k', value: Buffer.from('v') }], count: 1 },
            },
          },
        ],
      }
    }),
  )
  await using client = new Client({ endpoints: [server.endpoint] })
  const { succeeded, results } = await client.kv.txn({
    compare: [compare.version('k', '=', 0)],
    success: [op.put('k', 'v'), op.get('k')],
  })
  assert.ok(succeeded)
  assert.deepEqual(
    results.map(({ kind }) => kind),
    ['put', 'get'],
  )
})

test('a token is fetched once, sent with each call, and renewed when it is rejected', async () => {
  let issued = 0
  const tokens: string[] = []
  await using server = await FakeServer.start(
    unaryHandler(AuthService.methods.authenticate, ({ name, password }) => {
      assert.deepEqual([name, password], ['root', 'secret'])
      issued++
      return { token: `token${issued}` }
    }),
    unaryHandler(range, (_, metadata) => {
      const token = String(metadata.get('token')[0])
      tokens.push(token)
      if (token === 'token1' && tokens.length > 2) throw new RequestError('InvalidAuthToken')
      return { header }
    }),
  )
  const credentials = { user: 'root', password: 'secret' }
  await using client = new Client({ endpoints: [server.endpoint], credentials })
  for (let i = 0; i < 3; i++) await client.kv.get('k')
  assert.deepEqual(tokens, ['token1', 'token1', 'token1', 'token2'])
})

test('a client without a password repeats a write that a change to users or roles has overtaken', async () => {
  let calls = 0
  let rejections = 2
  await using server = await FakeServer.start(
    unaryHandler(KvService.methods.put, () => {
      if (++calls <= rejections) throw new RequestError('AuthOldRevision')
      return { header }
    }),
  )
  await using client = new Client({ endpoints: [server.endpoint] })
  await client.kv.put('k', 'v')
  assert.equal(calls, 3)
  rejections = Number.POSITIVE_INFINITY
  await assert.rejects(client.kv.put('k', 'v'), { reason: 'AuthOldRevision' })
  assert.equal(calls, 6)
})

test('a stream is not opened if its signal aborts while the token is fetched', async () => {
  const abort = new AbortController()
  await using server = await FakeServer.start(
    unaryHandler(AuthService.methods.authenticate, () => {
      abort.abort(new Error('enough'))
      return { token: 'token' }
    }),
    streamHandler(KvService.methods.rangeStream, ({ end }) => end),
  )
  await using client = new Client({ endpoints: [server.endpoint], credentials: { user: 'root', password: 'secret' } })
  await assert.rejects(client.kv.getStream('k', { signal: abort.signal }).next(), { message: 'enough' })
})

const event = (modRevision: number) => ({ type: EventType.PUT, kv: { key: 'k', modRevision } })

test('a watch resumes after the last delivered event when its stream breaks', async () => {
  const starts: number[] = []
  await using server = await FakeServer.start(
    streamHandler(WatchService.methods.watch, ({ send, fail }) => ({ requestUnion }) => {
      if (requestUnion?.case !== 'createRequest') return
      const { startRevision } = requestUnion.value
      starts.push(startRevision)
      send({ header, created: true })
      if (starts.length === 1) {
        send({ header: { revision: 12 }, events: [event(10), event(12)] })
        fail('Stopped')
      } else send({ header: { revision: 14 }, events: [event(14)] })
    }),
  )
  await using client = new Client({ endpoints: [server.endpoint] })
  const seen: number[] = []
  for await (const { events } of client.watch('k')) {
    seen.push(...events.map(({ kv }) => kv.modRevision))
    if (seen.length === 3) break
  }
  assert.deepEqual(seen, [10, 12, 14])
  assert.deepEqual(starts, [0, 13])
})

test('a watch without a start revision that breaks before any event resumes after the revision at which it was created', async () => {
  const starts: number[] = []
  await using server = await FakeServer.start(
    streamHandler(WatchService.methods.watch, ({ send, fail }) => ({ requestUnion }) => {
      if (requestUnion?.case !== 'createRequest') return
      starts.push(requestUnion.value.startRevision)
      send({ header, created: true })
      if (starts.length === 1) fail('Stopped')
      else send({ header: { revision: 11 }, events: [event(11)] })
    }),
  )
  await using client = new Client({ endpoints: [server.endpoint] })
  for await (const _ of client.watch('k')) break
  assert.deepEqual(starts, [0, header.revision + 1])
})

test('a fragmented batch is reassembled', async () => {
  await using server = await FakeServer.start(
    streamHandler(WatchService.methods.watch, ({ send }) => () => {
      send({ header, created: true })
      send({ header: { revision: 10 }, fragment: true, events: [event(10)] })
      send({ header: { revision: 10 }, events: [event(10)] })
    }),
  )
  await using client = new Client({ endpoints: [server.endpoint] })
  for await (const { events } of client.watch('k', { fragment: true })) {
    assert.equal(events.length, 2)
    break
  }
})

test('a revision with a very large number of events is delivered in one batch', async () => {
  const count = 200_000
  const events = Array.from({ length: count }, (_, i) => ({
    type: EventType.DELETE,
    kv: { key: `${i}`, modRevision: 9 },
  }))
  await using server = await FakeServer.start(
    streamHandler(WatchService.methods.watch, ({ send }) => () => {
      send({ header, created: true })
      send({ header, events })
    }),
  )
  await using client = new Client({ endpoints: [server.endpoint] })
  for await (const batch of client.watch('k', { prefix: true })) {
    assert.equal(batch.events.length, count)
    break
  }
})

test('a watch whose start revision is compacted fails with the compact revision', async () => {
  await using server = await FakeServer.start(
    streamHandler(WatchService.methods.watch, ({ send }) => () => {
      send({ header, created: true })
      send({ canceled: true, compactRevision: 7 })
    }),
  )
  await using client = new Client({ endpoints: [server.endpoint] })
  const failure = await (async () => {
    for await (const _ of client.watch('k', { startRevision: 3 })) assert.fail('no batch was sent')
  })().catch((error: unknown) => error)
  assert.ok(failure instanceof WatchCanceled)
  assert.deepEqual([failure.reason, failure.compactRevision], ['Compacted', 7])
})

test('closing a watch ends its loop without an error', async () => {
  await using server = await FakeServer.start(
    streamHandler(WatchService.methods.watch, ({ send }) => () => {
      send({ header, created: true })
      send({ header: { revision: 10 }, events: [event(10)] })
    }),
  )
  await using client = new Client({ endpoints: [server.endpoint] })
  const watch = client.watch('k')
  let batches = 0
  for await (const _ of watch) {
    batches++
    watch.close()
  }
  assert.equal(batches, 1)
  assert.equal(watch.nextRevision, 11)
})

test('the lost signal aborts when the lease no longer exists', async () => {
  await using server = await FakeServer.start(
    streamHandler(
      LeaseService.methods.leaseKeepAlive,
      ({ send }) =>
        ({ id }) =>
          send({ header, id, ttl: 0 }),
    ),
  )
  await using client = new Client({ endpoints: [server.endpoint] })
  const alive = client.leases.keepAlive(5n)
  await alive.done
  assert.ok(isReason('LeaseNotFound')(alive.lost.reason))
  await assert.rejects(client.leases.keepAliveOnce(5n), isReason('LeaseNotFound'))
})

test('a lease whose renewals get no response is lost after its TTL', async () => {
  await using server = await FakeServer.start(
    streamHandler(LeaseService.methods.leaseKeepAlive, ({ send }) => {
      let renewals = 0
      return ({ id }) => {
        if (renewals++ === 0) send({ header, id, ttl: 1 })
      }
    }),
  )
  await using client = new Client({ endpoints: [server.endpoint] })
  const renewed: number[] = []
  const alive = client.leases.keepAlive(5n, { onRenewed: ({ ttlSeconds }) => renewed.push(ttlSeconds) })
  await alive.done
  assert.deepEqual(renewed, [1])
  assert.ok(isReason('LeaseNotFound')(alive.lost.reason))
})

test('a delayed response to a renewal does not extend the lease', async () => {
  await using server = await FakeServer.start(
    streamHandler(LeaseService.methods.leaseKeepAlive, ({ send }) => {
      let renewals = 0
      return ({ id }) => {
        if (renewals++ === 0) setTimeout(() => send({ header, id, ttl: 1 }), 1100)
        else send({ header, id, ttl: 0 })
      }
    }),
  )
  await using client = new Client({ endpoints: [server.endpoint] })
  const alive = client.leases.keepAlive(5n, { ttlSeconds: 600 })
  await alive.done
  assert.match(String(alive.lost.reason.cause), /no response to lease renewals for 1000 ms/)
})

test('closing a keep-alive does not abort the lost signal', async () => {
  await using server = await FakeServer.start(
    streamHandler(
      LeaseService.methods.leaseKeepAlive,
      ({ send }) =>
        ({ id }) =>
          send({ header, id, ttl: 60 }),
    ),
  )
  await using client = new Client({ endpoints: [server.endpoint] })
  const alive = await new Promise<KeepAlive>((resolve) => {
    const started: KeepAlive = client.leases.keepAlive(5n, { onRenewed: () => resolve(started) })
  })
  await alive[Symbol.asyncDispose]()
  assert.equal(alive.lost.aborted, false)
})

test("a keep-alive goes on after the error of etcd's deposed leader", async () => {
  let renewals = 0
  await using server = await FakeServer.start(
    streamHandler(LeaseService.methods.leaseKeepAlive, ({ send, fail }) => ({ id }) => {
      if (++renewals === 1) fail(new RpcError(Code.Unknown, 'not a primary lessor'))
      else send({ header, id, ttl: 60 })
    }),
  )
  await using client = new Client({ endpoints: [server.endpoint] })
  const alive: KeepAlive = client.leases.keepAlive(5n, { onRenewed: () => void alive.close() })
  await alive.done
  assert.deepEqual([renewals, alive.lost.aborted], [2, false])
})

test('a lease with a TTL of 100 days is neither lost nor renewed immediately', async () => {
  let renewals = 0
  await using server = await FakeServer.start(
    streamHandler(LeaseService.methods.leaseKeepAlive, ({ send }) => ({ id }) => {
      renewals++
      send({ header, id, ttl: 100 * 86_400 })
    }),
  )
  await using client = new Client({ endpoints: [server.endpoint] })
  const alive = await new Promise<KeepAlive>((resolve) => {
    const started: KeepAlive = client.leases.keepAlive(5n, { onRenewed: () => resolve(started) })
  })
  // Node runs timers in the order in which they are due.
  await new Promise((resolve) => setTimeout(resolve, 5))
  assert.deepEqual([alive.lost.aborted, renewals], [false, 1])
  await alive.close()
})

function snapshotServer(content: Buffer, digest: Buffer): Promise<FakeServer> {
  const whole = Buffer.concat([content, digest])
  return FakeServer.start(
    streamHandler(MaintenanceService.methods.snapshot, ({ send, end }) => () => {
      // Chunks of 20 bytes split the digest too.
      for (let at = 0; at < whole.length; at += 20) send({ blob: whole.subarray(at, at + 20), version: '3.7.0' })
      end()
    }),
  )
}

test('a snapshot yields the streamed bytes without the digest', async () => {
  const content = Buffer.alloc(512, 'state')
  const digest = createHash('sha256').update(content).digest()
  await using server = await snapshotServer(content, digest)
  await using client = new Client({ endpoints: [server.endpoint] })
  const snapshot = client.maintenance.snapshot()
  const pieces: Buffer[] = []
  for await (const piece of snapshot) pieces.push(piece)
  assert.deepEqual(Buffer.concat(pieces), content)
  assert.deepEqual(snapshot.digest, digest)
  assert.equal(snapshot.version, '3.7.0')
})

test('a snapshot with the wrong digest is reported as damaged', async () => {
  await using server = await snapshotServer(Buffer.alloc(512, 'state'), Buffer.alloc(32))
  await using client = new Client({ endpoints: [server.endpoint] })
  const reading = async () => {
    for await (const _ of client.maintenance.snapshot());
  }
  await assert.rejects(reading(), SnapshotDamaged)
})

/** Invalid arguments that untyped JavaScript could pass, each with the expected error message. */
const wrongArguments: readonly (readonly [what: string, call: (client: Client) => unknown, text: RegExp])[] = [
  [
    'a number as value',
    ({ kv }) => kv.put('port', 8080 as never),
    /a value must be a string or bytes, got number 8080/,
  ],
  ['an object as value', ({ kv }) => kv.put('k', {} as never), /got object: use .*JSON\.stringify/],
  ['no value', ({ kv }) => kv.put('k', undefined as never), /a value must be .* got undefined/],
  ['null as key', ({ kv }) => kv.get(null as never), /a key must be .* got null/],
  ['a value in a transaction', ({ kv }) => kv.txn({ success: [op.put('k', 1 as never)] }), /got number 1/],
  ['a value to compare with', () => compare.value('k', '=', true as never), /got boolean true/],
  ['text as limit', ({ kv }) => kv.get('k', { limit: '5' as never }), /limit must be an integer, got string 5/],
  ['half a revision', ({ kv }) => kv.compact(1.5), /revision must be an integer/],
  ['text as TTL', ({ leases }) => leases.grant('60' as never), /ttlSeconds must be an integer/],
  ['text as lease', ({ kv }) => kv.put('k', 'v', { leaseId: '7' as never }), /a lease id must be a bigint/],
  ['an unknown sort target', ({ kv }) => kv.get('k', { sortBy: 'name' as never }), /cannot sort keys by string name/],
  [
    'a number as endpoint',
    () => new Client({ endpoints: [2379 as never] }),
    /an endpoint must be a string, got number 2379/,
  ],
  ['no endpoints', () => new Client({ endpoints: undefined as never }), /endpoints must be a list of strings/],
  ['a missing endpoint', () => new Client({ endpoints: [undefined as never] }), /an endpoint must be .* got undefined/],
  [
    'a misspelled client option',
    () => new Client({ hosts: 'a:1' } as never),
    /Client has no option hosts \(got string a:1\): use endpoints/,
  ],
  [
    'a misplaced password',
    () => new Client({ endpoints: 'a:1', password: 'x' } as never),
    /no option password \(got string\)/,
  ],
  [
    'credentials without a user',
    () => new Client({ endpoints: 'a:1', credentials: { password: 'x' } as never }),
    /credentials.user must be a string/,
  ],
  [
    'an unknown option',
    (client) => client.put('k', 'v', { ttl: 5 } as never),
    /put has no option ttl \(got number 5\): use leaseId/,
  ],
  ['a range for one key', (client) => client.get('k', { prefix: true } as never), /get has no option prefix/],
  [
    'a string as flag',
    ({ kv }) => kv.delete('k', { prefix: 'true' as never }),
    /prefix must be a boolean, got string true/,
  ],
  [
    'a number as options',
    ({ kv }) => kv.put('k', 'v', 5 as never),
    /options of put must be a plain object, got number 5/,
  ],
  [
    'a string as timeout',
    ({ auth }) => auth.users({ timeoutMs: '5s' as never }),
    /timeoutMs must be a number, got string 5s/,
  ],
  ['an unknown order', ({ kv }) => kv.get('k', { order: 'desc' as never }), /order must be one of .* got string desc/],
  ['an unknown filter', (client) => client.watch('k', { without: 'put' as never }), /without must be one of/],
  ['an unknown operator', () => compare.version('k', '>=' as never, 1), /operator must be one of .* got string >=/],
  ['a string as version', () => compare.version('k', '=', '1' as never), /version must be an integer/],
  ['a misspelled branch', ({ kv }) => kv.txn({ else: [] } as never), /a transaction has no option else/],
  [
    'a plain object as operation',
    ({ kv }) => kv.txn({ success: [{ put: 'k' } as never] }),
    /an entry of success must be built with op/,
  ],
  ['no lease', ({ leases }) => leases.revoke(undefined as never), /a lease id must be .* got undefined/],
  ['a lease beyond 64 bits', ({ leases }) => leases.revoke(2n ** 64n), /at most 64 bits/],
  ['no revision', ({ kv }) => kv.compact(undefined as never), /revision must be an integer, got undefined/],
  ['a string as member', ({ cluster }) => cluster.remove('8e9e' as never), /a member id must be .* got string 8e9e/],
  ['an unknown access', ({ auth }) => auth.grantPermission('r', 'rw' as never, 'k'), /access must be one of/],
  ['no user name', ({ auth }) => auth.deleteUser(undefined as never), /name must be a string/],
  ['half a surrogate pair', (client) => client.put('k', 'a\ud83d'), /lone surrogate at index 1/],
  ['undefined as JSON', (client) => client.putJson('k', undefined), /cannot store undefined/],
  ['NaN in JSON', (client) => client.putJson('k', { port: Number.NaN }), /number NaN as JSON \(property port\)/],
  ['a Map as JSON', (client) => client.putJson('k', new Map()), /cannot store object Map/],
  ['a value as updater', (client) => client.update('k', 'v' as never), /update function must be a function/],
  ['a lock without a function', (client) => client.lock('k', undefined as never), /must be a function/],
  ['no election name', (client) => client.elect(undefined as never, () => {}), /election name must be a string/],
  ['an object to register', (client) => client.register('k', {} as never), /a value must be a string or bytes/],
  ['no cache prefix', (client) => client.cache(undefined as never), /cache prefix must be a string/],
  ['no namespace prefix', (client) => client.namespace(undefined as never), /namespace prefix must be/],
]
for (const [what, call, text] of wrongArguments) {
  test(`invalid arguments are reported before anything is sent: ${what}`, async () => {
    await using client = new Client({ endpoints: ['127.0.0.1:1'] })
    await assert.rejects(
      async () => call(client),
      (error) => error instanceof TypeError && text.test(error.message),
    )
  })
}

test('endpoints can be one comma-separated string, and a lease id can be a number', async () => {
  await using server = await FakeServer.start(
    unaryHandler(put, ({ lease }) => ({ header: { ...header, revision: Number(lease) } })),
  )
  await using client = new Client({ endpoints: ` ${server.endpoint} , ${server.endpoint}` })
  assert.deepEqual(client.endpoints, [server.endpoint])
  assert.equal((await client.kv.put('k', 'v', { leaseId: 7 as never })).header.revision, 7)
})

test('a closed client rejects every call, including a call that has not connected yet', async () => {
  await using server = await FakeServer.start(unaryHandler(put, () => ({ header })))
  const client = new Client({ endpoints: server.endpoint })
  const early = client.put('k', 'v')
  client.close()
  const calls = [
    early,
    client.get('k'),
    client.namespace('n/').put('k', 'v'),
    client.update('k', () => ''),
    client.lock('k', () => {}),
    client.elect('k', () => {}),
    client.register('k', 'v'),
    client.cache('k'),
    client.watch('k')[Symbol.asyncIterator]().next(),
  ]
  const closed = { reason: 'Canceled', message: /this client is closed/ }
  await Promise.all(calls.map((call) => assert.rejects(call, closed)))
})

test('a client that is closed while it dials lets the process exit', async () => {
  const program = `
    import { createServer } from 'node:net'
    import { Client } from ${JSON.stringify(compiledUrl('src/client/index.ts'))}
    const server = createServer((socket) => {
      socket.destroy()
      server.close()
      client.close()
    })
    await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve))
    const client = new Client({ endpoints: '127.0.0.1:' + server.address().port, dialTimeoutMs: 3_600_000 })
    await client.get('k').catch((error) => console.log(error.reason))`
  const args = ['--input-type=module', '--eval', program]
  const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 120_000 })
  assert.equal(stdout, 'Canceled\n')
})

test('a session that is closed during an outage is revoked afterwards, if it has granted its lease', async () => {
  let isDown = true
  const revoked: bigint[] = []
  await using server = await FakeServer.start(
    unaryHandler(LeaseService.methods.leaseGrant, () => ({ header, id: 5n, ttl: 3600 })),
    streamHandler(
      LeaseService.methods.leaseKeepAlive,
      ({ send }) =>
        ({ id }) =>
          send({ header, id, ttl: 3600 }),
    ),
    unaryHandler(LeaseService.methods.leaseRevoke, ({ id }) => {
      if (isDown) throw new RequestError('DeadlineExceeded')
      revoked.push(id)
      return { header }
    }),
  )
  await using client = new Client({ endpoints: server.endpoint, dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 })
  await (await client.session({ leaseId: 6n })).close()
  await (await client.session()).close()
  const countAttempts = () => server.calls.filter((path) => path === LeaseService.methods.leaseRevoke.path).length
  await eventually('a retry fails too', () => countAttempts() > 2)
  isDown = false
  await eventually('a lease is revoked', () => revoked.length > 0)
  assert.deepEqual(revoked, [5n])
})

test('the revocations that wait for the end of an outage let the process exit', async () => {
  await using server = await FakeServer.start(
    unaryHandler(LeaseService.methods.leaseGrant, () => ({ header, id: 5n, ttl: 3600 })),
    streamHandler(
      LeaseService.methods.leaseKeepAlive,
      ({ send }) =>
        ({ id }) =>
          send({ header, id, ttl: 3600 }),
    ),
    unaryHandler(ClusterService.methods.memberList, noLeader),
    unaryHandler(LeaseService.methods.leaseRevoke, () => {
      throw new RequestError('DeadlineExceeded')
    }),
  )
  // The program has other work until its stdin closes, and leaves its clients open.
  const program = `
    import { Client } from ${JSON.stringify(compiledUrl('src/client/index.ts'))}
    for (let i = 0; i < 3; i++) {
      const client = new Client({ endpoints: '${server.endpoint}', dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 })
      await (await client.session()).close()
    }
    process.stdin.resume()`
  const run = promisify(execFile)(process.execPath, ['--input-type=module', '--eval', program], { timeout: 120_000 })
  const countAttempts = () => server.calls.filter((path) => path === LeaseService.methods.leaseRevoke.path).length
  await eventually('the retries have started', () => countAttempts() > 3)
  run.child.stdin?.end()
  await run
})
