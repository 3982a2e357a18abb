/** How the native host's timeouts treat a connection that waits for its turn to be read. */
import assert from 'node:assert/strict'
import { Duplex } from 'node:stream'
import test from 'node:test'
import { setImmediate as settle } from 'node:timers/promises'
import { KvService, PutRequest } from '../../src/generated/etcdserverpb/kv.ts'
import { hostService, type UnaryCall } from '../../src/protocols/api/calls/service.ts'
import type { GrpcHostOptions } from '../../src/protocols/rpc/host-options.ts'
import { Flag, FrameType, preface } from '../../src/protocols/rpc/http2/frames.ts'
import { HpackEncoder } from '../../src/protocols/rpc/http2/hpack-encoder.ts'
import { Resources } from '../../src/resources/resources.ts'
import { FakeTimers } from '../support/fakes/api.ts'
import { startNativeHost } from '../support/rpc/native-server.ts'
import {
  callHead,
  type Frame,
  frame,
  goAwayOf,
  messageFrame,
  parseFrames,
  resetsOf,
  settingsFrame,
  uint32,
} from '../support/rpc/raw-connection.ts'

const MiB = 1024 * 1024
const putsPerTurn = 32
const poolBytes = 64 * MiB
const other = { id: 'other', connection: {} }

/** A host with another active client. The test controls the clock and the turns. */
function scene(changed: Partial<GrpcHostOptions> = {}) {
  const timers = new FakeTimers()
  const soon: (() => void)[] = []
  const resources = new Resources((next) => void soon.push(next))
  resources.memory.limitBytes = poolBytes
  resources.clients.noteActive(other)
  const calls: UnaryCall<object>[] = []
  const kv = { put: (_request: unknown, call: UnaryCall<object>) => calls.push(call) }
  const service = hostService(KvService, kv as never, { unary: () => undefined, stream: () => undefined })
  const host = startNativeHost([service], { resources, timers, ...changed })

  const connect = (remoteAddress = '10.0.0.1') => {
    const output: Buffer[] = []
    const write = (chunk: Buffer, _encoding: string, done: () => void): void => {
      output.push(chunk)
      done()
    }
    const socket = Object.assign(new Duplex({ read: () => undefined, write }), { remoteAddress, remotePort: 1 })
    const encoder = new HpackEncoder()
    let lastId = -1
    const open = (): [id: number, head: Buffer] => {
      lastId += 2
      return [lastId, callHead(encoder, lastId, KvService.methods.put.path)]
    }
    const send = async (...frames: Buffer[]): Promise<void> => {
      socket.push(Buffer.concat(frames))
      await settle()
    }
    const puts = (count: number, valueBytes = 0): Buffer[] =>
      Array.from({ length: count }, open).flatMap(([id, head]) => [
        head,
        messageFrame(id, Buffer.from(PutRequest.encode({ value: Buffer.alloc(valueBytes) }))),
      ])
    host.accept(socket)
    socket.push(Buffer.concat([preface, settingsFrame([]), frame(FrameType.Settings, Flag.Ack, 0)]))
    return { socket, open, send, puts, take: (): Frame[] => parseFrames(Buffer.concat(output.splice(0))) }
  }
  /** Lets time pass, and then gives the waiting connections a turn. */
  const turnAfter = async (ms: number): Promise<void> => {
    timers.pass(ms)
    for (const next of soon.splice(0)) next()
    await settle()
  }
  return { timers, memory: resources.memory, calls, connect, turnAfter }
}

/** Begins uploads that fill their pool, for which another client then waits. */
async function blockingUploads() {
  const { memory, connect, turnAfter } = scene()
  const client = connect()
  const begun = Buffer.concat([Buffer.of(0), uint32(2_000_000), Buffer.alloc(100)])
  const uploads = Array.from({ length: 6 }, client.open)
  await client.send(...uploads.flatMap(([id, head]) => [head, frame(FrameType.Data, 0, id, begun)]))
  await turnAfter(0)
  memory.reserve({ id: 'third', connection: {} }, 'responses', 20 * MiB)
  memory.request(other, 'responses', poolBytes / 2, () => undefined)
  return { client, ids: uploads.map(([id]) => id), turnAfter }
}

