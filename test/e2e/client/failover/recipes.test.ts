/** Locks, elections, caches and logins in the rare situations that a failure leaves behind. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import {
  AuthService,
  Client,
  KvService,
  MaintenanceService,
  op,
  SessionExpired,
  WatchService,
} from '../../../../src/client/index.ts'
import { RequestError } from '../../../../src/rules/errors.ts'
import { TestServer } from '../../../../src/testing/index.ts'
import { eventually } from '../../../support/eventually.ts'
import { FakeServer, streamHandler, unaryHandler } from '../../../support/fakes/server.ts'
import { TcpProxy } from '../../../support/peer/proxy.ts'

const patient = { dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 }
const limit = { timeout: 120_000 }
const ttlSeconds = 600

const addressOf = ({ endpoint }: TestServer) => ({ host: '127.0.0.1', port: Number(new URL(endpoint).port) })
const until = (what: string, check: () => boolean | Promise<boolean>) =>
  eventually(what, async () => (await check()) || undefined, 60_000)
const isEmpty = async (client: Client, name: string) => (await client.kv.get(`${name}/`, { prefix: true })).count === 0

/** Starts a server with two clients: a direct one, and a remote one behind a proxy. */
async function start(t: TestContext) {
  const server = await TestServer.start()
  const proxy = await TcpProxy.start(addressOf(server))
  t.after(() => Promise.all([server.stop(), proxy.close()]))
  const remote = server.client({ endpoints: `127.0.0.1:${proxy.port}`, ...patient })
  return { server, proxy, remote, client: server.client(patient) }
}

test('an aborted lock or campaign leaves no key, even if its request is applied long afterwards', limit, async (t) => {
  const { client, remote, proxy } = await start(t)
  const session = await remote.session({ ttlSeconds })
  const attempts = [
    (signal: AbortSignal) => session.mutex('job').lock({ signal }),
    (signal: AbortSignal) => session.election('job').campaign('', { signal }),
  ]
  for (const attempt of attempts) {
    proxy.hold('toTarget')
    await assert.rejects(attempt(AbortSignal.timeout(100)), { name: 'TimeoutError' })
    proxy.restore()
    await remote.get('after the aborted request')
    await until('the key is deleted', () => isEmpty(client, 'job'))
    // This is what a frozen member does with the request when it resumes.
    await client.put(`job/${session.leaseId.toString(16)}`, '', { leaseId: session.leaseId })
    await until('the late key is deleted', () => isEmpty(client, 'job'))
  }
  const lock = await session.mutex('job').lock()
  proxy.hold('toTarget')
  await assert.rejects(session.mutex('job').lock({ signal: AbortSignal.timeout(100) }))
  proxy.restore()
  await remote.put('after the aborted request', '')
  assert.ok((await remote.kv.txn({ compare: [lock.heldComparison()] })).succeeded, 'a lock that is held stays')
})

test('an unlock that fails during an outage is completed afterwards', limit, async (t) => {
  const { server, client, proxy } = await start(t)
  const hasty = server.client({ endpoints: `127.0.0.1:${proxy.port}`, ...patient, dialTimeoutMs: 100 })
  await eventually('a connection', () => hasty.kv.get('key'))
  const lock = await (await hasty.session({ ttlSeconds })).mutex('job').lock()
  proxy.cut()
  await assert.rejects(lock.unlock(), { reason: 'DeadlineExceeded' })
  proxy.restore()
  await until('the key is deleted', () => isEmpty(client, 'job'))
})

test('lock rejects if the lock was lost before the client could notice', limit, async (t) => {
  const { client, remote, proxy } = await start(t)
  const locked = remote.lock(
    'job',
    async () => {
      proxy.hold('toClient')
      await client.kv.delete('job/', { prefix: true })
      setImmediate(() => proxy.restore())
    },
    { ttlSeconds },
  )
  await assert.rejects(locked, SessionExpired)
})

test('keys without a lease under the name of a lock or an election are ignored', limit, async (t) => {
  const { client } = await start(t)
  await client.kv.txn({ success: Array.from({ length: 20 }, (_, i) => op.put(`job/data-${i}`, '')) })
  assert.equal(await client.election('job').leader(), undefined)
  const leaders = client.election('job').observe()
  const observed = leaders.next()
  const first = await client.session({ ttlSeconds })
  const second = await client.session({ ttlSeconds })
  await client.put('job/before', '')
  const leadership = await first.election('job').campaign('first')
  assert.equal(String((await observed).value?.kv.value), 'first')
  await client.put('job/between', '')
  assert.equal(await second.mutex('job').tryLock(), undefined)
  const waiting = second.mutex('job').lock()
  await leadership.resign()
  await (await waiting).unlock()
  assert.notEqual(await first.mutex('job').tryLock(), undefined)
})

