/** How a native host connection treats a client that sends too much, or reads too little. */

import assert from 'node:assert/strict'
import test from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { KvService, PutRequest, PutResponse } from '../../src/generated/etcdserverpb/kv.ts'
import { WatchService } from '../../src/generated/etcdserverpb/watch.ts'
import { LockService } from '../../src/generated/v3lockpb/v3lock.ts'
import { type BidiStream, hostService, type UnaryCall } from '../../src/protocols/api/calls/service.ts'
import { ErrorCode, Flag, FrameType, readUint31, Setting } from '../../src/protocols/rpc/http2/frames.ts'
import { fullFormOnly } from '../support/full-form.ts'
import { frame, limits, RawConnection, resetsOf, uint32 } from '../support/rpc/raw-connection.ts'

const MiB = 1024 * 1024
const putPath = KvService.methods.put.path
const watchPath = WatchService.methods.watch.path
const poolBytes = 64 * MiB
const other = { id: 'other', connection: {} }

/** A client that obeys flow control, and a member that answers puts when the test says so. */
function scene() {
  const calls: UnaryCall<object>[] = []
  const streams: BidiStream<unknown, object>[] = []
  const gate = { unary: () => undefined, stream: () => undefined }
  const watch = (stream: BidiStream<unknown, object>): void => {
    stream.listen({ onMessage: () => undefined, onHalfClose: () => undefined })
    streams.push(stream)
  }
  const raw = new RawConnection([
    hostService(KvService, { put: (_request: unknown, call: UnaryCall<object>) => calls.push(call) } as never, gate),
    hostService(WatchService, { watch }, gate),
    hostService(LockService, { lock: () => undefined, unlock: (_request, call) => calls.push(call) }, gate),
  ]).sendPreface()
  const acknowledge = frame(FrameType.Settings, Flag.Ack, 0)
  raw.send(acknowledge)
  const { memory } = raw.resources
  memory.limitBytes = poolBytes
  const unsent = new Map<number, { body: Buffer; window: number }>()
  const statuses: string[] = []
  const client = { initialWindow: limits.streamWindowBytes, nextId: 1, peakBytes: 0 }
  const open = (path: string, body: Buffer = Buffer.alloc(0)): number => {
    const id = client.nextId
    client.nextId += 2
    raw.send(raw.callHead(id, path))
    unsent.set(id, { body, window: client.initialWindow })
    return id
  }
  const put = (valueBytes: number, path: string = putPath): number => {
    const request = path === putPath ? { key: 'k', value: Buffer.alloc(valueBytes) } : { key: 'k'.repeat(valueBytes) }
    // A lock request has its name where a put has its key.
    const message = PutRequest.encode(request)
    return open(path, Buffer.concat([Buffer.of(0), uint32(message.length), message]))
  }
  const readFrames = (): void => {
    for (const each of raw.take()) {
      const stream = unsent.get(each.id)
      if (each.type === FrameType.WindowUpdate && stream !== undefined) stream.window += readUint31(each.payload, 0)
      if (each.type === FrameType.Headers) statuses.push(raw.decode(each)['grpc-status'] ?? 'headers')
      if (each.type === FrameType.RstStream) unsent.delete(each.id)
      if (each.type !== FrameType.Settings || each.payload.readUInt16BE(0) !== Setting.InitialWindowSize) continue
      const change = readUint31(each.payload, 2) - client.initialWindow
      client.initialWindow += change
      for (const open of unsent.values()) open.window += change
      raw.send(acknowledge)
    }
  }
  /** Interleaves the bodies until flow control blocks all of them. */
  const sendAll = (): void => {
    for (let idleRounds = 0; idleRounds < 3; idleRounds++) {
      raw.turn()
      readFrames()
      let count = 0
      for (const [id, stream] of unsent) {
        const length = Math.min(16_384, stream.window, stream.body.length)
        if (length <= 0) continue
        raw.send(
          frame(
            FrameType.Data,
            length === stream.body.length ? Flag.EndStream : 0,
            id,
            stream.body.subarray(0, length),
          ),
        )
        stream.body = stream.body.subarray(length)
        stream.window -= length
        client.peakBytes = Math.max(client.peakBytes, memory.usedBytes)
        idleRounds = 0
        if (++count % 64 === 0) readFrames()
      }
    }
  }
  /** Lets time pass in the host's ticks. */
  const wait = (seconds: number): void => {
    for (let i = 0; i <= seconds; i++) {
      raw.connection.tick(raw.timers.nowMs())
      raw.timers.pass(1_000)
    }
  }
  return { raw, memory, calls, streams, statuses, client, unsent, open, put, sendAll, wait }
}

