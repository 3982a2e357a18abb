/** The client's high-level calls against a real member. Outages are simulated by a TCP relay in front of the member. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { after, before, type TestContext, test } from 'node:test'
import { type CacheChange, Client, compare, type Namespace, op, SessionExpired } from '../../../src/client/index.ts'
import { eventually } from '../../support/eventually.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { TcpProxy } from '../../support/peer/proxy.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const timeouts = { dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 }
/** Long enough that no lease expires unless a test revokes it. */
const ttlSeconds = 600
let server: KeelsonProcess
let client: Client

after(async () => {
  client.close()
  await server.kill()
})
const dataDir = testDirectory({ after })
before(async () => {
  server = await KeelsonProcess.start({ dataDir })
  client = new Client({ endpoints: server.endpoint, ...timeouts })
})

/** Returns a second client, whose connection the test can cut and restore. */
async function connectThroughRelay(t: TestContext) {
  const relay = await TcpProxy.start({ host: '127.0.0.1', port: Number(server.endpoint.split(':')[1]) })
  const remote = new Client({ endpoints: `127.0.0.1:${relay.port}`, ...timeouts })
  t.after(() => {
    remote.close()
    return relay.close()
  })
  return { remote, cut: () => relay.cut(), restore: () => relay.restore() }
}

const until = (what: string, check: () => boolean | Promise<boolean>) =>
  eventually(what, async () => (await check()) || undefined)

async function listKeys(namespace: Namespace, prefix: string): Promise<string[]> {
  return (await namespace.kv.get(prefix, { prefix: true })).kvs.map(({ key }) => key.toString())
}

/** Revokes the lease of the first key under the prefix, and returns the revision of the deletion. */
async function expire(prefix: string): Promise<number> {
  const [kv] = (await client.kv.get(prefix, { prefix: true })).kvs
  assert.ok(kv)
  return (await client.leases.revoke(kv.leaseId)).revision
}

async function aborted(signal: AbortSignal): Promise<void> {
  if (!signal.aborted) await once(signal, 'abort')
}

test('get distinguishes a missing key from an empty value, and rejects values that it cannot decode', async () => {
  assert.equal(await client.get('v/a'), undefined)
  assert.equal(await client.getJson('v/a'), undefined)
  await client.put('v/a', '')
  assert.equal(await client.get('v/a'), '')
  await assert.rejects(client.getJson('v/a'), /"v\/a" is not JSON/)
  await client.putJson('v/a', { name: 'é', unset: undefined, at: new Date(0) })
  assert.deepEqual(await client.getJson('v/a'), { name: 'é', at: '1970-01-01T00:00:00.000Z' })
  await client.put('v/a', Buffer.of(0xff))
  await assert.rejects(client.get('v/a'), /"v\/a" is not UTF-8/)
  assert.deepEqual([await client.delete('v/a'), await client.delete('v/a')], [true, false])
})

test('concurrent updates lose no increment', async () => {
  const increment = () => client.update('u/count', (count) => String(Number(count ?? 0) + 1))
  const results = await Promise.all(Array.from({ length: 20 }, increment))
  assert.equal(new Set(results).size, 20)
  assert.equal(await client.get('u/count'), '20')
})

test('update keeps the lease, and writes nothing if the function returns no string', async () => {
  const { id } = await client.leases.grant(ttlSeconds)
  await client.put('u/leased', 'a', { leaseId: id })
  await client.update('u/leased', async (value) => `${value}b`)
  await assert.rejects(
    client.update('u/leased', () => undefined as never),
    /must be a string, got undefined/,
  )
  const [kv] = (await client.kv.get('u/leased')).kvs
  assert.deepEqual([kv?.value.toString(), kv?.leaseId], ['ab', id])
})

