/**
 * The gateway over WebSocket (RFC 6455), as in etcd. Each text message is one request or response, and the connection
 * closes when the call ends. Browsers cannot set headers, so a token may be sent as a cookie (`token`) or as a
 * subprotocol (`Bearer, TOKEN`).
 */
import type { IncomingMessage } from 'node:http'
import { createRequire } from 'node:module'
import type { Duplex } from 'node:stream'
import type { WebSocket, WebSocketServer } from 'ws'
import { getUnderlyingConnection } from '../../platform/io/underlying-connection.ts'
import type { Log } from '../api/calls/service.ts'
import { type GatewayTransport, responseAbortedMessage } from './gateway-transport.ts'
import type { JsonText } from './json-text.ts'
import { FragmentJoiner, TextQueue } from './text-queue.ts'

/** Backpressure starts at this many unsent bytes. */
const highWaterMarkBytes = 64 * 1024
const normalClosure = 1000
const internalError = 1011
const newline = Buffer.from('\n')

/** True for a WebSocket upgrade request. */
export function wantsWebSocket({ headers }: IncomingMessage): boolean {
  return headers.upgrade?.toLowerCase() === 'websocket'
}

/** Performs WebSocket handshakes. An invalid request gets a 400 response. */
export class WebSocketUpgrader {
  #server: WebSocketServer | undefined
  readonly #messageBytesMax: number
  readonly #log: Log

  /** @param messageBytesMax a longer message closes the connection with code 1009 */
  constructor(messageBytesMax: number, log: Log) {
    this.#log = log
    this.#messageBytesMax = messageBytesMax
  }

  accept(
    request: IncomingMessage,
    socket: Duplex,
    head: Buffer,
    onTransport: (transport: GatewayTransport) => void,
  ): void {
    this.#server ??= createServer(this.#messageBytesMax)
    this.#server.handleUpgrade(request, socket, head, (webSocket) =>
      onTransport(new WebSocketTransport(request, webSocket, this.#log)),
    )
  }
}

/** Loads the package lazily, because most members never see a WebSocket. */
function createServer(messageBytesMax: number): WebSocketServer {
  const ws: typeof import('ws') = createRequire(import.meta.url)('ws')
  return new ws.WebSocketServer({
    noServer: true,
    clientTracking: false,
    perMessageDeflate: false,
    maxPayload: messageBytesMax,
    handleProtocols: (protocols) => (protocols.has('Bearer') ? 'Bearer' : false),
  })
}

class WebSocketTransport implements GatewayTransport {
  readonly hasMessageFraming = true
  readonly connection: object
  readonly #request: IncomingMessage
  readonly #socket: WebSocket
  readonly #texts: TextQueue
  /**
   * Set for a stream. Each of its messages is one frame, as in etcd, because simple clients parse frame by frame. A large
   * unary response, which etcd never sends, may not fit in memory, and is sent in fragments (RFC 6455 5.4).
   */
  #joiner: FragmentJoiner | undefined
  #isFull = false

  constructor(request: IncomingMessage, socket: WebSocket, log: Log) {
    this.connection = getUnderlyingConnection(request.socket)
    this.#request = request
    this.#socket = socket
    this.#texts = new TextQueue({
      write: (fragment, last) => this.#send(fragment, last),
      abort: (error) => {
        log.warn(responseAbortedMessage, { error: String(error) })
        socket.close(internalError)
      },
    })
    // After an error, `ws` closes the connection with a suitable code, so the `close` listener below is enough.
    socket.on('error', () => undefined)
    socket.once('close', () => this.#texts.drop())
  }

  header(name: string): string | undefined {
    if (name === 'authorization') {
      const token = findBrowserToken(this.#request)
      if (token !== undefined) return token
    }
    const value = this.#request.headers[name]
    return typeof value === 'string' ? value : value?.[0]
  }

  read(onData: (chunk: Buffer) => void): void {
    this.#socket.on('message', (message) => {
      // Append a newline so that a message boundary also terminates a trailing number.
      // With the default `binaryType` of `ws`, a message is always one Buffer.
      onData(Buffer.concat([message as Buffer, newline]))
    })
  }

  setHeader(): void {
    // The handshake response has already been sent.
  }

  pause(): void {
    this.#socket.pause()
  }

  resume(): void {
    this.#socket.resume()
  }

  respond(_status: number, json: JsonText): void {
    this.#finish(json)
  }

  write(line: JsonText): boolean {
    this.#joiner ??= new FragmentJoiner()
    return this.#texts.write(line)
  }

  onDrain(listener: () => void): void {
    this.#texts.whenWritable(listener)
  }

  end(_status: number, line: string | undefined): void {
    this.#finish(line)
  }

  abort(error: Error): void {
    this.#texts.abort(error)
  }

  onDisconnect(listener: () => void): void {
    this.#socket.once('close', listener)
  }

  #finish(last: JsonText | undefined): void {
    if (last !== undefined) this.#texts.write(last)
    this.#texts.finish(() => this.#socket.close(normalClosure))
  }

  #send(fragment: string, last: boolean): boolean {
    const frame = this.#joiner === undefined ? fragment : this.#joiner.add(fragment, last)
    if (frame === undefined) return !this.#isFull
    this.#socket.send(frame, { binary: false, fin: last }, () => {
      if (!this.#isFull || this.#socket.bufferedAmount >= highWaterMarkBytes) return
      this.#isFull = false
      this.#texts.onDrain()
    })
    if (this.#socket.bufferedAmount >= highWaterMarkBytes) this.#isFull = true
    return !this.#isFull
  }
}

/** Finds a token outside the Authorization header. As in etcd, the cookie takes precedence. */
function findBrowserToken({ headers }: IncomingMessage): string | undefined {
  const cookie = /(?:^|;\s*)token=([^;]*)/.exec(headers.cookie ?? '')?.[1]
  if (cookie !== undefined) return `Bearer ${cookie}`
  // Some browsers put no space after the comma.
  const protocol = /^Bearer,\s*(.+)$/.exec(headers['sec-websocket-protocol'] ?? '')?.[1]
  return protocol === undefined ? undefined : `Bearer ${protocol.trim()}`
}
