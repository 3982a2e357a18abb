/** How the client treats slow, congested and dead connections. The members are fakes behind TCP proxies. */
import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { Silence } from '../../../../src/client/health.ts'
import {
  Client,
  type ClientOptions,
  ClusterService,
  KvService,
  LeaseService,
  WatchService,
} from '../../../../src/client/index.ts'
import { Link } from '../../../../src/client/link.ts'
import { ProbeToken, Survey } from '../../../../src/client/probe.ts'
import { resolver } from '../../../../src/platform/io/dns/lookup.ts'
import { RequestError } from '../../../../src/rules/errors.ts'
import { eventually } from '../../../support/eventually.ts'
import { FakeServer, type MethodHandler, streamHandler, unaryHandler } from '../../../support/fakes/server.ts'
import { TcpProxy } from '../../../support/peer/proxy.ts'

const { put, range, rangeStream } = KvService.methods
const { memberAdd, memberList } = ClusterService.methods
const patient = { dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 }
const reads = unaryHandler(range, () => ({}))
const chunk = (bytes: number) => ({ rangeResponse: { kvs: [{ key: 'k', value: Buffer.alloc(bytes) }] } })

async function startMember(t: TestContext, ...handlers: MethodHandler[]) {
  const server = await FakeServer.start(...handlers)
  const address = { host: '127.0.0.1', port: Number(server.endpoint.split(':')[1]) }
  const proxy = await TcpProxy.start(address)
  t.after(() => Promise.all([proxy.close(), server[Symbol.asyncDispose]()]))
  const count = ({ path }: { path: string }): number => server.calls.filter((each) => each === path).length
  return { address, proxy, count, endpoint: `127.0.0.1:${proxy.port}` }
}

/** Returns a client that uses the first endpoint. */
async function connect(t: TestContext, endpoints: string[], options: Partial<ClientOptions> = {}): Promise<Client> {
  const client = new Client({ endpoints: endpoints.slice(0, 1), ...patient, ...options })
  t.after(() => client.close())
  await client.get('connect')
  client.setEndpoints(endpoints)
  return client
}

