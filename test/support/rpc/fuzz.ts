/**
 * Generates valid HTTP/2 conversations and corrupts them: frames are changed, dropped, duplicated, swapped or
 * truncated. The server must not throw or hang, must send only complete frames, and must release everything when the
 * connection closes.
 */
import assert from 'node:assert/strict'
import { KvService, PutRequest, RangeRequest } from '../../../src/generated/etcdserverpb/kv.ts'
import { WatchRequest, WatchService } from '../../../src/generated/etcdserverpb/watch.ts'
import { type CallInterceptor, type HostedService, hostService } from '../../../src/protocols/api/calls/service.ts'
import { kvHandlers } from '../../../src/protocols/api/services/kv.ts'
import { Flag, FrameType, preface, Setting, uint31Max } from '../../../src/protocols/rpc/http2/frames.ts'
import { HpackEncoder } from '../../../src/protocols/rpc/http2/hpack-encoder.ts'
import { RequestError } from '../../../src/rules/errors.ts'
import { fakeMemberPort } from '../fakes/api.ts'
import {
  callFields,
  callHead,
  frame,
  messageFrame,
  RawConnection,
  resetFrame,
  settingsFrame,
  uint32,
} from './raw-connection.ts'

const openGate: CallInterceptor = { unary: () => undefined, stream: () => undefined }

