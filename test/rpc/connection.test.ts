/** Frame-level tests of a native host connection, from the client's point of view. */
import assert from 'node:assert/strict'
import test from 'node:test'
import { setImmediate } from 'node:timers/promises'
import * as fc from 'fast-check'
import {
  KvService,
  PutRequest,
  type PutResponseInit,
  RangeRequest,
  type RangeResponseInit,
} from '../../src/generated/etcdserverpb/kv.ts'
import { type WatchResponseInit, WatchService } from '../../src/generated/etcdserverpb/watch.ts'
import {
  type BidiStream,
  type CallInterceptor,
  type HostedService,
  hostService,
  type ResponseStream,
  type UnaryCall,
} from '../../src/protocols/api/calls/service.ts'
import { kvHandlers } from '../../src/protocols/api/services/kv.ts'
import { ErrorCode, Flag, FrameType, Setting, uint31Max } from '../../src/protocols/rpc/http2/frames.ts'
import type { HeaderField } from '../../src/protocols/rpc/http2/header-field.ts'
import { HeaderReader } from '../../src/protocols/rpc/http2/header-reader.ts'
import { HpackDecoder } from '../../src/protocols/rpc/http2/hpack-decoder.ts'
import { HpackEncoder } from '../../src/protocols/rpc/http2/hpack-encoder.ts'
import { Stream } from '../../src/protocols/rpc/http2/stream.ts'
import { memberItself } from '../../src/resources/clients.ts'
import { workCost } from '../../src/resources/work-scheduler.ts'
import type { RangeResult } from '../../src/state/mvcc/types/requests.ts'
import { fakeMemberPort } from '../support/fakes/api.ts'
import {
  callFields,
  type Frame,
  frame,
  goAwayOf,
  limits,
  messageFrame,
  RawConnection,
  resetFrame,
  resetsOf,
  settingsFrame,
  uint32,
} from '../support/rpc/raw-connection.ts'

const openGate: CallInterceptor = { unary: () => undefined, stream: () => undefined }
const putPath = KvService.methods.put.path
const rangePath = KvService.methods.range.path
const watchPath = WatchService.methods.watch.path
const putMessage = PutRequest.encode({ key: 'k', value: Buffer.from('v') })

interface Open {
  readonly puts: UnaryCall<PutResponseInit>[]
  readonly watches: ResponseStream<WatchResponseInit>[]
}

/** Puts and watches stay open. A range responds with as many bytes as its `limit`. */
function services(open: Open = { puts: [], watches: [] }): HostedService[] {
  return [
    hostService(
      KvService,
      {
        ...kvHandlers(fakeMemberPort()),
        put: (_request, call) => void open.puts.push(call),
        range: ({ limit }, call) => call.reply({ kvs: [{ value: Buffer.alloc(limit, 'v') }] }),
      },
      openGate,
    ),
    hostService(
      WatchService,
      {
        watch: (stream) => {
          open.watches.push(stream)
          stream.listen({ onMessage: () => undefined, onHalfClose: () => undefined })
        },
      },
      openGate,
    ),
  ]
}

function opened(): { raw: RawConnection; open: Open } {
  const open: Open = { puts: [], watches: [] }
  return { raw: new RawConnection(services(open)).sendPreface(), open }
}

test('a unary response is headers, one message and trailers, with compressed headers from the second call on', () => {
  const { raw, open } = opened()
  const lengths: number[] = []
  for (const id of [1, 3, 5]) {
    raw.send(raw.callHead(id, putPath), messageFrame(id, putMessage))
    open.puts.pop()?.reply({ header: { revision: 9 } })
    const frames = raw.take()
    assert.deepEqual(
      frames.map(({ type, flags }) => [type, flags]),
      [
        [FrameType.Headers, Flag.EndHeaders],
        [FrameType.Data, 0],
        [FrameType.Headers, Flag.EndHeaders | Flag.EndStream],
      ],
    )
    const [head, , trailers] = frames
    assert.ok(head !== undefined && trailers !== undefined)
    assert.deepEqual(raw.decode(head), { ':status': '200', 'content-type': 'application/grpc' })
    assert.deepEqual(raw.decode(trailers), { 'grpc-status': '0' })
    lengths.push(head.payload.length + trailers.payload.length)
  }
  assert.deepEqual(lengths.slice(1), [3, 3])
})

