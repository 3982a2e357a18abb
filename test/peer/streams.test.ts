/** Peer messages over real sockets: ordering, stream independence, loss and reconnection. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { MessageCodec } from '../../src/consensus/peer/handlers.ts'
import { peerLimitsDefault } from '../../src/consensus/peer/peer-limits.ts'
import { eventually } from '../support/eventually.ts'
import { TcpProxy } from '../support/peer/proxy.ts'
import { SimulatedClock } from '../support/simulated/clock.ts'
import { temporaryDirectory } from '../support/temporary-directory.ts'
import { closedAfterTest, startMembers, TestMember, textCodec } from './transport-harness.ts'

const timeout = 20_000
const isLog = (head: string): boolean => head.includes('kind=log')

/** Starts two members. Traffic from the first to the second goes through a proxy. */
async function startBehindProxy(
  options: (id: bigint) => Partial<Parameters<typeof TestMember.start>[0]> = () => ({}),
): Promise<{ one: TestMember; two: TestMember; proxy: TcpProxy }> {
  const one = await TestMember.start({ id: 1n, ...options(1n) })
  const two = await TestMember.start({ id: 2n, ...options(2n) })
  const proxy = closedAfterTest(await TcpProxy.start({ host: '127.0.0.1', port: two.port }))
  one.transport.setPeer(2n, [`http://127.0.0.1:${proxy.port}`])
  two.transport.setPeer(1n, [one.url])
  await Promise.all([one.connected(two), two.connected(one)])
  return { one, two, proxy }
}

test('messages on one stream arrive once, in order and with the correct sender', { timeout }, async () => {
  const [one, two, three] = (await startMembers(3)) as [TestMember, TestMember, TestMember]
  const texts = Array.from({ length: 2000 }, (_, i) => `${i} ${'x'.repeat(i % 700)}`)
  for (const text of texts) assert.ok(one.transport.send(2n, text, false))
  for (const text of texts) assert.ok(three.transport.send(2n, text, false))
  await two.until(() => two.received.length === 2 * texts.length)
  for (const from of [1n, 3n]) {
    const got = two.received.filter((each) => each.from === from).map(({ text }) => text)
    assert.deepEqual(got, texts)
  }
  assert.equal(one.stats(2n).sentBytes, two.stats(1n).receivedBytes - pingBytesOf(two, 1n))
})

/** Received bytes that are not messages are pings. */
function pingBytesOf(member: TestMember, from: bigint): number {
  const messages = member.received.filter((each) => each.from === from)
  const bytes = messages.reduce((sum, { text }) => sum + 9 + Buffer.byteLength(text), 0)
  return member.stats(from).receivedBytes - bytes
}

test('a message larger than the socket buffers arrives intact', { timeout }, async () => {
  const [one, two] = (await startMembers(2)) as [TestMember, TestMember]
  const text = 'keelson'.repeat(3_000_000)
  assert.ok(one.transport.send(2n, text, false))
  assert.ok(one.transport.send(2n, 'after', false))
  await two.until(() => two.received.length === 2)
  assert.ok(two.received[0]?.text === text)
})

test('a large message is encoded only when it is sent, and never if the queue is full', { timeout }, async () => {
  let made = 0
  const codec: MessageCodec<string> = {
    ...textCodec,
    encode(text, headroom) {
      made++
      return textCodec.encode(text, headroom)
    },
  }
  const one = await TestMember.start({ id: 1n, codec, limits: { logQueueBytes: 8 << 20 } })
  const two = await TestMember.start({ id: 2n })
  one.transport.setPeer(2n, [two.url])
  two.transport.setPeer(1n, [one.url])
  await Promise.all([one.connected(two), two.connected(one)])
  const text = 'keelson '.repeat(1 << 19)
  const taken = Array.from({ length: 20 }, () => one.transport.send(2n, text, false))
  assert.deepEqual([taken.filter(Boolean).length, made], [2, 0])
  await two.until(() => two.received.length === 2)
  assert.equal(made, 2)
})

