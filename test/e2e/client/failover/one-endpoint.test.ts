/** A client with one endpoint, which may be a load balancer. The members are fakes. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { constants, createServer, type Http2Session } from 'node:http2'
import type { AddressInfo } from 'node:net'
import { describe, type TestContext, test } from 'node:test'
import {
  Client,
  type ClientOptions,
  ClusterService,
  KvService,
  LeaseService,
  WatchService,
} from '../../../../src/client/index.ts'
import { Transport } from '../../../../src/client/transport.ts'
import { GrpcNetwork } from '../../../../src/operations/follower/grpc-network.ts'
import { resolver } from '../../../../src/platform/io/dns/lookup.ts'
import { type Reason, RequestError } from '../../../../src/rules/errors.ts'
import { eventually } from '../../../support/eventually.ts'
import { FakeServer, type MethodHandler, streamHandler, unaryHandler } from '../../../support/fakes/server.ts'
import { TcpProxy } from '../../../support/peer/proxy.ts'

const { put, range, rangeStream } = KvService.methods
const { memberList } = ClusterService.methods
const patient = { dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 }
const limit = { timeout: 120_000 }
const reads = unaryHandler(range, () => ({}))
const writes = unaryHandler(put, () => ({}))
const probes = (memberId: bigint) => unaryHandler(memberList, () => ({ header: { memberId } }))
const reject = (reason: Reason) => (): never => {
  throw new RequestError(reason)
}

async function startMember(t: TestContext, ...handlers: MethodHandler[]) {
  const server = await FakeServer.start(...handlers)
  t.after(() => server[Symbol.asyncDispose]())
  return { host: '127.0.0.1', port: Number(server.endpoint.split(':')[1]) }
}

async function start(t: TestContext, handlers: MethodHandler[], options: Partial<ClientOptions> = {}) {
  const balancer = await TcpProxy.start(await startMember(t, ...handlers))
  const client = new Client({ endpoints: `127.0.0.1:${balancer.port}`, ...patient, ...options })
  t.after(() => {
    client.close()
    return balancer.close()
  })
  return { balancer, client }
}

describe('one endpoint', { concurrency: true, ...limit }, () => {
  const faults = {
    'has no leader': [unaryHandler(range, reject('NoLeader')), unaryHandler(memberList, reject('NoLeader'))],
    'does not respond': [streamHandler(range, () => () => {}), streamHandler(memberList, () => () => {})],
    'passes its probes but fails calls': [unaryHandler(range, reject('StateDamaged')), probes(1n)],
  }
  for (const [fault, handlers] of Object.entries(faults)) {
    test(`a member that ${fault} is left, even if the load balancer first selects it again`, async (t) => {
      const { balancer, client } = await start(t, handlers)
      const reading = client.get('k')
      await eventually('a second connection is opened', () => balancer.accepted > 1 || undefined)
      balancer.retarget(await startMember(t, reads, probes(2n)))
      await reading
      await eventually('the other connections are closed', () => balancer.open === 1 || undefined)
    })
  }

  const skip = process.platform !== 'linux' && 'needs several loopback addresses'
  test('a client and a follower find the healthy member among the addresses of one name', { skip }, async (t) => {
    const members = [faults['has no leader'], faults['has no leader'], [reads, probes(3n)]]
    const hosts = members.map((_, i) => `127.0.0.${i + 2}`)
    let port = 0
    for (const [i, handlers] of members.entries()) {
      const proxy = await TcpProxy.start(await startMember(t, ...handlers), port, hosts[i])
      t.after(() => proxy.close())
      port = proxy.port
    }
    t.mock.method(resolver, 'addressesToDial', async () => hosts)
    const endpoint = `store.test:${port}`
    await using client = new Client({ endpoints: endpoint, ...patient })
    const network = new GrpcNetwork({ readOptions: () => patient })
    const follow = async () => {
      const connection = await network.connect(endpoint)
      t.after(() => connection.close())
      connection.monitor(() => [])
      const read = () => connection.call(range, { key: 'k' }, { timeoutMs: 60_000, idempotent: true })
      return (
        (await eventually('the member responds or is left', () => (connection.isReady ? read() : null))) ?? undefined
      )
    }
    await Promise.all([client.get('k'), eventually('the follower reads', follow)])
  })

  test('a first connection to a frozen member is replaced', async (t) => {
    const { balancer, client } = await start(t, [reads], { dialTimeoutMs: 500 })
    let frozenPort: number | undefined
    balancer.hold('both', (_, port) => {
      frozenPort ??= port
      return port === frozenPort
    })
    await eventually('a read succeeds', () => client.kv.get('k'))
  })

  test('a write that a member cannot audit is retried on another', async (t) => {
    const { balancer, client } = await start(t, [reads, probes(1n), unaryHandler(put, reject('AuditUnavailable'))])
    await client.get('connect')
    balancer.retarget(await startMember(t, writes, probes(2n)))
    await client.put('k', 'v')
  })

  test('a download is retried until its first message', async (t) => {
    let attempts = 0
    const download = streamHandler(
      rangeStream,
      ({ fail, end }) =>
        () =>
          ++attempts === 1 ? fail('Stopped') : end(),
    )
    const { client } = await start(t, [download])
    await client.stream(rangeStream, { key: 'k' }).next()
    assert.equal(attempts, 2)
  })

  test('a quiet watch resumes from a current revision, and yields only the notifications that were requested', async (t) => {
    let startRevision = 0
    const watches = streamHandler(WatchService.methods.watch, ({ send }) => ({ requestUnion }) => {
      if (requestUnion?.case !== 'createRequest') return send({ header: { revision: startRevision + 50 }, watchId: -1 })
      startRevision = requestUnion.value.startRevision
      send({ header: { revision: startRevision }, created: true })
    })
    const { balancer, client } = await start(t, [watches])
    const watch = client.watch('k')
    const first = watch[Symbol.asyncIterator]().next()
    await eventually('the watch advances', () => watch.nextRevision > 50 || undefined)
    balancer.breakAll()
    await eventually('the watch resumes', () => startRevision > 50 || undefined)
    watch.requestProgress()
    assert.ok((await first).value?.header.revision > 100)
  })

  test('a watch resumes after its last event, even if a progress notification overtook that event', async (t) => {
    const watches = streamHandler(WatchService.methods.watch, ({ send }) => ({ requestUnion }) => {
      if (requestUnion?.case !== 'createRequest') return
      const header = { revision: 50 }
      send({ header, created: true })
      send({ header, watchId: -1 })
      send({ header, events: [{ kv: { key: 'k', modRevision: requestUnion.value.startRevision } }] })
    })
    const { balancer, client } = await start(t, [watches])
    const revisions: number[] = []
    for await (const { events } of client.watch('k', { startRevision: 10 })) {
      if (events[0] === undefined) continue
      if (revisions.push(events[0].kv.modRevision) === 2) break
      balancer.breakAll()
    }
    assert.deepEqual(revisions, [10, 11])
  })

  const silentLeases = [
    unaryHandler(LeaseService.methods.leaseGrant, ({ ttl }) => ({ id: 7n, ttl })),
    streamHandler(LeaseService.methods.leaseKeepAlive, () => () => {}),
  ]

  test('a lease that is never renewed is lost after its granted TTL', async (t) => {
    const { leases } = (await start(t, silentLeases)).client
    const alive = leases.keepAlive((await leases.grant(1)).id)
    await alive.done
    assert.match(alive.lost.reason.cause.message, /lease renewals for 1000 ms/)
  })

  test('a lease with an unknown TTL is lost when its first renewal times out', async (t) => {
    const { client } = await start(t, silentLeases, { dialTimeoutMs: 100, requestTimeoutMs: 200 })
    const alive = client.leases.keepAlive(7n)
    await alive.done
    assert.match(alive.lost.reason.cause.message, /first lease renewal for 300 ms/)
  })
})

test('a blocked event loop does not use up the dial timeout', limit, async (t) => {
  const { client } = await start(t, [writes], { dialTimeoutMs: 3000 })
  const writing = client.put('k', 'v')
  await new Promise(setImmediate)
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3100)
  await writing
})

test('a connection may stay silent for longer once the server has asked for fewer pings', limit, async (t) => {
  const sessions: Http2Session[] = []
  const server = createServer().on('session', (session) => sessions.push(session.on('error', () => session.destroy())))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.mock.timers.enable({ apis: ['setInterval'] })
  const endpoints = `127.0.0.1:${(server.address() as AddressInfo).port}`
  const transport = new Transport({ endpoints, keepAliveIdle: true, ...patient }, { failsOver: false })
  t.after(() => {
    transport.close()
    for (const session of sessions) session.destroy()
    server.close()
  })
  const link = await transport.connect()
  sessions[0]?.goaway(constants.NGHTTP2_ENHANCE_YOUR_CALM, 0, Buffer.from('too_many_pings'))
  await eventually('the connection is closed', () => !link.isReady || undefined)
  await transport.connect()
  const passSeconds = (seconds: number): void => {
    for (let second = 0; second < seconds; second++) t.mock.timers.tick(1000)
  }
  passSeconds(25)
  assert.equal(await new Promise((resolve) => sessions[1]?.ping(resolve)), null)
  passSeconds(30)
  await eventually('the silent connection is closed', () => !link.isReady || undefined)
})