test('a client without a dynamic table gets literals', () => {
  const { raw, open } = opened()
  raw.send(settingsFrame([[Setting.HeaderTableSize, 0]]))
  raw.take()
  for (const id of [1, 3]) {
    raw.send(raw.callHead(id, putPath), messageFrame(id, putMessage))
    open.puts.pop()?.reply({})
    const blocks = raw.take().filter(({ type }) => type === FrameType.Headers)
    assert.deepEqual(Object.assign({}, ...blocks.map((block) => raw.decode(block))), {
      ':status': '200',
      'content-type': 'application/grpc',
      'grpc-status': '0',
    })
  }
})

test("a response over the maximum message size fails its call with grpc-go's message", () => {
  const value = Buffer.alloc(1024 * 1024)
  const kvs = Array.from({ length: 3_000 }, () => ({ value }))
  const open: Open = { puts: [], watches: [] }
  const kv = {
    ...kvHandlers(fakeMemberPort()),
    range: (_: unknown, call: UnaryCall<RangeResponseInit>) => call.reply({ kvs }),
  }
  const [, watch] = services(open)
  assert.ok(watch !== undefined)
  const raw = new RawConnection([hostService(KvService, kv, openGate), watch]).sendPreface()
  raw.send(raw.callHead(1, rangePath), messageFrame(1, RangeRequest.encode({})), raw.callHead(3, watchPath))
  const events = kvs.map((kv) => ({ kv }))
  open.watches[0]?.write({ events })
  const blocks = raw.take().filter(({ type }) => type === FrameType.Headers)
  const texts = blocks.map((block) => raw.decode(block)['grpc-message']).filter((text) => text !== undefined)
  const sizes = [KvService.methods.range.response.size({ kvs }), WatchService.methods.watch.response.size({ events })]
  assert.deepEqual(
    texts,
    sizes.map((bytes) => `grpc: trying to send message larger than max (${bytes} vs. 2147483647)`),
  )
})

const anyHeaders = fc.array(
  fc.record({
    path: fc.constantFrom(putPath, rangePath, '/other'),
    more: fc.array(
      fc.record({
        name: fc.constantFrom('token', 'x', 'hasleader'),
        value: fc.constantFrom('', 'true', 'abc'),
        indexed: fc.boolean(),
      }),
      { maxLength: 3 },
    ),
    tableMax: fc.option(fc.integer({ min: 0, max: 300 }), { freq: 10 }),
  }),
  { maxLength: 60 },
)

test('a cached header block gives the same result as decoding it', async () => {
  await fc.assert(
    fc.property(anyHeaders, (requests) => {
      const encoder = new HpackEncoder()
      const reader = new HeaderReader(1 << 16)
      const decoder = new HpackDecoder()
      for (const { path, more, tableMax } of requests) {
        if (tableMax !== null) encoder.setTableMax(tableMax)
        const block = encoder.encode([...callFields(path), ...more])
        const fields: HeaderField[] = []
        decoder.decode(block, 0, block.length, fields, 1 << 16)
        assert.deepEqual(reader.readHead(block, 0, block.length)?.fields, fields)
      }
    }),
  )
})

const windowSteps = fc.array(
  fc.oneof(
    fc.record({ all: fc.integer({ min: 1, max: 50_000 }) }),
    fc.record({ one: fc.integer({ min: 1, max: 50_000 }) }),
    fc.record({ initial: fc.integer({ min: 0, max: 70_000 }) }),
  ),
  { maxLength: 30 },
)

