/** Small request/response calls between members, and their failure modes. */
import assert from 'node:assert/strict'
import { EventEmitter, once } from 'node:events'
import { type AddressInfo, createServer as createTcpServer } from 'node:net'
import { test } from 'node:test'
import type { PeerRpc } from '../../src/consensus/peer/handlers.ts'
import { type CallFailure, PeerCallError, PeerClient } from '../../src/consensus/peer/peer-client.ts'
import { realClock } from '../../src/platform/io/clock.ts'
import { RequestError } from '../../src/rules/errors.ts'
import { TcpProxy } from '../support/peer/proxy.ts'
import { closedAfterTest, TestMember } from './transport-harness.ts'

const timeout = 20_000
const soon = { timeoutMs: 10_000 }

const echo: PeerRpc = {
  from: 'members',
  handle: (from, body) => Promise.resolve(Buffer.from(`${from} said ${body.toString()}`)),
}

/** Starts two members. The second serves `rpc`. */
async function startPair(
  rpc: Readonly<Record<string, PeerRpc>>,
  limits: Parameters<typeof TestMember.start>[0]['limits'] = {},
): Promise<[TestMember, TestMember]> {
  const one = await TestMember.start({ id: 1n })
  const two = await TestMember.start({ id: 2n, limits, handlers: { rpc } })
  one.transport.setPeer(2n, [two.url])
  return [one, two]
}

function failsAs(kind: CallFailure, text: RegExp) {
  return (error: unknown): boolean => {
    assert.ok(error instanceof PeerCallError, String(error))
    assert.equal(error.kind, kind, error.message)
    assert.match(error.message, text)
    return true
  }
}

test('calls succeed by id and by URL, singly and concurrently', { timeout }, async () => {
  const [one, two] = await startPair({ echo })
  assert.equal((await one.transport.call(2n, 'echo', Buffer.from('hello'), soon)).toString(), '1 said hello')
  assert.equal((await one.transport.call(two.url, 'echo', Buffer.alloc(0), soon)).toString(), '1 said ')
  const often = Array.from({ length: 50 }, (_, i) =>
    one.transport.call(2n, 'echo', Buffer.from(String(i)), { ...soon, idempotent: true }),
  )
  assert.deepEqual(
    (await Promise.all(often)).map(String),
    often.map((_, i) => `1 said ${i}`),
  )
})

test('a call by id goes to the address that the streams use, if an earlier one is broken', { timeout }, async () => {
  const one = await TestMember.start({ id: 1n })
  const two = await TestMember.start({ id: 2n, handlers: { rpc: { echo } } })
  const other = await TestMember.start({ id: 3n, handlers: { rpc: { echo } } })
  one.transport.setPeer(2n, [other.url, two.url])
  await one.connected(two)
  assert.equal((await one.transport.call(2n, 'echo', Buffer.from('hello'), soon)).toString(), '1 said hello')
})

test('a large request and a large response are delivered', { timeout }, async () => {
  const [one] = await startPair({
    double: { from: 'members', handle: (_, body) => Promise.resolve(Buffer.concat([body, body])) },
  })
  const body = Buffer.alloc(4_000_000, 'x')
  const answer = await one.transport.call(2n, 'double', body, soon)
  assert.equal(answer.length, 8_000_000)
})

test('an expected error keeps its type', { timeout }, async () => {
  const [one] = await startPair({
    renew: { from: 'members', handle: () => Promise.reject(new RequestError('LeaseNotFound')) },
  })
  await assert.rejects(one.transport.call(2n, 'renew', Buffer.alloc(0), soon), (error: unknown) => {
    assert.ok(error instanceof RequestError)
    assert.equal(error.reason, 'LeaseNotFound')
    return true
  })
})

test('an unexpected error keeps its message', { timeout }, async () => {
  const [one, two] = await startPair({
    boom: { from: 'members', handle: () => Promise.reject(new Error('out of cheese')) },
  })
  await assert.rejects(one.transport.call(2n, 'boom', Buffer.alloc(0), soon), failsAs('failed', /500 out of cheese/))
  assert.ok(two.hasLogged('out of cheese'))
})

test('calls are rejected if unknown, too large, too many or from a non-member', { timeout }, async () => {
  const { promise: released, resolve: release } = Promise.withResolvers<void>()
  const wait: PeerRpc = { from: 'members', handle: () => released.then(() => Buffer.alloc(0)) }
  const [one, two] = await startPair({ echo, wait }, { callBytesMax: 1000, callsInFlight: 1 })
  const none = Buffer.alloc(0)
  await assert.rejects(one.transport.call(2n, 'other', none, soon), failsAs('refused', /404 unknown call other/))
  await assert.rejects(one.transport.call(2n, 'toString', none, soon), failsAs('refused', /404/))
  await assert.rejects(one.transport.call(2n, 'echo', Buffer.alloc(1001), soon), failsAs('refused', /413/))
  const waiting = one.transport.call(2n, 'wait', none, soon)
  const second = async (): Promise<void> => {
    for (;;) await one.transport.call(2n, 'echo', none, soon)
  }
  await assert.rejects(second(), failsAs('refused', /503 too many concurrent peer requests/))
  release()
  await waiting
  const stranger = new PeerClient({ clock: realClock })
  await assert.rejects(stranger.call(two.url, 'echo', none, soon), failsAs('refused', /403 only members/))
  stranger.close()
  const other = await TestMember.start({ id: 3n, clusterId: 0xbadn })
  await assert.rejects(other.transport.call(two.url, 'echo', none, soon), failsAs('refused', /412 cluster ID mismatch/))
})

