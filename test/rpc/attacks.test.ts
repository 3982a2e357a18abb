/**
 * Known attacks on a single connection. Each must end with the right error code for the client and stay within the
 * memory limits.
 */
import assert from 'node:assert/strict'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import test, { type TestContext } from 'node:test'
import { setFlagsFromString } from 'node:v8'
import { KvService, PutRequest, type PutResponseInit } from '../../src/generated/etcdserverpb/kv.ts'
import { WatchService } from '../../src/generated/etcdserverpb/watch.ts'
import {
  type CallInterceptor,
  type HostedService,
  hostService,
  type UnaryCall,
} from '../../src/protocols/api/calls/service.ts'
import { kvHandlers } from '../../src/protocols/api/services/kv.ts'
import { allowanceMicros, floodCostMicros, refillMicrosPerMs } from '../../src/protocols/rpc/http2/flood-limiter.ts'
import { ErrorCode, Flag, FrameType, preface, Setting, uint31Max } from '../../src/protocols/rpc/http2/frames.ts'
import { fakeMemberPort } from '../support/fakes/api.ts'
import {
  callFields,
  frame,
  goAwayOf,
  messageFrame,
  RawConnection,
  resetFrame,
  resetsOf,
  settingsFrame,
  uint32,
} from '../support/rpc/raw-connection.ts'

// Deployments limit V8's young generation (runtime-environment.ts). Measured on Node.js 24, the default grows it by over 100 MB.
setFlagsFromString('--semi-space-growth-factor=1')

const openGate: CallInterceptor = { unary: () => undefined, stream: () => undefined }
const putPath = KvService.methods.put.path
const rangePath = KvService.methods.range.path
const watchPath = WatchService.methods.watch.path
const putMessage = PutRequest.encode({ key: 'k', value: Buffer.from('v') })
const megabyte = 1024 * 1024
/** Maximum memory growth per attack. Most of it belongs to the attacker, which runs in the same process. */
const growthMegabytesMax = 256

/** Declares a test that reports the process's peak memory. */
function attack(name: string, run: (t: TestContext) => void | Promise<void>): void {
  test(name, async (t) => {
    const before = resetPeakMemory()
    await run(t)
    const peak = peakMegabytes()
    t.diagnostic(`peak RSS ${peak} MB, ${before} MB before`)
    assert.ok(peak - before < growthMegabytesMax, `the process grew from ${before} to ${peak} MB`)
  })
}

const clearRefs = '/proc/self/clear_refs'

/** Resets the peak memory counter where supported (Linux: proc(5), clear_refs). Returns the current size. */
function resetPeakMemory(): number {
  if (existsSync(clearRefs)) writeFileSync(clearRefs, '5')
  return Math.round(process.memoryUsage.rss() / megabyte)
}

function peakMegabytes(): number {
  if (!existsSync(clearRefs)) return Math.round(process.resourceUsage().maxRSS / 1024)
  const kibibytes = /^VmHWM:\s*(\d+) kB$/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1]
  return Math.round(Number(kibibytes) / 1024)
}

/** Pending `put` calls are collected in `open`. A range returns one value. */
function services(open: UnaryCall<PutResponseInit>[] = [], valueBytes = megabyte): HostedService[] {
  const backend = fakeMemberPort({
    range: () => ({
      revision: 7,
      kvs: [{ key: 'k', createRevision: 1, modRevision: 1, version: 1, value: Buffer.alloc(valueBytes), lease: 0n }],
      more: false,
      count: 1,
    }),
  })
  return [
    hostService(KvService, { ...kvHandlers(backend), put: (_request, call) => void open.push(call) }, openGate),
    hostService(
      WatchService,
      { watch: (stream) => stream.listen({ onMessage: () => undefined, onHalfClose: () => undefined }) },
      openGate,
    ),
  ]
}

function nothing(): RawConnection {
  return new RawConnection(services()).sendPreface()
}

/** Sends repeatedly until the server closes the connection. Returns the number of sends. */
function repeat(raw: RawConnection, times: number, next: (i: number) => readonly Buffer[]): number {
  for (let i = 0; i < times; i++) {
    raw.send(...next(i))
    if (raw.ended) return i + 1
  }
  return times
}

