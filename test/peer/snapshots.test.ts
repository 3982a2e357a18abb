/** Snapshot transfer over real sockets. A snapshot arrives completely or not at all. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { connect, type Socket } from 'node:net'
import { test } from 'node:test'
import type { PeerHandlers } from '../../src/consensus/peer/handlers.ts'
import { SnapshotWriter } from '../../src/consensus/peer/snapshot-format.ts'
import { TcpProxy } from '../support/peer/proxy.ts'
import { closedAfterTest, TestMember, testCluster } from './transport-harness.ts'

const timeout = 60_000
const MiB = 1024 * 1024
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

type OnSnapshot = PeerHandlers<string>['onSnapshot']

async function startPair(
  onSnapshot: OnSnapshot,
  options: Partial<Parameters<typeof TestMember.start>[0]> = {},
): Promise<{ one: TestMember; two: TestMember; proxy: TcpProxy }> {
  const one = await TestMember.start({ id: 1n, ...options })
  const two = await TestMember.start({ id: 2n, ...options, handlers: { onSnapshot } })
  const proxy = closedAfterTest(await TcpProxy.start({ host: '127.0.0.1', port: two.port }))
  one.transport.setPeer(2n, [`http://127.0.0.1:${proxy.port}`])
  return { one, two, proxy }
}

/** Yields `count` distinct chunks, and calls `onTaken` as each is consumed. */
async function* chunksOf(
  count: number,
  bytes: number,
  onTaken: (bytes: number) => void = () => undefined,
): AsyncGenerator<Buffer> {
  for (let i = 0; i < count; i++) {
    onTaken(bytes)
    yield Buffer.alloc(bytes, String(i))
    await turn()
  }
}

test('64 MiB arrive intact, with backpressure from the receiver, and with the fast digest', { timeout }, async (t) => {
  const end = t.mock.method(SnapshotWriter.prototype, 'end')
  const digest = createHash('sha256')
  let taken = 0
  let received = 0
  let ahead = 0
  const { one, two } = await startPair(async (from, meta, chunks) => {
    assert.equal(from, 1n)
    assert.equal(meta.toString(), 'index 17')
    for await (const chunk of chunks) {
      assert.equal(chunk.length, MiB / 4)
      digest.update(chunk)
      received += chunk.length
      // Consume more slowly than the sender can produce.
      for (let i = 0; i < 3; i++) await turn()
      await new Promise((resolve) => setTimeout(resolve, 1))
    }
  })
  const chunks = chunksOf(256, MiB / 4, (bytes) => {
    taken += bytes
    ahead = Math.max(ahead, taken - received)
  })
  await one.transport.sendSnapshot(2n, { meta: Buffer.from('index 17'), chunks })
  const wanted = createHash('sha256')
  for await (const chunk of chunksOf(256, MiB / 4)) wanted.update(chunk)
  assert.equal(received, 64 * MiB)
  assert.equal(digest.digest('hex'), wanted.digest('hex'))
  assert.equal((end.mock.calls[0]?.this as SnapshotWriter | undefined)?.mayUseFastDigest, true)
  // In flight are the kernel socket buffers on both sides of the proxy, plus one or two of our chunks.
  assert.ok(ahead < 40 * MiB, `the sender was ${ahead} bytes ahead`)
  assert.deepEqual([one.stats(2n).snapshotSendSuccesses, two.stats(1n).snapshotReceiveSuccesses], [1, 1])
  assert.deepEqual([one.stats(2n).snapshotSendsInFlight, two.stats(1n).snapshotReceivesInFlight], [0, 0])
})

test('an empty snapshot and odd-sized chunks are delivered', { timeout }, async () => {
  const got: string[] = []
  const { one } = await startPair(async (_from, meta, chunks) => {
    got.push(`meta ${meta.length}`)
    for await (const chunk of chunks) got.push(chunk.toString())
  })
  await one.transport.sendSnapshot(2n, { meta: Buffer.alloc(0), chunks: chunksOf(0, 0) })
  const odd = async function* (): AsyncGenerator<Buffer> {
    for (const text of ['a', '', 'bc', 'def']) yield Buffer.from(text)
  }
  await one.transport.sendSnapshot(2n, { meta: Buffer.from('m'), chunks: odd() })
  assert.deepEqual(got, ['meta 0', 'meta 1', 'a', 'bc', 'def'])
})

