import assert from 'node:assert/strict'
import test from 'node:test'
import { FakeCall, FakeStream, fakeMemberPort, type Overrides } from '../../../../test/support/fakes/api.ts'
import type { LeaseKeepAliveRequest, LeaseKeepAliveResponseInit } from '../../../generated/etcdserverpb/lease.ts'
import { RequestError } from '../../../rules/errors.ts'
import type { CommandRequest, LeasesPort } from '../calls/member-port.ts'
import { leaseHandlers } from './lease.ts'

const header = { clusterId: 12n, memberId: 10n, revision: 7, raftTerm: 3 }

type Method = 'leaseGrant' | 'leaseRevoke' | 'leaseTimeToLive' | 'leaseLeases'

async function ask(method: Method, request: unknown, overrides: Overrides = {}) {
  const backend = fakeMemberPort(overrides)
  const call = new FakeCall()
  const handler = leaseHandlers(backend)[method] as (request: unknown, call: FakeCall) => void
  handler(request, call)
  await call.answered
  return { response: call.response, failure: call.failure, proposed: backend.proposed }
}

const grantRows = [
  { name: 'an ID is generated', request: { id: 0n, ttl: 60 }, want: { id: 0x11n, ttl: 60 } },
  { name: 'a given ID is used', request: { id: 9n, ttl: 60 }, want: { id: 9n, ttl: 60 } },
  { name: 'a negative ID is allowed', request: { id: -9n, ttl: 60 }, want: { id: -9n, ttl: 60 } },
  { name: 'a short TTL is raised to the minimum', request: { id: 9n, ttl: 1 }, want: { id: 9n, ttl: 2 } },
  { name: 'a zero TTL is raised to the minimum', request: { id: 9n, ttl: 0 }, want: { id: 9n, ttl: 2 } },
  { name: 'a negative TTL is raised to the minimum', request: { id: 9n, ttl: -5 }, want: { id: 9n, ttl: 2 } },
  { name: 'the maximum TTL is accepted', request: { id: 9n, ttl: 9e9 }, want: { id: 9n, ttl: 9e9 } },
]
for (const { name, request, want } of grantRows) {
  test(`grant: ${name}`, async () => {
    const { proposed, response } = await ask('leaseGrant', request)
    assert.deepEqual(proposed, [{ case: 'leaseGrant', value: want }])
    assert.deepEqual(response, { header, id: 5n, ttl: 60 }, 'what was applied is what is answered')
  })
}

test('grant: a generated ID that is taken is replaced, and a chosen one is rejected', async () => {
  let lastId = 0n
  const overrides: Overrides = {
    newId: () => ++lastId,
    propose: (request, _call, done) => {
      const command: CommandRequest = request
      const id = command.case === 'leaseGrant' ? command.value.id : assert.fail()
      if (id < 3n) done(new RequestError('LeaseExist'), undefined)
      else done(undefined, { id, ttlSeconds: 60, revision: 7 } as never)
    },
  }
  assert.deepEqual((await ask('leaseGrant', { id: 0n, ttl: 60 }, overrides)).response, { header, id: 3n, ttl: 60 })
  const { failure } = await ask('leaseGrant', { id: 2n, ttl: 60 }, overrides)
  assert.equal(failure?.message, 'etcdserver: lease already exists')
})

test('grant: an excessive TTL is rejected, but a full store or an alarm is reported first', async () => {
  const request = { id: 0n, ttl: 9_000_000_001 }
  const tooLong = await ask('leaseGrant', request)
  assert.equal(tooLong.failure?.message, 'etcdserver: too large lease TTL')
  const full = await ask('leaseGrant', request, { checkQuota: () => Promise.reject(new RequestError('NoSpace')) })
  assert.equal(full.failure?.message, 'etcdserver: mvcc: database space exceeded')
  const corrupt = await ask('leaseGrant', request, { checkAlarms: () => new RequestError('Corrupt') })
  assert.equal(corrupt.failure?.message, 'etcdserver: corrupt cluster')
})

test('revoke: an unknown lease is an error', async () => {
  assert.deepEqual((await ask('leaseRevoke', { id: 5n })).response, { header })
  const { failure } = await ask(
    'leaseRevoke',
    { id: 5n },
    {
      propose: (_request, _call, done) => queueMicrotask(() => done(new RequestError('LeaseNotFound'), undefined)),
    },
  )
  assert.equal(failure?.message, 'etcdserver: requested lease not found')
})

test('time to live: returns keys only on request, and -1 for a missing lease', async () => {
  const timeToLive: LeasesPort['timeToLive'] = async (id) =>
    id === 5n ? { remainingSeconds: 40, grantedSeconds: 60, keys: ['a', 'b'] } : undefined
  const ttl = (id: bigint, keys: boolean) => ask('leaseTimeToLive', { id, keys }, { timeToLive })
  const known = { header, id: 5n, ttl: 40, grantedTtl: 60 }
  assert.deepEqual((await ttl(5n, true)).response, { ...known, keys: ['a', 'b'] })
  assert.deepEqual((await ttl(5n, false)).response, { ...known, keys: [] })
  assert.deepEqual((await ttl(6n, true)).response, { header, id: 6n, ttl: -1 })
})