test('a message that takes longer than the silence timeout arrives as long as it makes progress', {
  timeout,
}, async () => {
  const clock = new SimulatedClock()
  const one = await TestMember.start({ id: 1n, clock, limits: peerLimitsDefault, advertise: [] })
  // Avoid TCP: on loopback its buffers may grow to hold the whole message, and the sender would then see no progress.
  await using folder = await temporaryDirectory()
  // The receiver's clock is frozen, so like early 0.1 builds it reports no progress.
  const two = await TestMember.start({ id: 2n, clock: new SimulatedClock(), listen: `unix://${folder.path}/peer` })
  one.transport.setPeer(2n, [two.url])
  clock.advance(1)
  await one.connected(two)
  const text = 'keelson '.repeat(4 << 20)
  one.transport.send(2n, text, false)
  // One second per 2 MiB, sixteen in total.
  let seconds = 0
  while (two.received.length === 0 && !one.hasLogged('lost TCP streaming connection')) {
    await new Promise((resolve) => setImmediate(resolve))
    for (; seconds < two.stats(1n).receivedBytes >> 21; seconds++) clock.advance(1000)
  }
  assert.ok(two.received[0]?.text === text, one.lines.at(-1))
  assert.ok(seconds * 1000 > 2 * peerLimitsDefault.silenceMs)
})

// Found by the whole-member simulation: seed 2803341 at 2e3ffdf.
test('a stream that accepts all data but responds to no ping is closed', { timeout: 6 * timeout }, async () => {
  const clock = new SimulatedClock()
  const one = await TestMember.start({ id: 1n, clock, limits: peerLimitsDefault, advertise: [] })
  const two = await TestMember.start({ id: 2n, clock: new SimulatedClock() })
  const proxy = closedAfterTest(await TcpProxy.start({ host: '127.0.0.1', port: two.port }))
  one.transport.setPeer(2n, [`http://127.0.0.1:${proxy.port}`])
  clock.advance(1)
  await one.connected(two)
  proxy.hold('toClient', isLog)
  const isLost = (): boolean => one.unreachable.length > 0
  for (let seconds = 0; !isLost(); seconds++) {
    assert.ok(seconds < 20, 'the stream is still open')
    // More than the kernel takes at once, so that the socket emits `drain`.
    one.transport.send(2n, 'x'.repeat(8 << 20), false)
    await two.until(() => two.received.length > seconds || isLost())
    clock.advance(1000)
  }
})

test('a stalled log stream does not block control messages', { timeout }, async () => {
  const { one, two, proxy } = await startBehindProxy()
  proxy.hold('toTarget', isLog)
  const megabyte = 'x'.repeat(1024 * 1024)
  for (let i = 0; i < 20; i++) one.transport.send(2n, megabyte, false)
  one.transport.send(2n, 'heartbeat', true)
  await two.until(() => two.texts().includes('heartbeat'))
  assert.deepEqual(two.texts(), ['heartbeat'])
  proxy.restore()
  await two.until(() => two.received.length === 21)
})

test('a stalled receiver uses bounded memory, and the leader is notified of dropped messages', {
  timeout,
}, async () => {
  const queue = { logQueueBytes: 4 * 1024 * 1024, logQueueMessages: 64, socketBytes: 1024 * 1024 }
  const { one, two, proxy } = await startBehindProxy(() => ({ limits: queue }))
  proxy.hold('toTarget', isLog)
  const chunk = 'x'.repeat(256 * 1024)
  let dropped = 0
  for (let i = 0; i < 200; i++) {
    if (!one.transport.send(2n, chunk, false)) dropped++
    await new Promise((resolve) => setImmediate(resolve))
  }
  await one.until(() => one.unreachable.length > 0)
  assert.ok(dropped > 100, `${dropped} of 200 were dropped`)
  assert.ok(one.stats(2n).queuedLogBytes <= queue.logQueueBytes)
  assert.equal(one.stats(2n).droppedMessages, dropped)
  const warnings = one.lines.filter((line) => line.includes('since sending buffer is full')).length
  assert.ok(warnings > 0 && warnings < dropped, `${warnings} warnings`)
  assert.ok(one.unreachable.every((id) => id === 2n))
  proxy.restore()
  await two.until(() => two.received.length === 200 - dropped)
})