test('the sender waits for the install, however long it takes', { timeout }, async () => {
  let installed = false
  const { one } = await startPair(
    async (_from, _meta, chunks) => {
      for await (const chunk of chunks) assert.ok(chunk.length > 0)
      await new Promise((resolve) => setTimeout(resolve, 3000))
      installed = true
    },
    { limits: { snapshotSilenceMs: 2000, probeMs: 20 } },
  )
  await one.transport.sendSnapshot(2n, { meta: Buffer.alloc(4), chunks: chunksOf(3, 1000) })
  assert.ok(installed)
})

test('a connection that breaks mid-transfer fails on both sides', { timeout }, async () => {
  let failure: unknown
  const { one, two, proxy } = await startPair(async (_from, _meta, chunks) => {
    let count = 0
    try {
      for await (const chunk of chunks) {
        assert.equal(chunk.length, MiB)
        if (++count === 3) proxy.breakAll((head) => head.includes('/keelson/snapshot'))
      }
    } catch (error) {
      failure = error
      throw error
    }
  })
  let ended = false
  const chunks = (async function* () {
    try {
      yield* chunksOf(64, MiB)
    } finally {
      ended = true
    }
  })()
  await assert.rejects(
    one.transport.sendSnapshot(2n, { meta: Buffer.alloc(1), chunks }),
    /ECONNRESET|EPIPE|broke|hang up/,
  )
  await two.until(() => two.stats(1n).snapshotReceiveFailures === 1)
  assert.match(String(failure), /the connection to the sender broke/)
  assert.ok(ended, 'the source of the pieces was ended')
  assert.equal(one.stats(2n).snapshotSendFailures, 1)
})

test('a failing source aborts the transfer, and nothing is installed', { timeout }, async () => {
  let installed = false
  const { promise: begun, resolve: began } = Promise.withResolvers<void>()
  const { one, two } = await startPair(async (_from, _meta, chunks) => {
    began()
    for await (const chunk of chunks) assert.ok(chunk.length > 0)
    installed = true
  })
  const failing = (async function* (): AsyncGenerator<Buffer> {
    yield Buffer.alloc(1000)
    await begun
    throw new Error('the disk is on fire')
  })()
  await assert.rejects(
    one.transport.sendSnapshot(2n, { meta: Buffer.alloc(1), chunks: failing }),
    /the disk is on fire/,
  )
  await two.until(() => two.stats(1n).snapshotReceiveFailures === 1)
  assert.equal(installed, false)
})

test('a receiver that rejects the snapshot reports why before the rest is sent', { timeout }, async () => {
  const { one } = await startPair(async (_from, _meta, chunks) => {
    for await (const chunk of chunks) throw new Error(`no room for ${chunk.length} bytes`)
  })
  let taken = 0
  const chunks = chunksOf(256, MiB, (bytes) => {
    taken += bytes
  })
  await assert.rejects(
    one.transport.sendSnapshot(2n, { meta: Buffer.alloc(1), chunks }),
    /the snapshot was rejected: 500 no room for 1048576 bytes/,
  )
  assert.ok(taken < 128 * MiB, `${taken} bytes were taken from the source`)
})

test('the transfer fails if the receiver stops reading early', { timeout }, async () => {
  const { one } = await startPair(async (_from, _meta, chunks) => {
    for await (const chunk of chunks) if (chunk.length > 0) break
  })
  await assert.rejects(
    one.transport.sendSnapshot(2n, { meta: Buffer.alloc(1), chunks: chunksOf(4, 1000) }),
    /the snapshot was not read to its end/,
  )
})

for (const { name, body, reason } of [
  {
    name: 'a wrong digest',
    body: `0100000041 0100000042 00000000${'00'.repeat(32)}`,
    reason: 'checksum of the snapshot is wrong',
  },
  { name: 'a truncated body', body: '0100000041 0500000042', reason: 'the snapshot is truncated' },
  { name: 'an empty body', body: '', reason: 'the snapshot is truncated' },
  { name: 'an oversized chunk', body: '0100000041 ffffffff42', reason: 'exceeds the limit of' },
]) {
  test(`a malformed snapshot is rejected: ${name}`, { timeout }, async () => {
    let installed = false
    const { two } = await startPair(async (_from, _meta, chunks) => {
      for await (const chunk of chunks) assert.ok(chunk.length > 0)
      installed = true
    })
    const response = await fetch(
      `${two.url}/keelson/snapshot?from=1&to=2&cluster=${testCluster.toString(16)}&version=3.7.1`,
      { method: 'POST', body: Buffer.from(body.replaceAll(' ', ''), 'hex') },
    )
    assert.equal(response.status, 500)
    assert.match(await response.text(), new RegExp(reason))
    assert.equal(installed, false)
  })
}