test('lock excludes calls of the same client, with increasing fencing tokens, and leaves no lease', async () => {
  const { ids } = await client.leases.list()
  const tokens: number[] = []
  let holders = 0
  const run = (i: number) =>
    client.lock(
      'l/one',
      async ({ fencingToken, heldComparison }) => {
        assert.equal(++holders, 1)
        tokens.push(fencingToken)
        assert.ok((await client.kv.txn({ compare: [heldComparison()] })).succeeded)
        holders--
        return i
      },
      { ttlSeconds },
    )
  assert.deepEqual(await Promise.all([0, 1, 2, 3].map(run)), [0, 1, 2, 3])
  assert.deepEqual(
    tokens,
    [...new Set(tokens)].sort((a, b) => a - b),
  )
  await assert.rejects(
    client.lock('l/one', () => assert.fail('from the function'), { ttlSeconds }),
    /from the function/,
  )
  assert.deepEqual((await client.leases.list()).ids, ids)
})

test('a lost lock aborts the signal, fails its comparison, and rejects the call', async () => {
  let stillHeld: boolean | undefined
  const locked = client.lock(
    'l/lost',
    async ({ signal, heldComparison }) => {
      await expire('l/lost/')
      await aborted(signal)
      stillHeld = (await client.kv.txn({ compare: [heldComparison()] })).succeeded
    },
    { ttlSeconds },
  )
  await assert.rejects(
    locked,
    (error) => error instanceof SessionExpired && /client-calls\.test/.test(`${error.stack}`),
  )
  assert.equal(stillHeld, false)
})

test('an aborted waiter leaves the queue without running', async () => {
  await client.lock(
    'l/wait',
    async () => {
      const stop = new AbortController()
      const waiter = client.lock('l/wait', () => assert.fail('must not run'), { ttlSeconds, signal: stop.signal })
      await until('the waiter is queued', async () => (await listKeys(client, 'l/wait/')).length === 2)
      stop.abort(new Error('no longer needed'))
      await assert.rejects(waiter, /no longer needed/)
      assert.equal((await listKeys(client, 'l/wait/')).length, 1)
    },
    { ttlSeconds },
  )
})

test('a session that is cut off before its first renewal is lost after its TTL', async (t) => {
  const { remote, cut } = await connectThroughRelay(t)
  const session = await remote.session({ ttlSeconds: 1 })
  cut()
  await aborted(session.lost)
})

test('elect publishes its value, and campaigns again after losing the leadership', async () => {
  let terms = 0
  const result = await client.elect(
    'e/cron',
    async ({ signal }) => {
      if (++terms === 2) return (await client.election('e/cron').leader())?.kv.value.toString()
      await expire('e/cron/')
      await aborted(signal)
      throw signal.reason
    },
    { ttlSeconds, value: 'me' },
  )
  assert.equal(result, 'me')
  assert.equal(await client.election('e/cron').leader(), undefined)
})

test('a registered key returns after a deletion and after an outage, until it is closed', async (t) => {
  const { remote, cut, restore } = await connectThroughRelay(t)
  const registered = () => until('the key is registered', async () => (await client.get('r/a')) === 'here')
  const registration = await remote.register('r/a', 'here', { ttlSeconds })
  assert.equal(await client.delete('r/a'), true)
  await registered()
  cut()
  await expire('r/a')
  await client.kv.compact((await client.put('r/other', '')).header.revision)
  restore()
  await registered()
  await registration.close()
  assert.equal(await client.get('r/a'), undefined)
})

