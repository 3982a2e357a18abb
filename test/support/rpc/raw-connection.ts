/**
 * A native host connection without a socket, and a client that sends arbitrary handcrafted frames. Everything happens
 * synchronously, inside the call that sends.
 */

import type { HostedService } from '../../../src/protocols/api/calls/service.ts'
import { openCall } from '../../../src/protocols/rpc/grpc/calls.ts'
import { Deadlines } from '../../../src/protocols/rpc/grpc/deadlines.ts'
import { RejectedStream } from '../../../src/protocols/rpc/grpc/rejected-stream.ts'
import { Routes, type RoutingResult } from '../../../src/protocols/rpc/grpc/routes.ts'
import { GrpcSession } from '../../../src/protocols/rpc/grpc/session.ts'
import { Connection } from '../../../src/protocols/rpc/http2/connection.ts'
import {
  Flag,
  FrameType,
  frameHeaderBytes,
  preface,
  readUint31,
  readUint32,
  writeFrameHeader,
  writeUint32,
} from '../../../src/protocols/rpc/http2/frames.ts'
import type { HeaderField } from '../../../src/protocols/rpc/http2/header-field.ts'
import { HpackDecoder } from '../../../src/protocols/rpc/http2/hpack-decoder.ts'
import { HpackEncoder, type SentField } from '../../../src/protocols/rpc/http2/hpack-encoder.ts'
import type { ConnectionLimits } from '../../../src/protocols/rpc/http2/ports.ts'
import { ResponseMemory } from '../../../src/protocols/rpc/http2/response-memory.ts'
import { Resources } from '../../../src/resources/resources.ts'
import { FakeTimers, noopObserver, silentLog } from '../fakes/api.ts'

export interface Frame {
  readonly type: number
  readonly flags: number
  readonly id: number
  readonly payload: Buffer
}

export const limits: ConnectionLimits = {
  maxConcurrentStreams: 2 ** 32 - 1,
  headerListBytesMax: 64 * 1024,
  streamWindowBytes: 64 * 1024,
  connectionWindowBytes: 4 * 1024 * 1024,
  waitingBytesMax: 64 * 1024 * 1024,
  waitingBytesMin: 1024 * 1024,
  headersTimeoutMs: 10_000,
  keepaliveTimeMs: 7_200_000,
  keepaliveTimeoutMs: 20_000,
  pingMinTimeMs: 5_000,
}