function beginAndFallSilent(two: TestMember): Socket {
  const socket = connect({ host: '127.0.0.1', port: two.port })
  socket.on('error', () => undefined)
  socket.write(
    `POST /keelson/snapshot?from=1&to=2&cluster=${testCluster.toString(16)}&version=3.7.1 HTTP/1.1\r\n` +
      'Host: x\r\nContent-Length: 1000\r\n\r\n\x01\0\0\0A',
  )
  return socket
}

test('a sender that stalls mid-transfer times out', { timeout }, async () => {
  const { two } = await startPair(
    async (_from, _meta, chunks) => {
      for await (const chunk of chunks) assert.ok(chunk.length > 0)
    },
    { limits: { snapshotSilenceMs: 100, probeMs: 20 } },
  )
  const socket = beginAndFallSilent(two)
  await two.until(() => two.stats(1n).snapshotReceiveFailures === 1)
  assert.ok(two.hasLogged('no snapshot data received for 100 ms'))
  socket.destroy()
})

test("a stalled sender's transfer is preempted by the next leader's", { timeout }, async () => {
  const { two } = await startPair(
    async (_from, _meta, chunks) => {
      for await (const chunk of chunks) assert.ok(chunk.length > 0)
    },
    { limits: { snapshotSilenceMs: 10 * timeout, silenceMs: 500, probeMs: 20 } },
  )
  const socket = beginAndFallSilent(two)
  await two.until(() => two.transport.peers().some((peer) => peer.snapshotReceivesInFlight === 1))
  const three = await TestMember.start({ id: 3n })
  three.transport.setPeer(2n, [two.url])
  const offer = (): Promise<void> => three.transport.sendSnapshot(2n, { meta: Buffer.alloc(1), chunks: chunksOf(1, 1) })
  await assert.rejects(offer(), /503/)
  await two.until(() => two.stats(1n).snapshotReceiveFailures === 1)
  await offer()
  socket.destroy()
})

test('a stalled receiver times out', { timeout }, async () => {
  const { one, proxy } = await startPair(
    async (_from, _meta, chunks) => {
      for await (const chunk of chunks) assert.ok(chunk.length > 0)
    },
    { limits: { snapshotSilenceMs: 200, probeMs: 20 } },
  )
  proxy.hold('both', (head) => head.includes('/keelson/snapshot'))
  const sent = one.transport.sendSnapshot(2n, { meta: Buffer.alloc(1), chunks: chunksOf(64, MiB) })
  await assert.rejects(sent, /no progress for 200 ms/)
})

test('only one snapshot at a time is sent to a member or received by it', { timeout }, async () => {
  const { promise: released, resolve: release } = Promise.withResolvers<void>()
  const { one, two } = await startPair(async (_from, _meta, chunks) => {
    for await (const chunk of chunks) assert.ok(chunk.length > 0)
    await released
  })
  const three = await TestMember.start({ id: 3n })
  three.transport.setPeer(2n, [two.url])
  const first = one.transport.sendSnapshot(2n, { meta: Buffer.alloc(1), chunks: chunksOf(1, 1) })
  await two.until(() => two.transport.peers().some((peer) => peer.snapshotReceivesInFlight === 1))
  const again = (from: TestMember): Promise<void> =>
    from.transport.sendSnapshot(2n, { meta: Buffer.alloc(1), chunks: chunksOf(1, 1) })
  await assert.rejects(again(one), /already being sent to member 2/)
  await assert.rejects(again(three), /503 another snapshot is already being received/)
  release()
  await first
  await again(three)
})

test('stopping aborts outgoing and incoming transfers', { timeout }, async () => {
  let failed = 0
  const { one, two } = await startPair(async (_from, _meta, chunks) => {
    try {
      for await (const chunk of chunks) assert.ok(chunk.length > 0)
    } catch (error) {
      failed++
      throw error
    }
  })
  const endless = async function* (): AsyncGenerator<Buffer> {
    for (;;) {
      yield Buffer.alloc(1000)
      await turn()
    }
  }
  const first = one.transport.sendSnapshot(2n, { meta: Buffer.alloc(1), chunks: endless() })
  first.catch(() => undefined)
  await two.until(() => two.transport.peers().some((peer) => peer.snapshotReceivesInFlight === 1))
  await two.transport.close()
  assert.equal(failed, 1)
  await assert.rejects(first)
  await assert.rejects(
    one.transport.sendSnapshot(2n, { meta: Buffer.alloc(1), chunks: endless(), signal: AbortSignal.abort() }),
    /transfer was canceled/,
  )
})