/** Attacks that repeatedly cause useless work. `next` returns the bytes of one or more repetitions. */
const floodAttacks: readonly {
  readonly name: string
  readonly costMicros: number
  readonly times?: number
  readonly next: (raw: RawConnection, id: number) => readonly Buffer[]
}[] = [
  {
    name: 'rapid reset (CVE-2023-44487): requests canceled immediately',
    costMicros: floodCostMicros.droppedRequest,
    next: (raw, id) => [raw.callHead(id, putPath), messageFrame(id, putMessage), resetFrame(id)],
  },
  {
    name: 'made-you-reset (CVE-2025-8671): requests that make the server reset them',
    costMicros: floodCostMicros.droppedRequest + floodCostMicros.noOpFrame,
    next: (raw, id) => [raw.callHead(id, putPath), frame(FrameType.WindowUpdate, 0, id, uint32(0))],
  },
  {
    name: 'SETTINGS flood (CVE-2019-9515)',
    costMicros: floodCostMicros.noOpFrame + floodCostMicros.settingsPerStream,
    ...thousand(settingsFrame([[Setting.InitialWindowSize, 9]])),
  },
  {
    name: 'empty DATA flood (CVE-2019-9518)',
    costMicros: floodCostMicros.noOpFrame,
    ...thousand(frame(FrameType.Data, 0, 1)),
  },
  {
    name: 'PRIORITY flood (CVE-2019-9513)',
    costMicros: floodCostMicros.noOpFrame,
    ...thousand(frame(FrameType.Priority, 0, 1, Buffer.alloc(5))),
  },
  {
    name: 'data dribble (CVE-2019-9511): one-byte window updates',
    costMicros: floodCostMicros.noOpFrame,
    ...thousand(frame(FrameType.WindowUpdate, 0, 0, uint32(1))),
  },
  {
    name: 'unknown frame flood',
    costMicros: floodCostMicros.noOpFrame,
    ...thousand(frame(0xfa, 0, 0, Buffer.alloc(8))),
  },
]

function thousand(bytes: Buffer) {
  const all = [Buffer.concat(Array.from({ length: 1_000 }, () => bytes))]
  return { times: 1_000, next: () => all }
}

for (const { name, costMicros, times = 1, next } of floodAttacks) {
  attack(`${name}: reads are throttled to the refill rate of the allowance, and other calls continue`, () => {
    const open: UnaryCall<PutResponseInit>[] = []
    const raw = new RawConnection(services(open)).sendPreface()
    raw.send(raw.callHead(1, watchPath))
    let id = 3
    const untilItRests = (): number => {
      let done = 0
      while (!raw.isReadPaused) {
        const isBehind = raw.unreadBytes > 0
        raw.send(...(isBehind ? [] : next(raw, id)))
        if (isBehind) continue
        done += times
        id += 2
      }
      raw.take()
      return done
    }
    const atOnce = allowanceMicros / costMicros
    const first = untilItRests()
    assert.ok(first >= atOnce && first <= atOnce + times + 1, `${first} at once, for ${atOnce}`)
    let inOneSecond = 0
    for (let ms = 0; ms < 1_000; ms++) {
      raw.timers.pass(1)
      inOneSecond += untilItRests()
    }
    const regrown = (1_000 * refillMicrosPerMs) / costMicros
    assert.ok(inOneSecond <= regrown + times + 1, `${inOneSecond} in a second, for ${regrown}`)
    assert.ok(open.every(({ canceled }) => canceled))
    assert.deepEqual([raw.ended, raw.connection.streamCount], [false, 1], 'the watch is still there')
    raw.timers.pass(10_000)
    raw.send(raw.callHead(id, putPath), messageFrame(id, putMessage))
    open.at(-1)?.reply({})
    assert.equal(raw.take().at(-1)?.id, id)
  })
}

const continuations = [
  { is: 'full ones', piece: Buffer.alloc(16_384, 0x01), most: 6 },
  { is: 'small ones', piece: Buffer.alloc(1, 0x01), most: 65 },
  { is: 'empty ones', piece: Buffer.alloc(0), most: 65 },
]
for (const { is, piece, most } of continuations) {
  attack(`CONTINUATION flood (CVE-2024-27983): a header block that never ends, ${is}`, () => {
    const raw = nothing()
    raw.send(frame(FrameType.Headers, 0, 1, raw.encoder.encode(callFields(putPath))))
    const times = repeat(raw, 100_000, () => [frame(FrameType.Continuation, 0, 1, piece)])
    assert.ok(times <= most, String(times))
    assert.deepEqual(goAwayOf(raw.take()), { code: ErrorCode.EnhanceYourCalm, text: 'header_block_too_long' })
  })
}