test('a body never exceeds the flow control windows, and arrives completely once they open', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 0, max: 300_000 }), windowSteps, (bytes, steps) => {
      const { raw } = opened()
      let connectionWindow = 65_535
      let streamWindow = 65_535
      let initial = 65_535
      let bodyBytes = 0
      let ended = false
      const look = (): void => {
        for (const { type, flags, payload } of raw.take()) {
          if (type === FrameType.Headers && flags & Flag.EndStream) ended = true
          if (type !== FrameType.Data) continue
          assert.equal(ended, false, 'nothing after the end')
          connectionWindow -= payload.length
          streamWindow -= payload.length
          bodyBytes += payload.length
          assert.ok(connectionWindow >= 0 && (payload.length === 0 || streamWindow >= 0))
        }
      }
      raw.send(
        raw.callHead(1, rangePath),
        messageFrame(1, RangeRequest.encode({ key: 'k', serializable: true, limit: bytes })),
      )
      look()
      for (const step of [...steps, { all: uint31Max - 10_000_000 }, { one: 400_000 }, { one: 400_000 }]) {
        if ('all' in step) {
          connectionWindow += step.all
          raw.send(frame(FrameType.WindowUpdate, 0, 0, uint32(step.all)))
        } else if ('one' in step) {
          streamWindow += step.one
          raw.send(frame(FrameType.WindowUpdate, 0, 1, uint32(step.one)))
        } else {
          streamWindow += step.initial - initial
          initial = step.initial
          raw.send(settingsFrame([[Setting.InitialWindowSize, step.initial]]))
        }
        look()
      }
      assert.ok(bodyBytes >= bytes && bodyBytes <= bytes + 20, `${bodyBytes} of ${bytes}`)
      assert.equal(ended, true)
      assert.equal(raw.connection.streamCount, 0)
    }),
  )
})

const listBytes = 70 * 1024 * 1024

/** Returns a connection with default client windows on which a 70 MiB range has been requested. */
function listing(): RawConnection {
  const kv = { key: 'k', createRevision: 2, modRevision: 2, version: 1, lease: 0n }
  const kvs = new Array(listBytes / 1024 / 1024).fill({ ...kv, value: Buffer.alloc(1024 * 1024) })
  const range = ({ rangeEnd }: RangeRequest): RangeResult => ({
    revision: 7,
    kvs: rangeEnd === '' ? [] : kvs,
    more: false,
    count: 0,
  })
  const services = [hostService(KvService, kvHandlers(fakeMemberPort({ range })), openGate)]
  const raw = new RawConnection(services).sendPreface()
  raw.send(frame(FrameType.WindowUpdate, 0, 0, uint32(2 * listBytes)))
  const request = RangeRequest.encode({ key: 'a', rangeEnd: 'b', serializable: true })
  raw.send(raw.callHead(1, rangePath), messageFrame(1, request))
  return raw
}

test("a client's other requests are served while a large range is sent, and the range arrives completely", async () => {
  const raw = listing()
  const request = RangeRequest.encode({ key: 'a', serializable: true })
  const isEnd = ({ type, flags }: Frame): boolean => type === FrameType.Headers && (flags & Flag.EndStream) !== 0
  let listed = 0
  for (let id = 3, ended = false; !ended; id += 2) {
    raw.send(raw.callHead(id, rangePath), messageFrame(id, request))
    await setImmediate()
    const sent = raw.take()
    assert.deepEqual([sent.some((one) => one.id === id && isEnd(one)), resetsOf(sent).size], [true, 0])
    const list = sent.filter((one) => one.id === 1 && one.type === FrameType.Data)
    const bytes = list.reduce((sum, { payload }) => sum + payload.length, 0)
    listed += bytes
    ended = sent.some((one) => one.id === 1 && isEnd(one))
    if (!ended) raw.send(frame(FrameType.WindowUpdate, 0, 1, uint32(bytes)))
  }
  assert.ok(listed > listBytes && listed < listBytes + 10_000, `${listed} bytes`)
})