describe('links', { concurrency: true, timeout: 180_000 }, () => {
  test('a link that delivers data is not left, although its probes get no response', async (t) => {
    const download = streamHandler(rangeStream, ({ send, end }) => () => {
      let remaining = 100
      const timer = setInterval(() => {
        if (remaining-- > 0) return send(chunk(2000))
        clearInterval(timer)
        end()
      }, 50)
    })
    const slow = await startMember(
      t,
      reads,
      download,
      streamHandler(memberList, () => () => {}),
    )
    const other = await startMember(t, reads)
    const client = await connect(t, [slow.endpoint, other.endpoint])
    for await (const _ of client.kv.getStream('k')) assert.equal(client.endpoints[0], slow.endpoint)
    assert.ok(slow.count(memberList) > 1)
  })

  test('a member that delivers events but cannot reach its leader is left', async (t) => {
    const events = streamHandler(WatchService.methods.watch, ({ send }) => () => {
      const timer = setInterval(() => send({ events: [{ kv: { key: 'k', value: Buffer.alloc(2000) } }] }), 50)
      t.after(() => clearInterval(timer))
    })
    const localOnly = streamHandler(memberList, ({ send, end }) => ({ linearizable }) => {
      if (linearizable) return
      send({})
      end()
    })
    const mute = await startMember(t, reads, events, localOnly)
    const other = await startMember(t, reads, events)
    const client = await connect(t, [mute.endpoint, other.endpoint])
    for await (const _ of client.watch('k')) if (other.count(WatchService.methods.watch) > 0) break
  })

  test("a single renewal keeps its stream open, because etcd's gRPC proxy cancels a half-closed stream", async (t) => {
    const renewals: MethodHandler = {
      method: LeaseService.methods.leaseKeepAlive,
      stream(call) {
        call.on('data', () => setTimeout(() => call.writableEnded || call.write({ id: 1n, ttl: 600 }), 200))
        call.on('end', () => call.end())
      },
    }
    const client = await connect(t, [(await startMember(t, reads, renewals)).endpoint])
    assert.equal((await client.leases.keepAliveOnce(1n, { timeoutMs: 60_000 })).ttlSeconds, 600)
  })

  test('a member that holds a connection back keeps its calls, and its write completes', async (t) => {
    const busy = await startMember(
      t,
      reads,
      unaryHandler(put, () => ({})),
      unaryHandler(memberList, () => ({})),
    )
    const other = await startMember(t, reads)
    // Let the spare connection respond first, even if this process is paused.
    other.proxy.latencyMs = 500
    const front = await TcpProxy.start({ host: '127.0.0.1', port: busy.proxy.port })
    t.after(() => front.close())
    // Without a timeout, the client would give a write to a dead member up after 2.5 seconds.
    const client = await connect(t, [`127.0.0.1:${front.port}`, other.endpoint], { requestTimeoutMs: 0 })
    busy.proxy.hold('toTarget')
    front.retarget(busy.address)
    const writing = client.put('k', 'v')
    await client.get('k')
    await eventually('the write has waited for a while', () => busy.count(memberList) > 12 || undefined)
    busy.proxy.restore()
    await writing
    assert.equal(other.count(range), 0)
  })

  test('a write to a silent member is reported and not repeated, and the next write goes elsewhere', async (t) => {
    const writes = unaryHandler(put, () => ({}))
    const silent = await startMember(t, reads, writes)
    const other = await startMember(t, reads, writes)
    const client = await connect(t, [silent.endpoint, other.endpoint], { requestTimeoutMs: 0 })
    silent.proxy.hold('both')
    await assert.rejects(client.put('k', 'v'), /does not respond/)
    assert.equal(other.count(put), 0)
    await client.put('k', 'v')
  })

  test('a pause of this process does not count as silence', async (t) => {
    const link = new Link((await startMember(t, reads)).endpoint, { endpoints: [] })
    const signal = new AbortController().signal
    using survey = new Survey({ token: new ProbeToken(() => undefined), signal, linearizable: true })
    const silence = new Silence(survey, link)
    const polled = survey.next()
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1200)
    await polled
    link.close()
    assert.equal(silence.isTooLong, false)
  })

  test('a write that requires a leader moves to a member that has one, and fails if none has', async (t) => {
    const reject = (): never => {
      throw new RequestError('NoLeader')
    }
    const startLeaderless = () => startMember(t, reads, unaryHandler(put, reject), unaryHandler(memberList, reject))
    const first = await startLeaderless()
    const second = await startLeaderless()
    const client = await connect(t, [first.endpoint, second.endpoint])
    await assert.rejects(client.put('k', 'v', { requireLeader: true }), { reason: 'NoLeader' })
    await client.get('k', { serializable: true })
    const healthy = await startMember(
      t,
      reads,
      unaryHandler(put, () => ({})),
    )
    client.setEndpoints([...client.endpoints, healthy.endpoint])
    await client.get('connect', { endpoint: healthy.endpoint })
    await client.put('k', 'v', { requireLeader: true })
  })

  test('a membership change is not sent again after NoLeader, because it may have reached the leader', async (t) => {
    let changes = 0
    const loseResponse = unaryHandler(memberAdd, () => {
      if (++changes === 1) throw new RequestError('NoLeader')
      return {}
    })
    const members = [await startMember(t, reads, loseResponse), await startMember(t, reads, loseResponse)]
    const endpoints = members.map(({ endpoint }) => endpoint)
    const client = await connect(t, endpoints)
    const added = client.call(memberAdd, { peerUrls: ['http://127.0.0.1:1'] }, { requireLeader: true })
    await assert.rejects(added, { reason: 'NoLeader' })
    assert.equal(changes, 1)
  })

  test('during an election, a voter without a leader is preferred to a learner', async (t) => {
    const reject = (reason: 'NoLeader' | 'NotSupportedForLearner') => (): never => {
      throw new RequestError(reason)
    }
    const asLearner = reject('NotSupportedForLearner')
    const learner = await startMember(t, unaryHandler(range, asLearner), unaryHandler(memberList, asLearner))
    const voter = await startMember(t, reads, unaryHandler(memberList, reject('NoLeader')))
    await using client = new Client({ endpoints: [learner.endpoint, voter.endpoint], ...patient })
    await client.get('connect', { endpoint: voter.endpoint })
    await client.get('k')
  })

  test('a watch leaves an endpoint that is removed', async (t) => {
    const watches = streamHandler(
      WatchService.methods.watch,
      ({ send }) =>
        () =>
          send({ created: true }),
    )
    const removed = await startMember(t, reads, watches)
    const added = await startMember(t, watches)
    const client = await connect(t, [removed.endpoint])
    const batches = client.watch('k').wire()
    await batches.next()
    client.setEndpoints(added.endpoint)
    await batches.next()
    assert.equal(added.count(WatchService.methods.watch), 1)
  })

  test('a renewal without a response is sent again on a new stream', async (t) => {
    let streams = 0
    const renewals = streamHandler(LeaseService.methods.leaseKeepAlive, ({ send }) => {
      const isStuck = streams++ === 0
      return ({ id }) => isStuck || send({ id, ttl: 600 })
    })
    const client = await connect(t, [(await startMember(t, reads, renewals)).endpoint])
    await new Promise((onRenewed) => client.leases.keepAlive(1n, { ttlSeconds: 600, onRenewed }))
  })

  test('a download does not wait for a round trip after each 64 KiB', async (t) => {
    const download = streamHandler(rangeStream, ({ send }) => () => {
      member.proxy.hold('toTarget')
      send(chunk(3 << 20))
    })
    const member = await startMember(t, reads, download)
    const client = await connect(t, [member.endpoint])
    for await (const { kvs } of client.kv.getStream('k')) return assert.equal(kvs[0]?.value.length, 3 << 20)
  })

  test('a connection stays open while it delivers data without responding to pings, and closes when silent', async (t) => {
    const download = streamHandler(rangeStream, ({ send }) => () => {
      member.proxy.hold('toTarget')
      // The first ping is due after ten seconds.
      let remaining = 24
      const timer = setInterval(() => (remaining-- > 0 ? send(chunk(1)) : clearInterval(timer)), 500)
    })
    const member = await startMember(t, reads, download)
    const client = await connect(t, [member.endpoint], { keepAliveTimeoutMs: 100 })
    let chunks = 0
    const reading = async (): Promise<void> => {
      for await (const _ of client.kv.getStream('k')) chunks++
    }
    await assert.rejects(reading(), { code: 14 })
    assert.equal(chunks, 24)
  })

  test('a name with an A and an AAAA record connects although only IPv4 works, and slowly', async (t) => {
    const member = await startMember(t, reads)
    member.proxy.latencyMs = 300
    const addresses = ['127.0.0.1', '::1']
    t.mock.method(resolver, 'addressesToDial', async () => addresses)
    await connect(t, [`dual-stack.test:${member.proxy.port}`])
    addresses.reverse()
    await connect(t, [`dual-stack.test:${member.proxy.port}`])
  })
})