attack('HPACK bomb (CVE-2016-6581): one long table entry, referenced a thousand times with one byte each', () => {
  const raw = nothing()
  const long = { name: 'x', value: 'x'.repeat(4_000), indexed: true }
  raw.send(raw.callHead(1, watchPath, { more: [long] }))
  const block = Buffer.concat([raw.encoder.encode(callFields(watchPath)), Buffer.alloc(16_000, 0xbe)])
  const before = process.memoryUsage().heapUsed
  for (let id = 3; id < 1_000; id += 2) raw.send(frame(FrameType.Headers, Flag.EndHeaders, id, block))
  assert.ok(process.memoryUsage().heapUsed - before < 64 * megabyte)
  const resets = resetsOf(raw.take())
  assert.equal(resets.size, 499)
  assert.deepEqual([...new Set(resets.values())], [ErrorCode.EnhanceYourCalm])
  assert.equal(raw.connection.streamCount, 1)
  raw.send(raw.callHead(1_001, putPath), messageFrame(1_001, putMessage))
  assert.equal(raw.connection.streamCount, 2, 'the tables are still in sync')
})

attack('PING flood (CVE-2019-9512): the third strike closes the connection', () => {
  const raw = nothing()
  raw.send(raw.callHead(1, watchPath))
  const times = repeat(raw, 1_000, () => [frame(FrameType.Ping, 0, 0, Buffer.alloc(8))])
  assert.equal(times, 4, 'the first ping is not a strike')
  assert.deepEqual(goAwayOf(raw.take()), { code: ErrorCode.EnhanceYourCalm, text: 'too_many_pings' })
})

attack('any number of pings between responses is allowed, because busy clients use them to measure the link', () => {
  const open: UnaryCall<PutResponseInit>[] = []
  const raw = new RawConnection(services(open)).sendPreface()
  raw.send(frame(FrameType.WindowUpdate, 0, 0, uint32(uint31Max - 65_535)))
  const times = repeat(raw, 100_000, (i) => {
    open.pop()?.reply({})
    return [
      frame(FrameType.Ping, 0, 0, Buffer.alloc(8)),
      raw.callHead(2 * i + 1, putPath),
      messageFrame(2 * i + 1, putMessage),
    ]
  })
  assert.deepEqual([times, raw.ended, raw.isReadPaused], [100_000, false, false])
})

attack('tiny windows: large responses that are never read are released', () => {
  const raw = new RawConnection(services()).sendPreface([[Setting.InitialWindowSize, 1]])
  const last = sendRanges(raw, 400)
  assert.equal(resetsOf(raw.take()).size, 0)
  for (let id = 1; id <= last; id += 2) raw.send(resetFrame(id))
  assert.equal(raw.connection.streamCount, 0)
})

attack('tiny windows: many unread responses delay later ones, and no request is rejected', () => {
  const waitingBytesMax = 8 * megabyte
  const raw = new RawConnection(services([], 100_000), { waitingBytesMax }).sendPreface([
    [Setting.InitialWindowSize, 1],
  ])
  raw.send(frame(FrameType.WindowUpdate, 0, 0, uint32(uint31Max - 65_535)))
  sendRanges(raw, 400)
  const { sender } = raw.connection
  assert.ok(sender.waitingBytes > waitingBytesMax && sender.waitingBytes < waitingBytesMax + 200_000)
  assert.ok(raw.resources.memory.usedFor('responses') >= sender.waitingBytes)
  raw.send(settingsFrame([[Setting.InitialWindowSize, uint31Max]]))
  const sent = raw.take()
  const ends = sent.filter(({ type, flags }) => type === FrameType.Headers && flags & Flag.EndStream)
  assert.deepEqual([resetsOf(sent).size, ends.length], [0, 400])
  assert.deepEqual([raw.connection.streamCount, sender.waitingBytes, raw.resources.memory.usedBytes], [0, 0, 0])
})