/** Begins a response on stream 1 that fills its pool, for which another client then waits. */
async function blockingResponse() {
  const { memory, calls, connect, turnAfter } = scene()
  const client = connect()
  await client.send(...client.puts(1))
  calls[0]?.reply({ prevKv: { key: 'k', value: Buffer.alloc(30 * MiB) } })
  memory.request(other, 'responses', poolBytes / 2, () => undefined)
  await settle()
  return { client, turnAfter }
}

for (const [turns, waitMs] of [
  [30, 1_000],
  [1, 30_000],
] as const) {
  test(`an upload is not stalled while its connection waits ${turns} × ${waitMs} ms for a turn`, async () => {
    const { client, ids, turnAfter } = await blockingUploads()
    await client.send(...client.puts(turns * putsPerTurn))
    for (let i = 0; i < turns; i++) await turnAfter(waitMs)
    assert.equal(resetsOf(client.take()).size, 0)
    await turnAfter(20_000)
    assert.deepEqual([...resetsOf(client.take()).keys()], ids)
  })
}

test('an upload is stalled while its connection is idle after a turn', async () => {
  const { client, ids, turnAfter } = await blockingUploads()
  for (let burst = 0; burst < 10; burst++) {
    while (!client.socket.isPaused()) await client.send(...client.puts(1, 16_000))
    await turnAfter(0)
    await turnAfter(2_000)
  }
  assert.deepEqual([...resetsOf(client.take()).keys()], ids)
})

for (const [window, lateId] of [
  ['stream', 1],
  ['connection', 0],
] as const) {
  test(`a response is not stalled while the update of its ${window} window is unread`, async () => {
    const { client, turnAfter } = await blockingResponse()
    const update = (id: number): Buffer => frame(FrameType.WindowUpdate, 0, id, uint32(100_000))
    await client.send(update(1 - lateId), ...client.puts(30 * putsPerTurn), update(lateId))
    client.take()
    for (let i = 0; i < 30; i++) await turnAfter(1_000)
    const frames = client.take()
    assert.deepEqual([resetsOf(frames).size, frames.some(({ type }) => type === FrameType.Data)], [0, true])
  })
}

test('an unread response is reset although its connection always waits for a turn', async () => {
  const { client, turnAfter } = await blockingResponse()
  const received: Frame[] = []
  await client.send(...client.puts(2 * putsPerTurn))
  for (let i = 0; i < 20; i++) {
    await turnAfter(1_000)
    assert.ok(client.socket.isPaused())
    const frames = client.take()
    const pings = frames.filter(({ type }) => type === FrameType.Ping)
    received.push(...frames)
    await client.send(
      ...pings.map(({ payload }) => frame(FrameType.Ping, Flag.Ack, 0, payload)),
      ...client.puts(putsPerTurn),
    )
  }
  assert.deepEqual([...resetsOf(received).keys()], [1])
})

test('the wait for a turn does not count toward the keepalive timeout', async () => {
  const { connect, turnAfter } = scene({ keepaliveTimeMs: 1_000, keepaliveTimeoutMs: 1_000 })
  const client = connect()
  await client.send(...client.puts(putsPerTurn))
  await turnAfter(5_000)
  assert.equal(goAwayOf(client.take()), undefined)
  await turnAfter(5_000)
  assert.equal(goAwayOf(client.take())?.text, 'keepalive_timeout')
})

test('a host without a member stops pausing a client that is alone again', async () => {
  const { timers, connect } = scene({ resources: undefined })
  const client = connect()
  const visitor = connect('10.0.0.2')
  for (const { send, puts } of [visitor, client]) await send(...puts(1))
  let pauses = 0
  client.socket.on('pause', () => pauses++)
  await client.send(...client.puts(putsPerTurn))
  await settle()
  assert.equal(pauses, 1)
  timers.pass(5_000)
  await client.send(...client.puts(2 * putsPerTurn))
  assert.equal(pauses, 1)
  for (const { socket } of [client, visitor]) socket.destroy()
  await settle()
  assert.equal(timers.waiting, 0)
})