/** A seeded random generator (mulberry32). */
export function randomFrom(seed: number): (below: number) => number {
  let state = seed >>> 0
  return (below) => {
    state = (state + 0x6d2b79f5) >>> 0
    let mixed = Math.imul(state ^ (state >>> 15), state | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return (((mixed ^ (mixed >>> 14)) >>> 0) % 2 ** 32) % below
  }
}

const zeros = Buffer.alloc(70_000)

type Random = (below: number) => number

/** Deferred responses of the current conversation. */
let later: (() => void)[] = []

/**
 * Handlers that respond immediately, later, never or with an error, depending on the key. Created once, because
 * creating them dominated the time per conversation.
 */
const services: readonly HostedService[] = [
  hostService(
    KvService,
    {
      ...kvHandlers(fakeMemberPort()),
      put: (request, call) => {
        const kind = request.key.charCodeAt(0) % 4
        if (kind === 0) call.reply({ header: { revision: 1 } })
        else if (kind === 1) later.push(() => call.reply({ header: { revision: 2 } }))
        else if (kind === 2) call.fail(new RequestError('NoSpace'))
      },
      range: (request, call) =>
        call.reply({ kvs: [{ key: request.key, value: zeros.subarray(0, request.limit % zeros.length) }] }),
    },
    openGate,
  ),
  hostService(
    WatchService,
    {
      watch: (stream) => {
        stream.onDrain(() => stream.resume())
        stream.listen({
          onMessage: () => {
            if (!stream.write({ watchId: 1, cancelReason: 'x'.repeat(1_000) })) stream.pause()
          },
          onHalfClose: () => stream.end(),
        })
      },
    },
    openGate,
  ),
]

/** Number of consecutive seeds that corrupt the same conversation. Generating one takes as long as running it. */
const seedsPerConversation = 8
let made: { readonly seed: number; readonly pieces: readonly Buffer[] } | undefined

/** Returns the valid conversation that a seed corrupts. */
function conversationOf(seed: number): readonly Buffer[] {
  const first = seed - (seed % seedsPerConversation)
  if (made?.seed !== first) made = { seed: first, pieces: conversation(new HpackEncoder(), randomFrom(~first)) }
  return made.pieces
}

/** Generates the conversation of a well-behaved client. */
function conversation(encoder: HpackEncoder, random: Random): Buffer[] {
  const pieces: Buffer[] = [
    preface,
    settingsFrame([[Setting.InitialWindowSize, random(3) === 0 ? random(100) : 65_535]]),
  ]
  let id = 1
  for (let i = random(20); i >= 0; i--) {
    pieces.push(...exchange(encoder, random, id))
    if (random(8) > 0) id += 2
  }
  return pieces
}

function exchange(encoder: HpackEncoder, random: Random, id: number): Buffer[] {
  switch (random(9)) {
    case 0:
    case 1:
      return [callHead(encoder, id, KvService.methods.put.path), messageFrame(id, put(random))]
    case 2: {
      const request = RangeRequest.encode({ key: 'k', serializable: true, limit: random(70_000) })
      return [callHead(encoder, id, KvService.methods.range.path), messageFrame(id, request)]
    }
    case 3: {
      const body = messageFrame(id, WatchRequest.encode({ requestUnion: { case: 'progressRequest', value: {} } }))
      body[4] = random(3) === 0 ? Flag.EndStream : 0
      return [callHead(encoder, id, WatchService.methods.watch.path), body, body, body]
    }
    case 4: {
      const more = [{ name: 'grpc-timeout', value: `${random(100)}m` }]
      return [callHead(encoder, id, KvService.methods.put.path, { more }), messageFrame(id, put(random))]
    }
    case 5: {
      const block = encoder.encode(callFields(KvService.methods.put.path))
      const at = random(block.length)
      return [
        frame(FrameType.Headers, 0, id, block.subarray(0, at)),
        frame(FrameType.Continuation, Flag.EndHeaders, id, block.subarray(at)),
        messageFrame(id, put(random)),
      ]
    }
    case 6:
      return [callHead(encoder, id, `/none/${random(5)}`, { end: random(2) === 0 }), resetFrame(id)]
    case 7:
      return [
        frame(FrameType.WindowUpdate, 0, random(2) * id, uint32(random(2) === 0 ? random(1_000) : random(uint31Max))),
      ]
    default:
      return [
        frame(FrameType.Ping, 0, 0, Buffer.alloc(8)),
        settingsFrame([[1 + random(6), random(2) === 0 ? random(70_000) : random(uint31Max)]]),
      ]
  }
}

function put(random: Random): Buffer {
  return PutRequest.encode({ key: String.fromCharCode(random(256)), value: Buffer.alloc(random(300)) })
}

/** Corrupts a conversation in a few places. One in eight stays intact. */
function damage(pieces: readonly Buffer[], random: Random): Buffer {
  const damaged: Buffer[] = pieces.map((piece) => Buffer.from(piece))
  for (let i = random(8); i > 0; i--) {
    const at = random(damaged.length)
    const piece = damaged[at] as Buffer
    switch (random(7)) {
      case 0:
        if (piece.length > 0) piece[random(piece.length)] = random(256)
        break
      case 1:
        // Within the nine-byte frame header.
        if (piece.length > 0) piece[random(Math.min(9, piece.length))] = random(256)
        break
      case 2:
        damaged.splice(at, 1)
        if (damaged.length === 0) return Buffer.alloc(0)
        break
      case 3:
        damaged.splice(at, 0, Buffer.from(piece))
        break
      case 4:
        damaged[at] = piece.subarray(0, random(piece.length + 1))
        break
      case 5: {
        const other = random(damaged.length)
        damaged[at] = damaged[other] as Buffer
        damaged[other] = piece
        break
      }
      default:
        if (piece.length > 0) piece[random(piece.length)] = (piece[random(piece.length)] as number) ^ (1 << random(8))
    }
  }
  return Buffer.concat(damaged)
}

/** Returns the corrupted conversation for a seed. */
export function damagedConversation(seed: number): Buffer {
  return damage(conversationOf(seed), randomFrom(seed))
}

/**
 * Runs one conversation.
 * @throws if the server misbehaves
 */
export function fuzzOnce(seed: number): void {
  const random = randomFrom(seed)
  later = []
  const raw = new RawConnection(services)
  const bytes = damage(conversationOf(seed), random)
  for (let at = 0; at < bytes.length;) {
    // Often all at once, sometimes byte by byte.
    const length = random(2) === 0 ? bytes.length : 1 + random(random(2) === 0 ? 10 : 1_000)
    raw.send(bytes.subarray(at, at + length))
    at += length
    if (random(4) === 0) {
      for (const answer of later.splice(0)) answer()
      raw.timers.pass(random(50))
      if (random(10) === 0) raw.connection.drain()
    }
  }
  for (const answer of later.splice(0)) answer()
  const { connection } = raw
  for (const { type, payload } of raw.take()) assert.ok(type <= 9 && payload.length <= 16_384)
  assert.equal(raw.ended, connection.closed, 'closed and told so')
  connection.onTransportClose()
  assert.equal(connection.streamCount, 0, 'no stream outlives its connection')
  assert.equal(connection.sender.waitingBytes, 0, 'nothing waits on a connection that is gone')
}