test('a client with many unread watches can still read keys', () => {
  const range = (): RangeResult => ({ revision: 7, kvs: [], more: false, count: 0 })
  const event = { kv: { key: 'k', value: Buffer.alloc(1024 * 1024) } }
  const watch = {
    watch: (stream: BidiStream<unknown, WatchResponseInit>) => {
      stream.listen({ onMessage: () => undefined, onHalfClose: () => undefined })
      stream.write({ events: [event] })
    },
  }
  const kv = kvHandlers(fakeMemberPort({ range }))
  const raw = new RawConnection([hostService(KvService, kv, openGate), hostService(WatchService, watch, openGate)])
  raw.sendPreface().send(frame(FrameType.WindowUpdate, 0, 0, uint32(uint31Max - 65_535)))
  const watches = (2 * limits.waitingBytesMax) / 1024 / 1024
  for (let i = 0; i < watches; i++) raw.send(raw.callHead(2 * i + 1, watchPath))
  raw.take()
  const id = 2 * watches + 1
  const request = RangeRequest.encode({ key: 'a', serializable: true })
  raw.send(raw.callHead(id, rangePath), messageFrame(id, request))
  assert.deepEqual([raw.connection.streamCount, raw.take().at(-1)?.id], [watches, id])
})

const broken = [
  {
    is: 'can no longer be read',
    next: () => {
      throw new Error('compacted')
    },
  },
  { is: 'ends too early', next: () => undefined },
]
for (const { is, next } of broken) {
  test(`a large response that ${is} is reset, so that the client retries`, async () => {
    let closed = 0
    const parts: RangeResponseInit[] = [{ count: 5 }]
    const kv = {
      ...kvHandlers(fakeMemberPort()),
      range: (_: unknown, call: UnaryCall<RangeResponseInit>) =>
        call.replyInChunks?.({
          bytes: 1_000,
          prepare: async () => {},
          next: () => parts.shift() ?? next(),
          close: () => closed++,
        }),
    }
    const raw = new RawConnection([hostService(KvService, kv, openGate)]).sendPreface()
    raw.send(raw.callHead(1, rangePath), messageFrame(1, RangeRequest.encode({ key: 'a' })))
    await setImmediate()
    assert.deepEqual([[...resetsOf(raw.take())], closed], [[[1, ErrorCode.RefusedStream]], 1])
  })
}

/** Opens a watch, and 1 MiB ranges that together exceed the send budget. */
function busy(wait: 'for the window' | 'for the network'): {
  raw: RawConnection
  watch: ResponseStream<WatchResponseInit>
} {
  const open: Open = { puts: [], watches: [] }
  const raw = new RawConnection(services(open)).sendPreface([[Setting.InitialWindowSize, uint31Max]])
  raw.slow = wait === 'for the network'
  if (raw.slow) raw.send(frame(FrameType.WindowUpdate, 0, 0, uint32(uint31Max - 65_535)))
  raw.send(raw.callHead(1, watchPath))
  for (const id of [3, 5, 7]) {
    const range = RangeRequest.encode({ key: 'k', serializable: true, limit: 1024 * 1024 })
    raw.send(raw.callHead(id, rangePath), messageFrame(id, range))
  }
  const [watch] = open.watches
  assert.ok(watch !== undefined)
  return { raw, watch }
}

const bodiesOf = (raw: RawConnection): Frame[] => raw.take().filter(({ type }) => type === FrameType.Data)

test('a small body is sent before large ones', () => {
  for (const wait of ['for the window', 'for the network'] as const) {
    const { raw, watch } = busy(wait)
    const given = bodiesOf(raw).reduce((sum, { payload }) => sum + payload.length, 0)
    assert.ok(given >= 65_535 && given < 3 * 1024 * 1024, `${wait}: ${given} bytes`)
    assert.equal(watch.write({ watchId: 1 }), true, 'a stream is not full because others are')
    assert.deepEqual(bodiesOf(raw), [], wait)
    if (raw.slow) raw.drain()
    else raw.send(frame(FrameType.WindowUpdate, 0, 0, uint32(65_535)))
    const ids = bodiesOf(raw).map(({ id }) => id)
    assert.equal(ids.indexOf(1), 1, `${wait}: behind one frame of the first that waits, ${ids}`)
    assert.ok(ids.length > 2, 'the large bodies continue')
  }
})