for (const [count, valueBytes] of [
  [2000, 50_000],
  [100, 1_500_000],
  [8000, 5_000],
] as const) {
  test(`${count} puts of ${valueBytes} bytes wait through flow control, and none is rejected`, {
    skip: count !== 2000 && fullFormOnly,
  }, () => {
    const { raw, memory, calls, statuses, client, put, sendAll } = scene()
    for (let i = 0; i < count; i++) put(valueBytes)
    for (sendAll(); calls.length > 0; sendAll()) for (const call of calls.splice(0)) call.reply({})
    assert.equal(statuses.filter((status) => status === '0').length, count)
    assert.ok(client.peakBytes < poolBytes, `${client.peakBytes} bytes`)
    assert.deepEqual([memory.usedBytes, raw.ended], [0, false])
  })
}

test('streams and tiny requests keep flowing on a narrowed connection, which is widened again later', () => {
  const { raw, calls, client, unsent, open, put, sendAll } = scene()
  const before = open(watchPath)
  for (let i = 0; i < 1500; i++) put(50_000)
  sendAll()
  assert.equal(client.initialWindow, 1024)
  const after = open(watchPath)
  const waiting = calls.length
  put(100)
  sendAll()
  assert.deepEqual([calls.length, unsent.get(before)?.window, unsent.get(after)?.window], [waiting + 1, 65_536, 65_536])
  raw.connection.windows.widen()
  for (sendAll(); calls.length > 0; sendAll()) for (const call of calls.splice(0)) call.reply({})
  assert.deepEqual([raw.connection.streamCount, raw.ended], [2, false])
})

test('calls beyond the request pool are rejected with the error that the Go client retries', () => {
  const { raw, memory, calls, put, sendAll } = scene()
  for (let i = 0; i < 200; i++) put(100)
  sendAll()
  memory.reserve(other, 'requests', memory.limitBytes)
  put(100)
  const [rejection] = raw.take().filter(({ type }) => type === FrameType.Headers)
  assert.ok(rejection !== undefined)
  const { 'grpc-status': status, 'grpc-message': message } = raw.decode(rejection)
  assert.deepEqual([calls.length, status, message], [200, '14', 'there is no connection available'])
})

test('a client with few requests is not rejected when others have filled the pool', () => {
  const { memory, calls, client, put, sendAll } = scene()
  memory.reserve(other, 'requests', 2 * memory.limitBytes)
  put(10_000)
  sendAll()
  assert.deepEqual([calls.length, client.initialWindow], [1, limits.streamWindowBytes])
})

test('a buffer that many unread streams share is counted once, until the last of them is gone', () => {
  const { raw, memory, streams, open } = scene()
  const shared = Buffer.alloc(MiB)
  for (let i = 0; i < 100; i++) open(watchPath)
  for (const stream of streams) stream.writeEncoded?.([shared.subarray(0, 200_000)])
  assert.ok(memory.usedBytes >= MiB && memory.usedBytes < 1.1 * MiB)
  raw.connection.onTransportClose()
  assert.equal(memory.usedBytes, 0)
})

test('an unread stream is reset only after it has stalled while other requests wait for its memory', () => {
  const { raw, memory, streams, open, wait } = scene()
  const id = open(watchPath)
  streams[0]?.writeEncoded?.([Buffer.alloc(30 * MiB)])
  wait(100)
  assert.equal(resetsOf(raw.take()).size, 0)
  let isGranted = false
  memory.request(other, 'responses', poolBytes / 2, () => {
    isGranted = true
  })
  for (let i = 0; i < 5; i++) {
    raw.send(frame(FrameType.WindowUpdate, 0, 0, uint32(1000)), frame(FrameType.WindowUpdate, 0, id, uint32(1000)))
    wait(5)
  }
  assert.deepEqual([resetsOf(raw.take()).size, isGranted], [0, false])
  wait(10)
  raw.turn()
  assert.deepEqual(
    [[...resetsOf(raw.take())], raw.stalls, isGranted],
    [[[id, ErrorCode.RefusedStream]], ['requests'], true],
  )
})