export class RawConnection {
  readonly timers = new FakeTimers()
  readonly connection: Connection
  readonly encoder = new HpackEncoder()
  readonly #decoder = new HpackDecoder()
  /** True once the server has closed the connection. */
  ended = false
  /** If true, the network accepts written data only when `drain` is called. */
  slow = false
  /** The server has paused reading until this time. */
  #pausedUntilMs = 0
  /** Bytes that the server has not read yet. */
  #unread: Buffer = Buffer.alloc(0)
  readonly resources = new Resources((next) => void this.#soon.push(next))
  /** What each aborted transfer was blocking. */
  readonly stalls: string[] = []
  /** Total bytes that the server has sent. */
  sentBytes = 0
  #output: Buffer[] = []
  /** Callbacks queued for the next event loop iteration. */
  readonly #soon: (() => void)[] = []

  constructor(services: readonly HostedService[], changed: Partial<ConnectionLimits> = {}, observer = noopObserver) {
    const routes = new Routes(services)
    const soon = (next: () => void): void => void this.#soon.push(next)
    const session = new GrpcSession(
      {
        timers: this.timers,
        observer,
        log: silentLog,
        deadlines: new Deadlines(this.timers),
        maxMessageBytes: 2 * 1024 * 1024,
        nowMs: () => this.timers.nowMs(),
        resources: this.resources,
      },
      'test',
      undefined,
    )
    this.connection = new Connection(
      { ...limits, ...changed },
      {
        transport: {
          write: (chunks) => {
            for (const chunk of chunks) this.sentBytes += chunk.length
            this.#output.push(...chunks)
            return !this.slow
          },
          pauseReading: (ms) => {
            this.#pausedUntilMs = this.timers.nowMs() + ms
            if (ms === 0) this.connection.onTurn()
          },
          end: () => {
            this.ended = true
          },
        },
        nowMs: () => this.timers.nowMs(),
        soon,
        responseMemory: new ResponseMemory(this.resources.memory, new Map(), () => session.client),
        isShared: () => this.resources.clients.isShared,
        onStalled: (blocked) => void this.stalls.push(blocked),
        onDirty: () => undefined,
        openStream: (connection, id, head) => {
          head.routingResult ??= routes.read(head, false)
          const routing = head.routingResult as RoutingResult
          if (routing.kind === 'call') return openCall(connection, id, head, routing, session)
          return new RejectedStream(connection, id, head, routing as RoutingResult & { readonly kind: 'rejected' })
        },
      },
    )
  }

  /** Sends the preface and SETTINGS, and discards the server's response. */
  sendPreface(settings: readonly (readonly [number, number])[] = []): this {
    this.send(preface, settingsFrame(settings))
    this.take()
    return this
  }

  /** Bytes that the server does not read now are delivered by a later call, after its pause. */
  send(...bytes: readonly Buffer[]): void {
    this.#unread = Buffer.concat([this.#unread, ...bytes])
    if (this.isReadPaused) return
    this.#unread = this.#unread.subarray(this.connection.receive(this.#unread))
    this.turn()
  }

  get unreadBytes(): number {
    return this.#unread.length
  }

  /** True while the server has paused reading. */
  get isReadPaused(): boolean {
    return this.timers.nowMs() < this.#pausedUntilMs
  }

  /** Signals that the network has accepted the written data. */
  drain(): void {
    this.connection.onTransportDrain()
    this.turn()
  }

  /** Runs event loop iterations until no work is left. */
  turn(): void {
    for (;;) {
      this.connection.flush()
      const next = this.#soon.shift()
      if (next === undefined) return
      next()
    }
  }

  /** Returns the frames that the server has sent since the last call. */
  take(): Frame[] {
    this.connection.flush()
    const bytes = Buffer.concat(this.#output)
    this.#output = []
    return parseFrames(bytes)
  }

  /** Decodes a header block from the server. Must be called for every block, in order. */
  decode({ payload }: Frame): Record<string, string> {
    const fields: HeaderField[] = []
    this.#decoder.decode(payload, 0, payload.length, fields, 1 << 20)
    return Object.fromEntries(fields.map(({ name, value }) => [name, value]))
  }

  /** Builds the HEADERS frame of a gRPC call. */
  callHead(id: number, path: string, options: { end?: boolean; more?: readonly SentField[] } = {}): Buffer {
    return callHead(this.encoder, id, path, options)
  }
}

/** Builds the HEADERS frame of a gRPC call with a connection's HPACK encoder. */
export function callHead(
  encoder: HpackEncoder,
  id: number,
  path: string,
  { end = false, more = [] }: { end?: boolean; more?: readonly SentField[] } = {},
): Buffer {
  const block = encoder.encode([...callFields(path), ...more])
  return frame(FrameType.Headers, Flag.EndHeaders | (end ? Flag.EndStream : 0), id, block)
}

export function callFields(path: string): readonly SentField[] {
  return [
    { name: ':method', value: 'POST' },
    { name: ':scheme', value: 'http' },
    { name: ':path', value: path, indexed: true },
    { name: ':authority', value: 'localhost', indexed: true },
    { name: 'content-type', value: 'application/grpc', indexed: true },
    { name: 'te', value: 'trailers', indexed: true },
  ]
}

export function frame(type: number, flags: number, streamId: number, payload: Buffer = Buffer.alloc(0)): Buffer {
  const bytes = Buffer.alloc(frameHeaderBytes + payload.length)
  writeFrameHeader(bytes, 0, { length: payload.length, type, flags, streamId })
  payload.copy(bytes, frameHeaderBytes)
  return bytes
}

export function settingsFrame(settings: readonly (readonly [number, number])[]): Buffer {
  const payload = Buffer.alloc(settings.length * 6)
  for (const [i, [setting, value]] of settings.entries()) {
    payload.writeUInt16BE(setting, i * 6)
    payload.writeUInt32BE(value, i * 6 + 2)
  }
  return frame(FrameType.Settings, 0, 0, payload)
}

export function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  writeUint32(bytes, 0, value)
  return bytes
}

export function resetFrame(id: number, code = 8): Buffer {
  return frame(FrameType.RstStream, 0, id, uint32(code))
}

/** Builds a DATA frame with one message and END_STREAM. */
export function messageFrame(id: number, message: Buffer): Buffer {
  return frame(FrameType.Data, Flag.EndStream, id, Buffer.concat([Buffer.from([0]), uint32(message.length), message]))
}

export function parseFrames(bytes: Buffer): Frame[] {
  const frames: Frame[] = []
  for (let at = 0; at + frameHeaderBytes <= bytes.length;) {
    const length = bytes.readUIntBE(at, 3)
    const from = at + frameHeaderBytes
    frames.push({
      type: bytes[at + 3] as number,
      flags: bytes[at + 4] as number,
      id: readUint31(bytes, at + 5),
      payload: bytes.subarray(from, from + length),
    })
    at = from + length
  }
  return frames
}

/** Returns the code and debug text of the GOAWAY among `frames`. */
export function goAwayOf(frames: readonly Frame[]): { readonly code: number; readonly text: string } | undefined {
  const goAway = frames.find(({ type }) => type === FrameType.GoAway)
  if (goAway === undefined) return undefined
  return { code: readUint32(goAway.payload, 4), text: goAway.payload.toString('latin1', 8) }
}

/** Returns the RST_STREAM codes among `frames`, by stream. */
export function resetsOf(frames: readonly Frame[]): Map<number, number> {
  const resets = frames.filter(({ type }) => type === FrameType.RstStream)
  return new Map(resets.map(({ id, payload }) => [id, readUint32(payload, 0)]))
}