test('after a broken connection both streams reconnect, and the loss is reported', { timeout }, async () => {
  const { one, two, proxy } = await startBehindProxy()
  const since = one.transport.activeSinceMs(2n)
  proxy.breakAll()
  await one.until(() => one.unreachable.length > 0)
  await one.until(() => (one.transport.activeSinceMs(2n) ?? -1) > (since ?? 0))
  one.transport.send(2n, 'again', false)
  await two.until(() => two.texts().includes('again'))
  assert.equal(one.stats(2n).disconnects, 1)
  assert.ok(one.hasLogged('peer became inactive'))
})

test('a peer whose process exited is reported once, but one whose connections only break is not', {
  timeout,
}, async () => {
  const { one, proxy } = await startBehindProxy()
  const since = one.transport.activeSinceMs(2n)
  proxy.breakAll()
  await one.until(() => (one.transport.activeSinceMs(2n) ?? -1) > (since ?? 0))
  assert.deepEqual(one.gone, [])
  const failures = one.stats(2n).sendFailures
  await proxy.close()
  // Further failed attempts do not report it again.
  await one.until(() => one.stats(2n).sendFailures > failures + 8)
  assert.deepEqual(one.gone, [2n])
})

test('a peer with two addresses is reachable as long as one works', { timeout }, async () => {
  const { one, two, proxy } = await startBehindProxy()
  const since = one.transport.activeSinceMs(2n)
  one.transport.setPeer(2n, [`http://127.0.0.1:${proxy.port}`, two.url])
  await one.until(() => (one.transport.activeSinceMs(2n) ?? -1) > (since ?? 0))
  await proxy.close()
  await one.until(() => one.transport.activeSinceMs(2n) !== undefined && one.hasLogged('ECONNREFUSED'))
  assert.deepEqual(one.gone, [])
  await two.transport.close()
  await one.until(() => one.gone.length > 0)
  assert.deepEqual(one.gone, [2n])
})

test('a peer that restarts on the same port is reconnected', { timeout }, async () => {
  const [one, two] = (await startMembers(2)) as [TestMember, TestMember]
  await two.transport.close()
  await one.until(() => one.transport.activeSinceMs(2n) === undefined)
  const again = await TestMember.start({ id: 2n, listen: two.url })
  again.transport.setPeer(1n, [one.url])
  await Promise.all([one.connected(again), again.connected(one)])
  one.transport.send(2n, 'welcome back', true)
  await again.until(() => again.texts().includes('welcome back'))
})

test('messages sent shortly before a peer starts are delivered, but stale ones are dropped', {
  timeout,
}, async () => {
  const one = await TestMember.start({ id: 1n, limits: { staleMs: 400, backOffMaxMs: 5 } })
  const reserved = await TestMember.start({ id: 2n })
  await reserved.transport.close()
  one.transport.setPeer(2n, [reserved.url])
  one.transport.send(2n, 'old vote', true)
  await one.until(() => one.stats(2n).droppedMessages === 1 && one.stats(2n).queuedMessages === 0)
  one.transport.send(2n, 'new vote', true)
  const two = await TestMember.start({ id: 2n, listen: reserved.url })
  await two.until(() => two.received.length > 0)
  assert.deepEqual(two.texts(), ['new vote'])
})