attack('tiny windows: a stream blocked on its own window costs nothing when the connection window grows', () => {
  const raw = new RawConnection(services([], 100)).sendPreface([[Setting.InitialWindowSize, 0]])
  sendRanges(raw, 10_000)
  const { sender } = raw.connection
  assert.deepEqual([raw.connection.streamCount, sender.readyCount], [10_000, 0])
  raw.send(settingsFrame([[Setting.InitialWindowSize, 1]]))
  assert.deepEqual(
    [raw.connection.streamCount, sender.readyCount],
    [10_000, 0],
    'nor does a stream that has used up its window',
  )
  raw.send(settingsFrame([[Setting.InitialWindowSize, 1_000]]))
  assert.ok(sender.readyCount > 9_000, 'now they wait for the connection')
  raw.send(frame(FrameType.WindowUpdate, 0, 0, uint32(uint31Max - 65_535)))
  assert.deepEqual([raw.connection.streamCount, sender.readyCount, sender.waitingBytes], [0, 0, 0])
})

attack('tiny windows on many connections: when the total backlog is large, each connection may queue little', () => {
  const raw = new RawConnection(services([], 100_000)).sendPreface([[Setting.InitialWindowSize, 1]])
  raw.resources.memory.reserve({ id: 'others', connection: {} }, 'responses', 200 * megabyte)
  sendRanges(raw, 400)
  const { waitingBytes } = raw.connection.sender
  assert.ok(waitingBytes > megabyte && waitingBytes < megabyte + 200_000, String(waitingBytes))
})

/** Sends `times` range requests. Returns the last stream id. */
function sendRanges(raw: RawConnection, times: number): number {
  const request = KvService.methods.range.request.encode({ key: 'k', serializable: true })
  const last = 2 * times - 1
  for (let id = 1; id <= last; id += 2) raw.send(raw.callHead(id, rangePath), messageFrame(id, request))
  return last
}

const slow = [
  { is: 'sends nothing', bytes: [], code: ErrorCode.SettingsTimeout, text: 'no_settings' },
  {
    is: 'stops in the preface',
    bytes: [preface.subarray(0, 20)],
    code: ErrorCode.SettingsTimeout,
    text: 'no_settings',
  },
  { is: 'stops after the preface', bytes: [preface], code: ErrorCode.SettingsTimeout, text: 'no_settings' },
  {
    is: 'drips a header block',
    bytes: [preface, settingsFrame([]), frame(FrameType.Headers, 0, 1, Buffer.from([0x82]))],
    code: ErrorCode.EnhanceYourCalm,
    text: 'slow_headers',
  },
]
for (const { is, bytes, code, text } of slow) {
  attack(`a client that ${is} times out after ten seconds`, () => {
    const raw = new RawConnection(services())
    if (bytes.length > 0) raw.send(...bytes)
    raw.timers.pass(10_000)
    raw.connection.tick(raw.timers.nowMs())
    assert.equal(raw.ended, false)
    raw.timers.pass(1)
    raw.connection.tick(raw.timers.nowMs())
    assert.deepEqual(goAwayOf(raw.take()), { code, text })
    assert.equal(raw.ended, true)
  })
}

for (const type of [FrameType.Data, FrameType.Headers, FrameType.Settings, 0xfa]) {
  attack(`an oversized frame of type ${type} closes the connection before its payload arrives`, () => {
    const raw = nothing()
    raw.send(frame(type, 0, 1, Buffer.alloc(16_385)).subarray(0, 9))
    assert.equal(goAwayOf(raw.take())?.code, ErrorCode.FrameSizeError)
  })
}

attack(
  'thousands of idle streams: streams over the limit are rejected, and a client that persists is throttled',
  () => {
    const raw = new RawConnection(services(), { maxConcurrentStreams: 1_000 }).sendPreface()
    for (let i = 0; i < 1_100; i++) raw.send(raw.callHead(2 * i + 1, putPath))
    assert.equal(raw.connection.streamCount, 1_000)
    const refused = [...resetsOf(raw.take()).values()]
    assert.deepEqual([refused.length, ...new Set(refused)], [100, ErrorCode.RefusedStream])
    let more = 0
    for (; !raw.isReadPaused; more++) raw.send(raw.callHead(2 * (more + 1_100) + 1, putPath))
    assert.equal(more, allowanceMicros / floodCostMicros.droppedRequest - 100)
    assert.equal(raw.ended, false)
  },
)