test("leases are listed in the backend's order", async () => {
  const { response } = await ask('leaseLeases', {}, { ids: async () => [7n, -3n] })
  assert.deepEqual(response, { header, leases: [{ id: 7n }, { id: -3n }] })
})

function keepAlive(overrides: Overrides = {}) {
  const stream = new FakeStream<LeaseKeepAliveRequest, LeaseKeepAliveResponseInit>()
  leaseHandlers(fakeMemberPort(overrides)).leaseKeepAlive(stream)
  return stream
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

test('keep-alive: responses are in request order, with TTL 0 for a missing lease', async () => {
  const stream = keepAlive({ renew: async (id) => ({ ttlSeconds: id === 5n ? 60 : 0 }) })
  for (const id of [5n, 6n, 5n]) stream.send({ id })
  await turn()
  assert.deepEqual(stream.written, [
    { header, id: 5n, ttl: 60 },
    { header, id: 6n, ttl: 0 },
    { header, id: 5n, ttl: 60 },
  ])
  assert.equal(stream.ended, false)
})

test('keep-alive: the header is from before the renewal', async () => {
  let revision = 7
  const backend = fakeMemberPort({
    renew: async () => {
      revision = 8
      return { ttlSeconds: 60 }
    },
  })
  Object.defineProperty(backend, 'revision', { get: () => revision })
  const stream = new FakeStream<LeaseKeepAliveRequest, LeaseKeepAliveResponseInit>()
  leaseHandlers(backend).leaseKeepAlive(stream)
  stream.send({ id: 5n })
  await turn()
  assert.equal(stream.written[0]?.header?.revision, 7)
})

test('keep-alive: a half-closed stream gets all its responses and then closes', async () => {
  const stream = keepAlive()
  stream.send({ id: 5n })
  stream.send({ id: 5n })
  stream.listener?.onHalfClose()
  await stream.over
  assert.equal(stream.written.length, 2)
  assert.equal(stream.failure, undefined)
})

test('keep-alive: an error closes the stream', async () => {
  const stream = keepAlive({ renew: () => Promise.reject(new RequestError('NoLeader')) })
  stream.send({ id: 5n })
  await stream.over
  assert.equal(stream.failure?.message, 'etcdserver: no leader')
})

test('keep-alive: a client that does not read responses gets backpressure', async () => {
  let renewed = 0
  const stream = keepAlive({
    renew: async () => {
      renewed++
      return { ttlSeconds: 60 }
    },
  })
  stream.roomFor = 1
  for (let i = 0; i < 10_000; i++) stream.send({ id: 5n })
  await turn()
  assert.ok(renewed < 1_000, `${renewed}`)
  assert.equal(stream.written.length, 1)
  assert.equal(stream.paused, true)
  stream.drain()
  while (stream.written.length < 10_000) await turn()
  assert.equal(renewed, 10_000)
  assert.equal(stream.paused, false)
})

test('keep-alive: renewals on one stream run concurrently, and only the responses are ordered', async () => {
  const finish = new Map<bigint, () => void>()
  const stream = keepAlive({
    renew: (id) => new Promise((resolve) => finish.set(id, () => resolve({ ttlSeconds: Number(id) }))),
  })
  for (const id of [1n, 2n, 3n]) stream.send({ id })
  assert.deepEqual([...finish.keys()], [1n, 2n, 3n])
  finish.get(3n)?.()
  finish.get(2n)?.()
  await turn()
  assert.equal(stream.written.length, 0)
  finish.get(1n)?.()
  await turn()
  assert.deepEqual(
    stream.written.map(({ ttl }) => ttl),
    [1, 2, 3],
  )
})

test('keep-alive: renewals stay in order when a paused stream resumes', async () => {
  const renewed: bigint[] = []
  const stream = keepAlive({
    renew: async (id) => {
      renewed.push(id)
      return { ttlSeconds: 60 }
    },
  })
  const ids = Array.from({ length: 300 }, (_, i) => BigInt(i + 1))
  for (const id of ids) stream.send({ id })
  while (stream.written.length < ids.length) await turn()
  assert.deepEqual(renewed, ids)
  assert.deepEqual(
    stream.written.map(({ id }) => id),
    ids,
  )
})

test('a long list of keys waits for memory and is then queried again, and a TTL alone does not wait', async () => {
  let keys = ['old'.repeat(100_000)]
  const backend = fakeMemberPort({ timeToLive: async () => ({ remainingSeconds: 1, grantedSeconds: 2, keys }) })
  const { memory } = backend.resources
  const held = memory.reserve({ id: 'other', connection: {} }, 'responses', memory.limitBytes)
  const long = new FakeCall()
  const short = new FakeCall()
  leaseHandlers(backend).leaseTimeToLive({ id: 1n, keys: true }, long)
  leaseHandlers(backend).leaseTimeToLive({ id: 1n, keys: false }, short)
  await short.answered
  assert.equal(memory.waiting, 1)
  keys = ['new']
  held.release()
  await long.answered
  assert.deepEqual([long.response, memory.usedBytes], [{ header, id: 1n, ttl: 1, grantedTtl: 2, keys }, 0])
})