test('a cache follows changes, and reloads after a compaction', async (t) => {
  const { remote, cut, restore } = await connectThroughRelay(t)
  await client.kv.txn({ success: ['c/kept', 'c/changed', 'c/deleted', 'c0'].map((key) => op.put(key, '1')) })
  const changes: CacheChange[] = []
  await using cache = await remote.cache('c/', { onChange: (change) => changes.push(change) })
  assert.equal(cache.size, 3)
  assert.throws(() => cache.get('kept'), /must start with the cache's prefix "c\/"/)
  const { header } = await client.put('c/new', '2')
  await until('the put arrives', () => cache.revision >= header.revision)
  assert.equal(cache.getJson('c/new'), 2)

  cut()
  await client.delete('c/deleted')
  await client.kv.compact((await client.put('c/changed', '3')).header.revision)
  assert.equal(cache.get('c/changed'), '1')
  restore()
  await until('the cache is reloaded', () => !cache.has('c/deleted'))
  await client.delete('c/new')
  await until('the watch resumes', () => !cache.has('c/new'))
  assert.deepEqual(Object.fromEntries(cache), { 'c/changed': '3', 'c/kept': '1' })
  assert.deepEqual(changes, [
    { key: 'c/new', value: '2', previous: undefined },
    { key: 'c/deleted', value: undefined, previous: '1' },
    { key: 'c/changed', value: '3', previous: '1' },
    { key: 'c/new', value: undefined, previous: '2' },
  ])
})

test('a slow onChange applies the latest value last, and does not delay the cache', async () => {
  const slow = Promise.withResolvers<void>()
  const applied: unknown[] = []
  await using cache = await client.cache('s/', {
    onChange: async ({ value }) => {
      if (value === 'old') await slow.promise
      applied.push(value)
    },
  })
  for (const value of ['old', 'new']) await client.put('s/mode', value)
  await until('the cache has the new value', () => cache.get('s/mode') === 'new')
  slow.resolve()
  await until('both values are applied', () => applied.length === 2)
  assert.deepEqual(applied, ['old', 'new'])
})

test('an exception in onChange is reported and does not stop the cache', async () => {
  const errors: string[] = []
  await using cache = await client.cache('x/', {
    onChange: ({ key }) => assert.fail(key),
    onError: ({ message }) => errors.push(message),
  })
  for (const key of ['x/1', 'x/2']) await client.put(key, '')
  await until('both errors are reported', () => errors.length === 2)
  assert.deepEqual([...cache.keys()], errors)
})

test('closing the client stops its watches, sessions and caches', async () => {
  const other = new Client({ endpoints: server.endpoint, ...timeouts })
  const cache = await other.cache('z/')
  const session = await other.session({ ttlSeconds })
  const watch = other.watch('z/').wire()
  await watch.next()
  other.close()
  await assert.rejects(watch.next(), /this client is closed/)
  await aborted(session.lost)
  assert.throws(() => cache.size, /is closed/)
})

test('a namespace adds and removes its prefix in every call, and cannot reach other keys', async () => {
  const inner = client.namespace('n/').namespace('é/')
  const { id } = await client.leases.grant(ttlSeconds)
  const { header } = await client.put('n/ê', 'outside', { leaseId: id })
  await inner.put('a', '1', { leaseId: id })
  assert.equal((await inner.put('a', '2', { prevKv: true, leaseId: id })).prevKv?.key.toString(), 'a')
  const { results } = await inner.kv.txn({
    compare: [compare.value('a', '=', '2')],
    success: [op.put('b', '3'), op.txn({ success: [op.get('a', { fromKey: true })] })],
  })
  const nested = results[1]?.kind === 'txn' ? results[1].results[0] : undefined
  assert.deepEqual(nested?.kind === 'get' && nested.kvs.map(({ key }) => key.toString()), ['a', 'b'])
  assert.deepEqual((await inner.leases.timeToLive(id, { keys: true })).keys.map(String), ['a'])
  for await (const { kvs } of inner.kv.getStream('b')) assert.equal(kvs[0]?.key.toString(), 'b')
  for await (const { events } of inner.watch('', { prefix: true, startRevision: header.revision })) {
    assert.equal(events[0]?.kv.key.toString(), 'a')
    break
  }
  assert.equal((await inner.lock('lock', () => listKeys(client, 'n/é/lock/'), { ttlSeconds })).length, 1)
  await assert.rejects(inner.put('', 'v'), /key is not provided/)
  const { prevKvs } = await inner.kv.delete('', { prefix: true, prevKv: true })
  assert.deepEqual(
    prevKvs.map(({ key }) => key.toString()),
    ['a', 'b'],
  )
  assert.deepEqual(await listKeys(client, 'n/'), ['n/ê'])
})

test('pages are read at one revision', async () => {
  const namespace = client.namespace('p/')
  await namespace.kv.txn({ success: ['a', 'b', 'c'].map((key) => op.put(key, '')) })
  const pages: string[][] = []
  for await (const { kvs } of namespace.kv.pages('', { pageSize: 2 })) {
    pages.push(kvs.map(({ key }) => key.toString()))
    await namespace.put('d', '')
  }
  assert.deepEqual(pages, [['a', 'b'], ['c']])
})