for (const [relation, writes] of [
  ['lower', 1],
  ['higher', 20],
] as const) {
  test(
    `a cache reloads and reports when the cluster returns with other data at a ${relation} revision`,
    limit,
    async (t) => {
      const { remote, proxy } = await start(t)
      for (let i = 0; i < 10; i++) await remote.put('config/mode', 'old')
      const errors: string[] = []
      await using cache = await remote.cache('config/', { onError: ({ message }) => errors.push(message) })
      await remote.put('config/mode', 'followed')
      await until('the cache follows', () => cache.get('config/mode') === 'followed')
      await using successor = await TestServer.start()
      for (let i = 0; i < writes; i++) await successor.client(patient).put('config/mode', 'new')
      proxy.retarget(addressOf(successor))
      proxy.breakAll()
      await until('the cache is reloaded', () => cache.get('config/mode') === 'new' && errors.length > 0)
      assert.match(errors.join(), /no longer has the data of revision 12/)
    },
  )
}

test('a watch fails and an observer starts again when the cluster returns with a lower revision', limit, async (t) => {
  const { remote, proxy } = await start(t)
  for (let i = 0; i < 10; i++) await remote.put('key', '')
  const leadership = await (await remote.session({ ttlSeconds })).election('job').campaign('old')
  const leaders = remote.election('job').observe()
  await leaders.next()
  await leadership.proclaim('observed')
  await leaders.next()
  const batches = remote.watch('key', { startRevision: 1 })[Symbol.asyncIterator]()
  await batches.next()
  await using successor = await TestServer.start()
  await (await successor.client(patient).session({ ttlSeconds })).election('job').campaign('new')
  proxy.retarget(addressOf(successor))
  proxy.breakAll()
  await assert.rejects(batches.next(), { name: 'WatchCanceled', reason: 'FutureRevision' })
  assert.equal(String((await leaders.next()).value?.kv.value), 'new')
})

test('calls share one login each time the token expires, and so does an idle watch', limit, async () => {
  let logins = 0
  let validToken = ''
  let watches = 0
  let breakWatch = (): void => {}
  await using server = await FakeServer.start(
    unaryHandler(AuthService.methods.authenticate, () => {
      validToken = `token ${++logins}`
      return { token: validToken }
    }),
    unaryHandler(KvService.methods.range, (_, metadata) => {
      if (metadata.get('token')[0] !== validToken) throw new RequestError('InvalidAuthToken')
      return {}
    }),
    streamHandler(WatchService.methods.watch, ({ send, fail }) => () => {
      breakWatch = () => fail('Stopped')
      if (watches++ % 2 === 0) send({ created: true })
      else send({ created: true, canceled: true, cancelReason: 'etcdserver: invalid auth token' })
    }),
  )
  await using client = new Client({ endpoints: server.endpoint, credentials: { user: 'u', password: 'p' }, ...patient })
  for (let round = 1; round <= 3; round++) {
    await Promise.all(Array.from({ length: 100 }, () => client.get('key')))
    assert.equal(logins, round)
    validToken = 'expired'
  }
  const batches = client.watch('key').wire()
  for (let round = 0; round < 5; round++) {
    await batches.next()
    assert.equal(logins, 3 + round)
    breakWatch()
  }
  await batches.return(undefined)
})

test('each login reads the password again', limit, async () => {
  let password = 'old'
  await using server = await FakeServer.start(
    unaryHandler(AuthService.methods.authenticate, (request) => ({ token: request.password })),
    unaryHandler(KvService.methods.range, (_, metadata) => {
      if (metadata.get('token')[0] !== password) throw new RequestError('InvalidAuthToken')
      return {}
    }),
  )
  const credentials = {
    user: 'shop',
    get password() {
      return password
    },
  }
  await using client = new Client({ endpoints: server.endpoint, credentials, ...patient })
  await client.get('key')
  password = 'new'
  await assert.doesNotReject(client.get('key'))
})

test('call and stream take the exported method definitions', limit, async (t) => {
  const { client } = await start(t)
  assert.notEqual((await client.call(MaintenanceService.methods.status, {})).leader, 0n)
  await client.put('key', 'value')
  for await (const { rangeResponse } of client.stream(KvService.methods.rangeStream, { key: 'key' })) {
    assert.equal(rangeResponse?.count, 1)
  }
  await assert.rejects(client.call('Status' as never, {} as never), /must be a method definition/)
})