attack('thousands of idle streams: a default limit applies if none is configured', () => {
  const raw = nothing()
  const before = process.memoryUsage().heapUsed
  for (let id = 1; id <= 2 * 50_000 + 1; id += 2) raw.send(raw.callHead(id, putPath))
  assert.equal(raw.connection.streamCount, 50_000)
  assert.ok(process.memoryUsage().heapUsed - before < 128 * megabyte)
  assert.deepEqual([...resetsOf(raw.take())], [[100_001, ErrorCode.RefusedStream]])
})

attack('DATA on closed streams gets STREAM_CLOSED', () => {
  const raw = nothing()
  raw.send(raw.callHead(1, putPath), resetFrame(1))
  raw.take()
  raw.send(frame(FrameType.Data, 0, 1, Buffer.alloc(10)))
  assert.deepEqual([...resetsOf(raw.take())], [[1, ErrorCode.StreamClosed]])
  repeat(raw, 10_000, () => [frame(FrameType.Data, 0, 1, Buffer.alloc(10))])
  assert.equal(raw.ended, false)
})

attack('DATA that was in flight when the server closed its stream is not an error', () => {
  const raw = nothing()
  raw.send(raw.callHead(1, '/none/None'))
  assert.deepEqual([...resetsOf(raw.take())], [[1, ErrorCode.NoError]])
  for (let i = 0; i < 100; i++) raw.send(frame(FrameType.Data, 0, 1, Buffer.alloc(10_000)))
  assert.deepEqual(resetsOf(raw.take()).size, 0)
  assert.equal(raw.ended, false)
})

attack('announced messages that never arrive use memory only for the bytes received', () => {
  const raw = nothing()
  const before = process.memoryUsage()
  const begun = Buffer.concat([Buffer.from([0]), uint32(2 * megabyte), Buffer.alloc(1)])
  for (let id = 1; id < 20_000; id += 2) raw.send(raw.callHead(id, putPath), frame(FrameType.Data, 0, id, begun))
  const { arrayBuffers } = process.memoryUsage()
  assert.ok(arrayBuffers - before.arrayBuffers < 64 * megabyte, String(arrayBuffers - before.arrayBuffers))
  assert.equal(raw.ended, false)
})

attack('almost complete messages on many connections: a client that ignores the narrow window is rejected', () => {
  const raw = nothing()
  const begun = Buffer.concat([Buffer.from([0]), uint32(60_000), Buffer.alloc(10_000)])
  const more = Buffer.alloc(15_000)
  const hold = (from: number, to: number): number => {
    for (let id = from; id < to; id += 2) {
      raw.send(raw.callHead(id, putPath), frame(FrameType.Data, 0, id, begun))
      for (let i = 0; i < 3; i++) raw.send(frame(FrameType.Data, 0, id, more))
    }
    const blocks = raw.take().filter(({ type }) => type === FrameType.Headers)
    return blocks.filter((block) => raw.decode(block)['grpc-status'] === '14').length
  }
  assert.equal(hold(1, 3_001), 0, 'one client may hold more while others do not')
  raw.resources.memory.reserve({ id: 'others', connection: {} }, 'requests', 600 * megabyte)
  assert.equal(hold(3_001, 3_401), 200)
  assert.equal(raw.ended, false)
})

attack('a client that exceeds the window of an unread stream', () => {
  const paused = hostService(
    WatchService,
    {
      watch: (stream) => {
        stream.listen({ onMessage: () => undefined, onHalfClose: () => undefined })
        stream.pause()
      },
    },
    openGate,
  )
  const raw = new RawConnection([paused], { streamWindowBytes: 70_000 }).sendPreface()
  raw.send(raw.callHead(1, watchPath))
  for (let i = 0; i < 7; i++) raw.send(frame(FrameType.Data, 0, 1, Buffer.alloc(10_000)))
  assert.equal(raw.take().length, 0, 'the window is not replenished for unread data')
  raw.send(frame(FrameType.Data, 0, 1, Buffer.alloc(1)))
  assert.deepEqual([...resetsOf(raw.take())], [[1, ErrorCode.FlowControlError]])
})

attack('peak memory use of all the attacks together', (t) => {
  const maxRssMegabytes = Math.round(process.resourceUsage().maxRSS / 1024)
  t.diagnostic(`peak resident memory of this process: ${maxRssMegabytes} MB`)
  assert.ok(maxRssMegabytes < 512)
})