test('a stream that ends in the middle of a message is reset with the code that makes clients retry', () => {
  const { raw, streams, open } = scene()
  const ids = [open(watchPath), open(watchPath)]
  let ended = 0
  for (const [i, stream] of streams.entries()) {
    stream.onEnd(() => ended++)
    stream.writeInParts?.(100 + i, { blocks: undefined })(Buffer.alloc(100))
    stream.end()
  }
  raw.turn()
  const resets = resetsOf(raw.take())
  assert.deepEqual([ids.map((id) => resets.get(id)), ended], [[ErrorCode.NoError, ErrorCode.RefusedStream], 2])
})

test('a stream that stalls in the middle of a message is reset if it blocks a compaction', () => {
  const { raw, streams, open, wait } = scene()
  const id = open(watchPath)
  assert.equal(streams[0]?.writeInParts?.(2 * MiB, { blocks: 'compaction' })(Buffer.alloc(MiB)), false)
  wait(70)
  assert.deepEqual([[...resetsOf(raw.take()).keys()], raw.stalls], [[id], ['compaction']])
})

/** A response of four chunks, whose memory other requests are waiting for. */
function chunkedResponse() {
  const chunk = { prevKv: { key: 'k', value: Buffer.alloc(100_000) } }
  const chunks = Array(4).fill(chunk)
  return {
    bytes: chunks.length * PutResponse.size(chunk),
    blocks: 'requests' as const,
    prepare: () => Promise.resolve(),
    next: () => chunks.pop(),
    close: () => undefined,
  }
}

test('a large response that the client does not read does not hold up the next one', async () => {
  const { raw, calls, statuses, put, sendAll } = scene()
  put(10)
  const read = put(10)
  sendAll()
  for (const id of [0, read]) raw.send(frame(FrameType.WindowUpdate, 0, id, uint32(MiB)))
  for (const call of calls) call.replyInChunks?.(chunkedResponse())
  for (let i = 0; i < 5; i++) {
    await setImmediate()
    sendAll()
  }
  assert.deepEqual(statuses, ['headers', 'headers', '0'])
})

test('large responses that wait for their turn on a stalled connection are all reset together', async () => {
  const { raw, calls, put, sendAll, wait } = scene()
  const ids = Array.from({ length: 20 }, () => put(10))
  sendAll()
  for (const id of ids) raw.send(frame(FrameType.WindowUpdate, 0, id, uint32(MiB)))
  for (const call of calls) call.replyInChunks?.(chunkedResponse())
  await setImmediate()
  sendAll()
  wait(11)
  assert.deepEqual([...resetsOf(raw.take()).keys()], ids)
})

test('an upload that stops halfway gives up its memory once other uploads wait', () => {
  const { raw, memory, open, sendAll, wait } = scene()
  const begun = Buffer.concat([Buffer.of(0), uint32(2_000_000), Buffer.alloc(100)])
  const ids = Array.from({ length: 6 }, () => open(putPath))
  for (const id of ids) raw.send(frame(FrameType.Data, 0, id, begun))
  sendAll()
  wait(100)
  assert.equal(resetsOf(raw.take()).size, 0)
  memory.request(other, 'responses', poolBytes / 2, () => undefined)
  wait(1)
  raw.turn()
  assert.deepEqual([[...resetsOf(raw.take()).keys()], memory.usedBytes], [ids, poolBytes / 2])
})

test('the unread response of a write is not reset with the code that makes clients repeat the write', () => {
  const { raw, memory, calls, put, sendAll, wait } = scene()
  const id = put(100)
  sendAll()
  calls[0]?.reply({ prevKv: { key: 'k', value: Buffer.alloc(30 * MiB) } })
  memory.request(other, 'responses', poolBytes / 2, () => undefined)
  wait(11)
  assert.deepEqual([...resetsOf(raw.take())], [[id, ErrorCode.InternalError]])
})

test("calls that wait for a lock leave memory for the holder's large puts and its unlock", () => {
  const { calls, statuses, put, sendAll } = scene()
  for (let i = 0; i < 40; i++) put(1_000_000, LockService.methods.lock.path)
  sendAll()
  put(1_000_000)
  put(10, LockService.methods.unlock.path)
  sendAll()
  assert.equal(calls.length, 2)
  assert.ok(statuses.length > 0 && statuses.every((status) => status === '14'))
})
