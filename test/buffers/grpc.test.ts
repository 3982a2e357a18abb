/** Each Buffer that the native gRPC host frees, and each case in which a view of it may still be in use. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { defined } from '../../src/base/assert.ts'
import { KvService, PutRequest, RangeRequest, RangeResponse } from '../../src/generated/etcdserverpb/kv.ts'
import { WatchService } from '../../src/generated/etcdserverpb/watch.ts'
import { isFreed } from '../../src/generated/runtime/codec.ts'
import type { CallRecorder } from '../../src/protocols/api/calls/call-record.ts'
import type { Done } from '../../src/protocols/api/calls/member-port.ts'
import { type Handlers, hostService } from '../../src/protocols/api/calls/service.ts'
import { kvHandlers } from '../../src/protocols/api/services/kv.ts'
import { Flag, FrameType, maxFrameDefault, preface, Setting } from '../../src/protocols/rpc/http2/frames.ts'
import { HpackEncoder } from '../../src/protocols/rpc/http2/hpack-encoder.ts'
import { RequestError } from '../../src/rules/errors.ts'
import { fakeMemberPort } from '../support/fakes/api.ts'
import { ManualSocket } from '../support/freed-buffers.ts'
import { startNativeHost } from '../support/rpc/native-server.ts'
import { callHead, frame, parseFrames, resetFrame, settingsFrame, uint32 } from '../support/rpc/raw-connection.ts'

const openGate = { unary: () => undefined, stream: () => undefined }
const { put, range } = KvService.methods
const podOf = (bytes: number) => Buffer.alloc(bytes, 'a pod ')
const isDetached = (memory: ArrayBufferLike) => (memory as ArrayBuffer).detached

type KvHandlers = Handlers<typeof KvService>

interface Setup {
  readonly handlers?: Partial<KvHandlers>
  readonly watch?: Handlers<typeof WatchService>['watch']
  readonly window?: number
}

/** A connection to the real handlers of writes, whose commands wait until the test finishes them. */
async function connect(
  t: TestContext,
  { handlers = {}, watch = (stream) => stream.end(), window = 65_535 }: Setup = {},
) {
  const proposals: { value: Buffer; done: Done<unknown> }[] = []
  const recordedBytes: (number | undefined)[] = []
  const backend = fakeMemberPort({
    propose: (request, _call, done) =>
      proposals.push({ value: (request as { value: PutRequest }).value.value, done: done as Done<unknown> }),
  })
  const services = [
    hostService(KvService, { ...kvHandlers(backend), ...handlers }, openGate),
    hostService(WatchService, { watch }, openGate),
  ]
  const recorder: CallRecorder = {
    admit: () => undefined,
    onFinished: ({ request }) => recordedBytes.push((request as Partial<PutRequest>).value?.length),
    openStream: () => ({ admit: () => undefined, onResponse: () => undefined, onFinished: () => undefined }),
  }
  const socket = new ManualSocket().on('error', () => undefined)
  startNativeHost(services, { recorder }).accept(socket)
  t.after(() => socket.destroy())
  const encoder = new HpackEncoder()
  /** Delivers the bytes as one read, and returns that read's Buffer. */
  const send = async (...parts: Buffer[]) => {
    const bytes = Buffer.concat(parts)
    const chunk = Buffer.alloc(bytes.length, bytes)
    socket.push(chunk)
    await setImmediate()
    return chunk
  }
  const drain = async () => {
    do await setImmediate()
    while (socket.finishWrite())
  }
  const bodyOf = (id: number) => {
    const frames = parseFrames(Buffer.concat(socket.written))
    return Buffer.concat(frames.filter((f) => f.type === FrameType.Data && f.id === id).map((f) => f.payload))
  }
  await send(preface, settingsFrame([[Setting.InitialWindowSize, window]]))
  await drain()
  socket.memories.clear()
  const head = (id: number, path: string) => callHead(encoder, id, path)
  const call = (id: number, { path }: { path: string }, message: Buffer) =>
    Buffer.concat([head(id, path), ...dataFrames(id, message)])
  /** The memory of the written bodies, which is larger than that of the frame headers. */
  const bodies = () => [...socket.memories].filter((memory) => isDetached(memory) || memory.byteLength > 20_000)
  const proposal = (i: number) => defined(proposals[i], 'the write was proposed')
  return { socket, proposal, recordedBytes, send, drain, head, call, bodyOf, bodies }
}

function dataFrames(id: number, message: Buffer): Buffer[] {
  const body = Buffer.concat([Buffer.of(0), uint32(message.length), message])
  const frames = []
  for (let at = 0; at < body.length; at += maxFrameDefault) {
    const flags = at + maxFrameDefault >= body.length ? Flag.EndStream : 0
    frames.push(frame(FrameType.Data, flags, id, body.subarray(at, at + maxFrameDefault)))
  }
  return frames
}

