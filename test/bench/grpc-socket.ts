/**
 * A minimal gRPC client on a raw socket. It uses a fraction of the CPU time of `node:http2`, so benchmarks measure the
 * server rather than the client. It ignores response headers and the server's flow control window, which is sufficient
 * for small requests.
 */
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { connect as connectTls, type SecureContext } from 'node:tls'
import {
  Flag,
  FrameType,
  frameHeaderBytes,
  preface,
  readUint31,
  readUint32,
  Setting,
  writeFrameHeader,
  writeUint32,
} from '../../src/protocols/rpc/http2/frames.ts'
import { HpackEncoder } from '../../src/protocols/rpc/http2/hpack-encoder.ts'
import { withDeadline } from '../support/deadline.ts'

const prefixBytes = 5
const windowBytes = 2 ** 31 - 1
/** Flow control credit is returned in increments of this size, long before the window is exhausted. */
const creditBytes = 2 ** 24
const empty: Buffer = Buffer.alloc(0)

/** Receives one message, stored in `bytes` from `from` up to `end`. */
export type OnMessage = (bytes: Buffer, from: number, end: number) => void

interface Stream {
  readonly path: string
  readonly onMessage: OnMessage
  /** Chunks of an incomplete message, and the minimum number of bytes still missing. */
  pieces: Buffer[]
  lacking: number
  uncredited: number
  answered: boolean
}

export class GrpcSocket implements Disposable {
  readonly #socket: Socket
  readonly #authority: string
  readonly #hpack = new HpackEncoder()
  readonly #streams = new Map<number, Stream>()
  #nextId = 1
  #outgoing: Buffer[] = []
  /** The start of an incomplete frame. */
  #frameRest = empty
  #uncredited = 0
  #failure: Error | undefined

  private constructor(socket: Socket, authority: string) {
    this.#socket = socket
    socket.on('data', (chunk: Buffer) => this.#receive(chunk))
    socket.on('error', (error) => {
      this.#failure = error
    })
    this.#authority = authority
    socket.setNoDelay()
    const settings = Buffer.alloc(6)
    settings.writeUInt16BE(Setting.InitialWindowSize, 0)
    settings.writeUInt32BE(windowBytes, 2)
    socket.write(preface)
    this.#send(FrameType.Settings, 0, 0, settings)
    this.#credit(windowBytes - 65_535, 0)
  }

  /** @param endpoint `host:port`; plaintext unless `secureContext` is given */
  static async open(endpoint: string, secureContext?: SecureContext): Promise<GrpcSocket> {
    const { hostname, port } = new URL(`http://${endpoint}`)
    const to = { host: hostname, port: Number(port) }
    const socket = secureContext ? connectTls({ ...to, secureContext, ALPNProtocols: ['h2'] }) : connect(to)
    await withDeadline(`${endpoint} accepts a connection`, once(socket, secureContext ? 'secureConnect' : 'connect'))
    return new GrpcSocket(socket, endpoint)
  }

  /** @returns the id of a new stream, for `send` */
  begin(path: string, onMessage: OnMessage): number {
    const id = this.#nextId
    this.#nextId += 2
    this.#streams.set(id, { path, onMessage, pieces: [], lacking: 0, uncredited: 0, answered: false })
    const fields = [
      [':method', 'POST'],
      [':scheme', 'http'],
      [':path', path],
      [':authority', this.#authority],
      ['content-type', 'application/grpc'],
      ['te', 'trailers'],
    ].map(([name = '', value = '']) => ({ name, value }))
    this.#send(FrameType.Headers, Flag.EndHeaders, id, this.#hpack.encode(fields))
    return id
  }

  send(id: number, message: Buffer, flags = 0): void {
    const prefix = Buffer.alloc(prefixBytes)
    writeUint32(prefix, 1, message.length)
    this.#send(FrameType.Data, flags, id, Buffer.concat([prefix, message]))
  }

  /** A call that closes without a response marks this client as failed: see `check`. */
  unary(path: string, message: Buffer, onAnswer: OnMessage): void {
    this.send(this.begin(path, onAnswer), message, Flag.EndStream)
  }

  /** @throws the first server or connection error */
  check(): void {
    if (this.#failure !== undefined) throw this.#failure
  }

  [Symbol.dispose](): void {
    this.#socket.destroy()
  }

  #send(type: number, flags: number, id: number, payload: Buffer): void {
    const header = Buffer.alloc(frameHeaderBytes)
    writeFrameHeader(header, 0, { length: payload.length, type, flags, streamId: id })
    if (this.#outgoing.length === 0) queueMicrotask(() => this.#socket.write(Buffer.concat(this.#outgoing.splice(0))))
    this.#outgoing.push(header, payload)
  }

  #credit(bytes: number, id: number): void {
    const payload = Buffer.alloc(4)
    writeUint32(payload, 0, bytes)
    this.#send(FrameType.WindowUpdate, 0, id, payload)
  }

  #receive(chunk: Buffer): void {
    const bytes = this.#frameRest.length === 0 ? chunk : Buffer.concat([this.#frameRest, chunk])
    let at = 0
    while (bytes.length - at >= frameHeaderBytes) {
      const from = at + frameHeaderBytes
      const end = from + bytes.readUIntBE(at, 3)
      if (end > bytes.length) break
      this.#onFrame(bytes[at + 3] as number, bytes[at + 4] as number, readUint31(bytes, at + 5), bytes, from, end)
      at = end
    }
    this.#frameRest = bytes.subarray(at)
  }

  #onFrame(type: number, flags: number, id: number, bytes: Buffer, from: number, end: number): void {
    const stream = this.#streams.get(id)
    if (type === FrameType.Data && stream !== undefined) {
      onBody(stream, bytes.subarray(from, end))
      this.#uncredited = this.#creditSome(this.#uncredited + end - from, 0)
      stream.uncredited = this.#creditSome(stream.uncredited + end - from, id)
    } else if (type === FrameType.Headers && (flags & Flag.EndStream) !== 0) {
      if (stream?.answered === false) this.#failure = new Error(`${stream.path} ended without an answer`)
      this.#streams.delete(id)
    } else if (type === FrameType.Settings && (flags & Flag.Ack) === 0) {
      this.#send(FrameType.Settings, Flag.Ack, 0, Buffer.alloc(0))
    } else if (type === FrameType.Ping && (flags & Flag.Ack) === 0) {
      this.#send(FrameType.Ping, Flag.Ack, 0, Buffer.from(bytes.subarray(from, end)))
    } else if (type === FrameType.GoAway || (type === FrameType.RstStream && stream !== undefined)) {
      this.#failure = new Error(`the server ended a call with a frame of type ${type}`)
    }
  }

  /** @returns the number of bytes not yet credited */
  #creditSome(bytes: number, id: number): number {
    if (bytes < creditBytes) return bytes
    this.#credit(bytes, id)
    return 0
  }
}

function onBody(stream: Stream, piece: Buffer): void {
  stream.pieces.push(piece)
  stream.lacking -= piece.length
  if (stream.lacking > 0) return
  const bytes = stream.pieces.length === 1 ? piece : Buffer.concat(stream.pieces)
  let at = 0
  while (bytes.length - at >= prefixBytes) {
    const next = at + prefixBytes + readUint32(bytes, at + 1)
    stream.lacking = next - bytes.length
    if (stream.lacking > 0) break
    stream.answered = true
    stream.onMessage(bytes, at + prefixBytes, next)
    at = next
  }
  stream.pieces = at === bytes.length ? [] : [bytes.subarray(at)]
}