test('large bodies share a memory budget and leave capacity for small ones', { timeout }, async () => {
  const begun = new EventEmitter()
  const released = new EventEmitter()
  const hold: PeerRpc = {
    from: 'members',
    handle: async () => {
      begun.emit('now')
      await once(released, 'now')
      return Buffer.alloc(0)
    },
  }
  const [one] = await startPair({ echo, hold }, { callsBytesMax: 1_000_000 })
  const large = Buffer.alloc(600_000)
  const isHeld = once(begun, 'now')
  const held = one.transport.call(2n, 'hold', large, soon)
  await isHeld
  await assert.rejects(
    one.transport.call(2n, 'echo', large, soon),
    failsAs('refused', /503 .* exceed the memory budget/),
  )
  assert.equal((await one.transport.call(2n, 'echo', Buffer.from('hello'), soon)).toString(), '1 said hello')
  released.emit('now')
  await held
  assert.ok((await one.transport.call(2n, 'echo', large, soon)).length > large.length)
})

test('a non-member may make the calls that are open to anyone', { timeout }, async () => {
  const join: PeerRpc = { from: 'anyone', handle: (from, body) => Promise.resolve(Buffer.from(`${from} ${body}`)) }
  const [, two] = await startPair({ join }, {})
  const stranger = new PeerClient({ clock: realClock })
  assert.equal((await stranger.call(two.url, 'join', Buffer.from('me'), soon)).toString(), '0 me')
  // A claimed member id is ignored if the caller does not know the cluster id.
  const claims = new PeerClient({ clock: realClock, identity: { memberId: 9n, clusterId: 0n, version: '3.7.1' } })
  assert.equal((await claims.call(two.url, 'join', Buffer.from('me'), soon)).toString(), '0 me')
  assert.deepEqual((await stranger.getJson(two.url, '/members', soon)).json, [])
  assert.deepEqual(await stranger.getText(two.url, '/members', soon), { body: '[]', clusterId: 0xc0ffeen })
  stranger.close()
  claims.close()
})

test('calls to a stopped or unknown member fail as unreachable', { timeout }, async () => {
  const [one, two] = await startPair({ echo })
  await two.transport.close()
  const none = Buffer.alloc(0)
  await assert.rejects(one.transport.call(2n, 'echo', none, soon), failsAs('unreachable', /ECONNREFUSED/))
  await assert.rejects(one.transport.call(7n, 'echo', none, soon), failsAs('unreachable', /no address of member 7/))
  await assert.rejects(one.transport.call('nonsense', 'echo', none, soon), failsAs('unreachable', /invalid peer URL/))
})

test('a call times out, and its handler is aborted', { timeout }, async () => {
  const { promise: heard, resolve: aborted } = Promise.withResolvers<void>()
  let handled = false
  const never: PeerRpc = {
    from: 'members',
    handle: (_from, _body, signal) => {
      handled = true
      signal.addEventListener('abort', () => aborted())
      return new Promise(() => undefined)
    },
  }
  const [one] = await startPair({ never })
  // On a busy machine the call may time out before it arrives.
  while (!handled) {
    const call = one.transport.call(2n, 'never', Buffer.alloc(0), { timeoutMs: 50 })
    await assert.rejects(call, failsAs('timeout', /no response within 50 ms/))
  }
  await heard
})

test('a call fails when it is aborted or when this member stops', { timeout }, async () => {
  const never: PeerRpc = { from: 'members', handle: () => new Promise(() => undefined) }
  const [one] = await startPair({ never })
  const stop = new AbortController()
  const given = one.transport.call(2n, 'never', Buffer.alloc(0), { ...soon, signal: stop.signal })
  stop.abort()
  await assert.rejects(given, /canceled/)
  const pending = one.transport.call(2n, 'never', Buffer.alloc(0), soon)
  await one.transport.close()
  await assert.rejects(pending, /this member is stopping/)
})

test('a connection that breaks before the response leaves the outcome unknown', { timeout }, async () => {
  const server = createTcpServer((socket) => socket.once('data', () => socket.destroy()))
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const client = new PeerClient({ clock: realClock })
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  await assert.rejects(client.call(url, 'add', Buffer.alloc(0), soon), failsAs('failed', /socket hang up|ECONNRESET/))
  client.close()
  await new Promise((resolve) => server.close(resolve))
})

test('an idempotent call survives a pooled connection that was closed', { timeout }, async () => {
  const two = await TestMember.start({ id: 2n, handlers: { rpc: { echo } } })
  const proxy = closedAfterTest(await TcpProxy.start({ host: '127.0.0.1', port: two.port }))
  const one = await TestMember.start({ id: 1n })
  const url = `http://127.0.0.1:${proxy.port}`
  const call = (): Promise<Buffer> => one.transport.call(url, 'echo', Buffer.from('hi'), { ...soon, idempotent: true })
  await call()
  assert.equal(proxy.open, 1)
  // The call is written to the pooled connection in the same event loop iteration, before the close can be noticed.
  proxy.breakAll()
  assert.equal((await call()).toString(), '1 said hi')
  assert.equal(proxy.accepted, 2)
})

test('idempotent fetches share a connection', { timeout }, async () => {
  const [one, two] = await startPair({})
  const proxy = closedAfterTest(await TcpProxy.start({ host: '127.0.0.1', port: two.port }))
  for (let i = 0; i < 3; i++)
    await one.transport.getJson(`http://127.0.0.1:${proxy.port}`, '/members', { ...soon, idempotent: true })
  assert.equal(proxy.accepted, 1)
})