test('a member that dials before it listens is reached without a long backoff', { timeout }, async () => {
  const clock = new SimulatedClock()
  const one = await TestMember.start({ id: 1n, clock, limits: { backOffMaxMs: 1000 } })
  const reserved = await TestMember.start({ id: 2n })
  await reserved.transport.close()
  one.transport.setPeer(2n, [reserved.url])
  await eventually('the backoff reaches its limit', () => {
    if (one.stats(2n).sendFailures >= 24) return true
    clock.advance(1000)
    return undefined
  })
  const failures = one.stats(2n).sendFailures
  const two = await TestMember.start({ id: 2n })
  two.transport.setPeer(1n, [one.url])
  await two.connected(one)
  await one.until(() => one.stats(2n).sendFailures >= failures + 2)
  closedAfterTest(await TcpProxy.start({ host: '127.0.0.1', port: two.port }, reserved.port))
  const untilMs = clock.monotonicMs() + 100
  await eventually('the second member is reached', () => {
    if (clock.monotonicMs() < untilMs) clock.advance(10)
    return one.transport.activeSinceMs(2n)
  })
})

for (const direction of ['toTarget', 'toClient'] as const) {
  test(`silence ${direction} makes a peer inactive, and it recovers when the silence ends`, { timeout }, async () => {
    const { one, two, proxy } = await startBehindProxy(() => ({ limits: { silenceMs: 500, connectMs: 200 } }))
    proxy.hold(direction)
    await one.until(() => one.transport.activeSinceMs(2n) === undefined)
    assert.ok(one.hasLogged('no data received for 500 ms') || two.hasLogged('no data received for 500 ms'))
    proxy.restore()
    await one.connected(two)
    one.transport.send(2n, 'hello', true)
    await two.until(() => two.texts().includes('hello'))
  })
}

test('probes measure the round trip', { timeout }, async () => {
  const { one, proxy } = await startBehindProxy()
  proxy.delayMs = 30
  one.roundTrips.length = 0
  await one.until(() => one.roundTrips.some((seconds) => seconds >= 0.06))
  assert.ok(one.roundTrips.every((seconds) => seconds < 5))
  proxy.delayMs = 0
})

test('a member can reply to a peer that connected first, before its address is configured', { timeout }, async () => {
  const one = await TestMember.start({ id: 1n })
  const two = await TestMember.start({ id: 2n })
  one.transport.setPeer(2n, [two.url])
  await one.connected(two)
  await two.connected(one)
  assert.ok(two.transport.send(1n, 'answer', true))
  await one.until(() => one.texts().includes('answer'))
})

test("a peer's new addresses are used immediately", { timeout }, async () => {
  const { one, two } = await startBehindProxy()
  const other = closedAfterTest(await TcpProxy.start({ host: '127.0.0.1', port: two.port }))
  one.transport.setPeer(2n, [`http://127.0.0.1:${other.port}`])
  await one.until(() => one.transport.activeSinceMs(2n) !== undefined && other.open === 2)
})

test("the working one of a peer's addresses is found, also for snapshots", { timeout }, async () => {
  const onSnapshot = async (_from: bigint, _meta: Buffer, chunks: AsyncIterable<Buffer>): Promise<void> => {
    for await (const chunk of chunks) assert.equal(chunk.toString(), 'state')
  }
  // Advertise no address, so that a handshake in the other direction cannot speed things up.
  const one = await TestMember.start({ id: 1n, advertise: [] })
  const two = await TestMember.start({ id: 2n, handlers: { onSnapshot } })
  const gone = await TestMember.start({ id: 3n })
  await gone.transport.close()
  one.transport.setPeer(2n, [gone.url, two.url])
  await one.connected(two)
  const chunks = (async function* () {
    yield Buffer.from('state')
  })()
  await one.transport.sendSnapshot(2n, { meta: Buffer.alloc(0), chunks })
})

test('a removed peer receives nothing more, and its streams are closed', { timeout }, async () => {
  const [one, two] = (await startMembers(2)) as [TestMember, TestMember]
  one.transport.send(2n, 'waiting', false)
  assert.equal(one.stats(2n).queuedMessages, 1)
  one.transport.removePeer(2n)
  assert.deepEqual([one.stats(2n).queuedMessages, one.stats(2n).queuedLogBytes], [0, 0])
  assert.equal(one.transport.send(2n, 'lost', false), false)
  assert.equal(one.transport.activeSinceMs(2n), undefined)
  assert.equal(one.stats(2n).known, false)
  await two.until(() => two.hasLogged('lost TCP streaming connection'))
})