test('draining finishes active calls, accepts new ones until the client has seen GOAWAY, then closes', () => {
  const { raw, open } = opened()
  raw.send(raw.callHead(1, putPath), messageFrame(1, putMessage))
  raw.connection.drain()
  const [goAway, ping] = raw.take()
  assert.deepEqual([goAway?.type, goAway?.payload.readUInt32BE(0)], [FrameType.GoAway, uint31Max])
  assert.equal(ping?.type, FrameType.Ping)
  raw.send(raw.callHead(3, putPath), messageFrame(3, putMessage))
  assert.equal(open.puts.length, 2)
  raw.send(frame(FrameType.Ping, Flag.Ack, 0, ping?.payload ?? Buffer.alloc(8)))
  assert.equal(raw.take()[0]?.payload.readUInt32BE(0), 3, 'the last one that is served')
  raw.send(raw.callHead(5, putPath), messageFrame(5, putMessage))
  assert.equal(open.puts.length, 2, 'later streams are not served')
  open.puts[0]?.reply({})
  assert.equal(raw.ended, false)
  open.puts[1]?.reply({})
  assert.equal(raw.ended, true)
})

test('an idle client is pinged, and is disconnected if it does not respond', () => {
  const { raw } = opened()
  const { keepaliveTimeMs, keepaliveTimeoutMs } = raw.connection.limits
  const pass = (ms: number): void => {
    raw.timers.pass(ms)
    raw.connection.tick(raw.timers.nowMs())
  }
  pass(keepaliveTimeMs - 1)
  assert.equal(raw.take().length, 0)
  pass(1)
  const [ping] = raw.take()
  assert.equal(ping?.type, FrameType.Ping)
  raw.send(frame(FrameType.Ping, Flag.Ack, 0, ping?.payload ?? Buffer.alloc(8)))
  pass(keepaliveTimeoutMs + 1)
  assert.equal(raw.ended, false)
  pass(keepaliveTimeMs)
  pass(keepaliveTimeoutMs + 1)
  assert.equal(raw.ended, true)
})

test('a slow client is not disconnected while reads are paused for its large response', () => {
  const { raw } = opened()
  const { keepaliveTimeMs, keepaliveTimeoutMs, headersTimeoutMs } = raw.connection.limits
  raw.slow = true
  const range = RangeRequest.encode({ key: 'k', serializable: true, limit: 60_000 })
  raw.send(raw.callHead(1, rangePath), messageFrame(1, range))
  raw.send(frame(FrameType.Headers, 0, 3, raw.encoder.encode(callFields(putPath))))
  for (const ms of [headersTimeoutMs + 1, keepaliveTimeMs, keepaliveTimeoutMs - 1]) {
    raw.timers.pass(ms)
    raw.connection.tick(raw.timers.nowMs())
  }
  raw.connection.onTransportDrain()
  raw.timers.pass(headersTimeoutMs)
  raw.connection.tick(raw.timers.nowMs())
  raw.send(frame(FrameType.Continuation, Flag.EndHeaders, 3))
  assert.deepEqual([raw.ended, raw.connection.streamCount], [false, 1])
})

test('the stream limit is advertised, so that clients queue instead of being rejected', () => {
  for (const [maxConcurrentStreams, told] of [
    [2 ** 32 - 1, 50_000],
    [100, 100],
  ] as const) {
    const raw = new RawConnection(services(), { maxConcurrentStreams })
    const [settings] = raw.take()
    const values = new Map<number, number>()
    for (let at = 0; at < (settings?.payload.length ?? 0); at += 6) {
      values.set(settings?.payload.readUInt16BE(at) ?? 0, settings?.payload.readUInt32BE(at + 2) ?? 0)
    }
    assert.equal(values.get(Setting.MaxConcurrentStreams), told)
  }
})