const putOf = (bytes: number) => PutRequest.encode({ key: 'k', value: podOf(bytes) })
const get = RangeRequest.encode({ key: 'k' })

test('the reads of a large request are freed at once, and the request after its write has succeeded', async (t) => {
  const { send, call, proposal, recordedBytes } = await connect(t)
  const bytes = call(1, put, putOf(60_000))
  const reads = [await send(bytes.subarray(0, 25_000)), await send(bytes.subarray(25_000))]
  assert.deepEqual(reads.map(isFreed), [true, true])
  const { value, done } = proposal(0)
  assert.ok(value.equals(podOf(60_000)))
  done(undefined, { revision: 8 })
  assert.deepEqual(recordedBytes, [60_000])
  assert.equal(isFreed(value), true)
})

const endings: Record<string, (connection: Awaited<ReturnType<typeof connect>>) => unknown> = {
  'times out': ({ proposal }) => proposal(0).done(new RequestError('Timeout'), undefined),
  'is canceled': ({ send }) => send(resetFrame(1)),
  'loses its connection': ({ socket }) => socket.destroy(),
}
for (const [name, end] of Object.entries(endings)) {
  test(`a write that ${name} keeps its request, because it may still be queued`, async (t) => {
    const connection = await connect(t)
    await connection.send(connection.call(1, put, putOf(30_000)))
    await end(connection)
    await setImmediate()
    assert.deepEqual(connection.recordedBytes, [30_000])
    assert.ok(connection.proposal(0).value.equals(podOf(30_000)))
  })
}

test('a handler that has not released its request may keep it after the response', async (t) => {
  const kept: Buffer[] = []
  const handlers: Partial<KvHandlers> = {
    put(request, call) {
      kept.push(request.value)
      call.reply({})
    },
  }
  const { send, call } = await connect(t, { handlers })
  await send(call(1, put, putOf(30_000)))
  assert.ok(kept[0]?.equals(podOf(30_000)))
})

test('a read is kept while a small request is a view of it, even after its large neighbor has succeeded', async (t) => {
  const { send, call, proposal } = await connect(t)
  await send(call(1, put, putOf(10_000)), call(3, put, putOf(30_000)))
  proposal(1).done(undefined, { revision: 8 })
  assert.ok(proposal(0).value.equals(podOf(10_000)))
})

test('a frame that spans two reads is kept while a request is a view of it', async (t) => {
  const { send, call, proposal } = await connect(t)
  const bytes = call(1, put, putOf(12_000))
  await send(bytes.subarray(0, 9_000))
  await send(bytes.subarray(9_000))
  assert.ok(proposal(0).value.equals(podOf(12_000)))
})

const kvs = [{ key: 'k', value: podOf(40_000) }]
const message = RangeResponse.encode({ kvs })
const responders: Record<string, KvHandlers['range']> = {
  'a whole response': (_request, call) => call.reply({ kvs }),
  'a chunk of a response': (_request, call) => {
    const chunks = [Buffer.alloc(message.length, message)]
    call.replyInChunks?.({
      bytes: message.length,
      prepare: async () => undefined,
      nextEncoded: () => chunks.pop(),
      close() {},
    })
  },
}
for (const [name, respond] of Object.entries(responders)) {
  test(`${name} is freed only after the window has opened and its last write has finished`, async (t) => {
    const { send, call, drain, bodyOf, bodies } = await connect(t, { handlers: { range: respond }, window: 30_000 })
    await send(call(1, range, get))
    await drain()
    assert.equal(bodyOf(1).length, 30_000)
    await send(frame(FrameType.WindowUpdate, 0, 1, uint32(30_000)))
    await setImmediate()
    assert.deepEqual(bodies().map(isDetached), [false])
    await drain()
    assert.ok(bodyOf(1).subarray(5).equals(message))
    assert.deepEqual(bodies().map(isDetached), [true])
  })

  test(`${name} is kept if its stream is reset while a part is being written`, async (t) => {
    const { send, call, drain, bodyOf, bodies } = await connect(t, { handlers: { range: respond }, window: 30_000 })
    await send(call(1, range, get))
    await setImmediate()
    await send(resetFrame(1))
    await drain()
    assert.ok(bodyOf(1).subarray(5).equals(message.subarray(0, 29_995)))
    assert.deepEqual(bodies().map(isDetached), [false])
  })
}

test('encoded events are never freed, because other watchers send them too', async (t) => {
  const shared = podOf(30_000)
  const { send, head, drain, bodyOf } = await connect(t, { watch: (stream) => stream.writeEncoded?.([shared]) })
  for (const id of [1, 3]) {
    await send(head(id, WatchService.methods.watch.path))
    await drain()
    assert.ok(bodyOf(id).subarray(5).equals(podOf(30_000)))
  }
})