test('pings that respect the minimum interval are always acknowledged', () => {
  const { raw } = opened()
  raw.send(raw.callHead(1, watchPath))
  for (let i = 0; i < 100; i++) {
    raw.send(frame(FrameType.Ping, 0, 0, Buffer.from('12345678')))
    assert.deepEqual(
      raw.take().map(({ type, flags, payload }) => [type, flags, payload.toString()]),
      [[FrameType.Ping, Flag.Ack, '12345678']],
    )
    raw.timers.pass(raw.connection.limits.pingMinTimeMs)
  }
})

test("a client's reset closes the stream for its handler and drops the queued data", () => {
  const { raw, open } = opened()
  raw.send(raw.callHead(1, watchPath))
  const watch = open.watches[0]
  let ends = 0
  watch?.onEnd(() => ends++)
  let full = false
  for (let i = 0; i < 200; i++) full = watch?.write({ cancelReason: 'x'.repeat(1_000) }) === false
  assert.equal(full, true)
  assert.ok(watch instanceof Stream && watch.waitingBytes > 0)
  raw.send(resetFrame(1))
  assert.deepEqual([ends, watch.ended, watch.canceled], [1, true, true])
  assert.equal(watch.waitingBytes, 0)
  watch.write({})
  watch.end()
  assert.ok(raw.take().every(({ type }) => type !== FrameType.RstStream))
})

test('frames are handled the same whether they arrive byte by byte or all at once', () => {
  const { raw, open } = opened()
  const bytes = Buffer.concat([1, 3, 5].flatMap((id) => [raw.callHead(id, putPath), messageFrame(id, putMessage)]))
  for (const byte of bytes) raw.send(Buffer.from([byte]))
  assert.equal(open.puts.length, 3)
  const more = Buffer.concat([7, 9].flatMap((id) => [raw.callHead(id, putPath), messageFrame(id, putMessage)]))
  raw.send(more)
  assert.equal(open.puts.length, 5)
})

test('a lost connection cancels all calls, and later responses are ignored', () => {
  const { raw, open } = opened()
  raw.send(raw.callHead(1, putPath), messageFrame(1, putMessage), raw.callHead(3, watchPath))
  let canceled = 0
  open.puts[0]?.onCancel(() => canceled++)
  raw.connection.onTransportClose()
  assert.equal(canceled, 1)
  assert.equal(open.watches[0]?.ended, true)
  open.puts[0]?.reply({})
  open.puts[0]?.fail(new Error('too late'))
  open.watches[0]?.write({})
  assert.equal(raw.take().length, 0)
})

test('a body that does not match content-length is rejected', () => {
  const { raw, open } = opened()
  const more = [{ name: 'content-length', value: '3' }]
  raw.send(raw.callHead(1, putPath, { more }), messageFrame(1, putMessage))
  assert.deepEqual([...resetsOf(raw.take())], [[1, ErrorCode.ProtocolError]])
  assert.equal(open.puts.length, 0)
  assert.equal(goAwayOf(raw.take()), undefined)
})

test('each request enlarges the budget of the work that waits in the scheduler', () => {
  const countJobsInFirstIteration = (streamIds: readonly number[]): number => {
    const { raw } = opened()
    const { scheduler } = raw.resources
    // `mayRunInline` now stays false until the first iteration has finished.
    scheduler.chargeInline(workCost.slice)
    let count = 0
    for (let i = 0; i < 100; i++) {
      scheduler.schedule(memberItself, () => {
        if (!scheduler.mayRunInline) count++
        return workCost.request
      })
    }
    raw.send(...streamIds.flatMap((id) => [raw.callHead(id, putPath), messageFrame(id, putMessage)]))
    return count
  }
  assert.equal(countJobsInFirstIteration([1, 3, 5]), countJobsInFirstIteration([]) + 3)
})
